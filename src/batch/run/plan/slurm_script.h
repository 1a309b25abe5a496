/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the lines of a run's command and scripts that were written for a Slurm job of their own,
 * and may go wrong where many jobs share one. */
#ifndef RUN_PLAN_SLURM_SCRIPT_H
#define RUN_PLAN_SLURM_SCRIPT_H

#include "run/plan/plan.h"
#include "run/mirror/upload.h"

/* The controller's copy of the folder of a detached run. */
struct script_folder {
    const struct strbuf *inventory;
    struct file_source files;
};

/* Appends to the word list |warnings|. |folder| is NULL for an attached run. Returns false if a
 * file that it wants has not come yet. */
bool slurm_script_check(const struct plan *plan, const struct script_folder *folder,
                        struct strbuf *warnings);
/* Likewise for the scripts that only the inputs of |job| name, as in `cd {} && sh run.sh`. */
void slurm_script_check_job(const struct plan *plan, const struct binding *job,
                            struct strbuf *warnings);

#endif
