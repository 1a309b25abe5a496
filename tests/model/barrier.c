/* SPDX-License-Identifier: BSD-3-Clause */
/* A model of shm/barrier.h, explored in every order on both memories. Two members pass barrier
 * after barrier. The daemon may close the barrier at any time or after a death, and arrives for the
 * members on other hosts. These programs define the protocol, so change them before shm/barrier.c.
 * Each mutation must break an invariant.
 *
 * Invariants: no member passes a generation before the other has arrived; both pass it or neither;
 * no member sleeps for ever. */
#include "prove.h"

#include "base/check.h"

enum { MEMBERS = 2, CLOSER = MEMBERS };
enum { COUNT, SLEEPERS, DOORBELL = SLEEPERS + 2, TOLD, VARS };
/* The count as in shm/barrier.h, in eight bits. */
enum { LATE_BITS = 3, CLOSED_BIT = 0x80 };

#define MUTATIONS(M)                                                                               \
    M(NONE, "the protocol as it is")                                                               \
    M(NO_FENCE_AFTER_COMING, "who came last looks for sleepers without a fence")                   \
    M(NO_FENCE_BEFORE_SLEEP, "no fence after saying that one sleeps")                              \
    M(NO_LAST_LOOK, "sleeps without a last look")                                                  \
    M(NO_DOORBELL, "who comes last does not ring")                                                 \
    M(ONE_SLEEPERS, "one word for sleepers of all generations")                                    \
    M(CLOSER_SILENT, "who closes does not ring")                                                   \
    M(LATE_COUNT, "who comes when it is closed counts like those before")

DECLARE_MUTATIONS(MUTATIONS);

static struct scenario {
    const char *name;
    enum memory memory;
    uint8_t generations;
    bool closes;     /* at some moment, or when a member is dead */
    unsigned mortal;
    bool is_outside; /* the daemon comes last, when it was told that both are there */
} scenario;

#define STEPS(S)                                                                                   \
    S(COME) S(TELL) S(FENCE) S(LOOK_FOR_SLEEPERS) S(RING) S(LOOK) S(DOZE) S(DOZE_FENCE)            \
        S(LAST_LOOK) S(SLEEP) S(CLOSE) S(CLOSE_RING)
#define STEP_ENUM(name) name,
#define STEP_WORDS(name) #name,
enum { STEPS(STEP_ENUM) };
static const char *const step_names[] = {STEPS(STEP_WORDS)};

/* ---- both ---- */

static int sleepers_of(int generation)
{
    return SLEEPERS + (mutation == ONE_SLEEPERS ? 0 : generation & 1);
}

/* The weak memory wants what several write to be changed by read-modify-writes. */
static void store_shared(struct step *step, int var, uint8_t value)
{
    if (step->memory == TSO)
        model_store(step, var, value, RELAXED);
    else
        model_change(step, var, 0, value);
}

/* ---- the count ---- */

/* The local variables of a member. */
enum { GENERATION, PASSED, CAME };

static uint8_t goal_of(const struct step *step)
{
    const int participants = MEMBERS + scenario.is_outside;
    return (uint8_t)(step->machine->process[step->self].local[GENERATION] * participants);
}

static uint8_t passed_by(uint8_t count)
{
    if (!(count & CLOSED_BIT))
        return count;
    return (uint8_t)((count & ~CLOSED_BIT) >> (mutation == LATE_COUNT ? 0 : LATE_BITS));
}

/* One instant. Gives what it was. */
static uint8_t count_one(struct step *step)
{
    return model_change(step, COUNT, 0, (uint8_t)(model_newest(step, COUNT) + 1));
}

/* So is this: a loop of compare and swap. */
static void close_count(struct step *step)
{
    const uint8_t before = model_newest(step, COUNT);
    const int up = mutation == LATE_COUNT ? 0 : LATE_BITS;
    if (!(before & CLOSED_BIT))
        model_change(step, COUNT, 0, (uint8_t)(CLOSED_BIT | before << up));
}

/* ---- a member ---- */

static void finish(struct step *step)
{
    const struct process *other = &step->machine->process[1 - step->self];
    if (other->life == ENDED && other->local[PASSED] != model_local(step)[PASSED])
        model_wrong(step, "one passed and the other did not");
    model_end(step);
}

/* |count| was read while waiting. True: the wait is over, and the member goes on. */
static bool is_over(struct step *step, uint8_t count)
{
    uint8_t *local = model_local(step);
    if (passed_by(count) >= goal_of(step)) {
        local[PASSED]++;
        if (step->machine->process[1 - step->self].local[CAME] < local[GENERATION])
            model_wrong(step, "one passes alone");
        if (local[PASSED] == scenario.generations)
            finish(step);
        else
            model_go(step, COME);
        return true;
    }
    if (count & CLOSED_BIT)
        finish(step);
    return count & CLOSED_BIT;
}

static void arrive(struct step *step)
{
    uint8_t *local = model_local(step);
    if (step->machine->process[step->self].step == TELL) { /* a message */
        model_change(step, TOLD, 0, local[GENERATION]);
        model_go(step, LOOK);
        return;
    }
    local[GENERATION]++;
    const uint8_t before = count_one(step), goal = goal_of(step);
    if (before & CLOSED_BIT) {
        finish(step);
        return;
    }
    local[CAME] = local[GENERATION];
    if (before + 1 == goal)
        model_go(step, FENCE);
    else
        model_go(step, scenario.is_outside && before + 2 == goal ? TELL : LOOK);
}

/* The last arrival wakes the others, then continues at |next|. */
static void wake(struct step *step, int next)
{
    const uint8_t generation = model_local(step)[GENERATION];
    switch (step->machine->process[step->self].step) {
    case FENCE:
        if (mutation != NO_FENCE_AFTER_COMING)
            model_fence(step);
        model_go(step, mutation == NO_DOORBELL ? next : LOOK_FOR_SLEEPERS);
        break;
    case LOOK_FOR_SLEEPERS:
        model_go(step,
                 model_load(step, sleepers_of(generation), RELAXED) == generation ? RING : next);
        break;
    case RING:
        model_change(step, DOORBELL, 0, (1 << MEMBERS) - 1);
        model_go(step, next);
        break;
    }
}

static void wait(struct step *step)
{
    const uint8_t me = (uint8_t)(1 << step->self);
    switch (step->machine->process[step->self].step) {
    case LOOK:
        if (!is_over(step, model_load(step, COUNT, ORDERED)))
            model_go(step, DOZE);
        break;
    case DOZE:
        store_shared(step, sleepers_of(model_local(step)[GENERATION]),
                     model_local(step)[GENERATION]);
        model_go(step, mutation == NO_FENCE_BEFORE_SLEEP ? LAST_LOOK : DOZE_FENCE);
        break;
    case DOZE_FENCE:
        model_fence(step);
        model_go(step, mutation == NO_LAST_LOOK ? SLEEP : LAST_LOOK);
        break;
    case LAST_LOOK:
        if (!is_over(step, model_load(step, COUNT, ORDERED)))
            model_go(step, SLEEP);
        break;
    case SLEEP: /* one doorbell, but each member sees its own edge */
        step->is_blocked = !(model_change(step, DOORBELL, (uint8_t)~me, 0) & me) ||
                           step->is_blocked;
        model_go(step, LOOK);
        break;
    }
}

static void member(struct step *step)
{
    if (step->machine->process[step->self].step < FENCE)
        arrive(step);
    else if (step->machine->process[step->self].step < LOOK)
        wake(step, LOOK);
    else
        wait(step);
}

/* ---- the daemon ---- */

/* Comes last, generation after generation; where it also closes, at any moment. */
static void outsider(struct step *step)
{
    uint8_t *local = model_local(step);
    if (scenario.closes && model_pick(step, 2)) {
        model_go(step, CLOSE);
    } else if (local[GENERATION] == scenario.generations) {
        model_end(step);
    } else {
        step->is_blocked = model_change(step, TOLD, 0xff, 0) <= local[GENERATION];
        local[GENERATION]++;
        count_one(step);
        model_go(step, FENCE);
    }
}

/* The daemon closes at any time; in scenarios with deaths, after the member has died or ended. */
static void begin(struct step *step)
{
    if (scenario.is_outside) {
        outsider(step);
    } else if (!scenario.closes) {
        model_end(step);
    } else {
        if (scenario.mortal && model_pick(step, 2) == 0)
            step->is_blocked = !model_is_gone(step, 0);
        else if (scenario.mortal)
            step->is_blocked = step->machine->process[0].life != ENDED;
        model_go(step, CLOSE);
    }
}

static void closer(struct step *step)
{
    switch (step->machine->process[step->self].step) {
    case COME:
        begin(step);
        break;
    case CLOSE:
        close_count(step);
        if (mutation == CLOSER_SILENT)
            model_end(step);
        else
            model_go(step, CLOSE_RING);
        break;
    case CLOSE_RING:
        model_change(step, DOORBELL, 0, (1 << MEMBERS) - 1);
        model_end(step);
        break;
    default:
        wake(step, COME);
    }
}

/* ---- the proof ---- */

static bool is_done(const struct machine *machine)
{
    for (int i = 0; i <= CLOSER; i++)
        if (machine->process[i].life == RUNS)
            return false;
    return true;
}

static const struct scenario scenarios[] = {
    {"TSO", TSO, 3, false, 0, false},
    {"TSO, closed at any moment", TSO, 3, true, 0, false},
    {"TSO, one may die", TSO, 2, true, 1, false},
    {"TSO, opened from outside", TSO, 3, false, 0, true},
    {"TSO, opened and closed from outside", TSO, 2, true, 0, true},
    {"weak", WEAK, 2, false, 0, false},
    {"weak, closed at any moment", WEAK, 2, true, 0, false},
    {"weak, opened from outside", WEAK, 2, false, 0, true},
};

static bool set(size_t number, int what, struct scene *scene)
{
    if (number == ARRAY_LEN(scenarios))
        return false;
    scenario = scenarios[number];
    mutation = (enum mutation)what;
    *scene = (struct scene){scenario.name, scenario.memory, scenario.mortal};
    return true;
}

int main(void)
{
    static const uint8_t first[VARS];
    static const char *const names[] = {"one", "other", "daemon"};
    const struct proof proof = {
        .protocol = {
            .vars = VARS,
            .processes = MEMBERS + 1,
            .first = first,
            .process_names = names,
            .step_names = step_names,
            .program = {member, member, closer},
            .is_done = is_done,
        },
        .states_max = 4000000,
        .set = set,
        .mutation_words = mutation_words,
        .mutation_count = MUTATION_COUNT,
    };
    return prove(&proof);
}
