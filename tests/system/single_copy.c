/* SPDX-License-Identifier: BSD-3-Clause */
/* The tasks of single_copy.py: "single_copy CASE ROUNDS". The first task receives, and prints how
 * many messages were right and how often it called process_vm_readv(). This program replaces that
 * call, to let it go wrong as CASE says. */
#include <errno.h>
#include <pvm3.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

enum { TAG = 1, BYTES = 1024 * 1024 + 3, MEMBERS = 3, GREETINGS = 20, PERIOD = 16 * 251 };

static char group[] = "single", body[MEMBERS * BYTES];
static const char *name;
static int calls;

static bool is(const char *word)
{
    return strcmp(name, word) == 0;
}

static void require(bool is_true, const char *what)
{
    if (is_true)
        return;
    printf("failed: %s\n", what);
    exit(1);
}

/* The sender signals once it has returned from its send and changed the body. */
static void await_sender(void)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGUSR1);
    sigwaitinfo(&set, NULL);
}

ssize_t process_vm_readv(pid_t pid, const struct iovec *to, unsigned long to_count,
                         const struct iovec *from, unsigned long from_count, unsigned long flags)
{
    calls++;
    if (is("forbidden"))
        return errno = EPERM, -1;
    while (is("killed") && kill(pid, SIGKILL) == 0)
        usleep(1000);
    const ssize_t got = syscall(SYS_process_vm_readv, pid, to, to_count, from, from_count, flags);
    for (unsigned long i = 0; is("stranger") && i < to_count; i += to_count - 1)
        memset(to[i].iov_base, 1, to[i].iov_len);
    if (is("slow")) {
        await_sender();
        memset(body, 0, BYTES); /* as if this part of the copy came only now */
    }
    return got;
}

/* The bytes of a round, from any offset on, repeat after PERIOD. */
static const char *period_at(int round, size_t offset)
{
    static char bytes[2 * PERIOD];
    for (size_t i = 0; !bytes[sizeof(bytes) - 1] && i < sizeof(bytes); i++)
        bytes[i] = (char)(1 + i % 251);
    return bytes + (offset + (size_t)round) % PERIOD;
}

static void fill(int round, size_t length)
{
    for (size_t i = 0; i < length; i += PERIOD)
        memcpy(body + i, period_at(round, i), length - i < PERIOD ? length - i : PERIOD);
}

static bool is_right(int round, size_t offset)
{
    return memcmp(body, period_at(round, offset), PERIOD) == 0 &&
           memcmp(body, body + PERIOD, BYTES - PERIOD) == 0;
}

static int receive(int tid)
{
    int length = 0;
    const int status = pvm_precv(tid, TAG, body, BYTES, PVM_BYTE, NULL, NULL, &length);
    return status < 0 ? status : length;
}

/* Sets the pair up. Returns the other task's pid. */
static int greet(int tid)
{
    int pid = getpid();
    for (int i = 0; i < GREETINGS; i++) {
        pvm_psend(tid, TAG, &pid, 1, PVM_INT);
        require(receive(tid) == sizeof(pid) && pvm_pstat(tid) == 0, "a greeting");
    }
    memcpy(&pid, body, sizeof(pid));
    return pid;
}

static void send_all(int tid, int rounds)
{
    const int pid = greet(tid);
    for (int round = 0; round < rounds; round++) {
        require(receive(tid) == 0, "a request");
        fill(round, BYTES);
        require(pvm_psend(tid, TAG, body, BYTES, PVM_BYTE) == 0, "pvm_psend");
        memset(body, 0, BYTES);
        kill(pid, SIGUSR1);
    }
}

static int receive_all(int tid, int rounds)
{
    int right = 0;
    greet(tid);
    for (int round = 0; round < rounds; round++) {
        pvm_psend(tid, TAG, body, 0, PVM_BYTE);
        if (is("absent"))
            await_sender();
        const int length = receive(tid);
        right += is("killed") ? length == PvmNoTask : length == BYTES && is_right(round, 0);
    }
    require(receive(tid) == PvmNoTask, "no further message");
    return right;
}

/* The root's own part replaces that of member 0. Returns the rounds that were right for all. */
static int scatter_all(int own, int rounds)
{
    enum { ROOT = 1 };
    int right = 0;
    require(pvm_freezegroup(group, MEMBERS) >= 0, "pvm_freezegroup");
    for (int i = 0; i < MEMBERS; i++)
        if ((own == ROOT) != (i == ROOT))
            greet(pvm_gettid(group, i));
    for (int round = 0; round < rounds; round++) {
        fill(round, own == ROOT ? sizeof(body) : 0);
        require(pvm_barrier(group, MEMBERS) == 0 &&
                    pvm_scatter(body, body, BYTES, PVM_BYTE, TAG, group, ROOT) == 0, "pvm_scatter");
        right += is_right(round, (size_t)own * BYTES);
    }
    require(pvm_reduce(PvmMin, &right, 1, PVM_INT, TAG, group, 0) == 0, "pvm_reduce");
    return right;
}

int main(int argc, char **argv)
{
    int tids[MEMBERS], right = 0;
    sigset_t set;
    require(argc == 3, "usage: single_copy CASE ROUNDS");
    name = argv[1];
    sigemptyset(&set);
    sigaddset(&set, SIGUSR1);
    sigprocmask(SIG_BLOCK, &set, NULL);
    const int rounds = atoi(argv[2]), others = is("scatter") ? MEMBERS - 1 : 1;
    const int own = pvm_joingroup(group);
    require(own > 0 || pvm_spawn(argv[0], argv + 1, 0, "", others, tids) == others, "pvm_spawn");
    if (is("scatter"))
        right = scatter_all(own, rounds);
    else if (own > 0)
        send_all(pvm_parent(), rounds);
    else
        right = receive_all(tids[0], rounds);
    printf("%d %d\n", right, calls);
    return pvm_exit() < 0;
}
