/* SPDX-License-Identifier: BSD-3-Clause */
/* Applies the plan of a run to run/files/outside_files.h. */
#ifndef RUN_PLAN_RUN_OUTSIDE_H
#define RUN_PLAN_RUN_OUTSIDE_H

#include "run/plan/plan.h"

/* Follows the user's changes of the files for all jobs. Begins as zeros. */
struct outside_editions {
    uint64_t stamp, look_us;
    unsigned count;     /* of the changes */
    struct map offered; /* a site -> the count at its last offer */
};

/* Offers the files of |job|, or with nullptr those for all jobs. */
void run_outside_offer(const struct plan *plan, struct site *site, const struct binding *job);
/* Offers those for all jobs to the worker of an earlier controller. */
void run_outside_take_over(const struct plan *plan, struct site *site);
/* Before the first offer to |site|: her changes count from now on. */
void run_outside_follow(const struct plan *plan, const struct site *site,
                        struct outside_editions *editions);
/* Before a job goes to |site|: offers those for all jobs again if she has changed them. */
void run_outside_renew(const struct plan *plan, struct site *site,
                       struct outside_editions *editions);
/* Takes a RECORD_OUTSIDE, as outside_files_answer() does. */
void run_outside_answer(const struct plan *plan, struct site *site, const struct record *wish,
                        bool is_current, struct outside_editions *editions);
/* For a detached run, as outside_files_list(). */
void run_outside_list(const struct plan *plan, const struct binding *job, uint64_t limit_bytes,
                      struct strbuf *paths);

#endif
