/* SPDX-License-Identifier: BSD-3-Clause */
/* Reassembles, dispatches and sends service messages. */
#include "core/messages/service_msg.h"

#include "base/mem.h"
#include "core/messages/route.h"
#include "core/state/state.h"

/* ---- dispatching ---- */

static bool may_send(const struct node *node, const struct service_msg *service_msg,
                     enum service from)
{
    return from == SERVICE_COUNT || service_tid(node, from) == service_msg->source;
}

static void dispatch_message(struct node *node, struct service_msg *service_msg)
{
    for (const struct service_rule *rule = node->service_rules; rule->handle; rule++) {
        if (rule->tag != service_msg->tag || !may_send(node, service_msg, rule->from))
            continue;
        rule->handle(node, service_msg);
        if (!rd_ok(&service_msg->body))
            node_log(node, LOG_LEVEL_WARN, "task t%x: its message with tag %d to the daemon has "
                     "too few fields", service_msg->source, service_msg->tag);
        return;
    }
    node_log(node, LOG_LEVEL_WARN,
             "task t%x: a message with tag %d to the daemon, but the task "
             "is not registered for it",
             service_msg->source, service_msg->tag);
}

/* ---- reassembling ---- */

struct open_service_msg {
    struct list link; /* in task->service_msgs */
    uint32_t destination;
    uint64_t sequence;
    struct wr bytes; /* message head and body */
};

static void open_destroy(struct open_service_msg *open)
{
    list_remove(&open->link);
    wr_fini(&open->bytes);
    mem_free(open);
}

void service_msgs_drop(struct task *task)
{
    LIST_EACH_ENTRY(struct open_service_msg, msg, &task->service_msgs, link)
        open_destroy(msg);
}

static struct open_service_msg *open_begin(struct task *task, const struct frame *frame)
{
    const size_t count = list_length(&task->service_msgs);
    struct open_service_msg *open = count < SERVICE_MSGS_OPEN_MAX ? mem_calloc(1, sizeof(*open))
                                                                  : NULL;
    if (!open)
        return NULL;
    open->destination = frame->destination;
    open->sequence = frame->sequence;
    list_push_back(&task->service_msgs, &open->link);
    return open;
}

static struct open_service_msg *open_find(const struct task *task, const struct frame *frame)
{
    LIST_EACH_ENTRY(struct open_service_msg, open, &task->service_msgs, link) {
        if (open->destination == frame->destination && open->sequence == frame->sequence)
            return open;
    }
    return NULL;
}

/* Handles the complete message or forwards it. Host number 0 stands for the sender's own daemon. */
static void deliver_message(struct node *node, uint32_t source, const struct open_service_msg *open)
{
    struct rd rd = rd_init(open->bytes.bytes, open->bytes.length);
    struct message_head head;
    const uint32_t number = tid_host_number(open->destination);
    const struct host *host = host_by_number(&node->hosts, number);
    if (message_head_read(&rd, &head) < 0 || head.length != rd_left(&rd) ||
        head.encoding != ENCODING_XDR) {
        node_log(node, LOG_LEVEL_WARN, "task t%x: a message to a daemon that is not packed with "
                 "PvmDataDefault", source);
        return;
    }
    struct service_msg service_msg = {source, head.tag, head.wait_id, rd};
    if (number == 0 || number == node->config.number) {
        dispatch_message(node, &service_msg);
    } else if (host) {
        struct message message = {.type = DM_SERVICE_MSG,
                                  .dm_service_msg = {.source = source,
                                                     .tag = head.tag,
                                                     .wait_id = head.wait_id,
                                                     .body = {rd.at, rd_left(&rd)}}};
        node_send(node, host->info.epoch, &message);
    }
}

void service_msg_frame(struct node *node, struct task *task, const struct frame *frame)
{
    struct open_service_msg *open =
        frame->flags & FRAME_FIRST ? open_begin(task, frame) : open_find(task, frame);
    if (!open)
        return; /* its message was dropped */
    wr_bytes(&open->bytes, frame->body.data, frame->body.length);
    const bool is_too_long = open->bytes.length > SERVICE_MSG_BYTES_MAX;
    if (is_too_long || open->bytes.bad)
        node_log(node, LOG_LEVEL_WARN, "task t%x: a message to a daemon is lost, %s", task->tid,
                 is_too_long ? "it has more than 4 MiB" : "no memory");
    else if (frame->flags & FRAME_LAST)
        deliver_message(node, task->tid, open);
    else
        return;
    open_destroy(open);
}

void service_msg_message(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_service_msg *came = &message->dm_service_msg;
    const struct host *host = host_by_tid(&node->hosts, came->source);
    struct service_msg service_msg = {came->source, came->tag, came->wait_id,
                            rd_init(came->body.data, came->body.length)};
    if (host && host->info.epoch == peer)
        dispatch_message(node, &service_msg);
}

/* ---- sending ---- */

void service_msg_send(struct node *node, uint32_t tid, enum service_msg_tag tag, uint32_t wait_id,
                      struct wr *body)
{
    const struct wire_sink to = {.tid = (int32_t)tid, .tag = tag};

    if (route_own_message(node, &to, wait_id, body) < 0)
        node_fatal(node, "no memory for a message to a service");
}
