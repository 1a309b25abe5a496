/* SPDX-License-Identifier: BSD-3-Clause */
/* Spins, and sleeps with epoll. Other platforms use wait_poll.c. */
#include "libpvm/wait.h"

#include "base/check.h"
#include "libpvm/direct.h"
#include "libpvm/barrier.h"
#include "libpvm/lock.h"
#include "libpvm/pairs.h"
#include "libpvm/sockets.h"
#include "libpvm/spin.h"
#include "libpvm/task.h"
#include "share/machine.h"
#include "share/segment.h"

#include <errno.h>
#include <poll.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

enum {
    SPIN_NS = 50000,         /* about two blocked wake-ups */
    MOMENT_NS = 1000,        /* less than a sleep and the wake-up from it */
    SLEEP_NS = 20000,        /* a sleep and the wake-up from it, on a virtual machine */
    YIELD_NS = 700,          /* more than a system call, less than two context switches */
    AFFINITY_NS = 100000000, /* how long the value is cached */
    QUOTA_NS = 1000000000,
    RATE_NS = 2000000, /* over which the rate of ticks is measured */
    LOOKS_BETWEEN = 8, /* polls between two clock readings */
    EVENTS_MAX = 32,
    LOOKS_EAGER = 64 /* polls without PAUSE, which costs as much as two cache misses */
};

/* Identifies the descriptor of an epoll event. */
enum { SET_SOCKET, SET_DOORBELL, SET_SHOWN, SET_SLOTS };

static struct {
    _Atomic int socket; /* also read without the lock */
    int set;            /* epoll; -1 until needed */
    /* A second epoll set with only the direct routes, or -1. Polling it cannot consume a doorbell
     * event that another thread sleeps on. */
    int look;
    int shown;          /* the eventfd behind pvm_getfds(), or -1 */
    int doorbell;           /* the own doorbell, once it is in the set */
    bool is_ringing;
    _Atomic bool socket_came; /* also written without the lock */

    struct spin spin;
    struct spin turns; /* the budget of take_turns() */
    bool is_ready;     /* both budgets are initialised */
    bool is_core_ours; /* the last yield returned at once */
    bool is_rate_known;
    double ticks_per_ns;
    uint64_t first_ticks;
    int64_t first_ns;
    unsigned cpus;
    unsigned quota;
    uint64_t affinity_at; /* share_ticks() when it was read */
    uint64_t quota_at;
} waiting = {.socket = -1, .set = -1, .look = -1, .shown = -1, .doorbell = -1};

/* ---- the set ---- */

static void set_add(int fd, uint32_t events, uint32_t which)
{
    struct epoll_event event = {.events = events, .data = {.u32 = which}};
    if (fd >= 0 && epoll_ctl(waiting.set, EPOLL_CTL_ADD, fd, &event) < 0) {
        close(waiting.set); /* out of memory: fall back to poll() */
        waiting.set = -1;
    }
}

static void set_open(void)
{
    if (waiting.set < 0) {
        waiting.set = epoll_create1(EPOLL_CLOEXEC);
        if (waiting.set < 0)
            return;
        set_add(waiting.socket, EPOLLIN, SET_SOCKET);
        waiting.doorbell = -1;
    }
    if (waiting.set >= 0 && waiting.doorbell != pairs_flags.doorbell) {
        waiting.doorbell = pairs_flags.doorbell;
        set_add(waiting.doorbell, EPOLLIN | EPOLLET, SET_DOORBELL);
    }
}

void wait_changed(void)
{
    set_open();
    lock_news();
}

int wait_add_doorbell(int doorbell)
{
    struct epoll_event event = {.events = EPOLLIN | EPOLLET, .data = {.u32 = SET_DOORBELL}};
    return waiting.set >= 0 && epoll_ctl(waiting.set, EPOLL_CTL_ADD, doorbell, &event) == 0 ? 0
                                                                                            : -1;
}

/* Other processes hold the same open file, so close() alone would leave it in the set. */
void wait_remove_doorbell(int doorbell)
{
    if (waiting.set >= 0)
        epoll_ctl(waiting.set, EPOLL_CTL_DEL, doorbell, NULL);
}

void wait_begin(int socket)
{
    waiting.socket = socket;
    if (!waiting.first_ns) {
        waiting.first_ticks = share_ticks();
        waiting.first_ns = task_now_ns();
    }
}

static void fd_close(int *fd)
{
    if (*fd >= 0)
        close(*fd);
    *fd = -1;
}

struct wait_fds wait_end(void)
{
    const struct wait_fds fds = {waiting.set, waiting.look, waiting.shown};
    waiting.look = -1;
    waiting.set = -1;
    waiting.shown = -1;
    waiting.socket = -1;
    waiting.doorbell = -1;
    waiting.is_ringing = false;
    waiting.socket_came = false;
    return fds;
}

void wait_fds_close(struct wait_fds fds)
{
    fd_close(&fds.shown);
    fd_close(&fds.look);
    fd_close(&fds.set);
}

/* ---- spinning ---- */

/* Estimates ticks per nanosecond, until RATE_NS have passed. */
static void rate_measure(void)
{
    if (waiting.is_rate_known)
        return;
    const int64_t elapsed_ns = task_now_ns() - waiting.first_ns;
    const uint64_t elapsed = share_ticks() - waiting.first_ticks;
    if (elapsed_ns > 1000)
        waiting.ticks_per_ns = (double)elapsed / (double)elapsed_ns;
    else if (waiting.ticks_per_ns <= 0)
        waiting.ticks_per_ns = 1;
    waiting.is_rate_known = elapsed_ns > RATE_NS;
}

static uint64_t ticks_of(int64_t ns)
{
    return (uint64_t)((double)ns * waiting.ticks_per_ns);
}

/* PVM_SPIN_US fixes the spin time; 0 turns spinning off. */
static void spin_ready(void)
{
    const char *given = getenv("PVM_SPIN_US");
    const bool is_fixed = given && *given >= '0' && *given <= '9';
    const int64_t most_ns = is_fixed ? strtol(given, NULL, 10) * 1000L : SPIN_NS;
    rate_measure();
    if (!waiting.is_ready)
        spin_init(&waiting.spin, ticks_of(most_ns), is_fixed);
    else
        spin_scale(&waiting.spin, ticks_of(most_ns));
    if (!waiting.is_ready)
        spin_init(&waiting.turns, ticks_of(SPIN_NS), false);
    else
        spin_scale(&waiting.turns, ticks_of(SPIN_NS));
    waiting.is_ready = true;
}

/* Affinity changes while a task runs (taskset -p), quotas seldom. */
static void cpus_refresh(void)
{
    const uint64_t now = share_ticks();
    if (!waiting.quota_at || now - waiting.quota_at > ticks_of(QUOTA_NS)) {
        waiting.quota = machine_cpus_quota("");
        waiting.quota_at = now;
    }
    if (!waiting.affinity_at || now - waiting.affinity_at > ticks_of(AFFINITY_NS)) {
        waiting.cpus = machine_cpus_affine();
        waiting.affinity_at = now;
    }
}

static bool is_core_to_spare(void)
{
    return waiting.spin.is_fixed || MIN_OF(waiting.cpus, waiting.quota) > 1;
}

uint64_t wait_spin_ticks(void)
{
    if (!waiting.is_rate_known || !waiting.is_ready) {
        spin_ready();
        cpus_refresh();
    }
    return is_core_to_spare() ? spin_budget(&waiting.spin) : 0;
}

uint64_t wait_moment_ticks(unsigned count)
{
    const bool may_spin = wait_spin_ticks() || !waiting.spin.is_fixed;
    return may_spin && MIN_OF(waiting.cpus, waiting.quota) >= count ? ticks_of(SLEEP_NS) : 0;
}

/* False also when a signal handler left the machine. */
static bool is_open(void)
{
    return ROUTE_IS_OPEN(ROUTE_SHM | ROUTES_DIRECT);
}

static bool news_by_memory(int tid)
{
    return ROUTE_IS_OPEN(ROUTE_SHM) && (pairs_have_input(tid) || barrier_is_over());
}

/* Takes the lock, so that a signal handler cannot enter the library meanwhile. */
static bool news_by_network(void)
{
    lock_enter();
    const bool came = direct_has_fabric_news();
    lock_leave();
    return came;
}

static bool news_of(int tid)
{
    lock_enter();
    const bool came = direct_hears(tid);
    lock_leave();
    return came;
}

/* Costs a system call, so it checks only routes on which input is likely. */
static bool news_by_socket(int tid)
{
    if (ROUTE_IS_OPEN(ROUTE_FABRIC) && news_by_network())
        return true;
    if (!ROUTE_IS_OPEN(ROUTES_DIRECT) || !direct_may_hear(tid))
        return false;
    if (tid > 0)
        return sockets_have_news() || news_of(tid);
    wait_look();
    return sockets_have_news();
}

static bool spin_until(int tid, uint64_t ticks, uint64_t began)
{
    const bool is_alone = LOCK_ALONE;
    for (int eager = LOOKS_EAGER;;) {
        for (int i = 0; i < LOOKS_BETWEEN; i++) {
            if (!is_open())
                return false;
            if (news_by_memory(tid))
                return true;
            if (!is_alone && lock_is_wanted())
                return false;
            if (eager > 0)
                eager--;
            else
                wait_pause();
        }
        if (news_by_socket(tid))
            return true;
        if (share_ticks() - began > ticks)
            return false;
    }
}

/* A yield that returns at once shows that no other process wants this core. */
static void yield_core(void)
{
    const uint64_t began = share_ticks();
    sched_yield();
    waiting.is_core_ours = share_ticks() - began < ticks_of(YIELD_NS);
}

/* Waits by yielding, for when there are more runnable tasks than cores. A sleep after each message
 * would cost the sender a system call and a wake-up. So the task spins briefly if the core is free,
 * yields, and repeats for about the time of two wake-ups. The budget shrinks when this fails, as it
 * does beside a process that computes for milliseconds. */
static bool take_turns(int tid)
{
    const uint64_t ticks = spin_budget(&waiting.turns);
    if (ticks == 0)
        return false;
    const uint64_t began = share_ticks(), moment = ticks_of(MOMENT_NS);
    const unsigned depth = lock_drop();
    bool came = false;
    pairs_watch_begin();
    while (!came && is_open() && share_ticks() - began < ticks) {
        came = waiting.is_core_ours && spin_until(tid, moment, share_ticks());
        if (!came && is_open()) {
            yield_core();
            came = news_by_memory(tid) || news_by_socket(tid);
        }
    }
    pairs_watch_end();
    lock_take(depth);
    if (came)
        spin_paid(&waiting.turns, share_ticks() - began);
    else
        spin_failed(&waiting.turns);
    return came;
}

bool wait_spin(int tid)
{
    const uint64_t ticks = wait_spin_ticks();
    if (ticks == 0) {
        cpus_refresh();
        return !waiting.spin.is_fixed && LOCK_ALONE && take_turns(tid);
    }
    const bool is_alone = LOCK_ALONE;
    const uint64_t began = share_ticks();
    /* A single-threaded program releases the lock, so that a signal handler may call the library as
     * during a sleep. */
    const unsigned depth = is_alone ? lock_drop() : 0;
    pairs_watch_begin();
    const bool came = spin_until(tid, ticks, began);
    pairs_watch_end();
    if (is_alone)
        lock_take(depth);
    const uint64_t took = share_ticks() - began;
    if (came)
        spin_paid(&waiting.spin, took);
    else if (took > ticks)
        spin_failed(&waiting.spin);
    if (!came)
        cpus_refresh(); /* before the sleep, so that it does not delay the wake-up */
    return came;
}

uint64_t wait_moment(void)
{
    return share_ticks();
}

void wait_learn(uint64_t began)
{
    if (!waiting.is_ready)
        return;
    spin_slept(&waiting.spin, share_ticks() - began);
    spin_slept(&waiting.turns, share_ticks() - began);
}

/* ---- sleeping ---- */

/* Consumes the events of |set|, doorbells included. Returns their number, or -1. */
static int set_take(int set, int timeout)
{
    struct epoll_event events[EVENTS_MAX];
    const int count = epoll_wait(set, events, EVENTS_MAX, timeout);
    for (int i = 0; i < count; i++) {
        const uint32_t which = events[i].data.u32;
        if (which == SET_SOCKET)
            waiting.socket_came = true;
        else if (which >= SET_SLOTS)
            sockets_signal(which - SET_SLOTS);
    }
    return count;
}

/* Sleeps with poll(), when descriptors outside the set can end the wait. */
static int poll_all(const struct wait_for *wait, int timeout)
{
    struct pollfd fds[3] = {
        {.fd = wait->set >= 0 ? wait->set : wait->socket, .events = POLLIN},
        {.fd = wait->kick, .events = POLLIN},
        {.fd = wait->wants_write ? wait->socket : -1, .events = POLLOUT},
    };
    const int ready = poll(fds, ARRAY_LEN(fds), timeout);
    if (ready <= 0)
        return ready;
    if (wait->set < 0)
        waiting.socket_came = true;
    else if (fds[0].revents)
        set_take(wait->set, 0);
    return ready;
}

void wait_prepare(struct wait_for *wait)
{
    wait->socket = waiting.socket;
    wait->set = waiting.set;
}

int wait_sleep(const struct wait_for *wait)
{
    for (;;) {
        const int timeout = task_timeout_ms(wait->deadline_ns);
        const bool is_plain = wait->set >= 0 && wait->kick < 0 && !wait->wants_write;
        const int ready = is_plain ? set_take(wait->set, timeout) : poll_all(wait, timeout);
        if (ready > 0 || waiting.socket != wait->socket)
            return 1;
        if (ready < 0 && errno != EINTR)
            return 1; /* a signal handler called pvm_exit() and closed the set */
        if (wait->deadline_ns != INT64_MAX && task_now_ns() >= wait->deadline_ns)
            return 0;
    }
}

bool wait_socket_came(void)
{
    const bool came = waiting.socket_came;
    waiting.socket_came = false;
    return came;
}

/* ---- sockets of direct routes ---- */

static int set_change(int set, int operation, int fd, unsigned slot, bool wants_write)
{
    struct epoll_event event = {.events = EPOLLIN | EPOLLRDHUP | (wants_write ? EPOLLOUT : 0u),
                                .data = {.u32 = SET_SLOTS + slot}};
    return epoll_ctl(set, operation, fd, &event);
}

bool wait_add(int fd, unsigned slot)
{
    const bool is_new = waiting.set < 0;
    set_open();
    if (waiting.look < 0)
        waiting.look = epoll_create1(EPOLL_CLOEXEC);
    if (waiting.set < 0 || waiting.look < 0 ||
        set_change(waiting.set, EPOLL_CTL_ADD, fd, slot, false) < 0)
        return false;
    if (set_change(waiting.look, EPOLL_CTL_ADD, fd, slot, false) < 0) {
        epoll_ctl(waiting.set, EPOLL_CTL_DEL, fd, NULL);
        return false;
    }
    if (is_new)
        lock_news(); /* a thread that sleeps on the socket alone must switch to the set */
    return true;
}

void wait_write(int fd, unsigned slot, bool wants)
{
    set_change(waiting.set, EPOLL_CTL_MOD, fd, slot, wants);
    set_change(waiting.look, EPOLL_CTL_MOD, fd, slot, wants);
}

void wait_drop(int fd)
{
    if (waiting.set < 0)
        return;
    epoll_ctl(waiting.set, EPOLL_CTL_DEL, fd, NULL);
    epoll_ctl(waiting.look, EPOLL_CTL_DEL, fd, NULL);
}

void wait_look(void)
{
    if (waiting.look >= 0)
        set_take(waiting.look, 0);
}

/* ---- pvm_getfds() ---- */

int wait_show(void)
{
    set_open();
    if (waiting.set >= 0 && waiting.shown < 0) {
        waiting.shown = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
        set_add(waiting.shown, EPOLLIN, SET_SHOWN);
        if (waiting.set < 0)
            fd_close(&waiting.shown);
    }
    return waiting.set;
}

bool wait_is_shown(void)
{
    return waiting.shown >= 0;
}

void wait_show_waiting(bool is_waiting)
{
    uint64_t count = 1;
    ssize_t done = 0;
    if (is_waiting && !waiting.is_ringing)
        done = write(waiting.shown, &count, sizeof(count));
    else if (!is_waiting && waiting.is_ringing)
        done = read(waiting.shown, &count, sizeof(count));
    waiting.is_ringing = done > 0 ? is_waiting : waiting.is_ringing;
    if (!is_waiting)
        set_take(waiting.set, 0);
}
