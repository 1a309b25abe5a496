/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads and writes the resource manager's messages. */
#include "core/tasks/manager.h"

#include "core/replicated/service.h"
#include "core/tables/place.h"
#include "core/tasks/start.h"

#include <string.h>

/* ---- requests ---- */

static struct wire_sink take_sink(struct rd *rd)
{
    struct wire_sink sink = {.tid = unpack_int(rd)};
    sink.context = rd_u32(rd);
    sink.tag = unpack_int(rd);
    return sink;
}

/* The value of |name|, which ends in '='; it is taken out of |environment|. "" = not there. */
static const char *take_variable(struct wire_texts *environment, const char *name)
{
    const char **items = (const char **)environment->items;
    const char *value = "";
    size_t kept = 0;
    for (size_t i = 0; i < environment->count; i++) {
        if (str_has_prefix(items[i], name))
            value = items[i] + strlen(name);
        else
            items[kept++] = items[i];
    }
    environment->count = kept;
    return value;
}

static uint32_t context_of(const char *text)
{
    int64_t value;
    return str_to_i64(text, &value) == 0 ? (uint32_t)value : 0;
}

void manager_exec(struct node *node, struct service_msg *service_msg)
{
    struct rd *rd = &service_msg->body;
    struct asker asker = {.service = service_msg->source, .wait = service_msg->wait_id};
    struct wire_sink sinks[2];
    struct wire_dm_spawn spawn = {.parent = unpack_int(rd), .file = unpack_text(rd)};
    spawn.flags = rd_u32(rd);
    spawn.count = rd_u32(rd);
    spawn.argv = unpack_texts(rd, &node->scratch);
    sinks[SINK_OUTPUT] = take_sink(rd);
    sinks[SINK_TRACE] = take_sink(rd);
    spawn.sinks = (struct wire_sink_list){2, sinks};
    spawn.environment = unpack_texts(rd, &node->scratch);
    spawn.instance = rd_u32(rd);
    spawn.total = rd_u32(rd);
    if (!rd_ok(rd))
        return;
    if (spawn.flags & SPAWN_NO_PARENT)
        spawn.parent = STATUS_PARENT_NOT_SET;
    spawn.context = context_of(take_variable(&spawn.environment, "PVMCTX="));
    spawn.directory = take_variable(&spawn.environment, "PVMSPAWNWD=");
    spawn.caller = caller_parse(&node->scratch,
                                take_variable(&spawn.environment, CALLER_VARIABLE "="));
    start_part(node, asker, &spawn, NULL);
}

void manager_handoff(struct node *node, struct service_msg *service_msg)
{
    uint32_t tid = rd_u32(&service_msg->body);
    if (rd_ok(&service_msg->body) && tid_is_task(tid) && host_by_tid(&node->hosts, tid))
        service_hand_over(node, SERVICE_MANAGER, tid);
}

/* ---- answers ---- */

static void answer_exec(struct node *node, const struct asker *asker, const struct wire_i32s *tids)
{
    struct wr wr = {0};
    pack_int(&wr, (int32_t)tids->count);
    for (size_t i = 0; i < tids->count; i++)
        pack_int(&wr, tids->items[i]);
    service_msg_send(node, asker->service, SM_EXECACK, asker->wait, &wr);
}

static void answer_add(struct node *node, const struct asker *asker,
                       const struct wire_tm_added *added)
{
    struct wr wr = {0};
    pack_int(&wr, added->status < 0 ? added->status : (int32_t)added->hosts.count);
    pack_int(&wr, 0);
    for (size_t i = 0; added->status >= 0 && i < added->hosts.count; i++) {
        const struct wire_added *host = &added->hosts.items[i];
        pack_int(&wr, host->result);
        pack_text(&wr, host->name);
        pack_text(&wr, host->arch ? host->arch : "");
        pack_int(&wr, host->speed);
        pack_int(&wr, (int32_t)host->signature);
    }
    service_msg_send(node, asker->service, SM_ADDACK, asker->wait, &wr);
}

void manager_answer(struct node *node, const struct asker *asker, const struct message *message)
{
    if (message->type == DM_SPAWNED)
        answer_exec(node, asker, &message->dm_spawned.tids);
    else if (message->type == TM_ADDED)
        answer_add(node, asker, &message->tm_added);
}

/* ---- reports ---- */

/* Sends |count| ints to the manager, if there is one and it is not |about| itself. */
static void tell_manager(struct node *node, uint32_t about, enum service_msg_tag tag,
                         const int32_t *ints, size_t count)
{
    const uint32_t manager = service_tid(node, SERVICE_MANAGER);
    struct wr wr = {0};
    if (!manager || manager == about)
        return;
    for (size_t i = 0; i < count; i++)
        pack_int(&wr, ints[i]);
    service_msg_send(node, manager, tag, 0, &wr);
}

/* Uses the same message as for a task that the manager started. */
void manager_task_enrolled(struct node *node, const struct task *task)
{
    const int32_t ints[] = {1, (int32_t)task->tid};
    tell_manager(node, task->tid, SM_EXECACK, ints, ARRAY_LEN(ints));
}

/* Tid, wait status, and four fields for processor times, which stay 0. */
void manager_task_ended(struct node *node, const struct task *task)
{
    const int32_t ints[6] = {(int32_t)task->tid, task->wait_status};
    tell_manager(node, task->tid, SM_TASKX, ints, ARRAY_LEN(ints));
}

void manager_host_gone(struct node *node, uint32_t number)
{
    const int32_t ints[] = {(int32_t)tid_of_daemon(number)};
    if (node_is_master(node) && tid_host_number(service_tid(node, SERVICE_MANAGER)) != number)
        tell_manager(node, 0, SM_HOSTX, ints, ARRAY_LEN(ints));
}
