/* SPDX-License-Identifier: BSD-3-Clause */
/* Moves messages between ranks, and matches them with receives.
 *
 * A message of up to MESSAGE_EAGER_BYTES is sent at once, and waits at its receiver. It uses up
 * *credit*, which returns when it has been received. A longer message, and one for which the sender
 * has no credit, is only *offered*. Offers keep their place in the order of matching, so a message
 * that is held back blocks no other. The receiver then copies the bytes from the sender's memory,
 * or *grants* them part by part. A short synchronous message is both sent and offered.
 *
 * A sender that only waits *helps* with that copy: it writes the first half while the receiver
 * reads the second. If either fails, the whole message is granted.
 *
 * Nothing here waits. runtime/progress.h brings the packets. */
#ifndef RUNTIME_MESSAGE_H
#define RUNTIME_MESSAGE_H

#include "datatype/datatype.h"
#include "matching/queue.h"
#include "runtime/near.h"
#include "runtime/port.h"
#include "runtime/processes.h"

#include <limits.h>

enum {
    MESSAGE_TAG_MAX = INT_MAX,
    MESSAGE_CONTEXTS = 1 << 28,
    MESSAGE_EAGER_BYTES = 64 * 1024,
    MESSAGE_CREDIT_BYTES = 128 * 1024 * 1024 /* of each sender with each receiver */
};

/* A send or a receive. The caller fills the first members by transfer_init(), and keeps the struct,
 * the items and the type until the transfer is done. */
struct transfer {
    struct match_entry entry; /* the envelope names the other process, and the receiver's context */
    char *items;
    struct datatype *type;
    size_t bytes;                          /* of the items */
    void (*on_done)(struct transfer *own); /* or NULL; it may free the transfer, but start none */

    bool is_done, is_cancelled;
    bool is_posted;       /* a receive that has no message yet */
    bool is_only_task;    /* a send for which its call waits, and for nothing else */
    bool has_failed_half; /* of a copy with help */
    /* A receive's message. If it is longer than |bytes|, the rest is lost. The envelope is then
     * that of the message too. */
    size_t length;
    struct transfer *sender; /* an address in the other process */
    size_t granted, received;
};

static inline void transfer_init(struct transfer *transfer, struct envelope envelope,
                                 const void *items, size_t count, struct datatype *type)
{
    transfer->entry.envelope = envelope;
    transfer->items = (char *)items;
    transfer->type = type;
    transfer->bytes = count * type->size;
    transfer->on_done = NULL;
    transfer->is_done = transfer->is_cancelled = transfer->is_posted = false;
    transfer->is_only_task = transfer->has_failed_half = false;
    transfer->length = 0;
}

/* Tells a receiver where the bytes are. All addresses are in the sender's process. */
struct offer {
    struct transfer *sender; /* NULL: no offer */
    size_t length;
    struct near_place place; /* if they are in one piece on the receiver's computer */
    int64_t idle_since_ns;   /* 0 unless the sender has nothing to do but wait for the answer */
};

struct comm;

/* A message that has arrived before its receive. */
struct message {
    struct object object;
    struct comm *comm; /* once a matched probe has taken it */
    struct match_entry entry;
    struct offer offer; /* has the length of an eager message too */
    bool is_eager;      /* its bytes follow the struct */
};

extern struct message message_no_proc;

void messages_open(void);
/* Returns the number of the process with this |name|, and adds it to runtime/processes.h if it is
 * new. No packet may be sent to it until it knows this process too. */
int messages_meet(const struct process_name *name);
/* Makes |process| know this one, from its next packet on. */
void messages_greet(int process);
/* True while a process of another world has not taken all that this one has offered. */
bool messages_are_offered_abroad(void);

/* Sends at once if that is possible, and returns true then. It does not touch |send|. */
bool message_try_send(const struct transfer *send);
void message_send(struct transfer *send);
/* With these two, the send is done only when a receive has matched it. */
void message_offer(struct transfer *send);
void message_send_synchronous(struct transfer *send);
void message_receive(struct transfer *receive);
/* Polls briefly for the message of a posted |receive|. Returns true if that was the sender's next
 * packet in shared memory, and the receive is done. */
bool message_take_at_once(struct transfer *receive);
/* Cancels a transfer if it has not been matched. A send learns the outcome from its receiver. */
void message_cancel_send(struct transfer *send);
void message_cancel_receive(struct transfer *receive);

/* Returns the message that a receive would get now, or NULL. */
struct message *message_probe(const struct envelope *envelope);
/* Hides that message from all other receives. The second call receives it, and frees it. */
void message_claim(struct message *message);
void message_receive_claimed(struct transfer *receive, struct message *message);

/* The oldest message that waits for a receive, or NULL. */
struct message *message_oldest(void);
/* Weighs the messages that this process has sent against those that it has received. The sum over
 * all processes is 0 exactly if every message has been received. */
int64_t messages_balance(void);

/* Grows whenever this process grants bytes, or sends or receives granted ones. */
uint64_t messages_granted_bytes(void);

/* Handles a packet of PORT_MESSAGES. */
void messages_input(struct packet *packet);
/* Tells |wait| where the next bytes of |process| belong, if that is known. */
void messages_aim(int process, struct pvmi_packet_wait *wait);
/* Sends this process a packet without effect, which ends another thread's wait. */
void messages_wake(void);

/* Sends a reply of the service thread, which alone calls it. It travels among the messages, so a
 * call that waits for it also moves those. |length| is not 0. */
void messages_reply(int process, const void *bytes, size_t length);
/* |take| gets each such reply, and reads it to its end. */
void messages_on_reply(void (*take)(struct packet *reply));

#endif
