/* SPDX-License-Identifier: BSD-3-Clause */
/* Measures this machine, and chooses between spinning and yielding. */
#include "libpvm/wait/budget.h"

#include "base/check.h"
#include "base/hints.h"
#include "libpvm/common/clock.h"
#include "libpvm/common/lock.h"
#include "libpvm/common/row.h"
#include "libpvm/wait/spin.h"
#include "settings/settings.h"
#include "system/machine.h"

#include <sched.h>

enum {
    /* Bounds of the measured cost of a wake-up. They limit the time spent on one wait, and do not
     * decide between spinning and yielding. */
    WAKE_NS_MIN = 25000,
    WAKE_NS_MAX = 100000,
    /* The quota of the cgroup is cached for this time, and for this many waits. Reading it opens
     * several files, which is not worth it for a task that hardly spins. */
    QUOTA_NS = 1000000000,
    QUOTA_WAITS = 1000,
    /* A peer copies a large message before it answers, so the budget grows with the size. */
    BYTES_PER_BUDGET = 128 * 1024,
    BUDGETS_MAX = 32,
    TURNS_PER_BUDGET = 4,
    /* A yield among tasks that take turns lasts so long, and an eighth of it counts. */
    TURN_NS_MIN = 2000,
    TURN_NS_MAX = 1000000,
    TURN_DIVISOR = 8,
    CROWD_WAITS = 64 /* after a crowded barrier; later the other tasks may be asleep */
};

static struct {
    struct spin spin;
    struct spin yields;
    struct spin_move move;
    struct spin_turns turns;
    unsigned crowd;       /* tasks for each processor at the last crowded barrier */
    unsigned crowd_waits; /* further waits for which that holds */
    uint64_t wake_ns;
    uint64_t fixed_ns;   /* PVM_SPIN_US */
    unsigned quota;      /* processors; 0 before the first wait */
    uint64_t quota_at;
    uint64_t quota_waits; /* since then */
} busy = {.wake_ns = WAKE_NS_MIN, .turns = {.least = TURN_NS_MIN, .most = TURN_NS_MAX}};

/* ---- measuring this machine ---- */

uint64_t wait_now_ns(void)
{
    return (uint64_t)task_now_ns();
}

static void scale_budgets(void)
{
    spin_scale(&busy.spin, busy.spin.is_fixed ? busy.fixed_ns : 2 * busy.wake_ns);
    spin_scale(&busy.yields, 2 * busy.wake_ns);
}

static void read_quota(void)
{
    busy.quota = machine_cpus_quota("");
    busy.quota_at = wait_now_ns();
    busy.quota_waits = 0;
}

/* Precedes the first wait. */
static COLD void start_budgets(void)
{
    const struct setting_value fixed_us = settings_get(SETTING_PVM_SPIN_US);
    busy.fixed_ns = (uint64_t)fixed_us.number * 1000;
    spin_init(&busy.spin, 1, fixed_us.is_set);
    spin_init(&busy.yields, 1, false);
    read_quota();
    scale_budgets();
}

/* Follows the fastest recent wake-ups: slow ones measure the load, not the machine. */
static void measure_wake(uint64_t took_ns)
{
    const uint64_t most_ns = MIN_OF(busy.wake_ns * 9 / 8, WAKE_NS_MAX);
    busy.wake_ns = MIN_OF(MAX_OF(took_ns, WAKE_NS_MIN), most_ns);
    scale_budgets();
}

static unsigned budgets(void)
{
    return (unsigned)MIN_OF(1 + routes.sent_bytes / BYTES_PER_BUDGET, BUDGETS_MAX);
}

/* In a crowd one yield lasts until all other tasks of this processor have had their turn. */
static unsigned yield_budgets(void)
{
    return busy.crowd_waits ? MIN_OF(1 + busy.crowd / TURNS_PER_BUDGET, BUDGETS_MAX) : 1;
}

/* A message from another host has no time of sending. But a short wait for it holds two wake-ups,
 * if its sender has slept too. */
static bool is_short_wait(uint64_t took_ns)
{
    return took_ns < (uint64_t)SPIN_NEAR_TIMES * WAKE_NS_MAX;
}

void wait_learn(uint64_t began)
{
    const uint64_t now = wait_now_ns(), sent_at = routes.input_sent_at;
    if (!busy.quota)
        return;
    if (began < sent_at && sent_at < now)
        measure_wake(now - sent_at);
    else if (routes_have_direct() && is_short_wait(now - began))
        measure_wake((now - began) / 2);
    spin_slept(&busy.spin, (now - began) / budgets());
    spin_slept(&busy.yields, (now - began) / yield_budgets());
    routes.sent_bytes = 0;
}

/* ---- the rule ---- */

uint64_t wait_spin_ns(bool is_beside)
{
    if (!busy.quota)
        start_budgets();
    const bool can_peer_run = !is_beside && busy.quota > 1 && !busy.crowd_waits;
    return can_peer_run || busy.spin.is_fixed ? spin_budget(&busy.spin) : 0;
}

unsigned wait_tasks_per_processor(unsigned tasks)
{
    if (!busy.quota)
        start_budgets();
    const unsigned online = machine_cpus_online();
    return (tasks - 1) / MIN_OF(online, busy.quota) + 1;
}

void wait_expect_crowd(unsigned tasks_per_processor)
{
    busy.crowd = tasks_per_processor;
    busy.crowd_waits = CROWD_WAITS;
}

uint64_t wait_wake_ns(void)
{
    return wait_spin_ns(false) || !busy.spin.is_fixed ? busy.wake_ns : 0;
}

void wait_spin_paid(void)
{
    busy.quota_waits++;
    spin_paid(&busy.spin, 0);
    spin_move_paid(&busy.move);
}

/* ---- one wait ---- */

static bool may_yield(void)
{
    return !busy.spin.is_fixed && lock_has_one_user() && spin_budget(&busy.yields);
}

/* With more tasks than processors a yield is cheaper than a sleep, which also costs the sender a
 * system call. */
struct wait_plan wait_plan(bool is_beside, bool has_yielded)
{
    const uint64_t budget_ns = wait_spin_ns(is_beside);
    if (budget_ns)
        return (struct wait_plan){WAIT_SPINS, budget_ns * (busy.spin.is_fixed ? 1 : budgets())};
    if (!may_yield() || (busy.crowd_waits && has_yielded))
        return (struct wait_plan){WAIT_SLEEPS, 0};
    return (struct wait_plan){WAIT_YIELDS, spin_budget(&busy.yields) * yield_budgets()};
}

void wait_plan_paid(struct wait_plan plan, uint64_t took, bool is_beside)
{
    spin_paid(plan.way == WAIT_SPINS ? &busy.spin : &busy.yields, took);
    if (plan.way == WAIT_SPINS)
        spin_move_paid(&busy.move);
    else if (!is_beside) /* a quick answer from another processor: a spin may pay again */
        spin_slept(&busy.spin, 0);
    if (plan.way != WAIT_SPINS && busy.crowd_waits)
        busy.crowd_waits--;
    busy.quota_waits++;
}

void wait_plan_failed(struct wait_plan plan, uint64_t took)
{
    if (plan.way != WAIT_SLEEPS && took > plan.budget_ns)
        spin_failed(plan.way == WAIT_SPINS ? &busy.spin : &busy.yields);
    if (plan.way == WAIT_YIELDS)
        spin_yield_failed(&busy.yields, took);
    if (plan.way != WAIT_SPINS && busy.crowd_waits)
        busy.crowd_waits--;
    if (++busy.quota_waits > QUOTA_WAITS && wait_now_ns() - busy.quota_at > QUOTA_NS)
        read_quota(); /* before the sleep, when no message is delayed by it */
}

uint64_t wait_probe_ns(struct wait_plan plan, uint64_t began)
{
    const bool may_probe = may_yield() && began >= busy.turns.probes_from;
    return may_probe && plan.budget_ns > busy.turns.least ? busy.turns.least : 0;
}

/* Returns for how long tasks that take turns with this one have run, or 0. */
static uint64_t yield_turn(void)
{
    const uint64_t began = wait_now_ns();
    sched_yield();
    const uint64_t took = wait_now_ns() - began;
    return spin_was_turn(&busy.turns, began, took) ? took : 0;
}

/* A crowd has a budget of its own, and a peer on this processor runs as well during a sleep. */
uint64_t wait_yield(bool is_beside)
{
    if (is_beside || yield_budgets() > 1) {
        sched_yield();
        return 0;
    }
    const uint64_t took = yield_turn();
    return took - took / TURN_DIVISOR;
}

bool wait_probe(struct wait_plan *plan)
{
    if (yield_turn() == 0)
        return false;
    spin_failed(&busy.spin);
    *plan = (struct wait_plan){WAIT_YIELDS, MAX_OF(plan->budget_ns, spin_budget(&busy.yields))};
    return true;
}

bool wait_may_yield_once(void)
{
    return may_yield() && !busy.crowd_waits;
}

bool wait_yields_in_crowd(void)
{
    return busy.crowd_waits && may_yield();
}

void wait_yield_paid(void)
{
    spin_paid(&busy.yields, 0);
}

/* The scheduler puts a task on the processor of the task that wakes it, and sees no reason to part
 * two that take turns. */
bool wait_should_move(void)
{
    return !busy.spin.is_fixed && !busy.crowd_waits && busy.quota > 1 &&
           spin_move_is_due(&busy.move) && machine_cpus_affine() > 1;
}
