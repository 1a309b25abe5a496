/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends the files of a detached run again if they have changed in its folder, because users correct
 * a script or an input and then resume. This works only on the computer where the run was
 * started. */
#ifndef RUNS_VERBS_RESEND_H
#define RUNS_VERBS_RESEND_H

#include "runs/journal/spec.h"
#include "runs/query/run_client.h"

struct resend {
    struct run_client *client;
    const struct catalog *catalog;
    const struct spec *spec;
    struct strbuf *error;
    bool is_forced;             /* as for launch_again() */
    bool retries;               /* failed jobs will run too */
    const bool *retried;        /* by job: which of them; NULL = all */
    struct strbuf *added_paths; /* as in struct packing */
};

/* Sends the changed files of the jobs that will run, and says so. It starts a controller if that is
 * needed. 0, or -1 with |error|. */
int resend_changed(const struct resend *resend);
/* Notes the files that jobs on this computer have added to the data of --read-only. Store the
 * results first. */
void resend_note_added(const struct resend *resend);

#endif
