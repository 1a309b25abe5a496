/* SPDX-License-Identifier: BSD-3-Clause */
/* The tasks of test_ends.py.
 *
 *   ends hold FILE HOW          takes a lock, ignores SIGTERM and appends to FILE for ever. HOW is
 *                               "plain", "persistent" (the lock) or "close" (its descriptors)
 *   ends watch FILE HOW PROGRAM HOST
 *                               spawns such a task, prints its pid, and then the size of FILE at
 *                               the first sign of its end: the notice, or the lock becoming free
 */
#include <pvm3.h>

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { TAG_READY = 1, TAG_ENDED, PAUSE_US = 20000, DESCRIPTORS = 64 };

static int lock(int flags)
{
    pvm_initsend(PvmDataDefault);
    return pvm_putinfo("lock", pvm_getsbuf(), flags);
}

static int hold(const char *path, const char *how)
{
    int pid = (int)getpid();
    signal(SIGTERM, SIG_IGN);
    if (lock(strcmp(how, "persistent") == 0 ? PvmMboxPersistent : PvmMboxDefault) < 0)
        return 1;
    pvm_psend(pvm_parent(), TAG_READY, &pid, 1, PVM_INT);
    pvm_recv(pvm_parent(), TAG_READY);
    for (int fd = 3; strcmp(how, "close") == 0 && fd < DESCRIPTORS; fd++)
        close(fd);
    const int file = open(path, O_WRONLY | O_CREAT | O_APPEND, 0600);
    while (write(file, "x", 1) == 1)
        usleep(PAUSE_US);
    return 1;
}

static int watch(char **argv)
{
    char *arguments[] = {"hold", argv[0], argv[1], NULL};
    struct timeval pause = {.tv_usec = PAUSE_US};
    struct stat status;
    int tid;
    int pid;
    if (pvm_mytid() < 0 || pvm_setopt(PvmNoReset, 1) < 0 ||
        pvm_spawn(argv[2], arguments, PvmTaskHost, argv[3], 1, &tid) != 1 ||
        pvm_recv(tid, TAG_READY) < 0 || pvm_upkint(&pid, 1, 1) < 0 ||
        pvm_notify(PvmTaskExit, TAG_ENDED, 1, &tid) < 0 ||
        pvm_psend(tid, TAG_READY, &pid, 1, PVM_INT) < 0)
        return 1;
    printf("%d\n", pid);
    fflush(stdout);
    while (pvm_trecv(-1, TAG_ENDED, &pause) == 0 && lock(PvmMboxDefault) == PvmDenied)
        continue;
    if (stat(argv[0], &status) < 0)
        return 1;
    printf("%lld\n", (long long)status.st_size);
    return pvm_exit() < 0;
}

int main(int argc, char **argv)
{
    if (argc == 4 && strcmp(argv[1], "hold") == 0)
        return hold(argv[2], argv[3]);
    return argc == 6 ? watch(argv + 2) : 2;
}
