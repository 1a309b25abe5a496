/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks the master which host a line means (core/add/identify.h), and gives the entries of a host
 * list the names of those hosts. The caller is a task, and all calls block. */
#ifndef RUN_PROTOCOL_HOST_MEANING_H
#define RUN_PROTOCOL_HOST_MEANING_H

#include "hostfile/hostspec.h"
#include "run/options/host_list.h"

struct host_meaning {
    char name[HOST_NAME_BYTES_MAX + 1]; /* in the host table, or one that no present host has */
    char line[HOST_LINE_BYTES_MAX + 1]; /* with which that host was added; may be empty */
    int tid;                            /* 0 if the host is not present */
    bool is_adding;
    bool is_sure;    /* submitting the line would change nothing */
    bool is_by_name; /* the entry has no line, or the daemon is that of PVM 3.4 */
};

/* For the entry |index| of |list|, which is LISTED_NAMED. */
void host_meaning_ask(const struct host_list *list, size_t index, struct host_meaning *meaning);
/* Writes the name that the master has for the host of that entry, and returns true if the entry has
 * another. It leaves the result of pvm_config() alone. */
bool host_meaning_is_renamed(const struct host_list *list, size_t index,
                             char name[HOST_NAME_BYTES_MAX + 1]);
/* Applies |meaning| to that entry by host_list_bind(), and returns its result. */
bool host_meaning_bind(const struct host_list *list, size_t index,
                       const struct host_meaning *meaning);
/* Adds the present host |name| to |list|, with the login by which it was added. */
void host_meaning_list_present(struct host_list *list, const char *name);
/* Asks and binds for each named entry. */
void host_meaning_bind_all(const struct host_list *list);

#endif
