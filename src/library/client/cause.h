/* SPDX-License-Identifier: BSD-3-Clause */
/* The *cause* of a message says from which reports of other hosts it may follow (client/chain.h).
 * It is a vector clock of bounded size: for each reporting task, the time at which its latest such
 * report reached this host. When that takes too many entries, one stands for all tasks of a host,
 * and in the end one for all hosts. So a cause may cover too much, but never too little. */
#ifndef CLIENT_CAUSE_H
#define CLIENT_CAUSE_H

#include "wire/rw.h"

enum { CAUSE_ALL = 0, CAUSE_ENTRIES_MAX = 16, CAUSE_BYTES_MAX = 12 * CAUSE_ENTRIES_MAX };

struct cause_entry {
    uint32_t source; /* the tid of a task or a host, or CAUSE_ALL */
    uint64_t time;
};

/* All zeros are the empty cause. */
struct cause {
    size_t count;
    struct cause_entry entries[CAUSE_ENTRIES_MAX]; /* none covers another */
};

/* True if |cause| has a report of |source| from |time| or later. */
bool cause_covers(const struct cause *cause, uint32_t source, uint64_t time);
/* True if |cause| covers all reports of |other|. */
bool cause_includes(const struct cause *cause, const struct cause *other);
/* These return true if |cause| has changed. */
bool cause_add(struct cause *cause, uint32_t source, uint64_t time);
bool cause_join(struct cause *cause, const struct cause *other);

void cause_write(struct wr *wr, const struct cause *cause);
/* Adds all whole entries in |rd|. */
void cause_read(struct rd *rd, struct cause *cause);

/* The cause of a sender's messages, until it tells another. */
struct shared_cause {
    size_t references;
    bool is_far;    /* they come from another host, so they follow from no chain on this one */
    bool is_learnt; /* the program has got one of them */
    struct cause cause;
};

/* |shared| may be NULL. */
void shared_cause_drop(struct shared_cause *shared);

#endif
