/* SPDX-License-Identifier: BSD-3-Clause */
/* `pvm mpirun`, the front end that turns the command line of Open MPI into a launch. Its tasks are
 * the ranks, and each program of the command line is one spawn. console/mpirun has the rules,
 * rank_hosts.h finds the computers, ranks.h follows the ranks, and spawning.h starts further ones.
 * Calls that fail print the cause. */
#ifndef CONSOLE_LAUNCH_MPIRUN_H
#define CONSOLE_LAUNCH_MPIRUN_H

#include "console/launch/launch.h"
#include "console/launch/rank_hosts.h"

struct mpirun {
    struct mpirun_command command;
    struct strbuf parameters; /* from all sources */
    struct rank_hosts hosts;
    char count[16]; /* for |launch->count| */
};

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
bool mpirun_check_places(const struct launch *launch, const struct mapping *mapping,
                         const int *tids);
/* As in Open MPI, a name is sought along --path and PATH, and last in the working directory. */
void mpirun_find_program(const struct mpirun_program *program, char path[SPAWN_WHERE_BYTES_MAX]);
/* Gives |part| one more rank, on the computer with this |index|. |computers| are of its world. */
void mpirun_note_rank(const struct launch *launch, struct launch_part *part,
                      struct spans *computers, size_t index);
/* Accepts NULL. */
void mpirun_destroy(struct mpirun *mpirun);

#endif
