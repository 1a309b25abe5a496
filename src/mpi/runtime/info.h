/* SPDX-License-Identifier: BSD-3-Clause */
/* An info object is a list of keys with values, in the order in which the keys were first set. */
#ifndef RUNTIME_INFO_H
#define RUNTIME_INFO_H

#include "object/object.h"

#include "mpi.h"

struct info_entry {
    char key[MPI_MAX_INFO_KEY];
    char value[MPI_MAX_INFO_VAL];
};

struct info {
    struct object object;
    struct info_entry *entries;
    int count, capacity;
};

extern struct info info_env;

/* Returns NULL without memory. */
struct info *info_new(void);
/* Drops a reference. |info| may be NULL. */
void info_release(struct info *info);
/* Returns the value, or NULL. |info| may be NULL. */
const char *info_find(const struct info *info, const char *key);
/* Adds or replaces a value, and returns an error class. */
int info_put(struct info *info, const char *key, const char *value);
/* Returns false if there is no such key. */
bool info_remove(struct info *info, const char *key);
/* Returns MPI_ERR_INFO_KEY for a key that is empty or too long. */
int info_check_key(const char *key);

#endif
