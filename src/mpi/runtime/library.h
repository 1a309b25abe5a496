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
