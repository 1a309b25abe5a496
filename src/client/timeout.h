/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A timeout that is not used against a peer that could not answer. It does not run out while this
 * host is suspended, and begins anew when the host goes on. It begins anew once, too, when it is
 * looked at long after its end: then this process stood still, as in a paused container, and its
 * daemon may not have run yet to say so.
 */
#ifndef CLIENT_TIMEOUT_H
#define CLIENT_TIMEOUT_H

#include "client/client.h"

#define TIMEOUT_LATE_NS INT64_C(1000000000)

struct timeout {
    int64_t length_ns;
    int64_t end_ns; /* 0 until it is first looked at */
    uint32_t resumptions;
    bool was_late;
};

/* Until when to wait, INT64_MAX for ever; 0 when it has run out. Set |length_ns| and zeros. */
int64_t timeout_deadline(struct timeout *timeout, const struct client_identity *identity,
                         int64_t now_ns);

#endif
