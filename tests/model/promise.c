/* SPDX-License-Identifier: BSD-3-Clause */
/* A model of the promise of a multicast (libpvm/order.h), as libraries before 4.3.0 give it.
 * The sender publishes a message to two receivers, and then promises a later one. The first
 * receiver answers to the last, which may meanwhile have dropped the sender from its ready set.
 *
 * Invariant: when the last receiver has the answer, its sweep finds the message or its promise.
 * Each mutation must break that. */
#include "prove.h"

#include "base/check.h"

enum { SENDER, FIRST, LAST };
enum { PROMISE, BIT, FIRST_SLOT, LAST_SLOT, ANSWER, VARS };
enum { IS_READY, PROMISED, HAS_SLOT }; /* local variables */
enum { THIS_TIME = 1, LATER_TIME };

#define MUTATIONS(M)                                                                               \
    M(NONE, "the protocol as it is")                                                               \
    M(NO_PROMISE, "the sender promises nothing")                                                   \
    M(NO_BIT, "a promise does not set the bit in the inbox")                                       \
    M(NO_FENCE, "no fence between the promise and the look at the bit")                            \
    M(COOLS_PROMISE, "a pair with an open promise leaves the ready set")                           \
    M(RING_FIRST, "the sweep reads the ring before the promise")

DECLARE_MUTATIONS(MUTATIONS);

enum { BEGIN, FENCE, LOOK, SET_BIT, PUBLISH, COLLECT, SWEEP, JUDGE };
static const char *const step_names[] = {"BEGIN",   "FENCE",   "LOOK",  "SET_BIT",
                                         "PUBLISH", "COLLECT", "SWEEP", "JUDGE"};

static void play_sender(struct step *step)
{
    const int now = step->machine->process[SENDER].step;
    model_go(step, now + 1);
    switch (now) {
    case BEGIN:
        model_store(step, PROMISE, mutation == NO_PROMISE ? 0 : THIS_TIME, ORDERED);
        break;
    case FENCE:
        if (mutation != NO_FENCE)
            model_fence(step);
        break;
    case LOOK:
        if (model_load(step, BIT, RELAXED) || mutation == NO_BIT)
            model_go(step, PUBLISH);
        break;
    case SET_BIT:
        model_change(step, BIT, 1, 1);
        break;
    case PUBLISH:
        model_store(step, FIRST_SLOT, 1, ORDERED);
        break;
    case PUBLISH + 1:
        model_store(step, LAST_SLOT, 1, ORDERED);
        break;
    default:
        model_store(step, PROMISE, LATER_TIME, ORDERED);
        model_end(step);
    }
}

/* A receiver leaves whenever it finds no message. */
static void play_first(struct step *step)
{
    if (step->machine->process[FIRST].step != BEGIN) {
        model_store(step, ANSWER, 1, ORDERED);
        model_end(step);
    } else if (model_load(step, FIRST_SLOT, ORDERED)) {
        model_go(step, PUBLISH);
    } else {
        model_end(step);
    }
}

static void read_for_sweep(struct step *step, bool reads_ring)
{
    if (reads_ring)
        model_local(step)[HAS_SLOT] = model_load(step, LAST_SLOT, ORDERED);
    else
        model_local(step)[PROMISED] = model_load(step, PROMISE, ORDERED);
}

/* It tries to drop the sender from its ready set, and then looks for the answer. */
static void play_last(struct step *step)
{
    uint8_t *local = model_local(step);
    const int now = step->machine->process[LAST].step;
    model_go(step, now + 1);
    switch (now) {
    case BEGIN:
        model_change(step, BIT, 0, 0);
        break;
    case FENCE:
        model_fence(step);
        break;
    case LOOK:
        local[IS_READY] = model_load(step, PROMISE, ORDERED) && mutation != COOLS_PROMISE;
        model_go(step, PUBLISH);
        break;
    case PUBLISH:
        if (!model_load(step, ANSWER, ORDERED))
            model_end(step);
        break;
    case COLLECT:
        local[IS_READY] |= model_load(step, BIT, RELAXED);
        break;
    case SWEEP:
        read_for_sweep(step, mutation == RING_FIRST);
        break;
    default:
        read_for_sweep(step, mutation != RING_FIRST);
        if (!local[IS_READY] || (!local[HAS_SLOT] && local[PROMISED] != THIS_TIME))
            model_wrong(step, "the answer overtakes the multicast");
        model_end(step);
    }
}

static bool is_done(const struct machine *machine)
{
    return machine->process[SENDER].life != RUNS && machine->process[FIRST].life != RUNS &&
           machine->process[LAST].life != RUNS;
}

static bool set_scene(size_t number, int what, struct scene *scene)
{
    static const struct scene scenes[] = {{"TSO", TSO, 0}, {"weak", WEAK, 0}};
    if (number == ARRAY_LEN(scenes))
        return false;
    mutation = (enum mutation)what;
    *scene = scenes[number];
    return true;
}

int main(void)
{
    static const uint8_t first[VARS] = {[BIT] = 1};
    static const char *const names[] = {"sender", "first receiver", "last receiver"};
    const struct proof proof = {.protocol = {.vars = VARS,
                                             .processes = ARRAY_LEN(names),
                                             .first = first,
                                             .process_names = names,
                                             .step_names = step_names,
                                             .program = {play_sender, play_first, play_last},
                                             .is_done = is_done},
                                .states_max = 1000000,
                                .set = set_scene,
                                .mutation_words = mutation_words,
                                .mutation_count = MUTATION_COUNT};
    return prove(&proof);
}
