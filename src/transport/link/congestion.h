/* SPDX-License-Identifier: BSD-3-Clause */
/* Congestion control for one path: NewReno in bytes, RFC 9002 section 7.
 *
 * One addition: a reduction of the window is undone if all packets that caused it turn out to have
 * been only late (RFC 9002 section 7.4 allows it; the idea is from RFC 3522 and 4015).
 *
 * On a long path NewReno needs minutes to win back a halved window. There a loss takes only three
 * tenths, and the window follows the curve of CUBIC (RFC 9438), without fast convergence.
 *
 * A carrier has its own rule. It loses nothing, so NewReno would fill its buffers with megabytes,
 * and the renewals of the lease would wait behind them. Its window follows the time that packets
 * spend in those buffers, and decays while it is not used. */
#ifndef LINK_CONGESTION_H
#define LINK_CONGESTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct congestion {
    uint64_t window_bytes;
    uint64_t slow_start_below_bytes; /* UINT64_MAX before the first loss */
    size_t datagram_bytes;           /* the path MTU, which is the unit of growth */
    bool in_recovery;
    uint64_t recovery_start_ns;
    /* To undo the newest reduction. */
    uint64_t before_window_bytes, before_slow_start_below_bytes;
    uint32_t recovery_lost, recovery_spurious;
    /* On a long path. */
    struct {
        bool has_begun;
        uint64_t peak_bytes;  /* the window before the last loss */
        int64_t past_ns;      /* the time since the curve passed the peak; negative before */
        uint64_t at_ns;       /* when that was */
        uint64_t reno_bytes;  /* the window that NewReno would have */
        uint64_t acked_bytes; /* since that last grew */
    } curve;
    /* On a carrier. */
    uint64_t base_ns;    /* the round trip without a queue; 0 = unknown */
    uint64_t floor_ns;   /* since when the window is at its minimum; 0 = it is not */
    uint64_t limited_ns; /* when it last limited the sender, or decayed */
};

void congestion_init(struct congestion *congestion, size_t datagram_bytes);
void congestion_set_datagram(struct congestion *congestion, size_t datagram_bytes);
/* |bytes| sent at |sent_ns| were acknowledged. The window grows only if it |limited| the sender at
 * that time (section 7.8). */
void congestion_acked(struct congestion *congestion, size_t bytes, uint64_t sent_ns, bool limited);
/* A packet sent at |sent_ns| is lost. */
void congestion_lost(struct congestion *congestion, uint64_t sent_ns, uint64_t now_ns);
/* A packet counted as lost arrived after all. */
void congestion_spurious(struct congestion *congestion, uint64_t sent_ns);
/* The path has changed: losses of packets sent before |now_ns| are ignored (RFC 9000 section 9.4).
 * Call it after congestion_init(). */
void congestion_moved(struct congestion *congestion, uint64_t now_ns);
/* Persistent congestion (section 7.6): shrinks the window to its minimum. */
void congestion_collapse(struct congestion *congestion);

/* On a long path these take the places of congestion_acked() and congestion_lost(). */
void congestion_acked_far(struct congestion *congestion, size_t bytes, uint64_t sent_ns,
                          bool limited, uint64_t now_ns);
void congestion_lost_far(struct congestion *congestion, uint64_t sent_ns, uint64_t now_ns);

void congestion_init_carried(struct congestion *congestion, size_t datagram_bytes);
/* Takes the place of congestion_acked(). */
void congestion_acked_carried(struct congestion *congestion, size_t bytes, uint64_t sent_ns,
                              bool limited, uint64_t now_ns);
/* Call before sending. The line may have become slow while the window was not used. */
void congestion_rest_carried(struct congestion *congestion, uint64_t now_ns);

#endif
