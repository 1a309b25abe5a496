/* SPDX-License-Identifier: BSD-3-Clause */
/* Chooses the path to a peer. An address is validated by a challenge before use (RFC 9000 section
 * 8.2). The link follows a peer that moves, and searches when the current path seems dead.
 *
 * A carrier (link/contact.h) and a relay (link_relay.c) count as addresses. UDP is best, and a
 * relay worst. The link takes a worse path only if the peer keeps using one or the search finds
 * nothing else, and leaves it as soon as a better one works. */
#include "link/link.h"

#include "base/each.h"

#include <string.h>

enum { CHECK_SENT_MAX = 3, SEARCH_FIRST_TRIES = 16, MOVES_BURST = 3 };
#define CHECK_INTERVAL_MIN_NS UINT64_C(50000000)
#define FOLLOW_PATIENCE_MIN_NS UINT64_C(50000000)
#define FOLLOW_PATIENCE_MAX_NS UINT64_C(1000000000)
#define MOVE_INTERVAL_NS UINT64_C(500000000)
#define SEARCH_INTERVAL_NS UINT64_C(100000000)
#define SEARCH_LATER_INTERVAL_NS UINT64_C(500000000)
#define SEARCH_SILENT_INTERVAL_NS UINT64_C(5000000000)
#define SEARCH_RELAYS_AFTER_NS UINT64_C(250000000)
#define DIRECT_INTERVAL_NS UINT64_C(5000000000)

enum rank { RANK_UDP, RANK_CARRIER, RANK_RELAY };

static enum rank rank_of(const struct mesh_address *path)
{
    if (mesh_address_is_udp(path))
        return RANK_UDP;
    return mesh_address_is_carrier(path) ? RANK_CARRIER : RANK_RELAY;
}

static void candidate_add(const struct mesh_address **candidates, size_t *count,
                          const struct mesh_address *address)
{
    for (size_t i = 0; i < *count; i++) {
        if (mesh_address_is_same(candidates[i], address))
            return;
    }
    candidates[(*count)++] = address;
}

/* In this order: the current path if direct, the last UDP path, the configured addresses. The
 * carrier follows the first of them, so that many blocked addresses do not delay it. */
static size_t direct_candidates(const struct link *link, const struct mesh_address **candidates)
{
    const struct live *live = link->live;
    size_t count = 0;
    if (live->has_path && !mesh_address_is_via(&live->path))
        candidate_add(candidates, &count, &live->path);
    if (live->has_direct)
        candidate_add(candidates, &count, &live->direct);
    if (link->address_count && count == 0)
        candidate_add(candidates, &count, &link->addresses[0]);
    if (link_carrier(link))
        candidate_add(candidates, &count, &link_carrier_path);
    for (size_t i = 0; i < link->address_count; i++)
        candidate_add(candidates, &count, &link->addresses[i]);
    return count;
}

_Static_assert(LINK_CANDIDATES_MAX >= MESH_ADDRESSES_MAX + 3 + LINK_RELAYS_MAX,
               "path, direct, carrier, addresses, relays");

size_t link_candidates(const struct link *link, const struct mesh_address **candidates)
{
    const struct live *live = link->live;
    size_t count = direct_candidates(link, candidates);
    if (live->has_path)
        candidate_add(candidates, &count, &live->path);
    else if (live->answering && count < LINK_CANDIDATES_MAX - LINK_RELAYS_MAX)
        candidate_add(candidates, &count, &live->answering->to);
    for (size_t i = 0; i < live->relay_count && count < LINK_CANDIDATES_MAX; i++)
        candidate_add(candidates, &count, &live->relays[i]);
    return count;
}

/* Stops the validation of the paths that are no better than |rank|. */
static void checks_stop(struct live *live, enum rank rank)
{
    for (size_t i = 0; i < LINK_CHECKS_MAX; i++) {
        if (rank_of(&live->checks[i].address) >= rank)
            live->checks[i].is_active = false;
    }
}

/* A new path starts with fresh estimates (RFC 9000 section 9.4). */
static void path_properties_init(struct link *link, uint64_t now_ns)
{
    struct live *live = link->live;
    size_t less = mesh_address_is_via(&live->path) ? RELAY_OVERHEAD_BYTES : 0;
    rtt_init(&live->rtt);
    pacer_init(&live->pacer, now_ns);
    if (link_is_carried(link)) {
        mtu_init(&live->mtu, MTU_BASE, MESH_CARRIED_BYTES_MAX);
        mtu_probe_acked(&live->mtu, MESH_CARRIED_BYTES_MAX);
        congestion_init_carried(&live->congestion, live->mtu.current);
        return;
    }
    mtu_init(&live->mtu, MTU_BASE - less, link->mesh->config.datagram_bytes_max - less);
    congestion_init(&live->congestion, live->mtu.current);
}

/* Packets in flight took the old path and may be lost, so probe at once. */
static void path_retry_in_flight(struct link *link, uint64_t now_ns)
{
    struct live *live = link->live;
    congestion_moved(&live->congestion, now_ns);
    live->loss.probe_count = 0;
    live->loss.last_sent_ns = now_ns;
    if (live->loss.in_flight_count)
        live->probes = LINK_PROBES_PER_TIMEOUT;
}

void link_set_path(struct link *link, const struct mesh_address *path, uint64_t now_ns)
{
    struct live *live = link->live;
    const enum rank rank = rank_of(path);
    checks_stop(live, rank);
    live->search_ns = UINT64_MAX;
    live->elsewhere_ns = 0;
    link_rewind_relays(link);
    if (rank == RANK_UDP) {
        live->has_direct = true;
        live->direct = *path;
    }
    if (live->has_path && mesh_address_is_same(&live->path, path))
        return;
    bool is_first = !live->has_path;
    bool is_same_host = memcmp(live->path.ip, path->ip, sizeof(path->ip)) == 0;
    live->has_path = true;
    live->path = *path;
    if (is_first && rank == RANK_UDP)
        return;
    live->moves_ns = MAX_OF(live->moves_ns, now_ns) + MOVE_INTERVAL_NS;
    list_remove(&live->relay_wait);
    /* A carrier may have won the first race although UDP passes. */
    live->direct_ns = is_first && rank == RANK_CARRIER ? now_ns : now_ns + DIRECT_INTERVAL_NS;
    if (!is_same_host || rank != RANK_UDP) /* a new port alone keeps the estimates */
        path_properties_init(link, now_ns);
    if (is_first)
        return;
    path_retry_in_flight(link, now_ns);
    event_queue(&link->session_event);
    if (rank != RANK_UDP)
        log_line(link->mesh->config.log, LOG_LEVEL_INFO, "link %llx: now through a %s",
                 (unsigned long long)link->peer, rank == RANK_RELAY ? "relay" : "carrier");
    else
        log_line(link->mesh->config.log, LOG_LEVEL_INFO, "link %llx: new address, port %u",
                 (unsigned long long)link->peer, (unsigned)path->port);
    link_wake(link);
}

/* ---- challenges ---- */

bool link_is_checking(const struct live *live)
{
    for (size_t i = 0; i < LINK_CHECKS_MAX; i++) {
        if (live->checks[i].is_active)
            return true;
    }
    return false;
}

static void link_check_path(struct link *link, const struct mesh_address *address)
{
    struct live *live = link->live;
    const struct seal_crypto *crypto = link->mesh->config.crypto;
    struct path_check *unused = NULL;
    ARRAY_EACH(check, live->checks, LINK_CHECKS_MAX) {
        if (!check->is_active)
            unused = check;
        else if (mesh_address_is_same(&check->address, address))
            return;
    }
    if (!unused && mesh_address_is_carrier(address))
        unused = &live->checks[0]; /* blocked UDP addresses must not keep it waiting */
    if (!unused)
        return;
    *unused = (struct path_check){.is_active = true, .send_now = true, .address = *address};
    crypto->random_bytes(crypto->context, unused->token, sizeof(unused->token));
    link_wake(link);
}

void link_path_proved(struct link *link, const uint8_t *token, uint64_t now_ns)
{
    struct live *live = link->live;
    ARRAY_EACH(check, live->checks, LINK_CHECKS_MAX) {
        if (!check->is_active || !check->sent ||
            memcmp(check->token, token, sizeof(check->token)) != 0)
            continue;
        struct mesh_address proved = check->address;
        /* Ignore a late response if a better path works again. */
        if (rank_of(&proved) > rank_of(&live->path) && live->search_ns == UINT64_MAX &&
            live->elsewhere_ns == 0)
            return;
        link_set_path(link, &proved, now_ns);
        return;
    }
}

size_t link_pull_path(struct link *link, struct mesh_address *to, uint8_t *bytes, uint64_t now_ns)
{
    struct live *live = link->live;
    if (live->respond_now) {
        live->respond_now = false;
        *to = live->respond_to;
        return link_pull_token(link, FRAME_PATH_RESPONSE, live->respond_token, bytes, now_ns);
    }
    ARRAY_EACH(check, live->checks, LINK_CHECKS_MAX) {
        if (!check->is_active || !check->send_now)
            continue;
        /* In a crowd a relay is asked once, and has as long to answer as for all attempts. */
        const bool is_once = mesh_address_is_via(&check->address) && mesh_is_crowd(link->mesh);
        const unsigned attempts = is_once ? CHECK_SENT_MAX : 1;
        const uint64_t wait_ns = MAX_OF(rtt_probe_timeout_ns(&live->rtt), CHECK_INTERVAL_MIN_NS);
        check->send_now = false;
        check->sent += attempts;
        check->next_ns = now_ns + attempts * (mesh_lag_ns(link->mesh) + wait_ns);
        *to = check->address;
        return link_pull_token(link, FRAME_PATH_CHALLENGE, check->token, bytes, now_ns);
    }
    return 0;
}

/* ---- the peer moves ---- */

/* Two daemons with several paths between them (always so on one computer) may switch to different
 * ones at the same time. If both followed at once, they would chase each other for ever. So after
 * several quick moves the side with the greater key follows late. Both follow at once from a
 * worse to a better kind of path, and late in the other direction, since the peer may return. */
static bool follows_at_once(const struct link *link, const struct mesh_address *from,
                            uint64_t now_ns)
{
    const struct live *live = link->live;
    if (rank_of(from) != rank_of(&live->path))
        return rank_of(from) < rank_of(&live->path);
    return live->moves_ns < now_ns + MOVES_BURST * MOVE_INTERVAL_NS ||
           memcmp(link->mesh->public_key, link->public_key, SEAL_KEY_BYTES) < 0;
}

void link_follow_path(struct link *link, const struct mesh_address *from, uint64_t now_ns)
{
    struct live *live = link->live;
    if (mesh_address_is_via(from)) {
        live->heard_via = true;
        live->via = *from;
    }
    if (mesh_address_is_same(from, &live->path)) {
        live->elsewhere_ns = 0;
        return;
    }
    if (live->elsewhere_ns == 0)
        live->elsewhere_ns = MAX_OF(now_ns, (uint64_t)1);
    uint64_t patience_ns = MAX_OF(FOLLOW_PATIENCE_MIN_NS, 2 * rtt_probe_timeout_ns(&live->rtt));
    if (follows_at_once(link, from, now_ns) ||
        now_ns - live->elsewhere_ns >= MIN_OF(patience_ns, FOLLOW_PATIENCE_MAX_NS))
        link_check_path(link, from);
}

/* ---- the path seems dead ---- */

static uint64_t crowd_lag_ns(const struct link *link)
{
    return mesh_is_crowd(link->mesh) ? mesh_lag_ns(link->mesh) : 0;
}

/* Tries direct addresses and relays in turn, starting with the relay that the peer uses. */
static void search_next(struct link *link, uint64_t now_ns)
{
    const struct mesh_address *candidates[LINK_CANDIDATES_MAX];
    struct live *live = link->live;
    struct mesh_address via;
    unsigned try = live->search_count++;
    size_t count = direct_candidates(link, candidates);
    bool relays = now_ns - live->received_ns >= SEARCH_RELAYS_AFTER_NS + 2 * crowd_lag_ns(link);
    /* Skip the current path, which gets probes anyway. */
    size_t first = count && mesh_address_is_same(candidates[0], &live->path) ? 1 : 0;
    bool has_direct = count > first;
    if (has_direct && (!relays || try % 2 == 0))
        link_check_path(link, candidates[first + (relays ? try / 2 : try) % (count - first)]);
    if (!relays || (has_direct && try % 2 == 0))
        return;
    if (live->heard_via && !mesh_address_is_same(&live->via, &live->path)) {
        live->heard_via = false;
        link_check_path(link, &live->via);
    } else if (link_next_relay(link, &via) && !mesh_address_is_same(&via, &live->path)) {
        link_check_path(link, &via);
    }
}

static uint64_t search_interval_ns(const struct link *link)
{
    if (link->state == LINK_SILENT)
        return SEARCH_SILENT_INTERVAL_NS;
    if (link->live->search_count < SEARCH_FIRST_TRIES)
        return SEARCH_INTERVAL_NS;
    return link_may_relax(link) ? SEARCH_SILENT_INTERVAL_NS : SEARCH_LATER_INTERVAL_NS;
}

void link_search_path(struct link *link, uint64_t now_ns)
{
    struct live *live = link->live;
    if (live->search_ns != UINT64_MAX || !live->current)
        return;
    live->search_count = 0;
    link_rewind_relays(link);
    live->search_ns = now_ns;
}

void link_carrier_changed(struct link *link, uint64_t now_ns)
{
    struct live *live = link->live;
    const bool has_carrier = link_carrier(link) != 0;
    if (has_carrier && live->calling && live->calling->sent && !live->calling->is_quiet) {
        live->calling->has_extra = live->calling->send_now = true;
        live->calling->extra = link_carrier_path;
    }
    if (!live->current) {
        live->ping_now &= has_carrier; /* or a probe would call a lost host for ever */
    } else if (!link_is_carried(link)) {
        if (has_carrier && (live->search_ns != UINT64_MAX || mesh_address_is_via(&live->path)))
            link_check_path(link, &link_carrier_path);
    } else if (has_carrier) {
        path_properties_init(link, now_ns);
        path_retry_in_flight(link, now_ns);
        event_queue(&link->session_event);
    } else {
        live->ping_now |= live->loss.in_flight_count == 0;
        link_search_path(link, now_ns);
    }
}

static bool path_is_gone(const struct link *link)
{
    if (link_is_carried(link))
        return !link_carrier(link);
    return mesh_address_is_via(&link->live->path) && !link_relay_works(link);
}

void link_try_direct(struct link *link, uint64_t now_ns)
{
    const struct mesh_address *candidates[LINK_CANDIDATES_MAX];
    struct live *live = link->live;
    if (path_is_gone(link)) { /* do not wait for timeouts */
        live->ping_now |= live->loss.in_flight_count == 0;
        link_search_path(link, now_ns);
    }
    if (now_ns < live->direct_ns)
        return;
    live->direct_ns = now_ns + DIRECT_INTERVAL_NS;
    size_t count = direct_candidates(link, candidates);
    for (size_t i = 0; i < count; i++) {
        const struct mesh_address *candidate = candidates[(live->direct_turn + i) % count];
        if (rank_of(candidate) < rank_of(&live->path))
            link_check_path(link, candidate);
    }
    if (count > LINK_CHECKS_MAX) /* the others come next time */
        live->direct_turn += LINK_CHECKS_MAX - 1;
}

void link_try_first(struct link *link, uint64_t now_ns)
{
    struct live *live = link->live;
    if (!link->leads || now_ns < live->direct_ns || link->address_count == 0 ||
        memcmp(live->path.ip, link->addresses[0].ip, sizeof(live->path.ip)) == 0)
        return;
    live->direct_ns = now_ns + (DIRECT_INTERVAL_NS << MIN_OF(live->first_tries / 4, 5u));
    live->first_tries++;
    link_check_path(link, &link->addresses[0]);
}

void link_expire_paths(struct link *link, uint64_t now_ns)
{
    struct live *live = link->live;
    ARRAY_EACH(check, live->checks, LINK_CHECKS_MAX) {
        if (!check->is_active || check->send_now || now_ns < check->next_ns)
            continue;
        check->send_now = true;
        check->is_active = check->sent < CHECK_SENT_MAX;
    }
    if (now_ns < live->search_ns)
        return;
    bool is_asking = live->loss.in_flight_count || live->ping_now;
    bool works = live->loss.probe_count == 0 && !path_is_gone(link);
    if (works || !is_asking) {
        live->search_ns = UINT64_MAX;
        return;
    }
    search_next(link, now_ns);
    live->search_ns = now_ns + search_interval_ns(link) + crowd_lag_ns(link);
}

uint64_t link_paths_deadline_ns(const struct link *link)
{
    const struct live *live = link->live;
    uint64_t at_ns = live->search_ns;
    for (size_t i = 0; i < LINK_CHECKS_MAX; i++) {
        if (live->checks[i].is_active && !live->checks[i].send_now)
            at_ns = MIN_OF(at_ns, live->checks[i].next_ns);
    }
    return at_ns;
}
