/* SPDX-License-Identifier: BSD-3-Clause */
/* Two processes that have no communicator in common *meet*, and can then trade bytes. One waits at
 * an *entrance* of its own, and the other applies there. */
#ifndef RUNTIME_MEETING_H
#define RUNTIME_MEETING_H

#include "runtime/message.h"

/* At this entrance rank 0 of a spawned world waits for its parent. */
constexpr int ENTRANCE_FOR_PARENT = 3;

/* The envelopes of the messages to the other process, and from it. */
struct meeting {
    struct envelope to, from;
};

/* Returns an entrance that this process has not used yet. */
int meeting_new_entrance(void);
/* Waits for the application of a process that has neither ended nor given up. */
struct meeting meeting_accept(int entrance);
/* When a guest gives up. */
struct patience {
    const char *mailbox; /* as soon as runtime/mailbox.h no longer has this entry */
    int64_t until_ms;    /* by clock_monotonic_ms(); 0 = never */
};

/* Applies, and waits until |host| accepts. Returns false if it has given up, which it does only
 * with a |patience|. */
bool meeting_connect(const struct process_name *host, int entrance, const struct patience *patience,
                     struct meeting *meeting);
/* Sends |own|, and receives |other|. Returns false if that message has another length. */
bool meeting_trade(const struct meeting *meeting, const void *own, size_t own_bytes, void *other,
                   size_t other_bytes);

#endif
