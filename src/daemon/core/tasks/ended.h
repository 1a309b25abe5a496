/* SPDX-License-Identifier: BSD-3-Clause */
/* Exit status, run time and resource usage of the last ENDED_KEPT children. The inquiry "ended"
 * (core/inquiry.h) reads them. So does a team that is founded after a member has ended. */
#ifndef CORE_TASKS_ENDED_H
#define CORE_TASKS_ENDED_H

#include "base/list.h"
#include "base/map.h"
#include "core/tables/event.h"

enum { ENDED_KEPT = 256, ENDED_OUTPUT_BYTES = 4096 };

struct node;
struct child;

struct ended {
    struct list link;
    uint32_t tid;
    int32_t parent;
    char *name;          /* NULL without memory */
    char *output;        /* the last output of a child that failed, or NULL */
    int32_t wait_status; /* as of waitpid() */
    bool was_killed;     /* on purpose: see struct child */
    uint64_t ran_ns;
    uint64_t at_ns;
    struct usage usage;
};

struct ended_list {
    struct list all; /* newest first */
    size_t count;
    uint64_t total;  /* since the daemon began */
    struct map killed_owners; /* a set of tids: core/tasks/owner.h */
};

void ended_init(struct ended_list *ended);
void ended_fini(struct ended_list *ended);
/* Records an EVENT_CHILD_EXITED and logs it if the child failed. Call before its task is freed. */
void ended_note(struct node *node, const struct child *child, const struct event *event);
/* The latest record of |tid|, or NULL. */
const struct ended *ended_find(const struct ended_list *ended, uint32_t tid);
/* "exit 1" or "signal 11". */
void ended_how(int32_t wait_status, char *text, size_t size_bytes);

#endif
