/* SPDX-License-Identifier: BSD-3-Clause */
/* A timeout that does not blame a peer for an outage. It does not expire while this host is
 * suspended, and restarts when the host resumes. It also restarts once if it is checked long after
 * its end: the process was then stopped, as in a paused container, and its daemon may not have
 * reported that yet. */
#ifndef CLIENT_TIMEOUT_H
#define CLIENT_TIMEOUT_H

#include "client/client.h"

#define TIMEOUT_LATE_NS INT64_C(1000000000)

struct timeout {
    int64_t length_ns;
    int64_t end_ns; /* 0 until the first check */
    uint32_t resumptions;
    bool was_late;
};

/* Returns the deadline, INT64_MAX for none, or 0 if the timeout has expired. Before the first call,
 * set |length_ns| and zero the other fields. */
int64_t timeout_deadline(struct timeout *timeout, const struct client_identity *identity,
                         int64_t now_ns);

#endif
