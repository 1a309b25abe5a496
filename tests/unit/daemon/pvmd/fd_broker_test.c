/* SPDX-License-Identifier: BSD-3-Clause */
/* A node agent's descriptor broker, in a process of its own, and those who leave and fetch
 * descriptors there. */
#include "pvmd/agent/fd_broker.h"

#include "base/check.h"
#include "base/rng.h"
#include "libpvm/memory/fd_broker.h"
#include "libpvm/common/xport.h"
#include "os/clock.h"
#include "os/fds.h"
#include "tap.h"

#include <dirent.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define LIMIT_NS UINT64_C(60000000000)

static char folder[] = "/tmp/pvm-broker-XXXXXX";
static pid_t agent;

static void keep(int ready_fd)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    struct loop *loop = loop_create();
    if (loop && broker_open(loop, folder, 64) && write(ready_fd, "", 1) == 1)
        loop_run(loop);
    _exit(1);
}

static int fds_of_agent(void)
{
    char path[64];
    int count = 0;
    snprintf(path, sizeof(path), "/proc/%d/fd", agent);
    DIR *listing = opendir(path);
    while (listing && readdir(listing))
        count++;
    closedir(listing);
    return count;
}

/* True if the descriptors deposited for |tid| are the same files as |fds|. */
static bool has(uint32_t tid, const int fds[SHARE_FDS])
{
    int got[SHARE_FDS];
    struct stat wanted, found;
    if (broker_get(tid, got) < 0)
        return false;
    const bool is_same = fstat(fds[0], &wanted) == 0 && fstat(got[0], &found) == 0 &&
                         wanted.st_ino == found.st_ino;
    fds_close(got, SHARE_FDS);
    return is_same;
}

static bool comes_back_to(int count)
{
    const uint64_t limit_ns = clock_now_ns() + LIMIT_NS;
    while (fds_of_agent() != count && clock_now_ns() < limit_ns)
        usleep(1000);
    return fds_of_agent() == count;
}

static void test_leave_and_fetch(const int fds[SHARE_FDS])
{
    const int before = fds_of_agent();
    for (uint32_t tid = 1; tid <= 100; tid++) {
        if (broker_put(tid, fds) < 0 || !has(tid, fds))
            OK(false, "what a task left is there");
    }
    OK(has(100, fds), "one task after the other leaves and fetches descriptors");
    OK(!has(101, fds), "nobody gets what was not left");
    broker_clear();
    OK(comes_back_to(before), "nothing is kept of those who went");
    OK(!has(100, fds), "nor handed out");
}

/* Any bytes with any descriptors, and those who say nothing. */
static void test_garbage(const int fds[SHARE_FDS])
{
    enum { CALLS = 3000, SILENT = 200, BYTES_MAX = 10 };
    const int before = fds_of_agent();
    int silent[SILENT];
    struct rng rng;
    rng_seed(&rng, 1);
    for (int i = 0; i < CALLS; i++) {
        uint8_t bytes[BYTES_MAX];
        for (size_t j = 0; j < sizeof(bytes); j++)
            bytes[j] = (uint8_t)rng_next(&rng);
        struct iovec vector = {bytes, 1 + rng_next(&rng) % BYTES_MAX};
        struct msghdr message = {.msg_iov = &vector, .msg_iovlen = 1};
        struct fds some = {.count = rng_next(&rng) % (FDS_MAX + 1)};
        memcpy(some.items, fds, sizeof(some.items));
        const int fd = unix_connect(broker_path());
        fds_send(fd, &message, &some);
        close(fd);
    }
    OK(!has(7, fds) && comes_back_to(before), "garbage leaves nothing behind");
    for (int i = 0; i < SILENT; i++)
        silent[i] = unix_connect(broker_path());
    char byte;
    EQUAL(read(silent[SILENT - 1], &byte, 1), 0, "there is an end to those who are let in");
    fds_close(silent, SILENT);
    OK(comes_back_to(before), "until they go");
    OK(broker_put(7, fds) == 0 && has(7, fds), "then it serves as before");
}

static void test_stopped(const int fds[SHARE_FDS])
{
    kill(agent, SIGSTOP);
    OK(!has(7, fds), "who asks a node agent that is stopped gives up");
    kill(agent, SIGCONT);
    OK(has(7, fds), "and gets it when it goes on");
}

int main(void)
{
    char socket_path[64];
    int fds[SHARE_FDS];
    struct stat status;
    if (!mkdtemp(folder) || pipe(fds) < 0 || (fds[2] = dup(1)) < 0)
        return 1;
    snprintf(socket_path, sizeof(socket_path), "%s/sock", folder);
    setenv("PVMSOCK", socket_path, 1);
    OK(!broker_is_used(), "beside most sockets there is no descriptor broker");
    OK(broker_put(1, fds) < 0, "and nothing can be left");
    agent = fork();
    if (agent == 0)
        keep(fds[1]);
    char ready;
    OK(read(fds[0], &ready, 1) == 1 && broker_is_used(), "a node agent has one");
    OK(stat(broker_path(), &status) == 0 && (status.st_mode & 0777) == 0600, "for this user only");
    broker_set_peer(broker_path());
    test_leave_and_fetch(fds);
    test_garbage(fds);
    test_stopped(fds);
    kill(agent, SIGKILL);
    waitpid(agent, NULL, 0);
    OK(!has(7, fds), "nor is a node agent that is gone waited for");
    unlink(broker_path());
    rmdir(folder);
    return tap_done();
}
