/* SPDX-License-Identifier: BSD-3-Clause */
/* The protocol between ranks. Messages to the own process use no packets. */
#include "runtime/message.h"

#include "base/check.h"
#include "base/hints.h"
#include "base/mem.h"
#include "runtime/label.h"
#include "runtime/order.h"
#include "runtime/recording.h"
#include "runtime/world.h"
#include "system/clock.h"

#include <string.h>

/* The first three have an envelope. The others are the whole tag. */
enum packet_kind {
    PACKET_EAGER,
    PACKET_OFFER,
    PACKET_SYNCHRONOUS, /* an offer that is the address of its send, and then all its bytes */
    PACKET_GRANT,
    PACKET_DATA,                /* the next bytes of the oldest grant */
    PACKET_CREDIT,              /* its mark is the amount */
    PACKET_REPLY,               /* of a service thread; an empty one only ends a wait */
    PACKET_RARE,                /* the rest pass as this kind, with higher tags */
    PACKET_ORDER = PACKET_RARE, /* runtime/order.h */
    PACKET_GREETING = PACKET_RARE + LABEL_KINDS,
    PACKET_RECALL = PACKET_GREETING + LABEL_KINDS, /* has the address of a send to be cancelled */
    PACKET_HELP = PACKET_RECALL + LABEL_KINDS,
    PACKET_HELPED = PACKET_HELP + LABEL_KINDS
};

static_assert((int)PACKET_RARE < LABEL_KINDS && (int)PACKET_GREETING == PORT_GREETING);

enum {
    DATA_BYTES = 256 * 1024,
    GRANT_BYTES = 8 * DATA_BYTES,
    WINDOW_BYTES = 4 * GRANT_BYTES,    /* granted to one sender, and not yet received */
    CREDIT_RETURN_BYTES = 1024 * 1024, /* credit returns in such amounts */
    CREDIT_BYTES_MIN = 128,            /* even an empty message takes memory */
    NEAR_SYNCHRONOUS_BYTES = 8 * 1024  /* for more, a single copy is faster */
};

/* A sender spins for about as long as the copy takes. Then it sleeps, and is only worth waking for
 * a much longer message. */
enum { HELP_BYTES_MIN = 96 * 1024, HELP_BYTES_PER_NS = 16, HELP_ASLEEP_BYTES_MIN = 2 << 20 };

/* It is a mark, so the most urgent one is 0 (runtime/label.h). */
enum grant_end { GRANT_IS_LAST, GRANT_CONTINUES, GRANT_CANCELS };

/* In an empty one, |offset| is what the receiver has copied. */
struct grant {
    struct transfer *sender;
    size_t offset, bytes;
};

/* Asks a sender to write the first |bytes|. */
struct help {
    struct transfer *sender, *receiver;
    struct near_place place;
    size_t bytes;
};

struct helped {
    struct transfer *receiver;
    size_t bytes; /* 0 if the write has failed */
};

struct peer {
    size_t spent; /* credit that this process has used for the peer */
    size_t owed;  /* credit that it has to return */
    /* The receives that are granted bytes, in the order in which these arrive. */
    struct list granting;
    struct list waiting; /* for room in the window; the first may be partly granted */
    size_t in_flight;
    enum near_trust trust;
    bool cannot_help;
};

struct message message_no_proc = {.object = OBJECT_STATIC(message_no_proc, OBJECT_MESSAGE)};

static struct match_queue posted = MATCH_QUEUE_INIT(posted, true);
static struct match_queue unexpected = MATCH_QUEUE_INIT(unexpected, false);
static struct peer **peers; /* by process */
static size_t peer_count, peer_capacity;
static size_t offers_abroad;
static void (*take_reply)(struct packet *reply);
static char packed[DATA_BYTES];
/* For messages_balance(): the credit that has returned less that which this process has returned,
 * and its offers less those that it has accepted. */
static int64_t settled;
static uint64_t granted_bytes;

static void add_peer(void)
{
    struct peer *peer = world_calloc(1, sizeof(*peer));
    list_init(&peer->granting);
    list_init(&peer->waiting);
    if (MEM_GROW(&peers, &peer_capacity, peer_count + 1) < 0)
        world_fail_for_memory();
    order_add((int)peer_count);
    peers[peer_count++] = peer;
}

static bool begins_message(int tag)
{
    const unsigned kind = label_kind((struct label){.tag = tag});
    return kind == PACKET_EAGER || kind == PACKET_OFFER || kind == PACKET_SYNCHRONOUS;
}

void messages_open(void)
{
    for (int process = 0; process < world.size; process++)
        add_peer();
    order_open(PACKET_ORDER);
    recording_open(begins_message);
    near_open();
}

int messages_meet(const struct process_name *name)
{
    const int process = processes_add(name);
    if ((size_t)process == peer_count) {
        add_peer();
        world.is_alone = false;
    }
    return process;
}

void messages_greet(int process)
{
    port_send_marked(process, PORT_MESSAGES, PACKET_GREETING, 0, &process_at(world.rank)->name,
                     sizeof(struct process_name));
}

static COLD void take_greeting(struct packet *packet)
{
    struct process_name name;
    port_read(packet, &name, sizeof(name));
    messages_meet(&name);
}

bool messages_are_offered_abroad(void)
{
    return offers_abroad > 0;
}

static void finish(struct transfer *transfer)
{
    transfer->is_done = true;
    if (transfer->on_done)
        transfer->on_done(transfer);
}

static void send_packet(int process, enum packet_kind kind, uint32_t mark, const void *bytes,
                        size_t length)
{
    order_tell(process);
    port_send_marked(process, PORT_MESSAGES, (int)kind, mark, bytes, length);
}

static void send_enveloped(const struct envelope *envelope, enum packet_kind kind,
                           const void *bytes, size_t length)
{
    const struct label label = label_of(envelope, kind);
    order_tell(envelope->process);
    port_send_marked(envelope->process, PORT_MESSAGES, label.tag, label.mark, bytes, length);
}

/* Of dense items. */
static char *first_byte(const struct transfer *transfer)
{
    return transfer->items + transfer->type->true_lb;
}

/* Returns at most DATA_BYTES of the stream of |send|. They are valid until the next call. */
static const void *stream_at(const struct transfer *send, size_t offset, size_t bytes)
{
    if (send->type->is_dense)
        return first_byte(send) + offset;
    datatype_pack(send->type, send->items, offset, packed, bytes);
    return packed;
}

/* Reads |packet| to its end, and stores as much as |receive| has room for. */
static void unpack_packet(const struct transfer *receive, size_t offset, struct packet *packet)
{
    const size_t end = MIN_OF(offset + packet->left, receive->bytes);
    if (receive->type->is_dense) {
        port_read(packet, first_byte(receive) + offset, end - offset);
    } else {
        for (size_t length; offset < end; offset += length) {
            const void *piece = port_peek(packet, &length);
            length = MIN_OF(length, end - offset);
            datatype_unpack(receive->type, receive->items, offset, piece, length);
            port_skip(packet, length);
        }
    }
    port_drop(packet);
}

/* ---- credit ---- */

static size_t price_of(size_t bytes)
{
    return MAX_OF(bytes, (size_t)CREDIT_BYTES_MIN);
}

/* The sender may have ended, and its tid may be another's by now. */
static NOINLINE void send_credit(int process, uint32_t amount)
{
    settled -= amount;
    if (processes_find(port_tid(process)) == process)
        send_packet(process, PACKET_CREDIT, amount, NULL, 0);
}

static void return_credit(int process, size_t bytes)
{
    struct peer *peer = peers[process];
    peer->owed += price_of(bytes);
    if (peer->owed < CREDIT_RETURN_BYTES)
        return;
    if (process == world.rank)
        peer->spent -= peer->owed;
    else
        send_credit(process, (uint32_t)peer->owed);
    peer->owed = 0;
}

/* Credit accounts for every eager message, so these need no count of their own. */
int64_t messages_balance(void)
{
    int64_t balance = settled;
    for (int process = 0; process < world.size; process++)
        balance += (int64_t)peers[process]->spent - (int64_t)peers[process]->owed;
    return balance;
}

/* ---- offers, at the receiver ---- */

static size_t wanted_bytes(const struct transfer *receive)
{
    return MIN_OF(receive->length, receive->bytes);
}

uint64_t messages_granted_bytes(void)
{
    return granted_bytes;
}

static void send_grant(int process, enum grant_end end, struct grant grant)
{
    send_packet(process, PACKET_GRANT, end, &grant, sizeof(grant));
}

static void fill_window(int process)
{
    struct peer *peer = peers[process];
    while (!list_is_empty(&peer->waiting) && peer->in_flight + GRANT_BYTES <= WINDOW_BYTES) {
        struct transfer *receive = LIST_ENTRY(peer->waiting.next, struct transfer, entry.link);
        const size_t left = wanted_bytes(receive) - receive->granted;
        const struct grant grant = {receive->sender, receive->granted,
                                    MIN_OF(left, (size_t)GRANT_BYTES)};
        receive->granted += grant.bytes;
        peer->in_flight += grant.bytes;
        granted_bytes += grant.bytes;
        if (grant.bytes == left)
            list_move_back(&peer->granting, &receive->entry.link);
        send_grant(process, grant.bytes == left ? GRANT_IS_LAST : GRANT_CONTINUES, grant);
    }
}

/* The receive to which the next data of |peer| belong, or NULL. */
static struct transfer *next_filled(const struct peer *peer)
{
    const struct list *list = list_is_empty(&peer->granting) ? &peer->waiting : &peer->granting;
    return LIST_FIRST_ENTRY(struct transfer, list, entry.link);
}

static void take_data(struct packet *packet)
{
    struct peer *peer = peers[packet->process];
    struct transfer *receive = next_filled(peer);
    const size_t bytes = packet->left;
    CHECK(receive && bytes <= receive->granted - receive->received);
    unpack_packet(receive, receive->received, packet);
    receive->received += bytes;
    peer->in_flight -= bytes;
    granted_bytes += bytes;
    fill_window(packet->process);
    if (receive->received == wanted_bytes(receive)) {
        list_remove(&receive->entry.link);
        finish(receive);
    }
}

void messages_aim(int process, struct pvmi_packet_wait *wait)
{
    const struct transfer *receive = next_filled(peers[process]);
    if (!receive || !receive->type->is_dense)
        return;
    wait->memory_tid = port_tid(process);
    wait->memory_tag = PACKET_DATA;
    wait->memory = first_byte(receive) + receive->received;
    wait->memory_bytes = MIN_OF(receive->granted - receive->received, (size_t)DATA_BYTES);
}

static void release_sender(const struct transfer *receive)
{
    send_grant(receive->entry.envelope.process, GRANT_IS_LAST,
               (struct grant){.sender = receive->sender, .offset = wanted_bytes(receive)});
}

static void grant_all(struct transfer *receive)
{
    const int process = receive->entry.envelope.process;
    receive->granted = receive->received = 0;
    list_push_back(&peers[process]->waiting, &receive->entry.link);
    fill_window(process);
}

static bool is_worth_help(const struct peer *peer, const struct offer *offer, size_t bytes)
{
    if (!offer->idle_since_ns || bytes < HELP_BYTES_MIN || peer->cannot_help ||
        !near_accepts_writes())
        return false;
    const int64_t idle_ns = clock_read_ns(CLOCK_MONOTONIC) - offer->idle_since_ns;
    return bytes >= HELP_ASLEEP_BYTES_MIN || idle_ns < (int64_t)bytes / HELP_BYTES_PER_NS;
}

/* The sender is released at once, since this rank may not make another call for long. */
static void copy_with_help(struct transfer *receive, const struct offer *offer)
{
    const size_t bytes = wanted_bytes(receive), half = bytes / 2;
    const struct help help = {offer->sender, receive, near_place_of(first_byte(receive)), half};
    send_packet(receive->entry.envelope.process, PACKET_HELP, 0, &help, sizeof(help));
    receive->has_failed_half = !near_read(&offer->place, half, first_byte(receive) + half,
                                          bytes - half);
    if (!receive->has_failed_half)
        release_sender(receive);
}

static void take_helped(struct packet *packet)
{
    struct helped helped;
    port_read(packet, &helped, sizeof(helped));
    peers[packet->process]->cannot_help = helped.bytes == 0;
    if (helped.bytes == 0 || helped.receiver->has_failed_half)
        grant_all(helped.receiver);
    else
        finish(helped.receiver);
}

static void accept_offer(struct transfer *receive, const struct offer *offer)
{
    const int process = receive->entry.envelope.process;
    struct peer *peer = peers[process];
    struct transfer *sender = offer->sender;
    receive->length = offer->length;
    receive->sender = sender;
    settled--;
    const size_t bytes = wanted_bytes(receive);
    if (process == world.rank) {
        datatype_copy(receive->type, receive->items, sender->type, sender->items, bytes);
        finish(sender);
        finish(receive);
        return;
    }
    const bool is_near = receive->type->is_dense && near_can_reach(&offer->place, &peer->trust);
    if (is_near && is_worth_help(peer, offer, bytes)) {
        copy_with_help(receive, offer);
    } else if (bytes == 0 || (is_near && near_read(&offer->place, 0, first_byte(receive), bytes))) {
        release_sender(receive);
        finish(receive);
    } else {
        grant_all(receive);
    }
}

/* ---- matching ---- */

/* Returns the oldest posted receive that matches, or NULL. It gets the envelope. */
static struct transfer *take_posted(const struct envelope *envelope)
{
    struct match_entry *entry = match_find(&posted, envelope);
    if (!entry)
        return NULL;
    match_remove(&posted, entry);
    entry->envelope = *envelope;
    struct transfer *receive = CONTAINER_OF(entry, struct transfer, entry);
    receive->is_posted = false;
    return receive;
}

/* Returns the place for the bytes of an eager message. */
static void *keep_unexpected(const struct envelope *envelope, const struct offer *offer,
                             bool is_eager)
{
    struct message *message = world_alloc(sizeof(*message) + (is_eager ? offer->length : 0));
    object_init(&message->object, OBJECT_MESSAGE);
    message->comm = NULL;
    message->entry.envelope = *envelope;
    message->offer = *offer;
    message->is_eager = is_eager;
    match_add(&unexpected, &message->entry);
    return message + 1;
}

static void free_message(struct message *message)
{
    object_release(&message->object);
    mem_free(message);
}

static void finish_eager(struct transfer *receive, size_t length)
{
    receive->length = length;
    return_credit(receive->entry.envelope.process, length);
    finish(receive);
}

/* |sender| is NULL unless the message is synchronous. */
static void confirm(int process, struct transfer *sender)
{
    if (!sender)
        return;
    settled--;
    send_grant(process, GRANT_IS_LAST, (struct grant){.sender = sender});
}

static void take_eager(const struct envelope *envelope, struct transfer *sender,
                       struct packet *packet)
{
    const size_t length = packet->left;
    struct transfer *receive = take_posted(envelope);
    if (receive) {
        confirm(envelope->process, sender);
        unpack_packet(receive, 0, packet);
        finish_eager(receive, length);
    } else {
        const struct offer offer = {.sender = sender, .length = length};
        port_read(packet, keep_unexpected(envelope, &offer, true), length);
    }
}

bool message_take_at_once(struct transfer *receive)
{
    const struct envelope *envelope = &receive->entry.envelope;
    if (envelope->process == MATCH_ANY || envelope->tag == MATCH_ANY || !receive->type->is_dense ||
        match_find(&posted, envelope) != &receive->entry)
        return false;
    const struct label label = label_of(envelope, PACKET_EAGER);
    const long length = port_take_into(envelope->process, PORT_MESSAGES, label.tag, label.mark,
                                       first_byte(receive), receive->bytes);
    if (length < 0)
        return false;
    match_remove(&posted, &receive->entry);
    receive->is_posted = false;
    finish_eager(receive, (size_t)length);
    return true;
}

static NOINLINE void take_own_eager(const struct transfer *send)
{
    const struct envelope *envelope = &send->entry.envelope;
    struct transfer *receive = take_posted(envelope);
    if (receive) {
        datatype_copy(receive->type, receive->items, send->type, send->items,
                      MIN_OF(send->bytes, receive->bytes));
        finish_eager(receive, send->bytes);
    } else {
        void *bytes = keep_unexpected(envelope, &(struct offer){.length = send->bytes}, true);
        datatype_pack(send->type, send->items, 0, bytes, send->bytes);
    }
}

static void take_offer(const struct envelope *envelope, const struct offer *offer)
{
    struct transfer *receive = take_posted(envelope);
    if (receive)
        accept_offer(receive, offer);
    else
        keep_unexpected(envelope, offer, false);
}

struct message *message_probe(const struct envelope *envelope)
{
    struct match_entry *entry = match_find(&unexpected, envelope);
    return entry ? CONTAINER_OF(entry, struct message, entry) : NULL;
}

struct message *message_oldest(void)
{
    return LIST_FIRST_ENTRY(struct message, &unexpected.entries, entry.link);
}

void message_claim(struct message *message)
{
    match_remove(&unexpected, &message->entry);
}

NOINLINE void message_receive_claimed(struct transfer *receive, struct message *message)
{
    const size_t length = message->offer.length;
    receive->entry.envelope = message->entry.envelope;
    if (!message->is_eager) {
        accept_offer(receive, &message->offer);
    } else {
        confirm(message->entry.envelope.process, message->offer.sender);
        datatype_unpack(receive->type, receive->items, 0, message + 1,
                        MIN_OF(length, receive->bytes));
        finish_eager(receive, length);
    }
    free_message(message);
}

void message_receive(struct transfer *receive)
{
    struct message *message = message_probe(&receive->entry.envelope);
    if (message) {
        message_claim(message);
        message_receive_claimed(receive, message);
    } else {
        receive->is_posted = true;
        match_add(&posted, &receive->entry);
    }
}

/* ---- sending ---- */

/* The credit that is on its way back counts too, so that a sender really gets as far ahead. */
static bool spend_credit(const struct transfer *send)
{
    struct peer *peer = peers[send->entry.envelope.process];
    if (send->bytes > MESSAGE_EAGER_BYTES ||
        peer->spent >= MESSAGE_CREDIT_BYTES + CREDIT_RETURN_BYTES)
        return false;
    peer->spent += price_of(send->bytes);
    return true;
}

bool message_try_send(const struct transfer *send)
{
    const struct envelope *envelope = &send->entry.envelope;
    if (!spend_credit(send))
        return false;
    if (envelope->process == world.rank)
        take_own_eager(send);
    else
        send_enveloped(envelope, PACKET_EAGER, stream_at(send, 0, send->bytes), send->bytes);
    return true;
}

static void count_offer(int process)
{
    settled++;
    if (process >= world.size)
        offers_abroad++;
}

NOINLINE void message_offer(struct transfer *send)
{
    const struct envelope *envelope = &send->entry.envelope;
    struct offer offer = {.sender = send, .length = send->bytes};
    if (send->type->is_dense && !port_is_far(envelope->process)) {
        offer.place = near_place_of(first_byte(send));
        if (send->is_only_task && list_is_empty(&posted.entries) && !port_is_crowded())
            offer.idle_since_ns = clock_read_ns(CLOCK_MONOTONIC);
    }
    count_offer(envelope->process);
    if (envelope->process == world.rank)
        take_offer(envelope, &offer);
    else
        send_enveloped(envelope, PACKET_OFFER, &offer, sizeof(offer));
}

void message_send_synchronous(struct transfer *send)
{
    const struct envelope *envelope = &send->entry.envelope;
    const bool is_short = send->bytes <= NEAR_SYNCHRONOUS_BYTES || port_is_far(envelope->process);
    if (envelope->process == world.rank || !is_short || !spend_credit(send)) {
        message_offer(send);
        return;
    }
    const void *address = send;
    memcpy(packed, (const void *)&address, sizeof(address));
    datatype_pack(send->type, send->items, 0, packed + sizeof(address), send->bytes);
    count_offer(envelope->process);
    send_enveloped(envelope, PACKET_SYNCHRONOUS, packed, sizeof(address) + send->bytes);
}

void message_send(struct transfer *send)
{
    if (message_try_send(send))
        finish(send);
    else
        message_offer(send);
}

static void note_cancelled(struct transfer *send)
{
    send->is_cancelled = true;
    settled--;
}

static void take_help(struct packet *packet)
{
    struct help help;
    port_read(packet, &help, sizeof(help));
    const bool is_written = near_write(&help.place, first_byte(help.sender), help.bytes);
    const struct helped helped = {help.receiver, is_written ? help.bytes : 0};
    help.sender->has_failed_half = !is_written;
    send_packet(packet->process, PACKET_HELPED, 0, &helped, sizeof(helped));
}

static void take_grant(struct packet *packet)
{
    struct grant grant;
    port_read(packet, &grant, sizeof(grant));
    struct transfer *send = grant.sender;
    if (send->has_failed_half && grant.bytes == 0)
        return; /* the receiver did not know yet, and will grant the bytes */
    granted_bytes += grant.bytes;
    for (size_t done = 0, bytes; done < grant.bytes; done += bytes) {
        bytes = MIN_OF(grant.bytes - done, (size_t)DATA_BYTES);
        send_packet(packet->process, PACKET_DATA, 0, stream_at(send, grant.offset + done, bytes),
                    bytes);
    }
    if (grant.bytes == 0 && grant.offset > 0)
        port_count_copied(packet->process, grant.offset);
    if (packet->raw.mark == GRANT_CANCELS)
        note_cancelled(send);
    if (packet->raw.mark == GRANT_CONTINUES)
        return;
    if (packet->process >= world.size)
        offers_abroad--;
    finish(send);
}

/* ---- cancelling ---- */

/* Returns false if a receive has matched the offer already. */
static bool drop_offer(int process, const struct transfer *sender)
{
    LIST_EACH_ENTRY(struct message, message, &unexpected.entries, entry.link) {
        if (message->offer.sender == sender && message->entry.envelope.process == process) {
            if (message->is_eager)
                return_credit(process, message->offer.length);
            message_claim(message);
            free_message(message);
            return true;
        }
    }
    return false;
}

static void take_recall(struct packet *packet)
{
    struct grant grant;
    port_read(packet, &grant, sizeof(grant));
    if (drop_offer(packet->process, grant.sender))
        send_grant(packet->process, GRANT_CANCELS, grant);
}

void message_cancel_send(struct transfer *send)
{
    const int process = send->entry.envelope.process;
    if (send->is_done)
        return;
    if (process != world.rank) {
        send_packet(process, PACKET_RECALL, 0, &(struct grant){.sender = send},
                    sizeof(struct grant));
    } else if (drop_offer(process, send)) {
        note_cancelled(send);
        finish(send);
    }
}

void message_cancel_receive(struct transfer *receive)
{
    if (!receive->is_posted)
        return;
    match_remove(&posted, &receive->entry);
    receive->is_posted = false;
    receive->is_cancelled = true;
    finish(receive);
}

/* ---- packets ---- */

static NOINLINE void take_rare(struct packet *packet)
{
    if (packet->raw.tag == PACKET_HELP)
        take_help(packet);
    else if (packet->raw.tag == PACKET_HELPED)
        take_helped(packet);
    else if (packet->raw.tag == PACKET_ORDER)
        order_input(packet);
    else if (packet->raw.tag == PACKET_GREETING)
        take_greeting(packet);
    else
        take_recall(packet);
}

void messages_input(struct packet *packet)
{
    const struct label label = {packet->raw.tag, packet->raw.mark};
    const struct envelope envelope = label_envelope(label, packet->process);
    struct offer offer;
    switch (label_kind(label)) {
    case PACKET_EAGER:
        take_eager(&envelope, nullptr, packet);
        break;
    case PACKET_SYNCHRONOUS:
        port_read(packet, (void *)&offer.sender, sizeof(void *));
        take_eager(&envelope, offer.sender, packet);
        break;
    case PACKET_OFFER:
        port_read(packet, &offer, sizeof(offer));
        take_offer(&envelope, &offer);
        break;
    case PACKET_GRANT:
        take_grant(packet);
        break;
    case PACKET_DATA:
        take_data(packet);
        break;
    case PACKET_CREDIT:
        peers[packet->process]->spent -= packet->raw.mark;
        settled += packet->raw.mark;
        break;
    case PACKET_REPLY:
        if (packet->left > 0)
            take_reply(packet);
        break;
    default:
        take_rare(packet);
    }
}

void messages_wake(void)
{
    send_packet(world.rank, PACKET_REPLY, 0, NULL, 0);
}

void messages_reply(int process, const void *bytes, size_t length)
{
    static struct order_lane replies = {.channel = PORT_MESSAGES, .tag = PACKET_ORDER};
    order_tell_on(&replies, process);
    port_send_marked(process, PORT_MESSAGES, PACKET_REPLY, 0, bytes, length);
}

void messages_on_reply(void (*take)(struct packet *reply))
{
    take_reply = take;
}
