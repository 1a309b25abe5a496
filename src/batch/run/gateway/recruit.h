/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Spawns workers from a child process, the recruiter. A spawn can take minutes, while a host is
 * silent or nodes wait in Slurm's queue, and the gateway must go on forwarding meanwhile.
 *
 * The recruiter sends the gateway one TAG_SPAWNED and exits with 0. The message holds the host, how
 * many workers were wanted, how many started, their tids, and the reason for the difference.
 *
 * The recruiter of a host with slurm= stays. Twice a second it sends TAG_DEMAND with the host and
 * that host's last answer, and gets the words of the run's demand (run/controller/clusters.h). It
 * states them, and spawns a worker on each node that was granted.
 */
#ifndef RUN_GATEWAY_RECRUIT_H
#define RUN_GATEWAY_RECRUIT_H

#include "run/options/options.h"

#include <sys/types.h>

enum { RECRUIT_REASON_BYTES = 2048 };

/* As for pvm_spawn(). */
struct spawn_place {
    int flags;
    const char *where;
};

/* Completes the |present| workers of a host to one, or to one for each compute node. With -n it
 * spawns all copies. The child closes |private_fd|. Returns as fork() does. */
pid_t recruit(const struct options *options, int host, struct spawn_place place, int present,
              int private_fd);
/* The gateway ends: lets the run's demand on |host| lapse, unless a successor states it soon. */
void recruit_leave(const struct options *options, int host);
/* As recruit(), to add hosts, a word list for pvm_addhosts(). For each host that refuses the
 * login, the child sends TAG_REFUSED with that host's string, packed by batch_pack(). */
pid_t recruit_hosts(const struct strbuf *specs, int private_fd);

#endif
