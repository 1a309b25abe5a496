/* SPDX-License-Identifier: BSD-3-Clause */
/* How to start a task of `pvm PROGRAM`. The daemon decides it (pvmd/tasks/owned.h), and adds it to
 * the request's variables, so that it reaches a node agent too. The task does not get that
 * variable. */
#ifndef OS_MANNER_H
#define OS_MANNER_H

#include "system/traits.h"

enum manner_flags {
    MANNER_INPUT = 1,      /* standard input is a pipe */
    MANNER_ERRORS = 2,     /* standard error has a pipe of its own */
    MANNER_ONLY_GIVEN = 4, /* of our variables it gets only those of a task, */
    MANNER_ON_NODE = 8,    /* and with this flag those of a compute node: base/environment.h */
    MANNER_TELLS_DIRECTORY = 16, /* it says so on stderr if it cannot enter its directory, */
    MANNER_TELLS_TRAITS = 32     /* or take on its traits */
};

struct manner {
    unsigned flags;
    struct traits traits;
};

/* Writes the variable, NAME=value. */
void manner_format(struct strbuf *variable, const struct manner *manner);
/* Returns the variable among |given|, or NULL. */
const char *manner_find(const char *const *given);
void manner_parse(struct manner *manner, const char *variable);
/* Takes MANNER_TELLS_DIRECTORY away if the owner among |given| has just been told that |directory|
 * is missing. |told| is the memory for that. */
void manner_tell_once(struct manner *manner, const char *const *given, const char *directory,
                      struct strbuf *told);
/* Returns the task's variables, as spawn_environment() does. */
char **manner_environment(const struct manner *manner, const char *const *given);

#endif
