/* SPDX-License-Identifier: BSD-3-Clause */
/* Tunes the daemon's allocator, time slice and limit of open files. */
#include "os/limits.h"

#include "base/mem.h"

#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>
#ifdef PLATFORM_LINUX
#include <sched.h>
#include <sys/syscall.h>
#endif
#ifdef __GLIBC__
#include <malloc.h>
#endif

enum {
    MEMORY_GUESS_BYTES = 1 << 30,
    HEAP_KEPT_BYTES = 16 << 20,
    HEAP_STEP_BYTES = 1 << 20, /* the heap's growth; larger blocks get their own mapping */
    SPARE_BYTES = 384 << 10,   /* twice this is below HEAP_STEP_BYTES, so a trial maps nothing */
    TURN_NS = 100000,          /* the shortest that Linux gives */
    RESET_ON_FORK = 1          /* SCHED_FLAG_RESET_ON_FORK */
};

static struct rlimit files_before;
static bool files_raised;

void limits_keep_heap(void)
{
#ifdef __GLIBC__
    mallopt(M_TRIM_THRESHOLD, HEAP_KEPT_BYTES);
    mallopt(M_MMAP_THRESHOLD, HEAP_STEP_BYTES);
    mallopt(M_TOP_PAD, HEAP_STEP_BYTES);
    /* Otherwise a process with threads and a full heap gets a page for each small block. */
    mallopt(M_ARENA_MAX, 1);
#endif
}

void limits_trim_heap(void)
{
#ifdef __GLIBC__
    if (limits_can_spare(HEAP_STEP_BYTES)) /* or the heap could not grow again */
        malloc_trim(0);
#endif
}

bool limits_can_spare(size_t size_bytes)
{
    /* A compiler may drop an allocation that nobody uses. */
    void *volatile trial = mem_alloc(size_bytes + SPARE_BYTES);
    const bool can_spare = trial != NULL;
    mem_free(trial);
    return can_spare;
}

bool limits_can_take_task(void)
{
    return limits_can_spare(SPARE_BYTES);
}

bool limits_can_take_connection(void)
{
    return limits_can_spare(SPARE_BYTES / 2);
}

void limits_short_slices(void)
{
#if defined(PLATFORM_LINUX) && defined(SYS_sched_setattr)
    /* struct sched_attr of sched_setattr(2), first version: libc has no declaration of it. */
    struct {
        uint32_t size, policy;
        uint64_t flags;
        int32_t nice;
        uint32_t priority;
        uint64_t runtime_ns, deadline_ns, period_ns;
    } turns = {.size = sizeof(turns), .flags = RESET_ON_FORK, .runtime_ns = TURN_NS};
    if (sched_getscheduler(0) != SCHED_OTHER)
        return; /* the call would replace the policy that the user chose */
    turns.nice = getpriority(PRIO_PROCESS, 0);
    if (turns.nice < 0)
        return; /* RESET_ON_FORK would also take a negative nice value from tasks, sched(7) */
    (void)syscall(SYS_sched_setattr, 0, &turns, 0);
#endif
}

uint64_t limits_physical_bytes(void)
{
    uint64_t bytes = MEMORY_GUESS_BYTES;
#ifdef _SC_PHYS_PAGES
    long pages = sysconf(_SC_PHYS_PAGES);
    long page_bytes = sysconf(_SC_PAGESIZE);
    if (pages > 0 && page_bytes > 0)
        bytes = (uint64_t)pages * (uint64_t)page_bytes;
#endif
    return bytes;
}

uint64_t limits_raise_files(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) < 0)
        return 0;
    if (!files_raised)
        files_before = limit;
    if (limit.rlim_cur < limit.rlim_max) {
        struct rlimit raised = {.rlim_cur = limit.rlim_max, .rlim_max = limit.rlim_max};
        if (setrlimit(RLIMIT_NOFILE, &raised) == 0) {
            files_raised = true;
            limit = raised;
        }
    }
    return (uint64_t)limit.rlim_cur;
}

void limits_restore_files(void)
{
    if (files_raised)
        setrlimit(RLIMIT_NOFILE, &files_before);
}
