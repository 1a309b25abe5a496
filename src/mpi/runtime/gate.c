/* SPDX-License-Identifier: BSD-3-Clause */
/* Waking the background thread, or taking the turn back, costs as much as a message between hosts.
 * So the thread *naps* before each turn, and a program that soon waits for its request never meets
 * it. It *parks*, which takes no processor time, once nothing has changed during a nap. */
#include "runtime/gate.h"

#include "base/check.h"
#include "libpvm/packet.h"
#include "system/clock.h"
#include "system/wakeup.h"

#include <pthread.h>

enum { NAP_NS_MIN = 50 * 1000, NAP_NS_MAX = 2 * 1000 * 1000 };

_Atomic uint64_t gate_state;

static pthread_mutex_t turn = PTHREAD_MUTEX_INITIALIZER; /* held while GATE_TAKEN is set */
static _Atomic int work;
static _Atomic bool is_dismissed;
static struct wakeup bell;

static bool has_work(void)
{
    return atomic_load_explicit(&work, memory_order_relaxed) > 0;
}

void gate_add_work(int change)
{
    work += change;
}

/* ---- the program's threads ---- */

void gate_watch_always(void)
{
    gate_state |= GATE_ALWAYS_WATCHED;
}

void gate_enter(void)
{
    if (!(atomic_fetch_add(&gate_state, 1) & GATE_TAKEN))
        return;
    pvmi_packet_interrupt_helper();
    pthread_mutex_lock(&turn);
    pthread_mutex_unlock(&turn);
}

static uint64_t state_after_leaving(uint64_t state)
{
    const bool is_last = (--state & GATE_CALLERS) == 0;
    if (!has_work())
        return is_last ? state & ~GATE_OPEN : state;
    return (is_last ? state & ~GATE_PARKED : state) + GATE_EXIT;
}

void gate_leave(void)
{
    uint64_t before = gate_state, after;
    do
        after = state_after_leaving(before);
    while (!atomic_compare_exchange_weak(&gate_state, &before, after));
    if (before & ~after & GATE_PARKED)
        wakeup_post(&bell);
}

void gate_open(void)
{
    gate_state |= GATE_OPEN;
}

bool gate_has_one_caller(void)
{
    return (atomic_load_explicit(&gate_state, memory_order_relaxed) & GATE_CALLERS) == 1;
}

void gate_dismiss(void)
{
    is_dismissed = true;
    wakeup_post(&bell);
}

void gate_forked(void)
{
    gate_state &= ~(GATE_TAKEN | GATE_PARKED);
}

/* ---- the background thread ---- */

void gate_init(void)
{
    wakeup_init(&bell);
}

static bool take_turn(uint64_t state)
{
    if ((state & (GATE_CALLERS | GATE_OPEN)) != GATE_OPEN || !has_work())
        return false;
    pthread_mutex_lock(&turn);
    if (atomic_compare_exchange_strong(&gate_state, &state, state | GATE_TAKEN))
        return true;
    pthread_mutex_unlock(&turn);
    return false;
}

/* Returns at once unless the gate is still in this |state|. */
static void park(uint64_t state)
{
    if (!atomic_compare_exchange_strong(&gate_state, &state, state | GATE_PARKED))
        return;
    while (gate_state & GATE_PARKED && !is_dismissed)
        wakeup_wait(&bell, INT64_MAX);
}

bool gate_await_turn(bool has_paid)
{
    static int64_t nap_ns;
    if (has_paid)
        nap_ns = 0;
    for (uint64_t exits = gate_state / GATE_EXIT; !is_dismissed;) {
        nap_ns = MIN_OF(MAX_OF(2 * nap_ns, NAP_NS_MIN), NAP_NS_MAX);
        wakeup_wait(&bell, clock_read_ns(CLOCK_MONOTONIC) + nap_ns);
        const uint64_t state = gate_state;
        if (take_turn(state))
            return true;
        if (state / GATE_EXIT == exits)
            park(state);
        exits = gate_state / GATE_EXIT;
    }
    return false;
}

bool gate_may_go_on(void)
{
    return (gate_state & GATE_CALLERS) == 0 && has_work();
}

void gate_end_turn(void)
{
    gate_state &= ~GATE_TAKEN;
    pthread_mutex_unlock(&turn);
}
