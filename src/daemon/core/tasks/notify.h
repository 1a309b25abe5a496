/* SPDX-License-Identifier: BSD-3-Clause */
/* pvm_notify() (NTF-1 to NTF-6). A watch belongs to a local task, the watcher, and concerns a task
 * or host, its subject. A watch for an exit or a deletion yields exactly one notice.
 *
 * For a remote task the daemon sends one DM_WATCH for each (subject, watcher). The reply, DM_ENDED,
 * names the subject's last message to the watcher, which the notice must follow
 * (docs/decisions/0009). TM_NOTIFY has no answer; without memory the task's connection is
 * closed. */
#ifndef CORE_TASKS_NOTIFY_H
#define CORE_TASKS_NOTIFY_H

#include "core/state/state.h"

enum notify_kind {
    NOTIFY_TASK_EXIT = 1,
    NOTIFY_HOST_DELETE = 2,
    NOTIFY_HOST_ADD = 3,
    NOTIFY_CANCEL = 256 /* a flag */
};

struct watch {
    struct list link;
    /* Links of three indexes, because a task may watch thousands. */
    struct list of_subject, of_watcher, of_pair;
    int32_t what;
    uint32_t watcher;
    uint32_t context;
    int32_t tag;
    uint32_t subject; /* a tid, as the task gave it */
    bool host_is_unknown; /* core/messages/unknown_host.h */
    int32_t left;     /* host add: notices still to come, negative = without end */
};

/* Notifies the local and remote watchers of |task|. */
void notify_task_ended(struct node *node, struct task *task);
/* Notifies a task that watches itself when it calls pvm_exit() (NTF-2). */
void notify_own_exit(struct node *node, const struct task *task);
/* Notifies the watchers of the removed |host| and of its tasks. */
void notify_host_gone(struct node *node, const struct host *host);
/* Sends the PvmHostAdd notices for |change|. */
void notify_hosts_added(struct node *node, const struct hosts_change *change);
/* Resolves the watches on unknown hosts. Call when the table changes. */
void notify_unknown_hosts(struct node *node);
/* How many notices the program of |watcher| has asked for and not yet got. */
size_t notify_count(const struct node *node, uint32_t watcher);
/* Drops all watches of |watcher|. */
void notify_forget_watcher(struct node *node, uint32_t watcher);
/* Drop the remote watches from |peer|, or those on |task|. */
void notify_forget_peer(struct node *node, uint64_t peer);
void notify_drop_remote(struct task *task);
void notify_fini(struct node *node);

/* TM_NOTIFY, DM_WATCH, DM_ENDED. */
task_handler notify_request;
peer_handler notify_watch;
peer_handler notify_ended;

#endif
