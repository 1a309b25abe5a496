/* SPDX-License-Identifier: BSD-3-Clause */
/* Starting processes where a seccomp filter refuses system calls. With OLD_HEADERS,
 * src/common/system is compiled as with the headers of Linux before 5.9. */
#include <sys/syscall.h>
#ifdef OLD_HEADERS
#undef SYS_close_range
#include "system/linux/descriptors.c"
#include "system/linux/start.c"
#endif
#include "os/spawn.h"

#include "tap.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

enum { INHERITED_FD = 200 };

static bool add_filter(struct sock_filter *code, unsigned short length)
{
    const struct sock_fprog program = {length, code};
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
           prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

static bool kill_at_close_of(unsigned fd)
{
    const unsigned low_half = __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__ ? 4 : 0;
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_close, 0, 3),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args) + low_half),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, fd, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
    return add_filter(code, ARRAY_LEN(code));
}

static bool refuse(unsigned call, unsigned error)
{
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | error),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
    return add_filter(code, ARRAY_LEN(code));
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

static bool closes_only_open_descriptors(void)
{
    static char shell[] = "/bin/sh", option[] = "-c", script[] = "! test -e /dev/fd/200";
    char *argv[] = {shell, option, script, NULL};
    const struct spawn_plan plan = {shell, argv, argv + 3, .stdin_fd = -1, .stdout_fd = -1,
                                    .stderr_fd = -1};
    int status;
    pid_t pid;
    return dup2(STDERR_FILENO, INHERITED_FD) == INHERITED_FD &&
           kill_at_close_of(INHERITED_FD + 1) && spawn_process(&plan, &pid) == 0 &&
           waitpid(pid, &status, 0) == pid && status == 0;
}

static bool notes_its_pid(void)
{
    static char program[] = "/bin/true";
    char *argv[] = {program, NULL};
    pid_t pid,
        *noted = mmap(NULL, sizeof(pid), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    const struct spawn_plan plan = {
        program,           argv, argv + 1, .stdin_fd = -1, .stdout_fd = -1, .stderr_fd = -1,
        .noted_pid = noted};
    return noted != MAP_FAILED && spawn_process(&plan, &pid) == 0 && waitpid(pid, NULL, 0) == pid &&
           *noted == pid;
}

static void test_refusals(void)
{
    OK(can_spawn(), "without a filter");
    OK(notes_its_pid(), "the child notes its pid in shared memory");
#ifdef SYS_close_range
    if (refuse(SYS_close_range, ENOSYS))
        OK(can_spawn(), "without close_range");
#endif
    if (!refuse(SYS_unshare, EPERM)) {
        SKIP("without unshare too", "no seccomp here");
        return;
    }
    OK(can_spawn() && can_spawn(), "without unshare too");
    OK(closes_only_open_descriptors(), "a child closes the open descriptors, not every number");
    OK(wait(NULL) < 0, "the refused children were reaped");
}

int main(void)
{
    TEST(test_refusals);
    return tap_done();
}
