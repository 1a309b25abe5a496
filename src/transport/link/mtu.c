/* SPDX-License-Identifier: BSD-3-Clause */
/* Discovers the path MTU by probes. */
#include "link/mtu.h"

#include "base/check.h"

enum { PROBES_LOST_MAX = 3, LOST_IN_ROW_MAX = 8, LOST_FLIGHTS_MAX = 3 };
#define SEARCH_PAUSE_NS UINT64_C(600000000000) /* RFC 8899 section 5.1.1, PMTU_RAISE_TIMER */

static const size_t ladder[] = {MTU_BASE, 1452, 4000, 8900, 16000, 32000, 65000};

void mtu_init(struct mtu *mtu, size_t base, size_t datagram_bytes_max)
{
    *mtu = (struct mtu){.base = MIN_OF(base, datagram_bytes_max),
                        .current = MIN_OF(base, datagram_bytes_max),
                        .max = datagram_bytes_max};
}

size_t mtu_probe_size(const struct mtu *mtu, size_t size_max, uint64_t now_ns)
{
    size_max = MIN_OF(size_max, mtu->max);
    if (mtu->probing || now_ns < mtu->search_after_ns || size_max <= mtu->current)
        return 0;
    if (!mtu->tried_max)
        return size_max;
    for (size_t i = 0; i < ARRAY_LEN(ladder); i++) {
        if (ladder[i] > mtu->current && ladder[i] <= size_max)
            return ladder[i];
    }
    /* Between two steps of the ladder, probe only the configured maximum. */
    return size_max == mtu->max ? mtu->max : 0;
}

void mtu_probe_sent(struct mtu *mtu, size_t bytes)
{
    mtu->probing = bytes;
}

void mtu_probe_acked(struct mtu *mtu, size_t bytes)
{
    mtu->probing = 0;
    mtu->tried_max = true;
    mtu->probes_lost = 0;
    mtu->lost_in_row = 0;
    mtu->current = MAX_OF(mtu->current, bytes);
}

void mtu_probe_lost(struct mtu *mtu, uint64_t now_ns)
{
    const bool is_first = !mtu->tried_max;
    mtu->probing = 0;
    mtu->tried_max = true;
    if (is_first || ++mtu->probes_lost < PROBES_LOST_MAX)
        return;
    mtu->probes_lost = 0;
    mtu->search_after_ns = now_ns + SEARCH_PAUSE_NS;
}

void mtu_acked(struct mtu *mtu, size_t bytes)
{
    if (bytes >= mtu->lost_bytes_min)
        mtu->lost_in_row = 0;
}

bool mtu_lost(struct mtu *mtu, size_t bytes, uint64_t sent_ns, uint64_t now_ns)
{
    if (bytes <= mtu->base || mtu->current <= mtu->base)
        return false;
    mtu->lost_bytes_min = mtu->lost_in_row ? MIN_OF(mtu->lost_bytes_min, bytes) : bytes;
    if (!mtu->lost_in_row || sent_ns >= mtu->flight_ns) {
        mtu->lost_flights = mtu->lost_in_row ? mtu->lost_flights + 1 : 1;
        mtu->flight_ns = now_ns;
    }
    if (++mtu->lost_in_row < LOST_IN_ROW_MAX || mtu->lost_flights < LOST_FLIGHTS_MAX)
        return false;
    mtu->lost_in_row = 0;
    mtu->current = mtu->base;
    /* The change of the path may be temporary, so search again soon. */
    mtu->search_after_ns = now_ns + SEARCH_PAUSE_NS / 60;
    return true;
}
