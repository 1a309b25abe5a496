/* SPDX-License-Identifier: BSD-3-Clause */
/* The event loop: descriptors, timers, signals, and a callback before each sleep. Only loop.c and
 * resolve.c use libuv. We avoid its process and stream handles, which hide when reading stops and
 * which state a child inherits. libpvm3 does not use this loop, so it needs only the C library.
 *
 * Everything runs in one thread. A callback may open, change and close any object, including its
 * own. A closed object gets no further callback. */
#ifndef OS_LOOP_H
#define OS_LOOP_H

#include <stdbool.h>
#include <stdint.h>

struct loop;
struct loop_watch;
struct loop_timer;

enum { LOOP_READABLE = 1, LOOP_WRITABLE = 2 };

/* Returns NULL with errno on failure. */
struct loop *loop_create(void);
/* Close all watches and timers first. */
void loop_destroy(struct loop *loop);
/* Runs until loop_stop(). */
void loop_run(struct loop *loop);
void loop_stop(struct loop *loop);
/* |callback| runs before each sleep; true = there is more to do, do not sleep. */
void loop_before_sleep(struct loop *loop, bool (*callback)(void *context), void *context);

/* Watches |fd|, which the caller still owns, from the first loop_watch_set() on. An error on the
 * descriptor is reported as all requested events. Returns NULL with errno on failure. */
struct loop_watch *loop_watch_open(struct loop *loop, int fd,
                                   void (*callback)(void *context, int events), void *context);
/* The same, and selects LOOP_READABLE. */
struct loop_watch *loop_watch_input(struct loop *loop, int fd,
                                    void (*callback)(void *context, int events), void *context);
/* Selects the |events| to report; 0 = none. Cheap if they do not change. */
void loop_watch_set(struct loop_watch *watch, int events);
/* Call before closing the descriptor. Accepts NULL. */
void loop_watch_close(struct loop_watch *watch);
/* Closes *|watch| and then its descriptor *|fd|. Leaves NULL and -1 there, and accepts both. */
void loop_close_watched(struct loop_watch **watch, int *fd);

/* Creates a timer: a timerfd on Linux while descriptors are plenty, else one with millisecond
 * steps. NULL if out of memory. */
struct loop_timer *loop_timer_open(struct loop *loop, void (*callback)(void *context),
                                   void *context);
/* Fires once at |at_ns| (os/clock.h); UINT64_MAX = never. A postponed timer may still fire at its
 * earlier time, so the callback must check the clock. */
void loop_timer_set(struct loop_timer *timer, uint64_t at_ns);
void loop_timer_close(struct loop_timer *timer);

/* Calls |callback| for each arrival of |number|. 0 or -1. Lives as long as the loop. */
int loop_signal(struct loop *loop, int number, void (*callback)(void *context, int number),
                void *context);

/* Returns the uv_loop_t, for os/resolve.c. */
void *loop_native(struct loop *loop);
/* Of the library in use, such as "1.44.2". */
const char *loop_libuv_version(void);

#endif
