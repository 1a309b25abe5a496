/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-17
 * Equal clocks differ by exactly 0. The original gives some microseconds, mostly above 0.
 */
#include "conf.h"

static void run(void)
{
    struct pvmhostinfo *hosts;
    int count, archs, different = 0;
    pvm_config(&count, &archs, &hosts);
    for (int i = 0; i < 200; i++) {
        struct timeval delta = {-1, -1};
        pvm_hostsync(hosts[i % count].hi_tid, NULL, &delta);
        different += delta.tv_sec != 0 || delta.tv_usec != 0;
    }
    NUM(different);
}

CONF_MAIN(run)
