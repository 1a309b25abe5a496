/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes SM_STHOST and reads SM_STHOSTACK. */
#include "core/add/hoster.h"

#include "base/each.h"
#include "base/version.h"
#include "core/add/add.h"
#include "core/add/addjob.h"
#include "core/tables/answer.h"
#include "core/messages/service_msg.h"
#include "core/replicated/service.h"

#include <string.h>

#define NEEDS_RELEASE                                                                              \
    "; that host needs PVM " PVM_RELEASE " at the same path as here, or at that of dx="

bool hoster_wants(const struct node *node, const struct add_item *item)
{
    return service_tid(node, SERVICE_HOSTER) && host_spec_starter(&item->spec) == HOST_STARTER_SSH;
}

/* ---- asking ---- */

static struct add_item *item_without_command(const struct node *node, uint64_t ticket)
{
    ADD_ITEMS_EACH(item, node) {
        if (item->ticket == ticket && item->state == ADD_STARTING && item->hoster && !item->command)
            return item;
    }
    return NULL;
}

void hoster_command(struct node *node, const struct event *event)
{
    struct add_item *item = item_without_command(node, event->ticket);
    if (!item)
        return;
    item->command = arena_strdup(&item->job->arena, event->text);
    if (item->spec.port)
        add_item_fail(node, item, STATUS_BAD_PARAM,
                      "a hoster cannot be told a port: write it into ~/.ssh/config instead");
    else if (item->spec.via)
        add_item_fail(node, item, STATUS_BAD_PARAM,
                      "a hoster cannot be told a gateway: leave via= out, or end the hoster");
    else if (item->spec.ssh)
        add_item_fail(node, item, STATUS_BAD_PARAM,
                      "a hoster cannot be told options of ssh: write them into ~/.ssh/config");
    else if (!item->command)
        add_item_fail(node, item, STATUS_NO_MEM, "no memory");
}

static bool is_to_be_asked(const struct add_item *item)
{
    return item->state == ADD_STARTING && item->command && !item->service_msg;
}

/* True if no item still waits for its address or command line. |*count|: items to send. */
static bool is_complete(const struct add_job *job, size_t *count)
{
    *count = 0;
    ARRAY_EACH(item, job->items, job->count) {
        const bool waits = item->state == ADD_STARTING && item->hoster && !item->command;
        if (item->state == ADD_NEW || item->state == ADD_RESOLVING || waits)
            return false;
        if (is_to_be_asked(item))
            ++*count;
    }
    return true;
}

static void write_host(struct wr *wr, const struct add_item *item)
{
    const struct host_spec *spec = &item->spec;
    const char *where = spec->address ? spec->address : spec->name;
    char login[2 * HOST_NAME_BYTES_MAX];
    str_format(login, sizeof(login), "%s%s%s", spec->login ? spec->login : "",
               spec->login ? "@" : "", where);
    pack_int(wr, (int32_t)item->host_tid);
    pack_text(wr, spec->options ? spec->options : "");
    pack_text(wr, login);
    pack_text(wr, item->command);
    pack_text(wr, ""); /* for Windows */
    pack_text(wr, spec->vmid ? spec->vmid : "");
}

/* The tids only identify the hosts in this message; the hosts may get other numbers. */
static void ask(struct node *node, struct add_job *job, size_t count)
{
    const uint32_t service_msg = (uint32_t)node_ticket(node);
    uint32_t number = hosts_free_number(&node->hosts, node->hosts.last_number);
    struct wr wr = {0};
    pack_int(&wr, (int32_t)count);
    ARRAY_EACH(item, job->items, job->count) {
        if (!is_to_be_asked(item))
            continue;
        item->host_tid = tid_of_host(number);
        item->service_msg = service_msg;
        number = number % HOST_NUMBER_MAX + 1;
        write_host(&wr, item);
    }
    service_msg_send(node, service_tid(node, SERVICE_HOSTER), SM_STHOST, service_msg, &wr);
}

void hoster_run(struct node *node)
{
    ADD_JOBS_EACH(job, node) {
        size_t count;
        if (is_complete(job, &count) && count)
            ask(node, job, count);
    }
}

/* ---- the answer ---- */

/* Treats the hoster's line as an EVENT_HOST_STARTED. */
static void take_line(struct node *node, const struct add_item *item, const char *line)
{
    struct wire_address addresses[ANSWER_ADDRESSES_MAX];
    uint8_t ips[ANSWER_ADDRESSES_MAX][16];
    struct event event = {.kind = EVENT_HOST_STARTED, .ticket = item->ticket};
    const int found = answer_parse(line, &event.answer, addresses, ips, &event.status);
    if (found == -1)
        event.status = STATUS_CANT_START;
    if (found < 0)
        event.text = arena_format(&node->scratch, "the hoster t%x gave no answer of a new pvmd, "
                                  "but \"%.*s\"%s", item->hoster, (int)strcspn(line, "\r\n"), line,
                                  event.status == STATUS_CANT_START ? NEEDS_RELEASE : "");
    add_started(node, &event);
}

static struct add_item *item_asked(const struct node *node, uint32_t service_msg, uint32_t host_tid)
{
    ADD_ITEMS_EACH(item, node) {
        if (item->service_msg == service_msg && item->state == ADD_STARTING &&
            (!host_tid || item->host_tid == host_tid))
            return item;
    }
    return NULL;
}

void hoster_answer(struct node *node, struct service_msg *service_msg)
{
    struct rd *rd = &service_msg->body;
    struct add_item *item;
    const uint32_t count = rd_count(rd, 8);
    for (uint32_t i = 0; service_msg->wait_id && i < count; i++) {
        const uint32_t host_tid = rd_u32(rd);
        const char *line = unpack_text(rd);
        item = rd_ok(rd) && host_tid ? item_asked(node, service_msg->wait_id, host_tid) : NULL;
        if (item)
            take_line(node, item, line);
    }
    while (service_msg->wait_id && (item = item_asked(node, service_msg->wait_id, 0)))
        add_item_fail(node, item, STATUS_CANT_START, "the hoster's answer omits it");
}

void hoster_changed(struct node *node)
{
    ADD_ITEMS_EACH(item, node) {
        if (item->state == ADD_STARTING && item->hoster)
            add_item_start(node, item);
    }
}
