/* SPDX-License-Identifier: BSD-3-Clause */
/* Receives multicast fragments from tasks and daemons, and delivers them to local tasks. */
#include "core/messages/mcast.h"

#include "base/each.h"
#include "base/mem.h"
#include "core/messages/contact.h"
#include "core/messages/fences.h"
#include "core/messages/mcast_tree.h"
#include "core/messages/route.h"
#include "core/messages/unknown_host.h"
#include "wire/reserved.h"

/* All zeros if |rest| begins with none. */
static struct message_head head_in(struct slice rest)
{
    struct rd rd = rd_init(rest.data, rest.length);
    struct message_head head;
    return message_head_read(&rd, &head) < 0 ? (struct message_head){0} : head;
}

/* Parses the list of a first frame. |*rest| borrows the remaining body. |*resumed| is the index of
 * the next fragment of a resumed stream, else 0. Returns NULL if the list is invalid, or after
 * node_fatal(). */
static struct mcast *read_list(struct node *node, const struct frame *frame, struct slice *rest,
                               uint64_t *resumed)
{
    struct rd rd = rd_init(frame->body.data, frame->body.length);
    const uint32_t word = rd_u32(&rd), count = word & ~MCAST_CHAIN_BIT;
    *resumed = 0;
    if (!rd_ok(&rd) || count > rd_left(&rd) / MCAST_ENTRY_BYTES)
        return NULL;
    struct mcast *mcast = mem_calloc(1, sizeof(*mcast));
    struct mcast_entry *entries = mcast ? mem_calloc(count, sizeof(*entries)) : NULL;
    if (!entries) {
        mem_free(mcast);
        node_fatal(node, "no memory for a multicast");
        return NULL;
    }
    *mcast = (struct mcast){.source = frame->source, .number = frame->sequence, .entries = entries,
                            .is_chain = word & MCAST_CHAIN_BIT};
    list_init(&mcast->link);
    for (uint32_t i = 0; i < count; i++) {
        uint32_t tid = rd_u32(&rd);
        uint64_t sequence = rd_u64(&rd);
        if (tid == 0)
            *resumed = sequence;
        else
            entries[mcast->count++] = (struct mcast_entry){.tid = tid, .sequence = sequence};
    }
    size_t offset = frame->body.length - rd_left(&rd);
    *rest = frame->body;
    rest->data += offset;
    rest->length -= offset;
    const struct message_head head = head_in(*rest);
    mcast->is_fence = head.tag == TAG_CONTROL_FENCE && head.context == TID_CONTEXT_CONTROL &&
                      mcast->count > 0 && (frame->flags & FRAME_LAST);
    return mcast;
}

/* ---- delivering ---- */

/* Receivers on unknown hosts get all fragments as ordinary data frames. */
static void mark_unknown_hosts(const struct node *node, struct mcast *mcast)
{
    for (size_t i = 0; i < mcast->count; i++) {
        struct mcast_entry *entry = &mcast->entries[i];
        entry->host_is_unknown = tid_is_task(entry->tid) && unknown_host_may_join(node, entry->tid);
    }
}

/* A forwarder may not send data frames in the name of another host's task. If a host is unknown, it
 * refuses, and the source sends to its whole subtree. */
static void refuse_unknown(struct node *node, struct mcast *mcast, const struct frame *frame)
{
    for (size_t i = 0; i < mcast->count && mcast->reported == 0; i++) {
        if (!tid_is_task(mcast->entries[i].tid) ||
            !unknown_host_may_join(node, mcast->entries[i].tid))
            continue;
        mcast->reported = UINT64_MAX;
        mcast_refuse(node, mcast->peer, frame);
    }
}

/* Sends a fragment or an abort to each receiver on this host or on an unknown one. */
static void deliver_here(struct node *node, const struct mcast *mcast, const struct frame *frame,
                         struct slice body, struct credit *credit)
{
    struct frame copy = {.kind = frame->kind == FRAME_ABORT ? FRAME_ABORT : FRAME_DATA,
                         .flags = frame->flags, .source = mcast->source, .body = body,
                         .by_pair = frame->by_pair, .is_lent = frame->is_lent};
    for (size_t i = 0; i < mcast->count; i++) {
        const struct mcast_entry *entry = &mcast->entries[i];
        copy.destination = entry->tid;
        copy.sequence = entry->sequence;
        const bool is_here = node_is_own_tid(node, entry->tid) && tid_is_task(entry->tid);
        if (entry->host_is_unknown)
            route_frame(node, &copy);
        else if (is_here && mcast->is_fence)
            fences_deliver(node, &copy);
        else if (is_here)
            route_deliver(node, &copy, credit_hold(credit));
    }
}

/* All multicasts of a task to this host share a flow. If the credit waited for each receiver, one
 * that makes no call would hold up the others. So it does that only when memory is short. */
static bool must_keep_credit(const struct node *node, const struct mcast *mcast)
{
    return !mcast->is_fence && node->queued_bytes > node->config.queue_bytes_max / NODE_SPARE_PARTS;
}

/* Delivers and forwards fragment |seen|. Takes over the reference to |credit|. */
static void handle_fragment(struct node *node, struct mcast *mcast, const struct frame *frame,
                            struct slice rest, struct credit *credit)
{
    /* Without memory for a credit the body counts once for each receiver. */
    struct credit *shared = credit && must_keep_credit(node, mcast) ? credit_hold(credit)
                                                                    : credit_create(0, 0, 0, 0);
    deliver_here(node, mcast, frame, rest, shared);
    mcast_forward(node, mcast, frame, rest, shared);
    credit_drop(node, shared);
    mcast_keep(node, mcast, frame, rest, credit);
    mcast->seen++;
    mcast->unconfirmed_bytes += frame->body.length;
    mcast->is_whole = frame->kind == FRAME_ABORT || (frame->flags & FRAME_LAST);
}

/* ---- from a task ---- */

static struct mcast *find_own(const struct sender *sender, uint64_t number)
{
    LIST_EACH_ENTRY(struct mcast, mcast, &sender->mcasts, link) {
        if (mcast->number == number)
            return mcast;
    }
    return NULL;
}

static void finish_own(struct node *node, struct sender *sender, struct mcast *mcast)
{
    ARRAY_EACH(entry, mcast->entries, mcast->count) {
        if (sender_note_complete(sender, entry->tid, entry->sequence) < 0)
            node_fatal(node, "no memory for a multicast");
    }
    if (!list_is_empty(&mcast->link))
        sender->open_count--;
    list_remove(&mcast->link);
}

/* Handles the first fragment. Returns NULL if the frame is invalid, or after node_fatal(). */
static struct mcast *begin_own(struct node *node, struct sender *sender, const struct frame *frame,
                               struct slice *rest)
{
    uint64_t resumed;
    struct mcast *mcast = read_list(node, frame, rest, &resumed);

    if (!mcast)
        return NULL;
    if (resumed || mcast->is_chain) { /* only daemons send these */
        mcast_destroy(node, mcast);
        return NULL;
    }
    if (mcast_plan_own(node, mcast, head_in(*rest).length) < 0 ||
        (mcast->is_tree && map_put2(&node->mcasts_out, mcast->source, mcast->number, mcast) < 0)) {
        mcast_destroy(node, mcast);
        node_fatal(node, "no memory for a multicast");
        return NULL;
    }
    mark_unknown_hosts(node, mcast);
    if (!(frame->flags & FRAME_LAST)) {
        list_push_back(&sender->mcasts, &mcast->link);
        sender->open_count++;
    }
    return mcast;
}

bool mcast_from_task(struct node *node, struct task *task, const struct frame *frame)
{
    struct sender *sender = task->sender;
    struct slice rest = frame->body;
    struct mcast *mcast = find_own(sender, frame->sequence);
    if (frame->flags & FRAME_FIRST) {
        if (mcast || sender->open_count >= SENDER_OPEN_MAX ||
            map_get2(&node->mcasts_out, frame->source, frame->sequence))
            return false;
        mcast = begin_own(node, sender, frame, &rest);
    }
    if (!mcast)
        return node->is_broken; /* a lack of memory is not the task's fault */
    for (size_t i = 0; (frame->flags & (FRAME_FIRST | FRAME_LAST)) && i < mcast->count; i++)
        contact_note(node, task, mcast->entries[i].tid);
    handle_fragment(node, mcast, frame, rest, NULL);
    if (frame->flags & FRAME_LAST)
        finish_own(node, sender, mcast);
    mcast_settle(node, mcast);
    return true;
}

void mcasts_abort(struct node *node, struct sender *sender)
{
    LIST_EACH_ENTRY(struct mcast, mcast, &sender->mcasts, link) {
        struct frame frame = {.kind = FRAME_ABORT, .source = sender->tid};
        handle_fragment(node, mcast, &frame, (struct slice){0}, NULL);
        sender->open_count--;
        list_remove(&mcast->link);
        mcast_settle(node, mcast);
    }
}

void mcasts_drop(struct sender *sender)
{
    LIST_EACH_ENTRY(struct mcast, mcast, &sender->mcasts, link) {
        list_remove(&mcast->link);
        if (!mcast->is_tree) /* trees: mcasts_fini() */
            mcast_destroy(NULL, mcast);
    }
}

/* ---- from another host ---- */

/* |peer| takes over the stream of |old|, and serves its subtree too. This host stops forwarding. */
static struct mcast *resume_from_peer(struct node *node, struct mcast *old, uint64_t peer)
{
    old->peer = peer;
    old->next = 0;
    mcast_stop_forwarding(node, old);
    return old;
}

static bool was_finished(const struct node *node, const struct frame *frame)
{
    ARRAY_EACH(done, node->mcasts_done, MCASTS_DONE) {
        if (done->source == frame->source && done->number == frame->sequence)
            return true;
    }
    return false;
}

/* Handles the first frame of a stream. Returns NULL to drop it. */
static struct mcast *begin_incoming(struct node *node, uint64_t peer, const struct frame *frame,
                                    struct slice *rest, uint64_t *resumed)
{
    const struct host *host = host_by_tid(&node->hosts, frame->source);
    struct mcast *old = map_get2(&node->mcasts_in, frame->source, frame->sequence);
    bool has_from_source = old && old->peer == old->source_epoch && peer != old->peer;
    if (has_from_source || was_finished(node, frame)) { /* a duplicate */
        node->counters.frames_dropped++;
        mcast_refuse(node, peer, frame);
        return NULL;
    }
    struct mcast *mcast = read_list(node, frame, rest, resumed);

    if (!mcast) {
        node->counters.peer_malformed++;
        return NULL;
    }
    if (old || *resumed) { /* resumed but unknown: it has finished here */
        mcast_destroy(node, mcast);
        return old ? resume_from_peer(node, old, peer) : NULL;
    }
    mcast->peer = peer;
    mcast->source_epoch = host ? host->info.epoch : 0;
    refuse_unknown(node, mcast, frame);
    if (mcast_plan_incoming(node, mcast) == 0 &&
        map_put2(&node->mcasts_in, frame->source, frame->sequence, mcast) == 0)
        return mcast;
    mcast_destroy(node, mcast);
    node_fatal(node, "no memory for a multicast");
    return NULL;
}

static struct mcast *find_incoming(struct node *node, uint64_t peer, const struct frame *frame)
{
    struct mcast *mcast = map_get2(&node->mcasts_in, frame->source, frame->sequence);
    if (frame->kind != FRAME_MCAST && frame->kind != FRAME_ABORT)
        node->counters.peer_malformed++;
    else if (!mcast || mcast->peer != peer) /* finished, or resumed by another host */
        node->counters.frames_dropped++;
    else
        return mcast;
    return NULL;
}

void mcast_from_peer(struct node *node, uint64_t peer, const struct frame *frame,
                     struct credit *credit)
{
    struct slice rest = frame->body;
    uint64_t resumed = 0;
    bool is_first = frame->kind == FRAME_MCAST && (frame->flags & FRAME_FIRST);
    struct mcast *mcast = is_first ? begin_incoming(node, peer, frame, &rest, &resumed)
                                   : find_incoming(node, peer, frame);
    if (!mcast) {
        credit_drop(node, credit);
        return;
    }
    uint64_t index = mcast->next++;
    if (resumed) {
        mcast->next = resumed;
        credit_drop(node, credit);
    } else if (index != mcast->seen || mcast->is_whole) {
        node->counters.frames_dropped++; /* a duplicate */
        credit_drop(node, credit);
    } else {
        handle_fragment(node, mcast, frame, rest, credit);
    }
    mcast_settle(node, mcast);
}

void mcasts_fini(struct node *node)
{
    MAP_EACH_BACKWARDS(struct mcast, mcast, &node->mcasts_in)
        mcast_destroy(node, mcast);
    map_fini(&node->mcasts_in);
    MAP_EACH_BACKWARDS(struct mcast, mcast, &node->mcasts_out)
        mcast_destroy(node, mcast);
    map_fini(&node->mcasts_out);
}
