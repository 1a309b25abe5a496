/* SPDX-License-Identifier: BSD-3-Clause */
/* Assigns inbox indexes and forwards offers of shared memory. */
#include "core/tasks/share.h"

#include "base/mem.h"
#include "core/messages/contact.h"
#include "core/tasks/child.h"
#include "core/tasks/life.h"

#include <string.h>

/* An offer to a task that has not enrolled yet. */
struct waiting_attach {
    struct list link; /* task->attaches, oldest first */
    uint64_t conn;
    uint32_t tid;     /* of the offering task; |conn| may have enrolled again since */
    struct share_offer offer;
};

/* ---- indexes ---- */

/* Returns the lowest free index, or 0 if there is none. Index 0 is the daemon's. */
static uint32_t take_index(struct node *node)
{
    bool *unused = memchr(node->share_is_used + 1, false, SHARE_INDEX_MAX - 1);
    if (!unused)
        return 0;
    *unused = true;
    return (uint32_t)(unused - node->share_is_used);
}

void share_begin(struct node *node, struct conn *conn, uint32_t signature)
{
    if (!node->config.shares_memory || signature != node->config.signature)
        return;
    if (conn->is_far) { /* its place is unique within its compute node */
        const struct child *child = conn->task->child;
        conn->share_index = child ? 1 + child->place.place : 0;
        return;
    }
    if (conn->is_socket_only)
        return;
    conn->share_index = take_index(node);
    if (conn->share_index == 0)
        node_log(node, LOG_LEVEL_INFO, "process %u: shares no memory, %d others do", conn->pid,
                 SHARE_INDEX_MAX - 1);
}

/* ---- sending ---- */

static void refuse_offer(struct node *node, struct conn *conn, uint32_t tid, int32_t status)
{
    struct message peer = {.type = TM_PEER, .tm_peer = {.tid = tid, .status = status}};
    conn_send_fds(node, conn, &peer, 0);
}

/* |index| is that of |tid| in the receiver's inbox. |fds_of| is 0 with a descriptor broker. */
static void send_peer(struct node *node, struct conn *conn, uint32_t tid, uint32_t index,
                      const struct share_offer *offer, uint64_t fds_of)
{
    struct message peer = {.type = TM_PEER,
                           .tm_peer = {.tid = tid,
                                       .index = index,
                                       .ring_offset = offer->ring_offset,
                                       .ring_slots = offer->ring_slots,
                                       .back_offset = offer->back_offset,
                                       .fds = fds_of ? SHARE_FDS_COUNT : 0}};
    conn_send_fds(node, conn, &peer, fds_of);
}

/* ---- pairs ---- */

static enum share_side side_of(const struct conn *conn, const struct conn *other)
{
    return map_get_flags(&conn->sharing, other->id);
}

/* True if both are on this machine or on the same compute node. */
static bool are_together(const struct conn *conn, const struct conn *other)
{
    const struct child *child = conn->task->child, *second = other->task->child;
    if (child && second && child->proxy && second->proxy && child->proxy != second->proxy)
        return false; /* as on the CM-5, groups talk through the daemon */
    return conn->is_far == other->is_far &&
           (!conn->is_far || (child && second && child->place.node == second->place.node));
}

static void send_broker(struct node *node, struct conn *other, const struct conn *conn)
{
    struct message broker = {.type = TM_BROKER,
                            .tm_broker = {.tid = conn->task->tid, .path = conn->broker}};
    conn_send_fds(node, other, &broker, 0);
}

/* Passes |conn|'s side to |other|. */
static void forward_offer(struct node *node, struct conn *conn, struct conn *other,
                          const struct share_offer *offer)
{
    const bool is_new = side_of(other, conn) == 0;
    if (map_put_flags(&conn->sharing, other->id, SHARE_ASKED) < 0 ||
        (is_new && map_put_flags(&other->sharing, conn->id, SHARE_ASKED_BY_OTHER) < 0)) {
        map_remove(&conn->sharing, other->id);
        refuse_offer(node, conn, other->task->tid, STATUS_NO_MEM);
        return;
    }
    contact_note(node, other->task, conn->task->tid);
    if (conn->broker)
        send_broker(node, other, conn);
    send_peer(node, other, conn->task->tid, conn->share_index, offer, conn->is_far ? 0 : conn->id);
}

static bool waits_already(const struct task *task, const struct conn *conn)
{
    LIST_EACH_ENTRY(struct waiting_attach, waiting, &task->attaches, link) {
        if (waiting->conn == conn->id)
            return true;
    }
    return false;
}

static void queue_offer(struct node *node, struct conn *conn, struct task *task,
                        const struct share_offer *offer)
{
    struct waiting_attach *waiting = mem_calloc(1, sizeof(*waiting));
    if (!waiting) {
        refuse_offer(node, conn, task->tid, STATUS_NO_MEM);
        return;
    }
    waiting->conn = conn->id;
    waiting->tid = conn->task->tid;
    waiting->offer = *offer;
    list_push_back(&task->attaches, &waiting->link);
}

/* Takes the oldest offer whose task still exists; NULL if there is none. */
static struct conn *take_waiting(struct node *node, struct task *task, struct share_offer *offer)
{
    struct waiting_attach *waiting;
    while ((waiting = LIST_FIRST_ENTRY(struct waiting_attach, &task->attaches, link))) {
        struct conn *conn = conn_find(node, waiting->conn);
        const bool is_there = conn && conn->task && conn->task->tid == waiting->tid;
        *offer = waiting->offer;
        list_remove(&waiting->link);
        mem_free(waiting);
        if (is_there)
            return conn;
    }
    return NULL;
}

void share_task_enrolled(struct node *node, struct task *task)
{
    struct share_offer offer;
    for (struct conn *conn; (conn = take_waiting(node, task, &offer));) {
        if (task->conn->share_index && are_together(conn, task->conn))
            forward_offer(node, conn, task->conn, &offer);
        else
            refuse_offer(node, conn, task->tid, STATUS_NOT_IMPL);
    }
}

void share_task_ended(struct node *node, struct task *task)
{
    struct share_offer offer;
    for (struct conn *conn; (conn = take_waiting(node, task, &offer));)
        refuse_offer(node, conn, task->tid, STATUS_NO_TASK);
}

void share_drop_waiting(struct task *task)
{
    LIST_EACH_ENTRY(struct waiting_attach, waiting, &task->attaches, link) {
        list_remove(&waiting->link);
        mem_free(waiting);
    }
}

/* ---- requests ---- */

static void attach_to_task(struct node *node, struct conn *conn, uint32_t tid,
                           const struct share_offer *offer)
{
    struct task *task = task_find(&node->tasks, tid);
    if (task == conn->task) {
        refuse_offer(node, conn, tid, STATUS_BAD_PARAM);
        return;
    }
    const bool is_to_come = task && (task->state == TASK_STARTING || task->state == TASK_STARTED);
    const bool is_here = task && task->state == TASK_CONNECTED;
    if (!is_to_come && !is_here)
        refuse_offer(node, conn, tid, STATUS_NO_TASK);
    else if (is_here && (!task->conn->share_index || !are_together(conn, task->conn)))
        refuse_offer(node, conn, tid, STATUS_NOT_IMPL);
    else if (is_here ? side_of(conn, task->conn) == SHARE_ASKED : waits_already(task, conn))
        conn_close(node, conn, "it asked twice to share memory with the same task");
    else if (is_here)
        forward_offer(node, conn, task->conn, offer);
    else
        queue_offer(node, conn, task, offer);
}

static void attach_to_daemon(struct node *node, struct conn *conn, const struct share_offer *offer)
{
    if (conn->is_far) {
        refuse_offer(node, conn, node_daemon_tid(node), STATUS_NOT_IMPL);
        return;
    }
    if (conn->asked_daemon) {
        conn_close(node, conn, "it asked twice to share memory with the daemon");
        return;
    }
    conn->asked_daemon = true;
    struct effect *effect = node_effect(node, EFFECT_SHARE_ATTACH);
    effect->conn = conn->id;
    effect->count = conn->share_index;
    effect->offer = *offer;
}

/* Cancels the pair, because |conn| cannot map the side of |tid|. */
static void cancel_pair(struct node *node, struct conn *conn, uint32_t tid)
{
    const struct task *task = task_find(&node->tasks, tid);
    struct conn *other = task ? task->conn : NULL;
    if (!other || !side_of(conn, other))
        return;
    map_remove(&conn->sharing, other->id);
    map_remove(&other->sharing, conn->id);
    refuse_offer(node, other, conn->task->tid, STATUS_SYS_ERR);
}

void broker_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_broker *broker = &message->tm_broker;
    if (!*broker->path) {
        cancel_pair(node, conn, broker->tid);
        return;
    }
    if (!conn->is_far || conn->broker) {
        conn_close(node, conn, "it sent an unexpected TM_BROKER");
        return;
    }
    conn->broker = mem_strdup(broker->path); /* without memory its offers are refused */
}

void attach_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_attach *attach = &message->tm_attach;
    const struct share_offer offer = {.ring_offset = attach->ring_offset,
                                      .ring_slots = attach->ring_slots,
                                      .back_offset = attach->back_offset};
    if (attach->fds && (attach->fds != SHARE_FDS_COUNT || conn->has_fds)) {
        conn_close(node, conn, "it sent invalid descriptors of shared memory");
        return;
    }
    conn->has_fds = conn->has_fds || node->fds_came == SHARE_FDS_COUNT || conn->broker;
    if (!conn->share_index)
        refuse_offer(node, conn, attach->tid, STATUS_NOT_IMPL);
    else if (!conn->has_fds)
        refuse_offer(node, conn, attach->tid, STATUS_SYS_ERR);
    else if (attach->tid == node_daemon_tid(node))
        attach_to_daemon(node, conn, &offer);
    else
        attach_to_task(node, conn, attach->tid, &offer);
}

void share_attached(struct node *node, const struct event *event)
{
    struct conn *conn = conn_find(node, event->conn);
    if (!conn || !conn->task || !conn->asked_daemon)
        return;
    if (event->status)
        refuse_offer(node, conn, node_daemon_tid(node), event->status);
    else
        send_peer(node, conn, node_daemon_tid(node), 0, &event->offer, EFFECT_FDS_DAEMON);
}

/* Works only within a pair. The other task may just have ended. */
void wake_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct task *task = task_find(&node->tasks, message->tm_wake.tid);
    if (task && task->conn && side_of(conn, task->conn))
        node_effect(node, EFFECT_SHARE_WAKE)->conn = task->conn->id;
}

/* ---- ends ---- */

void share_end(struct node *node, struct conn *conn)
{
    for (size_t i = 0; i < conn->sharing.count; i++) {
        struct conn *other = conn_find(node, conn->sharing.entries[i].key);
        if (!other)
            continue;
        map_remove(&other->sharing, conn->id);
        if (conn->task && other->task)
            node_answer(node, other,
                        &(struct message){.type = TM_GONE, .tm_gone.tid = conn->task->tid});
    }
    if (conn->has_fds)
        node_effect(node, EFFECT_SHARE_END)->conn = conn->id;
    share_forget(node, conn);
}

void share_forget(struct node *node, struct conn *conn)
{
    map_fini(&conn->sharing);
    if (conn_shares_here(conn))
        node->share_is_used[conn->share_index] = false;
    conn->share_index = 0;
    conn->has_fds = conn->asked_daemon = false;
    mem_free(conn->broker);
    conn->broker = NULL;
}
