/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A run that holds copies of the folder for other processes: --copy-folder for the tasks of
 * `pvm PROGRAM`, and for Python's workers. Their launcher starts it in the user's folder, with one
 * socket as standard input and output:
 *
 *     pvm-run --hold -S HOST,HOST,... -- ARGUMENT...
 *
 * The ARGUMENTs are those of the tasks. They are only searched for paths that lead out of a copy.
 *
 * Each host gets one job of --nonall, which takes no processor and is never repeated. The job
 * prints its folder. In a copy it then waits for the end of its input. When all jobs have printed,
 * the run writes the table of base/owner.h and shuts its output. Without a table it has failed.
 *
 * When the launcher shuts its side or dies, the jobs end, and the changes in their copies come back
 * as those of any job. The status is 0 if all have come. The run itself prints what has failed.
 * Nobody repeats the work that was done in a copy, so it stays until its files are stored here.
 */
#ifndef RUN_CONTROLLER_HOLD_H
#define RUN_CONTROLLER_HOLD_H

#include "run/controller/dispatch.h"

/* Begins as zeros. */
struct hold {
    struct strbuf table;
    struct strbuf copies; /* text: their places, for the user */
    size_t host_count;    /* in |table| */
    bool has_table, is_released;
    bool has_failed; /* a job on a host that is not lost */
};

/* Takes the output of |job|. */
void hold_take_folder(struct hold *hold, struct dispatch *dispatch, const struct job *job,
                      struct rd folder);
/* Call it for each |job| that has failed. */
void hold_take_failure(struct hold *hold, struct dispatch *dispatch, const struct job *job);
/* Call it when standard input has ended. */
void hold_release(struct hold *hold, struct dispatch *dispatch);
/* Lets the workers remove their copies, unless a file may not be stored here. */
void hold_end(const struct hold *hold, struct dispatch *dispatch, bool is_cut_short);

#endif
