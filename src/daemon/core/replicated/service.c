/* SPDX-License-Identifier: BSD-3-Clause */
/* Registers services in the system mailboxes and announces changes. */
#include "core/replicated/service.h"

#include "core/add/hoster.h"
#include "core/replicated/mbox_request.h"
#include "wire/packed.h"
#include "wire/reserved.h"

/* A mailbox message consists of the writer's tid, a message head and the body (client/mbox.c). */
enum { BODY_HEAD_BYTES = 4 + MESSAGE_HEAD_BYTES };

static const struct {
    const char *class; /* CST-11 */
    uint32_t mbox_flags;
    uint32_t task_flag; /* CST-14 */
} services[SERVICE_COUNT] = {
    [SERVICE_HOSTER] = {"###_PVM_HOSTER_###", MBOX_MULTI_INSTANCE, 0x200},
    [SERVICE_TASKER] = {"###_PVM_TASKER_###", MBOX_MULTI_INSTANCE, 0x400},
    [SERVICE_MANAGER] = {"###_PVM_RM_###", MBOX_MULTI_INSTANCE, 0x100},
    [SERVICE_TRACER] = {"###_PVM_TRACER_###", 0, 0x800},
};

/* ---- lookup ---- */

/* The entry of |service|, or NULL. For a tasker, the one of host |number|. */
static const struct mbox_entry *find_entry(const struct node *node, enum service service,
                                           uint32_t number)
{
    const struct mbox_class *class = mboxes_class(&node->mboxes, services[service].class);
    for (size_t i = 0; class && i < class->count; i++) {
        uint32_t owner = class->entries[i].owner;
        if (owner && (service != SERVICE_TASKER || tid_host_number(owner) == number))
            return &class->entries[i];
    }
    return NULL;
}

uint32_t service_tid(const struct node *node, enum service service)
{
    return node->services.tids[service];
}

uint32_t service_flags(const struct node *node, uint32_t tid)
{
    uint32_t flags = 0;
    for (int i = 0; i < SERVICE_COUNT; i++)
        flags |= node->services.tids[i] == tid ? services[i].task_flag : 0;
    return flags;
}

/* ---- the tracer's settings ---- */

static void write_body(struct wr *wr, uint32_t tid, const struct wire_tracer_list *wishes)
{
    struct wr body = {0};
    pack_int(&body, (int32_t)tid);
    if (wishes->count) {
        const struct wire_tracer *tracer = &wishes->items[0];
        pack_int(&body, (int32_t)tracer->trace_context);
        pack_int(&body, tracer->trace_tag);
        pack_int(&body, (int32_t)tracer->output_context);
        pack_int(&body, tracer->output_tag);
        pack_text(&body, tracer->mask);
        pack_int(&body, tracer->buffer);
        pack_int(&body, tracer->options);
    }
    struct message_head head = {.encoding = ENCODING_XDR, .length = body.length};
    wr_u32(wr, tid);
    message_head_write(wr, &head);
    wr_bytes(wr, body.bytes, body.length);
    wr->bad |= body.bad;
    wr_fini(&body);
}

bool service_tracer(const struct node *node, struct arena *arena, struct wire_tracer *tracer)
{
    const struct mbox_entry *entry = find_entry(node, SERVICE_TRACER, 0);
    const struct slice *body = entry ? &entry->body->pieces.items[0] : NULL;
    if (!body || body->length < BODY_HEAD_BYTES)
        return false;
    struct rd rd = rd_init(body->data + BODY_HEAD_BYTES, body->length - BODY_HEAD_BYTES);
    *tracer = (struct wire_tracer){.tid = rd_u32(&rd)};
    tracer->trace_context = rd_u32(&rd);
    tracer->trace_tag = unpack_int(&rd);
    tracer->output_context = rd_u32(&rd);
    tracer->output_tag = unpack_int(&rd);
    const char *mask = unpack_text(&rd);
    tracer->mask = arena_strdup(arena, mask);
    tracer->buffer = unpack_int(&rd);
    tracer->options = unpack_int(&rd);
    return rd_ok(&rd) && tracer->mask && tracer->tid == entry->owner;
}

/* ---- asking ---- */

/* A new manager gets the master's host (API-81), and the previous manager as |status|. */
static void registered_manager(struct node *node, struct command *command, struct message *answer)
{
    const struct host *master = host_by_epoch(&node->hosts, node->master);
    struct message hosts = {.type = TM_HOSTS,
                            .tm_hosts = {.wait = command->wait, .status = answer->tm_done.status}};
    if (master)
        hosts.tm_hosts.hosts = (struct wire_host_list){1, &master->info};
    node_answer(node, command->conn, &hosts);
}

void register_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_register *request = &message->tm_register;
    struct command_ask ask = {
        .conn = conn, .wait = request->wait, .lane = COMMAND_SHORT, .order = conn->task->tid};
    struct message command = {.type = CMD_SERVICE,
                              .cmd_service = {.tid = conn->task->tid,
                                              .service = request->service,
                                              .tracer = request->tracer}};
    if (request->service == SERVICE_MANAGER)
        ask.finish = registered_manager;
    conn->task->is_in_log = true;
    conn->is_tracer |= request->service == SERVICE_TRACER;
    if (request->service >= SERVICE_COUNT)
        node_answer_done(node, conn, request->wait, STATUS_BAD_PARAM);
    else if (command_ask(node, &ask, &command) < 0)
        node_answer_done(node, conn, request->wait, STATUS_NO_MEM);
}

void service_hand_over(struct node *node, enum service service, uint32_t tid)
{
    struct message command = {.type = CMD_SERVICE,
                              .cmd_service = {.tid = tid, .service = (uint8_t)service}};
    command_submit(node, 0, &command);
}

/* ---- applying ---- */

static int put_entry(struct node *node, const struct wire_cmd_service *command, int32_t *status)
{
    const enum service service = (enum service)command->service;
    const struct list *last = node->mboxes.taken.prev;
    struct wr wr = {0};
    write_body(&wr, command->tid, &command->tracer);
    const struct wire_cmd_mbox_put entry = {.tid = command->tid,
                                            .name = services[service].class,
                                            .index = -1,
                                            .flags = services[service].mbox_flags,
                                            .message = {wr.bytes, wr.length}};
    int failed = wr.bad ? -1 : mboxes_put(&node->mboxes, &entry, status);
    wr_fini(&wr);
    if (failed == 0)
        mbox_answer_waiters(node, last);
    return failed;
}

/* API-80 to API-82. A new manager replaces the old one. For other services a second call by the
 * same task unregisters it, and another task gets PvmAlready. */
static int change_registration(struct node *node, const struct wire_cmd_service *command,
                               int32_t *status)
{
    const enum service service = (enum service)command->service;
    const struct mbox_entry *entry = find_entry(node, service, tid_host_number(command->tid));
    const uint32_t before = entry ? entry->owner : 0;
    *status = STATUS_OK;
    if (before && before != command->tid && service != SERVICE_MANAGER) {
        *status = STATUS_ALREADY;
        return 0;
    }
    if (before)
        mboxes_delete(&node->mboxes, before, services[service].class, entry->index);
    if (before && service != SERVICE_MANAGER)
        return 0;
    int failed = put_entry(node, command, status);
    if (*status >= 0)
        *status = service == SERVICE_MANAGER ? (int32_t)before : STATUS_OK;
    return failed;
}

int service_apply(struct node *node, struct command_origin *origin, const struct message *command)
{
    int32_t status;
    if (command->type != CMD_SERVICE || !origin->id.asker ||
        command->cmd_service.service >= SERVICE_COUNT)
        return 0;
    if (change_registration(node, &command->cmd_service, &status) < 0)
        return -1;
    return command_answer_status(node, origin, status);
}

/* ---- announcing ---- */

void services_tell(struct node *node, struct conn *conn)
{
    struct message message = {.type = TM_SERVICES};
    struct wire_tracer tracer;
    message.tm_services.manager = service_tid(node, SERVICE_MANAGER);
    if (service_tracer(node, &node->scratch, &tracer))
        message.tm_services.tracer = (struct wire_tracer_list){1, &tracer};
    if (message.tm_services.manager || message.tm_services.tracer.count ||
        conn->task->knows_services)
        node_answer(node, conn, &message);
    conn->task->knows_services = true;
}

static void tell_tasks(struct node *node)
{
    TASKS_EACH(task, &node->tasks) {
        if (task->conn)
            services_tell(node, task->conn);
    }
}

/* A task that became a service by handoff made no request, so its end would not be reported to the
 * log. It may even have ended already. */
static void note_own(struct node *node, uint32_t tid)
{
    struct task *task = task_find(&node->tasks, tid);
    if (!tid || !node_is_own_tid(node, tid))
        return;
    if (task)
        task->is_in_log = true;
    else
        command_submit_end(node, tid, false, TEAM_END_UNKNOWN);
}

static struct services read_all(const struct node *node)
{
    struct services now = {.seen = node->mboxes.changes};
    for (int i = 0; i < SERVICE_COUNT; i++) {
        const struct mbox_entry *entry = find_entry(node, (enum service)i, node->config.number);
        now.tids[i] = entry ? entry->owner : 0;
        if (entry && i == SERVICE_TRACER)
            now.tracer_body = entry->body->number;
    }
    return now;
}

void services_refresh(struct node *node)
{
    const struct services before = node->services;
    if (before.seen == node->mboxes.changes || node->state != NODE_RUNNING)
        return;
    node->services = read_all(node);
    const struct services *now = &node->services;
    for (int i = 0; i < SERVICE_COUNT; i++) {
        if (now->tids[i] != before.tids[i])
            note_own(node, now->tids[i]);
    }
    if (now->tids[SERVICE_HOSTER] != before.tids[SERVICE_HOSTER])
        hoster_changed(node);
    if (now->tids[SERVICE_MANAGER] != before.tids[SERVICE_MANAGER] ||
        now->tracer_body != before.tracer_body)
        tell_tasks(node);
}
