/* SPDX-License-Identifier: BSD-3-Clause */
/* The occupant is a daemon of another virtual machine that has the name under which a new host is
 * to start, as after a reboot of the user's computer. The new daemon asks it for the facts
 * (pvmd/hosts/visit.h), and this file decides whether the occupant gives way. If the occupant
 * stays, the master starts the host beside it (core/add/add.h). */
#ifndef CORE_TABLES_OCCUPANT_H
#define CORE_TABLES_OCCUPANT_H

#include "wire/reason.h"

#include <stdbool.h>

struct occupant {
    bool holds_jobs; /* detached runs or jobs of Python, with their results */
    bool has_majority;
    bool has_tasks;       /* on any host; without a majority, on this one */
    bool has_shell_tasks; /* a user has started one of them, so no outage stops it */
    bool has_holder_away; /* core/replicated/holders.h */
    bool has_lost_founder;
    bool knows_adder; /* the master of the new host has the name of a present or lost host */
};

enum occupant_verdict {
    OCCUPANT_HALTS,  /* together with its whole virtual machine */
    OCCUPANT_LEAVES, /* alone, since a majority may be at work elsewhere */
    OCCUPANT_IS_ENDING,
    /* It stays, because it: */
    OCCUPANT_HOLDS_JOBS,
    OCCUPANT_HAS_TASKS,
    OCCUPANT_HAS_FOUNDER,
    OCCUPANT_IS_SILENT,
    OCCUPANT_DIFFERS, /* has another protocol, so that it cannot be asked */
    OCCUPANT_VERDICTS
};

enum occupant_verdict occupant_judge(const struct occupant *occupant);
/* Why it stays, as words that follow "another virtual machine, "; NULL if it does not. */
const char *occupant_reason(enum occupant_verdict verdict);
/* For a host that is added beside such an occupant. */
enum reason_code occupant_code(enum occupant_verdict verdict);

#endif
