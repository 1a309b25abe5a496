/* SPDX-License-Identifier: BSD-3-Clause */
/* Manages the flows of both directions, and the contents of acknowledged and lost packets.
 *
 * The first frame opens a flow. After LINK_FLOW_IDLE_NS without data the sender sends FLOW_END. The
 * receiver frees the flow when that arrives, the sender when it is acknowledged. Ids are never
 * reused, so a late duplicate of an old flow is recognised. The next frame between the same two
 * tasks opens a new flow.
 *
 * On a long path a window of MESH_FLOW_WINDOW_BYTES for each round trip is too little. The sender
 * says when the limit holds it back, and the receiver doubles the window if its reader keeps up.
 * The window of the peer grows by as much, so that a wide flow takes nothing from the others. */
#include "link/link.h"

#include "base/mem.h"

/* ---- sending ---- */

static void outflow_free(struct outflow *flow)
{
    list_remove(&flow->acked_event.node);
    list_remove(&flow->reset_event.node);
    mem_free(flow);
}

static void outflow_leave_pair(struct outflow *flow)
{
    struct map *pairs = &flow->link->live->outflow_pairs;
    if (map_get2(pairs, flow->lane.source, flow->lane.destination) == flow)
        map_remove2(pairs, flow->lane.source, flow->lane.destination);
}

/* The flow is over; queued events may keep its memory until they are taken. */
static void outflow_destroy(struct outflow *flow)
{
    outflow_leave_pair(flow);
    map_remove(&flow->link->live->outflows, flow->lane.id);
    list_remove(&flow->active);
    list_remove(&flow->idle);
    list_remove(&flow->ending);
    flow->link->mesh->counters.flows--;
    flow->is_dead = true;
    outflow_event_done(flow);
}

void outflow_event_done(struct outflow *flow)
{
    if (flow->is_dead && list_is_empty(&flow->acked_event.node) &&
        list_is_empty(&flow->reset_event.node))
        outflow_free(flow);
}

static struct outflow *outflow_create(struct link *link, uint32_t source, uint32_t destination)
{
    struct live *live = link->live;
    if (live->outflows.count >= LINK_FLOWS_MAX)
        return NULL;
    struct outflow *flow = mem_calloc(1, sizeof(*flow));
    if (!flow)
        return NULL;
    outlane_init(&flow->lane, live->next_flow_id, source, destination, MESH_FLOW_WINDOW_BYTES);
    flow->link = link;
    flow->window_bytes = MESH_FLOW_WINDOW_BYTES;
    list_init(&flow->active);
    list_init(&flow->idle);
    list_init(&flow->ending);
    event_init(&flow->acked_event, MESH_FLOW_ACKED, link, flow);
    event_init(&flow->reset_event, MESH_FLOW_RESET, link, flow);
    flow->acked_event.source = flow->reset_event.source = source;
    flow->acked_event.destination = flow->reset_event.destination = destination;
    if (map_put(&live->outflows, flow->lane.id, flow) < 0) {
        mem_free(flow);
        return NULL;
    }
    if (map_put2(&live->outflow_pairs, source, destination, flow) < 0) {
        map_remove(&live->outflows, flow->lane.id);
        mem_free(flow);
        return NULL;
    }
    live->next_flow_id++;
    link->mesh->counters.flows++;
    return flow;
}

static void outflow_wake(struct outflow *flow)
{
    if (list_is_empty(&flow->active) && !list_is_empty(&flow->lane.pending))
        list_push_back(&flow->link->live->active, &flow->active);
    link_wake(flow->link);
}

static void outflow_mark_if_idle(struct outflow *flow, uint64_t now_ns)
{
    if (flow->lane.unacked_bytes || flow->is_ended)
        return;
    flow->idle_since_ns = now_ns;
    list_move_back(&flow->link->live->idle, &flow->idle);
}

int link_flows_write(struct link *link, uint32_t source, uint32_t destination, const void *head,
                     size_t head_length, struct slice body)
{
    struct outflow *flow = map_get2(&link->live->outflow_pairs, source, destination);
    if (!flow)
        flow = outflow_create(link, source, destination);
    if (!flow || outlane_write(&flow->lane, head, head_length, body) < 0)
        return -1; /* a flow without a frame does no harm and is used by the next write */
    link_out(link, head_length + body.length, 0);
    list_remove(&flow->idle);
    outflow_wake(flow);
    return 0;
}

void link_flow_limit(struct link *link, uint64_t lane, uint64_t limit, uint64_t window_bytes)
{
    struct live *live = link->live;
    if (lane == 0) {
        live->control.limit = MAX_OF(live->control.limit, limit);
        return;
    }
    struct outflow *flow = map_get(&live->outflows, lane);
    if (!flow || limit <= flow->lane.limit)
        return;
    flow->lane.limit = limit;
    flow->window_bytes = MAX_OF(flow->window_bytes, window_bytes);
    outflow_wake(flow);
}

void link_flow_was_reset(struct link *link, uint64_t lane)
{
    struct outflow *flow = map_get(&link->live->outflows, lane);
    if (!flow || flow->is_ended)
        return;
    link_out(link, 0, flow->lane.unacked_bytes);
    outlane_discard(&flow->lane);
    outflow_leave_pair(flow);
    list_remove(&flow->active);
    list_remove(&flow->idle);
    flow->is_ended = true;
    list_push_back(&link->live->ending, &flow->ending);
    event_queue(&flow->reset_event);
}

void link_flows_retire(struct link *link, unsigned most, uint64_t now_ns)
{
    unsigned left = most;
    LIST_EACH_ENTRY(struct outflow, flow, &link->live->idle, idle) {
        if (left == 0 || now_ns - flow->idle_since_ns < LINK_FLOW_IDLE_NS)
            return;
        /* Wait until the peer has consumed everything. Otherwise a new flow between the same two
         * tasks would start with more credit than is free. */
        if (flow->lane.limit != flow->lane.end + flow->window_bytes) {
            list_move_back(&link->live->idle, &flow->idle);
            left--;
            continue;
        }
        list_remove(&flow->idle);
        outflow_leave_pair(flow);
        flow->is_ended = true;
        list_push_back(&link->live->ending, &flow->ending);
    }
}

/* ---- receiving ---- */

static void inflow_destroy(struct link *link, struct inflow *flow)
{
    struct live *live = link->live;
    if (map_get2(&live->inflow_pairs, flow->lane.source, flow->lane.destination) == flow)
        map_remove2(&live->inflow_pairs, flow->lane.source, flow->lane.destination);
    map_remove(&live->inflows, flow->lane.id);
    list_remove(&flow->notice);
    live->in_extra -= flow->lane.window_bytes - MESH_FLOW_WINDOW_BYTES;
    link_hold(link, 0, flow->lane.held_bytes);
    inlane_discard(&flow->lane);
    link->mesh->counters.flows--;
    mem_free(flow);
}

static struct inflow *inflow_create(struct link *link, const struct frame_data *data)
{
    struct live *live = link->live;
    if (live->inflows.count >= LINK_FLOWS_MAX)
        return NULL;
    struct inflow *flow = mem_calloc(1, sizeof(*flow));
    if (!flow)
        return NULL;
    inlane_init(&flow->lane, data->lane, data->source, data->destination, MESH_FLOW_WINDOW_BYTES);
    list_init(&flow->notice);
    if (map_put(&live->inflows, data->lane, flow) < 0) {
        mem_free(flow);
        return NULL;
    }
    if (map_put2(&live->inflow_pairs, data->source, data->destination, flow) < 0) {
        map_remove(&live->inflows, data->lane);
        mem_free(flow);
        return NULL;
    }
    link->mesh->counters.flows++;
    return flow;
}

static bool inflow_is_ended(const struct live *live, uint64_t lane)
{
    return ranges_contains(&live->inflows_ended, lane, lane + 1);
}

uint64_t link_peer_limit(const struct live *live)
{
    return MAX_OF(live->in_limit, live->in_consumed + MESH_PEER_WINDOW_BYTES + live->in_extra);
}

/* MAX_PEER is sent each time a quarter of the window was consumed. */
static void link_peer_consumed(struct link *link, uint64_t bytes)
{
    struct live *live = link->live;
    live->in_consumed += bytes;
    if (link_peer_limit(live) - live->in_limit >= MESH_PEER_WINDOW_BYTES / 4) {
        live->peer_notice = true;
        link_wake(link);
    }
}

/* Takes the bytes of |flow| up to |end| out of the peer's window. */
static void inflow_free(struct link *link, struct inflow *flow, uint64_t end)
{
    if (end <= flow->freed)
        return;
    link_peer_consumed(link, end - flow->freed);
    flow->freed = end;
}

/* Counts data of a reset flow as consumed on arrival. */
static void inflow_swallow(struct link *link, struct inflow *flow, uint64_t end)
{
    if (end <= flow->lane.highest)
        return;
    link->live->in_started += end - flow->lane.highest;
    inflow_free(link, flow, end);
    flow->lane.highest = end;
}

bool link_flow_data_check(struct link *link, const struct frame_data *data)
{
    struct live *live = link->live;
    if (data->lane == 0)
        return inlane_check(&live->control_in, data, CONTROL_UNIT_BYTES_MAX) == INLANE_TAKEN;
    if (data->length > MESH_FRAME_BYTES_MAX)
        return false;
    if (inflow_is_ended(live, data->lane))
        return true;
    struct inflow *flow = map_get(&live->inflows, data->lane);
    uint64_t end = data->start + data->length;
    uint64_t highest = flow ? flow->lane.highest : 0;
    if (end > highest && end - highest > live->in_limit - live->in_started)
        return false;
    if (!flow)
        return data->opens && end <= MESH_FLOW_WINDOW_BYTES;
    return flow->is_reset || inlane_check(&flow->lane, data, MESH_FRAME_BYTES_MAX) == INLANE_TAKEN;
}

static void inframe_deliver(struct link *link, struct inframe *frame, enum mesh_event_kind kind,
                            const struct inlane *lane)
{
    event_init(&frame->event, kind, link, frame);
    frame->event.source = lane->source;
    frame->event.destination = lane->destination;
    event_queue(&frame->event);
}

/* Stores a part in its lane and queues an event for each complete unit. */
static int lane_take(struct link *link, struct inlane *lane, const struct frame_data *data)
{
    bool is_control = lane->id == 0;
    uint64_t held_bytes = lane->held_bytes, highest = lane->highest;
    enum inlane_result result = inlane_take(
        lane, data, is_control ? CONTROL_UNIT_BYTES_MAX : MESH_FRAME_BYTES_MAX);
    if (result == INLANE_NO_MEMORY)
        return -1;
    if (result == INLANE_BAD) /* it contradicts an earlier frame of the same packet */
        link->mesh->counters.dropped_malformed++;
    link_hold(link, lane->held_bytes - held_bytes, 0);
    if (!is_control)
        link->live->in_started += lane->highest - highest;
    struct inframe *frame;
    while ((frame = inlane_next(lane)))
        inframe_deliver(link, frame, is_control ? MESH_CONTROL : MESH_FLOW_FRAME, lane);
    return 0;
}

int link_flow_data_take(struct link *link, const struct frame_data *data)
{
    struct live *live = link->live;
    if (data->lane == 0)
        return lane_take(link, &live->control_in, data);
    if (inflow_is_ended(live, data->lane))
        return 0;
    struct inflow *flow = map_get(&live->inflows, data->lane);
    if (!flow)
        flow = inflow_create(link, data);
    if (!flow)
        return -1;
    /* Check again: earlier frames of this packet may have used up the credit. */
    uint64_t end = data->start + data->length;
    if (end > flow->lane.highest && end - flow->lane.highest > live->in_limit - live->in_started) {
        link->mesh->counters.dropped_malformed++;
        return 0;
    }
    if (flow->is_reset) {
        inflow_swallow(link, flow, end);
        return 0;
    }
    const int status = lane_take(link, &flow->lane, data);
    if (link->mesh->counters.held_bytes < link->mesh->config.spare_bytes)
        inflow_free(link, flow, flow->lane.delivered);
    return status;
}

int link_flow_end(struct link *link, uint64_t lane, uint64_t end)
{
    struct live *live = link->live;
    struct inflow *flow = map_get(&live->inflows, lane);
    if (inflow_is_ended(live, lane))
        return 0;
    if (!flow) { /* a flow that was reset and whose first frames never came */
        link->mesh->counters.dropped_malformed += end != 0;
        return 0;
    }
    if (flow->is_reset ? end < flow->lane.highest ||
                             end - flow->lane.highest > live->in_limit - live->in_started
                       : end != flow->lane.delivered) {
        link->mesh->counters.dropped_malformed++;
        return 0;
    }
    if (ranges_add(&live->inflows_ended, lane, lane + 1) < 0)
        return -1;
    if (flow->is_reset)
        inflow_swallow(link, flow, end);
    else
        inflow_free(link, flow, flow->lane.delivered);
    link_hold(link, 0, flow->lane.delivered - flow->lane.consumed);
    inflow_destroy(link, flow);
    return 0;
}

/* Sends MAX_FLOW when a quarter of the window was consumed. The remainder of a drained flow waits
 * for the next packet that is sent anyway. */
static void inflow_notice(struct link *link, struct inflow *flow)
{
    struct live *live = link->live;
    uint64_t behind = flow->lane.consumed + flow->lane.window_bytes - flow->lane.limit;
    if (behind >= flow->lane.window_bytes / 4) {
        list_move_back(&live->notices, &flow->notice);
        link_wake(link);
    } else if (flow->lane.consumed == flow->lane.highest && list_is_empty(&flow->notice)) {
        list_push_back(&live->lazy_notices, &flow->notice);
        live->is_tidy = false;
        link_wake(link);
    }
}

void link_flow_blocked(struct link *link, uint64_t lane)
{
    struct live *live = link->live;
    struct inflow *flow = map_get(&live->inflows, lane);
    if (!flow || flow->is_reset)
        return;
    const uint64_t window = flow->lane.window_bytes;
    if (flow->lane.highest - flow->lane.consumed > window / 2 ||
        2 * window > MESH_FLOW_WINDOW_BYTES + MESH_FLOW_EXTRA_BYTES_MAX ||
        live->in_extra + window > MESH_PEER_EXTRA_BYTES_MAX)
        return;
    flow->lane.window_bytes += window;
    live->in_extra += window;
    live->peer_notice = true;
    inflow_notice(link, flow);
}

void link_flows_consume(struct link *link, uint32_t source, uint32_t destination, uint64_t bytes)
{
    struct inflow *flow = map_get2(&link->live->inflow_pairs, source, destination);
    if (!flow)
        return;
    bytes = MIN_OF(bytes, flow->lane.delivered - flow->lane.consumed);
    flow->lane.consumed += bytes;
    link_hold(link, 0, bytes);
    inflow_free(link, flow, flow->lane.consumed);
    inflow_notice(link, flow);
}

void link_control_consumed(struct link *link, uint64_t bytes)
{
    struct inlane *lane = &link->live->control_in;
    lane->consumed += bytes;
    link_hold(link, 0, bytes);
    if (lane->consumed + lane->window_bytes - lane->limit >= lane->window_bytes / 4) {
        link->live->control_notice = true;
        link_wake(link);
    }
}

void link_flows_reset(struct link *link, uint32_t source, uint32_t destination)
{
    struct live *live = link->live;
    struct inflow *flow = map_get2(&live->inflow_pairs, source, destination);
    if (!flow)
        return;
    map_remove2(&live->inflow_pairs, source, destination);
    flow->is_reset = true;
    link_hold(link, 0, flow->lane.held_bytes + (flow->lane.delivered - flow->lane.consumed));
    inlane_discard(&flow->lane);
    inflow_free(link, flow, flow->lane.highest);
    flow->lane.consumed = flow->lane.delivered = flow->lane.highest;
    list_move_back(&live->notices, &flow->notice);
    link_wake(link);
}

void link_flows_fini(struct link *link)
{
    struct live *live = link->live;
    while (live->outflows.count) {
        struct outflow *flow = live->outflows.entries[live->outflows.count - 1].value;
        outlane_discard(&flow->lane);
        list_remove(&flow->acked_event.node);
        outflow_destroy(flow);
    }
    while (live->inflows.count)
        inflow_destroy(link, live->inflows.entries[live->inflows.count - 1].value);
    map_fini(&live->outflows);
    map_fini(&live->outflow_pairs);
    map_fini(&live->inflows);
    map_fini(&live->inflow_pairs);
}

/* ---- contents of sent packets ---- */

void link_items_release(const struct sent_item *items, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (items[i].kind == SENT_DATA)
            outframe_release(items[i].frame);
    }
}

void link_packet_free(struct sent_packet *packet)
{
    link_items_release(packet->items, packet->item_count);
    mem_free(packet);
}

static void lane_wake(struct link *link, struct outlane *lane)
{
    if (lane->id != 0)
        outflow_wake(CONTAINER_OF(lane, struct outflow, lane));
    else
        link_wake(link);
}

static void data_acked(struct link *link, const struct sent_item *item, uint64_t now_ns)
{
    struct outlane *lane = item->frame->lane;
    if (!lane)
        return;
    uint32_t done = outframe_acked(item->frame, item->value, item->length);
    if (done) {
        link_out(link, 0, done);
        if (lane->id != 0) {
            struct outflow *flow = CONTAINER_OF(lane, struct outflow, lane);
            flow->acked_bytes += done;
            event_queue(&flow->acked_event);
            outflow_mark_if_idle(flow, now_ns);
        } else if (item->frame->is_counted) {
            link->live->counted_bytes += done - 1; /* without its kind */
            event_queue(&link->live->counted_event);
        }
    }
    if (!list_is_empty(&lane->pending))
        lane_wake(link, lane);
}

void link_packet_acked(struct link *link, struct sent_packet *packet, uint64_t now_ns)
{
    struct live *live = link->live;
    for (uint32_t i = 0; i < packet->item_count; i++) {
        const struct sent_item *item = &packet->items[i];
        struct outflow *flow;
        switch (item->kind) {
        case SENT_DATA:
            data_acked(link, item, now_ns);
            break;
        case SENT_ACK:
            acks_confirmed(&live->acks, item->value);
            break;
        case SENT_END:
            flow = map_get(&live->outflows, item->value);
            if (flow)
                outflow_destroy(flow);
            break;
        case SENT_GRANT:
            credit_confirmed(&link->mesh->credit, &live->quota, item->value, now_ns);
            break;
        case SENT_MAX_FLOW:
        case SENT_MAX_PEER:
        case SENT_RESET:
        case SENT_WANT:
            break;
        }
    }
}

static void notice_lost(struct link *link, uint64_t lane)
{
    struct inflow *flow = map_get(&link->live->inflows, lane);
    if (!flow)
        return;
    list_move_back(&link->live->notices, &flow->notice);
}

void link_items_lost(struct link *link, const struct sent_item *items, uint32_t count)
{
    struct live *live = link->live;
    for (uint32_t i = count; i-- > 0;) { /* backwards, since each is queued at the front */
        const struct sent_item *item = &items[i];
        struct outflow *flow;
        switch (item->kind) {
        case SENT_DATA:
            if (outframe_lost(item->frame, item->value, item->length))
                lane_wake(link, item->frame->lane);
            break;
        case SENT_END:
            flow = map_get(&live->outflows, item->value);
            if (flow && list_is_empty(&flow->ending))
                list_push_back(&live->ending, &flow->ending);
            break;
        case SENT_MAX_FLOW:
            if (item->value == 0)
                live->control_notice = true;
            else
                notice_lost(link, item->value);
            break;
        case SENT_RESET:
            notice_lost(link, item->value);
            break;
        case SENT_MAX_PEER:
            live->peer_notice = true;
            break;
        case SENT_GRANT:
            live->grant_now |= item->value == live->quota.sequence;
            break;
        case SENT_WANT:
            live->credit.want_now |= item->value == live->credit.want_sequence;
            break;
        case SENT_ACK:
            break;
        }
    }
    link_wake(link);
}
