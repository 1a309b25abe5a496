/* SPDX-License-Identifier: BSD-3-Clause */
/* The layer's public functions: they find the link, and keep the queues and timers of all links. */
#include "link/link.h"

#include "base/mem.h"

#include <string.h>

#define LATE_MAX_NS UINT64_C(500000000)
#define LATE_ANSWER_MAX_NS UINT64_C(2000000000)
#define LATE_MEMORY_NS UINT64_C(1000000000)
#define BARE_CALL_NS UINT64_C(1000000000)       /* silence before a peer is called anew */
#define NEW_PSK_SPREAD_NS UINT64_C(60000000000) /* links rekey for a new psk within this time */

static bool config_is_valid(const struct mesh_config *config)
{
    return config->datagram_bytes_max >= MESH_DATAGRAM_BYTES_MIN &&
           config->datagram_bytes_max <= MESH_DATAGRAM_BYTES_MAX;
}

struct mesh *mesh_create(const struct mesh_config *config, uint64_t now_ns)
{
    CHECK(config_is_valid(config));
    struct mesh *mesh = mem_calloc(1, sizeof(*mesh));
    if (!mesh)
        return NULL;
    mesh->config = *config;
    exchanges_init(&mesh->exchanges);
    map_init(&mesh->links);
    map_init(&mesh->keys);
    map_init(&mesh->sessions);
    map_init(&mesh->contacts);
    list_init(&mesh->changed_contacts);
    heap_init(&mesh->timers);
    heap_node_init(&mesh->credit_timer);
    list_init(&mesh->ready);
    list_init(&mesh->events);
    list_init(&mesh->goodbyes);
    list_init(&mesh->relayed);
    credit_init(&mesh->credit, config->receive_buffer_bytes);
    const struct seal_crypto *crypto = config->crypto;
    if ((crypto &&
         crypto->public_key(crypto->context, config->private_key, mesh->public_key) < 0) ||
        heap_set(&mesh->timers, &mesh->credit_timer, UINT64_MAX) < 0) {
        mesh_destroy(mesh);
        return NULL;
    }
    return mesh;
}

/* ---- packets that wait ---- */

bool packets_add(struct list *packets, const struct mesh_address *address, const uint8_t *bytes,
                 size_t length, uint64_t now_ns)
{
    struct kept_packet *packet = mem_alloc(sizeof(*packet) + length);
    if (!packet)
        return false;
    *packet = (struct kept_packet){.address = *address, .since_ns = now_ns, .length = length};
    memcpy(packet->bytes, bytes, length);
    list_init(&packet->node);
    list_push_back(packets, &packet->node);
    return true;
}

struct kept_packet *packets_take(struct list *packets)
{
    struct list *node = list_first(packets);
    if (!node)
        return NULL;
    list_remove(node);
    return LIST_ENTRY(node, struct kept_packet, node);
}

void packets_free(struct list *packets)
{
    LIST_EACH_ENTRY(struct kept_packet, packet, packets, node)
        mem_free(packet);
}

/* ---- events ---- */

static void event_done(struct event_node *event)
{
    list_remove(&event->node);
    switch (event->kind) {
    case MESH_CONTROL:
    case MESH_FLOW_FRAME:
    case MESH_NOTE:
        inframe_destroy(event->owner);
        break;
    case MESH_FLOW_ACKED:
    case MESH_FLOW_RESET:
        outflow_event_done(event->owner);
        break;
    case MESH_UP:
    case MESH_DOWN:
    case MESH_DEATH_NOTICE:
    case MESH_SESSION:
    case MESH_CONTROL_ACKED:
        break;
    }
}

/* Drops the events of |link|, or all events if it is NULL. */
static void mesh_drop_events(struct mesh *mesh, const struct link *link)
{
    LIST_EACH_ENTRY(struct event_node, event, &mesh->events, node) {
        if (!link || event->link == link)
            event_done(event);
    }
}

/* Moves the unit's buffer into the event. The first byte of a control message is its kind. */
static void event_take_unit(struct event_node *node, struct mesh_event *event)
{
    struct inframe *frame = node->owner;
    size_t skip = node->kind == MESH_CONTROL ? 1 : 0;
    event->payload = (struct slice){
        .buf = frame->buf, .data = frame->buf->data + skip, .length = frame->length - skip};
    event->bytes = event->payload.length;
    frame->buf = NULL;
    if (node->kind == MESH_CONTROL && node->link->live && !node->is_orphan)
        link_control_consumed(node->link, frame->length);
}

bool mesh_next_event(struct mesh *mesh, struct mesh_event *event)
{
    struct list *first = list_first(&mesh->events);
    if (!first)
        return false;
    struct event_node *node = LIST_ENTRY(first, struct event_node, node);
    *event = (struct mesh_event){.kind = node->kind,
                                 .peer = node->link->peer,
                                 .source = node->source,
                                 .destination = node->destination,
                                 .reason = node->kind == MESH_DOWN ? node->reason : NULL};
    if (node->kind == MESH_CONTROL || node->kind == MESH_FLOW_FRAME || node->kind == MESH_NOTE)
        event_take_unit(node, event);
    if (node->kind == MESH_FLOW_ACKED) {
        struct outflow *flow = node->owner;
        event->bytes = flow->acked_bytes;
        event->extra_bytes = (uint32_t)(flow->window_bytes - MESH_FLOW_WINDOW_BYTES);
        flow->acked_bytes = 0;
    } else if (node->kind == MESH_CONTROL_ACKED) {
        event->bytes = node->link->live->counted_bytes;
        node->link->live->counted_bytes = 0;
    }
    event_done(node);
    return true;
}

/* ---- peers ---- */

static struct link *mesh_link(const struct mesh *mesh, uint64_t peer)
{
    return map_get(&mesh->links, peer);
}

/* Queues a GRANT for each peer whose quota has changed. */
static void mesh_tell_credit(struct mesh *mesh)
{
    struct credit_quota *quota;
    while ((quota = credit_next_changed(&mesh->credit))) {
        struct live *live = CONTAINER_OF(quota, struct live, quota);
        live->grant_now = true;
        link_wake(live->link);
    }
    uint64_t at_ns = credit_deadline_ns(&mesh->credit);
    if (mesh->credit_timer.key != at_ns)
        (void)heap_set(&mesh->timers, &mesh->credit_timer, at_ns);
}

static void mesh_count_peers(struct mesh *mesh)
{
    if (!credit_set_peers(&mesh->credit, mesh->links.count))
        return;
    MAP_EACH(struct link, link, &mesh->links) {
        if (link->live)
            credit_quota_refresh(&mesh->credit, &link->live->quota);
    }
    mesh_tell_credit(mesh);
}

static void mesh_forget_key(struct mesh *mesh, const struct link *gone)
{
    uint64_t prefix = mesh_key_prefix(gone->public_key);
    if (map_get(&mesh->keys, prefix) != gone)
        return;
    map_remove(&mesh->keys, prefix);
    MAP_EACH(struct link, link, &mesh->links) {
        if (link != gone && mesh_key_prefix(link->public_key) == prefix) {
            /* reuses the freed entry, so it cannot fail */
            (void)map_put(&mesh->keys, prefix, link);
            return;
        }
    }
}

int mesh_peer_add(struct mesh *mesh, const struct mesh_peer_config *config, uint64_t now_ns)
{
    if (!mesh->config.crypto || mesh_link(mesh, config->peer))
        return -1;
    struct link *link = link_create(mesh, config);
    if (!link)
        return -1;
    if (map_put(&mesh->links, link->peer, link) < 0) {
        link_destroy(link);
        return -1;
    }
    if (map_put(&mesh->keys, mesh_key_prefix(link->public_key), link) < 0) {
        map_remove(&mesh->links, link->peer);
        link_destroy(link);
        return -1;
    }
    mesh_count_peers(mesh);
    return 0;
}

/* The first psk: rekeys at once, because only a member with a psk may use relays. */
static void link_joined(struct link *link, uint64_t now_ns)
{
    bool was_calling = link->live->calling;
    link_calling_stop(link);
    link->live->calling_pause_ns = 0;
    if (link->live->current || was_calling)
        link_call(link, now_ns);
}

/* Spreads the rekeying over time. When many hosts are lost, a key exchange with every peer for each
 * loss would make the survivors unresponsive too. The delay is safe: a removed host knows only its
 * own sessions. */
static void link_psk_changed(struct link *link, uint64_t now_ns)
{
    struct live *live = link->live;
    if (live->current && !live->new_psk_ns)
        live->new_psk_ns = now_ns + NEW_PSK_SPREAD_NS / 256 * (1 + (live->instance & 0xff));
}

void mesh_peer_set_psk(struct mesh *mesh, uint64_t peer, const uint8_t *psk, uint32_t epoch,
                       uint64_t now_ns)
{
    struct link *link = mesh_link(mesh, peer);
    if (!link || (epoch == link->psk_epoch && memcmp(psk, link->psk, SEAL_KEY_BYTES) == 0))
        return;
    if (!link->previous_psk)
        link->previous_psk = mem_alloc(SEAL_KEY_BYTES); /* on failure the old psk is dropped */
    if (link->previous_psk)
        memcpy(link->previous_psk, link->psk, SEAL_KEY_BYTES);
    link->previous_psk_epoch = link->psk_epoch;
    mesh->psks[link->psk_epoch % PSKS_KNOWN].epoch = link->psk_epoch;
    memcpy(mesh->psks[link->psk_epoch % PSKS_KNOWN].psk, link->psk, SEAL_KEY_BYTES);
    memcpy(link->psk, psk, SEAL_KEY_BYTES);
    link->psk_epoch = epoch;
    if (!link->live || link_is_over(link))
        return;
    if (link->previous_psk_epoch)
        link_psk_changed(link, now_ns);
    else
        link_joined(link, now_ns);
    link_schedule(link);
}

void mesh_peer_accept_bare(struct mesh *mesh, uint64_t peer, bool accepts)
{
    struct link *link = mesh_link(mesh, peer);
    if (link)
        link->accepts_bare = accepts;
}

/* A peer that removed us has dropped the keys and responds only to a new handshake. */
static void call_if_forgotten(struct link *link, uint64_t now_ns)
{
    const struct live *live = link->live;
    if (link->accepts_bare && live->current && now_ns - live->received_ns >= BARE_CALL_NS &&
        !link_seems_busy(link, now_ns))
        link_call(link, now_ns);
}

/* Without memory the GOODBYE is lost, as it may be on the way. */
static void mesh_queue_goodbye(struct mesh *mesh, struct link *link, uint64_t now_ns)
{
    uint8_t packet[MESH_DEATH_NOTICE_BYTES_MAX];
    const size_t length = link_goodbye(link, packet);
    if (length == 0)
        return;
    struct mesh_address to = link->live->path;
    if (mesh_address_is_via(&to))
        link_relay_send(link, &to, packet, length, now_ns);
    else if (link_name_carrier(link, &to))
        (void)packets_add(&mesh->goodbyes, &to, packet, length, now_ns);
}

void mesh_peer_remove(struct mesh *mesh, uint64_t peer, bool say_goodbye, uint64_t now_ns)
{
    struct link *link = mesh_link(mesh, peer);
    if (!link)
        return;
    if (say_goodbye)
        mesh_queue_goodbye(mesh, link, now_ns);
    mesh_drop_events(mesh, link);
    map_remove(&mesh->links, peer);
    mesh_forget_key(mesh, link);
    link_destroy(link);
    mesh_count_peers(mesh);
    credit_run(&mesh->credit, now_ns);
    mesh_tell_credit(mesh);
}

void mesh_destroy(struct mesh *mesh)
{
    if (!mesh)
        return;
    mesh_drop_events(mesh, NULL);
    MAP_EACH(struct link, link, &mesh->links)
        link_destroy(link);
    packets_free(&mesh->goodbyes);
    exchanges_fini(&mesh->exchanges);
    map_fini(&mesh->links);
    map_fini(&mesh->keys);
    map_fini(&mesh->sessions);
    map_fini(&mesh->contacts);
    heap_fini(&mesh->timers);
    noise_wipe_bytes(&mesh->config, sizeof(mesh->config));
    noise_wipe_bytes(mesh->psks, sizeof(mesh->psks));
    mem_free(mesh);
}

const uint8_t *mesh_public_key(const struct mesh *mesh)
{
    return mesh->public_key;
}

const struct mesh_counters *mesh_counters(const struct mesh *mesh)
{
    return &mesh->counters;
}

bool mesh_peer_relay(const struct mesh *mesh, uint64_t peer, uint64_t *relay)
{
    const struct link *link = mesh_link(mesh, peer);
    const struct link *through = link ? link_relay(link) : NULL;
    if (through)
        *relay = through->peer;
    return through != NULL;
}

uint64_t mesh_peer_asking_ns(const struct mesh *mesh, uint64_t peer)
{
    const struct link *link = mesh_link(mesh, peer);
    return link && link->live ? link->live->asking_ns : 0;
}

const struct mesh_address *mesh_peer_address(const struct mesh *mesh, uint64_t peer)
{
    const struct link *link = mesh_link(mesh, peer);
    const struct live *live = link ? link->live : NULL;
    return live && live->has_path && mesh_address_is_udp(&live->path) ? &live->path : NULL;
}

bool mesh_peer_is_carried(const struct mesh *mesh, uint64_t peer)
{
    const struct link *link = mesh_link(mesh, peer);
    return link && link->live && link_is_carried(link);
}

uint64_t mesh_peer_unacked_bytes(const struct mesh *mesh, uint64_t peer)
{
    const struct link *link = mesh_link(mesh, peer);
    return link && link->live ? link->live->out_bytes : 0;
}

/* ---- sending ---- */

static int send_control(struct mesh *mesh, uint64_t peer, const void *bytes, size_t length,
                        bool is_counted, uint64_t now_ns)
{
    struct link *link = mesh_link(mesh, peer);
    if (!link || length > MESH_CONTROL_BYTES_MAX)
        return -1;
    if (link_is_over(link))
        return 0; /* the peer is gone, and an event has reported that */
    struct buf *buf = link_live(link, now_ns) ? buf_create(length + 1) : NULL;
    if (!buf)
        return -1;
    buf->data[0] = 0;
    if (length)
        memcpy(buf->data + 1, bytes, length);
    struct slice unit = slice_of(buf, 0, length + 1);
    int result = outlane_write(&link->live->control, NULL, 0, unit);
    slice_drop(&unit);
    buf_drop(buf);
    if (result < 0)
        return -1;
    LIST_ENTRY(link->live->control.frames.prev, struct outframe, all)->is_counted = is_counted;
    link_out(link, length + 1, 0);
    link_wake(link);
    return 0;
}

int mesh_send_control(struct mesh *mesh, uint64_t peer, const void *bytes, size_t length,
                      uint64_t now_ns)
{
    return send_control(mesh, peer, bytes, length, false, now_ns);
}

int mesh_send_counted(struct mesh *mesh, uint64_t peer, const void *bytes, size_t length,
                      uint64_t now_ns)
{
    return send_control(mesh, peer, bytes, length, true, now_ns);
}

void mesh_peer_hurry(struct mesh *mesh, uint64_t peer)
{
    const struct link *link = mesh_link(mesh, peer);
    if (link && link->live)
        link->live->is_hurried = true;
}

int mesh_send_note(struct mesh *mesh, uint64_t peer, const void *bytes, size_t length,
                   uint64_t now_ns)
{
    struct link *link = mesh_link(mesh, peer);
    if (!link || length == 0 || length > MESH_NOTE_BYTES_MAX)
        return -1;
    if (link_is_over(link))
        return 0;
    if (link_note(link, bytes, length, now_ns) < 0)
        return -1;
    call_if_forgotten(link, now_ns);
    return 0;
}

size_t mesh_death_notice(struct mesh *mesh, uint64_t peer, struct mesh_address *to, uint8_t *bytes)
{
    struct link *link = mesh_link(mesh, peer);
    if (!link || !link->live || !link->live->current || mesh_address_is_via(&link->live->path))
        return 0;
    *to = link->live->path;
    return link_name_carrier(link, to) ? link_death_notice(link, bytes) : 0;
}

_Static_assert((int)MESH_HEAD_BYTES_MAX == (int)OUTLANE_HEAD_BYTES_MAX, "kept with the frame");

int mesh_flow_write_headed(struct mesh *mesh, uint64_t peer, uint32_t source, uint32_t destination,
                           const void *head, size_t head_length, struct slice body, uint64_t now_ns)
{
    struct link *link = mesh_link(mesh, peer);
    const size_t length = head_length + body.length;
    if (!link || length == 0 || length > MESH_FRAME_BYTES_MAX || head_length > MESH_HEAD_BYTES_MAX)
        return -1;
    if (link_is_over(link))
        return 0;
    if (!link_live(link, now_ns))
        return -1;
    return link_flows_write(link, source, destination, head, head_length, body);
}

void mesh_flow_consume(struct mesh *mesh, uint64_t peer, uint32_t source, uint32_t destination,
                       uint64_t bytes, uint64_t now_ns)
{
    struct link *link = mesh_link(mesh, peer);
    if (link && link->live)
        link_flows_consume(link, source, destination, bytes);
}

void mesh_peer_acknowledge(struct mesh *mesh, uint64_t peer)
{
    struct link *link = mesh_link(mesh, peer);
    if (link && link->live && link->live->acks.due_ns != UINT64_MAX) {
        link->live->acks.due_ns = 0;
        link_wake(link);
    }
}

void mesh_flow_reset(struct mesh *mesh, uint64_t peer, uint32_t source, uint32_t destination,
                     uint64_t now_ns)
{
    struct link *link = mesh_link(mesh, peer);
    if (!link)
        return;
    LIST_EACH_ENTRY(struct event_node, event, &mesh->events, node) {
        if (event->link == link && event->kind == MESH_FLOW_FRAME && event->source == source &&
            event->destination == destination)
            event_done(event);
    }
    if (link->live)
        link_flows_reset(link, source, destination);
}

/* ---- datagrams and time ---- */

void mesh_receive_packet(struct mesh *mesh, const struct mesh_address *from, const uint8_t *bytes,
                         size_t length, uint64_t now_ns)
{
    switch (length ? bytes[0] : 0) {
    case PACKET_HELLO:
        mesh_receive_hello(mesh, from, bytes, length, now_ns);
        break;
    case PACKET_ANSWER:
        mesh_receive_answer(mesh, from, bytes, length, now_ns);
        break;
    case PACKET_SEALED:
        mesh_receive_sealed(mesh, from, bytes, length, now_ns);
        break;
    default:
        mesh->counters.dropped_malformed++;
        break;
    }
}

/* |from| is NULL if the datagram has no valid source. */
static void receive_from(struct mesh *mesh, const struct mesh_address *from, const uint8_t *bytes,
                         size_t length, uint64_t now_ns)
{
    mesh->counters.datagrams_in++;
    if (!from) {
        mesh->counters.dropped_malformed++;
        return;
    }
    if (!mesh->config.crypto) {
        mesh->counters.dropped_unknown++;
        return;
    }
    mesh_receive_packet(mesh, from, bytes, length, now_ns);
    mesh_receive_relayed(mesh, now_ns);
    mesh_tell_credit(mesh);
}

void mesh_receive(struct mesh *mesh, const struct mesh_address *from, const uint8_t *bytes,
                  size_t length, uint64_t now_ns)
{
    receive_from(mesh, mesh_address_is_udp(from) ? from : NULL, bytes, length, now_ns);
}

void mesh_receive_carried(struct mesh *mesh, const uint8_t *bytes, size_t length, uint64_t now_ns)
{
    receive_from(mesh, &link_carrier_path, bytes, length, now_ns);
}

void mesh_unreachable(struct mesh *mesh, const struct mesh_address *to, uint64_t now_ns)
{
    if (mesh_is_crowd(mesh)) /* each host with a note for a lost voter would search for it */
        return;
    MAP_EACH(struct link, link, &mesh->links) {
        struct live *live = link->live;
        if (!live || !live->current || !live->has_path || live->ping_now ||
            live->loss.in_flight_count || !mesh_address_is_same(&live->path, to))
            continue; /* a packet in flight already serves as a probe */
        live->ping_now = true;
        link_wake(link);
    }
}

static size_t mesh_pull_goodbye(struct mesh *mesh, struct mesh_address *to, uint8_t *bytes)
{
    struct kept_packet *goodbye = packets_take(&mesh->goodbyes);
    if (!goodbye)
        return 0;
    size_t length = goodbye->length;
    *to = goodbye->address;
    memcpy(bytes, goodbye->bytes, length);
    mem_free(goodbye);
    return length;
}

/* Links take turns. A turn lasts for as many datagrams as one segmented send carries, because a
 * system call for each datagram costs several times as much as sealing it. */
static void mesh_take_turn(struct mesh *mesh, struct link *link, size_t length)
{
    list_remove(&link->ready);
    mesh->turn_bytes += length;
    if (mesh->turn_bytes + length <= MESH_DATAGRAM_BYTES_MAX) {
        list_push_front(&mesh->ready, &link->ready);
        return;
    }
    mesh->turn_bytes = 0;
    link_wake(link);
}

size_t mesh_pull(struct mesh *mesh, struct mesh_address *to, uint8_t *bytes, uint64_t now_ns)
{
    size_t length = mesh_pull_goodbye(mesh, to, bytes);
    while (length == 0) {
        struct list *node = list_first(&mesh->ready);
        if (!node && exchanges_step(mesh, now_ns)) /* last, after all that has keys */
            continue;
        if (!node)
            break;
        struct link *link = LIST_ENTRY(node, struct link, ready);
        list_remove(node);
        length = link_pull(link, to, bytes, now_ns);
        if (length)
            mesh_take_turn(mesh, link, length);
        else
            link_schedule(link);
        if (length && mesh_address_is_via(to)) {
            link_relay_send(link, to, bytes, length, now_ns);
            length = 0;
        }
        if (length && !link_name_carrier(link, to))
            length = 0;
    }
    if (length) {
        mesh->counters.datagrams_out++;
    } else {
        mesh->turn_bytes = 0;
    }
    return length;
}

uint64_t mesh_deadline(const struct mesh *mesh)
{
    return MIN_OF(heap_first(&mesh->timers)->key, mesh->exchanges.due_ns);
}

/* A smaller lag replaces a larger one only after the retries that the larger has delayed can have
 * been answered. */
static void mesh_notice_lag(struct mesh *mesh, uint64_t late_ns, uint64_t now_ns)
{
    if (late_ns < mesh->late_ns &&
        now_ns - mesh->late_at_ns < MAX_OF(LATE_MEMORY_NS, 2 * mesh->late_ns))
        return;
    mesh->late_ns = late_ns;
    mesh->late_at_ns = now_ns;
}

void mesh_notice_answer(struct mesh *mesh, uint64_t late_ns, uint64_t now_ns)
{
    const uint64_t most_ns = MIN_OF(mesh->config.dead_after_ns / 10, LATE_ANSWER_MAX_NS);
    if (mesh_is_crowd(mesh))
        mesh_notice_lag(mesh, MIN_OF(late_ns, most_ns), now_ns);
}

void mesh_expire(struct mesh *mesh, uint64_t now_ns)
{
    struct heap_node *first;
    const uint64_t due_ns = mesh_deadline(mesh);
    const uint64_t late_ns = due_ns < now_ns ? now_ns - due_ns : 0;
    mesh_notice_lag(mesh, MIN_OF(late_ns, LATE_MAX_NS), now_ns);
    exchanges_expire(&mesh->exchanges, late_ns, now_ns);
    while ((first = heap_first(&mesh->timers)) && first->key <= now_ns) {
        if (first == &mesh->credit_timer) {
            credit_run(&mesh->credit, now_ns);
            mesh_tell_credit(mesh);
        } else {
            struct link *link = CONTAINER_OF(first, struct link, timer);
            link_expire(link, now_ns);
            link_schedule(link);
        }
        if (first->key <= now_ns) /* a timer that is still due waits for the next tick */
            (void)heap_set(&mesh->timers, first, now_ns + RTT_GRANULARITY_NS);
    }
}
