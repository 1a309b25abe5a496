/* SPDX-License-Identifier: BSD-3-Clause */
/* Translates requests into messages for the resource manager, and its replies into answers
 * (PLG-3). */
#include "client/manager.h"

#include "client/send.h"
#include "client/state.h"
#include "wire/caller.h"
#include "wire/packed.h"

#include <string.h>

/* ---- requests ---- */

static void write_nothing(struct wr *wr, const struct message *request)
{
}

static void write_where(struct wr *wr, const struct message *request)
{
    pack_int(wr, (int32_t)request->tm_tasks.where);
}

static void write_addhosts(struct wr *wr, const struct message *request)
{
    pack_texts(wr, &request->tm_addhosts.hosts);
}

static void write_delhosts(struct wr *wr, const struct message *request)
{
    pack_texts(wr, &request->tm_delhosts.hosts);
}

static void write_spawn(struct wr *wr, const struct message *request)
{
    const struct wire_tm_spawn *spawn = &request->tm_spawn;
    char context[32];
    pack_text(wr, spawn->file);
    pack_int(wr, (int32_t)spawn->flags);
    pack_text(wr, spawn->where);
    pack_int(wr, (int32_t)spawn->count);
    pack_texts(wr, &spawn->argv);
    for (size_t i = 0; i < spawn->sinks.count; i++) {
        pack_int(wr, spawn->sinks.items[i].tid);
        pack_int(wr, (int32_t)spawn->sinks.items[i].context);
        pack_int(wr, spawn->sinks.items[i].tag);
    }
    str_format(context, sizeof(context), "PVMCTX=0x%x", spawn->context);
    pack_int(wr, (int32_t)(spawn->environment.count + spawn->caller.count + 1));
    for (size_t i = 0; i < spawn->environment.count; i++)
        pack_text(wr, spawn->environment.items[i]);
    pack_text(wr, context);
    if (spawn->caller.count == 0)
        return;
    struct strbuf variable = {0};
    strbuf_addf(&variable, CALLER_VARIABLE "=");
    caller_format(&variable, spawn->caller.items);
    pack_text(wr, strbuf_text(&variable));
    wr->bad |= variable.failed;
    strbuf_fini(&variable);
}

/* ---- answers ---- */

/* Reads a count and allocates that many items in |arena|. Returns NULL if the count is invalid or
 * is an error code, which goes to *status. */
static void *read_count(struct rd *rd, struct arena *arena, size_t item_bytes, size_t size_bytes,
                        size_t *count, int32_t *status)
{
    struct rd look = *rd;
    const int32_t number = unpack_int(&look);
    *count = 0;
    *status = MIN_OF(number, 0);
    if (number < 0)
        return NULL;
    *count = rd_count(rd, item_bytes);
    void *items = arena_calloc(arena, *count + 1, size_bytes);
    rd->bad = rd->bad || !items;
    return rd->bad ? NULL : items;
}

static struct wire_host read_host(struct rd *rd)
{
    struct wire_host host = {.number = rd_u32(rd) >> TID_HOST_SHIFT};
    host.name = unpack_text(rd);
    host.arch = unpack_text(rd);
    host.speed = unpack_int(rd);
    host.signature = rd_u32(rd);
    return host;
}

/* How many hosts, how many data formats, the hosts. */
static void read_hosts(struct rd *rd, struct arena *arena, struct message *answer)
{
    struct wire_tm_hosts *hosts = &answer->tm_hosts;
    struct wire_host *items =
        read_count(rd, arena, 20, sizeof(*items), &hosts->hosts.count, &hosts->status);
    unpack_int(rd);
    for (size_t i = 0; items && i < hosts->hosts.count; i++)
        items[i] = read_host(rd);
    hosts->hosts.items = items;
}

/* 0 or an error, then tasks to the end. */
static void read_tasks(struct rd *rd, struct arena *arena, struct message *answer)
{
    enum { TASK_BYTES_MIN = 24 };
    struct wire_tm_tasklist *list = &answer->tm_tasklist;
    list->status = MIN_OF(unpack_int(rd), 0);
    const size_t most = rd_left(rd) / TASK_BYTES_MIN;
    struct wire_task *items = arena_calloc(arena, most + 1, sizeof(*items));
    rd->bad = rd->bad || !items;
    for (; rd_left(rd) && list->tasks.count < most; list->tasks.count++) {
        struct wire_task *task = &items[list->tasks.count];
        task->tid = rd_u32(rd);
        task->parent = unpack_int(rd);
        task->host_tid = rd_u32(rd);
        task->flags = rd_u32(rd);
        task->name = unpack_text(rd);
        task->pid = rd_u32(rd);
    }
    list->tasks.items = items;
}

/* A count, an unused number, then for each host its tid or an error, and its description. */
static void read_added(struct rd *rd, struct arena *arena, struct message *answer)
{
    struct wire_tm_added *added = &answer->tm_added;
    struct wire_added *items =
        read_count(rd, arena, 20, sizeof(*items), &added->hosts.count, &added->status);
    unpack_int(rd);
    for (size_t i = 0; items && i < added->hosts.count; i++) {
        items[i].result = unpack_int(rd);
        items[i].name = unpack_text(rd);
        items[i].arch = unpack_text(rd);
        items[i].speed = unpack_int(rd);
        items[i].signature = rd_u32(rd);
        items[i].error = "";
    }
    added->hosts.items = items;
}

static struct wire_i32s read_ints(struct rd *rd, struct arena *arena, int32_t *status)
{
    struct wire_i32s ints;
    int32_t *items = read_count(rd, arena, 4, sizeof(*items), &ints.count, status);
    for (size_t i = 0; items && i < ints.count; i++)
        items[i] = unpack_int(rd);
    ints.items = items;
    return ints;
}

static void read_deleted(struct rd *rd, struct arena *arena, struct message *answer)
{
    answer->tm_deleted.results = read_ints(rd, arena, &answer->tm_deleted.status);
}

static void read_spawned(struct rd *rd, struct arena *arena, struct message *answer)
{
    answer->tm_spawned.tids = read_ints(rd, arena, &answer->tm_spawned.status);
}

/* ---- the table ---- */

static const struct rule {
    enum message_type question;
    int tag;
    enum message_type answer;
    void (*write)(struct wr *wr, const struct message *request);
    void (*read)(struct rd *rd, struct arena *arena, struct message *answer);
} rules[] = {
    {TM_SPAWN, TAG_SERVICE_FIRST + 0, TM_SPAWNED, write_spawn, read_spawned},
    {TM_TASKS, TAG_SERVICE_FIRST + 3, TM_TASKLIST, write_where, read_tasks},
    {TM_CONFIG, TAG_SERVICE_FIRST + 4, TM_HOSTS, write_nothing, read_hosts},
    {TM_ADDHOSTS, TAG_SERVICE_FIRST + 5, TM_ADDED, write_addhosts, read_added},
    {TM_DELHOSTS, TAG_SERVICE_FIRST + 6, TM_DELETED, write_delhosts, read_deleted},
};

static const struct rule *rule_of(int key, bool is_tag)
{
    for (size_t i = 0; i < ARRAY_LEN(rules); i++) {
        if (key == (is_tag ? rules[i].tag : (int)rules[i].question))
            return &rules[i];
    }
    return NULL;
}

int manager_of(const struct client *client, enum message_type type)
{
    const int manager = client->identity.manager;
    return manager != client->identity.tid && rule_of((int)type, false) ? manager : 0;
}

int manager_ask(struct client *client, int wait, const struct message *request)
{
    const struct rule *rule = rule_of((int)request->type, false);
    const int context = client->thread->context, manager = client->identity.manager;
    struct wr wr = {0};
    struct msg *msg = msg_create(&client->pool, ENCODING_XDR);
    rule->write(&wr, request);
    int status = !msg || wr.bad || msg_append(msg, wr.bytes, wr.length) < 0 ? CLIENT_PvmNoMem : 0;
    if (status == 0) {
        msg->wait_id = wait;
        client->thread->context = 0;
        status = send_msg(client, msg, manager, rule->tag);
        client->thread->context = context;
    }
    if (status == 0)
        status = client_watch(client, manager);
    wr_fini(&wr);
    msg_destroy(msg);
    return status;
}

bool manager_read(const struct msg *msg, int wait, struct arena *arena, struct message *answer)
{
    const struct rule *rule = rule_of(msg->tag, true);
    uint8_t *bytes = arena_alloc(arena, msg->length);
    size_t at = 0;
    if (!rule || !bytes || msg->encoding != ENCODING_XDR)
        return false;
    for (size_t i = 0; i < msg->fragment_count; i++) {
        const struct slice *slice = &msg->fragments[i].slice;
        if (slice->length)
            memcpy(bytes + at, slice->data, slice->length);
        at += slice->length;
    }
    struct rd rd = rd_init(bytes, msg->length);
    *answer = (struct message){.type = rule->answer};
    rule->read(&rd, arena, answer);
    answer->tm_done.wait = (uint32_t)wait; /* every answer begins with this field */
    return rd_ok(&rd);
}
