/* SPDX-License-Identifier: BSD-3-Clause */
/* Decides who answers the requests of runtime/service.h. One thread at a time has that *duty*.
 *
 * A thread that sleeps on the routes is woken by every packet, which doubles the time of a short
 * message. So a program that waits or polls does the duty itself, and the service thread keeps away
 * from the routes. It takes over within 2 ms after the program's last wait or poll. */
#ifndef RUNTIME_DUTY_H
#define RUNTIME_DUTY_H

#include <stdatomic.h>

enum : unsigned {
    DUTY_EXISTS = 1 << 0,
    DUTY_OF_PROGRAM = 1 << 1,
    DUTY_OF_THREAD = 1 << 2,
    DUTY_WANTED = 1 << 3, /* by the program, while the thread has it */
    DUTY_ASKED = 1 << 4,  /* the thread takes over, unless the program soon claims the duty */
    DUTY_PARKED = 1 << 5  /* the thread sleeps until the program returns it */
};

extern _Atomic unsigned duty_state;

static inline bool duty_exists(void)
{
    return atomic_load_explicit(&duty_state, memory_order_relaxed) & DUTY_EXISTS;
}

/* ---- for the program's threads ---- */

/* Call it before the service thread starts. */
void duty_open(void);
/* Ends duty_await(). Returns true if the thread has the duty, which it then keeps until
 * duty_resign(). */
bool duty_close(void);

enum duty_claim {
    DUTY_IS_REFUSED,
    DUTY_IS_GRANTED,
    DUTY_IS_OVERDUE /* granted, and the caller must poll all routes in the thread's place */
};

enum duty_claim duty_claim(void);
void duty_return(void);

/* ---- for the service thread ---- */

/* Returns true with the duty, or false after duty_close(). */
bool duty_await(void);
/* Gives the duty up if the program wants it, and then returns true. */
bool duty_hand_over(void);
void duty_resign(void);

#endif
