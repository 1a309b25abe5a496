/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The shell commands by which pool.c talks to a batch scheduler.
 */
#ifndef PVMD_SCHEDULER_H
#define PVMD_SCHEDULER_H

#include <stdint.h>

struct scheduler {
    const char *name;
    /* Whole scripts. */
    const char *list;  /* prints the names of all nodes; NULL = they are unknown */
    const char *check; /* ID...: prints the allocations among them that are gone */
    uint64_t check_every_ns;
    /* Command prefixes, to which arguments are appended; NULL = use the variable named below. */
    const char *allocate; /* PVM_ALLOC COUNT [NODE...]: prints an id as soon as there is one, then
                             the nodes: perhaps fewer, but at least PVM_MIN_NODES */
    const char *load;     /* PVM_LOAD ID NODE COMMAND...: runs it there, and waits for it */
    const char *free;     /* PVM_FREE ID */
};

/* NULL if |provider| is NULL or needs no scheduler. */
const struct scheduler *scheduler_find(const char *provider);

/*
 * The script that holds one allocation, to be run in a session of its own with the arguments of
 * PVM_ALLOC. It prints the id, the nodes and SCHEDULER_GRANTED, a line each. It frees the
 * allocation when its input ends, which also happens when the daemon is killed. If there is no id
 * by then, it waits five more minutes for one. The line SCHEDULER_LOST ends it without freeing.
 */
extern const char scheduler_hold_script[];
#define SCHEDULER_GRANTED ":granted"
#define SCHEDULER_LOST ":lost"

#endif
