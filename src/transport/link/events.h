/* SPDX-License-Identifier: BSD-3-Clause */
/* Queued events of a mesh. Each is embedded in the object it reports on, so queueing cannot
 * fail. */
#ifndef LINK_EVENTS_H
#define LINK_EVENTS_H

#include "base/list.h"
#include "link/mesh.h"

struct link;

struct event_node {
    struct list node; /* in mesh.events, or unlinked */
    enum mesh_event_kind kind;
    struct link *link;
    void *owner; /* struct inframe, struct outflow or NULL, depending on |kind| */
    uint32_t source, destination;
    bool is_orphan; /* its lane is gone, so taking the event returns no credit */
    const char *reason;
};

#endif
