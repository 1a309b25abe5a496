/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tracks how much of a run's journal the standby has copied. These bytes are safe. The user sees
 * only safe bytes, and workers keep their records until they are safe.
 *
 * The locator of a run names the hosts whose copies have all safe bytes, and only these may lead. A
 * new controller names only its own host. Its standby asks for one piece after another, which
 * confirms the bytes before. When it has caught up the locator names it too, and from then on a
 * byte is safe when the standby has confirmed it. A lost standby leaves the locator before more
 * bytes become safe.
 */
#ifndef DURABLE_REPLICATION_H
#define DURABLE_REPLICATION_H

#include <stdbool.h>
#include <stdint.h>

enum replication_state {
    REPLICATION_ALONE,
    REPLICATION_JOINING, /* the standby is getting the last piece, and |safe| waits for it */
    REPLICATION_PAIRED
};

/* Begins as zeros. */
struct replication {
    enum replication_state state;
    uint64_t written, safe;
};

/* Counts the records that one worker has sent, and those that it was told to discard
 * (durable/retention.h). Begins as zeros; the caller raises |count|. */
struct receipt {
    uint64_t count, told_count;
    uint64_t marked_count, marked_length; /* that many are safe at that length */
};

/* The controller's file has |length| bytes now. */
void replication_wrote(struct replication *replication, uint64_t length);
/* The standby has been sent all up to |end|. */
void replication_sent(struct replication *replication, uint64_t end);
/* The standby has |length| bytes. True if it is to enter the locator now. */
bool replication_confirmed(struct replication *replication, uint64_t length);
/* The standby is gone, and the locator names the controller alone. */
void replication_parted(struct replication *replication);
/* |length| is that of the journal with all counted records, written or not. Returns how many of
 * them the worker may discard, or 0 if that number has not grown. */
uint64_t replication_acknowledge(const struct replication *replication, struct receipt *receipt,
                                 uint64_t length);

#endif
