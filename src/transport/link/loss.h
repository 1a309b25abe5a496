/* SPDX-License-Identifier: BSD-3-Clause */
/* The sender's side of acknowledgement: tracks packets in flight, detects losses and times probes
 * (RFC 9002 sections 5 and 6). Both reordering thresholds adapt (6.1.1, 6.1.2): they rise when a
 * packet that was declared lost is acknowledged.
 *
 * This file assigns the packet numbers of a link, across all its sessions. It tracks only
 * ack-eliciting packets, and keeps a lost one for a while to learn whether it was only late.
 * link_flows.c interprets the items of a packet. */
#ifndef LINK_LOSS_H
#define LINK_LOSS_H

#include "base/list.h"
#include "link/frame.h"
#include "link/rtt.h"

struct outframe;

enum sent_kind {
    SENT_DATA,     /* |frame|, its bytes [value, value + length) */
    SENT_ACK,      /* value: the largest number acknowledged */
    SENT_MAX_FLOW, /* value: the lane */
    SENT_MAX_PEER,
    SENT_RESET, /* value: the lane */
    SENT_END,   /* value: the lane */
    SENT_GRANT, /* value: the sequence */
    SENT_WANT   /* value: the sequence */
};

struct sent_item {
    enum sent_kind kind;
    uint32_t length;
    uint64_t value;
    struct outframe *frame;
};

struct sent_packet {
    struct list node; /* in a result list, or unlinked */
    uint64_t number;
    uint64_t sent_ns;
    uint32_t bytes;
    uint32_t charge;      /* against the peer's receive credit */
    bool is_lost;         /* declared lost, perhaps wrongly */
    bool is_size_probe;   /* its loss says nothing about congestion (RFC 9000 section 14.4) */
    bool window_was_full; /* the congestion window held the sender back when it was sent */
    uint32_t item_count;
    struct sent_item items[];
};

struct loss {
    struct sent_packet **ring; /* of numbers base..next-1; NULL = nothing to remember */
    size_t capacity;           /* a power of two */
    uint64_t base, next;
    uint64_t largest_acked; /* UINT64_MAX before the first */
    uint64_t first_sample_ns;
    uint64_t in_flight_bytes, in_flight_charge;
    uint32_t in_flight_count;
    uint64_t last_sent_ns;
    uint64_t loss_ns; /* when the next packet is lost by time; UINT64_MAX = none */
    unsigned probe_count;
    uint32_t packet_threshold;
    uint32_t time_threshold_eighths;
};

void loss_init(struct loss *loss);
/* After loss_init(): continues with number |next|. */
void loss_resume(struct loss *loss, uint64_t next);
/* All packets must have been taken out by loss_take(). */
void loss_fini(struct loss *loss);
/* Makes room to remember one more number. 0 or -1 without memory. */
int loss_reserve(struct loss *loss);
static inline uint64_t loss_next_number(const struct loss *loss)
{
    return loss->next;
}
/* After loss_reserve(): records the packet with the next number and takes ownership of it. |packet|
 * is NULL if it is not ack-eliciting. */
void loss_sent(struct loss *loss, struct sent_packet *packet);
/* Moves the packets that |ack| names to |acked|, for the caller to handle and free, and samples
 * |rtt|. Packets with is_lost were declared lost before. |ack| must name only sent numbers. */
void loss_acknowledge(struct loss *loss, const struct frame_ack *ack, struct rtt *rtt,
                      uint64_t now_ns, struct list *acked);
/* Links newly lost packets into |lost|; the ring still owns them. Returns true on persistent
 * congestion (RFC 9002 section 7.6). */
bool loss_detect(struct loss *loss, const struct rtt *rtt, uint64_t now_ns, struct list *lost);
/* Removes the oldest packet if it is lost and was sent before |before_ns|, or in any case with
 * |all|. Returns it for the caller to free, or NULL. */
struct sent_packet *loss_take(struct loss *loss, uint64_t before_ns, bool all);
/* When loss_detect() or a probe is due. */
uint64_t loss_deadline_ns(const struct loss *loss, const struct rtt *rtt, uint64_t interval_max_ns);
/* The oldest packet in flight, or NULL. */
struct sent_packet *loss_oldest(const struct loss *loss);

#endif
