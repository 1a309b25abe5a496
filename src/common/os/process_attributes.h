/* SPDX-License-Identifier: BSD-3-Clause */
/* The streams, variables and limits with which a task of `pvm PROGRAM` starts. The daemon decides
 * them (pvmd/tasks/owned.h), and adds them to the request's variables, so that they reach a node
 * agent too. The task does not get that variable. */
#ifndef OS_PROCESS_ATTRIBUTES_H
#define OS_PROCESS_ATTRIBUTES_H

#include "system/traits.h"

enum attributes_flags {
    ATTRIBUTES_INPUT = 1,      /* standard input is a pipe */
    ATTRIBUTES_ERRORS = 2,     /* standard error has a pipe of its own */
    ATTRIBUTES_ONLY_GIVEN = 4, /* of our variables it gets only those of a task, */
    ATTRIBUTES_ON_NODE = 8,    /* and with this flag those of a compute node: base/environment.h */
    ATTRIBUTES_TELLS_DIRECTORY = 16, /* it says so on stderr if it cannot enter its directory, */
    ATTRIBUTES_TELLS_TRAITS = 32     /* or take on its traits */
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
/* Takes ATTRIBUTES_TELLS_DIRECTORY away if the owner among |given| has just been told that
 * |directory| is missing. |told| is the memory for that. */
void attributes_tell_once(struct process_attributes *attributes, const char *const *given,
                          const char *directory, struct strbuf *told);
/* Returns the task's variables, as spawn_environment() does. */
char **attributes_environment(const struct process_attributes *attributes,
                              const char *const *given);

#endif
