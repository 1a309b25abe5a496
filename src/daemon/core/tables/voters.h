/* SPDX-License-Identifier: BSD-3-Clause */
/* Computes the desired voters from the host table and the current voters (docs/faults.md);
 * core/hosts/master.c makes the change.
 *
 * Voters that stay in the virtual machine keep their vote. Vacancies go to the lowest-numbered
 * hosts that have caught up. At most LOG_VOTERS_MAX lagging candidates are considered at a time,
 * because the leader replicates to each. If the voter that breaks ties (|tie|) leaves, the leader
 * takes that role; a mobile host has it only while no other voter can. A host that claims a vote
 * gets one even if all places are taken. */
#ifndef CORE_TABLES_VOTERS_H
#define CORE_TABLES_VOTERS_H

#include "core/tables/host.h"
#include "log/log.h"

struct voters_wish {
    uint64_t ids[LOG_VOTERS_MAX];
    size_t count; /* 0 = no workable set; keep the current one */
    uint64_t tie;
};

/* The caller's predicates about a host. */
struct voters_judge {
    bool (*stays)(const void *context, uint64_t epoch);        /* it is not being removed */
    bool (*is_caught_up)(const void *context, uint64_t epoch); /* it may be made a voter */
    bool (*answers)(const void *context, uint64_t epoch);      /* it is not silent */
    const void *context;
    bool (*is_mobile)(const void *context, uint64_t epoch);    /* it may be closed */
    uint64_t claimant;                                         /* 0 = none */
};

struct voters_wish voters_choose(const struct host_table *table, const struct log_voters *now,
                                 uint64_t leader, const struct voters_judge *judge);
/* True if |epoch| is a voter; during a change, in the new set. */
bool voters_have(const struct log_voters *now, uint64_t epoch);
/* True if a change should start: none is in progress, and |wish| is a different, workable set. */
bool voters_differ(const struct log_voters *now, const struct voters_wish *wish);

#endif
