/* SPDX-License-Identifier: BSD-3-Clause */
/* The state of the library as a whole, and its one lock. */
#ifndef RUNTIME_LIBRARY_H
#define RUNTIME_LIBRARY_H

#include <stdbool.h>

enum library_phase { LIBRARY_NEW, LIBRARY_RUNNING, LIBRARY_FINALIZED };

struct library {
    enum library_phase phase;
    bool has_lock;    /* the program has asked for MPI_THREAD_MULTIPLE */
    const char *call; /* the name of the call that has the lock, which its entry point sets */
};

extern struct library library;

void library_take_lock(void);
void library_drop_lock(void);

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

/* The lock is recursive, since the program's callbacks may make calls. */
static inline void library_lock(void)
{
    if (library.has_lock)
        library_take_lock();
}

static inline void library_unlock(void)
{
    if (library.has_lock)
        library_drop_lock();
}

#endif
