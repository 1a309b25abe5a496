/* SPDX-License-Identifier: BSD-3-Clause */
/* All links of one daemon: reliable, sealed channels over datagrams. Users of this layer need only
 * this header. The wire format is in docs/dev/protocol-link.md, the reasons are in
 * docs/decisions/0001 and docs/decisions/0003.
 *
 * The mesh is pure and never blocks; one thread uses it. The shell passes datagrams in
 * (mesh_receive), pulls datagrams out (mesh_pull), takes events (mesh_next_event) and runs one
 * timer (mesh_deadline, mesh_expire). |now_ns| is monotonic time.
 *
 * The caller chooses each peer's id. The core uses the host epoch, so a host that rejoins is a new
 * peer. A link carries three kinds of traffic, with no order between them:
 * - Control messages arrive in order and exactly once, and have priority over flows.
 * - A flow, named by two 32-bit numbers (source, destination), carries frames of 1 to
 *   MESH_FRAME_BYTES_MAX bytes in order and exactly once. Flows are independent and get equal parts
 *   of the link.
 * - A note is a small message that is sent once, is not acknowledged and may be lost.
 *
 * An idle link sends no keep-alives; src/daemon/detect finds dead hosts. MESH_DOWN therefore comes
 * only when the peer owes a reply, sends GOODBYE or has lost its state. After a minute without
 * traffic a link frees most of its memory. Its next use starts a handshake, visible only as
 * MESH_SESSION.
 *
 * When the direct path to a peer fails, the mesh sends the sealed datagrams through a relay, a
 * third daemon that cannot read them. It returns to the direct path when that works again. A direct
 * path is UDP or a carrier (link/contact.h).
 *
 * A receiver bounds its memory: each flow may have MESH_FLOW_WINDOW_BYTES unconsumed, and
 * mesh_flow_consume() returns credit. On a long path that window widens while the reader keeps up.
 * The data that all peers send at once fits the socket's receive buffer (link/credit.h). */
#ifndef LINK_MESH_H
#define LINK_MESH_H

#include "base/buf.h"
#include "base/log.h"
#include "link/seal.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    MESH_FRAME_BYTES_MAX = 128 * 1024,
    MESH_HEAD_BYTES_MAX = 31,
    MESH_CONTROL_BYTES_MAX = 16 * 1024 * 1024, /* one control message */
    MESH_DATAGRAM_BYTES_MIN = 640,             /* a note fits */
    MESH_DATAGRAM_BYTES_MAX = 65507,
    MESH_FLOW_WINDOW_BYTES = 1024 * 1024,     /* received and not yet consumed, per flow */
    MESH_PEER_WINDOW_BYTES = 8 * 1024 * 1024, /* the same over all flows of a peer */
    MESH_FLOW_EXTRA_BYTES_MAX = 7 * 1024 * 1024,  /* a long path may add this to the first, */
    MESH_PEER_EXTRA_BYTES_MAX = 16 * 1024 * 1024, /* and this to all flows of a peer */
    MESH_ADDRESSES_MAX = 8,
    MESH_NOTE_BYTES_MAX = 512,
    MESH_NOTES_WAITING = 4, /* per peer without a session */
    MESH_DEATH_NOTICE_BYTES_MAX = 64
};

/* Where a datagram goes or comes from: IPv6, or IPv4 mapped into it (RFC 4291 section 2.5.5.2). */
struct mesh_address {
    uint8_t ip[16];
    uint16_t port;     /* host byte order */
    uint32_t scope_id; /* for link-local IPv6, else 0 */
};

struct mesh_config {
    /* OpenSSL or the simulator's toy; with NULL no peer can be added */
    const struct seal_crypto *crypto;
    uint8_t private_key[SEAL_KEY_BYTES]; /* X25519, new at each start of the daemon */
    enum seal_mode mode;                 /* encrypt, integrity, off */
    size_t receive_buffer_bytes;         /* SO_RCVBUF as read back from the socket */
    /* The limit of path MTU discovery: MESH_DATAGRAM_BYTES_MIN to MESH_DATAGRAM_BYTES_MAX. */
    size_t datagram_bytes_max;
    /* MESH_DOWN when the peer owes a reply for this long; 0 = never */
    uint64_t dead_after_ns;
    /* While it holds fewer bytes, unconsumed frames count only towards the window of their flow,
     * and not towards the peer's. So readers that lag hold up no others. */
    uint64_t spare_bytes;
    uint64_t rekey_after_ns;             /* the daemon uses 1 hour */
    const struct log_sink *log;
};

struct mesh_peer_config {
    uint64_t peer; /* our id for the peer */
    uint64_t self; /* the peer's id for this daemon */
    uint8_t public_key[SEAL_KEY_BYTES];
    /* the virtual machine's pre-shared key; zeros while joining */
    uint8_t psk[SEAL_KEY_BYTES];
    uint32_t psk_epoch;                   /* version of the psk; 0 while joining */
    const struct mesh_address *addresses; /* best first; without any the peer must initiate */
    size_t address_count;
    bool leads; /* it returns to the first address, and the peer follows; only one of two may */
};

#define MESH_SAID_GOODBYE "the peer said goodbye" /* the reason of an orderly MESH_DOWN */

enum mesh_event_kind {
    MESH_UP,         /* the first handshake is complete, or the peer responds after MESH_DOWN */
    MESH_DOWN,       /* the peer was silent for dead_after_ns, sent GOODBYE or lost its state */
    MESH_CONTROL,    /* one control message: payload */
    MESH_FLOW_FRAME, /* one frame of flow (source, destination): payload */
    MESH_FLOW_ACKED, /* the peer acknowledged |bytes| more of the flow */
    MESH_FLOW_RESET, /* the peer reset the flow: undelivered frames are lost */
    MESH_NOTE,       /* one note: payload */
    MESH_DEATH_NOTICE,  /* the peer's watchdog reports that its daemon is dead */
    MESH_SESSION, /* the session or the path changed: call mesh_death_notice() again */
    MESH_CONTROL_ACKED /* the peer acknowledged |bytes| more of mesh_send_counted() */
};

struct mesh_event {
    enum mesh_event_kind kind;
    uint64_t peer;
    uint32_t source;
    uint32_t destination;
    uint64_t bytes;
    uint32_t extra_bytes; /* of MESH_FLOW_ACKED: by how much the flow's window has widened */
    const char *reason;   /* of MESH_DOWN: static text */
    struct slice payload; /* the caller releases it by slice_drop() */
};

/* Counters for the console, the log and the tests; totals since the start. */
struct mesh_counters {
    uint64_t datagrams_in, datagrams_out;
    uint64_t packets_lost, packets_lost_spurious, probe_timeouts;
    uint64_t handshakes, rekeys;
    uint64_t dropped_malformed;       /* too short, unknown type, frames that do not decode */
    uint64_t dropped_unsealed;        /* authentication failed: wrong key, changed bit */
    uint64_t dropped_replayed;        /* replay window */
    uint64_t dropped_unknown;         /* unknown session, unknown key in a handshake */
    uint64_t relayed_in, relayed_out; /* our own datagrams that went through another daemon */
    uint64_t forwarded_datagrams, forwarded_bytes; /* relayed for other daemons */
    uint64_t relay_dropped; /* of both kinds: no path, no room, too old, or not allowed */
    uint64_t held_bytes;    /* now: written and unacknowledged plus received and unconsumed */
    uint64_t held_bytes_max;
    uint64_t flows; /* now: flows of both directions that have state */
};

struct mesh;

/* NULL without memory. The config is copied; crypto and log must outlive the mesh. */
struct mesh *mesh_create(const struct mesh_config *config, uint64_t now_ns);
void mesh_destroy(struct mesh *mesh);
const uint8_t *mesh_public_key(const struct mesh *mesh);

/* Returns 0, or -1 without memory or if the peer exists. The handshake waits for the first data. */
int mesh_peer_add(struct mesh *mesh, const struct mesh_peer_config *config, uint64_t now_ns);
/* Sets the psk for later handshakes. A busy link rekeys within a minute, or at once for its first
 * psk. The current session and the previous psk stay valid until then. */
void mesh_peer_set_psk(struct mesh *mesh, uint64_t peer, const uint8_t *psk, uint32_t epoch,
                       uint64_t now_ns);
/* With |accepts|, also offers the peer a session without a psk. A peer that has removed this host
 * has no psk for it. Only the holder of the peer's private key can accept the offer. */
void mesh_peer_accept_bare(struct mesh *mesh, uint64_t peer, bool accepts);
/* Forgets the peer at once, sending a sealed goodbye if |say_goodbye|. Unknown peers are ignored.
 * Events of the peer that are still queued are dropped. */
void mesh_peer_remove(struct mesh *mesh, uint64_t peer, bool say_goodbye, uint64_t now_ns);
/* True if the peer is reached through a relay, whose id is stored in |relay|. */
bool mesh_peer_relay(const struct mesh *mesh, uint64_t peer, uint64_t *relay);
/* Since when the peer owes a reply; 0 = it owes none. */
uint64_t mesh_peer_asking_ns(const struct mesh *mesh, uint64_t peer);
/* The UDP address at which the peer is reached now, or NULL. */
const struct mesh_address *mesh_peer_address(const struct mesh *mesh, uint64_t peer);
/* True if the peer is reached through a carrier. */
bool mesh_peer_is_carried(const struct mesh *mesh, uint64_t peer);
/* Bytes of control and flow data not yet acknowledged by the peer. */
uint64_t mesh_peer_unacked_bytes(const struct mesh *mesh, uint64_t peer);

/* Queues a copy of one control message. Returns 0, or -1: unknown peer, too long, no memory. */
int mesh_send_control(struct mesh *mesh, uint64_t peer, const void *bytes, size_t length,
                      uint64_t now_ns);
/* The same for a message that MESH_CONTROL_ACKED reports, so that the caller can pace them. */
int mesh_send_counted(struct mesh *mesh, uint64_t peer, const void *bytes, size_t length,
                      uint64_t now_ns);
/* Handshakes are paced, so the first data for a peer may wait long on a busy machine. Call this
 * after queueing data that must not wait: the link's next handshake then begins at once, as it does
 * for a note. */
void mesh_peer_hurry(struct mesh *mesh, uint64_t peer);
/* Sends a copy of a note of 1 to MESH_NOTE_BYTES_MAX bytes, regardless of the windows. Without a
 * session it starts a handshake, and the newest MESH_NOTES_WAITING notes wait for that. Returns 0,
 * or -1: unknown peer, invalid length, no memory. */
int mesh_send_note(struct mesh *mesh, uint64_t peer, const void *bytes, size_t length,
                   uint64_t now_ns);
/* Builds the death notice that the watchdog sends to |peer| when this daemon dies. It has a
 * reserved packet number, so it can be built in advance; it is valid until the next MESH_SESSION.
 * Writes the address and at most MESH_DEATH_NOTICE_BYTES_MAX bytes, and returns the length. Returns
 * 0 without a session, and on a relayed path, which the watchdog cannot use. */
size_t mesh_death_notice(struct mesh *mesh, uint64_t peer, struct mesh_address *to, uint8_t *bytes);
/* Queues a frame on the flow, in two pieces: |head| (at most MESH_HEAD_BYTES_MAX bytes) is copied,
 * and |body| is referenced. Returns 0, or -1: unknown peer, invalid length, no memory. The queue
 * has no limit: the caller stays within MESH_FLOW_WINDOW_BYTES by counting MESH_FLOW_ACKED. */
int mesh_flow_write_headed(struct mesh *mesh, uint64_t peer, uint32_t source, uint32_t destination,
                           const void *head, size_t head_length, struct slice body,
                           uint64_t now_ns);
/* The receiver is done with |bytes| of frames it took from this flow: the sender gets credit. */
void mesh_flow_consume(struct mesh *mesh, uint64_t peer, uint32_t source, uint32_t destination,
                       uint64_t bytes, uint64_t now_ns);
/* Sends a delayed acknowledgement at once. */
void mesh_peer_acknowledge(struct mesh *mesh, uint64_t peer);
/* Abandons an incoming flow. The sender drops its queued frames and gets MESH_FLOW_RESET. */
void mesh_flow_reset(struct mesh *mesh, uint64_t peer, uint32_t source, uint32_t destination,
                     uint64_t now_ns);

/* Handles one datagram. An invalid one is dropped and counted. */
void mesh_receive(struct mesh *mesh, const struct mesh_address *from, const uint8_t *bytes,
                  size_t length, uint64_t now_ns);
/* ICMP reported |to| as unreachable. This only triggers a probe, and among many peers nothing. */
void mesh_unreachable(struct mesh *mesh, const struct mesh_address *to, uint64_t now_ns);
/* Writes the next datagram into |bytes| (capacity MESH_DATAGRAM_BYTES_MAX) and returns its length,
 * or 0 if nothing may be sent now. After any other call, repeat this one until it returns 0. Bulk
 * data comes in runs of one size and destination, as UDP segmentation offload needs them. */
size_t mesh_pull(struct mesh *mesh, struct mesh_address *to, uint8_t *bytes, uint64_t now_ns);
/* Takes the oldest event; false when there is none. */
bool mesh_next_event(struct mesh *mesh, struct mesh_event *event);
/* When to call mesh_expire() next; UINT64_MAX = no timer runs. */
uint64_t mesh_deadline(const struct mesh *mesh);
void mesh_expire(struct mesh *mesh, uint64_t now_ns);

const struct mesh_counters *mesh_counters(const struct mesh *mesh);

#endif
