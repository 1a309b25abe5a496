/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The gateway's care for named hosts that are not in the virtual machine. It adds them again and
 * again, with growing pauses and from a child process, unless somebody has deleted them. It also
 * tells the controller while this host is cut off from the others.
 */
#ifndef RUN_CONTROLLER_ABSENCE_H
#define RUN_CONTROLLER_ABSENCE_H

#include "run/protocol/machine.h"

#include <sys/types.h>

struct absence {
    struct machine *machine;
    struct absentee *hosts; /* by their place in the roster */
    pid_t adder;            /* 0 = none */
    uint64_t look_us;       /* when absence_act() is due */
    bool is_cut_off;
};

/* All hosts count as missing until absence_came(). |were_there| under an earlier gateway. */
void absence_init(struct absence *absence, struct machine *machine, bool were_there);
/* Ends the child. */
void absence_fini(struct absence *absence);
void absence_came(struct absence *absence, const char *name, int tid);
void absence_went(struct absence *absence, int tid);
/* At the end of a run that has lost a machine: tries briefly to add the hosts that have not come to
 * the new one, because that ends their old daemons. Names those that do not answer. */
void absence_call_last(struct absence *absence);
/* Does what is due; messages may have come meanwhile. */
void absence_act(struct absence *absence);

#endif
