/* SPDX-License-Identifier: BSD-3-Clause */
/* The sending half of a lane, which is an ordered stream of units (control messages, or the frames
 * of one flow). It cuts units into parts that fit packets, retransmits lost parts and frees
 * acknowledged units.
 *
 * A unit is started only if all of it fits the peer's credit; retransmissions need no credit.
 * link_send.c chooses the lane that sends next. */
#ifndef LINK_OUTLANE_H
#define LINK_OUTLANE_H

#include "base/buf.h"
#include "base/list.h"
#include "link/loss.h"
#include "link/ranges.h"

enum { OUTLANE_HEAD_BYTES_MAX = 31 };

/* One unit. Packets in flight refer to it, so it may outlive its data and its lane. */
struct outframe {
    struct list all;      /* in outlane.frames */
    struct list pending;  /* in outlane.pending while it has bytes to send */
    struct outlane *lane; /* NULL once done or discarded */
    struct slice data;
    uint8_t head_length;
    uint8_t head[OUTLANE_HEAD_BYTES_MAX]; /* goes before |data| */
    uint64_t start;
    uint32_t length;
    uint32_t references; /* items of packets that name it */
    bool started;        /* counted against the credit */
    bool is_counted;     /* a message of mesh_send_counted() */
    struct ranges to_send;
    struct ranges acked;
};

struct outlane {
    uint64_t id; /* 0 = control */
    uint32_t source, destination;
    bool opened; /* the peer is known to have seen source and destination */
    struct list frames, pending;
    uint64_t end;           /* of everything written */
    uint64_t started_end;   /* of everything started */
    uint64_t limit;         /* started_end may go that far */
    uint64_t unacked_bytes; /* of units written and not completely acknowledged */
};

/* The peer's limit for all flows together (MAX_PEER). The control lane passes NULL for it. */
struct outcredit {
    uint64_t started, limit;
};

/* outlane_fill() records the packet's contents here. */
struct sent_items {
    struct sent_item *items;
    uint32_t count, capacity;
};

void outlane_init(struct outlane *lane, uint64_t id, uint32_t source, uint32_t destination,
                  uint64_t limit);
/* After outlane_init(): continues at offset |end|, up to which all was acknowledged. */
void outlane_resume(struct outlane *lane, uint64_t end, uint64_t limit);
/* Forgets all units: those not yet acknowledged are lost. */
void outlane_discard(struct outlane *lane);
/* Queues a unit: |head_length| bytes at |head|, copied, then |data|, taking a reference to it. 0 or
 * -1 without memory. */
int outlane_write(struct outlane *lane, const void *head, size_t head_length, struct slice data);
/* True if a part may be sent now. Sets |blocked_by_peer| (may be NULL) if only |credit| is
 * lacking. */
bool outlane_may_send(const struct outlane *lane, const struct outcredit *credit,
                      bool *blocked_by_peer);
/* Encodes parts until |wr| has no room, |items| are full, |budget| bytes are spent or nothing
 * may be sent. Returns the bytes of data written. */
size_t outlane_fill(struct outlane *lane, struct outcredit *credit, struct wr *wr,
                    struct sent_items *items, size_t budget);

/* The part [offset, offset + length) arrived. Returns the length of the unit if that completes
 * it (its data are dropped then), else 0. */
uint32_t outframe_acked(struct outframe *frame, uint64_t offset, uint32_t length);
/* Queues the unacknowledged bytes of a lost part again, before newer data. True if the unit now has
 * bytes to send. */
bool outframe_lost(struct outframe *frame, uint64_t offset, uint32_t length);
/* Drops one packet's reference. */
void outframe_release(struct outframe *frame);

#endif
