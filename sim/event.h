/* SPDX-License-Identifier: BSD-3-Clause */
/* A scheduled event. Its owner embeds it, queues it with sim_at() (world.h), and finds itself in
 * |run| by CONTAINER_OF. */
#ifndef SIM_EVENT_H
#define SIM_EVENT_H

#include "base/heap.h"
#include "base/list.h"

#include <stdbool.h>

struct sim_host;
struct sim_world;

/* An event waits while its host is stopped. If the host is gone, |cancel| runs instead of |run|.
 * Both get the event unqueued and may free it. */
struct sim_event {
    struct heap_node heap;
    struct list held; /* in the queue of a stopped host */
    struct sim_host *host; /* NULL = independent of any host */
    bool by_machine; /* of a process other than the daemon: runs while that is stopped */
    bool by_child;   /* of a child: waits while the watchdog has stopped the tasks */
    void (*run)(struct sim_world *world, struct sim_event *event);
    void (*cancel)(struct sim_event *event); /* may be NULL */
};

#endif
