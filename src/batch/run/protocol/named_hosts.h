/* SPDX-License-Identifier: BSD-3-Clause */
/* Brings the hosts of -H and -S into the virtual machine for one run or `pvm PROGRAM`, and takes
 * them out again. The caller is a task, and all calls block.
 *
 * Deleting takes a lock, so that nobody gets hosts that another is about to delete. */
#ifndef RUN_PROTOCOL_NAMED_HOSTS_H
#define RUN_PROTOCOL_NAMED_HOSTS_H

#include "run/options/host_list.h"
#include "wire/reason.h"

#define RUN_TASK_NAME "pvm run"

struct named_hosts {
    const struct host_list *list;
    const char *hostfile; /* of run/options/hostfiles.h, or NULL */
    void (*say)(void *context, enum reason_code code, const char *line);
    /* May be NULL. Follows each host_list_bind() that has changed an entry, with its arguments. */
    void (*bound)(void *context, size_t index, const char *name, const char *line);
    void *context;
    bool is_exclusive;   /* other runs are to leave its hosts alone: run/protocol/host_marks.h */
    struct strbuf added; /* word list: those that the caller has added to a running machine */
};

/* Waits until nobody deletes hosts. False without a daemon. */
bool named_hosts_await_turn(void);
/* Says the reasons of the last call, with the user's own names of files and numbers of lines. */
void named_hosts_explain(const struct named_hosts *hosts);
/* Adds those that are missing, says why any does not come, and binds each entry of the list to its
 * host. |is_new|: the caller has just started the daemon, with the hostfile. */
void named_hosts_add(struct named_hosts *hosts, bool is_new);
/* Call it when a host joins as |name|. If that is another destination than an entry of this name
 * asks for, the entry gets a new name, so that it neither selects nor deletes the newcomer. */
void named_hosts_avoid_namesake(struct named_hosts *hosts, const char *name);
/* Deletes those that were added, unless others use them or the machine is temporary. */
void named_hosts_release(const struct named_hosts *hosts);

#endif
