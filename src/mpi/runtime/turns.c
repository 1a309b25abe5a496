/* SPDX-License-Identifier: BSD-3-Clause */
/* Waking the background thread, or taking the turn back, costs as much as a message between hosts.
 * So the thread *naps* before each turn, and a program that soon waits for its request never meets
 * it. It *parks*, which takes no processor time, once nothing has changed during a nap. */
#include "runtime/turns.h"

#include "base/check.h"
#include "libpvm/packet.h"
#include "system/clock.h"
#include "system/wakeup.h"

#include <pthread.h>

enum { NAP_NS_MIN = 50 * 1000, NAP_NS_MAX = 2 * 1000 * 1000 };

_Atomic uint64_t turns_state;

static pthread_mutex_t turn = PTHREAD_MUTEX_INITIALIZER; /* held while TURNS_TAKEN is set */
static _Atomic int work;
static _Atomic bool is_dismissed;
static struct wakeup waker;

static bool has_work(void)
{
    return atomic_load_explicit(&work, memory_order_relaxed) > 0;
}

void turns_add_work(int change)
{
    work += change;
}

/* ---- the program's threads ---- */

void turns_watch_always(void)
{
    turns_state |= TURNS_ALWAYS_WATCHED;
}

void turns_enter(void)
{
    if (!(atomic_fetch_add(&turns_state, 1) & TURNS_TAKEN))
        return;
    pvmi_packet_interrupt_helper();
    pthread_mutex_lock(&turn);
    pthread_mutex_unlock(&turn);
}

static uint64_t state_after_leaving(uint64_t state)
{
    const bool is_last = (--state & TURNS_CALLERS) == 0;
    if (!has_work())
        return is_last ? state & ~TURNS_OPEN : state;
    return (is_last ? state & ~TURNS_PARKED : state) + TURNS_EXIT;
}

void turns_leave(void)
{
    uint64_t before = turns_state, after;
    do
        after = state_after_leaving(before);
    while (!atomic_compare_exchange_weak(&turns_state, &before, after));
    if (before & ~after & TURNS_PARKED)
        wakeup_post(&waker);
}

void turns_open(void)
{
    turns_state |= TURNS_OPEN;
}

bool turns_have_one_caller(void)
{
    return (atomic_load_explicit(&turns_state, memory_order_relaxed) & TURNS_CALLERS) == 1;
}

void turns_dismiss(void)
{
    is_dismissed = true;
    wakeup_post(&waker);
}

void turns_forked(void)
{
    turns_state &= ~(TURNS_TAKEN | TURNS_PARKED);
}

/* ---- the background thread ---- */

void turns_init(void)
{
    wakeup_init(&waker);
}

static bool take_turn(uint64_t state)
{
    if ((state & (TURNS_CALLERS | TURNS_OPEN)) != TURNS_OPEN || !has_work())
        return false;
    pthread_mutex_lock(&turn);
    if (atomic_compare_exchange_strong(&turns_state, &state, state | TURNS_TAKEN))
        return true;
    pthread_mutex_unlock(&turn);
    return false;
}

/* Returns at once unless the turns are still in this |state|. */
static void park(uint64_t state)
{
    if (!atomic_compare_exchange_strong(&turns_state, &state, state | TURNS_PARKED))
        return;
    while (turns_state & TURNS_PARKED && !is_dismissed)
        wakeup_wait(&waker, INT64_MAX);
}

bool turns_await(bool has_paid)
{
    static int64_t nap_ns;
    if (has_paid)
        nap_ns = 0;
    for (uint64_t exits = turns_state / TURNS_EXIT; !is_dismissed;) {
        nap_ns = MIN_OF(MAX_OF(2 * nap_ns, NAP_NS_MIN), NAP_NS_MAX);
        wakeup_wait(&waker, clock_read_ns(CLOCK_MONOTONIC) + nap_ns);
        const uint64_t state = turns_state;
        if (take_turn(state))
            return true;
        if (state / TURNS_EXIT == exits)
            park(state);
        exits = turns_state / TURNS_EXIT;
    }
    return false;
}

bool turns_may_go_on(void)
{
    return (turns_state & TURNS_CALLERS) == 0 && has_work();
}

void turns_end(void)
{
    turns_state &= ~TURNS_TAKEN;
    pthread_mutex_unlock(&turn);
}
