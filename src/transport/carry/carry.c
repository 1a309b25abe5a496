/* SPDX-License-Identifier: BSD-3-Clause */
/* The rules for opening and closing carriers.
 *
 * Both daemons run these rules. The one that has started the other has a |shell| for that host, and
 * only it can log in. When the mesh gets no answer from the host, it opens a stream, the host's
 * |next|. The stream becomes the |carrier| there at the reply, and on the other side at the first
 * datagram. So an old carrier is closed only once its successor works. The side that logs in closes
 * the carrier when UDP has proved itself, and pauses ever longer between logins that fail. */
#include "carry/carry.h"

#include "base/map.h"
#include "base/mem.h"
#include "base/str.h"
#include "base/time_units.h"

#include <string.h>

#define UDP_PROVEN_NS (5 * NS_PER_S)
/* The other side closes too, because a stalled stream does not bring it our close. */
#define UDP_PROVEN_THERE_NS (30 * NS_PER_S)
#define UNUSED_THERE_NS (60 * NS_PER_S)
#define TELL_AFTER_NS NS_PER_S /* a carrier may win the race by chance */
#define PROBE_MAX_NS (2 * NS_PER_S)
#define PAUSE_MAX_NS (60 * NS_PER_S)
#define STEADY_NS (10 * NS_PER_S) /* a path that works this long resets the pauses */
#define LOGIN_LIMIT_NS (10 * NS_PER_S)
#define LOGIN_LIMIT_MAX_NS (60 * NS_PER_S)
#define UNLINKED_NS (10 * NS_PER_S) /* longer than the core takes to welcome a new daemon */
#define WATCH_NS NS_PER_S           /* between looks at our addresses */
#define SLEPT_NS (2 * NS_PER_S)     /* a timer this late means that the computer slept */

enum {
    PROBES_PER_DEAD_AFTER = 8,
    DOUBLINGS_MAX = 6,
    ASTRAY_MAX = 8 /* logins in a row; a name may stand for several login nodes */
};

struct host {
    uint8_t key[SEAL_KEY_BYTES];
    struct mesh_contact *contact;
    void *shell; /* NULL if the host has logged in here */
    char *name;
    enum mesh_reach reach;
    uint64_t reach_ns; /* since when */
    bool has_link;
    uint64_t link_ns; /* when |has_link| last changed */

    uint32_t carrier;
    bool is_used;      /* an answer has come through a carrier since the last one was closed */
    bool is_told;      /* the log says that no UDP passes */
    uint64_t probe_ns; /* when the carrier is probed next */

    uint32_t next;   /* a login, or an accepted stream that has brought no datagram yet */
    bool is_channel; /* |next| has started the daemon */
    uint64_t next_until_ns;
    uint64_t login_ns;         /* no login before */
    unsigned logins;           /* since a path was steady */
    unsigned timeouts, astray; /* logins in a row that timed out, or found no daemon */
    bool is_refused;
    char why[CARRY_WHY_BYTES];
};

struct carry {
    struct carry_config config;
    struct map hosts;   /* by the start of their key */
    struct map streams; /* number -> struct host */
    uint32_t last_number;
    enum carry_stage stage;
    uint64_t deadline_ns;
    uint64_t watch_ns; /* the next look at our addresses; 0 = no host waits for a login */
    uint64_t addresses;
};

/* ---- hosts and streams ---- */

static uint64_t key_start(const uint8_t *key)
{
    uint64_t start;
    memcpy(&start, key, sizeof(start));
    return start;
}

static struct host *host_find(const struct carry *carry, const uint8_t *key)
{
    struct host *host = map_get(&carry->hosts, key_start(key));
    return host && memcmp(host->key, key, SEAL_KEY_BYTES) == 0 ? host : NULL;
}

static struct host *host_create(struct carry *carry, const uint8_t *key, const char *name,
                                uint64_t now_ns)
{
    struct host *host = mem_calloc(1, sizeof(*host));
    if (!host)
        return NULL;
    *host = (struct host){.name = mem_strdup(name), .reach_ns = now_ns, .link_ns = now_ns};
    memcpy(host->key, key, SEAL_KEY_BYTES);
    host->contact = host->name ? mesh_contact_add(carry->config.mesh, key, host) : NULL;
    carry->deadline_ns = 0;
    if (host->contact && map_put(&carry->hosts, key_start(key), host) == 0)
        return host;
    if (host->contact)
        mesh_contact_remove(host->contact, now_ns);
    mem_free(host->name);
    mem_free(host);
    return NULL;
}

static void host_refresh(struct host *host, uint64_t now_ns)
{
    const enum mesh_reach reach = mesh_contact_reach(host->contact);
    if (host->has_link != mesh_contact_has_link(host->contact)) {
        host->has_link = !host->has_link;
        host->link_ns = now_ns;
    }
    if (reach == host->reach)
        return;
    if (reach == MESH_REACH_NONE && now_ns - host->reach_ns >= STEADY_NS)
        host->logins = 0;
    if (reach != MESH_REACH_NONE) {
        host->timeouts = host->astray = 0;
        host->why[0] = '\0';
    }
    host->is_used |= reach == MESH_REACH_CARRIER;
    host->reach = reach;
    host->reach_ns = now_ns;
}

/* Counts the other hosts that have a stream. A host with two is counted by its carrier alone. */
static bool has_room(const struct carry *carry, const struct host *host)
{
    size_t count = 0;
    for (size_t i = 0; i < carry->streams.count; i++) {
        const struct host *other = carry->streams.entries[i].value;
        if (other != host && (!other->carrier || other->carrier == carry->streams.entries[i].key))
            count++;
    }
    return count < CARRY_HOSTS_MAX;
}

/* Numbers the next stream of |host|. Returns 0 without memory. */
static uint32_t next_open(struct carry *carry, struct host *host, uint64_t until_ns)
{
    carry->last_number = carry->last_number % UINT32_MAX + 1;
    if (map_put(&carry->streams, carry->last_number, host) < 0)
        return 0;
    host->next_until_ns = until_ns;
    host->is_channel = false;
    carry->deadline_ns = 0;
    return host->next = carry->last_number;
}

static void stream_close(struct carry *carry, uint32_t *number, bool is_sound)
{
    const struct carry_handler *handler = &carry->config.handler;
    if (map_remove(&carry->streams, *number))
        handler->close(handler->context, *number, is_sound);
    *number = 0;
}

/* The next stream takes the place of the carrier. */
static void next_take(struct carry *carry, struct host *host, uint64_t now_ns)
{
    stream_close(carry, &host->carrier, false);
    host->carrier = host->next;
    host->next = 0;
    host->probe_ns = now_ns;
    mesh_contact_set_carrier(host->contact, host->carrier, now_ns);
    carry->deadline_ns = 0;
}

static void host_destroy(struct carry *carry, struct host *host, uint64_t now_ns)
{
    const struct carry_handler *handler = &carry->config.handler;
    stream_close(carry, &host->next, false);
    stream_close(carry, &host->carrier, false);
    mesh_contact_remove(host->contact, now_ns);
    if (host->shell)
        handler->forget(handler->context, host->shell);
    map_remove(&carry->hosts, key_start(host->key));
    mem_free(host->name);
    mem_free(host);
}

/* ---- logins ---- */

static uint64_t back_off_ns(uint64_t first_ns, unsigned times, uint64_t most_ns)
{
    return MIN_OF(first_ns << MIN_OF(times, (unsigned)DOUBLINGS_MAX), most_ns);
}

static bool wants_login(const struct carry *carry, const struct host *host)
{
    return host->shell && host->reach == MESH_REACH_NONE && !host->is_refused &&
           carry->stage != CARRY_HALTING && (host->has_link || carry->stage == CARRY_JOINING);
}

/* Sets the earliest time of the next login. Called when a login is over, whatever came of it. */
static void login_pause(struct host *host, uint64_t now_ns)
{
    host->login_ns = now_ns +
                     back_off_ns(NS_PER_S, host->logins ? host->logins - 1 : 0, PAUSE_MAX_NS);
}

/* A reason is logged once, however often it recurs. */
static void note_failure(struct carry *carry, struct host *host, const char *why,
                         const char *advice)
{
    if (strncmp(host->why, why, sizeof(host->why) - 1) == 0 && !host->is_refused)
        return;
    str_copy(host->why, sizeof(host->why), why);
    if (host->is_refused)
        log_line(carry->config.log, LOG_LEVEL_WARN,
                 "host \"%s\": no path through ssh: %s%s; `pvm add %s` tries again", host->name,
                 why, advice, host->name);
    else
        log_line(carry->config.log, LOG_LEVEL_INFO, "host \"%s\": no path through ssh: %s%s",
                 host->name, why, advice);
}

static void login_begin(struct carry *carry, struct host *host, uint64_t now_ns)
{
    const struct carry_handler *handler = &carry->config.handler;
    const uint64_t limit_ns = back_off_ns(LOGIN_LIMIT_NS, host->timeouts, LOGIN_LIMIT_MAX_NS);
    char why[CARRY_WHY_BYTES] = "no memory";
    host->logins++;
    if (!has_room(carry, host))
        str_format(why, sizeof(why), "%d other hosts use one, which is the limit", CARRY_HOSTS_MAX);
    else if (next_open(carry, host, now_ns + limit_ns) &&
             handler->login(handler->context, host->shell, host->next, why) == 0)
        return;
    map_remove(&carry->streams, host->next);
    host->next = 0;
    login_pause(host, now_ns);
    note_failure(carry, host, why, "");
}

static void login_expire(struct carry *carry, struct host *host, uint64_t now_ns)
{
    char why[CARRY_WHY_BYTES];
    /* A channel is closed as sound, so that its command lives on: until the new daemon has joined,
     * it would end with that command. */
    stream_close(carry, &host->next, host->is_channel);
    if (!host->shell)
        return;
    str_format(
        why, sizeof(why), "no pvmd has answered the login within %u s",
        (unsigned)(back_off_ns(LOGIN_LIMIT_NS, host->timeouts++, LOGIN_LIMIT_MAX_NS) / NS_PER_S));
    login_pause(host, now_ns);
    if (host->reach == MESH_REACH_NONE)
        note_failure(carry, host, why, "");
}

/* The host that has waited longest goes first. */
static void begin_logins(struct carry *carry, uint64_t now_ns)
{
    for (;;) {
        struct host *first = NULL;
        size_t running = 0;
        MAP_EACH(struct host, host, &carry->hosts) {
            if (host->shell && host->next && !host->is_channel)
                running++;
            if (!host->next && wants_login(carry, host) && host->login_ns <= now_ns &&
                (!first || host->login_ns < first->login_ns))
                first = host;
        }
        if (!first || running >= CARRY_LOGINS_MAX)
            return;
        login_begin(carry, first, now_ns);
    }
}

static void start_afresh(struct host *host, uint64_t now_ns)
{
    host->logins = host->next ? 1 : 0;
    host->timeouts = host->astray = 0;
    host->login_ns = now_ns;
}

/* New addresses, or a late timer after a sleep, mean that the network may have changed. Logins that
 * were begun in the old network would hang, so they start again. */
static void watch_network(struct carry *carry, uint64_t now_ns)
{
    const struct carry_handler *handler = &carry->config.handler;
    bool is_wanted = false;
    MAP_EACH(const struct host, host, &carry->hosts)
        is_wanted |= wants_login(carry, host);
    if (!is_wanted)
        carry->watch_ns = 0;
    if (!is_wanted || now_ns < carry->watch_ns)
        return;
    const uint64_t addresses = handler->addresses(handler->context);
    const bool is_new = carry->watch_ns &&
                        (addresses != carry->addresses || now_ns - carry->watch_ns >= SLEPT_NS);
    carry->addresses = addresses;
    carry->watch_ns = now_ns + WATCH_NS;
    MAP_EACH(struct host, host, &carry->hosts) {
        if (!is_new || !wants_login(carry, host))
            continue;
        if (!host->is_channel)
            stream_close(carry, &host->next, false);
        start_afresh(host, now_ns);
    }
}

/* ---- deadlines ---- */

/* True if |at_ns| has come. Otherwise it becomes a deadline. */
static bool is_due(struct carry *carry, uint64_t at_ns, uint64_t now_ns)
{
    if (at_ns > now_ns)
        carry->deadline_ns = MIN_OF(carry->deadline_ns, at_ns);
    return at_ns <= now_ns;
}

static void log_path(struct carry *carry, struct host *host, uint64_t now_ns)
{
    if (!host->is_told && host->reach == MESH_REACH_CARRIER &&
        is_due(carry, host->reach_ns + TELL_AFTER_NS, now_ns)) {
        host->is_told = true;
        log_line(carry->config.log, LOG_LEVEL_INFO,
                 "host \"%s\": no UDP passes, so its traffic goes through ssh; open PVM_PORTS for "
                 "more speed",
                 host->name);
    } else if (host->is_told && host->reach == MESH_REACH_UDP) {
        host->is_told = false;
        log_line(carry->config.log, LOG_LEVEL_INFO, "host \"%s\": UDP passes again", host->name);
    }
}

static void close_for_udp(struct carry *carry, struct host *host, uint64_t now_ns)
{
    uint64_t wait_ns = UDP_PROVEN_THERE_NS;
    if (host->shell)
        wait_ns = host->is_used ? UDP_PROVEN_NS : 0;
    if (host->is_channel)
        stream_close(carry, &host->next, true);
    /* A login gets time to complete, because sshd may count an abandoned one as a failure. */
    if (host->shell && host->next && is_due(carry, host->reach_ns + UDP_PROVEN_NS, now_ns)) {
        stream_close(carry, &host->next, false);
        login_pause(host, now_ns);
    }
    if (host->carrier && is_due(carry, host->reach_ns + wait_ns, now_ns)) {
        stream_close(carry, &host->carrier, true);
        mesh_contact_set_carrier(host->contact, 0, now_ns);
    }
    host->is_used &= host->carrier != 0;
}

/* The other side cannot log in, so this one must notice a stalled carrier even if it has nothing to
 * say. The probes also keep the stream alive in a NAT, and make an idle link try UDP. */
static void probe_carrier(struct carry *carry, struct host *host, uint64_t now_ns)
{
    if (!is_due(carry, host->probe_ns, now_ns))
        return;
    mesh_contact_probe(host->contact, now_ns);
    host->probe_ns = now_ns +
                     MIN_OF(PROBE_MAX_NS, carry->config.dead_after_ns / PROBES_PER_DEAD_AFTER);
    is_due(carry, host->probe_ns, now_ns);
}

static bool is_over(struct carry *carry, const struct host *host, uint64_t now_ns)
{
    if (host->reach == MESH_REACH_DEAD || (!host->shell && !host->carrier && !host->next))
        return true;
    if (host->shell && host->reach == MESH_REACH_NONE && carry->config.give_up_ns &&
        is_due(carry, host->reach_ns + carry->config.give_up_ns, now_ns))
        return true;
    return host->shell && !host->has_link && carry->stage != CARRY_JOINING &&
           is_due(carry, host->link_ns + UNLINKED_NS, now_ns);
}

static void host_run(struct carry *carry, struct host *host, uint64_t now_ns)
{
    if (host->next && is_due(carry, host->next_until_ns, now_ns))
        login_expire(carry, host, now_ns);
    if (host->reach == MESH_REACH_UDP)
        close_for_udp(carry, host, now_ns);
    else if (host->shell && host->carrier && carry->stage != CARRY_HALTING)
        probe_carrier(carry, host, now_ns);
    if (host->shell)
        log_path(carry, host, now_ns);
    if (is_over(carry, host, now_ns))
        host_destroy(carry, host, now_ns);
}

static void set_stage(struct carry *carry, enum carry_stage stage, uint64_t now_ns)
{
    MAP_EACH(struct host, host, &carry->hosts)
        host->link_ns = now_ns;
    carry->stage = stage;
    carry->deadline_ns = 0;
}

/* A function that changes a host sets |deadline_ns| to 0, and carry_run() then runs another
 * round. */
static void run_round(struct carry *carry, uint64_t now_ns)
{
    carry->deadline_ns = UINT64_MAX;
    watch_network(carry, now_ns);
    MAP_EACH_BACKWARDS(struct host, host, &carry->hosts)
        host_run(carry, host, now_ns);
    begin_logins(carry, now_ns);
    if (carry->watch_ns)
        is_due(carry, carry->watch_ns, now_ns);
    MAP_EACH(const struct host, host, &carry->hosts) {
        if (!host->next && wants_login(carry, host))
            is_due(carry, host->login_ns, now_ns);
    }
}

void carry_run(struct carry *carry, enum carry_stage stage, uint64_t now_ns)
{
    struct host *changed;
    while ((changed = mesh_next_contact(carry->config.mesh))) {
        host_refresh(changed, now_ns);
        carry->deadline_ns = 0;
    }
    if (stage != carry->stage)
        set_stage(carry, stage, now_ns);
    while (carry->deadline_ns <= now_ns)
        run_round(carry, now_ns);
}

uint64_t carry_deadline(const struct carry *carry)
{
    return carry->deadline_ns;
}

/* ---- calls of the shell ---- */

struct carry *carry_create(const struct carry_config *config)
{
    struct carry *carry = mem_calloc(1, sizeof(*carry));
    if (!carry)
        return NULL;
    *carry = (struct carry){.config = *config, .deadline_ns = UINT64_MAX};
    return carry;
}

void carry_destroy(struct carry *carry, uint64_t now_ns)
{
    if (!carry)
        return;
    MAP_EACH_BACKWARDS(struct host, host, &carry->hosts)
        host_destroy(carry, host, now_ns);
    map_fini(&carry->hosts);
    map_fini(&carry->streams);
    mem_free(carry);
}

int carry_add(struct carry *carry, const uint8_t *key, const char *name, void *host,
              uint64_t now_ns)
{
    /* An earlier daemon of that name has left its place to this one. */
    MAP_EACH_BACKWARDS(struct host, old, &carry->hosts) {
        if (old->shell && old->reach == MESH_REACH_NONE && str_equal(old->name, name))
            host_destroy(carry, old, now_ns);
    }
    struct host *added = host_create(carry, key, name, now_ns);
    if (added)
        added->shell = host;
    return added ? 0 : -1;
}

uint32_t carry_add_channel(struct carry *carry, const uint8_t *key, uint64_t now_ns)
{
    struct host *host = host_find(carry, key);
    if (!host || !has_room(carry, host) || !next_open(carry, host, now_ns + LOGIN_LIMIT_NS))
        return 0;
    host->is_channel = true;
    return host->next;
}

void carry_replied(struct carry *carry, uint32_t number, uint64_t now_ns)
{
    struct host *host = map_get(&carry->streams, number);
    if (!host || host->next != number)
        return;
    host_refresh(host, now_ns);
    if (!host->is_channel)
        login_pause(host, now_ns);
    host->timeouts = host->astray = 0;
    carry->deadline_ns = 0;
    if (host->reach == MESH_REACH_UDP || host->reach == MESH_REACH_CARRIER)
        stream_close(carry, &host->next, true);
    else
        next_take(carry, host, now_ns);
}

void carry_retry(struct carry *carry, const char *name, uint64_t now_ns)
{
    MAP_EACH(struct host, host, &carry->hosts) {
        if (!host->shell || !str_equal(host->name, name))
            continue;
        host->is_refused = false;
        start_afresh(host, now_ns);
        carry->deadline_ns = 0;
    }
}

bool carry_has_host(const struct carry *carry, const char *name)
{
    MAP_EACH(const struct host, host, &carry->hosts) {
        if (host->shell && (host->carrier || host->reach == MESH_REACH_NONE) && !host->astray &&
            str_equal(host->name, name))
            return true;
    }
    return false;
}

bool carry_next_loss(const struct carry *carry, size_t *position, struct carry_loss *loss)
{
    while (*position < carry->hosts.count) {
        const struct host *host = carry->hosts.entries[(*position)++].value;
        if (host->shell && host->has_link && host->reach == MESH_REACH_NONE &&
            (host->is_used || host->is_refused)) {
            *loss = (struct carry_loss){host->name, host->reach_ns, host->why};
            return true;
        }
    }
    return false;
}

uint32_t carry_accept(struct carry *carry, const uint8_t *key, uint64_t now_ns)
{
    struct host *host = host_find(carry, key);
    if (!host)
        host = host_create(carry, key, "", now_ns);
    if (!host || host->shell || !has_room(carry, host))
        return 0;
    stream_close(carry, &host->next, false);
    return next_open(carry, host, now_ns + UNUSED_THERE_NS);
}

void carry_receive(struct carry *carry, uint32_t number, const uint8_t *bytes, size_t length,
                   uint64_t now_ns)
{
    struct host *host = map_get(&carry->streams, number);
    if (!host)
        return;
    if (host->next == number) {
        next_take(carry, host, now_ns);
        host->reach_ns = now_ns; /* the other side doubts UDP */
    }
    mesh_receive_carried(carry->config.mesh, bytes, length, now_ns);
}

void carry_ended(struct carry *carry, uint32_t number, enum carry_end end, const char *why,
                 const char *advice, uint64_t now_ns)
{
    struct host *host = map_remove(&carry->streams, number);
    if (!host)
        return;
    carry->deadline_ns = 0;
    if (host->carrier == number) {
        host->carrier = 0;
        mesh_contact_set_carrier(host->contact, 0, now_ns);
    } else {
        host->next = 0;
        if (!host->is_channel)
            login_pause(host, now_ns);
        host->astray = end == CARRY_ASTRAY ? host->astray + 1 : 0;
        host->is_refused = end == CARRY_REFUSED || host->astray >= ASTRAY_MAX;
    }
    host_refresh(host, now_ns);
    const bool matters = host->reach == MESH_REACH_NONE && carry->stage != CARRY_HALTING;
    if (host->shell && host->has_link && (matters || host->is_refused))
        note_failure(carry, host, why, advice);
}
