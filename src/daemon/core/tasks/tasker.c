/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes SM_STTASK, reads SM_TASKX, and cleans up after a tasker. */
#include "core/tasks/tasker.h"

#include "core/messages/service_msg.h"
#include "core/tasks/child.h"
#include "core/tasks/start.h"

uint32_t tasker_connected(const struct node *node)
{
    const uint32_t tid = service_tid(node, SERVICE_TASKER);
    const struct task *task = tid ? task_find(&node->tasks, tid) : NULL;
    return task && task->state == TASK_CONNECTED ? tid : 0;
}

/* ---- handing over ---- */

/* The program's path is the first argument; PVMEPID is the first variable. */
static void write_process(struct node *node, struct wr *wr, const char *path,
                          const struct child_start *start)
{
    const char *socket = node->config.task_socket;
    const size_t argc = str_list_length(start->argv);
    const size_t variables = str_list_length(start->environment);
    pack_text(wr, path);
    pack_int(wr, (int32_t)argc + 1);
    pack_text(wr, path);
    for (size_t i = 0; i < argc; i++)
        pack_text(wr, start->argv[i]);
    pack_int(wr, (int32_t)variables + (*socket ? 1 : 0));
    for (size_t i = 0; i < variables; i++)
        pack_text(wr, start->environment[i]);
    if (*socket) {
        const char *variable = arena_format(&node->scratch, "PVMSOCK=%s", socket);
        wr->bad |= !variable;
        pack_text(wr, variable ? variable : "");
    }
}

static void hand_over(struct node *node, struct child *child, const char *path,
                      const struct wire_dm_spawn *spawn, uint32_t instance)
{
    struct child_start start = start_parameters(node, child->task, spawn);
    struct event started = {.kind = EVENT_CHILD_STARTED, .ticket = child->ticket};
    struct wr wr = {0};
    if (node->is_broken)
        return;
    pack_int(&wr, (int32_t)child->tid);
    pack_int(&wr, (int32_t)spawn->flags);
    write_process(node, &wr, path, &start);
    pack_int(&wr, (int32_t)(spawn->instance + instance));
    pack_int(&wr, (int32_t)spawn->count);
    pack_int(&wr, (int32_t)spawn->total);
    child->tasker = tasker_connected(node);
    node->taskers.child_count++;
    service_msg_send(node, child->tasker, SM_STTASK, child->wait, &wr);
    child_started(node, &started);
}

void tasker_found(struct node *node, const struct event *event)
{
    struct child *child = map_get(&node->children, event->ticket);
    const struct wait *wait = child ? map_get(&node->waits.by_number, child->wait) : NULL;
    if (!child || child->is_running || !wait || !child->task)
        return;
    const struct wire_dm_spawn *spawn = &wait->request.dm_spawn;
    if (tasker_connected(node))
        hand_over(node, child, event->text, spawn, wait->parts[child->part].first);
    else
        start_process(node, child, spawn);
}

/* ---- ends ---- */

static void ended(struct node *node, struct child *child, int32_t wait_status)
{
    struct event event = {
        .kind = EVENT_CHILD_EXITED, .ticket = child->ticket, .wait_status = wait_status};
    child_exited(node, &event);
}

/* Tid, status, and the times it used. */
void tasker_task_exited(struct node *node, struct service_msg *service_msg)
{
    const uint32_t tid = rd_u32(&service_msg->body);
    const int32_t status = unpack_int(&service_msg->body);
    if (!rd_ok(&service_msg->body))
        return;
    MAP_EACH(struct child, child, &node->children) {
        if (child->tid == tid && child->tasker == service_msg->source) {
            ended(node, child, status);
            return;
        }
    }
}

static void give_up(struct node *node, struct child *child)
{
    struct taskers *taskers = &node->taskers;
    taskers->cookies[taskers->next_cookie++ % TASKER_COOKIES_MAX] = child->task->cookie;
    node_log(node, LOG_LEVEL_INFO, "task t%x: abandoned, because its tasker ended", child->tid);
}

/* Ending one child may end others, so the loop restarts after each. */
void tasker_gone(struct node *node, uint32_t tid)
{
    for (size_t i = 0; node->taskers.child_count && i < node->children.count; i++) {
        struct child *child = node->children.entries[i].value;
        const struct task *task = child->task;
        if (child->tasker != tid)
            continue;
        if (task && task->conn) {
            child_forget(node, child);
        } else {
            if (task && task->cookie)
                give_up(node, child);
            ended(node, child, 0);
        }
        i = SIZE_MAX;
    }
}

bool tasker_gave_up(const struct node *node, uint64_t cookie)
{
    for (size_t i = 0; cookie && i < TASKER_COOKIES_MAX; i++) {
        if (node->taskers.cookies[i] == cookie)
            return true;
    }
    return false;
}
