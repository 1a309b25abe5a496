/* SPDX-License-Identifier: BSD-3-Clause */
/* Calls run side by side, each once, and also where no thread can be created. */
#include "os/parallel.h"

#include "os/clock.h"
#include "tap.h"

#include <sched.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

enum { CALLS = 100, ROUNDS = 200 };
#define PATIENCE_NS UINT64_C(20000000000)

struct tally {
    atomic_int calls[CALLS];
    atomic_int in_lane[PARALLEL_LANES];
    atomic_int clashes;
};

static void count(void *context, size_t index, unsigned lane)
{
    struct tally *tally = context;
    tally->clashes += tally->in_lane[lane]++ != 0;
    sched_yield();
    tally->calls[index]++;
    tally->in_lane[lane]--;
}

static bool calls_each_once(size_t wanted)
{
    struct tally tally = {0};
    parallel_for(wanted, count, &tally);
    for (size_t i = 0; i < CALLS; i++)
        if (tally.calls[i] != (i < wanted))
            return false;
    return tally.clashes == 0;
}

/* In a process of its own, since limits do not come back; root knows no limit of processes. */
static void test_without_threads(void)
{
    int status = -1;
    const pid_t pid = fork();
    if (pid == 0) {
        const bool is_limited = setrlimit(RLIMIT_NPROC, &(struct rlimit){0, 0}) == 0 &&
                                (geteuid() != 0 || setuid(65534) == 0);
        _exit(is_limited && calls_each_once(CALLS) ? 0 : 1);
    }
    OK(waitpid(pid, &status, 0) == pid && status == 0, "the caller does all the work");
}

static void test_each_once(void)
{
    bool all = true;
    for (size_t i = 0; i < ROUNDS; i++)
        all &= calls_each_once(i % (CALLS + 1));
    OK(all, "each call has been made on return, and a lane makes one at a time");
}

struct meeting {
    atomic_int arrived, met;
};

static void meet(void *context, size_t index, unsigned lane)
{
    struct meeting *meeting = context;
    const uint64_t end_ns = clock_now_ns() + PATIENCE_NS;
    (void)index, (void)lane;
    for (meeting->arrived++; meeting->arrived < PARALLEL_LANES && clock_now_ns() < end_ns;)
        sched_yield();
    meeting->met += meeting->arrived == PARALLEL_LANES;
}

static void test_overlap(void)
{
    struct meeting meeting = {0};
    parallel_for(PARALLEL_LANES, meet, &meeting);
    EQUAL(meeting.met, PARALLEL_LANES, "calls that wait for each other all end");
}

enum { NICEST = 19 };

static void count_others(void *context, size_t index, unsigned lane)
{
    atomic_int *others = context;
    (void)index, (void)lane;
    usleep(1000);
    *others += getpriority(PRIO_PROCESS, 0) != NICEST;
}

static void test_renice(void)
{
    atomic_int others = 0;
    setpriority(PRIO_PROCESS, 0, NICEST);
    parallel_for(CALLS, count_others, &others);
    EQUAL(others, 0, "every call has the nice value that the caller got after the helpers began");
}

int main(void)
{
    TEST(test_without_threads);
    TEST(test_each_once);
    TEST(test_overlap);
    TEST(test_renice);
    return tap_done();
}
