/* SPDX-License-Identifier: BSD-3-Clause */
/* An unused link becomes dormant: its keys, windows and buffers are freed, and only counters,
 * offsets and the address remain. The next send starts a handshake and continues from them.
 *
 * Each side becomes dormant on its own, without a message. A sender stops using its keys
 * LINK_STALE_NS after the last packet it received. That is before the peer can have dropped them,
 * at LINK_DORMANT_NS.
 *
 * After LINK_TIDY_NS the link ends drained flows and sends deferred credit, which costs a packet or
 * two, once. */
#include "link/link.h"

#include "base/mem.h"

struct dormant {
    struct lasting lasting;
    uint64_t next_number, next_heard; /* of packets */
    uint64_t control_end, control_limit, control_in_end, control_in_limit;
    uint64_t quota_limit, quota_sequence;
};

/* Rounded up to a quarter of a second, so that a daemon wakes once for many idle links. */
static uint64_t used_ns(const struct live *live)
{
    return MAX_OF(live->received_ns, live->sent_ns) | ((UINT64_C(1) << 28) - 1);
}

/* True if nothing is in flight in either direction and all received data was consumed. */
static bool may_go_dormant(struct link *link)
{
    const struct live *live = link->live;
    return !live->calling && live->out_bytes == 0 && live->held_bytes == 0 &&
           live->loss.in_flight_count == 0 && live->outflows.count == 0 &&
           live->inflows.count == 0 && live->acks.due_ns == UINT64_MAX && !link_is_checking(live) &&
           !live->quota.is_holding && live->quota.wanted == 0 && !live->credit.has_more &&
           !link_has_pending(link);
}

static bool may_tidy(const struct live *live)
{
    return live->current && !live->is_tidy && live->loss.in_flight_count == 0 &&
           live->outflows.count + live->inflows.count > 0;
}

uint64_t link_dormant_deadline_ns(struct link *link)
{
    const struct live *live = link->live;
    if (may_tidy(live))
        return used_ns(live) + LINK_TIDY_NS;
    return may_go_dormant(link) ? used_ns(live) + LINK_DORMANT_NS : UINT64_MAX;
}

static void dormant_fill(struct dormant *dormant, struct live *live)
{
    *dormant = (struct dormant){.lasting = live->lasting,
                                .next_number = loss_next_number(&live->loss),
                                .next_heard = live->replay.next,
                                .control_end = live->control.end,
                                .control_limit = live->control.limit,
                                .control_in_end = live->control_in.delivered,
                                .control_in_limit = live->control_in.limit,
                                .quota_limit = live->quota.limit,
                                .quota_sequence = live->quota.sequence};
    ranges_init(&live->inflows_ended); /* ownership has moved */
}

void link_dormant_restore(struct link *link)
{
    struct dormant *dormant = link->dormant;
    struct live *live = link->live;
    live->lasting = dormant->lasting;
    loss_resume(&live->loss, dormant->next_number);
    replay_resume(&live->replay, dormant->next_heard);
    (link_is_carried(link) ? congestion_init_carried : congestion_init)(&live->congestion,
                                                                        live->mtu.current);
    outlane_resume(&live->control, dormant->control_end, dormant->control_limit);
    inlane_resume(&live->control_in, dormant->control_in_end, dormant->control_in_limit);
    /* The peer still has the old quota: send a GRANT if it has changed. */
    live->grant_now = live->quota.limit != dormant->quota_limit;
    live->quota.sequence = dormant->quota_sequence + live->grant_now;
    mem_free(dormant);
    link->dormant = NULL;
}

void link_dormant_fini(struct link *link)
{
    if (!link->dormant)
        return;
    ranges_fini(&link->dormant->lasting.inflows_ended);
    mem_free(link->dormant);
    link->dormant = NULL;
}

static void link_go_dormant(struct link *link, uint64_t now_ns)
{
    struct dormant *dormant = mem_alloc(sizeof(*dormant));
    if (!dormant) {
        link->live->sent_ns = now_ns; /* retry later */
        return;
    }
    dormant_fill(dormant, link->live);
    link_live_destroy(link);
    link->dormant = dormant;
    credit_run(&link->mesh->credit, now_ns);
}

/* Ends drained flows and sends deferred credit. */
static void link_tidy(struct link *link, uint64_t now_ns)
{
    struct live *live = link->live;
    live->is_tidy = true;
    list_splice_back(&live->notices, &live->lazy_notices);
    link_flows_retire(link, (unsigned)live->outflows.count, now_ns);
}

bool link_dormant_expire(struct link *link, uint64_t now_ns)
{
    if (now_ns < link_dormant_deadline_ns(link))
        return false;
    if (may_tidy(link->live)) {
        link_tidy(link, now_ns);
        return false;
    }
    link_go_dormant(link, now_ns);
    return link->live == NULL;
}

bool link_is_stale(const struct link *link, uint64_t now_ns)
{
    const struct live *live = link->live;
    return live->loss.in_flight_count == 0 && now_ns > live->received_ns + LINK_STALE_NS;
}
