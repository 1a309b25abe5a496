/* SPDX-License-Identifier: BSD-3-Clause */
/* Messages of tasks to daemons: see the header. */
#include "core/messages/service_msg.h"

#include "base/mem.h"
#include "core/hosts/hoster.h"
#include "core/messages/route.h"
#include "core/replicated/service.h"
#include "core/state.h"
#include "core/tasks/manager.h"
#include "core/tasks/tasker.h"

enum { ENCODING_XDR = 0x10000000 };

/* ---- read ---- */

/* Who may say what, and who takes it. SERVICE_COUNT: whoever does, the taker judges. */
static const struct {
    enum letter_tag tag;
    enum service from;
    void (*take)(struct node *node, struct letter *letter);
} rules[] = {
    {SM_EXEC, SERVICE_MANAGER, manager_exec},
    {SM_ADD, SERVICE_MANAGER, manager_add},
    {SM_HANDOFF, SERVICE_MANAGER, manager_handoff},
    {SM_STHOSTACK, SERVICE_HOSTER, hoster_answer},
    {SM_TASKX, SERVICE_COUNT, tasker_says_ended},
};

static bool may_say(const struct node *node, const struct letter *letter, enum service from)
{
    return from == SERVICE_COUNT || service_tid(node, from) == letter->source;
}

static void take(struct node *node, struct letter *letter)
{
    for (size_t i = 0; i < ARRAY_LEN(rules); i++) {
        if (rules[i].tag != letter->tag || !may_say(node, letter, rules[i].from))
            continue;
        rules[i].take(node, letter);
        if (!rd_ok(&letter->body))
            node_log(node, LOG_LEVEL_WARN, "task t%x: its message with tag %d to the daemon has "
                     "not all its fields", letter->source, letter->tag);
        return;
    }
    node_log(node, LOG_LEVEL_WARN, "task t%x: a message with tag %d to the daemon, from one that "
             "is not registered for it", letter->source, letter->tag);
}

/* ---- put together ---- */

struct open_letter {
    struct list link; /* in task->letters */
    uint32_t destination;
    uint64_t sequence;
    struct wr bytes; /* message head and body */
};

#define OPEN_LETTER_OF(pos) LIST_ENTRY(pos, struct open_letter, link)

static void open_destroy(struct open_letter *open)
{
    list_remove(&open->link);
    wr_fini(&open->bytes);
    mem_free(open);
}

void letters_drop(struct task *task)
{
    LIST_EACH(pos, following, &task->letters)
        open_destroy(OPEN_LETTER_OF(pos));
}

static struct open_letter *open_begin(struct task *task, const struct frame *frame)
{
    size_t count = 0;
    LIST_EACH(pos, following, &task->letters)
        count++;
    struct open_letter *open = count < LETTERS_OPEN_MAX ? mem_calloc(1, sizeof(*open)) : NULL;
    if (!open)
        return NULL;
    open->destination = frame->destination;
    open->sequence = frame->sequence;
    wr_init(&open->bytes);
    list_push_back(&task->letters, &open->link);
    return open;
}

static struct open_letter *open_find(const struct task *task, const struct frame *frame)
{
    LIST_EACH(pos, following, &task->letters) {
        struct open_letter *open = OPEN_LETTER_OF(pos);
        if (open->destination == frame->destination && open->sequence == frame->sequence)
            return open;
    }
    return NULL;
}

/* "My daemon" is host 0. */
static void deliver(struct node *node, uint32_t source, const struct open_letter *open)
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
    struct letter letter = {source, head.tag, head.wait_id, rd};
    if (number == 0 || number == node->config.number) {
        take(node, &letter);
    } else if (host) {
        struct message message = {.type = DM_LETTER};
        message.dm_letter = (struct wire_dm_letter){
            .source = source,
            .tag = head.tag,
            .wait_id = head.wait_id,
            .body = {rd.at, rd_left(&rd)}};
        node_send(node, host->info.epoch, &message);
    }
}

void letter_frame(struct node *node, struct task *task, const struct frame *frame)
{
    struct open_letter *open =
        frame->flags & FRAME_FIRST ? open_begin(task, frame) : open_find(task, frame);
    if (!open)
        return; /* of one that was given up */
    wr_bytes(&open->bytes, frame->body.data, frame->body.length);
    const bool is_too_long = open->bytes.length > LETTER_BYTES_MAX;
    if (is_too_long || open->bytes.bad)
        node_log(node, LOG_LEVEL_WARN, "task t%x: a message to a daemon is lost, %s", task->tid,
                 is_too_long ? "it has more than 4 MiB" : "no memory");
    else if (frame->flags & FRAME_LAST)
        deliver(node, task->tid, open);
    else
        return;
    open_destroy(open);
}

void letter_message(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_letter *came = &message->dm_letter;
    const struct host *host = host_by_tid(&node->hosts, came->source);
    struct letter letter = {came->source, came->tag, came->wait_id,
                            rd_init(came->body.data, came->body.length)};
    if (host && host->info.epoch == peer)
        take(node, &letter);
}

/* ---- written ---- */

void letter_send(struct node *node, uint32_t tid, enum letter_tag tag, uint32_t wait_id,
                 struct wr *body)
{
    struct message_head head = {
        .encoding = ENCODING_XDR, .tag = tag, .wait_id = wait_id, .length = body->length};
    if (body->bad)
        node_fatal(node, "no memory for a message to a service");
    else
        route_own_letter(node, tid, &head, body->bytes);
    wr_fini(body);
}
