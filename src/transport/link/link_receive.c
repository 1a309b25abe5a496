/* SPDX-License-Identifier: BSD-3-Clause */
/* Opens a sealed packet, validates all its frames, and only then applies them.
 *
 * If memory runs out, the packet is not acknowledged, so the peer retransmits its contents.
 * Applying a frame twice is safe. */
#include "link/link.h"

#include "base/mem.h"

#include <string.h>

/* The decrypted payload. It is used within one call, so one buffer for each thread is enough. */
static _Thread_local uint8_t opened[MESH_DATAGRAM_BYTES_MAX];

static struct session *link_session(const struct link *link, uint32_t index)
{
    const struct live *live = link->live;
    if (live->current && live->current->local_index == index)
        return live->current;
    if (live->answering && live->answering->session->local_index == index)
        return live->answering->session;
    if (live->previous && live->previous->local_index == index)
        return live->previous;
    return NULL;
}

/* The replay check. A new instance of the peer restarts its packet numbers and so skips it. */
static bool link_saw(const struct link *link, const struct session *session, uint64_t number)
{
    const struct live *live = link->live;
    const struct answering *answering = live->answering;
    const bool is_new = answering && session == answering->session &&
                        answering->remote_instance != live->remote_instance;
    return !is_new && replay_was_seen(&live->replay, number);
}

/* Summary of a packet's frames. */
struct received {
    uint64_t number;
    bool asks, is_probing, goodbye;
    struct frame first; /* kept, because a packet of bulk data has no other */
    struct rd others;
};

/* ---- checking ---- */

static bool frame_is_valid(struct link *link, const struct frame *frame)
{
    struct live *live = link->live;
    switch (frame->type) {
    case FRAME_ACK:
        return frame->ack.largest < loss_next_number(&live->loss);
    case FRAME_CONTROL:
    case FRAME_CONTROL_PART:
    case FRAME_FLOW:
    case FRAME_FLOW_OPEN:
    case FRAME_FLOW_PART:
    case FRAME_FLOW_OPEN_PART:
        return link_flow_data_check(link, &frame->data);
    case FRAME_PADDING:
    case FRAME_PING:
    case FRAME_GOODBYE:
    case FRAME_PATH_CHALLENGE:
    case FRAME_PATH_RESPONSE:
    case FRAME_GRANT:
    case FRAME_WANT:
    case FRAME_MAX_FLOW:
    case FRAME_MAX_PEER:
    case FRAME_FLOW_RESET:
    case FRAME_FLOW_END:
    case FRAME_RELAY:
    case FRAME_RELAYED:
        return true;
    case FRAME_FLOW_WINDOW:
        return frame->flow.window <= MESH_FLOW_WINDOW_BYTES + MESH_FLOW_EXTRA_BYTES_MAX;
    case FRAME_NOTE:
        return frame->note.length <= MESH_NOTE_BYTES_MAX;
    case FRAME_DEATH_NOTICE: /* only in a packet of its own: link_receive_death_notice() */
        return false;
    }
    return false;
}

/* A probing frame does not mean that the peer has moved (RFC 9000 section 9.1). */
static bool frame_is_probing(enum frame_type type)
{
    return type == FRAME_PADDING || type == FRAME_PATH_CHALLENGE || type == FRAME_PATH_RESPONSE;
}

static bool frames_are_valid(struct link *link, const uint8_t *payload, size_t length,
                             struct received *received)
{
    struct rd rd = rd_init(payload, length);
    struct frame next;
    const struct frame *frame = &received->first;
    if (!frame_decode(&rd, &received->first))
        return false;
    received->others = rd;
    received->is_probing = true;
    do {
        if (!frame_is_valid(link, frame))
            return false;
        received->asks |= frame_asks_for_ack(frame->type);
        received->is_probing &= frame_is_probing(frame->type);
        received->goodbye |= frame->type == FRAME_GOODBYE;
        frame = &next;
    } while (frame_decode(&rd, &next));
    return rd_ok(&rd);
}

/* ---- applying ---- */

static void link_lost(struct link *link, struct sent_packet *packet, uint64_t now_ns)
{
    struct live *live = link->live;
    link->mesh->counters.packets_lost++;
    link_items_lost(link, packet->items, packet->item_count);
    if (packet->is_size_probe) {
        mtu_probe_lost(&live->mtu, now_ns);
        return;
    }
    if (live_is_far(live))
        congestion_lost_far(&live->congestion, packet->sent_ns, now_ns);
    else
        congestion_lost(&live->congestion, packet->sent_ns, now_ns);
    if (mtu_lost(&live->mtu, packet->bytes, packet->sent_ns, now_ns)) {
        congestion_set_datagram(&live->congestion, live->mtu.current);
        log_line(link->mesh->config.log, LOG_LEVEL_INFO,
                 "link %llx: large packets are lost, reducing them to %zu bytes",
                 (unsigned long long)link->peer, live->mtu.current);
    }
}

void link_detect_losses(struct link *link, uint64_t now_ns)
{
    struct live *live = link->live;
    struct list lost;
    list_init(&lost);
    bool collapse = loss_detect(&live->loss, &live->rtt, now_ns, &lost);
    /* Newest first, so that the oldest data ends up at the front of the queue. */
    while (!list_is_empty(&lost)) {
        struct sent_packet *packet = LIST_ENTRY(lost.prev, struct sent_packet, node);
        list_remove(&packet->node);
        link_lost(link, packet, now_ns);
    }
    if (collapse)
        congestion_collapse(&live->congestion);
}

static void link_arrived(struct link *link, const struct sent_packet *packet, uint64_t now_ns)
{
    struct live *live = link->live;
    if (packet->is_lost) {
        link->mesh->counters.packets_lost_spurious++;
        if (!packet->is_size_probe)
            congestion_spurious(&live->congestion, packet->sent_ns);
    }
    if (packet->is_size_probe) {
        mtu_probe_acked(&live->mtu, packet->bytes);
        congestion_set_datagram(&live->congestion, live->mtu.current);
        return;
    }
    mtu_acked(&live->mtu, packet->bytes);
    if (packet->is_lost)
        return;
    if (link_is_carried(link))
        congestion_acked_carried(&live->congestion, packet->bytes, packet->sent_ns,
                                 packet->window_was_full, now_ns);
    else if (live_is_far(live))
        congestion_acked_far(&live->congestion, packet->bytes, packet->sent_ns,
                             packet->window_was_full, now_ns);
    else
        congestion_acked(&live->congestion, packet->bytes, packet->sent_ns,
                         packet->window_was_full);
}

static void link_take_ack(struct link *link, const struct frame_ack *ack, uint64_t now_ns)
{
    struct live *live = link->live;
    struct list acked;
    struct sent_packet *old;
    list_init(&acked);
    loss_acknowledge(&live->loss, ack, &live->rtt, now_ns, &acked);
    const bool is_answer = !list_is_empty(&acked);
    if (is_answer)
        mesh_notice_answer(link->mesh, live->rtt.latest_ns - live->rtt.min_ns, now_ns);
    LIST_EACH_ENTRY(struct sent_packet, packet, &acked, node) {
        list_remove(&packet->node);
        link_arrived(link, packet, now_ns);
        link_packet_acked(link, packet, now_ns);
        link_packet_free(packet);
    }
    link_detect_losses(link, now_ns);
    if (is_answer)
        link_contact_answered(link, now_ns);
    /* Free lost packets that are too old to be acknowledged late. */
    uint64_t memory_ns = 3 * rtt_probe_timeout_ns(&live->rtt);
    while (now_ns > memory_ns && (old = loss_take(&live->loss, now_ns - memory_ns, false)))
        link_packet_free(old);
}

static void link_take_grant(struct link *link, uint64_t sequence, uint64_t limit)
{
    struct link_credit *credit = &link->live->credit;
    if (sequence <= credit->sequence)
        return;
    credit->sequence = sequence;
    if (limit < credit->limit)
        credit->want_told = 0; /* revoked: request it again if needed */
    credit->has_more = limit > credit->limit;
    credit->limit = MAX_OF(limit, (uint64_t)CREDIT_FLOOR);
}

/* Without memory the note is dropped, since notes are never retransmitted. */
static void link_take_note(struct link *link, const uint8_t *bytes, size_t length)
{
    struct inframe *frame = mem_calloc(1, sizeof(*frame));
    if (!frame)
        return;
    frame->buf = buf_create(length);
    if (!frame->buf) {
        mem_free(frame);
        return;
    }
    list_init(&frame->node);
    ranges_init(&frame->received);
    frame->length = (uint32_t)length;
    memcpy(frame->buf->data, bytes, length);
    event_init(&frame->event, MESH_NOTE, link, frame);
    event_queue(&frame->event);
}

static int frame_take(struct link *link, const struct frame *frame, const struct mesh_address *from,
                      uint64_t now_ns)
{
    struct live *live = link->live;
    switch (frame->type) {
    case FRAME_PADDING:
    case FRAME_PING:
    case FRAME_GOODBYE: /* link_receive() */
    case FRAME_DEATH_NOTICE:
        break;
    case FRAME_NOTE:
        link_take_note(link, frame->note.bytes, (size_t)frame->note.length);
        break;
    case FRAME_ACK:
        link_take_ack(link, &frame->ack, now_ns);
        break;
    case FRAME_PATH_CHALLENGE:
        live->respond_now = true;
        live->respond_to = *from;
        memcpy(live->respond_token, frame->token, sizeof(live->respond_token));
        break;
    case FRAME_PATH_RESPONSE:
        link_path_proved(link, frame->token, now_ns);
        break;
    case FRAME_RELAY:
    case FRAME_RELAYED:
        link_take_relay(link, frame->type, &frame->relay, from, now_ns);
        break;
    case FRAME_GRANT:
        link_take_grant(link, frame->credit.sequence, frame->credit.amount);
        break;
    case FRAME_WANT:
        live->quota.rtt_ns = live->rtt.min_ns;
        credit_want(&link->mesh->credit, &live->quota, frame->credit.amount, now_ns);
        credit_run(&link->mesh->credit, now_ns);
        break;
    case FRAME_MAX_FLOW:
        if (frame->flow.lane > FRAME_LANE_BLOCKED)
            link_flow_blocked(link, frame->flow.lane - FRAME_LANE_BLOCKED);
        else
            link_flow_limit(link, frame->flow.lane, frame->flow.value, 0);
        break;
    case FRAME_FLOW_WINDOW:
        link_flow_limit(link, frame->flow.lane, frame->flow.value, frame->flow.window);
        break;
    case FRAME_MAX_PEER:
        live->peer_credit.limit = MAX_OF(live->peer_credit.limit, frame->flow.value);
        break;
    case FRAME_FLOW_RESET:
        link_flow_was_reset(link, frame->flow.lane);
        break;
    case FRAME_FLOW_END:
        return link_flow_end(link, frame->flow.lane, frame->flow.value);
    case FRAME_CONTROL:
    case FRAME_CONTROL_PART:
    case FRAME_FLOW:
    case FRAME_FLOW_OPEN:
    case FRAME_FLOW_PART:
    case FRAME_FLOW_OPEN_PART:
        return link_flow_data_take(link, &frame->data);
    }
    return 0;
}

/* -1 without memory. */
static int link_take_frames(struct link *link, struct received *received,
                            const struct mesh_address *from, uint64_t now_ns)
{
    struct frame next;
    int status = frame_take(link, &received->first, from, now_ns);
    while (status == 0 && frame_decode(&received->others, &next))
        status = frame_take(link, &next, from, now_ns);
    return status;
}

/* Updates the link after an authentic packet was applied. */
static void link_was_heard(struct link *link, const struct session *session,
                           const struct mesh_address *from, const struct received *received,
                           uint64_t now_ns)
{
    struct live *live = link->live;
    bool is_newest = received->number >= live->replay.next;
    replay_record(&live->replay, received->number);
    live->received_ns = now_ns;
    live->only_passes &= live->passing_count > 0;
    live->is_tidy = false;
    live->asking_ns = live->loss.in_flight_count ? MAX_OF(now_ns, (uint64_t)1) : 0;
    link_input(link, LINK_LIFE, NULL);
    if (session == live->current && live->previous && live->previous_until_ns == UINT64_MAX)
        live->previous_until_ns = now_ns + link_previous_ns(live);
    /* Only the newest packet can move the path (RFC 9000 section 9.3). */
    if (is_newest && !received->is_probing)
        link_follow_path(link, from, now_ns);
    link_wake(link);
}

static void link_receive(struct link *link, struct session *session,
                         const struct mesh_address *from, uint64_t number, const uint8_t *payload,
                         size_t length, uint64_t now_ns)
{
    struct mesh_counters *counters = &link->mesh->counters;
    struct received received = {.number = number};
    /* A packet in the new session confirms that the initiator has our ANSWER. */
    if (link->live->answering && session == link->live->answering->session)
        link_confirm(link, from, now_ns);
    struct live *live = link->live;
    if (!frames_are_valid(link, payload, length, &received)) {
        counters->dropped_malformed++;
        return;
    }
    if (link_take_frames(link, &received, from, now_ns) < 0 ||
        acks_record(&live->acks, number, received.asks, length, now_ns) < 0) {
        link_wake(link);
        return;
    }
    if (received.asks)
        credit_used(&live->quota, now_ns);
    link_was_heard(link, session, from, &received, now_ns);
    if (received.goodbye) {
        link_input(link, LINK_GOODBYE, MESH_SAID_GOODBYE);
        link_close(link, now_ns);
    }
}

/* Closing the link drops its keys, so a replayed death notice has no effect. */
static void link_receive_death_notice(struct link *link, const uint8_t *payload, size_t length,
                                      uint64_t now_ns)
{
    if (length != 1 || payload[0] != FRAME_DEATH_NOTICE) {
        link->mesh->counters.dropped_malformed++;
        return;
    }
    link_input(link, LINK_DEATH, "its daemon has died");
    link_close(link, now_ns);
}

void mesh_receive_sealed(struct mesh *mesh, const struct mesh_address *from, const uint8_t *packet,
                         size_t length, uint64_t now_ns)
{
    struct mesh_counters *counters = &mesh->counters;
    struct rd rd = rd_init(packet, length);
    const uint8_t *payload;
    (void)rd_u8(&rd);
    uint32_t index = rd_u32(&rd);
    uint64_t number = rd_u64(&rd);
    if (!rd_ok(&rd) || length > sizeof(opened) || number >= PACKET_NUMBER_END) {
        counters->dropped_malformed++;
        return;
    }
    struct link *link = map_get(&mesh->sessions, index);
    struct session *session = link && link->live ? link_session(link, index) : NULL;
    if (!session) {
        counters->dropped_unknown++;
        return;
    }
    if (number != PACKET_NUMBER_DEATH_NOTICE && link_saw(link, session, number)) {
        counters->dropped_replayed++;
        return;
    }
    size_t payload_length = session_open(session, number, packet, length, opened, &payload);
    if (payload_length == SIZE_MAX) {
        counters->dropped_unsealed++;
        return;
    }
    if (number == PACKET_NUMBER_DEATH_NOTICE)
        link_receive_death_notice(link, payload, payload_length, now_ns);
    else
        link_receive(link, session, from, number, payload, payload_length, now_ns);
}
