/* SPDX-License-Identifier: BSD-3-Clause */
/* A model of shm/pull.h, explored in every order on both memories. The sender opens two pulls, one
 * after the other, gives up on each at any moment, and then changes the body. Each mutation must
 * break an invariant.
 *
 * Invariants: the reader delivers only the body that was sent; a message that the sender does not
 * send again has been delivered; neither side waits for the other. */
#include "prove.h"

#include "base/check.h"

enum { SENDER, READER, PULLS = 2 };
enum { BODY, OPEN_PULL, SLOT, REPORT, VARS }; /* the body of pull n is n */
enum { PULL, COPY, DELIVERED };               /* local variables */

#define MUTATIONS(M)                                                                               \
    M(NONE, "the protocol as it is")                                                               \
    M(NO_CHECK, "the reader does not look again after its copy")                                   \
    M(ANY_PULL, "the reader accepts a later pull as its own")                                      \
    M(ANY_REPORT, "the sender accepts the report of an earlier pull")                              \
    M(NO_FENCE_AFTER_CLOSING, "no fence between closing and changing the body")                    \
    M(NO_FENCE_AFTER_COPY, "no fence between the copy and the look")

DECLARE_MUTATIONS(MUTATIONS);

enum { BEGIN, OPEN, PUBLISH, CLOSE, FENCE, LOOK, FETCH, TELL };
static const char *const step_names[] = {"BEGIN", "OPEN", "PUBLISH", "CLOSE",
                                         "FENCE", "LOOK", "FETCH",   "TELL"};

static void look_for_report(struct step *step)
{
    const uint8_t pull = model_local(step)[PULL], report = model_load(step, REPORT, ORDERED);
    const bool is_done = mutation == ANY_REPORT ? report != 0 : report == pull;
    if (is_done && step->machine->process[READER].local[DELIVERED] != pull)
        model_wrong(step, "a message is lost");
    model_go(step, BEGIN);
}

static void sender(struct step *step)
{
    uint8_t *local = model_local(step);
    const int now = step->machine->process[SENDER].step;
    model_go(step, now + 1);
    switch (now) {
    case BEGIN:
        model_store(step, BODY, ++local[PULL], RELAXED);
        if (local[PULL] > PULLS)
            model_end(step);
        break;
    case OPEN:
        model_store(step, OPEN_PULL, local[PULL], RELAXED);
        break;
    case PUBLISH:
        model_store(step, SLOT, local[PULL], ORDERED);
        break;
    case CLOSE:
        model_store(step, OPEN_PULL, 0, RELAXED);
        break;
    case FENCE:
        if (mutation != NO_FENCE_AFTER_CLOSING)
            model_fence(step);
        break;
    default:
        look_for_report(step);
    }
}

static void deliver_if_open(struct step *step)
{
    uint8_t *local = model_local(step);
    const uint8_t open = model_load(step, OPEN_PULL, RELAXED);
    const bool is_valid =
        open == local[PULL] || mutation == NO_CHECK || (mutation == ANY_PULL && open != 0);
    if (is_valid && local[COPY] != local[PULL])
        model_wrong(step, "a changed body is delivered");
    if (is_valid)
        local[DELIVERED] = local[PULL];
    model_go(step, is_valid ? TELL : BEGIN);
}

/* The reader leaves whenever it finds no new slot. */
static void reader(struct step *step)
{
    uint8_t *local = model_local(step);
    switch (step->machine->process[READER].step) {
    case BEGIN:
        model_go(step, FETCH);
        if (model_load(step, SLOT, ORDERED) < ++local[PULL])
            model_end(step);
        break;
    case FETCH:
        local[COPY] = model_load(step, BODY, RELAXED);
        model_go(step, mutation == NO_FENCE_AFTER_COPY ? LOOK : FENCE);
        break;
    case FENCE:
        model_fence(step);
        model_go(step, LOOK);
        break;
    case LOOK:
        deliver_if_open(step);
        break;
    default:
        model_store(step, REPORT, local[PULL], ORDERED);
        model_go(step, BEGIN);
    }
}

static bool is_done(const struct machine *machine)
{
    return machine->process[SENDER].life != RUNS && machine->process[READER].life != RUNS;
}

static bool set(size_t number, int what, struct scene *scene)
{
    static const struct scene scenes[] = {{"TSO, both may die", TSO, 3}, {"weak", WEAK, 0}};
    if (number == ARRAY_LEN(scenes))
        return false;
    mutation = (enum mutation)what;
    *scene = scenes[number];
    return true;
}

int main(void)
{
    static const uint8_t first[VARS];
    static const char *const names[] = {"sender", "reader"};
    const struct proof proof = {.protocol = {.vars = VARS,
                                             .processes = ARRAY_LEN(names),
                                             .first = first,
                                             .process_names = names,
                                             .step_names = step_names,
                                             .program = {sender, reader},
                                             .is_done = is_done},
                                .states_max = 1000000,
                                .set = set,
                                .mutation_words = mutation_words,
                                .mutation_count = MUTATION_COUNT};
    return prove(&proof);
}
