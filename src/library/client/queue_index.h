/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the oldest match among many queued messages in constant time. Only queue.c uses it.
 *
 * The shape of a search is the set of its fields (source, tag, context) that are not wildcards. For
 * each shape in use, messages that agree in those fields form a list, oldest first, and a hash
 * table finds the list. The links are in arrays, so struct msg stays small.
 *
 * After a result of -1 (no memory) the caller must destroy the index. *steps counts work for
 * tests. */
#ifndef CLIENT_QUEUE_INDEX_H
#define CLIENT_QUEUE_INDEX_H

#include "client/msg.h"

struct queue_index;

struct queue_key {
    int source;
    int tag;
    int context; /* each -1 = any */
};

/* Creates an index over |messages| (struct msg.link). Returns NULL without memory. */
struct queue_index *queue_index_create(const struct list *messages);
void queue_index_destroy(struct queue_index *index);

/* Adds |msg|, which is already linked into |messages|. Returns 0 or -1. */
int queue_index_add(struct queue_index *index, const struct list *messages, struct msg *msg,
                    uint64_t *steps);
/* Removes |msg|, even if its fields have changed since it was added. */
void queue_index_remove(struct queue_index *index, const struct msg *msg);

/* Sets *msg to the oldest match or NULL. |key| must have a field that is not -1. The first search
 * of a shape walks |messages|. Returns 0 or -1. */
int queue_index_find(struct queue_index *index, const struct list *messages,
                     const struct queue_key *key, struct msg **msg, uint64_t *steps);

#endif
