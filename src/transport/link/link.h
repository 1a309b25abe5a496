/* SPDX-License-Identifier: BSD-3-Clause */
/* One link to one peer. This header is private to the layer; its users need only mesh.h.
 *
 * A daemon knows every host but talks to few, so a link has two parts. struct link is small and
 * always exists. struct live holds the state of an exchange (keys, windows, flows): the first
 * packet creates it, and a minute without traffic frees it. A "call" is a handshake that we
 * initiate.
 *
 *   link.c            creation, state table, timers
 *   link_handshake.c  handshakes and sessions
 *   exchanges.c       when a handshake has its turn
 *   link_receive.c    incoming sealed packets
 *   link_send.c       outgoing packets
 *   link_paths.c      validating and switching the peer's addresses
 *   link_relay.c      reaching a peer through a relay
 *   contact.c         the peer's carrier, and whether it needs one
 *   link_dormant.c    shrinking an unused link
 *   link_flows.c      flows; acknowledged and lost packet contents */
#ifndef LINK_LINK_H
#define LINK_LINK_H

#include "base/heap.h"
#include "base/map.h"
#include "link/acks.h"
#include "link/congestion.h"
#include "link/contact.h"
#include "link/credit.h"
#include "link/events.h"
#include "link/exchanges.h"
#include "link/handshake.h"
#include "link/hellos.h"
#include "link/inlane.h"
#include "link/mesh.h"
#include "link/mtu.h"
#include "link/outlane.h"
#include "link/pacer.h"
#include "link/replay.h"
#include "link/session.h"

enum {
    CONTROL_UNIT_BYTES_MAX = MESH_CONTROL_BYTES_MAX + 1, /* a kind byte precedes the message */
    CONTROL_WINDOW_BYTES = 2 * CONTROL_UNIT_BYTES_MAX,
    LINK_FLOWS_MAX = 65536, /* per peer and direction */
    LINK_NOTES_MAX = 64,    /* queued despite a session, which happens only without memory */
    MESH_CROWD = 64,        /* peers: mesh_is_crowd() */
    LINK_RELAYS_MAX = 3,    /* tried at a time */
    LINK_CHECKS_MAX = 4,    /* addresses validated at a time */
    LINK_CANDIDATES_MAX = MESH_ADDRESSES_MAX + 3 + LINK_RELAYS_MAX,
    RELAY_OVERHEAD_BYTES = PACKET_OVERHEAD_BYTES + FRAME_RELAY_OVERHEAD_MAX,
    LINK_PROBES_PER_TIMEOUT = 2 /* RFC 9002 section 6.2.4 */
};

#define LINK_PREVIOUS_MIN_NS UINT64_C(1000000000)
#define LINK_FLOW_IDLE_NS UINT64_C(5000000000) /* then a drained flow is ended */
/* Idle times after which drained flows are ended, the keys are not used for new data, and the live
 * state is freed (link_dormant.c). */
#define LINK_TIDY_NS UINT64_C(30000000000)
#define LINK_STALE_NS UINT64_C(50000000000)
#define LINK_DORMANT_NS UINT64_C(60000000000)
#define LINK_NOTE_AGE_NS UINT64_C(2000000000) /* longest wait of a note for a session */
#define LINK_PROBE_INTERVAL_MAX_NS UINT64_C(1250000000)
#define LINK_SLEPT_NS UINT64_C(1000000000) /* a timer this late means we were suspended */
#define LINK_FAR_NS UINT64_C(4000000)      /* the least round trip of a long path */
#define CALL_INTERVAL_NS UINT64_C(100000000) /* before the first repeat of a HELLO */
#define LINK_RETRY_NS UINT64_C(10000000) /* after a failed allocation */

/* X(state): link.c has the transitions. */
#define LINK_STATES(X) X(FRESH) X(UP) X(SILENT) X(CLOSED) X(DEAD)
enum link_state {
#define LINK_STATE_ENUM(name) LINK_##name,
    LINK_STATES(LINK_STATE_ENUM)
#undef LINK_STATE_ENUM
        LINK_STATE_COUNT
};

enum link_input {
    LINK_LIFE,
    LINK_SILENCE,
    LINK_GOODBYE,
    LINK_RENEWAL,
    LINK_DEATH, /* a death notice */
    LINK_INPUT_COUNT
};

/* A handshake that we began. */
struct calling {
    struct noise noise;
    const struct seal_crypto *crypto;
    uint32_t local_index;
    uint8_t packet[HELLO_BYTES];
    uint32_t epochs[HANDSHAKE_EPOCHS_MAX]; /* of the psks that |packet| offers */
    uint8_t epoch_count;
    struct heap_node place; /* in exchanges.open */
    bool is_paced;          /* it is not urgent, so its repeats are more patient */
    bool send_now;
    bool is_quiet; /* nothing to send: only wait for a late ANSWER */
    bool has_extra; /* send the next HELLO to |extra|, the source of the peer's HELLO */
    struct mesh_address extra;
    unsigned sent;    /* HELLOs so far */
    unsigned round;   /* passes through all candidate addresses */
    size_t candidate; /* index of the next address */
    uint64_t first_sent_ns;
    uint64_t made_ns; /* when |packet| was built */
    uint64_t next_ns;
    uint64_t crossed_instance, crossed_number; /* the peer's HELLO that lost to this; 0 = none */
};

/* A handshake that the peer began. It keeps our ANSWER until the peer uses the new session. */
struct answering {
    struct session *session;
    uint64_t remote_instance;
    uint64_t number;
    uint32_t credit; /* the charge that we may have in flight */
    uint32_t epoch;
    uint8_t packet[ANSWER_BYTES];
    struct mesh_address to;
    bool send_now;
    unsigned sent;
    bool hold_is_over; /* the confirmation is overdue, so we may call the peer ourselves */
    uint64_t created_ns;
};

/* The validation of one address of the peer. */
struct path_check {
    bool is_active;
    bool send_now;
    struct mesh_address address;
    uint8_t token[8];
    unsigned sent;
    uint64_t next_ns;
};

/* A note that waits to be sent. */
struct note {
    struct list node; /* in live.notes */
    uint64_t since_ns;
    uint32_t length;
    uint8_t bytes[];
};

/* The sort key of a relay; smaller is better. */
struct relay_rank {
    uint64_t rtt_ns, peer;
};

/* A "passing" is a datagram that is queued for a RELAY or RELAYED frame of this link. */
struct passing {
    struct list node; /* in live.passings */
    uint64_t since_ns;
    enum frame_type type;
    uint8_t name[FRAME_NAME_BYTES];
    uint32_t length;
    uint8_t bytes[];
};

struct outflow {
    struct outlane lane;
    struct link *link;
    struct list active; /* in live.active while it may have something to send */
    struct list idle;   /* in live.idle while all is acknowledged */
    struct list ending; /* in live.ending while a FLOW_END is to be sent */
    int64_t deficit;    /* of deficit round robin (Shreedhar and Varghese 1996) */
    bool is_ended;      /* no more writes; gone when the FLOW_END is acknowledged */
    bool is_dead;       /* only queued events keep it */
    uint64_t idle_since_ns;
    uint64_t window_bytes;  /* by how much the limit is ahead of what the peer has consumed */
    uint64_t blocked_limit; /* the last limit that held it back on a long path */
    uint64_t acked_bytes; /* not yet reported by MESH_FLOW_ACKED */
    struct event_node acked_event, reset_event;
};

struct inflow {
    struct inlane lane;
    struct list notice; /* in live.notices or live.lazy_notices: MAX_FLOW or FLOW_RESET is due */
    uint64_t freed;     /* up to here its bytes have left the peer's window */
    bool is_reset;
};

/* Sender's view of the credit at the peer. */
struct link_credit {
    uint64_t limit, sequence;
    uint64_t want_sequence;
    uint64_t want_told; /* the amount last asked for; 0 = nothing */
    bool want_now;
    bool has_more; /* the peer granted more than the standing quota */
};

/* The fields of struct live that a dormant link keeps as they are. */
#define LASTING_FIELDS                                                                             \
    uint64_t instance, remote_instance; /* the latter is 0 while unknown */                        \
    uint64_t hello_number;              /* of our last HELLO */                                    \
    uint64_t hello_seen;                /* of the peer's last one, within |hello_instance| */      \
    uint64_t hello_instance;                                                                       \
    bool has_path, has_direct;                                                                     \
    struct mesh_address path, direct; /* |direct| is the last path by UDP */                       \
    struct rtt rtt;                                                                                \
    struct mtu mtu;                                                                                \
    uint64_t next_flow_id;                                                                         \
    struct ranges inflows_ended;                                                                   \
    struct outcredit peer_credit;                                                                  \
    uint64_t in_started, in_consumed, in_limit; /* MAX_PEER accounting of incoming flows */        \
    struct link_credit credit;

struct lasting {
    LASTING_FIELDS
};

struct live {
    struct link *link;
    union { /* by their names, or all at once, as with struct_group() of Linux */
        struct {
            LASTING_FIELDS
        };
        struct lasting lasting;
    };
    struct session *current, *previous;
    uint64_t previous_until_ns; /* UINT64_MAX until the peer uses |current| */
    struct heap_node call_turn; /* in exchanges.waiting */
    bool is_hurried;            /* mesh_peer_hurry(), until the next session */
    struct calling *calling;
    struct answering *answering;
    uint64_t calling_pause_ns; /* no rekeying before this time */
    uint64_t new_psk_ns; /* when to rekey for a changed psk; 0 = unchanged */

    struct replay replay;
    struct acks acks;
    struct loss loss;
    struct congestion congestion;
    struct pacer pacer;

    struct path_check checks[LINK_CHECKS_MAX];
    uint64_t search_ns;    /* when to try another path; UINT64_MAX = this one works */
    unsigned search_count; /* attempts in this search */
    uint64_t moves_ns;     /* rate limit: each move adds MOVE_INTERVAL_NS */
    uint64_t direct_ns;    /* when the link next tries the better paths */
    unsigned first_tries;  /* link_try_first() */
    size_t direct_turn;    /* the address with which it begins */
    bool heard_via;        /* |via| is the relay that the peer used last */
    struct mesh_address via;
    struct mesh_address relays[LINK_RELAYS_MAX]; /* further candidates for a HELLO */
    size_t relay_count;
    struct relay_rank relay_rank; /* of the relay tried last */
    bool has_tried_all;           /* each relay once, since link_rewind_relays() */
    struct list relay_wait;       /* in live.relay_waiters of our relay, while that has no room */
    struct list relay_waiters;    /* links (struct live) that wait for room in our queue */
    struct list passings;         /* oldest first */
    unsigned passing_count;
    size_t passing_bytes;  /* including their overhead */
    bool passing_first;    /* they precede the flows in the next packet */
    bool only_passes;      /* the link was idle when they came, and has had nothing else to send */
    uint64_t elsewhere_ns; /* since when the peer sends from another address; 0 = it does not */
    bool respond_now;      /* a PATH_RESPONSE is due */
    struct mesh_address respond_to;
    uint8_t respond_token[8];

    struct list notes; /* oldest first */
    unsigned note_count;
    struct outlane control;
    uint64_t counted_bytes; /* acknowledged, and not yet reported by |counted_event| */
    struct event_node counted_event;
    struct inlane control_in;
    bool control_notice;
    struct map outflows;      /* by id */
    struct map outflow_pairs; /* by (source, destination): the one that takes writes */
    struct map inflows, inflow_pairs;
    struct list active, idle, ending, notices, lazy_notices;
    uint64_t in_extra;     /* by how much the windows of incoming flows have widened */
    uint64_t blocked_lane; /* tell the peer that its limit holds this flow back; 0 = none */
    bool peer_notice;
    uint64_t held_bytes; /* see mesh_counters */
    uint64_t out_bytes;  /* written and not acknowledged */

    struct credit_drain drain;
    struct credit_quota quota;
    bool grant_now;

    unsigned probes; /* packets to send regardless of the windows */
    bool ping_now;
    uint64_t pace_ns;     /* when the pacer lets the next packet go; UINT64_MAX = not waiting */
    uint64_t retry_ns;    /* when to retry after a failed allocation */
    uint64_t received_ns; /* last authentic packet */
    uint64_t sent_ns;     /* last sealed packet */
    bool is_tidy;         /* link_tidy() has run since the last packet arrived */
    uint64_t asking_ns;   /* since when the peer owes a reply; 0 = it owes none */
};

struct link {
    struct mesh *mesh;
    uint64_t peer, self;
    uint8_t public_key[SEAL_KEY_BYTES];
    uint8_t psk[SEAL_KEY_BYTES];
    uint32_t psk_epoch;
    uint8_t *previous_psk; /* SEAL_KEY_BYTES, until a handshake has used the new psk; or NULL */
    uint32_t previous_psk_epoch;
    bool accepts_bare; /* see mesh_peer_accept_bare() */
    struct mesh_address *addresses;
    size_t address_count;
    bool leads;
    struct mesh_contact *contact; /* NULL for most peers */
    enum link_state state;
    struct live *live; /* NULL before the first packet and while dormant */
    struct dormant *dormant; /* the remains of |live| while dormant, else NULL */
    struct list ready; /* in mesh.ready while it may have a packet to send */
    struct heap_node timer;
    struct event_node up_event, down_event, session_event, death_notice_event;
};

/* A datagram that waits in a list of the mesh, with its source or destination. */
struct kept_packet {
    struct list node;
    struct mesh_address address;
    uint64_t since_ns;
    size_t length;
    uint8_t bytes[];
};

/* Earlier psks of the virtual machine, for members that missed the latest changes. */
enum { PSKS_KNOWN = 64 };
struct known_psk {
    uint32_t epoch; /* 0 = none */
    uint8_t psk[SEAL_KEY_BYTES];
};

struct mesh {
    struct mesh_config config;
    uint8_t public_key[SEAL_KEY_BYTES];
    struct mesh_counters counters;
    struct map links;    /* by peer id */
    struct map keys;     /* links by the prefix of their public key */
    struct map sessions; /* by local index */
    struct map contacts; /* by the prefix of their public key */
    struct list changed_contacts;
    struct heap timers;
    struct heap_node credit_timer;
    struct list ready, events;
    struct list goodbyes, relayed; /* struct kept_packet */
    size_t turn_bytes;    /* pulled since a link last went to the back of |ready| */
    size_t passing_bytes; /* of all links */
    struct credit credit;
    struct exchanges exchanges;
    uint64_t late_ns, late_at_ns; /* see mesh_lag_ns() */
    struct hellos hellos;
    struct known_psk psks[PSKS_KNOWN];       /* indexed by epoch modulo PSKS_KNOWN */
};

/* mesh.c */
/* In a crowd all hosts may be asking the same lost or overloaded one. So each retry there is one
 * datagram, and late answers slow all retries (docs/dev/protocol-link.md, "Crowds"). */
static inline bool mesh_is_crowd(const struct mesh *mesh)
{
    return mesh->links.count >= MESH_CROWD;
}

/* An ACK has come |late_ns| after the least round trip of its link. */
void mesh_notice_answer(struct mesh *mesh, uint64_t late_ns, uint64_t now_ns);

/* The worst recent lateness of this daemon's timers, and in a crowd of its peers' answers. It is
 * added to retry intervals: the next answer may be just as late, and early retries add load. */
static inline uint64_t mesh_lag_ns(const struct mesh *mesh)
{
    return mesh->late_ns;
}

/* How much longer than usual a paced handshake may take. Its steps wait for the processor on both
 * sides, and the peers may be later than this daemon. */
static inline uint64_t mesh_patience_ns(const struct mesh *mesh)
{
    return MIN_OF(4 * MAX_OF(mesh->late_ns, mesh->exchanges.trip_ns), UINT64_C(2000000000));
}

/* Appends a copy of a datagram to |packets|. Returns false without memory. */
bool packets_add(struct list *packets, const struct mesh_address *address, const uint8_t *bytes,
                 size_t length, uint64_t now_ns);
/* Removes the oldest packet, which the caller frees; NULL if there is none. */
struct kept_packet *packets_take(struct list *packets);
void packets_free(struct list *packets);

static inline bool live_is_far(const struct live *live)
{
    return live->rtt.min_ns >= LINK_FAR_NS;
}

/* link.c */
struct link *link_create(struct mesh *mesh, const struct mesh_peer_config *config);
void link_destroy(struct link *link);
/* Frees the live state: sessions, flows and data in flight. */
void link_live_destroy(struct link *link);
/* Returns the live state, creating it if needed; NULL without memory. */
struct live *link_live(struct link *link, uint64_t now_ns);
/* Applies |input| to the state table and queues the events. |reason| goes with a MESH_DOWN. */
void link_input(struct link *link, enum link_input input, const char *reason);
/* The peer lost its state: resets ours, but keeps the keys. */
void link_renew(struct link *link, uint64_t now_ns);
/* Frees the live state and its credit after a GOODBYE or a death notice. */
void link_close(struct link *link, uint64_t now_ns);
/* Queues the link for mesh_pull(). */
void link_wake(struct link *link);
/* Sets the link's timer to its earliest deadline. */
void link_schedule(struct link *link);
/* Handles the deadlines that have passed. */
void link_expire(struct link *link, uint64_t now_ns);
void link_asks(struct link *link, uint64_t now_ns);
/* In a crowd a peer that is briefly silent is more likely overloaded than without our keys, and a
 * key exchange is what it needs least. */
bool link_seems_busy(const struct link *link, uint64_t now_ns);
/* True when the link neither sends nor receives data any more. */
static inline bool link_is_over(const struct link *link)
{
    return link->state == LINK_CLOSED || link->state == LINK_DEAD;
}
/* Queues a note, dropping the oldest when there are too many. -1 without memory. */
int link_note(struct link *link, const void *bytes, size_t length, uint64_t now_ns);
/* Drops the oldest note. */
void link_note_drop(struct live *live);
/* How long the previous session still receives. That covers packets in flight, and a death notice
 * that the peer has not replaced yet. */
static inline uint64_t link_previous_ns(const struct live *live)
{
    return MAX_OF(3 * rtt_probe_timeout_ns(&live->rtt), LINK_PREVIOUS_MIN_NS);
}
/* Adjusts the count of bytes held for the peer; link_out() also adjusts |out_bytes|. */
void link_hold(struct link *link, uint64_t more_bytes, uint64_t less_bytes);
void link_out(struct link *link, uint64_t more_bytes, uint64_t less_bytes);
void event_init(struct event_node *event, enum mesh_event_kind kind, struct link *link,
                void *owner);
void event_queue(struct event_node *event);
bool mesh_address_is_same(const struct mesh_address *a, const struct mesh_address *b);
uint64_t mesh_key_prefix(const uint8_t *public_key);

/* link_handshake.c */
/* Asks for new keys. The call begins at once if the link is hurried, or has notes or relayed
 * datagrams to send, which may renew leases. Any other call waits (link/exchanges.h). */
void link_call(struct link *link, uint64_t now_ns);
/* Returns false if the call is needless by now, or has to be tried again later. */
bool link_begin_call(struct link *link, uint64_t now_ns);
void link_calling_stop(struct link *link);
void link_answering_stop(struct link *link);
/* Frees all sessions and handshakes. */
void link_sessions_fini(struct link *link);
/* Frees the current and the previous session. */
void link_sessions_drop(struct link *link);
void mesh_receive_hello(struct mesh *mesh, const struct mesh_address *from, const uint8_t *packet,
                        size_t length, uint64_t now_ns);
/* Does the key exchange for a HELLO that has passed hello_check(). */
void mesh_answer_hello(struct mesh *mesh, const struct mesh_address *from, const uint8_t *packet,
                       uint64_t now_ns);
void mesh_receive_answer(struct mesh *mesh, const struct mesh_address *from, const uint8_t *packet,
                         size_t length, uint64_t now_ns);
/* An authentic packet arrived in the session of |answering|, which becomes the current one. */
void link_confirm(struct link *link, const struct mesh_address *from, uint64_t now_ns);
/* The handshake packet to send now; 0 = none. */
size_t link_pull_handshake(struct link *link, struct mesh_address *to, uint8_t *bytes,
                           uint64_t now_ns);
void link_expire_handshake(struct link *link, uint64_t now_ns);
uint64_t link_handshake_deadline_ns(const struct link *link);

/* link_paths.c */
/* Where a HELLO may go, best first; at most LINK_CANDIDATES_MAX. */
size_t link_candidates(const struct link *link, const struct mesh_address **candidates);
void link_set_path(struct link *link, const struct mesh_address *path, uint64_t now_ns);
bool link_is_checking(const struct live *live);
/* The peer sent a challenge's token back. */
void link_path_proved(struct link *link, const uint8_t *token, uint64_t now_ns);
/* The newest packet of the peer came from |from|. */
void link_follow_path(struct link *link, const struct mesh_address *from, uint64_t now_ns);
/* The path seems dead: tries others until the peer responds. */
void link_search_path(struct link *link, uint64_t now_ns);
/* The peer has another carrier, or none any more. */
void link_carrier_changed(struct link *link, uint64_t now_ns);
/* On a carrier or a relay: challenges the better paths from time to time. */
void link_try_direct(struct link *link, uint64_t now_ns);
/* For a link with UDP: tries the peer's first address, ever more rarely, if it uses another. */
void link_try_first(struct link *link, uint64_t now_ns);
/* Writes a due PATH_CHALLENGE or PATH_RESPONSE packet and returns its length; 0 = none. */
size_t link_pull_path(struct link *link, struct mesh_address *to, uint8_t *bytes, uint64_t now_ns);
void link_expire_paths(struct link *link, uint64_t now_ns);
uint64_t link_paths_deadline_ns(const struct link *link);

/* No datagram comes from port 0, so such an address stands for a carrier or a relay. */
static inline bool mesh_address_is_udp(const struct mesh_address *address)
{
    return address->port != 0;
}

/* contact.c */
/* Within a link this stands for whichever carrier its peer has now. */
extern const struct mesh_address link_carrier_path;
static inline bool mesh_address_is_carrier(const struct mesh_address *address)
{
    return address->port == 0 && address->ip[7] == 1;
}
static inline bool link_is_carried(const struct link *link)
{
    return mesh_address_is_carrier(&link->live->path);
}
/* The number of the peer's carrier; 0 = none. */
uint32_t link_carrier(const struct link *link);
/* Prepares |to| for the shell. False if it stands for a carrier and there is none. */
bool link_name_carrier(const struct link *link, struct mesh_address *to);
void link_find_contact(struct link *link);
/* The link has a new state, or is being removed. */
void link_contact_changed(struct link *link);
/* The link sent a packet that wants an answer; it sent a note; it got an answer. */
void link_contact_asks(struct link *link, uint64_t now_ns);
void link_contact_noted(struct link *link);
void link_contact_answered(struct link *link, uint64_t now_ns);
void link_expire_contact(struct link *link, uint64_t now_ns);
uint64_t link_contact_deadline_ns(const struct link *link);

/* link_relay.c */
static inline bool mesh_address_is_via(const struct mesh_address *address)
{
    return address->port == 0 && !mesh_address_is_carrier(address);
}
struct mesh_address mesh_address_via(const struct link *relay);
/* The link to the path's relay; NULL if the path is direct or the relay was removed. */
struct link *link_relay(const struct link *link);
bool link_relay_works(const struct link *link);
/* The largest datagram that goes through the relay. */
size_t link_relay_room(const struct link *link);
/* True if the queue to the relay is full. The link is woken when there is room. */
bool link_relay_is_full(struct link *link);
/* Iterates over the relays, best first. Returns false at the end, then starts over. */
bool link_next_relay(struct link *link, struct mesh_address *via);
/* A path works, or a new search begins. */
void link_rewind_relays(struct link *link);
/* In a crowd, a link that has tried each relay in vain repeats its attempts seldom. */
static inline bool link_may_relax(const struct link *link)
{
    return link->live->has_tried_all && mesh_is_crowd(link->mesh);
}
/* Queues a datagram for |link|'s peer at the relay |via|, or drops it. */
void link_relay_send(struct link *link, const struct mesh_address *via, const uint8_t *bytes,
                     size_t length, uint64_t now_ns);
/* Writes queued RELAY and RELAYED frames into a packet. True if it wrote any. */
bool link_fill_passings(struct link *link, struct wr *wr, uint64_t now_ns);
void link_drop_old_passings(struct link *link, uint64_t now_ns);
void link_take_relay(struct link *link, enum frame_type type, const struct frame_relay *frame,
                     const struct mesh_address *from, uint64_t now_ns);
void link_relay_init(struct live *live);
void link_relay_fini(struct live *live);
/* Handles the datagrams that RELAYED frames brought. */
void mesh_receive_relayed(struct mesh *mesh, uint64_t now_ns);

/* mesh.c */
void mesh_receive_packet(struct mesh *mesh, const struct mesh_address *from, const uint8_t *bytes,
                         size_t length, uint64_t now_ns);

/* link_receive.c */
void mesh_receive_sealed(struct mesh *mesh, const struct mesh_address *from, const uint8_t *packet,
                         size_t length, uint64_t now_ns);
/* Finds lost packets and queues their contents again. */
void link_detect_losses(struct link *link, uint64_t now_ns);

/* link_send.c */
size_t link_pull(struct link *link, struct mesh_address *to, uint8_t *bytes, uint64_t now_ns);
/* Writes a packet with only |token|, which loss detection does not track; 0 on failure. */
size_t link_pull_token(struct link *link, enum frame_type type, const uint8_t *token,
                       uint8_t *bytes, uint64_t now_ns);
/* Writes a sealed GOODBYE of at most MESH_DEATH_NOTICE_BYTES_MAX; 0 when there is no session. */
size_t link_goodbye(struct link *link, uint8_t *bytes);
/* Our own sealed DEATH_NOTICE. The link must have a session. */
size_t link_death_notice(struct link *link, uint8_t *bytes);

bool link_has_pending(struct link *link);

/* link_dormant.c */
uint64_t link_dormant_deadline_ns(struct link *link);
/* True if the link became dormant; link->live is then NULL. */
bool link_dormant_expire(struct link *link, uint64_t now_ns);
/* Fills a new live state from the dormant state, and frees the latter. */
void link_dormant_restore(struct link *link);
void link_dormant_fini(struct link *link);
/* True if the peer may have dropped the keys, so new data needs a handshake. */
bool link_is_stale(const struct link *link, uint64_t now_ns);

/* link_flows.c */
int link_flows_write(struct link *link, uint32_t source, uint32_t destination, const void *head,
                     size_t head_length, struct slice body);
void link_flows_consume(struct link *link, uint32_t source, uint32_t destination, uint64_t bytes);
void link_flows_reset(struct link *link, uint32_t source, uint32_t destination);
void link_flows_fini(struct link *link);
/* Validate and apply received frames about flows. -1 means no memory. */
bool link_flow_data_check(struct link *link, const struct frame_data *data);
int link_flow_data_take(struct link *link, const struct frame_data *data);
void link_flow_limit(struct link *link, uint64_t lane, uint64_t limit, uint64_t window_bytes);
/* The peer says that our limit holds its flow back. */
void link_flow_blocked(struct link *link, uint64_t lane);
/* The value for the next MAX_PEER. */
uint64_t link_peer_limit(const struct live *live);
void link_flow_was_reset(struct link *link, uint64_t lane);
int link_flow_end(struct link *link, uint64_t lane, uint64_t end);
/* Credit for the control lane after a message was taken. */
void link_control_consumed(struct link *link, uint64_t bytes);
/* Moves the expired idle flows to live->ending, however many: one packet can open dozens. Stops
 * after |most| whose data the peer has not consumed. */
void link_flows_retire(struct link *link, unsigned most, uint64_t now_ns);
void link_packet_acked(struct link *link, struct sent_packet *packet, uint64_t now_ns);
void link_items_lost(struct link *link, const struct sent_item *items, uint32_t count);
void link_packet_free(struct sent_packet *packet);
void link_items_release(const struct sent_item *items, uint32_t count);
/* An event of |flow| was taken or dropped: frees the flow if nothing else keeps it. */
void outflow_event_done(struct outflow *flow);

#endif
