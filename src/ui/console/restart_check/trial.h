/* SPDX-License-Identifier: BSD-3-Clause */
/* One run of the program under `pvm --check-restart`. */
#ifndef CONSOLE_RESTART_CHECK_TRIAL_H
#define CONSOLE_RESTART_CHECK_TRIAL_H

#include "console/launch/launch.h"
#include "console/restart_check/commits.h"
#include "run/util/file.h"

#define TRIAL_CHECKPOINTS "/checkpoints-of-the-test"

enum { TRIAL_COMMITS_MIN = 3 /* that a deadline allows */ };

/* Begins as zeros. */
struct trial {
    char folder[PATH_BYTES]; /* console/restart_check/results.h */
    int until;               /* the commit in which the members are to stop */
    int only_commit;         /* that is stored; 0 = as under --restart */
    int first_pause_ms;      /* inside commit 1 */
    /* From this time on, the members are killed after their next commit, which becomes |until|.
     * They may be past it by then, so the run's output and files mean nothing. 0 = no limit. */
    int64_t deadline_ms;
    struct commits commits;
    struct strbuf failures; /* word list: the messages about commits that were not stored */
    bool has_failed;
};

/* Runs the tasks in the working directory, with |folder| and |until| set. All that they and the
 * console print meanwhile goes to that folder, which is made anew. Returns -1 with |error| if the
 * test itself cannot go on. */
int trial_run(struct trial *trial, struct console *console, struct launch *launch,
              struct strbuf *error);
void trial_fini(struct trial *trial);
/* Prints the last lines of its standard error and output. */
void trial_show_end(const struct trial *trial);
/* Prints the messages of the console that begin with |prefix|, except those in the word list
 * |shown|, which gets them. */
void trial_show_messages(const struct trial *trial, const char *prefix, struct strbuf *shown);

#endif
