/* SPDX-License-Identifier: BSD-3-Clause */
/* A model of one tray of shm/trays.h, explored in every order on both memories. The member sends
 * two messages and may die. The collector reads the tray or resigns at any moment; waiter.c shows
 * that it wakes for the member's bit. Each mutation must break an invariant.
 *
 * Invariants: the collector delivers each accepted message once and unchanged; it has delivered all
 * of them when it resigns, and when it passes on the notice of the member's death. */
#include "prove.h"

#include "base/check.h"

enum { MEMBER, COLLECTOR, MESSAGES = 2 };
enum { STATE, BODY, BIT, VARS }; /* the body of the nth accepted message is n */
enum { FULL = 1, SHUT = 2 };
enum { SENT, ACCEPTED };       /* the member's local variables */
enum { DELIVERED, IS_ENDING }; /* the collector's */

#define MUTATIONS(M)                                                                               \
    M(NONE, "the protocol as it is")                                                               \
    M(FILL_UNSEEN, "the member fills its tray without looking at it")                              \
    M(PUBLISH_BLINDLY, "the member publishes although the tray was shut meanwhile")                \
    M(READ_RELAXED, "the collector reads the state without acquiring it")                          \
    M(CLEAR_BEFORE_COPY, "the collector empties the tray before it copies the message")            \
    M(CLEAR_OPENS, "emptying a tray opens it again")                                               \
    M(NO_LOOK_AFTER_SHUTTING, "the collector resigns without a last look")                         \
    M(DRAIN_BY_BIT, "a dead member's tray is read only if its bit is set")

DECLARE_MUTATIONS(MUTATIONS);

enum { BEGIN, FILL, PUBLISH, RING, DRAIN, RESIGN, READ, COPY, CLEAR, TAKEN };
static const char *const step_names[] = {"BEGIN",  "FILL", "PUBLISH", "RING",  "DRAIN",
                                         "RESIGN", "READ", "COPY",    "CLEAR", "TAKEN"};

/* ---- the member ---- */

/* Compares and swaps, in one instant. */
static void publish(struct step *step)
{
    if (model_newest(step, STATE) != 0 && mutation != PUBLISH_BLINDLY) {
        model_go(step, BEGIN);
        return;
    }
    model_change(step, STATE, SHUT, FULL);
    model_local(step)[ACCEPTED]++;
    if (step->machine->process[COLLECTOR].life == ENDED)
        model_wrong(step, "a message is accepted that nobody will take");
}

/* A message that the tray refuses takes another route. */
static void member(struct step *step)
{
    uint8_t *local = model_local(step);
    const int now = step->machine->process[MEMBER].step;
    model_go(step, now + 1);
    switch (now) {
    case BEGIN:
        if (local[SENT]++ == MESSAGES)
            model_end(step);
        else if (mutation != FILL_UNSEEN && model_load(step, STATE, ORDERED) != 0)
            model_go(step, BEGIN);
        break;
    case FILL:
        model_store(step, BODY, local[ACCEPTED] + 1, RELAXED);
        break;
    case PUBLISH:
        publish(step);
        break;
    default:
        model_store(step, BIT, 1, ORDERED);
        model_go(step, BEGIN);
    }
}

/* ---- the collector ---- */

static void choose(struct step *step)
{
    static const int nexts[] = {READ, RESIGN, DRAIN};
    const int next = nexts[model_pick(step, ARRAY_LEN(nexts))];
    model_local(step)[IS_ENDING] = next != READ;
    step->is_blocked = next == DRAIN && !model_is_gone(step, MEMBER);
    model_go(step, next);
}

static void finish(struct step *step)
{
    if (model_local(step)[DELIVERED] != step->machine->process[MEMBER].local[ACCEPTED])
        model_wrong(step, "a message stays in the tray");
    model_end(step);
}

static void take(struct step *step)
{
    const bool clears_first = mutation == CLEAR_BEFORE_COPY;
    switch (step->machine->process[COLLECTOR].step) {
    case READ:
        if (model_load(step, STATE, mutation == READ_RELAXED ? RELAXED : ORDERED) & FULL)
            model_go(step, clears_first ? CLEAR : COPY);
        else
            model_go(step, TAKEN);
        break;
    case COPY:
        if (model_load(step, BODY, RELAXED) != ++model_local(step)[DELIVERED])
            model_wrong(step, "a changed message is delivered");
        model_go(step, clears_first ? TAKEN : CLEAR);
        break;
    default:
        model_change(step, STATE, mutation == CLEAR_OPENS ? 0 : SHUT, 0);
        model_go(step, clears_first ? COPY : TAKEN);
    }
}

static void collector(struct step *step)
{
    switch (step->machine->process[COLLECTOR].step) {
    case BEGIN:
        choose(step);
        break;
    case DRAIN:
        model_go(step, mutation != DRAIN_BY_BIT || model_load(step, BIT, ORDERED) ? READ : TAKEN);
        break;
    case RESIGN:
        model_change(step, STATE, FULL, SHUT);
        model_go(step, mutation == NO_LOOK_AFTER_SHUTTING ? TAKEN : READ);
        break;
    case TAKEN:
        if (model_local(step)[IS_ENDING])
            finish(step);
        else
            model_go(step, BEGIN);
        break;
    default:
        take(step);
    }
}

/* ---- the proof ---- */

static bool is_done(const struct machine *machine)
{
    return machine->process[MEMBER].life != RUNS && machine->process[COLLECTOR].life != RUNS;
}

static bool set(size_t number, int what, struct scene *scene)
{
    static const struct scene scenes[] = {{"TSO, the member may die", TSO, 1},
                                          {"weak, the member may die", WEAK, 1}};
    if (number == ARRAY_LEN(scenes))
        return false;
    mutation = (enum mutation)what;
    *scene = scenes[number];
    return true;
}

int main(void)
{
    static const uint8_t first[VARS];
    static const char *const names[] = {"member", "collector"};
    const struct proof proof = {.protocol = {.vars = VARS,
                                             .processes = ARRAY_LEN(names),
                                             .first = first,
                                             .process_names = names,
                                             .step_names = step_names,
                                             .program = {member, collector},
                                             .is_done = is_done},
                                .states_max = 1000000,
                                .set = set,
                                .mutation_words = mutation_words,
                                .mutation_count = MUTATION_COUNT};
    return prove(&proof);
}
