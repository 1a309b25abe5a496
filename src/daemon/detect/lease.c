/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the recent configurations of voters and computes the lease. lease.h has the proof. */
#include "detect/lease.h"

#include "base/each.h"
#include "base/mem.h"
#include "detect/verdict.h"

#include <string.h>

const struct voters *voters_now(const struct detect *detect)
{
    return detect->voters_count ? &detect->voters[detect->voters_count - 1] : NULL;
}

static bool side_majority(const struct voters *voters, bool old,
                          bool (*counts)(const void *context, uint64_t id), const void *context)
{
    uint64_t whole = 0, part = 0;
    ARRAY_EACH(voter, voters->list, voters->count) {
        uint32_t weight = old ? voter->old_weight : voter->weight;
        whole += weight;
        if (weight && counts(context, voter->id))
            part += weight;
    }
    return whole == 0 ? old : part * 2 > whole;
}

bool voters_majority(const struct voters *voters,
                     bool (*counts)(const void *context, uint64_t id), const void *context)
{
    return side_majority(voters, false, counts, context) &&
           side_majority(voters, true, counts, context);
}

static bool is_self(const void *context, uint64_t id)
{
    const struct detect *detect = context;
    return id == detect->self;
}

bool voters_alone(const struct detect *detect)
{
    const struct voters *now = voters_now(detect);
    return now && voters_majority(now, is_self, detect);
}

bool voters_may_confirm(const struct detect *detect, uint64_t index)
{
    /* The requester has been behind since the first configuration that it does not know. */
    uint64_t behind_since_ns = UINT64_MAX;
    for (size_t i = detect->voters_count; i-- > 0 && detect->voters[i].index > index;)
        behind_since_ns = detect->voters[i].since_ns;
    return behind_since_ns == UINT64_MAX ||
           detect->now_ns - behind_since_ns <= duration(detect, TIME_STALE_VOTERS);
}

/* Counts the configurations that were replaced more than OLD_VOTERS ago. */
static size_t voters_outdated(const struct detect *detect)
{
    size_t first = 0;
    while (first + 1 < detect->voters_count &&
           detect->now_ns - detect->voters[first + 1].since_ns > duration(detect, TIME_OLD_VOTERS))
        first++;
    return first;
}

size_t voters_needed_from(const struct detect *detect, uint64_t index)
{
    size_t first = voters_outdated(detect), i = detect->voters_count;
    while (i-- > first) {
        if (detect->voters[i].index <= index)
            return i;
    }
    return first;
}

static bool is_same(const struct voters *voters, const struct detect_voter *list, size_t count,
                    uint64_t index)
{
    if (!voters || voters->index != index || voters->count != count)
        return false;
    for (size_t i = 0; i < count; i++) {
        if (voters->list[i].id != list[i].id || voters->list[i].weight != list[i].weight ||
            voters->list[i].old_weight != list[i].old_weight)
            return false;
    }
    return true;
}

static void members_weigh(struct detect *detect)
{
    const struct voters *now = voters_now(detect);
    MAP_EACH(struct member, member, &detect->members) {
        member->weight = member->old_weight = 0;
        for (size_t j = 0; now && j < now->count; j++) {
            if (now->list[j].id == member->id) {
                member->weight = now->list[j].weight;
                member->old_weight = now->list[j].old_weight;
            }
        }
    }
}

int voters_set(struct detect *detect, const struct detect_voter *list, size_t count,
               uint64_t index)
{
    CHECK(count <= DETECT_VOTERS_MAX);
    if (is_same(voters_now(detect), list, count, index)) {
        members_weigh(detect);
        return 0;
    }
    size_t first = voters_outdated(detect), kept = detect->voters_count - first;
    if (MEM_GROW(&detect->voters, &detect->voters_capacity, kept + 1))
        return -1;
    if (first)
        memmove(detect->voters, detect->voters + first, kept * sizeof(*detect->voters));
    struct voters *voters = &detect->voters[kept];
    *voters = (struct voters){.index = index, .since_ns = detect->now_ns, .count = count};
    if (count)
        memcpy(voters->list, list, count * sizeof(*list));
    detect->voters_count = kept + 1;
    members_weigh(detect);
    return 0;
}

/* ---- the lease ---- */

/* When each voter of |voters| last confirmed this member, in their order. */
struct grants {
    const struct voters *voters;
    uint64_t at_ns[DETECT_VOTERS_MAX];
    uint64_t since_ns;
};

static bool has_confirmed(const void *context, uint64_t id)
{
    const struct grants *grants = context;
    size_t at = 0;
    while (grants->voters->list[at].id != id)
        at++;
    return grants->at_ns[at] >= grants->since_ns;
}

static uint64_t lease_start(const struct detect *detect)
{
    struct grants grants = {.voters = voters_now(detect)};
    uint64_t best = 0;
    for (size_t i = 0; grants.voters && i < grants.voters->count; i++) {
        const struct member *member = member_find(detect, grants.voters->list[i].id);
        bool is_self = grants.voters->list[i].id == detect->self;
        grants.at_ns[i] = is_self ? UINT64_MAX : member ? member->granted_ns : 0;
    }
    for (size_t i = 0; grants.voters && i < grants.voters->count; i++) {
        grants.since_ns = grants.at_ns[i];
        if (grants.since_ns > best && grants.since_ns != UINT64_MAX &&
            voters_majority(grants.voters, has_confirmed, &grants))
            best = grants.since_ns;
    }
    return best;
}

/* After a long gap, links retry slowly and may need new keys. That takes seconds, however short
 * dead_after is. */
void lease_note_gap(struct detect *detect, uint64_t gap_ns)
{
    const uint64_t second_ns = 1000000000;
    if (gap_ns >= 60 * second_ns)
        detect->relinked_ns = detect->now_ns + 5 * second_ns;
}

bool lease_is_stale(const struct detect *detect)
{
    const uint64_t left_ns = duration(detect, TIME_LEASE) - duration(detect, TIME_IN_TOUCH);
    return detect->is_over || detect->now_ns < detect->relinked_ns ||
           (detect->is_confirmed && detect->lease_until_ns < detect->now_ns + left_ns);
}

void lease_expire(struct detect *detect)
{
    if (!detect->has_lease || detect->is_over || detect->now_ns < detect->lease_until_ns)
        return;
    detect->is_over = true;
    detect->is_confirmed = false;
    detect->has_loss_news = true;
}

/* Silence counts only while this member reached a majority. Otherwise it would remove all others as
 * soon as the network heals. */
static void silence_forgive(struct detect *detect, uint64_t gap_ns)
{
    MAP_EACH(struct member, member, &detect->members)
        member->heard_ns += MIN_OF(gap_ns, member_silence(detect, member));
    verdict_drop_all(detect);
}

static void lease_confirm(struct detect *detect, uint64_t until_ns)
{
    if (detect->is_over)
        lease_note_gap(detect, detect->now_ns - detect->lease_until_ns);
    if (lease_is_stale(detect) && until_ns > detect->lease_until_ns)
        silence_forgive(detect, detect->is_over ? UINT64_MAX : until_ns - detect->lease_until_ns);
    detect->has_lease = detect->is_confirmed = true;
    detect->is_over = false;
    detect->lease_until_ns = until_ns;
}

void lease_update(struct detect *detect)
{
    const uint64_t start = detect->lease_start_ns = lease_start(detect);
    if (!detect->me || !detect->voters_count)
        return;
    if (voters_alone(detect)) {
        lease_confirm(detect, UINT64_MAX);
        return;
    }
    /* A member that was a majority alone has confirmed itself until now. */
    if (!detect->has_lease)
        detect->lease_until_ns = detect->now_ns + duration(detect, TIME_FIRST_LEASE);
    else if (detect->lease_until_ns == UINT64_MAX)
        detect->lease_until_ns = detect->now_ns + duration(detect, TIME_LEASE);
    detect->has_lease = true;
    /* Confirmations may trickle in so slowly that the lease would be almost over. A member without
     * a lease then keeps asking. */
    const uint64_t enough_ns = detect->now_ns + duration(detect, TIME_URGENT);
    const uint64_t until_ns = start + duration(detect, TIME_LEASE);
    if (!start || (!detect->is_confirmed && until_ns < enough_ns))
        return;
    /* The first confirmed lease replaces FIRST_LEASE, even if it ends sooner. */
    lease_confirm(detect, detect->is_confirmed ? MAX_OF(detect->lease_until_ns, until_ns)
                                               : until_ns);
}

/* Why |voter| has not confirmed the current round; NULL if it has, or was not asked yet. */
static const char *why_unconfirmed(const struct detect *detect, const struct member *voter)
{
    if (!voter)
        return "has left the virtual machine";
    if (voter->is_dead)
        return "is dead";
    if (voter == detect->me || !detect->tries || voter->granted_ns >= detect->goal_ns)
        return NULL;
    if (voter->refused_ns >= detect->goal_ns)
        return "refuses: its list of hosts or voters differs from this host's";
    return "does not answer";
}

size_t detect_lease_causes(const struct detect *detect,
                           struct detect_cause causes[DETECT_CAUSES_MAX])
{
    const struct voters *now = voters_now(detect);
    size_t count = 0;
    if (detect->resumed_ns + duration(detect, TIME_URGENT) >= detect->lease_until_ns)
        causes[count++] =
            (struct detect_cause){detect->self, "was itself stopped, asleep or overloaded"};
    for (size_t i = 0; now && i < now->count; i++) {
        const char *reason = why_unconfirmed(detect, member_find(detect, now->list[i].id));
        if (reason)
            causes[count++] = (struct detect_cause){now->list[i].id, reason};
    }
    return count;
}
