/* SPDX-License-Identifier: BSD-3-Clause */
/* The state of the library as a whole, and its one lock. */
#ifndef RUNTIME_LIBRARY_H
#define RUNTIME_LIBRARY_H

#include "runtime/turns.h"

enum library_phase { LIBRARY_NEW, LIBRARY_RUNNING, LIBRARY_FINALIZED };

struct library {
    enum library_phase phase;
    bool has_lock;    /* the program has asked for MPI_THREAD_MULTIPLE */
    const char *call; /* the name of the call that has the lock, which its entry point sets */
    int unwatched;    /* the calls in progress that have not entered the turns */
};

extern struct library library;

/* Lets several threads make calls from now on. */
void library_allow_threads(void);
void library_take_lock(void);
void library_drop_lock(void);
/* Makes the present call enter the turns, unless it has. That fails in a callback whose outer call
 * has not, since the background could then run beside the rest of that call. */
bool library_join_turns(void);

/* The state that a thread sets aside while it does not have the lock. */
struct library_pause {
    unsigned depth;
    const char *call;
};

/* These let other threads in, however often the caller has taken the lock. They need |has_lock|. */
struct library_pause library_pause(void);
void library_resume(struct library_pause pause);
/* Pauses until another thread calls library_notify(), or for no reason. */
void library_wait(void);
void library_notify(void);

/* Keeps out the background thread, and with |has_lock| the program's other threads. The lock is
 * recursive, since the program's callbacks may make calls. */
static inline void library_lock(void)
{
    if (turns_are_watched())
        library_take_lock();
    else
        library.unwatched++;
}

static inline void library_unlock(void)
{
    if (turns_are_watched())
        library_drop_lock();
    else
        library.unwatched--;
}

#endif
