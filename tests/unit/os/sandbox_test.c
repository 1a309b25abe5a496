/* SPDX-License-Identifier: BSD-3-Clause */
/* Starting processes where a seccomp filter refuses system calls. With OLD_HEADERS, spawn.c is
 * compiled as with the headers of Linux before 5.9. */
#include <sys/syscall.h>
#ifdef OLD_HEADERS
#undef SYS_close_range
#include "os/spawn.c"
#endif
#include "os/spawn.h"

#include "tap.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

static bool refuse(unsigned call, unsigned error)
{
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | error),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
    const struct sock_fprog program = {ARRAY_LEN(code), code};
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
           prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

/* The program runs, and the descriptor that we read its output from is still open. */
static bool can_spawn(void)
{
    static char echo[] = "/bin/echo";
    char *argv[] = {echo, NULL}, byte;
    struct spawn_plan plan = {
        .path = echo, .argv = argv, .environment = argv + 1, .stdin_fd = -1, .stderr_fd = -1};
    int output, status;
    pid_t pid;
    return spawn_pipe(&output, &plan.stdout_fd) == 0 && spawn_process(&plan, &pid) == 0 &&
           waitpid(pid, &status, 0) == pid && status == 0 && read(output, &byte, 1) == 1;
}

/* The refusal first meets several threads at once. */
static bool can_spawn_many(void)
{
    static char program[] = "/bin/true";
    char *argv[] = {program, NULL};
    struct spawn_job jobs[12];
    size_t ended = 0;
    for (size_t i = 0; i < ARRAY_LEN(jobs); i++)
        jobs[i].plan = (struct spawn_plan){program, argv, argv + 1, .stdin_fd = -1,
                                           .stdout_fd = -1, .stderr_fd = -1};
    spawn_processes(jobs, ARRAY_LEN(jobs));
    for (size_t i = 0; i < ARRAY_LEN(jobs); i++) {
        int status;
        ended += !jobs[i].failure && waitpid(jobs[i].pid, &status, 0) > 0 && status == 0;
    }
    return ended == ARRAY_LEN(jobs);
}

static void test_refusals(void)
{
    OK(can_spawn(), "without a filter");
#ifdef SYS_close_range
    if (refuse(SYS_close_range, ENOSYS))
        OK(can_spawn(), "without close_range");
#endif
    if (!refuse(SYS_unshare, EPERM)) {
        SKIP("without unshare too", "no seccomp here");
        return;
    }
    OK(can_spawn_many() && can_spawn(), "without unshare too");
    OK(wait(NULL) < 0, "the refused children were reaped");
}

int main(void)
{
    TEST(test_refusals);
    return tap_done();
}
