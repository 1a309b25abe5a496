/* SPDX-License-Identifier: BSD-3-Clause */
/* Accepts and authenticates the connections of node agents. */
#include "pvmd/node_listener.h"

#include "base/mem.h"
#include "base/str.h"
#include "crypto/crypto.h"
#include "os/clock.h"
#include "os/fds.h"
#include "os/netif.h"
#include "os/rand.h"
#include "pvmd/node_agent.h"
#include "pvmd/proxy.h"
#include "pvmd/tunnel.h"

#include <errno.h>
#include <netinet/in.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    CALLS_PER_LOAD_MAX = 1 << 16, /* the low bits of an id */
    CALLERS_MAX = 256,            /* connections not yet authenticated */
    LISTEN_BACKLOG = 1024,
    ADDRESSES_MAX = 16
};
#define CALL_NS UINT64_C(10000000000) /* time limit for the preamble */
#define ACCEPT_RETRY_NS UINT64_C(100000000)

/* One process on a node. */
struct load {
    struct node_listener *listener;
    struct direct_secret secret;
    uint64_t ticket;
    uint64_t allocation;
    uint64_t proxy;    /* ticket of the proxy that its tasks connect to; 0 = none */
    char *node;
    uint32_t pid;      /* of its local launcher; 0 = not started yet */
    uint32_t next;     /* the next connection index expected */
    uint64_t missing;  /* a bit for each unused index of the 64 before |next| */
    int control; /* our end of the control tunnel; -1 = not connected */
    struct loop_watch *control_watch;
    uint8_t report[AGENT_REPORT_BYTES]; /* how the program ended */
    size_t report_length;
};

/* A connection whose preamble is not complete yet. */
struct caller {
    struct list link;
    struct node_listener *listener;
    int fd;
    struct loop_watch *watch;
    uint64_t until_ns;
    uint8_t preamble[PREAMBLE_BYTES];
    size_t length;
};

struct node_listener {
    struct daemon *daemon;
    int fd;
    uint16_t port;
    struct loop_watch *watch;
    struct loop_timer *timer;
    struct map loads;    /* by id, without the connection index */
    struct list callers; /* oldest first */
    size_t caller_count;
    struct map tunnels;  /* tunnel -> its load */
};

/* ---- loads ---- */

static void close_control(struct load *load)
{
    loop_watch_close(load->control_watch);
    load->control_watch = NULL;
    if (load->control >= 0)
        close(load->control);
    load->control = -1;
}

static void load_destroy(struct load *load)
{
    map_remove(&load->listener->loads, load->secret.id / CALLS_PER_LOAD_MAX);
    close_control(load);
    mem_free(load->node);
    mem_free(load);
}

static struct load *find_load(const struct node_listener *listener, uint64_t ticket, uint32_t pid)
{
    for (size_t i = 0; listener && i < listener->loads.count; i++) {
        struct load *load = listener->loads.entries[i].value;
        if (pid ? load->pid == pid : load->ticket == ticket)
            return load;
    }
    return NULL;
}

static void list_addresses(const struct node_listener *listener, char *text)
{
    struct net_address addresses[ADDRESSES_MAX];
    const size_t count = netif_list(addresses, ADDRESSES_MAX);
    size_t used = str_format(text, LISTENER_VARIABLE_BYTES, AGENT_LISTENER "=%u", listener->port);
    for (size_t i = 0; i < count; i++) {
        char words[64];
        net_address_text(&addresses[i], words, sizeof(words));
        if (used + strlen(words) + 2 < LISTENER_VARIABLE_BYTES)
            used += str_format(text + used, LISTENER_VARIABLE_BYTES - used, " %s", words);
    }
}

struct load *node_listener_expect(struct daemon *daemon, uint64_t ticket,
                                  const struct child_start *child,
                                  char variables[LISTENER_VARIABLES][LISTENER_VARIABLE_BYTES])
{
    struct load *load = mem_calloc(1, sizeof(*load));
    char key[2 * SEAL_KEY_BYTES + 1];
    if (!load)
        return NULL;
    load->listener = daemon->node_listener;
    load->control = -1;
    load->ticket = ticket;
    load->allocation = child->allocation;
    load->proxy = child->proxy;
    load->node = mem_strdup(child->compute_node);
    load->secret = (struct direct_secret){.crypto = crypto_openssl(), .mode = daemon->config->seal};
    load->secret.id = rand_u64() / CALLS_PER_LOAD_MAX * CALLS_PER_LOAD_MAX;
    rand_bytes(NULL, load->secret.key, sizeof(load->secret.key));
    if (!load->node ||
        map_put(&load->listener->loads, load->secret.id / CALLS_PER_LOAD_MAX, load) < 0) {
        mem_free(load->node);
        mem_free(load);
        return NULL;
    }
    str_to_hex(key, load->secret.key, sizeof(load->secret.key));
    list_addresses(load->listener, variables[0]);
    str_format(variables[1], LISTENER_VARIABLE_BYTES, AGENT_KEY "=%llx %s",
               (unsigned long long)load->secret.id, key);
    str_format(variables[2], LISTENER_VARIABLE_BYTES, AGENT_SEAL "=%d %llu", (int)load->secret.mode,
               (unsigned long long)daemon->config->dead_after_ns);
    return load;
}

void node_listener_started(struct load *load, uint32_t pid)
{
    load->pid = pid;
}

void node_listener_ended(struct daemon *daemon, uint64_t ticket, struct event *end)
{
    struct load *load = find_load(daemon->node_listener, ticket, 0);
    if (!load)
        return;
    if (load->report_length == sizeof(load->report))
        agent_report_read(load->report, end);
    load_destroy(load);
}

bool node_listener_signal(struct daemon *daemon, uint32_t pid, int signal)
{
    const struct load *load = find_load(daemon->node_listener, 0, pid);
    const uint8_t byte = (uint8_t)signal;
    if (load && (signal < 0 || signal >= AGENT_LEASE))
        return true; /* there is no such signal */
    return load && load->control >= 0 && send(load->control, &byte, 1, MSG_NOSIGNAL) == 1;
}

static void send_lease(const struct load *load)
{
    const uint64_t until_ns = load->listener->daemon->lease_until_ns, now_ns = clock_now_ns();
    uint8_t word[AGENT_LEASE_BYTES];
    struct wr wr;
    wr_init_fixed(&wr, word, sizeof(word));
    wr_u8(&wr, AGENT_LEASE);
    wr_u64(&wr, until_ns == UINT64_MAX ? UINT64_MAX : MAX_OF(until_ns, now_ns) - now_ns);
    if (load->control >= 0)
        (void)!send(load->control, word, sizeof(word), MSG_NOSIGNAL);
}

void node_listener_send_lease(struct daemon *daemon)
{
    for (size_t i = 0; daemon->node_listener && i < daemon->node_listener->loads.count; i++)
        send_lease(daemon->node_listener->loads.entries[i].value);
}

/* ---- the control connection ---- */

/* If the agent sent no exit report, its program or its node is dead. Kill the launcher rather than
 * wait for the scheduler to notice. */
static void agent_gone(struct load *load)
{
    close_control(load);
    if (load->report_length < sizeof(load->report) && load->pid)
        child_signal(load->listener->daemon->children, load->pid, SIGKILL);
}

static void control_ready(void *context, int events)
{
    struct load *load = context;
    uint8_t byte;
    (void)events;
    for (;;) {
        const ssize_t got = recv(load->control, &byte, 1, 0);
        if (got < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR))
            return;
        if (got <= 0) {
            agent_gone(load);
            return;
        }
        if (load->report_length < sizeof(load->report))
            load->report[load->report_length++] = byte;
    }
}

static void take_control(struct load *load, int fd)
{
    const uint8_t go = AGENT_GO;
    load->control = fd;
    load->control_watch = loop_watch_open(load->listener->daemon->loop, fd, control_ready, load);
    if (!load->control_watch || send(fd, &go, 1, MSG_NOSIGNAL) != 1) {
        agent_gone(load);
        return;
    }
    send_lease(load);
    loop_watch_set(load->control_watch, LOOP_READABLE);
}

/* ---- new connections ---- */

static void tunnel_ended(void *context, struct tunnel *tunnel, int error)
{
    struct node_listener *listener = context;
    struct load *load = map_remove(&listener->tunnels, (uintptr_t)tunnel);
    if (error != ETIMEDOUT && error != EHOSTUNREACH && error != ENETUNREACH)
        return;
    /* The load may have been freed before its tunnel, so check that it still exists. */
    for (size_t i = 0; i < listener->loads.count; i++) {
        if (listener->loads.entries[i].value != load)
            continue;
        struct event event = {
            .kind = EVENT_POOL_LOST, .ticket = load->allocation, .text = load->node};
        daemon_event(listener->daemon, &event);
        return;
    }
}

/* Marks |index| as used. Returns false for a replay or an index outside the window. */
static bool claim_index(struct load *load, uint32_t index)
{
    if (index >= load->next) {
        const uint32_t skipped = index - load->next;
        if (skipped >= 64)
            return false;
        load->missing = load->missing << skipped << 1 | ((UINT64_C(1) << skipped) - 1) << 1;
        load->next = index + 1;
        return true;
    }
    const uint32_t back = load->next - 1 - index;
    if (back >= 64 || !(load->missing >> back & 1))
        return false;
    load->missing &= ~(UINT64_C(1) << back);
    return true;
}

/* Opens the tunnel's local socket, ends[0]. Its peer is ends[1], or -1 if the proxy has it. */
static int make_ends(const struct load *load, bool is_agent, int ends[2])
{
    if (is_agent || !load->proxy)
        return socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
    ends[0] = proxy_connect(load->listener->daemon->dir, load->proxy);
    ends[1] = -1;
    return ends[0] < 0 ? -1 : 0;
}

static void accept_tunnel(struct load *load, int fd, const struct direct_secret *secret,
                          bool is_agent)
{
    struct node_listener *listener = load->listener;
    const struct tunnel_handler handler = {.context = listener, .ended = tunnel_ended};
    int ends[2];
    if (make_ends(load, is_agent, ends) < 0) {
        log_line(listener->daemon->log, LOG_LEVEL_WARN, "compute node %s: no descriptors for it",
                 load->node);
        close(fd);
        return;
    }
    for (int i = 0; i < 2 && ends[i] >= 0; i++)
        fd_prepare(ends[i]);
    tunnel_prepare(fd, listener->daemon->config->dead_after_ns);
    struct tunnel *tunnel =
        tunnel_create(listener->daemon->loop, ends[0], fd, secret, DIRECT_CALLED, &handler);
    if (!tunnel || map_put(&listener->tunnels, (uintptr_t)tunnel, load) < 0) {
        tunnel_destroy(tunnel);
        if (ends[1] >= 0)
            close(ends[1]);
    } else if (is_agent) {
        take_control(load, ends[1]);
    } else if (ends[1] >= 0) {
        conns_take(listener->daemon, ends[1], load->pid);
    }
}

/* Returns 0 and takes over |fd|, or -1 if the preamble is invalid. */
static int authenticate(struct node_listener *listener, int fd,
                        const uint8_t preamble[PREAMBLE_BYTES])
{
    const uint64_t id = preamble_id(preamble);
    const uint32_t index = (uint32_t)(id % CALLS_PER_LOAD_MAX);
    enum direct_side side;
    struct load *load = map_get(&listener->loads, id / CALLS_PER_LOAD_MAX);
    if (!load)
        return -1;
    const struct direct_secret secret = tunnel_secret(&load->secret, index);
    if (preamble_check(&secret, preamble, &side) < 0 || !claim_index(load, index))
        return -1;
    accept_tunnel(load, fd, &secret, index == 0);
    return 0;
}

static void caller_destroy(struct caller *caller)
{
    loop_watch_close(caller->watch);
    list_remove(&caller->link);
    caller->listener->caller_count--;
    if (caller->fd >= 0)
        close(caller->fd);
    mem_free(caller);
}

static void caller_ready(void *context, int events)
{
    struct caller *caller = context;
    (void)events;
    const ssize_t got = recv(caller->fd, caller->preamble + caller->length,
                             sizeof(caller->preamble) - caller->length, 0);
    if (got < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR))
        return;
    caller->length += got > 0 ? (size_t)got : 0;
    if (got > 0 && caller->length < sizeof(caller->preamble))
        return;
    const int fd = caller->fd;
    loop_watch_close(caller->watch);
    caller->watch = NULL;
    if (got > 0 && authenticate(caller->listener, fd, caller->preamble) == 0)
        caller->fd = -1;
    else
        log_line(caller->listener->daemon->log, LOG_LEVEL_WARN,
                 "refused a connection from a compute node: no task was started with such a token");
    caller_destroy(caller);
}

static void caller_create(struct node_listener *listener, int fd)
{
    struct caller *caller = mem_calloc(1, sizeof(*caller));
    struct loop_watch *watch =
        caller ? loop_watch_open(listener->daemon->loop, fd, caller_ready, caller) : NULL;
    if (!watch || listener->caller_count >= CALLERS_MAX) {
        loop_watch_close(watch);
        mem_free(caller);
        close(fd);
        return;
    }
    fd_prepare(fd);
    *caller = (struct caller){
        .listener = listener, .fd = fd, .watch = watch, .until_ns = clock_now_ns() + CALL_NS};
    list_push_back(&listener->callers, &caller->link);
    listener->caller_count++;
    loop_watch_set(watch, LOOP_READABLE);
    loop_timer_set(listener->timer, clock_now_ns() + CALL_NS);
}

/* Closes connections whose preamble is overdue, and resumes accepting after a pause. */
static void expire_callers(void *context)
{
    struct node_listener *listener = context;
    const uint64_t now_ns = clock_now_ns();
    loop_watch_set(listener->watch, LOOP_READABLE);
    LIST_EACH(pos, following, &listener->callers) {
        struct caller *caller = LIST_ENTRY(pos, struct caller, link);
        if (caller->until_ns > now_ns) {
            loop_timer_set(listener->timer, caller->until_ns);
            return;
        }
        caller_destroy(caller);
    }
}

static void node_listener_ready(void *context, int events)
{
    struct node_listener *listener = context;
    int fd;
    (void)events;
    while ((fd = accept(listener->fd, NULL, NULL)) >= 0)
        caller_create(listener, fd);
    if (!fd_is_exhausted(errno))
        return;
    log_line(listener->daemon->log, LOG_LEVEL_WARN,
             "cannot accept a connection from a compute node: %s; trying again", strerror(errno));
    loop_watch_set(listener->watch, 0);
    loop_timer_set(listener->timer, clock_now_ns() + ACCEPT_RETRY_NS);
}

/* ---- opening and closing ---- */

static int listen_at(const struct sockaddr *any, socklen_t length)
{
    const int off = 0, on = 1;
    const int fd = socket(any->sa_family, SOCK_STREAM, 0);
    if (fd < 0)
        return -1;
    fd_prepare(fd);
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    if (any->sa_family == AF_INET6)
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off));
    if (bind(fd, any, length) == 0 && listen(fd, LISTEN_BACKLOG) == 0)
        return fd;
    close(fd);
    return -1;
}

/* Listens on IPv6 and IPv4, or on IPv4 alone if that fails. */
static int listen_anywhere(uint16_t wanted, uint16_t *port)
{
    const struct sockaddr_in6 six = {.sin6_family = AF_INET6, .sin6_port = htons(wanted)};
    const struct sockaddr_in four = {.sin_family = AF_INET, .sin_port = htons(wanted)};
    struct sockaddr_storage bound;
    socklen_t length = sizeof(bound);
    struct net_address address;
    int fd = listen_at((const struct sockaddr *)&six, sizeof(six));
    if (fd < 0)
        fd = listen_at((const struct sockaddr *)&four, sizeof(four));
    if (fd >= 0 && getsockname(fd, (struct sockaddr *)&bound, &length) == 0 &&
        net_address_from_socket(&address, (const struct sockaddr *)&bound) == 0)
        *port = address.port;
    return fd;
}

static int listen_within(struct ports ports, uint16_t *port)
{
    int fd = -1;
    for (uint32_t wanted = ports.first; fd < 0 && wanted <= ports.last; wanted++)
        fd = listen_anywhere((uint16_t)wanted, port);
    return fd;
}

int node_listener_open(struct daemon *daemon)
{
    if (!crypto_openssl()) {
        log_line(daemon->log, LOG_LEVEL_ERROR, "no compute nodes: %s", crypto_openssl_refusal());
        return -1;
    }
    struct node_listener *listener = daemon->node_listener ? NULL
                                                           : mem_calloc(1, sizeof(*listener));
    if (daemon->node_listener)
        return 0;
    if (!listener) {
        log_line(daemon->log, LOG_LEVEL_ERROR, "no memory to listen for compute nodes");
        return -1;
    }
    listener->daemon = daemon;
    list_init(&listener->callers);
    map_init(&listener->loads);
    map_init(&listener->tunnels);
    daemon->node_listener = listener;
    listener->fd = listen_within(daemon->config->ports, &listener->port);
    listener->timer = loop_timer_open(daemon->loop, expire_callers, listener);
    listener->watch = listener->fd < 0
                      ? NULL
                      : loop_watch_open(daemon->loop, listener->fd, node_listener_ready, listener);
    if (!listener->timer || !listener->watch) {
        log_line(daemon->log, LOG_LEVEL_ERROR, "cannot listen for compute nodes: %s",
                 strerror(errno));
        node_listener_close(daemon);
        return -1;
    }
    loop_watch_set(listener->watch, LOOP_READABLE);
    return 0;
}

void node_listener_close(struct daemon *daemon)
{
    struct node_listener *listener = daemon->node_listener;
    if (!listener)
        return;
    while (listener->loads.count)
        load_destroy(listener->loads.entries[listener->loads.count - 1].value);
    while (listener->tunnels.count) {
        struct tunnel *tunnel =
            (struct tunnel *)(uintptr_t)listener->tunnels.entries[listener->tunnels.count - 1].key;
        map_remove(&listener->tunnels, (uintptr_t)tunnel);
        tunnel_destroy(tunnel);
    }
    LIST_EACH(pos, following, &listener->callers)
        caller_destroy(LIST_ENTRY(pos, struct caller, link));
    map_fini(&listener->loads);
    map_fini(&listener->tunnels);
    loop_watch_close(listener->watch);
    loop_timer_close(listener->timer);
    if (listener->fd >= 0)
        close(listener->fd);
    mem_free(listener);
    daemon->node_listener = NULL;
}
