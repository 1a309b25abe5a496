/* SPDX-License-Identifier: BSD-3-Clause */
/* A model of a multicast that appears at one moment (libpvm/order.h). The sender hides it, puts it
 * into two rings, and shows it. The first receiver answers to the last.
 *
 * Invariant: when the last receiver has the answer, it can take the multicast without waiting. Each
 * mutation must break that. */
#include "prove.h"

#include "base/check.h"

enum { SENDER, FIRST, LAST };
enum { DEALT_TIME, FIRST_SLOT, LAST_SLOT, ANSWER, VARS };

#define MUTATIONS(M)                                                                               \
    M(NONE, "the protocol as it is")                                                               \
    M(NOT_HIDDEN, "the sender hides nothing")                                                      \
    M(TIME_FIRST, "the receiver reads the hidden time before the ring")

DECLARE_MUTATIONS(MUTATIONS);

static const char *const step_names[] = {"ONE", "TWO", "THREE", "FOUR"};

static void play_sender(struct step *step)
{
    static const int places[] = {DEALT_TIME, FIRST_SLOT, LAST_SLOT, DEALT_TIME};
    const uint8_t values[] = {mutation == NOT_HIDDEN ? 0 : 1, 1, 1, 0};
    const int now = step->machine->process[SENDER].step;
    model_store(step, places[now], values[now], ORDERED);
    if (now == ARRAY_LEN(places) - 1)
        model_end(step);
    else
        model_go(step, now + 1);
}

/* One of the two reads before a receiver takes the message in |slot|. */
static bool may_take(struct step *step, int slot, bool reads_ring)
{
    return reads_ring ? model_load(step, slot, ORDERED) : !model_load(step, DEALT_TIME, ORDERED);
}

static void play_first(struct step *step)
{
    const int now = step->machine->process[FIRST].step;
    if (now == 2)
        model_store(step, ANSWER, 1, ORDERED);
    if (now < 2 && may_take(step, FIRST_SLOT, (now == 0) != (mutation == TIME_FIRST)))
        model_go(step, now + 1);
    else
        model_end(step);
}

static void play_last(struct step *step)
{
    const int now = step->machine->process[LAST].step;
    if (now > 0 && !may_take(step, LAST_SLOT, now == 1))
        model_wrong(step, "the answer overtakes the multicast");
    if (now == 2 || (now == 0 && !model_load(step, ANSWER, ORDERED)))
        model_end(step);
    else
        model_go(step, now + 1);
}

static bool is_done(const struct machine *machine)
{
    for (int i = SENDER; i <= LAST; i++)
        if (machine->process[i].life == RUNS)
            return false;
    return true;
}

static bool set_scene(size_t number, int what, struct scene *scene)
{
    mutation = (enum mutation)what;
    *scene = number == 0 ? (struct scene){"TSO", TSO, 0} : (struct scene){"weak", WEAK, 0};
    return number < 2;
}

int main(void)
{
    static const uint8_t first[VARS] = {0};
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
