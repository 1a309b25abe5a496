/* SPDX-License-Identifier: BSD-3-Clause */
/* Flow control for frames to other hosts. */
#include "core/messages/flow.h"

#include "base/mem.h"
#include "core/tasks/child.h"
#include "core/tasks/life.h"

static uint64_t flow_key(uint32_t source, uint32_t destination)
{
    return (uint64_t)source << 32 | destination;
}

struct flow *flow_find(const struct node *node, uint64_t peer, uint32_t source,
                       uint32_t destination)
{
    return map_get2(&node->flows, peer, flow_key(source, destination));
}

bool flow_is_over(const struct node *node, uint64_t peer, uint32_t source, uint32_t destination)
{
    const struct flow *flow = flow_find(node, peer, source, destination);
    return flow && flow->is_over;
}

bool flows_have_fences(const struct node *node, uint32_t source)
{
    for (size_t i = 0; i < node->flows.count; i++) {
        const struct flow *flow = node->flows.entries[i].value;
        if (flow->source == source && tid_takes_fences(flow->destination))
            return true;
    }
    return false;
}

static struct flow *flow_get(struct node *node, uint64_t peer, uint32_t source,
                             uint32_t destination)
{
    struct flow *flow = flow_find(node, peer, source, destination);
    if (flow)
        return flow;
    flow = mem_calloc(1, sizeof(*flow));
    if (!flow)
        return NULL;
    *flow = (struct flow){.peer = peer, .source = source, .destination = destination,
                          .sample.began_ns = node->now_ns};
    if (map_put2(&node->flows, peer, flow_key(source, destination), flow) < 0) {
        mem_free(flow);
        return NULL;
    }
    struct sender *sender = map_get(&node->senders, source);
    if (sender)
        sender->flow_count++;
    return flow;
}

static bool is_own(const struct node *node, const struct flow *flow)
{
    return flow->source == node_daemon_tid(node) || flow->source == 0;
}

static uint64_t window_of(const struct node *node, const struct flow *flow)
{
    return node->config.flow_window_bytes / (flow->source == 0 ? FLOW_LOG_PARTS : 1) +
           (is_own(node, flow) ? 0 : flow->extra_bytes);
}

/* Pauses or resumes the source of the flow. */
static void flow_set_over(struct node *node, struct flow *flow, bool is_over)
{
    if (flow->is_over == is_over)
        return;
    flow->is_over = is_over;
    if (is_own(node, flow)) {
        children_update_pause(node, flow->destination);
        return;
    }
    struct sender *sender = map_get(&node->senders, flow->source);
    if (!sender)
        return;
    if (is_over)
        sender->flows_over++;
    else
        sender->flows_over--;
    struct task *task = task_find(&node->tasks, flow->source);
    if (task && task->conn)
        conn_update_pause(node, task->conn);
}

uint64_t flow_unacked(const struct flow *flow)
{
    return flow->unacked[FLOW_READ] + flow->unacked[FLOW_SMALL] + flow->unacked[FLOW_LENT];
}

static void run_end(struct node *node, const struct flow_run *run)
{
    if (!run->shared)
        return;
    queued_remove(node, run->shared, run->body_bytes);
    credit_drop(node, run->shared);
}

static void flow_free(struct node *node, struct flow *flow)
{
    for (size_t i = flow->first_run; i < flow->run_count; i++)
        run_end(node, &flow->runs[i]);
    for (struct backlog_item item; backlog_pop(&flow->backlog, &item);)
        frame_drop(&item.frame);
    mem_free(flow->runs);
    mem_free(flow);
}

static void flow_destroy(struct node *node, struct flow *flow)
{
    flow_set_over(node, flow, false);
    if (flow->is_awaited)
        children_note_acked(node, flow, UINT64_MAX);
    node->queued_bytes -= flow->cost;
    map_remove2(&node->flows, flow->peer, flow_key(flow->source, flow->destination));
    struct sender *sender = map_get(&node->senders, flow->source);
    if (sender && --sender->flow_count == 0 && sender->has_ended)
        ended_senders_trim(node);
    flow_free(node, flow);
    conns_queue_shrank(node);
}

/* Counts |run|, which is one frame or message. Returns 0, or -1 without memory. */
static int flow_add(struct node *node, struct flow *flow, const struct flow_run *run)
{
    struct flow_run *last = flow->run_count > flow->first_run ? &flow->runs[flow->run_count - 1]
                                                              : NULL;
    if (last && last->kind == run->kind && !last->shared && !run->shared) {
        last->bytes += run->bytes;
        last->cost += run->cost;
    } else {
        if (mem_grow_queue((void **)&flow->runs, &flow->run_capacity, &flow->first_run,
                           &flow->run_count, sizeof(*flow->runs)) < 0)
            return -1;
        flow->runs[flow->run_count++] = *run;
    }
    if (run->shared)
        queued_add(node, credit_hold(run->shared), run->body_bytes);
    flow->unacked[run->kind] += run->bytes;
    flow->cost += run->cost;
    node->queued_bytes += run->cost;
    return 0;
}

/* True if task |tid| can use shared memory. It uses its socket only until it has a pair of rings
 * with the daemon, for which it asks by TM_ATTACH. It is not paused before that: a pause would make
 * its first message wait for the receiver, and hold up the TM_ATTACH behind that message. */
static bool may_share(const struct node *node, uint32_t tid)
{
    const struct task *task = task_find(&node->tasks, tid);
    return task && task->conn && conn_shares_here(task->conn);
}

static enum flow_kind kind_of(const struct node *node, const struct frame *frame)
{
    if (frame->is_lent)
        return FLOW_LENT;
    return frame->by_pair || may_share(node, frame->source) ? FLOW_SMALL : FLOW_READ;
}

static uint64_t bytes_in_link(const struct flow *flow)
{
    return flow_unacked(flow) - flow->backlog.bytes;
}

static bool has_room(const struct node *node, const struct flow *flow)
{
    return bytes_in_link(flow) < node->config.flow_window_bytes + flow->extra_bytes;
}

static void write_frame(struct node *node, const struct flow *flow, const struct frame *frame)
{
    struct effect *effect = node_effect(node, EFFECT_PEER_FRAME);
    effect->peer = flow->peer;
    effect->frame = frame_hold(frame);
}

static void send_waiting(struct node *node, struct flow *flow)
{
    struct backlog_item item;
    while (has_room(node, flow) && backlog_pop(&flow->backlog, &item)) {
        write_frame(node, flow, &item.frame);
        frame_drop(&item.frame);
    }
}

/* Frames that have no window of their own count against queue_bytes_max. */
static struct flow_run run_of(const struct node *node, const struct flow *flow,
                              const struct frame *frame, struct credit *shared, bool is_copied)
{
    struct flow_run run = {.bytes = FRAME_HEADER_BYTES + frame->body.length,
                           .kind = kind_of(node, frame),
                           .body_bytes = frame->body.length};
    if (run.kind != FLOW_SMALL && !is_own(node, flow))
        return run;
    if (is_copied) {
        run.cost = run.bytes;
        return run;
    }
    run.shared = shared; /* queued_add() counts a shared body once for all its frames */
    run.cost = FLOW_FRAME_COST + (shared ? 0 : run.bytes);
    return run;
}

/* Writes the frame, or queues it behind a backlog. When the link is full, a backlog begins only
 * with a short frame, which it copies and packs. A long frame needs the same memory in the backlog
 * as in the link. Returns 0, or -1 without memory. */
static int send_frame(struct node *node, struct flow *flow, const struct frame *frame,
                      struct credit *shared)
{
    const bool waits = !backlog_is_empty(&flow->backlog) ||
                       (!has_room(node, flow) && backlog_copies(frame));
    const struct flow_run run = run_of(node, flow, frame, shared, waits && backlog_copies(frame));
    if (flow_add(node, flow, &run) < 0)
        return -1;
    if (waits)
        return backlog_push(&flow->backlog, &(struct backlog_item){.frame = *frame});
    write_frame(node, flow, frame);
    return 0;
}

static void pause_if_over(struct node *node, struct flow *flow)
{
    if (flow->unacked[FLOW_READ] > window_of(node, flow))
        flow_set_over(node, flow, true);
}

void flow_send(struct node *node, uint64_t peer, const struct frame *frame, struct credit *shared)
{
    struct flow *flow = flow_get(node, peer, frame->source, frame->destination);
    if (!flow || send_frame(node, flow, frame, shared) < 0)
        node_fatal(node, "no memory for a flow");
    else
        pause_if_over(node, flow);
}

void flow_send_output(struct node *node, uint64_t peer, const struct message *output)
{
    if (!peer_find(node, peer))
        return;
    struct slice bytes = node_encode(output);
    struct flow *flow = bytes.buf ? flow_get(node, peer, 0, 0) : NULL;
    const struct flow_run run = {.bytes = bytes.length, .kind = FLOW_READ};
    if (!flow || flow_add(node, flow, &run) < 0) {
        slice_drop(&bytes);
        node_fatal(node, "no memory for output of a task");
        return;
    }
    struct effect *effect = node_effect(node, EFFECT_PEER_SEND);
    effect->peer = peer;
    effect->bytes = bytes;
    effect->flag = true; /* report its acknowledgement */
    pause_if_over(node, flow);
}

/* Assumes that acknowledgements come in sending order. A few frames may be reordered; the totals
 * still come out right. */
static void take_runs(struct node *node, struct flow *flow, uint64_t count)
{
    while (count > 0 && flow->first_run < flow->run_count) {
        struct flow_run *run = &flow->runs[flow->first_run];
        const uint64_t part = MIN_OF(count, run->bytes);
        /* run->cost * part / run->bytes, without an overflow */
        const uint64_t cost = run->cost / run->bytes * part +
                              run->cost % run->bytes * part / run->bytes;
        run->bytes -= part;
        run->cost -= cost;
        flow->unacked[run->kind] -= part;
        flow->cost -= cost;
        node->queued_bytes -= cost;
        count -= part;
        if (run->bytes > 0)
            break;
        run_end(node, run);
        if (++flow->first_run == flow->run_count)
            flow->first_run = flow->run_count = 0;
    }
}

/* Updates the peer's round trip and rate, after |bytes| were acknowledged. */
static void measure_path(struct node *node, struct flow *flow, uint64_t bytes)
{
    enum { SAMPLE_BYTES_MIN = 96 * 1024, SAMPLE_BYTES_MAX = 4 * 1024 * 1024 };
    struct flow_sample *sample = &flow->sample;
    struct peer *peer = peer_find(node, flow->peer);
    const uint64_t took_ns = MAX_OF(node->now_ns - sample->began_ns, UINT64_C(1));
    if (peer && flow->acked_bytes == 0 && (!peer->trip_ns || took_ns < peer->trip_ns))
        peer->trip_ns = took_ns;
    flow->acked_bytes += bytes;
    flow->acked_ns = node->now_ns;
    sample->bytes += bytes;
    sample->flows = MAX_OF(sample->flows, node->flows.count);
    if (!peer || sample->bytes < (flow_unacked(flow) ? SAMPLE_BYTES_MAX : SAMPLE_BYTES_MIN))
        return;
    peer->bytes_per_s = sample->bytes * NS_PER_S / took_ns * sample->flows;
    *sample = (struct flow_sample){.began_ns = node->now_ns};
}

void flow_acked(struct node *node, const struct event *event)
{
    struct flow *flow = flow_find(node, event->peer, event->source, event->destination);
    if (!flow)
        return;
    flow->extra_bytes = event->extra_bytes;
    /* After a reset the link may still acknowledge frames of an earlier flow of these tasks. */
    const uint64_t bytes = MIN_OF(event->count, bytes_in_link(flow));
    take_runs(node, flow, bytes);
    measure_path(node, flow, bytes);
    if (flow->is_awaited)
        flow->is_awaited = children_note_acked(node, flow, bytes);
    send_waiting(node, flow);
    if (flow_unacked(flow) == 0) {
        flow_destroy(node, flow);
        return;
    }
    if (flow->unacked[FLOW_READ] <= window_of(node, flow) / 2)
        flow_set_over(node, flow, false);
    conns_queue_shrank(node);
}

void flow_reset(struct node *node, const struct event *event)
{
    struct flow *flow = flow_find(node, event->peer, event->source, event->destination);
    if (event->source == node_daemon_tid(node))
        sender_forget(node->own, event->destination);
    if (flow)
        flow_destroy(node, flow);
}

void flows_forget_peer(struct node *node, uint64_t peer)
{
    for (size_t i = node->flows.count; i-- > 0;) {
        struct flow *flow = node->flows.entries[i].value;
        if (flow->peer == peer)
            flow_destroy(node, flow);
    }
}

void flows_fini(struct node *node)
{
    for (size_t i = 0; i < node->flows.count; i++)
        flow_free(node, node->flows.entries[i].value);
    map_fini(&node->flows);
}
