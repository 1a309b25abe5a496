/* SPDX-License-Identifier: BSD-3-Clause */
/* Measures the clock offsets of hosts for a trace reader. */
#include "tracer/hosts.h"

#include "pvm3.h"
#include "base/each.h"
#include "system/clock.h"

#include <limits.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/time.h>

enum { SAMPLES = 8 };

static long long now_us(void)
{
    return clock_read_ns(CLOCK_REALTIME) / NS_PER_US;
}

/* Returns how far the clock of |host| is behind ours. The sample with the shortest round trip is
 * off by at most half of it, so a smaller offset counts as 0. */
static long long clock_delta_us(int host)
{
    long long quickest_us = LLONG_MAX, best_us = 0;
    for (int sample = 0; sample < SAMPLES; sample++) {
        struct timeval delta;
        const long long begin_us = now_us();
        if (pvm_hostsync(host, NULL, &delta) < 0)
            return 0;
        const long long took_us = now_us() - begin_us;
        if (took_us < quickest_us) {
            quickest_us = took_us;
            best_us = (long long)delta.tv_sec * US_PER_S + delta.tv_usec;
        }
    }
    return llabs(best_us) * 2 <= quickest_us ? 0 : best_us;
}

void hosts_record(struct trc_reader *reader, const int *tids, int count)
{
    int hosts = 0;
    struct pvmhostinfo *infos;
    if (pvm_config(&hosts, NULL, &infos) < 0)
        return;
    ARRAY_EACH(host, infos, hosts) {
        bool is_meant = count == 0;
        for (int j = 0; j < count; j++)
            is_meant |= host->hi_tid == tids[j];
        if (is_meant)
            trc_add_host(reader, host->hi_tid, host->hi_name, host->hi_arch, host->hi_speed,
                         now_us(), clock_delta_us(host->hi_tid));
    }
}
