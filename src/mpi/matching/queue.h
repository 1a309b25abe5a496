/* SPDX-License-Identifier: BSD-3-Clause */
/* The two queues of MPI's matching: receives that wait for a message, and messages that wait for a
 * receive. A search finds the oldest match. It walks a short queue and indexes a long one, so its
 * cost does not grow with the queue. */
#ifndef MATCHING_QUEUE_H
#define MATCHING_QUEUE_H

#include "base/list.h"
#include "base/map.h"

#include <stdbool.h>

enum { MATCH_ANY = -1, MATCH_PATTERNS = 4 };

/* Only in a receive may |process| and |tag| be MATCH_ANY. */
struct envelope {
    int context;
    int process;
    int tag;
};

struct match_entry {
    struct list link;
    struct envelope envelope;
    /* For the index. A message is in one bucket for each indexed pattern. */
    uint64_t sequence;
    struct list buckets[MATCH_PATTERNS];
};

struct match_queue {
    struct list entries;
    bool has_receives; /* else messages */
    unsigned patterns; /* a bit for each one that is indexed */
    uint64_t sequence;
    struct map index;
};

#define MATCH_QUEUE_INIT(queue, receives)                                                          \
    {.entries = {&(queue).entries, &(queue).entries}, .has_receives = (receives)}

void match_add(struct match_queue *queue, struct match_entry *entry);
/* Returns the oldest entry that matches, or NULL. */
struct match_entry *match_find(struct match_queue *queue, const struct envelope *envelope);
void match_remove(struct match_queue *queue, struct match_entry *entry);

#endif
