/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The floor of spawner.c with what a task needs of its daemon, in bare system calls. Each copy of
 * this program has a pipe for its output and a watch for its exit. It waits for a reply when it
 * enrols and when it leaves, and answers in between. Three threads start the copies. Prints the
 * line "ms milliseconds".
 *
 *   floor_daemon serve COUNT
 */
#include "timing.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <spawn.h>
#include <stdatomic.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

enum { REQUEST = 'r', ANSWER = 'a', THREADS = 3, EVENTS_MAX = 256 };
enum source { LISTENER, STREAM, EXIT };

static const struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = "floor.sock"};
static int set, answers, exits;
static atomic_int unstarted;

static int must(long result, const char *call)
{
    if (result >= 0)
        return (int)result;
    perror(call);
    exit(1);
}

static void put(int fd, char byte)
{
    must(write(fd, &byte, 1), "write");
}

/* ---- a task ---- */

static void request(int daemon)
{
    char reply;
    put(daemon, REQUEST);
    must(poll(&(struct pollfd){.fd = daemon, .events = POLLIN}, 1, -1), "poll");
    must(read(daemon, &reply, 1), "read");
}

static void work(void)
{
    const int daemon = must(socket(AF_UNIX, SOCK_STREAM, 0), "socket");
    must(connect(daemon, (const struct sockaddr *)&address, sizeof(address)), "connect");
    request(daemon);
    put(daemon, ANSWER);
    request(daemon);
}

/* ---- the daemon ---- */

static void watch(int fd, enum source source)
{
    struct epoll_event event = {.events = EPOLLIN, .data.u64 = (uint64_t)source << 32 | fd};
    must(epoll_ctl(set, EPOLL_CTL_ADD, fd, &event), "epoll_ctl");
}

/* A child holds a copy until its exec, so close() alone would leave the descriptor in the set. */
static void forget(int fd)
{
    must(epoll_ctl(set, EPOLL_CTL_DEL, fd, NULL), "epoll_ctl");
    close(fd);
}

static void serve_stream(int fd)
{
    char bytes[2];
    const int count = must(read(fd, bytes, sizeof(bytes)), "read");
    if (count == 0)
        forget(fd);
    for (int i = 0; i < count; i++) {
        if (bytes[i] == REQUEST)
            put(fd, REQUEST);
        else
            answers++;
    }
}

static void serve(void)
{
    struct epoll_event events[EVENTS_MAX];
    const int count = epoll_wait(set, events, EVENTS_MAX, -1);
    must(count < 0 && errno != EINTR ? -1 : 0, "epoll_wait");
    for (int i = 0; i < count; i++) {
        const int fd = (int)(uint32_t)events[i].data.u64;
        switch ((enum source)(events[i].data.u64 >> 32)) {
        case LISTENER:
            for (int task; (task = accept4(fd, NULL, NULL, SOCK_CLOEXEC)) >= 0;)
                watch(task, STREAM);
            break;
        case STREAM:
            serve_stream(fd);
            break;
        case EXIT:
            must(waitid(P_PIDFD, (id_t)fd, &(siginfo_t){0}, WEXITED), "waitid");
            exits++;
            forget(fd);
            break;
        }
    }
}

static void start(char *program)
{
    char *const words[] = {program, NULL};
    posix_spawn_file_actions_t actions;
    int output[2];
    pid_t pid;
    must(pipe2(output, O_CLOEXEC), "pipe2");
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, output[1], STDOUT_FILENO);
    must(-posix_spawn(&pid, program, &actions, NULL, words, environ), program);
    posix_spawn_file_actions_destroy(&actions);
    close(output[1]);
    watch(output[0], STREAM);
    watch(must(syscall(SYS_pidfd_open, pid, 0), "pidfd_open"), EXIT);
}

static void *start_all(void *program)
{
    while (unstarted-- > 0)
        start(program);
    return NULL;
}

int main(int argc, char **argv)
{
    if (argc == 1)
        return work(), 0;
    const int count = argc == 3 ? atoi(argv[2]) : 0;
    if (count < 1)
        return fputs("usage: /path/to/floor_daemon serve COUNT\n", stderr), 2;
    const int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    unlink(address.sun_path);
    must(bind(listener, (const struct sockaddr *)&address, sizeof(address)), address.sun_path);
    must(listen(listener, count), "listen");
    set = must(epoll_create1(EPOLL_CLOEXEC), "epoll_create1");
    watch(listener, LISTENER);
    close(fcntl(set, F_DUPFD, count)); /* with threads the table would grow slowly */
    unstarted = count;
    const int64_t begin_ns = now_ns();
    for (int i = 0; i < THREADS; i++)
        must(-pthread_create(&(pthread_t){0}, NULL, start_all, argv[0]), "pthread_create");
    while (answers < count)
        serve();
    print_ms("ms", begin_ns, 1);
    while (exits < count)
        serve();
    unlink(address.sun_path);
    return 0;
}
