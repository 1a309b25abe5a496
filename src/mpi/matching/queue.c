/* SPDX-License-Identifier: BSD-3-Clause */
/* The index maps each pattern to a bucket of entries, oldest first. A search that walks too far
 * builds the part that it needs, and all is dropped when the queue is empty or memory is short. */
#include "matching/queue.h"

#include "base/hints.h"
#include "base/mem.h"

enum { WALK_MAX = 32 };

/* Pattern 0 is the envelope itself. The others have one or both wildcards. */
static uint64_t key_of(const struct envelope *envelope, int pattern)
{
    const int process = pattern & 1 ? MATCH_ANY : envelope->process;
    const int tag = pattern & 2 ? MATCH_ANY : envelope->tag;
    return (uint64_t)(uint32_t)process << 32 | (uint32_t)tag;
}

static struct list *bucket_of(const struct match_queue *queue, const struct envelope *envelope,
                              int pattern)
{
    return map_get2(&queue->index, key_of(envelope, pattern), (uint64_t)envelope->context);
}

/* A receive is indexed as it is, and a message under each pattern that receives have asked for. */
static int pattern_for(const struct match_queue *queue, const struct envelope *search)
{
    if (queue->has_receives)
        return 0;
    const int of_process = search->process == MATCH_ANY ? 1 : 0;
    const int of_tag = search->tag == MATCH_ANY ? 2 : 0;
    return of_process | of_tag;
}

static bool is_indexed(const struct match_queue *queue, int pattern)
{
    return queue->patterns & 1U << pattern;
}

static void drop_index(struct match_queue *queue)
{
    map_free_values(&queue->index);
    map_init(&queue->index);
    queue->patterns = 0;
}

static void add_to_bucket(struct match_queue *queue, struct match_entry *entry, int pattern)
{
    const struct envelope *envelope = &entry->envelope;
    struct list *bucket = bucket_of(queue, envelope, pattern);
    if (!bucket) {
        bucket = mem_alloc(sizeof(*bucket));
        if (!bucket || map_put2(&queue->index, key_of(envelope, pattern),
                                (uint64_t)envelope->context, bucket) < 0) {
            mem_free(bucket);
            drop_index(queue);
            return;
        }
        list_init(bucket);
    }
    entry->sequence = queue->sequence++;
    list_push_back(bucket, &entry->buckets[pattern]);
}

static NOINLINE void index_entry(struct match_queue *queue, struct match_entry *entry)
{
    for (int pattern = 0; pattern < MATCH_PATTERNS; pattern++)
        if (is_indexed(queue, pattern))
            add_to_bucket(queue, entry, pattern);
}

static NOINLINE void unindex_entry(struct match_queue *queue, struct match_entry *entry)
{
    const struct envelope *envelope = &entry->envelope;
    for (int pattern = 0; pattern < MATCH_PATTERNS; pattern++) {
        if (!is_indexed(queue, pattern))
            continue;
        struct list *node = &entry->buckets[pattern];
        const bool is_last = node->next == node->prev;
        list_remove(node);
        if (is_last)
            mem_free(
                map_remove2(&queue->index, key_of(envelope, pattern), (uint64_t)envelope->context));
    }
    if (list_is_empty(&queue->entries))
        drop_index(queue);
}

/* Returns false without memory. */
static NOINLINE bool build_index(struct match_queue *queue, int pattern)
{
    queue->patterns |= 1U << pattern;
    LIST_EACH_ENTRY(struct match_entry, entry, &queue->entries, link) {
        if (queue->patterns)
            add_to_bucket(queue, entry, pattern);
    }
    return queue->patterns != 0;
}

static struct match_entry *find_indexed_receive(const struct match_queue *queue,
                                                const struct envelope *message)
{
    struct match_entry *oldest = NULL;
    for (int pattern = 0; pattern < MATCH_PATTERNS; pattern++) {
        const struct list *bucket = bucket_of(queue, message, pattern);
        if (!bucket)
            continue;
        struct match_entry *first = CONTAINER_OF(bucket->next, struct match_entry, buckets);
        if (!oldest || first->sequence < oldest->sequence)
            oldest = first;
    }
    return oldest;
}

static struct match_entry *find_indexed_message(const struct match_queue *queue,
                                                const struct envelope *receive)
{
    const int pattern = pattern_for(queue, receive);
    const struct list *bucket = bucket_of(queue, receive, 0);
    return bucket ? CONTAINER_OF(bucket->next - pattern, struct match_entry, buckets) : NULL;
}

static NOINLINE struct match_entry *find_indexed(const struct match_queue *queue,
                                                 const struct envelope *envelope)
{
    return queue->has_receives ? find_indexed_receive(queue, envelope)
                               : find_indexed_message(queue, envelope);
}

static bool is_match(const struct envelope *a, const struct envelope *b)
{
    return a->context == b->context &&
           (a->process == b->process || a->process == MATCH_ANY || b->process == MATCH_ANY) &&
           (a->tag == b->tag || a->tag == MATCH_ANY || b->tag == MATCH_ANY);
}

void match_add(struct match_queue *queue, struct match_entry *entry)
{
    list_push_back(&queue->entries, &entry->link);
    if (queue->patterns)
        index_entry(queue, entry);
}

struct match_entry *match_find(struct match_queue *queue, const struct envelope *envelope)
{
    if (queue->patterns && is_indexed(queue, pattern_for(queue, envelope)))
        return find_indexed(queue, envelope);
    size_t steps = 0;
    LIST_EACH_ENTRY(struct match_entry, entry, &queue->entries, link) {
        if (is_match(&entry->envelope, envelope))
            return entry;
        if (++steps == WALK_MAX && build_index(queue, pattern_for(queue, envelope)))
            return find_indexed(queue, envelope);
    }
    return NULL;
}

void match_remove(struct match_queue *queue, struct match_entry *entry)
{
    list_remove(&entry->link);
    if (queue->patterns)
        unindex_entry(queue, entry);
}
