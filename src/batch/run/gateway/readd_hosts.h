/* SPDX-License-Identifier: BSD-3-Clause */
/* Tries again and again to add the hosts of -H and -S that are missing from the virtual machine,
 * unless somebody has deleted them or they refuse the login. A child process does this, with
 * growing pauses. It also reports to the controller when this host is cut off from the others. */
#ifndef RUN_GATEWAY_READD_HOSTS_H
#define RUN_GATEWAY_READD_HOSTS_H

#include "run/protocol/machine.h"

#include <sys/types.h>

struct readd_hosts {
    struct machine *machine;
    struct missing_host *hosts; /* by their place in the host list */
    size_t count;
    pid_t adder;      /* 0 = none */
    uint64_t look_us; /* when readd_act() is due */
    bool is_cut_off;
};

/* All hosts count as missing until readd_came(). |were_there| means that they had joined before. */
void readd_init(struct readd_hosts *readd, struct machine *machine, bool were_there);
/* Ends the child. */
void readd_fini(struct readd_hosts *readd);
void readd_came(struct readd_hosts *readd, const char *name, int tid);
void readd_went(struct readd_hosts *readd, int tid);
/* Gives up the host with this string for pvm_addhosts(): more attempts could lock the account. */
void readd_refused(struct readd_hosts *readd, const char *spec);
/* Ends a run that had to start a new virtual machine. It tries briefly to add the hosts that are
 * still missing, because that stops their old daemons, and names those that do not answer. */
void readd_call_last(struct readd_hosts *readd);
/* Does what is due; messages may have come meanwhile. */
void readd_act(struct readd_hosts *readd);

#endif
