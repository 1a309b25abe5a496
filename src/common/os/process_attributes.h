/* SPDX-License-Identifier: BSD-3-Clause */
/* The streams, variables and limits with which a task of `pvm PROGRAM` starts. The daemon decides
 * them (pvmd/tasks/owned.h), and encodes them in one environment variable of the spawn request, so
 * that they reach a node agent too. The task itself does not get that variable. */
#ifndef OS_PROCESS_ATTRIBUTES_H
#define OS_PROCESS_ATTRIBUTES_H

#include "system/traits.h"

enum attributes_flags {
    ATTRIBUTES_INPUT = 1,            /* standard input is a pipe */
    ATTRIBUTES_ERRORS = 2,           /* standard error has a pipe of its own */
    ATTRIBUTES_ONLY_GIVEN = 4,       /* of the daemon's variables it gets only PVM's */
    ATTRIBUTES_ON_NODE = 8,          /* and a compute node's, and those that the site has set */
    ATTRIBUTES_TELLS_DIRECTORY = 16, /* warn if it cannot enter its directory */
    ATTRIBUTES_TELLS_TRAITS = 32,    /* warn if a limit or the like cannot be set */
    ATTRIBUTES_NEEDS_DIRECTORY = 64  /* it does not start without its directory */
};

struct process_attributes {
    unsigned flags;
    struct traits traits;
};

/* Writes the variable, NAME=value. */
void attributes_format(struct strbuf *variable, const struct process_attributes *attributes);
/* Returns the variable among |given|, or NULL. */
const char *attributes_find(const char *const *given);
void attributes_parse(struct process_attributes *attributes, const char *variable);
/* Call it if |directory| is missing. Clears ATTRIBUTES_TELLS_DIRECTORY if the last call had the
 * same directory and the same `pvm PROGRAM`, so that of many tasks only the first warns. Any thread
 * may call it. */
void attributes_tell_once(struct process_attributes *attributes, const char *const *given,
                          const char *directory);
/* Returns the task's variables, as spawn_environment() does. */
char **attributes_environment(const struct process_attributes *attributes,
                              const char *const *given);

/* The site may set variables for a node agent, by PVM_LOAD or a prolog, and tasks must keep them.
 * To tell them from the daemon's own, the daemon sends the agent this variable, which has a digest
 * of each variable of the daemon. */
void attributes_format_digests(struct strbuf *variable);
/* In the agent: returns true if |variable| has the digests, and keeps them. */
bool attributes_take_digests(const char *variable);

#endif
