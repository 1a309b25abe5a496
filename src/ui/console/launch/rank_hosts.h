/* SPDX-License-Identifier: BSD-3-Clause */
/* The computers of `pvm mpirun`: reads the hosts that its command line names, finds them in the
 * virtual machine, and places the ranks on them. Calls that fail print the cause. */
#ifndef CONSOLE_LAUNCH_RANK_HOSTS_H
#define CONSOLE_LAUNCH_RANK_HOSTS_H

#include "base/arena.h"
#include "console/launch/job_hosts.h"
#include "console/mpirun/command_line.h"
#include "console/mpirun/mapping.h"
#include "pool/slurm.h"

/* It begins as zeros. */
struct rank_hosts {
    struct map_request *requests; /* one for each program */
    size_t request_count;
    bool names_own;   /* this computer is among the hosts */
    bool stays_local; /* as in struct mpirun_command, like the next */
    uint32_t universe;
    bool may_lack_hosts; /* the ranks have run before, so a missing host counts as lost */
    struct slurm_job job;
    struct computer *computers;
    size_t count, capacity;
    struct mapping mapping;
    uint32_t *slots; /* by computer, as from mapping_count_slots() */
    struct arena names;
};

/* Reads the hostfiles, and gives |job_hosts| the hosts to add. Call it before job_hosts_open(). */
bool rank_hosts_read(struct rank_hosts *hosts, const struct mpirun_command *command,
                     struct job_hosts *job_hosts);
/* Call it after job_hosts_open(), and before job_hosts_add() may rename the entries of |list|. */
void rank_hosts_link(struct rank_hosts *hosts, const struct host_list *list);
/* Sets |hosts->mapping|. Fails unless the named hosts have joined, and can run MPI programs. */
bool rank_hosts_place(struct rank_hosts *hosts, const struct map_policy *policy,
                      const struct host_list *list);
/* For a restart: places the same number of ranks on the hosts that are present now. */
bool rank_hosts_place_again(struct rank_hosts *hosts, const struct map_policy *policy);
/* The value of MPI_UNIVERSE_SIZE: the user's number or else the slots, but at least the first
 * ranks. */
uint32_t rank_hosts_universe(const struct rank_hosts *hosts);
/* As in Open MPI, north and north.example.org are one computer. */
bool rank_hosts_is_same_name(const char *a, const char *b);
void rank_hosts_fini(struct rank_hosts *hosts);

static inline const struct computer *rank_computer(const struct rank_hosts *hosts, uint32_t rank)
{
    return &hosts->computers[hosts->mapping.computers[rank]];
}

#endif
