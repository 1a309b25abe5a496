/* SPDX-License-Identifier: BSD-3-Clause */
/* The messages that were delivered to a task and not yet received, oldest first. The queue only
 * links them and frees none.
 *
 * Routes deliver one after the other, so a message may come behind later ones. It moves ahead of a
 * few at once. Behind many it stays until queue_sort(), which only a search among senders needs.
 *
 * A short queue is searched linearly. A search that would walk far builds an index
 * (client/queue_index.h), which lives until the queue is short again. Without memory for the index
 * the search stays linear, so no call fails.
 *
 * PVM 3.4 reads messages from a socket one at a time, and a poll reads at most one. Programs depend
 * on that: polls for two tags in turn find two messages in the order of sending. Here messages
 * arrive in bulk, so the queue numbers them and counts how many the program has "seen", that is,
 * how many PVM 3.4 would have read. The numbers of unseen messages ascend along the list. */
#ifndef CLIENT_QUEUE_H
#define CLIENT_QUEUE_H

#include "base/check.h"
#include "client/msg.h"

enum {
    /* A search builds the index after this many messages. */
    QUEUE_WALK_MAX = 32,
    /* The index is dropped below this length. The gap to the limit above avoids rebuilding it
     * often. */
    QUEUE_INDEX_MIN = 8,
    /* A late message overtakes at most this many at once. */
    QUEUE_BACK_MAX = 64
};

struct queue_index;

struct queue {
    struct list messages; /* by struct msg.link */
    size_t count;
    uint64_t arrivals;         /* the highest msg.arrival so far */
    uint64_t seen;             /* messages up to this number are seen, */
    uint64_t seen_time;        /* and those sent before this time, however late they arrive */
    uint64_t latest_time;      /* of all messages delivered, queued or not */
    uint64_t horizon;          /* client_set_horizon() */
    uint64_t early_time;       /* client_times() */
    bool is_unsorted;          /* then messages are only appended: */
    uint64_t sorted_arrivals;  /* those with a higher number, */
    uint64_t unsorted_time;    /* of which none is older than this */
    struct queue_index *index; /* or NULL */
    uint64_t steps;            /* search work, for tests */
};

/* An empty queue owns no memory and needs no cleanup. */
void queue_init(struct queue *queue);

/* True when the message's fields are as asked for, -1 = any. */
static inline bool queue_matches(const struct msg *msg, int source, int tag, int context)
{
    return (source == -1 || msg->source == source) && (tag == -1 || msg->tag == tag) &&
           (context == -1 || msg->context == context);
}

/* Call at the delivery. A message without a time counts as no older than any before it. */
static inline void queue_date(struct queue *queue, struct msg *msg)
{
    if (msg->time == 0)
        msg->time = MAX_OF(queue->latest_time, queue->seen_time);
    queue->latest_time = MAX_OF(queue->latest_time, msg->time);
}

/* The slow paths of queue_push(), queue_find() and queue_take(). */
void queue_push_behind(struct queue *queue, struct msg *msg);
struct msg *queue_find_behind(struct queue *queue, int source, int tag, int context);
NOINLINE void queue_take_indexed(struct queue *queue, struct msg *msg);

static inline void queue_unlink(struct queue *queue, struct msg *msg)
{
    list_remove(&msg->link);
    msg->is_queued = false;
    queue->count--;
}

/* Appends |msg|. If it has a time, it moves ahead of later messages from other tasks, but never
 * ahead of one from its own sender or one without a time. A sender's times must not fall. */
static inline void queue_push(struct queue *queue, struct msg *msg)
{
    if (!list_is_empty(&queue->messages)) {
        queue_push_behind(queue, msg);
        return;
    }
    list_push_back(&queue->messages, &msg->link);
    msg->is_queued = true;
    msg->arrival = ++queue->arrivals;
    queue->count = 1;
    queue->is_unsorted = false;
}

/* Orders all messages by time. Takes a few steps for each that was late or has to make way. */
void queue_sort(struct queue *queue);
/* The same for any list of messages. Those of equal time keep their order. */
void queue_sort_list(struct list *messages);
/* Dates the messages of |source| up to the sequence |last| no later than |time|. Those that have
 * only waited for them move up too. Returns the time of its last message, or |time|. The first call
 * leaves the queue to queue_sort(), the second the list to queue_sort_list(). */
uint64_t queue_backdate(struct queue *queue, int source, uint64_t last, uint64_t time);
uint64_t queue_backdate_list(struct list *messages, bool is_sorted, int source, uint64_t last,
                             uint64_t time);
/* Unlinks and returns the last message as if it had not arrived; NULL unless it is unseen. */
struct msg *queue_take_back(struct queue *queue);

/* Inserts a message that was held back: ahead of its sender's later messages and of notices that
 * came since. May walk the whole queue. */
void queue_push_late(struct queue *queue, struct msg *msg);

/* The oldest message of |source|, |tag| and |context|, -1 = any; it stays. NULL = none. */
static inline struct msg *queue_find(struct queue *queue, int source, int tag, int context)
{
    if (list_is_empty(&queue->messages))
        return NULL;
    struct msg *first = LIST_ENTRY(queue->messages.next, struct msg, link);
    return queue_matches(first, source, tag, context)
               ? first
               : queue_find_behind(queue, source, tag, context);
}

/* Unlinks |msg|, which waits in |queue|. */
static inline void queue_take(struct queue *queue, struct msg *msg)
{
    if (queue->index)
        queue_take_indexed(queue, msg);
    else
        queue_unlink(queue, msg);
}

static inline bool queue_is_seen(const struct queue *queue, const struct msg *msg)
{
    return msg->arrival <= queue->seen || (msg->time != 0 && msg->time < queue->seen_time);
}

/* A poll can find the messages that are seen, and one more. */
static inline bool queue_is_in_reach(const struct queue *queue, const struct msg *msg)
{
    return msg->arrival == queue->seen + 1 || queue_is_seen(queue, msg);
}

/* |msg| and all messages before it are seen. */
static inline void queue_see(struct queue *queue, const struct msg *msg)
{
    if (msg->arrival > queue->seen)
        queue->seen = msg->arrival;
    if (msg->time > queue->seen_time)
        queue->seen_time = msg->time;
}

static inline void queue_see_next(struct queue *queue)
{
    if (queue->seen < queue->arrivals)
        queue->seen++;
}

static inline void queue_see_all(struct queue *queue)
{
    queue->seen = queue->arrivals;
}

NOINLINE void queue_index_drop(struct queue *queue);

/* Must be called when the source, tag or context of |msg| changes. */
static inline void queue_changed(struct queue *queue, const struct msg *msg)
{
    if (msg->is_queued)
        queue_index_drop(queue);
}

#endif
