/* SPDX-License-Identifier: BSD-3-Clause */
/* When new tasks are refused, the spare memory is there: also with threads, and after a trim. */
#include "os/limits.h"

#include "base/mem.h"
#include "tap.h"

#include <pthread.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#if defined(PLATFORM_LINUX) && !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)

enum { TASK_BYTES = 5000, TASKS_MAX = 2000, PIECE_BYTES = 64, PIECES = 4096 };
enum outcome { SPARE_KEPT, SPARE_LOST, NOT_LIMITED };

static void *do_nothing(void *nothing)
{
    return nothing;
}

static bool limit_growth(size_t extra_bytes)
{
    unsigned long pages = 0;
    FILE *file = fopen("/proc/self/statm", "r");
    if (!file || fscanf(file, "%lu", &pages) != 1)
        return false;
    fclose(file);
    const rlim_t bytes = pages * (rlim_t)sysconf(_SC_PAGESIZE) + extra_bytes;
    struct rlimit limit = {bytes, bytes};
    return setrlimit(RLIMIT_AS, &limit) == 0 && getrlimit(RLIMIT_AS, &limit) == 0 &&
           limit.rlim_cur == bytes; /* qemu accepts the limit and ignores it */
}

static enum outcome fill_heap(size_t extra_bytes)
{
    limits_keep_heap();
    pthread_create(&(pthread_t){0}, NULL, do_nothing, NULL);
    if (!limit_growth(extra_bytes))
        return NOT_LIMITED;
    for (int i = 0; limits_can_take_task(); i++)
        if (i == TASKS_MAX || !mem_alloc(TASK_BYTES))
            return SPARE_LOST;
    limits_trim_heap();
    for (int i = 0; i < PIECES; i++)
        if (!mem_alloc(PIECE_BYTES))
            return SPARE_LOST;
    return SPARE_KEPT;
}

/* The heap grows in steps, so the outcome depends on where in a step the limit lies. */
static void test_spare(void)
{
    for (size_t extra_bytes = 2 << 20; extra_bytes < 3 << 20; extra_bytes += 64 << 10) {
        int status = -1;
        const pid_t pid = fork();
        if (pid == 0)
            _exit((int)fill_heap(extra_bytes));
        waitpid(pid, &status, 0);
        if (WIFEXITED(status) && WEXITSTATUS(status) == NOT_LIMITED) {
            SKIP("the spare memory", "the address space cannot be limited here");
            return;
        }
        EQUAL(status, SPARE_KEPT, "256 KiB remain in small pieces");
    }
}

#else

static void test_spare(void)
{
    SKIP("the spare memory", "needs Linux, and no sanitizer");
}

#endif

int main(void)
{
    TEST(test_spare);
    return tap_done();
}
