/* SPDX-License-Identifier: BSD-3-Clause */
/* Initiates handshakes ("calls"), answers them, and installs the resulting sessions.
 *
 * If both sides call at once, the side with the smaller public key wins: it ignores the other's
 * HELLO, and the other abandons its call and answers. The responder sends in the new session only
 * after it has received a packet in it (key confirmation, as in WireGuard). The previous session
 * still receives for three probe timeouts after the peer first used the new one. */
#include "link/link.h"

#include "base/mem.h"

#include <string.h>

enum {
    CALL_BACKOFF_MAX = 5,
    CALL_ROUNDS_SINGLE = 2,
    CALL_ROUNDS_PREFERRED = 3, /* with a cipher that the peer may lack */
    CALL_ROUNDS_SOON = 16,
    CALL_ROUNDS_SOON_BARE = 120, /* a minute: the tasks of this host wait for the answer */
    REKEY_SENT_MAX = 10 /* HELLOs for new keys while the old ones work */
};
#define CALL_STAGGER_NS UINT64_C(30000000) /* between the candidate addresses */
#define CALL_INTERVAL_SOON_NS UINT64_C(500000000)
#define CALL_INTERVAL_MAX_NS UINT64_C(2000000000)
#define CALL_RELAYS_AFTER_NS UINT64_C(250000000)
#define CALL_RENEW_NS UINT64_C(5000000000)
#define ANSWER_HOLD_NS UINT64_C(300000000)
#define REKEY_PAUSE_NS UINT64_C(5000000000)

/* Reserves a random index for a session of |link|. Returns 0 without memory. */
static uint32_t reserve_session_index(struct link *link)
{
    struct mesh *mesh = link->mesh;
    uint32_t index = 0;
    while (index == 0 || map_get(&mesh->sessions, index))
        mesh->config.crypto->random_bytes(mesh->config.crypto->context, (uint8_t *)&index,
                                          sizeof(index));
    return map_put(&mesh->sessions, index, link) < 0 ? 0 : index;
}

static void link_session_destroy(struct link *link, struct session **session)
{
    if (!*session)
        return;
    map_remove(&link->mesh->sessions, (*session)->local_index);
    session_destroy(*session);
    *session = NULL;
}

/* Frees the call, but not its index. */
static void free_calling(struct link *link)
{
    struct calling *calling = link->live->calling;
    heap_remove(&link->mesh->exchanges.open, &calling->place);
    noise_wipe(&calling->noise);
    mem_free(calling);
    link->live->calling = NULL;
}

void link_calling_stop(struct link *link)
{
    if (!link->live->calling)
        return;
    map_remove(&link->mesh->sessions, link->live->calling->local_index);
    free_calling(link);
}

void link_answering_stop(struct link *link)
{
    struct answering *answering = link->live->answering;
    if (!answering)
        return;
    link_session_destroy(link, &answering->session);
    mem_free(answering);
    link->live->answering = NULL;
}

void link_sessions_drop(struct link *link)
{
    link_session_destroy(link, &link->live->current);
    link_session_destroy(link, &link->live->previous);
    link->live->previous_until_ns = UINT64_MAX;
}

void link_sessions_fini(struct link *link)
{
    link_calling_stop(link);
    link_answering_stop(link);
    link_sessions_drop(link);
}

/* ---- calling ---- */

static int calling_prepare(struct link *link, struct calling *calling)
{
    const struct mesh *mesh = link->mesh;
    struct hello hello = {
        .index = calling->local_index,
        .from = link->self,
        .to = link->peer,
        .instance = link->live->instance,
        .number = ++link->live->hello_number,
        .mode = (uint8_t)mesh->config.mode,
        .credit = (uint32_t)MIN_OF(link->live->quota.limit, (uint64_t)UINT32_MAX),
        .epoch_count = link->previous_psk || link->accepts_bare ? 2 : 1,
        .epochs = {link->psk_epoch, link->accepts_bare ? 0 : link->previous_psk_epoch}};
    memcpy(calling->epochs, hello.epochs, sizeof(calling->epochs));
    calling->epoch_count = hello.epoch_count;
    handshake_init(&calling->noise, calling->crypto, true, mesh->config.private_key,
                   mesh->public_key, link->public_key);
    return hello_write(&calling->noise, &hello, calling->packet);
}

static bool is_urgent(const struct live *live)
{
    return live->is_hurried || live->note_count || live->passing_count;
}

static bool may_call(const struct link *link, uint64_t now_ns)
{
    const struct live *live = link->live;
    const struct mesh_address *candidates[LINK_CANDIDATES_MAX];
    return !live->calling && (!live->current || now_ns >= live->calling_pause_ns) &&
           (!live->answering || live->answering->hold_is_over) &&
           link_candidates(link, candidates) > 0;
}

bool link_begin_call(struct link *link, uint64_t now_ns)
{
    struct live *live = link->live;
    if (!may_call(link, now_ns))
        return false;
    link_wake(link);
    struct calling *calling = mem_calloc(1, sizeof(*calling));
    uint32_t index = calling ? reserve_session_index(link) : 0;
    if (!index) {
        mem_free(calling);
        live->retry_ns = now_ns + LINK_RETRY_NS;
        return false;
    }
    calling->crypto = live->current ? live->current->crypto : link->mesh->config.crypto;
    calling->local_index = index;
    calling->send_now = true;
    calling->next_ns = UINT64_MAX;
    heap_node_init(&calling->place);
    live->calling = calling;
    if (calling_prepare(link, calling) == 0)
        return true;
    link_calling_stop(link);
    live->retry_ns = now_ns + LINK_RETRY_NS;
    return false;
}

void link_call(struct link *link, uint64_t now_ns)
{
    struct live *live = link->live;
    struct calling *calling = live->calling;
    if (calling && calling->is_quiet) {
        calling->is_quiet = false;
        calling->send_now = true;
        link_wake(link);
    }
    if (calling)
        calling->is_paced &= !is_urgent(live);
    else if (is_urgent(live) || (may_call(link, now_ns) && exchanges_add_call(link) < 0))
        (void)link_begin_call(link, now_ns);
}

/* An unanswered call adds relays to its candidates, since the direct path may be dead. */
static void calling_pick_relays(struct link *link, const struct calling *calling, uint64_t now_ns)
{
    struct live *live = link->live;
    live->relay_count = 0;
    const uint64_t after_ns = CALL_RELAYS_AFTER_NS + 2 * mesh_lag_ns(link->mesh);
    if (now_ns - calling->first_sent_ns < after_ns ||
        (live->current && live->search_ns == UINT64_MAX))
        return;
    const size_t most = mesh_is_crowd(link->mesh) ? 1 : LINK_RELAYS_MAX;
    while (live->relay_count < most && link_next_relay(link, &live->relays[live->relay_count]))
        live->relay_count++;
}

/* The candidates of one round are tried in quick succession, and rounds back off. Each link adds
 * its own jitter, so that hosts that start together do not stay in step. */
static uint64_t calling_interval_ns(const struct link *link, const struct calling *calling)
{
    if (calling->candidate != 0)
        return CALL_STAGGER_NS;
    /* Use each interval twice, because losses come in bursts. */
    unsigned backoff = MIN_OF((calling->round - 1) / 2, (unsigned)CALL_BACKOFF_MAX);
    unsigned rounds_soon = link->accepts_bare ? CALL_ROUNDS_SOON_BARE : CALL_ROUNDS_SOON;
    const bool is_soon = calling->round < rounds_soon && !link_may_relax(link);
    uint64_t interval_ns =
        MIN_OF(CALL_INTERVAL_NS << backoff, is_soon ? CALL_INTERVAL_SOON_NS : CALL_INTERVAL_MAX_NS);
    return interval_ns + interval_ns / 1024 * (link->live->instance & 0xff);
}

/* From the third round on each candidate is asked twice, except in a crowd. */
static void calling_next(const struct link *link, struct calling *calling, size_t candidate_count)
{
    size_t turns = calling->round < CALL_ROUNDS_SINGLE || mesh_is_crowd(link->mesh) ? 1 : 2;
    if (++calling->candidate < turns * candidate_count)
        return;
    calling->candidate = 0;
    calling->round++;
}

/* Builds a new HELLO when the responder may treat the old one as a replay, or may lack its
 * cipher. */
static void calling_renew(struct link *link, struct calling *calling, uint64_t now_ns)
{
    const bool falls_back = calling->crypto->fallback && !link->live->current &&
                            calling->round >= CALL_ROUNDS_PREFERRED;
    if (!falls_back && now_ns - calling->made_ns < CALL_RENEW_NS)
        return;
    struct calling made = *calling;
    if (falls_back)
        made.crypto = calling->crypto->fallback;
    if (calling_prepare(link, &made) == 0) {
        made.made_ns = now_ns;
        *calling = made;
    }
    noise_wipe(&made.noise);
}

static size_t calling_pull(struct link *link, struct mesh_address *to, uint8_t *bytes,
                           uint64_t now_ns)
{
    const struct mesh_address *candidates[LINK_CANDIDATES_MAX];
    struct calling *calling = link->live->calling;
    calling->send_now = false;
    if (calling->sent++ == 0)
        calling->first_sent_ns = calling->made_ns = now_ns;
    if (calling->candidate == 0) {
        calling_pick_relays(link, calling, now_ns);
        calling_renew(link, calling, now_ns);
    }
    size_t count = link_candidates(link, candidates);
    if (count == 0 && !calling->has_extra)
        return 0;
    if (calling->has_extra) {
        *to = calling->extra;
        calling->has_extra = false;
    } else {
        *to = *candidates[calling->candidate % count];
        calling_next(link, calling, count);
    }
    calling->next_ns = now_ns + calling_interval_ns(link, calling);
    if (!link->live->current)
        link_contact_asks(link, now_ns);
    if (!link->live->current && link->live->out_bytes)
        link_asks(link, now_ns);
    memcpy(bytes, calling->packet, HELLO_BYTES);
    return HELLO_BYTES;
}

size_t link_pull_handshake(struct link *link, struct mesh_address *to, uint8_t *bytes,
                           uint64_t now_ns)
{
    struct live *live = link->live;
    if (live->answering && live->answering->send_now) {
        live->answering->send_now = false;
        live->answering->sent++;
        link_contact_asks(link, now_ns); /* we may have nothing else to send on a blocked path */
        *to = live->answering->to;
        memcpy(bytes, live->answering->packet, ANSWER_BYTES);
        return ANSWER_BYTES;
    }
    if (live->calling && live->calling->send_now)
        return calling_pull(link, to, bytes, now_ns);
    return 0;
}

/* Drops notes that have waited too long for a session. */
static void link_drop_old_notes(struct link *link, uint64_t now_ns)
{
    struct live *live = link->live;
    struct list *node;
    while ((node = list_first(&live->notes)) &&
           now_ns - LIST_ENTRY(node, struct note, node)->since_ns >= LINK_NOTE_AGE_NS)
        link_note_drop(live);
}

/* The data that started the call has expired. Stops repeating the HELLO but keeps waiting: under
 * overload the ANSWER comes late, and giving up would waste a key exchange on both sides. */
static bool calling_go_quiet(struct calling *calling, uint64_t now_ns)
{
    if (!calling->sent || now_ns - calling->made_ns >= CALL_RENEW_NS)
        return false;
    calling->is_quiet = true;
    calling->send_now = false;
    calling->next_ns = calling->made_ns + CALL_RENEW_NS;
    return true;
}

/* True if the peer may have dropped the current keys, so that the call must go on. A peer drops
 * keys that it has not seen confirmed as soon as a new HELLO arrives. */
static bool may_be_forgotten(const struct link *link)
{
    const bool is_unconfirmed = link->live->previous && link->live->previous_until_ns == UINT64_MAX;
    return link->state == LINK_SILENT || is_unconfirmed ||
           (link->accepts_bare && link->live->received_ns < link->live->calling->first_sent_ns);
}

/* When to repeat the HELLO. The lag is added only now, because an overload often begins with the
 * calls that it delays. */
static uint64_t find_repeat_ns(const struct link *link)
{
    const struct calling *calling = link->live->calling;
    if (!calling || calling->send_now || calling->next_ns == UINT64_MAX)
        return UINT64_MAX;
    return calling->next_ns + (calling->is_paced ? mesh_patience_ns : mesh_lag_ns)(link->mesh);
}

/* When the confirmation of our ANSWER is overdue. */
static uint64_t find_hold_end_ns(const struct link *link)
{
    const struct live *live = link->live;
    return live->answering->created_ns + ANSWER_HOLD_NS +
           (is_urgent(live) ? 0 : mesh_patience_ns(link->mesh));
}

void link_expire_handshake(struct link *link, uint64_t now_ns)
{
    struct live *live = link->live;
    if (!live->current) {
        link_drop_old_notes(link, now_ns);
        link_drop_old_passings(link, now_ns);
    }
    if (live->calling && !live->current && !link_has_pending(link) &&
        !calling_go_quiet(live->calling, now_ns))
        link_calling_stop(link);
    if (now_ns >= find_repeat_ns(link)) {
        live->calling->send_now = true;
        live->calling->next_ns = UINT64_MAX;
        if (live->current && live->calling->sent >= REKEY_SENT_MAX && !may_be_forgotten(link)) {
            link_calling_stop(link);
            live->calling_pause_ns = now_ns + REKEY_PAUSE_NS;
        }
    }
    if (live->answering && now_ns >= find_hold_end_ns(link))
        live->answering->hold_is_over = true;
}

uint64_t link_handshake_deadline_ns(const struct link *link)
{
    const struct live *live = link->live;
    uint64_t at_ns = find_repeat_ns(link);
    if (live->answering && !live->answering->hold_is_over && !live->current)
        at_ns = MIN_OF(at_ns, find_hold_end_ns(link));
    return at_ns;
}

/* ---- a session is agreed ---- */

struct agreement {
    struct session *session;
    uint64_t remote_instance;
    uint32_t credit;
    uint32_t epoch;
};

static void link_install(struct link *link, const struct agreement *agreed,
                         const struct mesh_address *from, uint64_t now_ns)
{
    struct live *live = link->live;
    struct mesh_counters *counters = &link->mesh->counters;
    if (link->state == LINK_CLOSED) {
        link_input(link, LINK_RENEWAL, NULL);
    } else if (live->remote_instance && live->remote_instance != agreed->remote_instance) {
        /* Packets of the old instance must not reach the new state. */
        link_session_destroy(link, &live->previous);
        link_session_destroy(link, &live->current);
        link_renew(link, now_ns);
    }
    heap_remove(&link->mesh->exchanges.waiting, &live->call_turn);
    counters->handshakes++;
    if (live->current)
        counters->rekeys++;
    link_session_destroy(link, &live->previous);
    live->previous = live->current;
    live->previous_until_ns = UINT64_MAX;
    live->current = agreed->session;
    live->new_psk_ns = 0;
    live->is_hurried = false;
    live->remote_instance = agreed->remote_instance;
    if (live->credit.sequence == 0)
        live->credit.limit = MAX_OF((uint64_t)agreed->credit, (uint64_t)CREDIT_FLOOR);
    if (agreed->epoch == link->psk_epoch) {
        mem_free(link->previous_psk);
        link->previous_psk = NULL;
    }
    link_set_path(link, from, now_ns);
    if (link->state == LINK_SILENT)
        live->loss.probe_count = 0; /* the peer is back: the next probe is due now */
    live->received_ns = now_ns;
    live->asking_ns = 0;
    link_input(link, LINK_LIFE, NULL);
    link_contact_answered(link, now_ns);
    event_queue(&link->session_event);
    log_line(link->mesh->config.log, LOG_LEVEL_DEBUG,
             "link %llx: keys agreed, psk %u, initiated by %s", (unsigned long long)link->peer,
             (unsigned)agreed->epoch, agreed->session->is_caller ? "us" : "the peer");
    link_wake(link);
}

void link_confirm(struct link *link, const struct mesh_address *from, uint64_t now_ns)
{
    struct answering *answering = link->live->answering;
    struct agreement agreed = {answering->session, answering->remote_instance, answering->credit,
                               answering->epoch};
    uint64_t trip_ns = answering->sent == 1 ? now_ns - answering->created_ns : 0;
    link_install(link, &agreed, from, now_ns);
    struct live *live = link->live;
    mem_free(live->answering);
    live->answering = NULL;
    if (trip_ns && !live->rtt.has_sample)
        rtt_sample(&live->rtt, trip_ns, 0);
    live->previous_until_ns = now_ns + link_previous_ns(live);
    link_calling_stop(link);
}

static const uint8_t *link_psk(const struct link *link, uint32_t epoch)
{
    static const uint8_t bare[SEAL_KEY_BYTES] = {0};
    if (epoch == link->psk_epoch)
        return link->psk;
    if (epoch == 0 && link->accepts_bare)
        return bare;
    if (link->previous_psk && epoch == link->previous_psk_epoch)
        return link->previous_psk;
    /* A joining host has no psk yet and accepts no earlier one. */
    const struct known_psk *known = &link->mesh->psks[epoch % PSKS_KNOWN];
    return link->psk_epoch && epoch && known->epoch == epoch ? known->psk : NULL;
}

void mesh_receive_answer(struct mesh *mesh, const struct mesh_address *from, const uint8_t *packet,
                         size_t length, uint64_t now_ns)
{
    uint32_t receiver_index, epoch;
    struct answer answer;
    if (answer_peek(packet, length, &receiver_index, &epoch) < 0) {
        mesh->counters.dropped_malformed++;
        return;
    }
    struct link *link = map_get(&mesh->sessions, receiver_index);
    struct calling *calling = link && link->live ? link->live->calling : NULL;
    const uint8_t *psk = link ? link_psk(link, epoch) : NULL;
    if (!calling || calling->local_index != receiver_index || !psk) {
        mesh->counters.dropped_unknown++;
        return;
    }
    if (answer_read(&calling->noise, psk, packet, &answer) < 0 ||
        answer.mode != mesh->config.mode) {
        mesh->counters.dropped_unsealed++;
        return;
    }
    struct session *session = session_create(&calling->noise, mesh->config.mode, true,
                                             receiver_index, answer.index, now_ns);
    if (!session) {
        link_calling_stop(link);
        link->live->retry_ns = now_ns + LINK_RETRY_NS;
        return;
    }
    uint64_t trip_ns = calling->sent == 1 ? now_ns - calling->first_sent_ns : 0;
    mesh->exchanges.trip_ns = MAX_OF(trip_ns, mesh->exchanges.trip_ns / 8 * 7);
    uint64_t crossed = answer.instance == calling->crossed_instance ? calling->crossed_number : 0;
    free_calling(link); /* the session takes over its index */
    struct agreement agreed = {session, answer.instance, answer.credit, epoch};
    link_install(link, &agreed, from, now_ns);
    if (crossed) { /* the peer abandoned its own call: treat further copies as replays */
        link->live->hello_instance = answer.instance;
        link->live->hello_seen = crossed;
    }
    if (trip_ns && !link->live->rtt.has_sample)
        rtt_sample(&link->live->rtt, trip_ns, 0);
    link->live->ping_now = true; /* key confirmation */
    link_answering_stop(link);
}

/* ---- answering ---- */

/* The newest of the initiator's psks that we know. An initiator that missed the removal of hosts
 * offers an older psk. */
static const uint8_t *link_common_psk(const struct link *link, const struct hello *hello,
                                      uint32_t *epoch)
{
    for (size_t i = 0; i < hello->epoch_count; i++) {
        const uint8_t *psk = link_psk(link, hello->epochs[i]);
        *epoch = hello->epochs[i];
        if (psk)
            return psk;
    }
    return NULL;
}

static int link_answer(struct link *link, struct noise *noise, const struct hello *hello,
                       const struct mesh_address *from, uint64_t now_ns)
{
    struct live *live = link->live;
    const struct mesh *mesh = link->mesh;
    uint32_t epoch = 0;
    const uint8_t *psk = link_common_psk(link, hello, &epoch);
    if (!psk)
        return -1;
    struct answering *answering = mem_calloc(1, sizeof(*answering));
    uint32_t index = answering ? reserve_session_index(link) : 0;
    struct answer answer = {live->instance, (uint8_t)mesh->config.mode,
                            (uint32_t)MIN_OF(live->quota.limit, (uint64_t)UINT32_MAX), index};
    if (!index ||
        answer_packet_write(noise, psk, epoch, hello->index, &answer, answering->packet) < 0)
        goto failed;
    answering->session = session_create(noise, mesh->config.mode, false, index, hello->index,
                                        now_ns);
    if (!answering->session)
        goto failed;
    answering->remote_instance = hello->instance;
    answering->number = hello->number;
    answering->credit = hello->credit;
    answering->epoch = epoch;
    answering->to = *from;
    answering->send_now = true;
    answering->created_ns = now_ns;
    link_answering_stop(link);
    live->answering = answering;
    live->hello_instance = hello->instance;
    live->hello_seen = hello->number;
    exchanges_note_called(link, now_ns);
    link_wake(link);
    return 0;

failed:
    if (index)
        map_remove(&link->mesh->sessions, index);
    mem_free(answering);
    return -1;
}

/* True if our own call offers no psk that the peer knows, so that it cannot answer. */
static bool link_is_ahead(const struct link *link, const struct hello *hello)
{
    const struct calling *calling = link->live->calling;
    for (size_t theirs = 0; theirs < hello->epoch_count; theirs++) {
        for (size_t ours = 0; ours < calling->epoch_count; ours++) {
            if (hello->epochs[theirs] == calling->epochs[ours])
                return false;
        }
    }
    return true;
}

/* Resolves simultaneous calls. If ours wins, repeats our HELLO to |from| and returns true. */
static bool link_call_wins(struct link *link, const struct mesh_address *from)
{
    struct calling *calling = link->live->calling;
    if (!calling)
        return false;
    if (memcmp(link->mesh->public_key, link->public_key, SEAL_KEY_BYTES) > 0) {
        link_calling_stop(link);
        return false;
    }
    if (!calling->has_extra && !calling->send_now) {
        calling->has_extra = calling->send_now = true;
        calling->extra = *from;
        link_wake(link);
    }
    return true;
}

/* Handles a duplicate HELLO of the known instance. */
static void link_hello_again(struct link *link, uint64_t number, const struct mesh_address *from)
{
    struct answering *answering = link->live->answering;
    if (number != link->live->hello_seen || !answering) {
        link->mesh->counters.dropped_replayed++;
        return;
    }
    answering->to = *from;
    answering->send_now = true;
    link_wake(link);
}

static void link_receive_hello(struct link *link, struct noise *noise, const struct hello *hello,
                               const struct mesh_address *from, uint64_t now_ns)
{
    struct mesh *mesh = link->mesh;
    struct live *live = link_live(link, now_ns);
    if (!live)
        return;
    if (hello->instance == live->hello_instance && hello->number <= live->hello_seen) {
        link_hello_again(link, hello->number, from);
        return;
    }
    uint32_t epoch;
    if (!link_common_psk(link, hello, &epoch)) {
        mesh->counters.dropped_unknown++;
        link_call(link, now_ns); /* the peer has a newer psk and still knows ours */
        return;
    }
    if (live->calling && link_is_ahead(link, hello))
        link_calling_stop(link);
    if (link_call_wins(link, from)) {
        live->calling->crossed_instance = hello->instance;
        live->calling->crossed_number = hello->number;
        return;
    }
    if (link_answer(link, noise, hello, from, now_ns) < 0)
        mesh->counters.dropped_unknown++;
}

static bool mesh_knows_key(const struct mesh *mesh, const uint8_t *public_key)
{
    const struct link *link = map_get(&mesh->keys, mesh_key_prefix(public_key));
    return link && memcmp(link->public_key, public_key, SEAL_KEY_BYTES) == 0;
}

/* Handles a cached HELLO without a key exchange. False if it needs the full processing. */
static bool mesh_hello_again(struct mesh *mesh, const uint8_t *packet,
                             const struct mesh_address *from)
{
    const struct hello_known *known = hellos_find(&mesh->hellos, packet);
    if (known && !map_get(&mesh->keys, known->caller)) {
        mesh->counters.dropped_unknown++;
        return true;
    }
    struct link *link = known && known->instance ? map_get(&mesh->links, known->peer) : NULL;
    if (!link || link->state == LINK_DEAD || !link->live)
        return false;
    if (link->live->hello_instance == known->instance &&
        link->live->hello_seen >= known->number) {
        link_hello_again(link, known->number, from);
        return true;
    }
    return known->lost_to && link->live->calling &&
           link->live->calling->local_index == known->lost_to && link_call_wins(link, from);
}

static void mesh_take_hello(struct mesh *mesh, struct noise *noise, const struct hello *hello,
                            const struct mesh_address *from, uint64_t now_ns)
{
    struct link *link = map_get(&mesh->links, hello->from);
    if (!link || link->state == LINK_DEAD || hello->to != link->self ||
        hello->mode != mesh->config.mode ||
        memcmp(link->public_key, noise->remote_static, SEAL_KEY_BYTES) != 0)
        mesh->counters.dropped_unknown++;
    else
        link_receive_hello(link, noise, hello, from, now_ns);
}

static uint32_t mesh_call_index(const struct mesh *mesh, uint64_t peer)
{
    const struct link *link = map_get(&mesh->links, peer);
    return link && link->live && link->live->calling ? link->live->calling->local_index : 0;
}

void mesh_receive_hello(struct mesh *mesh, const struct mesh_address *from, const uint8_t *packet,
                        size_t length, uint64_t now_ns)
{
    if (length != HELLO_BYTES)
        mesh->counters.dropped_malformed++;
    else if (hello_check(mesh->config.crypto, mesh->public_key, packet) < 0)
        mesh->counters.dropped_unsealed++;
    else if (!mesh_hello_again(mesh, packet, from) &&
             exchanges_admit_hello(mesh, from, packet, now_ns))
        mesh_answer_hello(mesh, from, packet, now_ns);
}

void mesh_answer_hello(struct mesh *mesh, const struct mesh_address *from, const uint8_t *packet,
                       uint64_t now_ns)
{
    struct noise noise;
    struct hello hello;
    struct mesh_counters *counters = &mesh->counters;
    if (mesh_hello_again(mesh, packet, from)) /* a copy waited in front of this one */
        return;
    const struct seal_crypto *crypto = hello_crypto(mesh->config.crypto, packet);
    if (!crypto) {
        counters->dropped_unknown++;
        return;
    }
    handshake_init(&noise, crypto, false, mesh->config.private_key, mesh->public_key, NULL);
    if (hello_read_key(&noise, packet) < 0) {
        counters->dropped_unsealed++;
        noise_wipe(&noise);
        return;
    }
    struct hello_known *known = hellos_add(&mesh->hellos, packet);
    known->caller = mesh_key_prefix(noise.remote_static);
    if (!mesh_knows_key(mesh, noise.remote_static)) {
        counters->dropped_unknown++;
    } else if (hello_read(&noise, packet, &hello) < 0) {
        counters->dropped_unsealed++;
    } else {
        known->peer = hello.from;
        known->instance = hello.instance;
        known->number = hello.number;
        mesh_take_hello(mesh, &noise, &hello, from, now_ns);
        known->lost_to = mesh_call_index(mesh, hello.from);
    }
    noise_wipe(&noise);
}
