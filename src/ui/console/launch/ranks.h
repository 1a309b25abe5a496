/* SPDX-License-Identifier: BSD-3-Clause */
/* Follows the ranks of `pvm mpirun` from MPI_Init() to MPI_Finalize(), by the protocol of
 * base/ranks.h, and starts those that they spawn. A rank that breaks off in between becomes a
 * failure in the verdict of the run. The calls do nothing for `pvm -np`. */
#ifndef CONSOLE_LAUNCH_RANKS_H
#define CONSOLE_LAUNCH_RANKS_H

#include "console/launch/owned.h"

struct ranks;

/* Returns NULL for `pvm -np`. |owned| must outlive the result. */
struct ranks *ranks_create(struct owned *owned);
void ranks_destroy(struct ranks *ranks);
/* Handles the message in the active receive buffer. Returns false if it is not about ranks. */
bool ranks_handle(struct ranks *ranks, int tag, int source);
/* Call in each turn of the loop, after its messages. */
void ranks_check(struct ranks *ranks);
/* True once the MPI program of a rank has ended without MPI_Finalize(). |ranks| is not NULL. */
bool ranks_have_gap(const struct ranks *ranks);
/* Kills the MPI programs, which may have outlived their scripts or left their process groups. */
void ranks_kill(const struct ranks *ranks);
/* False while it is open whether a rank has finished MPI_Finalize(), or while an MPI program that
 * is to end still runs. */
bool ranks_are_settled(const struct ranks *ranks);

/* These serve console/launch/web_report.h, and |ranks| is not NULL. */

/* A number above 0 that grows whenever ranks have got new tasks. */
unsigned ranks_version(const struct ranks *ranks);
/* Appends a record for each task of a rank. */
void ranks_report_tasks(const struct ranks *ranks, struct strbuf *report);
/* Appends the fields about the rank that has failed first, if there is one. */
void ranks_report_culprit(const struct ranks *ranks, struct strbuf *report);

#endif
