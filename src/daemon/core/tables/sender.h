/* SPDX-License-Identifier: BSD-3-Clause */
/* The daemon's record of one local task's messages: the last complete one for each receiver, and
 * the unfinished ones. It lets the notice of the task's end follow its last message
 * (docs/decisions/0005, 0009).
 *
 * The record outlives the task as an ended sender, because a watch that arrives later still needs
 * the right count while messages are in flight. */
#ifndef CORE_TABLES_SENDER_H
#define CORE_TABLES_SENDER_H

#include "base/list.h"
#include "base/map.h"
#include "wire/frame.h"

enum { SENDER_OPEN_MAX = 1024 }; /* messages one task may have begun and not finished */

struct sender {
    struct list link;     /* among the ended senders once the task ended */
    uint32_t tid;
    struct map last;      /* receiver -> its last complete message, as a value */
    struct list open;     /* struct open_message */
    struct list mcasts;   /* struct mcast: core/messages/mcast.h */
    uint32_t open_count;
    uint32_t flow_count;  /* flows with bytes that the peer has not acknowledged */
    uint32_t flows_over;  /* of these, above the window */
    bool has_ended;
};

struct open_message {
    struct list link;
    uint32_t receiver;
    uint64_t sequence;
};

enum sender_verdict { SENDER_OK, SENDER_MALFORMED, SENDER_NO_MEMORY };

/* NULL without memory. */
struct sender *sender_create(uint32_t tid);
void sender_destroy(struct sender *sender);
/* Records a DATA frame. SENDER_MALFORMED: its first fragment is missing or repeated, or too many
 * messages are unfinished. */
enum sender_verdict sender_note(struct sender *sender, const struct frame *frame);
/* Records that message |sequence| to |receiver| is complete. Returns 0, or -1 without memory. */
int sender_note_complete(struct sender *sender, uint32_t receiver, uint64_t sequence);
/* The last complete message to |receiver|, 0 = none. */
uint64_t sender_last(const struct sender *sender, uint32_t receiver);
/* Drops the count for |receiver|. */
void sender_forget(struct sender *sender, uint32_t receiver);
/* As sender_forget() for every receiver that |is_gone|. */
void sender_forget_gone(struct sender *sender, bool (*is_gone)(void *context, uint32_t receiver),
                        void *context);
/* Drops the counts for all tasks of host |number|. */
void sender_forget_host(struct sender *sender, uint32_t number);
/* Takes out one unfinished message; false when there is none left. */
bool sender_take_open(struct sender *sender, struct open_message *message);

#endif
