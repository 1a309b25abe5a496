/* SPDX-License-Identifier: BSD-3-Clause */
/* `pvm mpirun`, the front end that turns the command line of Open MPI into a launch. Its tasks are
 * the ranks, and each program of the command line is one spawn. console/mpirun has the rules,
 * rank_hosts.h finds the computers, and ranks.h follows the ranks. Calls that fail print the
 * cause. */
#ifndef CONSOLE_LAUNCH_MPIRUN_H
#define CONSOLE_LAUNCH_MPIRUN_H

#include "console/launch/launch.h"

enum mpirun_outcome { MPIRUN_READ, MPIRUN_ANSWERED, MPIRUN_REFUSED };

/* Fills |launch| from |words|, which begin with the command. It answers --help and --version. */
enum mpirun_outcome mpirun_read(struct launch *launch, char **words);
/* Call after job_hosts_open(). */
bool mpirun_take_hosts(struct launch *launch);
/* Call when the hosts are added. Returns the number of ranks, or 0. */
int mpirun_place(struct launch *launch);
/* For a restart: places the same number of ranks on the hosts that are present now. */
bool mpirun_place_again(struct launch *launch);
/* The daemon gives the tasks of a lost or unfit host to others. Returns false if it has. */
bool mpirun_check_places(const struct launch *launch, const int *tids);
/* Accepts NULL. */
void mpirun_destroy(struct mpirun *mpirun);

#endif
