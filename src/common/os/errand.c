/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps a thread awake for each lane that has errands. Idle threads stay for the next. */
#include "os/errand.h"

#include "base/check.h"
#include "base/mem.h"
#include "os/clock.h"
#include "os/limits.h"
#include "system/doorbell.h"

#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

enum { STACK_BYTES = 256 * 1024, TABLE_DESCRIPTORS = 8192 };
#define STALLED_NS UINT64_C(1000000000)

struct errands {
    int doorbell[2];
    struct loop *loop;
    struct loop_watch *watch;
    struct loop_timer *retry; /* NULL until a lane has lacked a thread */
    bool is_retry_due;
    pthread_t *threads;
    size_t thread_count, thread_capacity;
    pthread_mutex_t lock; /* for all that follows */
    pthread_cond_t called;
    struct list queued, running, finished;
    size_t idle_count; /* threads that sleep and were not called */
    size_t call_count; /* calls that no thread has taken yet */
    bool is_closed;
};

static bool has_lane(const struct list *list, uint64_t lane)
{
    for (const struct list *at = list->next; at != list; at = at->next)
        if (LIST_ENTRY(at, struct errand, link)->lane == lane)
            return true;
    return false;
}

static bool may_begin(const struct errands *errands, const struct errand *errand)
{
    for (const struct list *at = errands->running.next; at != &errands->running; at = at->next) {
        const struct errand *other = LIST_ENTRY(at, struct errand, link);
        if (other->lane == errand->lane || other->holds_others)
            return false;
    }
    return !errands->is_closed;
}

static struct errand_stall find_stalled(struct errands *errands)
{
    struct errand_stall stall = {0};
    const uint64_t now_ns = clock_now_ns();
    LIST_EACH(at, following, &errands->running) {
        const struct errand *errand = LIST_ENTRY(at, struct errand, link);
        if (now_ns < errand->began_ns + STALLED_NS)
            break;
        if (stall.count++ == 0)
            stall = (struct errand_stall){1, errand->path, now_ns - errand->began_ns};
    }
    return stall;
}

/* ---- in a thread ---- */

/* Returns the first errand that may begin; else the thread counts as idle. */
static struct errand *take_next(struct errands *errands)
{
    LIST_EACH(at, following, &errands->queued) {
        struct errand *errand = LIST_ENTRY(at, struct errand, link);
        if (may_begin(errands, errand)) {
            errand->began_ns = clock_now_ns();
            list_remove(at);
            list_push_back(&errands->running, at);
            return errand;
        }
    }
    errands->idle_count++;
    return NULL;
}

/* Returns NULL if the thread is to end. */
static struct errand *await_next(struct errands *errands)
{
    struct errand *errand = NULL;
    pthread_mutex_lock(&errands->lock);
    while (!errand && !errands->is_closed) {
        if (errands->call_count == 0) {
            pthread_cond_wait(&errands->called, &errands->lock);
            continue;
        }
        errands->call_count--;
        errand = take_next(errands);
    }
    pthread_mutex_unlock(&errands->lock);
    return errand;
}

static struct errand *finish_and_take_next(struct errands *errands, struct errand *errand)
{
    pthread_mutex_lock(&errands->lock);
    const bool must_ring = list_is_empty(&errands->finished);
    list_remove(&errand->link);
    list_push_back(&errands->finished, &errand->link);
    struct errand *next = take_next(errands);
    pthread_mutex_unlock(&errands->lock);
    if (must_ring)
        doorbell_ring(errands->doorbell[1]);
    return next;
}

static void *thread_main(void *context)
{
    struct errands *errands = context;
    for (struct errand *errand = NULL; errand || (errand = await_next(errands));) {
        errand->work(errand);
        errand = finish_and_take_next(errands, errand);
    }
    return NULL;
}

/* ---- in the loop ---- */

/* Once threads share the table of descriptors, Linux takes milliseconds for each doubling. */
static void grow_descriptor_table(int fd)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) < 0)
        return;
    const int last = fcntl(fd, F_DUPFD, (int)MIN_OF(limit.rlim_cur, (rlim_t)TABLE_DESCRIPTORS) - 1);
    if (last >= 0)
        close(last);
}

static bool add_thread(struct errands *errands)
{
    pthread_attr_t attributes;
    sigset_t all, before;
    const size_t count_max = ERRAND_THREADS_BUSY + find_stalled(errands).count;
    if (errands->thread_count >= MIN_OF(count_max, (size_t)ERRAND_THREADS_MAX) ||
        mem_grow((void **)&errands->threads, &errands->thread_capacity, errands->thread_count + 1,
                 sizeof(*errands->threads)) < 0 ||
        pthread_attr_init(&attributes) != 0)
        return false;
    if (errands->thread_count == 0)
        grow_descriptor_table(errands->doorbell[0]);
    pthread_attr_setstacksize(&attributes, STACK_BYTES);
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    const bool is_added = pthread_create(&errands->threads[errands->thread_count], &attributes,
                                         thread_main, errands) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    pthread_attr_destroy(&attributes);
    errands->thread_count += is_added;
    return is_added;
}

static void call_for_queued(void *context);

/* With the lock; the caller then signals |called|. Without a thread it returns false, and has all
 * lanes looked at again when more errands may have stalled. */
static bool call_thread(struct errands *errands)
{
    if (errands->idle_count > 0) {
        errands->idle_count--;
    } else if (!add_thread(errands)) {
        if (!errands->retry && errands->thread_count > 0)
            errands->retry = loop_timer_open(errands->loop, call_for_queued, errands);
        if (errands->retry && !errands->is_retry_due)
            loop_timer_set(errands->retry, clock_now_ns() + STALLED_NS);
        errands->is_retry_due = errands->retry != NULL;
        return false;
    }
    errands->call_count++;
    return true;
}

static void call_for_queued(void *context)
{
    struct errands *errands = context;
    errands->is_retry_due = false;
    pthread_mutex_lock(&errands->lock);
    LIST_EACH(at, following, &errands->queued)
        if (may_begin(errands, LIST_ENTRY(at, struct errand, link)) && !call_thread(errands))
            break;
    pthread_mutex_unlock(&errands->lock);
    pthread_cond_broadcast(&errands->called);
}

void errand_submit(struct errands *errands, struct errand *errand)
{
    list_init(&errand->link);
    limits_count_threads(1);
    pthread_mutex_lock(&errands->lock);
    const bool calls = may_begin(errands, errand) && !has_lane(&errands->queued, errand->lane) &&
                       call_thread(errands);
    list_push_back(errands->thread_count ? &errands->queued : &errands->finished, &errand->link);
    pthread_mutex_unlock(&errands->lock);
    if (calls) {
        pthread_cond_signal(&errands->called);
    } else if (errands->thread_count == 0) {
        errand->work(errand);
        doorbell_ring(errands->doorbell[1]);
    }
}

static void doorbell_rang(void *context, int events)
{
    struct errands *errands = context;
    struct list finished;
    (void)events;
    list_init(&finished);
    doorbell_clear(errands->doorbell[0]);
    pthread_mutex_lock(&errands->lock);
    list_splice_back(&finished, &errands->finished);
    pthread_mutex_unlock(&errands->lock);
    LIST_EACH(at, following, &finished) {
        struct errand *errand = LIST_ENTRY(at, struct errand, link);
        list_remove(at);
        limits_count_threads(-1);
        if (errand->holds_others)
            call_for_queued(errands);
        errand->done(errand);
    }
}

struct errand_stall errands_stalled(struct errands *errands)
{
    pthread_mutex_lock(&errands->lock);
    const struct errand_stall stall = find_stalled(errands);
    pthread_mutex_unlock(&errands->lock);
    return stall;
}

struct errands *errands_create(struct loop *loop)
{
    struct errands *errands = mem_calloc(1, sizeof(*errands));
    if (!errands)
        return NULL;
    errands->loop = loop;
    pthread_mutex_init(&errands->lock, NULL);
    pthread_cond_init(&errands->called, NULL);
    list_init(&errands->queued);
    list_init(&errands->running);
    list_init(&errands->finished);
    if (doorbell_open(errands->doorbell) == 0)
        errands->watch = loop_watch_open(loop, errands->doorbell[0], doorbell_rang, errands);
    if (!errands->watch) {
        errands_destroy(errands);
        return NULL;
    }
    loop_watch_set(errands->watch, LOOP_READABLE);
    return errands;
}

void errands_destroy(struct errands *errands)
{
    static struct errands *volatile left; /* tells leak checkers that it is left on purpose */
    if (!errands)
        return;
    loop_watch_close(errands->watch);
    loop_timer_close(errands->retry);
    pthread_mutex_lock(&errands->lock);
    errands->is_closed = true;
    if (!list_is_empty(&errands->queued) || !list_is_empty(&errands->running) ||
        !list_is_empty(&errands->finished))
        left = errands;
    pthread_mutex_unlock(&errands->lock);
    if (left == errands) {
        for (size_t i = 0; i < errands->thread_count; i++)
            pthread_detach(errands->threads[i]);
        return;
    }
    pthread_cond_broadcast(&errands->called);
    for (size_t i = 0; i < errands->thread_count; i++)
        pthread_join(errands->threads[i], NULL);
    doorbell_close(errands->doorbell);
    pthread_cond_destroy(&errands->called);
    pthread_mutex_destroy(&errands->lock);
    mem_free(errands->threads);
    mem_free(errands);
}
