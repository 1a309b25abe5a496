/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends a multicast to other hosts, tracks confirmations, and replaces failed forwarders. */
#include "base/mem.h"
#include "base/each.h"
#include "core/messages/flow.h"
#include "core/messages/mcast_chain.h"
#include "core/messages/mcast_tree.h"

enum { MCAST_HAS = 0, MCAST_ALONE = 1, MCAST_REFUSED = 2 }; /* DM_MCAST.what */

static bool is_own(const struct mcast *mcast)
{
    return mcast->peer == 0;
}

/* Checks the table and the peers, because a removed host may still have a link. */
static bool can_reach(const struct node *node, uint64_t epoch)
{
    return host_by_epoch(&node->hosts, epoch) && peer_find(node, epoch);
}

/* ---- planning ---- */

/* The other hosts of the list that can be reached. 0, -1 without memory. */
static int find_hosts(struct node *node, struct mcast *mcast)
{
    struct map seen = {0};
    size_t capacity = 0;
    int status = 0;
    for (size_t i = 0; i < mcast->count && status == 0; i++) {
        const struct host *host = host_by_tid(&node->hosts, mcast->entries[i].tid);
        if (!host || node_is_own_tid(node, mcast->entries[i].tid) ||
            map_get(&seen, host->info.epoch) || !peer_find(node, host->info.epoch))
            continue;
        status = map_put(&seen, host->info.epoch, mcast);
        if (status == 0)
            status = MEM_GROW(&mcast->hosts, &capacity, mcast->host_count + 1);
        if (status == 0) {
            mcast->hosts[mcast->host_count] = (struct mcast_host){
                .number = host->info.number, .epoch = host->info.epoch,
                .parent = mcast->host_count};
            mcast->host_count++;
        }
    }
    map_fini(&seen);
    return status;
}

static bool is_slow(const struct node *node, const struct mcast_host *host)
{
    const struct peer *peer = peer_find(node, host->epoch);
    return peer && peer->direct_until_ns > node->now_ns;
}

size_t mcast_default_width(size_t hosts)
{
    size_t width = MCAST_WIDTH;
    while (width * width < hosts)
        width++;
    return width;
}

/* Returns the number of chains or 0, and sets apart the hosts that would hold one up. */
static size_t count_chains(const struct node *node, struct mcast *mcast, uint64_t length,
                           size_t width)
{
    if (node->config.mcast_chains || length < CHAIN_BYTES_MIN)
        return node->config.mcast_chains;
    const struct chain_question question = {
        .length = length, .window_bytes = node->config.flow_window_bytes,
        .delay_ns_max = MCAST_STALL_NS / 3, .usual_copies = MIN_OF(width, mcast->host_count),
        .paths = mem_calloc(mcast->host_count, sizeof(struct chain_path)),
        .count = mcast->host_count};
    if (!question.paths)
        return 0;
    for (size_t i = 0; i < question.count; i++) {
        const struct peer *peer = peer_find(node, mcast->hosts[i].epoch);
        question.paths[i] =
            (struct chain_path){peer->bytes_per_s, peer->trip_ns, mcast->hosts[i].is_apart};
    }
    const size_t chains = chain_count(&question);
    for (size_t i = 0; chains && i < question.count; i++)
        mcast->hosts[i].is_apart = question.paths[i].is_apart;
    mem_free(question.paths);
    return chains;
}

/* Cuts the hosts into |width| consecutive groups. The first of each is its forwarder. */
static void choose_forwarders(struct mcast *mcast, size_t width)
{
    size_t fast = 0, at = 0, forwarder = 0, group = SIZE_MAX;
    for (size_t i = 0; i < mcast->host_count; i++) {
        if (!mcast->hosts[i].is_apart)
            fast++;
    }
    if (fast <= width)
        return;
    mcast->is_tree = true;
    for (size_t i = 0; i < mcast->host_count; i++) {
        struct mcast_host *host = &mcast->hosts[i];
        if (host->is_apart)
            continue;
        if (at * width / fast != group) {
            group = at * width / fast;
            forwarder = i;
        } else {
            host->parent = forwarder;
            mcast->hosts[forwarder].is_awaited = true;
        }
        at++;
    }
}

static const struct flow *flow_to(const struct node *node, const struct mcast *mcast,
                                  const struct mcast_host *host)
{
    return flow_find(node, host->epoch, mcast->source, tid_of_daemon(host->number));
}

int mcast_plan_own(struct node *node, struct mcast *mcast, uint64_t length)
{
    if (find_hosts(node, mcast) < 0)
        return -1;
    ARRAY_EACH(host, mcast->hosts, mcast->host_count) {
        const struct flow *flow = flow_to(node, mcast, host);
        host->is_apart = is_slow(node, host);
        host->queued_until = flow ? flow->acked_bytes + flow_unacked(flow) : 0;
    }
    const size_t width = node->config.mcast_width ? node->config.mcast_width
                                                  : mcast_default_width(mcast->host_count);
    const size_t chains = count_chains(node, mcast, length, width);
    mcast->is_chain = chains > 0;
    choose_forwarders(mcast, chains ? chains : width);
    return 0;
}

int mcast_plan_incoming(struct node *node, struct mcast *mcast)
{
    if (find_hosts(node, mcast) < 0)
        return -1;
    mcast->is_tree = mcast->host_count > 0;
    for (size_t i = 0; i < mcast->host_count; i++) {
        struct mcast_host *host = &mcast->hosts[i];
        host->parent = mcast->is_chain ? 0 : i;
        host->is_awaited = host->parent == i;
        host->is_skipped =
            flow_is_over(node, host->epoch, mcast->source, tid_of_daemon(host->number));
    }
    return 0;
}

/* ---- sending ---- */

/* True if host |number| is hosts[host] or in its subtree. */
static bool is_for(const struct mcast *mcast, size_t host, uint32_t number)
{
    if (mcast->hosts[host].number == number)
        return true;
    for (size_t i = 0; mcast->hosts[host].is_awaited && i < mcast->host_count; i++) {
        if (mcast->hosts[i].number == number)
            return mcast->hosts[i].parent == host;
    }
    return false;
}

/* The body of a first frame: the list for |host|, then the bytes. |resumed| other than 0: the index
 * of the fragment that comes next. */
static struct slice body_for_host(const struct mcast *mcast, size_t host, uint64_t resumed,
                                  struct slice rest)
{
    struct wr wr = {0};
    uint32_t count = resumed ? 1 : 0;
    for (size_t i = 0; i < mcast->count; i++) {
        if (is_for(mcast, host, tid_host_number(mcast->entries[i].tid)))
            count++;
    }
    wr_u32(&wr, mcast->is_chain && mcast->hosts[host].is_awaited ? count | MCAST_CHAIN_BIT : count);
    if (resumed) {
        wr_u32(&wr, 0);
        wr_u64(&wr, resumed);
    }
    ARRAY_EACH(entry, mcast->entries, mcast->count) {
        if (!is_for(mcast, host, tid_host_number(entry->tid)))
            continue;
        wr_u32(&wr, entry->tid);
        wr_u64(&wr, entry->sequence);
    }
    wr_bytes(&wr, rest.data, rest.length);
    return node_take_bytes(&wr);
}

static void send_to_host(struct node *node, const struct mcast *mcast, const struct frame *frame,
                         uint64_t resumed, struct slice rest, size_t to, struct credit *shared)
{
    const struct mcast_host *host = &mcast->hosts[to];
    bool is_first = frame->flags & FRAME_FIRST;
    struct frame copy = {.kind = frame->kind,
                         .flags = frame->flags,
                         .source = mcast->source,
                         .destination = tid_of_daemon(host->number) | (mcast->is_fence ? 1 : 0),
                         .sequence = mcast->number,
                         .by_pair = frame->by_pair,
                         .is_lent = frame->is_lent && !is_first};
    if (!can_reach(node, host->epoch))
        return;
    copy.body = is_first ? body_for_host(mcast, to, resumed, rest) : slice_hold(rest);
    if (is_first && !copy.body.buf)
        node_fatal(node, "no memory for a multicast");
    else
        flow_send(node, host->epoch, &copy, is_first ? NULL : shared);
    frame_drop(&copy);
}

void mcast_forward(struct node *node, struct mcast *mcast, const struct frame *frame,
                   struct slice rest, struct credit *shared)
{
    for (size_t i = 0; i < mcast->host_count; i++) {
        struct mcast_host *host = &mcast->hosts[i];
        if (host->parent != i || host->is_skipped)
            continue;
        host->since_ns = node->now_ns;
        send_to_host(node, mcast, frame, 0, rest, i, shared);
    }
}

/* ---- keeping ---- */

/* The number of fragments that this host and all awaited hosts have. */
static uint64_t confirmed_by_all(const struct mcast *mcast)
{
    uint64_t least = mcast->seen;
    ARRAY_EACH(other, mcast->hosts, mcast->host_count) {
        if (other->is_awaited)
            least = MIN_OF(least, other->confirmed);
    }
    return least;
}

static bool is_awaiting(const struct mcast *mcast)
{
    for (size_t i = 0; i < mcast->host_count; i++) {
        if (mcast->hosts[i].is_awaited)
            return true;
    }
    return false;
}

void mcast_keep(struct node *node, struct mcast *mcast, const struct frame *frame,
                struct slice rest, struct credit *credit)
{
    if (!is_awaiting(mcast)) {
        mcast->kept_from = mcast->seen + 1;
        credit_drop(node, credit);
        return;
    }
    if (MEM_GROW_QUEUE(&mcast->kept, &mcast->kept_capacity, &mcast->kept_first,
                       &mcast->kept_count) < 0) {
        credit_drop(node, credit);
        node_fatal(node, "no memory for a multicast");
        return;
    }
    struct mcast_kept *kept = &mcast->kept[mcast->kept_count++];
    *kept = (struct mcast_kept){.credit = credit};
    if (!is_own(mcast))
        return;
    kept->frame = (struct frame){.kind = frame->kind, .flags = frame->flags,
                                 .by_pair = frame->by_pair, .is_lent = frame->is_lent,
                                 .body = slice_hold(rest)};
}

static const struct frame *kept_frame(const struct mcast *mcast, uint64_t index)
{
    return &mcast->kept[mcast->kept_first + (index - mcast->kept_from)].frame;
}

static void kept_drop(struct node *node, struct mcast_kept *kept)
{
    frame_drop(&kept->frame);
    credit_drop(node, kept->credit);
}

static void kept_trim(struct node *node, struct mcast *mcast)
{
    uint64_t until = confirmed_by_all(mcast);
    for (; mcast->kept_first < mcast->kept_count && mcast->kept_from < until; mcast->kept_from++)
        kept_drop(node, &mcast->kept[mcast->kept_first++]);
}

void mcast_destroy(struct node *node, struct mcast *mcast)
{
    for (size_t i = mcast->kept_first; i < mcast->kept_count; i++)
        kept_drop(node, &mcast->kept[i]);
    list_remove(&mcast->link);
    mem_free(mcast->kept);
    mem_free(mcast->hosts);
    mem_free(mcast->entries);
    mem_free(mcast);
}

/* ---- confirming ---- */

static void send_status(struct node *node, uint64_t peer, const struct mcast *mcast, uint8_t what,
                        uint64_t count)
{
    struct message message = {.type = DM_MCAST,
                              .dm_mcast = {.source = mcast->source, .number = mcast->number,
                                           .what = what, .count = count}};
    if (can_reach(node, peer))
        node_send(node, peer, &message);
}

/* Confirms to the sending daemon, unless that is the source and this host forwards nothing. In a
 * chain the hosts before this one return credit only after a confirmation, so a confirmation cannot
 * wait for MCAST_CONFIRM_BYTES. */
static void confirm_fragments(struct node *node, struct mcast *mcast)
{
    if (is_own(mcast) || (mcast->peer == mcast->source_epoch && !mcast->is_tree))
        return;
    uint64_t count = confirmed_by_all(mcast);
    const bool is_due = mcast->is_chain || mcast->unconfirmed_bytes >= MCAST_CONFIRM_BYTES ||
                        (mcast->is_whole && count == mcast->seen);
    if (count <= mcast->reported || !is_due)
        return;
    mcast->reported = count;
    mcast->unconfirmed_bytes = 0;
    send_status(node, mcast->peer, mcast, MCAST_HAS, count);
}

static void arm_timer(struct node *node)
{
    if (!timer_is_set(&node->mcast_timer) &&
        timer_set(node, &node->mcast_timer, node->now_ns + MCAST_STALL_NS / 2) < 0)
        node_fatal(node, "no memory for a timer");
}

void mcast_settle(struct node *node, struct mcast *mcast)
{
    kept_trim(node, mcast);
    confirm_fragments(node, mcast);
    if (mcast->is_tree)
        arm_timer(node);
    if (!mcast->is_whole || confirmed_by_all(mcast) < mcast->seen)
        return;
    if (!is_own(mcast)) {
        node->mcasts_done[node->mcasts_done_next++ % MCASTS_DONE] =
            (struct mcast_name){mcast->source, mcast->number};
        map_remove2(&node->mcasts_in, mcast->source, mcast->number);
    } else if (mcast->is_tree)
        map_remove2(&node->mcasts_out, mcast->source, mcast->number);
    mcast_destroy(node, mcast);
}

void mcast_stop_forwarding(struct node *node, struct mcast *mcast)
{
    for (size_t i = 0; i < mcast->host_count; i++)
        mcast->hosts[i].is_awaited = false;
    mcast->host_count = 0;
    mcast->reported = UINT64_MAX;
    kept_trim(node, mcast);
}

void mcast_refuse(struct node *node, uint64_t peer, const struct frame *frame)
{
    struct mcast mcast = {.source = frame->source, .number = frame->sequence};
    send_status(node, peer, &mcast, MCAST_REFUSED, 0);
}

/* ---- replacing a forwarder ---- */

/* Resends the fragments from index |from| to hosts[to]. */
static void send_kept(struct node *node, struct mcast *mcast, size_t to, uint64_t from)
{
    /* While more is to come, the stream must begin again even if nothing is missing. */
    if (from > 0 && (from < mcast->seen || !mcast->is_whole)) {
        struct frame first = {.kind = FRAME_MCAST, .flags = FRAME_FIRST};
        send_to_host(node, mcast, &first, from, (struct slice){0}, to, NULL);
    }
    for (uint64_t i = MAX_OF(from, mcast->kept_from); i < mcast->seen; i++) {
        const struct frame *frame = kept_frame(mcast, i);
        send_to_host(node, mcast, frame, 0, frame->body, to, NULL);
    }
}

/* Sends directly to the subtree of |forwarder| from now on. */
static void take_over(struct node *node, struct mcast *mcast, size_t forwarder)
{
    mcast->hosts[forwarder].is_awaited = false;
    for (size_t i = 0; i < mcast->host_count; i++) {
        if (i == forwarder || mcast->hosts[i].parent != forwarder)
            continue;
        mcast->hosts[i].parent = i;
        send_kept(node, mcast, i, mcast->hosts[forwarder].confirmed);
    }
}

static void dismiss_forwarder(struct node *node, struct mcast *mcast, size_t forwarder)
{
    send_status(node, mcast->hosts[forwarder].epoch, mcast, MCAST_ALONE, 0);
    take_over(node, mcast, forwarder);
}

static void mark_slow(struct node *node, const struct mcast *mcast, size_t forwarder)
{
    ARRAY_EACH(host, mcast->hosts, mcast->host_count) {
        struct peer *peer = host->parent == forwarder ? peer_find(node, host->epoch) : NULL;
        if (peer)
            peer->direct_until_ns = node->now_ns + MCAST_SLOW_NS;
    }
}

/* A host confirms a few bytes only when more follow, so it gets more time then. */
static uint64_t patience_ns(const struct mcast *mcast, const struct mcast_host *host)
{
    uint64_t bytes = 0;
    for (uint64_t i = host->confirmed; i < mcast->seen && bytes < 2 * MCAST_CONFIRM_BYTES; i++)
        bytes += kept_frame(mcast, i)->body.length;
    bool is_due = mcast->is_whole || bytes >= 2 * MCAST_CONFIRM_BYTES;
    return is_due ? MCAST_STALL_NS : MCAST_IDLE_NS;
}

/* On a slow link a multicast may wait for seconds behind earlier ones. It has not stalled as long
 * as their bytes are being acknowledged. */
static void follow_queue(const struct node *node, const struct mcast *mcast,
                         struct mcast_host *host)
{
    const struct flow *flow = host->queued_until ? flow_to(node, mcast, host) : NULL;
    if (flow)
        host->since_ns = MAX_OF(host->since_ns, flow->acked_ns);
    if (!flow || flow->acked_bytes >= host->queued_until)
        host->queued_until = 0;
}

static void stalls_find(struct node *node, struct mcast *mcast)
{
    for (size_t i = 0; i < mcast->host_count; i++) {
        struct mcast_host *host = &mcast->hosts[i];
        follow_queue(node, mcast, host);
        if (!host->is_awaited || host->confirmed == mcast->seen ||
            node->now_ns < host->since_ns + patience_ns(mcast, host))
            continue;
        node_log(node, LOG_LEVEL_INFO, "multicast %llu of t%x: host %u does not forward it",
                 (unsigned long long)mcast->number, (unsigned)mcast->source, host->number);
        mark_slow(node, mcast, i);
        dismiss_forwarder(node, mcast, i);
    }
}

/* True if a forwarder has seen no progress for so long that the source must have replaced it. The
 * source's MCAST_ALONE may have overtaken the first fragment. */
static bool is_stuck(const struct node *node, const struct mcast *mcast)
{
    uint64_t since_ns = 0;
    for (size_t i = 0; i < mcast->host_count; i++)
        since_ns = MAX_OF(since_ns, mcast->hosts[i].since_ns);
    return mcast->host_count && node->now_ns >= since_ns + MCAST_STUCK_NS;
}

void mcast_timer(struct node *node, struct timer *timer)
{
    MAP_EACH_BACKWARDS(struct mcast, mcast, &node->mcasts_out) {
        stalls_find(node, mcast);
        mcast_settle(node, mcast);
    }
    MAP_EACH_BACKWARDS(struct mcast, mcast, &node->mcasts_in) {
        if (!mcast->is_tree)
            continue;
        if (is_stuck(node, mcast))
            mcast_stop_forwarding(node, mcast);
        mcast_settle(node, mcast);
    }
}

/* ---- messages and removals of peers ---- */

static struct mcast_host *awaited_find(struct mcast *mcast, uint64_t epoch)
{
    ARRAY_EACH(host, mcast->hosts, mcast->host_count) {
        if (host->epoch == epoch && host->is_awaited)
            return host;
    }
    return NULL;
}

/* A forwarder goes on without |host|. In a chain the later hosts depend on |host|, and the
 * forwarder has not kept the fragments for them. So it refuses, and the source sends to them. */
static void do_without(struct node *node, struct mcast *mcast, struct mcast_host *host)
{
    host->is_awaited = false;
    if (!mcast->is_chain || mcast->host_count == 1)
        return;
    send_status(node, mcast->peer, mcast, MCAST_REFUSED, 0);
    mcast_stop_forwarding(node, mcast);
}

void mcast_message(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_mcast *status = &message->dm_mcast;
    struct mcast *mcast = node_is_own_tid(node, status->source)
                              ? map_get2(&node->mcasts_out, status->source, status->number)
                              : map_get2(&node->mcasts_in, status->source, status->number);
    if (!mcast)
        return; /* already finished */
    struct mcast_host *host = awaited_find(mcast, peer);
    if (status->what == MCAST_ALONE && mcast->peer == peer) {
        mcast_stop_forwarding(node, mcast);
    } else if (status->what == MCAST_REFUSED && host && is_own(mcast)) {
        dismiss_forwarder(node, mcast, (size_t)(host - mcast->hosts));
    } else if (status->what == MCAST_REFUSED && host) {
        do_without(node, mcast, host);
    } else if (status->what == MCAST_HAS && host && status->count > host->confirmed &&
               status->count <= mcast->seen) {
        host->confirmed = status->count;
        host->since_ns = node->now_ns;
    } else {
        return;
    }
    mcast_settle(node, mcast);
}

static void incoming_forget_peer(struct node *node, struct mcast *mcast, uint64_t peer)
{
    if (mcast->source_epoch == peer) {
        map_remove2(&node->mcasts_in, mcast->source, mcast->number);
        mcast_destroy(node, mcast);
        return;
    }
    struct mcast_host *host = awaited_find(mcast, peer);
    if (!host)
        return;
    /* If the host is still in the table, only our link to it is gone, perhaps because this host is
     * deleted. Stop confirming; the source will then send to it directly. */
    if (host_by_epoch(&node->hosts, peer))
        mcast_stop_forwarding(node, mcast);
    else
        do_without(node, mcast, host);
    mcast_settle(node, mcast);
}

void mcasts_forget_peer(struct node *node, uint64_t peer)
{
    MAP_EACH_BACKWARDS(struct mcast, mcast, &node->mcasts_in)
        incoming_forget_peer(node, mcast, peer);
    MAP_EACH_BACKWARDS(struct mcast, mcast, &node->mcasts_out) {
        struct mcast_host *host = awaited_find(mcast, peer);
        if (host) {
            take_over(node, mcast, (size_t)(host - mcast->hosts));
            mcast_settle(node, mcast);
        }
    }
}
