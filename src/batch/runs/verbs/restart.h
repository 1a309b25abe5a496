/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Takes a detached run up again after hosts have restarted, when a verb finds it without a
 * controller. A run that was halted, paused or cancelled is left as it is.
 *
 * Votes are only in memory. So a daemon that waits for a majority waits in vain if too many of its
 * hosts are seen without a daemon, while its stopped tasks hold the locks of the run.
 */
#ifndef RUNS_VERBS_RESTART_H
#define RUNS_VERBS_RESTART_H

#include "runs/query/run_client.h"

/* Each includes those before it. */
enum restart_aim {
    RESTART_NOTHING,
    RESTART_CLEAR,  /* halt the daemons that wait in vain */
    RESTART_RETURN, /* add lost hosts with a journal to a machine that has gone on without them */
    RESTART_PAUSED, /* start a controller if all journals are in reach, but no job */
    RESTART_JOBS
};

struct restart {
    struct run_client *client;
    enum restart_aim aim;
    bool was_idle; /* the run was found without a controller */
    bool has_told, has_halted;
    bool was_refused; /* a login, which is therefore not repeated */
};

/* For |recover| of the client; |context| is a struct restart. */
void restart_recover(void *context, struct strbuf *error);

#endif
