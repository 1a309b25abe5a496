/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates effects, encodes and sends messages, and writes log lines. */
#include "core/state/node_io.h"

#include "core/state/state.h"

#include <stdarg.h>
#include <string.h>

struct peer *peer_find(const struct node *node, uint64_t epoch)
{
    return map_get(&node->peers, epoch);
}

void node_drop_lost(struct node *node)
{
    slice_drop(&node->lost_effect.bytes);
    frame_drop(&node->lost_effect.frame);
    memset(&node->lost_effect, 0, sizeof(node->lost_effect));
}

void node_fatal(struct node *node, const char *why)
{
    if (!node->is_broken)
        node_log(node, LOG_LEVEL_ERROR, "stopping: %s", why);
    node->is_broken = true;
}

struct effect *node_effect(struct node *node, enum effect_kind kind)
{
    struct effect *effect = node->is_broken ? NULL : effects_add(node->effects, kind);
    if (effect)
        return effect;
    node_fatal(node, "no memory");
    node_drop_lost(node);
    return &node->lost_effect;
}

const char *node_text(struct node *node, const char *text)
{
    if (!text || !*text)
        return "";
    const char *copy = arena_strdup(&node->effects->arena, text);
    if (copy)
        return copy;
    node_fatal(node, "no memory");
    return "";
}

struct wire_address *node_addresses(struct node *node, const struct wire_address *addresses,
                                    size_t count)
{
    struct wire_address_list copy;
    if (wire_addresses_copy(&node->effects->arena, &copy, addresses, count) == 0)
        return (struct wire_address *)copy.items;
    node_fatal(node, "no memory");
    return NULL;
}

void node_signal(struct node *node, uint32_t pid, int32_t signal)
{
    if (!pid)
        return;
    struct effect *effect = node_effect(node, EFFECT_CHILD_SIGNAL);

    effect->pid = pid;
    effect->signal = signal;
}

struct slice node_take_bytes(struct wr *wr)
{
    struct slice bytes = {0};

    if (!wr->bad)
        bytes = slice_copy(wr->bytes, wr->length);
    wr_fini(wr);
    return bytes;
}

struct slice node_encode(const struct message *message)
{
    struct wr wr = {0};

    message_encode(&wr, message);
    return node_take_bytes(&wr);
}

int node_copy_message(struct arena *arena, struct message *copy, const struct message *message)
{
    struct slice bytes = node_encode(message);
    const int status = bytes.buf ? message_decode(bytes.data, bytes.length, arena, copy) : -1;

    slice_drop(&bytes);
    return status;
}

void node_send(struct node *node, uint64_t peer, const struct message *message)
{
    const struct peer *to = peer_find(node, peer);
    /* A removed host gets only replies: if it is dead, it would never acknowledge anything. */
    if (!to || (to->role == PEER_LOST && message->type != DM_REJOINED &&
                message->type != DM_REMOVED && message->type != DM_HALT))
        return;
    struct slice bytes = node_encode(message);
    if (!bytes.buf) {
        node_fatal(node, "no memory");
        return;
    }
    struct effect *effect = node_effect(node, EFFECT_PEER_SEND);

    effect->peer = peer;
    effect->bytes = bytes;
    /* These begin each step of an election or a join, and the replies find the link ready. */
    effect->is_urgent = message->type == DM_VOTE || message->type == DM_TAKE_OVER ||
                        message->type == DM_APPEND || message->type == DM_WELCOME;
}

void node_answer(struct node *node, struct conn *conn, const struct message *message)
{
    if (!conn)
        return;
    struct frame frame = {.kind = FRAME_CONTROL, .source = node_daemon_tid(node)};
    frame.destination = conn->task ? conn->task->tid : 0;
    frame.body = node_encode(message);
    if (!frame.body.buf)
        node_fatal(node, "no memory");
    else
        conn_send(node, conn, &frame, NULL);
    frame_drop(&frame);
}

void node_answer_done(struct node *node, struct conn *conn, uint32_t wait, int32_t status)
{
    struct message done = {.type = TM_DONE, .tm_done = {.wait = wait, .status = status}};
    node_answer(node, conn, &done);
}

void node_log(const struct node *node, enum log_level level, const char *format, ...)
{
    char line[LOG_LINE_BYTES_MAX];
    va_list args;
    if (!node->config.log || level > node->config.log->level)
        return;
    va_start(args, format);
    str_format_args(line, sizeof(line), format, args);
    va_end(args);
    log_line(node->config.log, level, "%s", line);
}

uint64_t node_ticket(struct node *node)
{
    return ++node->last_ticket;
}

uint64_t node_random(struct node *node)
{
    uint64_t value = 0;
    while (value == 0)
        node->config.random_bytes(node->config.random_context, (uint8_t *)&value, sizeof(value));
    return value;
}
