/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends the reason for a failure to the requester, through other daemons if necessary. */
#include "core/state/reason.h"

#include "base/hash.h"
#include "base/str.h"

#include <string.h>

enum { REASON_BYTES = 2048 };

void reason_tell(struct node *node, const struct asker *asker, const char *format, ...)
{
    char text[REASON_BYTES];
    va_list args;
    va_start(args, format);
    str_format_args(text, sizeof(text), format, args);
    va_end(args);
    reason_tell_as(node, asker, REASON_OTHER, text);
}

void reason_tell_as(struct node *node, const struct asker *asker, enum reason_code code,
                    const char *text)
{
    if (asker->service)
        return;
    if (asker->peer == node->config.epoch) {
        reason_tell_wait_as(node, asker->wait, code, text);
    } else if (asker->peer) {
        const struct message reason = {.type = DM_REASON, .dm_reason = {asker->wait, text, code}};
        node_send(node, asker->peer, &reason);
    } else {
        const struct message reason = {.type = TM_REASON, .tm_reason = {asker->wait, text, code}};
        node_answer(node, asker->conn, &reason);
    }
}

void reason_tell_wait(struct node *node, uint32_t number, const char *format, ...)
{
    char text[REASON_BYTES];
    va_list args;
    va_start(args, format);
    str_format_args(text, sizeof(text), format, args);
    va_end(args);
    reason_tell_wait_as(node, number, REASON_OTHER, text);
}

void reason_tell_wait_as(struct node *node, uint32_t number, enum reason_code code,
                         const char *text)
{
    struct wait *wait = map_get(&node->waits.by_number, number);
    const uint64_t hash = hash_bytes(HASH_BEGIN, text, strlen(text));
    if (!wait || wait->reason_hash == hash)
        return;
    wait->reason_hash = hash;
    if (wait->spawned)
        wait->reason = arena_strdup(&wait->arena, text);
    reason_tell_as(node, &wait->asker, code, text);
}

void reason_tell_adders(struct node *node, uint64_t epoch, enum reason_code code, const char *text)
{
    struct message message = {.type = DM_REASON, .dm_reason = {0, text, code}};
    if (epoch != node->config.epoch) {
        node_send(node, epoch, &message);
        return;
    }
    LIST_EACH_ENTRY(const struct command, command, &node->commands.open, link) {
        const struct slice *body = &command->body;
        if (command->conn && command->id.lane == COMMAND_LONG &&
            message_decode(body->data, body->length, &node->scratch, &message) == 0 &&
            message.type == DM_ADDHOSTS)
            reason_tell_as(node, &(struct asker){.conn = command->conn, .wait = command->wait},
                           code, text);
    }
}

void reason_message(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_reason *reason = &message->dm_reason;
    const struct wait *wait = map_get(&node->waits.by_number, reason->wait);
    struct wait_part *part;
    if (reason->wait == 0)
        reason_tell_adders(node, node->config.epoch, reason->code, reason->text);
    else if (wait && wait_find(node, reason->wait, wait->kind, peer, &part))
        reason_tell_wait_as(node, reason->wait, reason->code, reason->text);
}
