/* SPDX-License-Identifier: BSD-3-Clause */
/* The lines about a long transfer: the first after five seconds, then ever rarer, and at last one a
 * minute. display_step() passes fewer of them to a log. */
#ifndef RUN_MIRROR_PROGRESS_H
#define RUN_MIRROR_PROGRESS_H

#include "base/str.h"

#include <stdbool.h>

enum { SIZE_TEXT_BYTES = 32, TRANSFER_LINE_BYTES = 512 };

struct transfer_count {
    uint64_t done_bytes, total_bytes;
};

/* Begins as zeros. */
struct transfer_timer {
    uint64_t due_us; /* of the next line; 0 = no transfer is under way */
    uint64_t pause_us;
};

/* Writes a |text| such as "1.5 GiB", and returns it. */
const char *size_text(uint64_t bytes, char text[SIZE_TEXT_BYTES]);
/* False for a transfer that is too small to be told. */
bool transfer_is_large(struct transfer_count count);
/* Writes and returns the |line| that precedes a large first transfer. */
const char *transfer_announcement(const char *host, uint64_t bytes, char line[TRANSFER_LINE_BYTES]);
/* Adds a large transfer to the |line|, as in "north has 1.5 GiB of 20.0 GiB". */
void transfer_describe(struct strbuf *line, const char *host, const char *verb,
                       struct transfer_count count);
/* Call it in each turn with the present |line|. Returns true if that is to be printed now. */
bool transfer_timer_tick(struct transfer_timer *timer, const struct strbuf *line);

#endif
