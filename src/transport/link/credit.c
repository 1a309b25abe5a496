/* SPDX-License-Identifier: BSD-3-Clause */
/* Divides the socket's receive buffer among the peers.
 *
 * Charges follow Linux's accounting against SO_RCVBUF (skb->truesize, net/core/skbuff.c). A small
 * datagram takes a block of 512 or 1024 bytes plus a struct sk_buff, an Ethernet frame a 2 KiB
 * block, and a large datagram up to twice its bytes. The budget is three quarters of the buffer,
 * because the kernel releases memory in steps of up to a quarter (udp_rmem_release), and because
 * ACKs and handshakes need no credit. */
#include "link/credit.h"

#define QUANTUM_NS UINT64_C(5000000)      /* a turn while others wait */
#define IDLE_NS UINT64_C(20000000)        /* an unused grant is then revoked */
#define RETURN_NS_MAX UINT64_C(200000000) /* longest wait for the ACK of a revocation */

static const struct {
    size_t bytes;
    uint64_t charge;
} charge_steps[] = {{CREDIT_FLOOR_BYTES, CREDIT_FLOOR}, {512, 1280}, {1536, 2560}};

enum { LARGE_FACTOR = 2, LARGE_EXTRA = 768 };

uint64_t credit_charge(size_t datagram_bytes)
{
    for (size_t i = 0; i < ARRAY_LEN(charge_steps); i++) {
        if (datagram_bytes <= charge_steps[i].bytes)
            return charge_steps[i].charge;
    }
    return (uint64_t)LARGE_FACTOR * datagram_bytes + LARGE_EXTRA;
}

size_t credit_room(uint64_t charge)
{
    size_t last = ARRAY_LEN(charge_steps) - 1;
    if (charge >= credit_charge(charge_steps[last].bytes + 1))
        return (size_t)MIN_OF((charge - LARGE_EXTRA) / LARGE_FACTOR, (uint64_t)SIZE_MAX);
    for (size_t i = last + 1; i-- > 0;) {
        if (charge >= charge_steps[i].charge)
            return charge_steps[i].bytes;
    }
    return 0;
}

void credit_drain(struct credit_drain *drain, uint64_t limit, uint64_t now_ns)
{
    const uint64_t ns = MIN_OF(now_ns - drain->at_ns, CREDIT_DRAIN_NS);
    const uint64_t read = MIN_OF(limit, (uint64_t)UINT32_MAX) * ns / CREDIT_DRAIN_NS;
    if (read == 0)
        return;
    drain->charge -= MIN_OF(drain->charge, read);
    drain->at_ns = now_ns;
}

void credit_init(struct credit *credit, size_t receive_buffer_bytes)
{
    uint64_t buffer = MAX_OF((uint64_t)receive_buffer_bytes, (uint64_t)CREDIT_BUDGET_MIN);
    *credit = (struct credit){.budget = buffer - buffer / 4};
    list_init(&credit->waiting);
    list_init(&credit->holding);
    list_init(&credit->changed);
    list_init(&credit->returns);
    credit->standing = credit->budget;
    (void)credit_set_peers(credit, 1);
}

/* Rounded to steps, so that adding or removing a peer seldom changes every quota. */
static uint64_t standing_of(uint64_t budget, size_t count)
{
    if (count <= 1)
        return budget;
    uint64_t quota = budget / 2 / count;
    if (quota < 4096) {
        /* Such a quota only serves small datagrams, so it may use the whole budget. */
        quota = budget / count;
        return quota >= 2560 ? 2560 : quota >= 1280 ? 1280 : CREDIT_FLOOR;
    }
    uint64_t standing = 4096;
    while (standing * 2 <= quota)
        standing *= 2;
    return standing;
}

bool credit_set_peers(struct credit *credit, size_t count)
{
    uint64_t before = credit->standing;
    credit->standing = standing_of(credit->budget, count);
    uint64_t given = credit->standing * MAX_OF(count, (size_t)1);
    uint64_t pool = given < credit->budget ? credit->budget - given : 0;
    /* Very many peers do not all send at once: keep a pool for those that do. */
    if (count > 1)
        pool = MAX_OF(pool, credit->budget / 4);
    credit->available += (int64_t)pool - (int64_t)credit->pool;
    credit->pool = pool;
    return credit->standing != before;
}

void credit_quota_init(struct credit_quota *quota, const struct credit *credit)
{
    *quota = (struct credit_quota){.limit = credit->standing, .sequence = 1};
    list_init(&quota->node);
    list_init(&quota->changed);
    list_init(&quota->returns);
}

static void quota_tell(struct credit *credit, struct credit_quota *quota)
{
    uint64_t limit = credit->standing + quota->granted;
    if (limit == quota->limit)
        return;
    quota->limit = limit;
    quota->sequence++;
    list_move_back(&credit->changed, &quota->changed);
}

void credit_quota_refresh(struct credit *credit, struct credit_quota *quota)
{
    quota_tell(credit, quota);
}

static void quota_returned(struct credit *credit, struct credit_quota *quota)
{
    if (quota->returning == 0)
        return;
    credit->available += (int64_t)quota->returning;
    quota->returning = 0;
    list_remove(&quota->returns);
}

void credit_quota_fini(struct credit *credit, struct credit_quota *quota)
{
    quota_returned(credit, quota);
    credit->available += (int64_t)quota->granted;
    quota->granted = 0;
    list_remove(&quota->node);
    list_remove(&quota->changed);
}

/* Reduces the grant to |keep|. The difference is free once the peer acknowledges it. */
static void quota_reduce(struct credit *credit, struct credit_quota *quota, uint64_t keep,
                         uint64_t now_ns)
{
    if (quota->granted <= keep)
        return;
    list_move_back(&credit->returns, &quota->returns);
    quota->returning += quota->granted - keep;
    quota->granted = keep;
    quota_tell(credit, quota);
    quota->returning_sequence = quota->sequence;
    quota->returning_ns = now_ns;
    if (keep == 0) {
        list_remove(&quota->node);
        quota->is_holding = false;
    }
}

static void quota_give(struct credit *credit, struct credit_quota *quota, uint64_t amount,
                       uint64_t now_ns)
{
    credit->available -= (int64_t)amount;
    quota->granted += amount;
    if (!quota->is_holding) {
        list_move_back(&credit->holding, &quota->node);
        quota->is_holding = true;
        quota->used_ns = now_ns;
    }
    quota->since_ns = now_ns;
    quota_tell(credit, quota);
}

void credit_want(struct credit *credit, struct credit_quota *quota, uint64_t amount,
                 uint64_t now_ns)
{
    quota->wanted = amount > credit->standing ? amount - credit->standing : 0;
    if (quota->wanted == 0) {
        if (quota->is_holding)
            quota_reduce(credit, quota, 0, now_ns);
        else
            list_remove(&quota->node);
        return;
    }
    if (!quota->is_holding && list_is_empty(&quota->node) && credit->pool > 0)
        list_push_back(&credit->waiting, &quota->node);
}

void credit_used(struct credit_quota *quota, uint64_t now_ns)
{
    quota->used_ns = now_ns;
}

void credit_confirmed(struct credit *credit, struct credit_quota *quota, uint64_t sequence,
                      uint64_t now_ns)
{
    if (quota->returning && sequence >= quota->returning_sequence) {
        quota_returned(credit, quota);
        credit_run(credit, now_ns);
    }
}

/* The fair grant for each holding or waiting peer; 0 if it is so small that they take turns. */
static uint64_t credit_fair(const struct credit *credit)
{
    size_t count = list_length(&credit->holding) + list_length(&credit->waiting);
    uint64_t fair = count ? credit->pool / count : credit->pool;
    return fair >= CREDIT_GRANT_MIN ? fair : 0;
}

/* The first data arrives a round trip after the grant, and further windows a round trip apart. */
static uint64_t idle_at_ns(const struct credit_quota *quota)
{
    return quota->used_ns + IDLE_NS + 2 * quota->rtt_ns;
}

static void credit_take_back(struct credit *credit, uint64_t fair, uint64_t now_ns)
{
    LIST_EACH_ENTRY(struct credit_quota, quota, &credit->holding, node) {
        if (now_ns >= idle_at_ns(quota)) {
            quota->wanted = 0;
            quota_reduce(credit, quota, 0, now_ns);
            continue;
        }
        if (list_is_empty(&credit->waiting) || quota->granted <= fair ||
            now_ns - quota->since_ns < QUANTUM_NS)
            continue;
        quota_reduce(credit, quota, fair, now_ns);
        if (quota->used_ns <= quota->since_ns)
            quota->wanted = 0; /* it did not use its turn */
        if (!quota->is_holding && quota->wanted)
            list_push_back(&credit->waiting, &quota->node);
    }
}

static void credit_hand_out(struct credit *credit, uint64_t fair, uint64_t now_ns)
{
    uint64_t most = MAX_OF(fair, (uint64_t)CREDIT_GRANT_MIN);
    while (!list_is_empty(&credit->waiting) && credit->available > 0) {
        struct credit_quota *quota = LIST_FIRST_ENTRY(struct credit_quota, &credit->waiting, node);
        uint64_t amount = MIN_OF(MAX_OF(quota->wanted, (uint64_t)CREDIT_GRANT_MIN), most);
        amount = MIN_OF(amount, credit->pool);
        if ((int64_t)amount > credit->available)
            return;
        quota_give(credit, quota, amount, now_ns);
    }
    /* No peer waits: give the remainder to holders that requested more. */
    LIST_EACH_ENTRY(struct credit_quota, quota, &credit->holding, node) {
        if (credit->available < CREDIT_GRANT_MIN)
            return;
        if (quota->wanted >= quota->granted + CREDIT_GRANT_MIN)
            quota_give(credit, quota,
                       MIN_OF(quota->wanted - quota->granted, (uint64_t)credit->available), now_ns);
    }
}

/* Frees revoked credit that was never acknowledged: by now the packets have arrived or are lost. */
static void credit_expire_returns(struct credit *credit, uint64_t now_ns)
{
    LIST_EACH_ENTRY(struct credit_quota, quota, &credit->returns, returns) {
        if (now_ns - quota->returning_ns < RETURN_NS_MAX)
            return;
        quota_returned(credit, quota);
    }
}

void credit_run(struct credit *credit, uint64_t now_ns)
{
    credit_expire_returns(credit, now_ns);
    uint64_t fair = credit_fair(credit);
    credit_take_back(credit, fair, now_ns);
    credit_hand_out(credit, fair, now_ns);
}

uint64_t credit_deadline_ns(const struct credit *credit)
{
    uint64_t deadline_ns = UINT64_MAX;
    bool others_wait = !list_is_empty(&credit->waiting);
    uint64_t fair = credit_fair(credit);
    if (!list_is_empty(&credit->returns)) {
        const struct list *oldest = credit->returns.next;
        deadline_ns = LIST_ENTRY(oldest, struct credit_quota, returns)->returning_ns +
                      RETURN_NS_MAX;
    }
    for (const struct list *node = credit->holding.next; node != &credit->holding;
         node = node->next) {
        const struct credit_quota *quota = LIST_ENTRY(node, struct credit_quota, node);
        deadline_ns = MIN_OF(deadline_ns, idle_at_ns(quota));
        if (others_wait && quota->granted > fair)
            deadline_ns = MIN_OF(deadline_ns, quota->since_ns + QUANTUM_NS);
    }
    return deadline_ns;
}

struct credit_quota *credit_next_changed(struct credit *credit)
{
    struct list *node = list_first(&credit->changed);
    if (!node)
        return NULL;
    list_remove(node);
    return LIST_ENTRY(node, struct credit_quota, changed);
}
