/* SPDX-License-Identifier: BSD-3-Clause */
/* The service thread *naps*, and takes the duty if the program has not claimed it meanwhile. If the
 * program has kept it for a whole nap, the thread *parks*, which takes no processor time. */
#include "runtime/duty.h"

#include "base/check.h"
#include "system/clock.h"
#include "system/wakeup.h"

enum { NAP_NS_MIN = 100 * 1000, NAP_NS_MAX = 1000 * 1000 };

_Atomic unsigned duty_state;

static struct wakeup waker;

/* ---- the program's threads ---- */

/* The waker stays, since a thread of the program may have the duty across a close. */
void duty_open(void)
{
    static bool has_waker;
    if (!has_waker)
        wakeup_init(&waker);
    has_waker = true;
    duty_state |= DUTY_EXISTS;
}

bool duty_close(void)
{
    if (atomic_fetch_and(&duty_state, ~(DUTY_EXISTS | DUTY_PARKED)) & DUTY_OF_THREAD)
        return true;
    wakeup_post(&waker);
    return false;
}

static bool is_taken(unsigned state)
{
    return state & (DUTY_OF_PROGRAM | DUTY_OF_THREAD);
}

enum duty_claim duty_claim(void)
{
    unsigned before = duty_state, after;
    do
        after = is_taken(before) ? before | DUTY_WANTED : (before | DUTY_OF_PROGRAM) & ~DUTY_ASKED;
    while (!atomic_compare_exchange_weak(&duty_state, &before, after));
    if (is_taken(before))
        return DUTY_IS_REFUSED;
    return before & DUTY_ASKED ? DUTY_IS_OVERDUE : DUTY_IS_GRANTED;
}

void duty_return(void)
{
    if (atomic_fetch_and(&duty_state, ~(DUTY_OF_PROGRAM | DUTY_PARKED)) & DUTY_PARKED)
        wakeup_post(&waker);
}

/* ---- the service thread ---- */

/* These two fail unless the duty is still in this |state|. */
static bool take_over(unsigned state)
{
    const unsigned taken = (state | DUTY_OF_THREAD) & ~(DUTY_WANTED | DUTY_ASKED);
    return atomic_compare_exchange_strong(&duty_state, &state, taken);
}

static void park(unsigned state)
{
    if (!atomic_compare_exchange_strong(&duty_state, &state, state | DUTY_PARKED))
        return;
    while (duty_state & DUTY_PARKED)
        wakeup_wait(&waker, INT64_MAX);
}

bool duty_await(void)
{
    for (int64_t nap_ns = NAP_NS_MIN; duty_exists(); nap_ns = MIN_OF(2 * nap_ns, NAP_NS_MAX)) {
        duty_state |= DUTY_ASKED;
        wakeup_wait(&waker, clock_read_ns(CLOCK_MONOTONIC) + nap_ns);
        const unsigned state = duty_state;
        if (!(state & DUTY_EXISTS) || !(state & DUTY_ASKED))
            continue;
        if (state & DUTY_OF_PROGRAM)
            park(state);
        else if (take_over(state))
            return true;
    }
    return false;
}

bool duty_hand_over(void)
{
    unsigned state = duty_state;
    return state & DUTY_WANTED && state & DUTY_EXISTS &&
           atomic_compare_exchange_strong(&duty_state, &state, state & ~DUTY_OF_THREAD);
}

void duty_resign(void)
{
    duty_state &= ~DUTY_OF_THREAD;
}
