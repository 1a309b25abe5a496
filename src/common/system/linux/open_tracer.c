/* SPDX-License-Identifier: BSD-3-Clause */
/* A thread that cannot be traced, as under a debugger, still runs; its children are then a gap. */
#include "system/linux/open_tracer.h"

#include "base/each.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/ptrace.h>
#include <sys/signalfd.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

enum { CLONE3 = 435, I386_CLONE = 120, EVENT_STOP = 128, EVENT_SHIFT = 16 };

const struct forking_call forking_calls[] = {
    {SYS_clone, I386_CLONE},
    {CLONE3, CLONE3},
#ifdef SYS_fork
    {SYS_fork, 2},
    {SYS_vfork, 190},
#endif
};
const size_t forking_call_count = sizeof(forking_calls) / sizeof(*forking_calls);

bool tracer_is_needed(void)
{
    char scope = '0';
    const int fd = open("/proc/sys/kernel/yama/ptrace_scope", O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    const bool is_read = read(fd, &scope, 1) == 1;
    close(fd);
    return is_read && scope == '1';
}

/* The kernel reports no stop to a tracer that ignores SIGCHLD. */
int tracer_open(void)
{
    sigset_t wanted;
    sigemptyset(&wanted);
    sigaddset(&wanted, SIGCHLD);
    sigaction(SIGCHLD, &(struct sigaction){.sa_handler = SIG_DFL}, nullptr);
    return signalfd(-1, &wanted, SFD_NONBLOCK | SFD_CLOEXEC);
}

static bool is_forking(const struct watched_call *made)
{
    ARRAY_EACH(call, forking_calls, forking_call_count)
        if (made->number == (made->is_i386 ? call->i386_number : call->number))
            return true;
    return false;
}

static bool makes_thread(const struct watched_call *made)
{
    uint64_t flags = 0;
    void *given = (void *)made->arguments[0]; /* NOLINT(performance-no-int-to-ptr) */
    if (made->number == (made->is_i386 ? I386_CLONE : SYS_clone))
        flags = made->arguments[0];
    else if (made->number == CLONE3)
        process_vm_readv(made->thread, &(struct iovec){&flags, sizeof(flags)}, 1,
                         &(struct iovec){given, sizeof(flags)}, 1, 0);
    return flags & CLONE_THREAD;
}

/* The program's permission ends with its first thread, which an exec by another one removes. */
bool tracer_follow(const struct watched_call *made, pid_t program)
{
    constexpr long options = PTRACE_O_TRACEFORK | PTRACE_O_TRACEVFORK | PTRACE_O_TRACECLONE;
    const struct system_call *known = calls_find(made->number, made->is_i386);
    const bool forks = !known && is_forking(made);
    if ((forks && !makes_thread(made)) ||
        (known && known->kind == CALL_EXECUTE && made->thread != program))
        ptrace(PTRACE_SEIZE, made->thread, 0L, options);
    return forks;
}

/* See "Stopped states" in ptrace(2). */
static void resume_thread(pid_t thread, int status)
{
    const int event = status >> EVENT_SHIFT, number = WSTOPSIG(status);
    if (event == EVENT_STOP && number != SIGTRAP)
        ptrace(PTRACE_LISTEN, thread, 0L, 0L);
    else
        ptrace(PTRACE_CONT, thread, 0L, event ? 0L : (long)number);
}

void tracer_resume(int fd)
{
    struct signalfd_siginfo taken;
    int status;
    (void)!read(fd, &taken, sizeof(taken));
    for (pid_t thread; (thread = waitpid(-1, &status, WNOHANG | (int)__WALL)) > 0;)
        if (WIFSTOPPED(status))
            resume_thread(thread, status);
}
