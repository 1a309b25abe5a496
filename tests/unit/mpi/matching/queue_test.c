/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares both queues with a plain search, while they grow past the index and empty again. */
#include "matching/queue.h"

#include "base/mem.h"
#include "base/rng.h"

#include "tap.h"

enum { ENTRIES = 3000, MANY = 10000 };

static struct rng rng;
static struct match_entry entries[MANY];
static bool is_queued[MANY];

static int draw_field(bool may_be_any, int values)
{
    return may_be_any && rng_below(&rng, 4) == 0 ? MATCH_ANY : (int)rng_below(&rng, values);
}

static struct envelope draw_envelope(bool is_receive)
{
    const int context = draw_field(false, 3), process = draw_field(is_receive, 4);
    return (struct envelope){context, process, draw_field(is_receive, 30)};
}

static bool accepts(const struct envelope *receive, const struct envelope *message)
{
    return receive->context == message->context &&
           (receive->process == MATCH_ANY || receive->process == message->process) &&
           (receive->tag == MATCH_ANY || receive->tag == message->tag);
}

static struct match_entry *find_plainly(bool has_receives, int count, const struct envelope *other)
{
    for (int i = 0; i < count; i++) {
        const struct envelope *own = &entries[i].envelope;
        if (is_queued[i] && (has_receives ? accepts(own, other) : accepts(other, own)))
            return &entries[i];
    }
    return NULL;
}

static void compare(bool has_receives, bool lacks_memory)
{
    struct match_queue queue = MATCH_QUEUE_INIT(queue, has_receives);
    int count = 0, wrong = 0, indexed = 0;
    for (int step = 0; count < ENTRIES || !list_is_empty(&queue.entries); step++) {
        if (lacks_memory && step % 97 == 0)
            mem_fail_at(1 + rng_below(&rng, 40), 0);
        if (count < ENTRIES && rng_below(&rng, 10) < (step / 500 % 2 ? 1U : 7U)) {
            entries[count].envelope = draw_envelope(has_receives);
            is_queued[count] = true;
            match_add(&queue, &entries[count++]);
            continue;
        }
        const struct envelope other = draw_envelope(!has_receives);
        struct match_entry *found = match_find(&queue, &other);
        wrong += found != find_plainly(has_receives, count, &other);
        indexed += queue.patterns != 0 ? 1 : 0;
        if (found) {
            match_remove(&queue, found);
            is_queued[found - entries] = false;
        }
    }
    mem_fail_at(0, 0);
    EQUAL(wrong, 0, "each search finds the oldest match");
    OK(indexed > 0 && queue.patterns == 0 && queue.index.count == 0, "the index comes and goes");
}

static void drawn(void)
{
    for (int way = 0; way < 4; way++) {
        rng_seed(&rng, (uint64_t)way);
        compare(way % 2, way >= 2);
    }
}

/* After the first search, the order of the list plays no part. */
static void long_queues_are_not_walked(void)
{
    for (int has_receives = 0; has_receives < 2; has_receives++) {
        struct match_queue queue = MATCH_QUEUE_INIT(queue, has_receives);
        int right = 0;
        for (int tag = 0; tag < MANY; tag++) {
            entries[tag].envelope = (struct envelope){0, 1, tag};
            match_add(&queue, &entries[tag]);
        }
        for (int tag = MANY - 1; tag >= 0; tag--) {
            right += match_find(&queue, &entries[tag].envelope) == &entries[tag] &&
                     queue.patterns == 1;
            match_remove(&queue, &entries[tag]);
        }
        EQUAL(right, MANY, "the index serves 10,000 searches in reverse");
    }
}

int main(void)
{
    TEST(drawn);
    TEST(long_queues_are_not_walked);
    return tap_done();
}
