/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Compares the files that a detached run has sent with those in its folder, because people mend a
 * script or an input and then go on. Only the computer that has started the run has them.
 */
#ifndef RUN_RENEWAL_H
#define RUN_RENEWAL_H

#include "run/detached/access.h"
#include "run/files/plan.h"

struct renewal {
    struct access *access;
    const struct catalog *catalog;
    const struct plan *plan;
    bool is_forced;   /* as for launch_again() */
    bool retries;     /* failed jobs will run too: */
    uint64_t retried; /* that one, or with 0 all */
};

/* Sends the changed files of the jobs that will run, and says so. It starts a controller if that
 * is needed. 0, or -1 with the error of the access. */
int renewal_send(const struct renewal *renewal);
/* Names the files for all jobs that have changed. */
void renewal_warn(const struct renewal *renewal);

#endif
