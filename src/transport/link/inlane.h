/* SPDX-License-Identifier: BSD-3-Clause */
/* The receiving half of a lane, which is an ordered stream of units (control messages, or the
 * frames of one flow). Parts of a unit are copied into its buffer in any order and may be
 * duplicated. Complete units are delivered once and in order.
 *
 * Memory is bounded by the credit given (|limit|): a part beyond it is refused before anything is
 * allocated. */
#ifndef LINK_INLANE_H
#define LINK_INLANE_H

#include "base/buf.h"
#include "base/list.h"
#include "link/events.h"
#include "link/frame.h"
#include "link/ranges.h"

struct inframe {
    struct list node; /* in inlane.frames, sorted by start; unlinked once delivered */
    struct event_node event;
    uint64_t start;
    uint32_t length;
    struct buf *buf;
    struct ranges received;
};

struct inlane {
    uint64_t id; /* 0 = control */
    uint32_t source, destination;
    struct list frames; /* incomplete, or behind an incomplete one */
    struct list *hint;  /* where the last part went; NULL = unknown */
    uint64_t delivered; /* offset of the next unit to deliver */
    uint64_t highest;   /* end of the farthest unit seen */
    uint64_t consumed;
    uint64_t limit;        /* credit the peer was given */
    uint64_t held_bytes;   /* of units begun and not delivered */
    uint64_t window_bytes; /* how far |limit| is to be ahead of |consumed| */
};

enum inlane_result { INLANE_TAKEN, INLANE_REPEATED, INLANE_BAD, INLANE_NO_MEMORY };

void inlane_init(struct inlane *lane, uint64_t id, uint32_t source, uint32_t destination,
                 uint64_t window_bytes);
/* After inlane_init(): continues at offset |end|, up to which all was delivered and consumed. */
void inlane_resume(struct inlane *lane, uint64_t end, uint64_t limit);
/* Frees the undelivered units. */
void inlane_discard(struct inlane *lane);
/* Validates a part without storing it: INLANE_TAKEN or INLANE_BAD. */
enum inlane_result inlane_check(struct inlane *lane, const struct frame_data *data,
                                uint64_t unit_bytes_max);
/* Validates a part and copies it into its unit. */
enum inlane_result inlane_take(struct inlane *lane, const struct frame_data *data,
                               uint64_t unit_bytes_max);
/* Returns the next unit if it is complete, else NULL. The caller frees it by inframe_destroy(). */
struct inframe *inlane_next(struct inlane *lane);
void inframe_destroy(struct inframe *frame);

#endif
