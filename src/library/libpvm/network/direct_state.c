/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the table of direct routes, and runs the state machine of each. */
#include "libpvm/network/direct_state.h"

#include "base/mem.h"
#include "libpvm/common/state.h"
#include "libpvm/memory/pairs_out.h"
#include "system/rand.h"
#include "wire/msgs.h"

struct direct_table directs = {.dead = {&directs.dead, &directs.dead},
                               .invitations = {&directs.invitations, &directs.invitations}};

struct direct *direct_find(int tid)
{
    return map_get(&directs.by_tid, (uint32_t)tid);
}

void direct_retire(struct direct *route)
{
    if (map_remove(&directs.by_tid, (uint32_t)route->tid))
        list_push_back(&directs.dead, &route->link);
}

void direct_free_dead(void)
{
    LIST_EACH(pos, following, &directs.dead) {
        list_remove(pos);
        mem_free(LIST_ENTRY(pos, struct direct, link));
    }
}

struct direct *direct_inviting(uint64_t id)
{
    MAP_EACH(struct direct, route, &directs.by_tid) {
        if (route->state == LIFE_INVITING && route->secret.id == id)
            return route;
    }
    return NULL;
}

int direct_poll(void (*serve)(void))
{
    directs.taken = directs.status = 0;
    serve();
    direct_free_dead();
    return directs.taken ? 1 : directs.status;
}

struct buf *direct_room(size_t wanted)
{
    struct buf *buf = pairs_room(wanted);
    return buf ? buf : buf_create(wanted);
}

/* Only with a single thread is the waiting call certain to get the message. */
uint8_t *direct_target(void *route, const struct msg_desc *desc)
{
    const struct want *want = routes.posted;
    const bool fits = want && want->tid == ((const struct direct *)route)->tid &&
                      desc->length <= want->head_bytes + want->memory_bytes &&
                      (!want->head_bytes || desc->encoding == client_signature_native()) &&
                      client_is_next(routes.client, want->tid, want->tag, desc);
    return fits ? want->memory : NULL;
}

int direct_send_again(void *context, const struct msg_desc *desc)
{
    return client_send_again(routes.client, ((const struct direct *)context)->tid, desc);
}

void direct_count_unsent(struct direct *route, bool is_unsent)
{
    if (is_unsent != route->is_unsent)
        routes.unsent += is_unsent ? 1u : -1u;
    route->is_unsent = is_unsent;
}

/* ---- invitations ---- */

static int pack_letter(struct client *client, void *argument)
{
    const struct wr *letter = argument;
    const int length = (int)letter->length;
    int status = client_pack(client, CLIENT_INT, &length, 1, 1);
    if (status >= 0)
        status = client_pack(client, CLIENT_BYTE, letter->bytes, length, 1);
    return status;
}

/* Sends through the daemons. A failure has the same effect as a peer that never answers. */
static void invitation_send(int tid, const struct message *message)
{
    struct wr letter = {0};
    message_encode(&letter, message);
    if (!letter.bad)
        internal_send(&tid, 1, TAG_CONTROL_DIRECT, pack_letter, &letter);
    wr_fini(&letter);
}

void direct_decline(int tid, uint64_t id, bool again)
{
    const struct message message = {.type = TM_DECLINE, .tm_decline = {.id = id, .again = again}};
    invitation_send(tid, &message);
}

/* ---- actions ---- */

static void unuse(struct direct *route)
{
    if (!route->is_used)
        return;
    route->is_used = false;
    client_set_direct(routes.client, route->tid, NULL);
    if (route->carrier->has_sockets)
        client_route_changed(routes.client, route->tid, -1);
}

void direct_resend(struct direct *route)
{
    if (route->carrier->resend(route, true) < 0)
        note("out of memory: cannot resend messages to t%x after its direct route broke",
             (unsigned)route->tid);
}

void direct_shut(struct direct *route, bool is_lost)
{
    bool is_torn = false;
    const bool was_heard = route->carrier->has_input_side(route, &is_torn);
    unuse(route);
    direct_resend(route);
    route->carrier->close(route);
    route->sent_bye = route->got_bye = route->has_peer_ended = false;
    route->quiet_at_ns = 0;
    if (was_heard)
        client_direct_closed(routes.client, route->tid, is_lost || is_torn);
}

/* Returns -1 if this task cannot accept connections. */
static int invite(struct direct *route, bool is_back)
{
    struct message message = {
        .type = TM_INVITE,
        .tm_invite = {.seen = route->seen, .is_back = is_back, .cipher = "", .network = ""}};
    struct direct_secret *secret = &route->secret;
    *secret = (struct direct_secret){0};
    if (rand_fill(&secret->id, sizeof(secret->id)) < 0 ||
        route->carrier->invite(route, &message.tm_invite) < 0) {
        route->state = LIFE_NONE;
        return -1;
    }
    route->side = DIRECT_CALLED;
    message.tm_invite.id = secret->id;
    message.tm_invite.reason = (uint8_t)route->reason;
    invitation_send(route->tid, &message);
    client_watch(routes.client, route->tid);
    return 0;
}

static void call(struct direct *route, const struct invitation *invitation)
{
    route->secret = (struct direct_secret){.id = invitation->id};
    route->side = DIRECT_CALLER;
    route->is_back = invitation->is_back;
    route->reason = invitation->reason;
    route->carrier->call(route, invitation);
}

static void use(struct direct *route)
{
    route->is_used = client_set_direct(routes.client, route->tid, &route->base) == 0;
    if (route->is_used && route->reading.fd >= 0)
        directs.program_has_fds |= client_route_changed(routes.client, route->tid,
                                                        route->reading.fd);
}

void direct_on_event(struct direct *route, enum life_event event,
                     const struct invitation *invitation)
{
    const enum life_state before = route->state;
    /* The peer may not have noticed the loss, so notify it unless it has left. */
    const bool tells = event == LIFE_IN_LOST && before >= LIFE_CONNECTED && !route->got_bye;
    const uint64_t id = route->secret.id;
    switch (life_next(&route->state, event)) {
    case ACT_NOTHING:
        return;
    case ACT_SEND_READY:
        client_direct_opened(routes.client, route->tid);
        route->carrier->send_ready(route);
        break;
    case ACT_USE:
        use(route);
        break;
    case ACT_RESEND:
        unuse(route);
        direct_resend(route);
        route->carrier->close_out(route);
        break;
    case ACT_INVITE:
        direct_shut(route, false);
        if (invite(route, event == LIFE_UNREACHED) < 0 && event == LIFE_UNREACHED)
            direct_decline(route->tid, id, false);
        break;
    case ACT_CALL:
        direct_shut(route, false);
        call(route, invitation);
        break;
    case ACT_DECLINE:
        direct_shut(route, false);
        direct_decline(route->tid, invitation ? invitation->id : id, false);
        break;
    case ACT_CLOSE:
        if (!route->is_used && (!invitation || invitation->again))
            client_set_direct(routes.client, route->tid, NULL); /* allow a new request */
        direct_shut(route, tells);
        if (tells)
            direct_decline(route->tid, id, true);
        break;
    }
    if (route->carrier->settle)
        route->carrier->settle();
}
