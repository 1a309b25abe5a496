/* SPDX-License-Identifier: BSD-3-Clause */
/* Polls the routes as wait/budget.h plans. */
#include "libpvm/busy_wait.h"

#include "libpvm/common/lock.h"
#include "libpvm/route.h"
#include "libpvm/wait/budget.h"

enum {
    POLLS_BETWEEN = 8, /* between two clock readings */
    POLLS_EAGER = 64   /* without PAUSE, which costs as much as two cache misses */
};

static bool poll_spinning(int tid, bool is_far, uint64_t end)
{
    const int polls = is_far ? 1 : POLLS_BETWEEN;
    for (int eager = POLLS_EAGER;;) {
        for (int i = 0; i < polls; i++) {
            if (!routes_can_spin())
                return false;
            if (routes_have_input(tid))
                return true;
            if (!LOCK_ALONE && lock_is_wanted())
                return false;
            if (eager > 0)
                eager--;
            else
                wait_pause();
        }
        if (routes_look(tid))
            return true;
        if (wait_now_ns() > end)
            return false;
    }
}

static bool has_input(int tid)
{
    return routes_have_input(tid) || routes_look(tid);
}

/* If the probing yield lets another task run, |plan| becomes WAIT_YIELDS and the spin ends. */
static bool spin_for_input(int tid, bool is_far, struct wait_plan *plan, uint64_t began)
{
    const uint64_t probe_ns = wait_probe_ns(*plan, began);
    if (probe_ns && poll_spinning(tid, is_far, began + probe_ns))
        return true;
    if (probe_ns && wait_probe(plan))
        return has_input(tid);
    return poll_spinning(tid, is_far, began + plan->budget_ns);
}

static bool poll_yielding(int tid, bool is_beside, uint64_t end)
{
    do {
        end += wait_yield(is_beside);
        if (has_input(tid))
            return true;
    } while (routes_can_spin() && wait_now_ns() <= end && (LOCK_ALONE || !lock_is_wanted()));
    return false;
}

bool busy_wait(const struct want *want)
{
    const int tid = want_watched(want);
    const bool is_far = routes_is_far(tid), is_beside = routes_share_processor(tid);
    struct wait_plan plan = wait_plan(is_beside, want->has_yielded);
    /* The poll before a wait leaves out the sockets. Input found here does not rate the plan. */
    if (is_far && plan.way == WAIT_YIELDS && routes_look(tid))
        return true;
    if (is_beside && plan.way != WAIT_SPINS)
        routes_consider_moving();
    if (plan.way == WAIT_SLEEPS) {
        wait_plan_failed(plan, 0);
        return false;
    }
    const bool is_alone = LOCK_ALONE;
    const uint64_t began = wait_now_ns();
    const unsigned depth = is_alone ? lock_drop() : 0;
    routes_watch_begin();
    bool came = plan.way == WAIT_SPINS && spin_for_input(tid, is_far, &plan, began);
    if (!came && plan.way == WAIT_YIELDS)
        came = poll_yielding(tid, is_beside, began + plan.budget_ns);
    routes_watch_end();
    if (is_alone)
        lock_take(depth);
    const uint64_t took = wait_now_ns() - began;
    if (came)
        wait_plan_paid(plan, took, plan.way == WAIT_YIELDS && routes_share_processor(tid));
    else
        wait_plan_failed(plan, took);
    return came;
}
