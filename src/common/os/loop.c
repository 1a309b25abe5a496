/* SPDX-License-Identifier: BSD-3-Clause */
/* Implements the event loop with libuv and, on Linux, timerfd. */
#include "os/loop.h"

#include "base/check.h"
#include "base/list.h"
#include "base/mem.h"
#include "os/clock.h"
#include "os/fds.h"
#include "os/limits.h"
#include "os/spill.h"
#include "system/alarm.h"

#include <errno.h>
#include <unistd.h>
#include <uv.h>

/* A timer may be postponed once in 4 ms on average, in bursts of 16. */
#define POSTPONE_EACH_NS UINT64_C(4000000)
#define POSTPONE_BURST_NS (16 * POSTPONE_EACH_NS)
#define POSTPONE_LEAST_NS UINT64_C(2000000)

_Static_assert((int)LOOP_READABLE == (int)SPILL_READABLE &&
                   (int)LOOP_WRITABLE == (int)SPILL_WRITABLE,
               "one callback serves both");

struct loop {
    uv_loop_t uv;
    uv_prepare_t prepare;
    uv_idle_t idle; /* active = do not sleep */
    bool (*before_sleep)(void *context);
    void *context;
    struct loop_watch *helpers[SPILL_HELPERS_MAX]; /* of os/spill.h */
};

struct loop_watch {
    uv_poll_t poll;
    int spilled_fd; /* -1 = |poll| is in use */
    int events; /* asked for */
    bool closed;
    void (*callback)(void *context, int events);
    void *context;
};

struct loop_timer {
    struct loop *loop;
    int fd;                   /* timerfd, or -1 */
    struct loop_watch *watch; /* of fd */
    uv_timer_t timer;         /* without timerfd */
    uint64_t armed_ns;        /* when it will fire; UINT64_MAX = not armed */
    uint64_t postpone_at_ns;   /* when it may next be postponed: may_postpone() */
    void (*callback)(void *context);
    void *context;
};

struct loop_signal {
    uv_signal_t handle;
    void (*callback)(void *context, int number);
    void *context;
};

static void free_handle_data(uv_handle_t *handle)
{
    mem_free(handle->data);
}

static void idle_run(uv_idle_t *idle)
{
    (void)idle; /* an active idle handle keeps the loop from sleeping */
}

static void helper_ready(void *context, int events)
{
    spill_dispatch((size_t)(uintptr_t)context);
}

/* Returns false if a helper of os/spill.h cannot be watched yet. */
static bool watch_helpers(struct loop *loop)
{
    bool has_all = true;
    for (size_t i = 0; i < spill_helper_count(); i++) {
        const int fd = spill_arm(i);
        if (fd >= 0 && !loop->helpers[i])
            loop->helpers[i] = loop_watch_open(loop, fd, helper_ready, (void *)(uintptr_t)i);
        if (loop->helpers[i])
            loop_watch_set(loop->helpers[i], fd >= 0 ? LOOP_READABLE : 0);
        has_all &= fd < 0 || loop->helpers[i];
    }
    return has_all;
}

static void prepare_run(uv_prepare_t *prepare)
{
    struct loop *loop = prepare->data;
    const bool has_work = loop->before_sleep && loop->before_sleep(loop->context);
    if (!watch_helpers(loop) || has_work)
        uv_idle_start(&loop->idle, idle_run);
    else
        uv_idle_stop(&loop->idle);
}

/* libuv aborts if its first loop gets no pipe for signals, after a descriptor for epoll. */
static bool has_descriptors(void)
{
    int fds[4];
    if (pipe(fds) < 0)
        return false;
    const int count = pipe(fds + 2) == 0 ? 4 : 2;
    for (int i = 0; i < count; i++)
        fd_close(&fds[i]);
    return count == 4;
}

struct loop *loop_create(void)
{
    if (!has_descriptors())
        return NULL;
    struct loop *loop = mem_calloc(1, sizeof(*loop));
    if (!loop) {
        errno = ENOMEM;
        return NULL;
    }
    int status = uv_loop_init(&loop->uv);
    if (status < 0) {
        mem_free(loop);
        errno = -status;
        return NULL;
    }
    uv_prepare_init(&loop->uv, &loop->prepare);
    uv_idle_init(&loop->uv, &loop->idle);
    loop->prepare.data = loop;
    uv_prepare_start(&loop->prepare, prepare_run);
    return loop;
}

static void close_leftover(uv_handle_t *handle, void *context)
{
    struct loop *loop = context;
    if (uv_is_closing(handle))
        return;
    bool is_own = handle == (uv_handle_t *)&loop->prepare || handle == (uv_handle_t *)&loop->idle;
    uv_close(handle, is_own ? NULL : free_handle_data);
}

void loop_destroy(struct loop *loop)
{
    if (!loop)
        return;
    uv_walk(&loop->uv, close_leftover, loop);
    while (uv_run(&loop->uv, UV_RUN_DEFAULT) != 0)
        continue;
    uv_loop_close(&loop->uv);
    mem_free(loop);
}

void loop_run(struct loop *loop)
{
    uv_run(&loop->uv, UV_RUN_DEFAULT);
}

void loop_stop(struct loop *loop)
{
    uv_stop(&loop->uv);
}

void loop_before_sleep(struct loop *loop, bool (*callback)(void *context), void *context)
{
    loop->before_sleep = callback;
    loop->context = context;
}

void *loop_native(struct loop *loop)
{
    return &loop->uv;
}

/* ---- descriptors ---- */

static int to_uv(int events)
{
    return ((events & LOOP_READABLE) ? UV_READABLE : 0) |
           ((events & LOOP_WRITABLE) ? UV_WRITABLE : 0);
}

static void watch_ready(uv_poll_t *poll, int status, int events)
{
    struct loop_watch *watch = poll->data;
    if (status < 0) {
        /* libuv stops a handle whose descriptor has an error, such as one in the error queue of a
         * socket. The callback reads the error off; then watching goes on. */
        int asked = watch->events;
        watch->events = 0;
        loop_watch_set(watch, asked);
        watch->callback(watch->context, asked);
        return;
    }
    watch->callback(watch->context, ((events & UV_READABLE) ? LOOP_READABLE : 0) |
                                        ((events & UV_WRITABLE) ? LOOP_WRITABLE : 0));
}

struct loop_watch *loop_watch_open(struct loop *loop, int fd,
                                   void (*callback)(void *context, int events), void *context)
{
    struct loop_watch *watch = mem_calloc(1, sizeof(*watch));
    if (!watch) {
        errno = ENOMEM;
        return NULL;
    }
    watch->spilled_fd = is_spilled(fd) ? fd : -1;
    int status = is_spilled(fd) ? 0 : uv_poll_init(&loop->uv, &watch->poll, fd);
    if (status < 0) {
        mem_free(watch);
        errno = -status;
        return NULL;
    }
    watch->poll.data = watch;
    watch->callback = callback;
    watch->context = context;
    return watch;
}

void loop_watch_set(struct loop_watch *watch, int events)
{
    if (watch->closed || watch->events == events)
        return;
    watch->events = events;
    if (watch->spilled_fd >= 0)
        spill_watch(watch->spilled_fd, events, watch->callback, watch->context);
    else if (events)
        uv_poll_start(&watch->poll, to_uv(events), watch_ready);
    else
        uv_poll_stop(&watch->poll);
}

struct loop_watch *loop_watch_input(struct loop *loop, int fd,
                                    void (*callback)(void *context, int events), void *context)
{
    struct loop_watch *watch = loop_watch_open(loop, fd, callback, context);
    if (watch)
        loop_watch_set(watch, LOOP_READABLE);
    return watch;
}

void loop_watch_close(struct loop_watch *watch)
{
    if (!watch || watch->closed)
        return;
    if (watch->spilled_fd >= 0) {
        loop_watch_set(watch, 0);
        mem_free(watch);
        return;
    }
    watch->closed = true;
    uv_close((uv_handle_t *)&watch->poll, free_handle_data);
}

void loop_close_watched(struct loop_watch **watch, int *fd)
{
    loop_watch_close(*watch);
    *watch = NULL;
    fd_close(fd);
}

/* ---- timers ---- */

static void timer_fire(struct loop_timer *timer)
{
    timer->armed_ns = UINT64_MAX;
    timer->callback(timer->context);
}

static void timer_fd_ready(void *context, int events)
{
    struct loop_timer *timer = context;
    uint64_t expirations;
    if (read(timer->fd, &expirations, sizeof(expirations)) == (ssize_t)sizeof(expirations))
        timer_fire(timer);
}

static int timer_fd_open(struct loop_timer *timer)
{
    timer->fd = alarm_open((clockid_t)clock_id());
    if (timer->fd < 0)
        return -1;
    if (limits_is_within(timer->fd, LIMITS_MOST))
        timer->watch = loop_watch_input(timer->loop, timer->fd, timer_fd_ready, timer);
    if (timer->watch)
        return 0;
    fd_close(&timer->fd);
    return -1;
}

static void timer_uv_ready(uv_timer_t *handle)
{
    timer_fire(handle->data);
}

struct loop_timer *loop_timer_open(struct loop *loop, void (*callback)(void *context),
                                   void *context)
{
    struct loop_timer *timer = mem_calloc(1, sizeof(*timer));
    if (!timer)
        return NULL;
    timer->loop = loop;
    timer->armed_ns = UINT64_MAX;
    timer->callback = callback;
    timer->context = context;
    if (timer_fd_open(timer) < 0) {
        uv_timer_init(&loop->uv, &timer->timer);
        timer->timer.data = timer;
    }
    return timer;
}

/* Rate-limits moving a timer to a later time. For an idle process the system call is cheaper than a
 * needless wake-up. In a busy one the deadline moves with every packet, and most calls would be
 * wasted. */
static bool may_postpone(struct loop_timer *timer, uint64_t at_ns)
{
    uint64_t now_ns = clock_now_ns();
    if (timer->armed_ns <= now_ns || at_ns - timer->armed_ns < POSTPONE_LEAST_NS ||
        timer->postpone_at_ns > now_ns)
        return false;
    uint64_t since_ns = now_ns > POSTPONE_BURST_NS ? now_ns - POSTPONE_BURST_NS : 0;
    timer->postpone_at_ns = MAX_OF(timer->postpone_at_ns, since_ns) + POSTPONE_EACH_NS;
    return true;
}

void loop_timer_set(struct loop_timer *timer, uint64_t at_ns)
{
    if (timer->armed_ns == at_ns || (timer->armed_ns < at_ns && !may_postpone(timer, at_ns)))
        return;
    timer->armed_ns = at_ns;
    if (timer->fd >= 0) {
        alarm_set(timer->fd, at_ns);
        return;
    }
    if (at_ns == UINT64_MAX) {
        uv_timer_stop(&timer->timer);
        return;
    }
    uint64_t now_ns = clock_now_ns();
    uint64_t wait_ms = at_ns > now_ns ? (at_ns - now_ns + 999999) / 1000000 : 0;
    uv_update_time(&timer->loop->uv);
    uv_timer_start(&timer->timer, timer_uv_ready, wait_ms, 0);
}

void loop_timer_close(struct loop_timer *timer)
{
    if (!timer)
        return;
    if (timer->fd < 0) {
        uv_close((uv_handle_t *)&timer->timer, free_handle_data);
        return;
    }
    loop_close_watched(&timer->watch, &timer->fd);
    mem_free(timer);
}

/* ---- signals ---- */

static void signal_ready(uv_signal_t *handle, int number)
{
    struct loop_signal *signal = handle->data;
    signal->callback(signal->context, number);
}

int loop_signal(struct loop *loop, int number, void (*callback)(void *context, int number),
                void *context)
{
    struct loop_signal *signal = mem_calloc(1, sizeof(*signal));
    if (!signal)
        return -1;
    signal->callback = callback;
    signal->context = context;
    signal->handle.data = signal;
    if (uv_signal_init(&loop->uv, &signal->handle) < 0) {
        mem_free(signal);
        return -1;
    }
    if (uv_signal_start(&signal->handle, signal_ready, number) == 0)
        return 0;
    uv_close((uv_handle_t *)&signal->handle, free_handle_data);
    return -1;
}

const char *loop_libuv_version(void)
{
    return uv_version_string();
}
