/* SPDX-License-Identifier: BSD-3-Clause */
/* Programs for test_descriptors.py, chosen by the first argument. Each prints "ok" or exits with 1.
 * Call it by its full path. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <pvm3.h>

enum { TAG_TALK = 1, TAG_END };
enum { FILES_MAX = 1024, FEW_FILES = 64, TASKS_MAX = 4096 };
enum { ROUNDS = 2 /* the second message asks for shared memory */, TRIPS = 20 };

static char *program;
static int held[FILES_MAX], held_count;

#define WANT(condition) want(condition, #condition)

static void want(int is_true, const char *words)
{
    if (is_true)
        return;
    fprintf(stderr, "not so: %s\n", words);
    exit(1);
}

static void limit_files(void)
{
    WANT(setrlimit(RLIMIT_NOFILE, &(struct rlimit){FEW_FILES, FEW_FILES}) == 0);
}

static void use_up(void)
{
    while (held_count < FILES_MAX && (held[held_count] = dup(0)) >= 0)
        held_count++;
}

/* Returns how many files the program could open. */
static int give_back(void)
{
    const int count = held_count;
    while (held_count > 0)
        close(held[--held_count]);
    return count;
}

static int files_left(void)
{
    use_up();
    return give_back();
}

static int start(char *role, char *host)
{
    int tid;
    WANT(pvm_spawn(program, (char *[]){role, NULL}, PvmTaskHost, host, 1, &tid) == 1);
    return tid;
}

static void say(int tid, int number)
{
    WANT(pvm_psend(tid, TAG_TALK, &number, 1, PVM_INT) == 0);
}

static int hear(int tid)
{
    int number;
    WANT(pvm_precv(tid, TAG_TALK, &number, 1, PVM_INT, NULL, NULL, NULL) == 0);
    return number;
}

static void converse(int tid)
{
    for (int i = 0; i < TRIPS; i++) {
        say(tid, i);
        WANT(hear(tid) == i);
    }
}

static void echo(int tid)
{
    for (int i = 0; i < TRIPS; i++)
        say(tid, hear(tid));
}

/* ---- many tasks ---- */

/* Each of |count| tasks writes to the next |peers|, while all are there. */
static void talk(int count, int peers)
{
    static int heard[TASKS_MAX];
    const int me = pvm_joingroup("all");
    WANT(me >= 0 && pvm_freezegroup("all", count) >= 0);
    for (int i = 0; i < ROUNDS * peers; i++)
        say(pvm_gettid("all", (me + 1 + i % peers) % count), i / peers * count + me);
    for (int i = 0; i < ROUNDS * peers; i++) {
        const int number = hear(-1);
        WANT(number / count == heard[number % count]++);
    }
    WANT(pvm_barrier("all", count) == 0);
    WANT(files_left() >= FILES_MAX / 2);
}

static void spawn(char **arguments)
{
    static int tids[TASKS_MAX];
    const int count = (int)strtol(arguments[1], NULL, 10);
    pvm_catchout(stdout);
    WANT(pvm_spawn(program, arguments, PvmTaskDefault, "", count, tids) == count);
    pvm_exit(); /* waits for their output */
    exit(0);
}

static void await_loss(void)
{
    WANT(pvm_mytid() > 0);
    puts("enrolled");
    fflush(stdout);
    WANT(pvm_recv(-1, -1) == PvmSysErr);
    exit(0);
}

/* ---- lacks ---- */

/* Leaves more descriptors unread in a socket than this task may open. */
static void unread(void)
{
    union {
        struct cmsghdr head;
        char bytes[CMSG_SPACE(sizeof(int))];
    } control = {.head = {.cmsg_len = CMSG_LEN(sizeof(int)),
                          .cmsg_level = SOL_SOCKET,
                          .cmsg_type = SCM_RIGHTS}};
    const struct msghdr message = {.msg_iov = &(struct iovec){&(char){0}, 1},
                                   .msg_iovlen = 1,
                                   .msg_control = control.bytes,
                                   .msg_controllen = sizeof(control.bytes)};
    int ends[2];
    limit_files();
    WANT(socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
    for (int i = 0; i <= FEW_FILES; i++)
        sendmsg(ends[0], &message, MSG_DONTWAIT);
    converse(start("echo", "."));
}

/* The first peer sets its bit in our inbox, but we cannot map it. The second gets the same bit, and
 * cannot map us. A deaf task keeps an offer open meanwhile. */
static void stale(void)
{
    limit_files();
    const int deaf = start("deaf", ".");
    hear(deaf);
    for (int i = 0; i < ROUNDS; i++)
        say(deaf, i);
    int first = start("echo", ".");
    pvm_notify(PvmTaskExit, TAG_END, 1, &first);
    use_up();
    converse(first);
    pvm_recv(-1, TAG_END);
    give_back();
    const int second = start("full", ".");
    echo(second);
    WANT(hear(second) == TRIPS);
    pvm_kill(deaf);
}

static void full(int parent)
{
    limit_files();
    converse(pvm_mytid()); /* creates its segment */
    use_up();
    converse(parent);
    say(parent, TRIPS);
}

/* ---- bounds ---- */

static void meet_in_groups(void)
{
    char name[16];
    for (int i = 0; i < FEW_FILES; i++) {
        snprintf(name, sizeof(name), "g%d", i);
        WANT(pvm_joingroup(name) >= 0);
        for (int round = 0; round < 4; round++)
            WANT(pvm_barrier(name, 2) == 0);
    }
}

static void groups(void)
{
    limit_files();
    const int member = start("member", ".");
    meet_in_groups();
    WANT(files_left() >= FEW_FILES / 2);
    say(member, 0);
}

static void peers(char *host)
{
    int tids[FEW_FILES / 2];
    limit_files();
    pvm_setopt(PvmRoute, PvmRouteDirect);
    for (int i = 0; i < FEW_FILES / 2; i++)
        converse(tids[i] = start("peer", host));
    WANT(files_left() >= FEW_FILES / 8);
    for (int i = 0; i < FEW_FILES / 2; i++)
        say(tids[i], 0);
}

static void run_child(const char *role, int parent)
{
    if (strcmp(role, "deaf") == 0) {
        say(parent, 0);
        pause();
    } else if (strcmp(role, "full") == 0) {
        full(parent);
    } else if (strcmp(role, "member") == 0) {
        meet_in_groups();
        hear(parent);
    } else {
        echo(parent);
        if (strcmp(role, "peer") == 0)
            hear(parent);
    }
}

int main(int argc, char **argv)
{
    program = argv[0];
    WANT(argc > 1);
    if (strcmp(argv[1], "talk") == 0)
        talk((int)strtol(argv[2], NULL, 10), (int)strtol(argv[3], NULL, 10));
    else if (strcmp(argv[1], "spawn") == 0)
        spawn(argv + 2);
    else if (strcmp(argv[1], "await") == 0)
        await_loss();
    else if (strcmp(argv[1], "unread") == 0)
        unread();
    else if (strcmp(argv[1], "stale") == 0)
        stale();
    else if (strcmp(argv[1], "groups") == 0)
        groups();
    else if (strcmp(argv[1], "peers") == 0)
        peers(argv[2]);
    else
        run_child(argv[1], pvm_parent());
    puts("ok");
    return pvm_exit();
}
