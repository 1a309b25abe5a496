/* SPDX-License-Identifier: BSD-3-Clause */
/* A plain mutex, which each thread counts for itself so that a wait can release it entirely. */
#include "runtime/library.h"

#include <pthread.h>

struct library library;

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t news = PTHREAD_COND_INITIALIZER;
static _Thread_local unsigned depth;

void library_allow_threads(void)
{
    library.has_lock = true;
    turns_watch_always();
}

void library_take_lock(void)
{
    if (depth++ > 0)
        return;
    turns_enter();
    if (library.has_lock)
        pthread_mutex_lock(&mutex);
}

/* The call that introduces the lock has not taken it. */
void library_drop_lock(void)
{
    if (depth == 0) {
        library.unwatched--;
    } else if (--depth == 0) {
        if (library.has_lock)
            pthread_mutex_unlock(&mutex);
        turns_leave();
    }
}

bool library_join_turns(void)
{
    if (depth == 0 && library.unwatched == 1) {
        library.unwatched = 0;
        library_take_lock();
    }
    return depth > 0 && library.unwatched == 0;
}

struct library_pause library_pause(void)
{
    const struct library_pause pause = {depth, library.call};
    depth = 0;
    pthread_mutex_unlock(&mutex);
    return pause;
}

void library_resume(struct library_pause pause)
{
    pthread_mutex_lock(&mutex);
    depth = pause.depth;
    library.call = pause.call;
}

void library_wait(void)
{
    const char *call = library.call;
    pthread_cond_wait(&news, &mutex);
    library.call = call;
}

void library_notify(void)
{
    pthread_cond_broadcast(&news);
}
