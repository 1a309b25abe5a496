/* SPDX-License-Identifier: BSD-3-Clause */
/* Computes deadlines that leave out outages. */
#include "client/timeout.h"

#include "base/check.h"

int64_t timeout_deadline(struct timeout *timeout, const struct client_identity *identity,
                         int64_t now_ns)
{
    if (identity->is_suspended)
        return INT64_MAX;
    const bool is_new = !timeout->end_ns || timeout->resumptions != identity->resumptions;
    if (is_new || (!timeout->was_late && now_ns - timeout->end_ns > TIMEOUT_LATE_NS)) {
        timeout->end_ns = now_ns + MIN_OF(timeout->length_ns, INT64_MAX - now_ns);
        timeout->resumptions = identity->resumptions;
        timeout->was_late = !is_new;
    }
    return now_ns < timeout->end_ns ? timeout->end_ns : 0;
}
