/* SPDX-License-Identifier: BSD-3-Clause */
/* Establishes the two TCP connections of a direct route (docs/dev/protocol.md, "Direct routes").
 *
 * The invited task connects to the first address, which the user has named, and sends a preamble.
 * If that fails, or TCP takes long, it tries all others at once. The listener answers the first
 * valid preamble with WELCOME. So a private address that leads to some other machine does no harm.
 * The second connection uses the same address as the first. At most GUESTS_MAX connections wait
 * unauthenticated; a new one displaces an old one. */
#include "libpvm/network/connect.h"

#include "base/check.h"
#include "base/mem.h"
#include "libpvm/common/clock.h"
#include "libpvm/common/state.h"
#include "libpvm/network/sealing.h"
#include "libpvm/network/stream.h"
#include "libpvm/wait/wait.h"
#include "system/netif.h"
#include "system/rand.h"
#include "system/tcp.h"
#include "system/waitset.h"

#include <string.h>
#include <unistd.h>

enum { GUESTS_MAX = 64, HEAD_START_NS = 300 * 1000 * 1000 };


/* An accepted connection whose preamble is incomplete. */
struct guest {
    struct list link;
    struct socket socket;
    uint8_t preamble[PREAMBLE_BYTES];
    size_t length;
};

/* A connection attempt to one address. It has no descriptor while it waits for its turn. */
struct attempt {
    struct list link;
    struct socket socket;
    struct direct *route;
    struct wire_address address;
    uint8_t ip[16];
    enum direct_side direction; /* CALLED: the first connection, on which WELCOME comes */
    struct direct_in in;        /* initialised once connected */
};

static struct {
    struct socket listener;
    uint16_t port;
    struct list guests;
    unsigned guest_count;
} listening = {.listener = {.fd = -1}, .guests = {&listening.guests, &listening.guests}};

/* ---- listening ---- */

static void guest_drop(struct guest *guest)
{
    socket_close(&guest->socket);
    list_remove(&guest->link);
    listening.guest_count--;
    mem_free(guest);
}

/* |direction| is the side that will send; DIRECT_CALLED is this task. */
static int adopt_connection(struct direct *route, enum direct_side direction, int fd)
{
    if (direction == DIRECT_CALLED ? route->writing.fd >= 0 : route->reading.fd >= 0) {
        close(fd); /* another address was faster */
        return 0;
    }
    if (direction == DIRECT_CALLER)
        return stream_open_in(route, fd);
    if (stream_open_out(route, fd) < 0)
        return -1;
    direct_out_control(&route->out, RECORD_WELCOME);
    stream_push(route);
    return 0;
}

static void guest_ready(struct socket *socket)
{
    struct guest *guest = CONTAINER_OF(socket, struct guest, socket);
    const ssize_t got = tcp_read(socket->fd, guest->preamble + guest->length,
                                 PREAMBLE_BYTES - guest->length);
    if (got < 0) {
        guest_drop(guest);
        return;
    }
    guest->length += (size_t)got;
    if (guest->length < PREAMBLE_BYTES)
        return;
    struct direct *route = direct_inviting(preamble_id(guest->preamble));
    enum direct_side direction;
    const bool is_known = route && preamble_check(&route->secret, guest->preamble, &direction) == 0;
    const int fd = is_known ? socket_release(socket) : -1;
    guest_drop(guest);
    if (!is_known)
        return;
    if (adopt_connection(route, direction, fd) < 0)
        direct_on_event(route, LIFE_OUT_LOST, NULL);
    else if (route->reading.fd >= 0 && route->writing.fd >= 0)
        direct_on_event(route, LIFE_ESTABLISHED, NULL);
}

static void listener_ready(struct socket *socket)
{
    for (int fd; (fd = tcp_accept(socket->fd)) >= 0;) {
        struct guest *guest = mem_calloc(1, sizeof(*guest));
        if (!guest) {
            close(fd);
            return;
        }
        if (listening.guest_count == GUESTS_MAX)
            guest_drop(LIST_ENTRY(list_first(&listening.guests), struct guest, link));
        guest->socket = (struct socket){.fd = fd, .ready = guest_ready};
        if (socket_add(&guest->socket) < 0) {
            mem_free(guest);
            return;
        }
        list_push_back(&listening.guests, &guest->link);
        listening.guest_count++;
        guest_ready(&guest->socket);
    }
}

static bool is_loopback(const uint8_t ip[16])
{
    static const uint8_t mapped[13] = {[10] = 0xff, [11] = 0xff, [12] = 127};
    static const uint8_t six[16] = {[15] = 1};
    return memcmp(ip, mapped, sizeof(mapped)) == 0 || memcmp(ip, six, sizeof(six)) == 0;
}

/* Listens as long as any route is INVITING. 0 and the port, or -1. */
static int connect_listen(uint16_t *port)
{
    bool is_local = !tid_is_node((uint32_t)task_tid());
    for (size_t i = 0; i < directs.home.address_count; i++)
        is_local &= is_loopback(directs.home.ips[i]);
    if (listening.listener.fd < 0) {
        const int fd = tcp_listen(is_local, directs.ports, &listening.port);
        listening.listener = (struct socket){.fd = fd, .ready = listener_ready};
        if (fd < 0 || socket_add(&listening.listener) < 0)
            return -1;
    }
    *port = listening.port;
    return 0;
}

/* This task's data signature, as an invitation has it. */
static struct wire_bytes own_signature(void)
{
    static uint8_t bytes[4];
    struct wr wr;
    wr_init_fixed(&wr, bytes, sizeof(bytes));
    wr_u32(&wr, client_signature_native());
    return (struct wire_bytes){.data = bytes, .length = sizeof(bytes)};
}

/* These fill |addresses|, and return their number. */
static size_t list_host_addresses(struct wire_address *addresses, uint16_t port)
{
    for (size_t i = 0; i < directs.home.address_count; i++) {
        addresses[i] = directs.home.addresses[i];
        addresses[i].ip.data = directs.home.ips[i];
        addresses[i].port = port;
    }
    return directs.home.address_count;
}

/* The daemon of a compute node knows only the addresses of the login host. */
static size_t list_node_addresses(struct wire_address *addresses, uint16_t port)
{
    static struct net_address own[ADDRESSES_MAX];
    static size_t count;
    if (count == 0)
        count = netif_list(own, ADDRESSES_MAX);
    for (size_t i = 0; i < count; i++)
        addresses[i] = (struct wire_address){.ip = {own[i].ip, sizeof(own[i].ip)}, .port = port};
    return count > 0 ? count : list_host_addresses(addresses, port);
}

static int connect_invite(struct direct *route, struct wire_tm_invite *invite)
{
    static struct wire_address addresses[ADDRESSES_MAX]; /* until the invitation is packed */
    struct direct_secret *secret = &route->secret;
    uint16_t port;
    secret->crypto = sealing(NULL);
    secret->mode = directs.home.seal;
    const bool can_seal = secret->crypto || secret->mode == SEAL_OFF;
    if (!can_seal || directs.home.address_count == 0 ||
        rand_fill(secret->key, sizeof(secret->key)) < 0)
        return -1;
    if (connect_listen(&port) < 0) {
        client_set_direct(routes.client, route->tid, NULL); /* a port may be free later */
        return -1;
    }
    const size_t count = tids_are_nodes(route->tid, task_tid())
                             ? list_node_addresses(addresses, port)
                             : list_host_addresses(addresses, port);
    memcpy(invite->key.bytes, secret->key, sizeof(secret->key));
    route->is_alike = false;
    invite->name = own_signature();
    invite->seal = (uint8_t)secret->mode;
    invite->cipher = secret->crypto ? secret->crypto->cipher_name : "";
    invite->addresses.count = count;
    invite->addresses.items = addresses;
    return 0;
}

void connect_leave(void)
{
    socket_close(&listening.listener);
    while (listening.guest_count > 0)
        guest_drop(LIST_ENTRY(list_first(&listening.guests), struct guest, link));
}

void connect_forked(void)
{
    listening.listener.fd = -1;
    listening.guest_count = 0;
    list_init(&listening.guests);
}

void connect_update_listener(void)
{
    if (listening.listener.fd < 0)
        return;
    for (size_t i = 0; i < directs.by_tid.count; i++) {
        const struct direct *route = directs.by_tid.entries[i].value;
        if (route->state == LIFE_INVITING && route->carrier->has_sockets)
            return;
    }
    connect_leave();
}

/* ---- connecting ---- */

static void attempt_drop(struct attempt *attempt)
{
    socket_close(&attempt->socket);
    direct_in_fini(&attempt->in);
    list_remove(&attempt->link);
    mem_free(attempt);
}

static void connect_stop(struct direct *route)
{
    LIST_EACH(pos, following, &route->attempts)
    attempt_drop(LIST_ENTRY(pos, struct attempt, link));
}

static void attempt_ready(struct socket *socket);

/* NULL without memory. */
static struct attempt *attempt_add(struct direct *route, const struct wire_address *address,
                                   enum direct_side direction)
{
    struct attempt *attempt = mem_calloc(1, sizeof(*attempt));
    if (!attempt)
        return NULL;
    *attempt = (struct attempt){.socket = {.fd = -1, .ready = attempt_ready},
                                .route = route, .address = *address, .direction = direction};
    attempt->address.ip.data = memcpy(attempt->ip, address->ip.data, sizeof(attempt->ip));
    list_push_back(&route->attempts, &attempt->link);
    return attempt;
}

/* These drop the attempt if they return false. */
static bool attempt_watch(struct attempt *attempt, int fd)
{
    attempt->socket.fd = fd;
    if (fd >= 0 && socket_add(&attempt->socket) == 0)
        return true;
    attempt_drop(attempt);
    return false;
}

/* |attempt| may be NULL. */
static bool attempt_begin(struct attempt *attempt)
{
    if (!attempt || !attempt_watch(attempt, tcp_connect(&attempt->address, attempt->address.port)))
        return false;
    socket_want_write(&attempt->socket, true);
    return true;
}

static void begin_others(struct direct *route)
{
    LIST_EACH_ENTRY(struct attempt, attempt, &route->attempts, link)
        if (attempt->socket.fd < 0)
            attempt_begin(attempt);
    if (list_is_empty(&route->attempts))
        direct_on_event(route, route->is_back ? LIFE_UNREACHED_BACK : LIFE_UNREACHED, NULL);
}

static void attempt_failed(struct attempt *attempt)
{
    struct direct *route = attempt->route;
    attempt_drop(attempt);
    begin_others(route);
}

/* If the kernel has made the connection, the address works, and one of the two tasks is busy. */
static void head_start_ended(struct socket *socket)
{
    struct attempt *timer = CONTAINER_OF(socket, struct attempt, socket);
    LIST_EACH_ENTRY(struct attempt, attempt, &timer->route->attempts, link)
        if (tcp_round_trip_ns(attempt->socket.fd) > 0) {
            attempt_drop(timer);
            return;
        }
    attempt_failed(timer);
}

/* Its timer is an attempt that only fails. Returns false if there is none. */
static bool give_head_start(struct direct *route, const struct wire_address *address)
{
    struct attempt *timer = attempt_add(route, address, DIRECT_CALLED);
    if (!timer || !attempt_watch(timer, waitset_timer_open()))
        return false;
    timer->socket.ready = head_start_ended;
    wait_set_timer(timer->socket.fd, (uint64_t)(task_now_ns() + HEAD_START_NS));
    return true;
}

/* The second connection is established. */
static void finish_second_connection(struct attempt *attempt)
{
    struct direct *route = attempt->route;
    const int fd = socket_release(&attempt->socket);
    connect_stop(route);
    direct_on_event(route, stream_open_out(route, fd) < 0 ? LIFE_OUT_LOST : LIFE_ESTABLISHED, NULL);
}

/* The first WELCOME wins: drops the other attempts and starts the second connection. */
static void take_welcome(struct attempt *attempt)
{
    struct direct *route = attempt->route;
    struct wire_address address = attempt->address;
    uint8_t ip[sizeof(attempt->ip)];
    memcpy(ip, attempt->ip, sizeof(ip));
    address.ip.data = ip;
    const int fd = socket_release(&attempt->socket);
    const int status = stream_adopt_in(route, fd, &attempt->in);
    connect_stop(route);
    if (status < 0 || !attempt_begin(attempt_add(route, &address, DIRECT_CALLER)))
        direct_on_event(route, LIFE_IN_LOST, NULL);
}

static void send_preamble(struct attempt *attempt)
{
    uint8_t preamble[PREAMBLE_BYTES];
    preamble_write(&attempt->route->secret, attempt->direction, preamble);
    const ssize_t sent = tcp_is_connected(attempt->socket.fd)
                             ? tcp_write(attempt->socket.fd, preamble, sizeof(preamble),
                                         (struct slice){0})
                             : -1;
    if (sent == 0)
        return; /* still connecting */
    socket_want_write(&attempt->socket, false);
    if (sent != sizeof(preamble) ||
        direct_in_init(&attempt->in, &attempt->route->secret, DIRECT_CALLED, direct_room) < 0)
        attempt_failed(attempt);
    else if (attempt->direction == DIRECT_CALLER)
        finish_second_connection(attempt);
}

static void attempt_ready(struct socket *socket)
{
    struct attempt *attempt = CONTAINER_OF(socket, struct attempt, socket);
    if (!attempt->in.bytes) {
        send_preamble(attempt);
        return;
    }
    size_t room;
    uint8_t *bytes = direct_in_room(&attempt->in, &room);
    const ssize_t got = tcp_read(socket->fd, bytes, room);
    direct_in_filled(&attempt->in, got > 0 ? (size_t)got : 0);
    const enum direct_in_result result = direct_in_next(&attempt->in);
    if (result == DIRECT_IN_WELCOME)
        take_welcome(attempt);
    else if (got < 0 || result != DIRECT_IN_NONE)
        attempt_failed(attempt);
}

static bool connect_can_answer(const struct invitation *invitation)
{
    return client_may_direct(routes.client) &&
           (invitation->seal == SEAL_OFF || sealing(invitation->cipher));
}

static void connect_call(struct direct *route, const struct invitation *invitation)
{
    const struct wire_bytes own = own_signature();
    route->is_alike = invitation->name_length == own.length &&
                      memcmp(invitation->name, own.data, own.length) == 0;
    route->secret.crypto = sealing(invitation->cipher);
    route->secret.mode = invitation->seal;
    memcpy(route->secret.key, invitation->key, sizeof(invitation->key));
    const struct wire_address *first = invitation->addresses;
    for (size_t i = 1; i < invitation->address_count; i++)
        attempt_add(route, &first[i], DIRECT_CALLED);
    if (invitation->address_count == 0 ||
        !attempt_begin(attempt_add(route, first, DIRECT_CALLED)) ||
        (invitation->address_count > 1 && !give_head_start(route, first)))
        begin_others(route);
}

static void connect_close(struct direct *route)
{
    connect_stop(route);
    stream_close(route);
}

const struct carrier by_stream = {.send = stream_send,
                                  .has_sockets = true,
                                  .invite = connect_invite,
                                  .can_answer = connect_can_answer,
                                  .call = connect_call,
                                  .send_ready = stream_send_ready,
                                  .resend = stream_resend,
                                  .read = stream_read_last,
                                  .has_input_side = stream_has_input_side,
                                  .close_out = stream_close_out,
                                  .close = connect_close,
                                  .settle = connect_update_listener,
                                  .owes_ack = stream_owes_ack,
                                  .ack = stream_ack,
                                  .send_bye = stream_send_bye};
