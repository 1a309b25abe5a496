/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts a process in our memory, by clone(2). */
#include "system/start.h"

#include "base/check.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/* The child starts in our descriptor table (CLONE_FILES) and leaves it with CLOSE_RANGE_UNSHARE,
 * close_range(2), which copies only the descriptors below the range. A full copy, as vfork() makes,
 * takes 100 us with 2,000 descriptors. To give the child's descriptors low numbers, we reserve
 * three slots at the first start; a fourth descriptor fills them between starts. If the slots
 * cannot be opened, or another thread has them, we use vfork(). */
enum { SLOTS = 4, SLOT_PARKED = 3 };
static int slots[SLOTS];
static bool slots_are_open;
static atomic_flag slots_are_taken = ATOMIC_FLAG_INIT; /* with the stack of clone_child() */

/* Sanitizers must know every stack, so they cannot follow clone(). */
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
enum { CAN_CLONE = 0 };
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer) ||                         \
    __has_feature(memory_sanitizer)
enum { CAN_CLONE = 0 };
#else
enum { CAN_CLONE = 1 };
#endif
#else
enum { CAN_CLONE = 1 };
#endif

static void slots_open(void)
{
    int count = 0;
    while (count < SLOTS) {
        slots[count] = open("/dev/null", O_RDONLY | O_CLOEXEC);
        if (slots[count] < 0)
            break;
        count++;
    }
    slots_are_open = count == SLOTS;
    while (!slots_are_open && count > 0)
        close(slots[--count]);
}

void start_prepare(void)
{
    if (!CAN_CLONE || atomic_flag_test_and_set(&slots_are_taken))
        return;
    if (!slots_are_open)
        slots_open();
    atomic_flag_clear(&slots_are_taken);
}

/* Cannot fail: both descriptors are open, which also rules out the EBUSY of dup(2). */
static void slot_set(int slot, int fd)
{
    CHECK(dup3(fd, slot, O_CLOEXEC) == slot);
}

/* Copies the child's descriptors into slots. Equal ones, as stdout and stderr, share a slot. */
static void slots_fill(struct start *start)
{
    const int given[3] = {start->files[0], start->files[1], start->files[2]};
    for (int i = 0; i < 3; i++) {
        int same = 0;
        while (given[same] != given[i])
            same++;
        if (given[i] < 0)
            continue;
        if (same == i)
            slot_set(slots[i], given[i]);
        start->files[i] = slots[same];
        start->shared_above = MAX_OF(start->shared_above, start->files[i]);
    }
    start->shared_above = MAX_OF(start->shared_above, 2);
}

static void slots_empty(const struct start *start)
{
    for (int i = 0; i < 3; i++)
        if (start->files[i] == slots[i])
            slot_set(start->files[i], slots[SLOT_PARKED]);
}

/* Gives the child its own descriptor table. */
static int child_own_files(const struct start *start)
{
#ifdef SYS_close_range
    enum { UNSHARE = 1 << 1 }; /* CLOSE_RANGE_UNSHARE, which old headers lack */
    if (syscall(SYS_close_range, start->shared_above + 1, ~0u, UNSHARE) == 0)
        return 0;
#else
#endif
    return unshare(CLONE_FILES); /* before Linux 5.9: a copy of all */
}

/* The child shares our memory until exec, so the parent can read its result, vfork(2). */
static int child_main(void *context)
{
    struct start *start = context;
    if (child_own_files(start) < 0)
        start->refusal = errno;
    else
        start->failure = start->exec(start);
    _exit(127);
}

/* One stack suffices, because the caller sleeps until the child execs or exits. */
static pid_t clone_child(struct start *start)
{
    static _Alignas(64) char stack[64 * 1024];
    return clone(child_main, stack + sizeof(stack), CLONE_VM | CLONE_VFORK | CLONE_FILES | SIGCHLD,
                 start);
}

/* NOLINTBEGIN(*fork,*unsafe-functions): |exec| is written for a child in our memory. */
static pid_t vfork_child(struct start *start)
{
    pid_t child = vfork();
    if (child == 0) {
        start->failure = start->exec(start);
        _exit(127);
    }
    return child;
}
/* NOLINTEND(*fork,*unsafe-functions) */

static pid_t start_by_slots(struct start *start)
{
    slots_fill(start);
    pid_t child = clone_child(start);
    int saved = errno;
    slots_empty(start);
    if (start->refusal) { /* Docker's seccomp profile refuses unshare(2) */
        waitpid(child, NULL, 0);
        child = -1;
        saved = start->refusal;
    }
    errno = saved;
    return child;
}

static pid_t start_in_our_memory(struct start *start)
{
    if (atomic_flag_test_and_set(&slots_are_taken))
        return vfork_child(start);
    const pid_t child = slots_are_open ? start_by_slots(start) : vfork_child(start);
    atomic_flag_clear(&slots_are_taken);
    return child;
}

/* True if the system forbids this kind of clone, as opposed to lacking resources. */
static bool is_refusal(int failure)
{
    return failure == EINVAL || failure == ENOSYS || failure == EPERM;
}

int start_quickly(struct start *start, pid_t *pid)
{
    if (!CAN_CLONE) /* the thread sanitizer's vfork() does not wait for the exec */
        return start_by_fork(start, pid);
    const pid_t child = start_in_our_memory(start);
    if (child < 0)
        return is_refusal(errno) ? -errno : errno;
    if (start->failure) {
        waitpid(child, NULL, 0);
        return start->failure;
    }
    *pid = child;
    return 0;
}
