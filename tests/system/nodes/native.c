/* SPDX-License-Identifier: BSD-3-Clause */
/* Counts the fabric operations of PVM calls, for test_native.py.
 *
 *   native routines    every routine that sends or receives, while the daemon (DAEMON) is stopped
 *   native between     what a task has of 40 messages that came while it computed
 *   native step        long messages for one who computes, then for one who waits
 *   native lands       where pvm_precv() waits for long messages, LANDINGS of them
 *   native gone        the same when their sender ends
 *   native stops       the same while their sender is stopped
 *   native burst       short messages whose sender makes no further call
 *
 * The program starts the others itself. It prints "name number" lines for the script to judge, and
 * "ok" or what was wrong. Needs the library of tests/nodes.
 */
#include "../../nodes/counts.h"

#include <pvm3.h>

#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

enum {
    SIZE_MAX_TASKS = 3,
    TAG_TIDS = 1,
    TAG_MEET,
    TAG_GO,
    TAG_DATA,
    TAG_BACK,
    TAG_NEVER,
    WAIT_S = 60,
    LONG_BYTES = 3 * 1024 * 1024 + 512 * 1024 /* three and a half of the largest fragments */
};

#pragma weak nodes_counts /* only the library of tests/nodes has it */

static int tids[SIZE_MAX_TASKS], size, self;
static char body[LONG_BYTES];

static double now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec * 1e3 + (double)now.tv_nsec * 1e-6;
}

static struct nodes_counts counts(void)
{
    struct nodes_counts now;
    nodes_counts(&now);
    return now;
}

/* Ends this task: the others find nobody, and the script no "ok". */
static void need(int is_right, const char *what, long number)
{
    if (is_right)
        return;
    printf("t%x: %s (%ld)\n", (unsigned)pvm_mytid(), what, number);
    fflush(stdout);
    _exit(1);
}

/* ---- one integer to one task ---- */

static void say(int to, int tag, int value)
{
    pvm_initsend(PvmDataRaw);
    pvm_pkint(&value, 1, 1);
    need(pvm_send(to, tag) == 0, "pvm_send", tag);
}

static int unpacked(void)
{
    int value = -1;
    need(pvm_upkint(&value, 1, 1) == 0, "pvm_upkint", 0);
    return value;
}

static int hear(int from, int tag)
{
    struct timeval limit = {WAIT_S, 0};
    need(pvm_trecv(from, tag, &limit) > 0, "nothing came", tag);
    return unpacked();
}

/* ---- beginning ---- */

static void start(char *story, int count)
{
    char *arguments[] = {story, NULL}, file[] = "native";
    size = count;
    tids[0] = pvm_mytid();
    need(pvm_spawn(file, arguments, PvmTaskDefault, NULL, size - 1, tids + 1) == size - 1,
         "pvm_spawn", tids[1]);
    pvm_initsend(PvmDataDefault);
    pvm_pkint(&size, 1, 1);
    pvm_pkint(tids, size, 1);
    pvm_mcast(tids, size, TAG_TIDS);
}

static void join(void)
{
    size = hear(pvm_parent(), TAG_TIDS);
    pvm_upkint(tids, size, 1);
    while (tids[self] != pvm_mytid())
        self++;
}

/* All talk until everybody sends to everybody by the network. All know the same, so they end
 * together. */
static void meet(void)
{
    const double limit_ms = now_ms() + WAIT_S * 1000;
    for (int all = 0; !all;) {
        const int is_ready = counts().routes == size - 1;
        need(now_ms() < limit_ms, "no routes between nodes", counts().routes);
        all = is_ready;
        for (int i = 0; i < size; i++)
            if (i != self)
                say(tids[i], TAG_MEET, is_ready);
        for (int i = 0; i < size; i++)
            if (i != self)
                all &= hear(tids[i], TAG_MEET);
    }
}

/* ---- routines ---- */

/* Each is a part for the first task, and one for another: the second, or every other. */

static void sends_packed(void)
{
    say(tids[1], TAG_DATA, 4711);
}

static void takes(void)
{
    need(hear(tids[0], TAG_DATA) == 4711, "another content", 0);
}

static void sends_in_place(void)
{
    static int values[128 * 1024];
    values[0] = 4711;
    pvm_initsend(PvmDataInPlace);
    pvm_pkint(values, (int)(sizeof(values) / sizeof(values[0])), 1);
    need(pvm_send(tids[1], TAG_DATA) == 0, "pvm_send", 0);
}

static void psends(void)
{
    int value = 4711;
    need(pvm_psend(tids[1], TAG_DATA, &value, 1, PVM_INT) == 0, "pvm_psend", 0);
}

static void mcasts(void)
{
    int value = 4711;
    pvm_initsend(PvmDataRaw);
    pvm_pkint(&value, 1, 1);
    need(pvm_mcast(tids, size, TAG_DATA) == 0, "pvm_mcast", 0);
}

static void sends_to_first(void)
{
    say(tids[0], TAG_BACK, 4711);
}

static void recvs(void)
{
    need(pvm_recv(tids[1], TAG_BACK) > 0 && unpacked() == 4711, "pvm_recv", 0);
}

static void nrecvs(void)
{
    int mid = 0;
    while (mid == 0)
        mid = pvm_nrecv(tids[1], TAG_BACK);
    need(mid > 0 && unpacked() == 4711, "pvm_nrecv", mid);
}

static void trecvs(void)
{
    need(hear(tids[1], TAG_BACK) == 4711, "pvm_trecv", 0);
}

static void probes(void)
{
    int mid = 0, bytes = 0;
    while (mid == 0)
        mid = pvm_probe(-1, TAG_BACK);
    need(mid > 0 && pvm_bufinfo(mid, &bytes, NULL, NULL) == 0 && bytes == 4, "pvm_probe", mid);
    recvs();
}

static void precvs(void)
{
    int value = 0, from = 0;
    need(pvm_precv(-1, TAG_BACK, &value, 1, PVM_INT, &from, NULL, NULL) == 0 && value == 4711 &&
             from == tids[1],
         "pvm_precv", value);
}

static int any_back(int mid, int tid, int tag)
{
    int found = 0;
    pvm_bufinfo(mid, NULL, &found, NULL);
    return tid == -1 && tag == -1 && found == TAG_BACK;
}

static void recvs_by_own_rule(void)
{
    int (*before)(int, int, int) = pvm_recvf(any_back);
    need(pvm_recv(-1, -1) > 0 && unpacked() == 4711, "pvm_recvf", 0);
    pvm_recvf(before);
}

static int handled;

static int handle(int mid)
{
    (void)mid;
    handled = unpacked();
    return 0;
}

static void handles(void)
{
    const int id = pvm_addmhf(tids[1], TAG_BACK, pvm_getcontext(), handle);
    handled = 0;
    while (!handled)
        pvm_nrecv(-1, TAG_NEVER);
    need(handled == 4711 && pvm_delmhf(id) == 0, "pvm_addmhf", handled);
}

static char group[] = "nodes";

static void bcasts(void)
{
    int value = 4711;
    pvm_initsend(PvmDataRaw);
    pvm_pkint(&value, 1, 1);
    need(pvm_bcast(group, TAG_DATA) == 0, "pvm_bcast", 0);
}

static void reduces(void)
{
    int value = 1;
    const int status = pvm_reduce(PvmSum, &value, 1, PVM_INT, TAG_DATA, group, 0);
    need(status == 0 && (self > 0 || value == size), "pvm_reduce", value);
}

static void gathers(void)
{
    int whole[SIZE_MAX_TASKS] = {0};
    const int status = pvm_gather(whole, &self, 1, PVM_INT, TAG_DATA, group, 0);
    need(status == 0 && (self > 0 || whole[size - 1] == size - 1), "pvm_gather", status);
}

static void scatters(void)
{
    int whole[SIZE_MAX_TASKS] = {10, 11, 12}, own = 0;
    const int status = pvm_scatter(&own, whole, 1, PVM_INT, TAG_DATA, group, 0);
    need(status == 0 && own == 10 + self, "pvm_scatter", own);
}

static const struct routine {
    const char *name;
    void (*first)(void), (*second)(void), (*others)(void);
} routines[] = {
    {"pvm_send", sends_packed, takes, NULL},
    {"pvm_send_in_place", sends_in_place, takes, NULL},
    {"pvm_psend", psends, takes, NULL},
    {"pvm_mcast", mcasts, takes, takes},
    {"pvm_recv", recvs, sends_to_first, NULL},
    {"pvm_nrecv", nrecvs, sends_to_first, NULL},
    {"pvm_trecv", trecvs, sends_to_first, NULL},
    {"pvm_probe", probes, sends_to_first, NULL},
    {"pvm_precv", precvs, sends_to_first, NULL},
    {"pvm_recvf", recvs_by_own_rule, sends_to_first, NULL},
    {"pvm_addmhf", handles, sends_to_first, NULL},
    {"pvm_bcast", bcasts, takes, takes},
    {"pvm_reduce", reduces, reduces, reduces},
    {"pvm_gather", gathers, gathers, gathers},
    {"pvm_scatter", scatters, scatters, scatters},
};
enum { ROUTINES = (int)(sizeof(routines) / sizeof(routines[0])) };

static void take_part(const struct routine *routine)
{
    void (*part)(void) = self == 1 ? routine->second : routine->others;
    hear(tids[0], TAG_GO);
    if (part)
        part();
    say(tids[0], TAG_GO, 1);
}

/* Its own sends and receives, without the test's control messages. */
static void try_routine(const struct routine *routine)
{
    for (int i = 1; i < size; i++)
        say(tids[i], TAG_GO, 1);
    const struct nodes_counts before = counts();
    routine->first();
    for (int i = 1; i < size; i++)
        hear(tids[i], TAG_GO);
    const struct nodes_counts after = counts();
    printf("%s sends %ld\n%s taken %ld\n", routine->name, after.sends - before.sends, routine->name,
           after.taken - before.taken - (size - 1));
}

/* One after the other: the instance of each is its place among |tids|. */
static void join_group(void)
{
    if (self > 0)
        hear(tids[self - 1], TAG_GO);
    need(pvm_joingroup(group) == self, "pvm_joingroup", self);
    if (self + 1 < size)
        say(tids[self + 1], TAG_GO, 1);
    need(pvm_freezegroup(group, size) == size, "pvm_freezegroup", size);
}

static void every_routine(void)
{
    join_group();
    meet();
    const pid_t daemon = self == 0 ? atoi(getenv("DAEMON")) : 0;
    if (daemon)
        kill(daemon, SIGSTOP);
    for (int i = 0; i < ROUTINES; i++) {
        if (self > 0)
            take_part(&routines[i]);
        else
            try_routine(&routines[i]);
    }
    if (daemon)
        kill(daemon, SIGCONT);
}

/* ---- between calls ---- */

/* Without a call of PVM. */
static void compute(double ms)
{
    const double end_ms = now_ms() + ms;
    while (now_ms() < end_ms)
        usleep(1000);
}

/* Returns the pid of the other of two tasks. Its SIGUSR1 then ends await_signal(). */
static pid_t exchange_pids(void)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGUSR1);
    sigprocmask(SIG_BLOCK, &set, NULL);
    say(tids[!self], TAG_BACK, getpid());
    return hear(tids[!self], TAG_BACK);
}

static void await_signal(void)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGUSR1);
    need(sigtimedwait(&set, NULL, &(struct timespec){WAIT_S, 0}) > 0, "no signal came", 0);
}

static int has_thread(void)
{
    return getenv("PVM_FABRIC_THREAD") != NULL;
}

enum { MESSAGES = 40, WATCH_MS = 300 /* for something that must not happen */ };

static void between(void)
{
    const pid_t other = exchange_pids();
    if (self == 0) {
        hear(tids[1], TAG_GO);
        await_signal(); /* the other has left its call */
        for (int i = 0; i < MESSAGES; i++)
            say(tids[1], TAG_DATA, i);
        kill(other, SIGUSR1);
        printf("between %d\n", hear(tids[1], TAG_BACK));
        printf("look %d\n", unpacked());
        return;
    }
    const long before = counts().taken;
    say(tids[0], TAG_GO, 1);
    kill(other, SIGUSR1);
    await_signal();
    const double end_ms = now_ms() + (has_thread() ? WAIT_S * 1000 : WATCH_MS);
    while (counts().taken < before + MESSAGES && now_ms() < end_ms)
        compute(1);
    int alone = (int)(counts().taken - before);
    pvm_probe(-1, TAG_NEVER);
    int look = (int)(counts().taken - before) - alone;
    for (int i = 0; i < MESSAGES; i++)
        need(hear(tids[0], TAG_DATA) == i, "out of order", i);
    pvm_initsend(PvmDataRaw);
    pvm_pkint(&alone, 1, 1);
    pvm_pkint(&look, 1, 1);
    pvm_send(tids[0], TAG_BACK);
}

/* ---- in step ---- */

/* On a machine that is busy the other may not get a processor in time, and the daemon carries one
 * of them: so the rounds go on until one went whole by the network, where one should. */
enum { ROUNDS = 3, WHOLE_DATAGRAMS = 5 };

static void send_long(const char *name, pid_t computing)
{
    const double end_ms = now_ms() + (!computing || has_thread() ? WAIT_S * 1000 : 0);
    long most = 0, natively = 0;
    double ms = 0;
    int round = 0;
    for (; round < ROUNDS || ((!natively || most < WHOLE_DATAGRAMS) && now_ms() < end_ms);
         round++) {
        say(tids[1], TAG_GO, 1);
        await_signal();
        const long before = counts().sends;
        const double begin_ms = now_ms();
        pvm_initsend(PvmDataRaw);
        pvm_pkbyte(body, LONG_BYTES, 1);
        need(pvm_send(tids[1], TAG_DATA) == 0, "pvm_send", 0);
        const long sends = counts().sends - before;
        ms += now_ms() - begin_ms;
        most = sends > most ? sends : most;
        if (computing)
            kill(computing, SIGUSR1);
        natively += hear(tids[1], TAG_BACK);
    }
    say(tids[1], TAG_GO, 0);
    printf("%s natively %ld\n%s datagrams %ld\n%s ms %d\n", name, natively, name, most, name,
           (int)(ms / round));
}

/* To compute is to make no call until the send has returned. */
static void take_long(pid_t sender, int computes)
{
    while (hear(tids[0], TAG_GO)) {
        const long before = counts().taken;
        kill(sender, SIGUSR1);
        if (computes)
            await_signal();
        hear(tids[0], TAG_DATA);
        say(tids[0], TAG_BACK, (int)(counts().taken - before));
    }
}

static void step(void)
{
    const pid_t other = exchange_pids();
    if (self == 0) {
        send_long("computes", other);
        send_long("waits", 0);
    } else {
        take_long(other, 1);
        take_long(other, 0);
    }
}

/* ---- in the program's memory ---- */

static char byte_of(long number, long i)
{
    return (char)(number * 31 + i * 7 + i / 251);
}

static void send_numbered(long number, int tag)
{
    for (long i = 0; i < LONG_BYTES; i++)
        body[i] = byte_of(number, i);
    need(pvm_psend(tids[0], tag, body, LONG_BYTES, PVM_BYTE) == 0, "pvm_psend", number);
    memset(body, 0, LONG_BYTES);
}

static void take_numbered(long number, int tag)
{
    int length = 0;
    need(pvm_precv(tids[1], tag, body, LONG_BYTES, PVM_BYTE, NULL, NULL, &length) == 0, "pvm_precv",
         number);
    long same = length == LONG_BYTES;
    for (long i = 0; same && i < LONG_BYTES; i++)
        same = body[i] == byte_of(number, i);
    need((int)same, "another content", number);
}

static sigjmp_buf before_wait;

static void jump(int number)
{
    (void)number;
    siglongjmp(before_wait, 1);
}

/* As programs do that knew no pvm_trecv(). */
static void wait_in_vain(void)
{
    static char never[LONG_BYTES];
    signal(SIGALRM, jump);
    if (sigsetjmp(before_wait, 1) == 0) {
        setitimer(ITIMER_REAL, &(struct itimerval){.it_value = {0, 100000}}, NULL);
        pvm_precv(tids[1], TAG_DATA, never, LONG_BYTES, PVM_BYTE, NULL, NULL, NULL);
        need(0, "something came", 0);
    }
    say(tids[1], TAG_GO, 1);
    hear(tids[1], TAG_DATA);
    for (long i = 0; i < LONG_BYTES; i++)
        need(never[i] == 0, "something landed after the call", i);
}

/* A long message lands in the buffer of the waiting receive. Earlier messages and later receives do
 * not change its contents. */
static void lands(void)
{
    const long before = counts().placed, landings = atol(getenv("LANDINGS"));
    for (long i = 0; i < landings; i++) {
        const int is_crossed = i % 3 == 1;
        if (self != 0) {
            hear(tids[0], TAG_GO);
            if (is_crossed)
                send_numbered(i + landings, TAG_BACK);
            send_numbered(i, TAG_DATA);
        } else {
            say(tids[1], TAG_GO, 1);
            take_numbered(i, TAG_DATA);
            if (is_crossed)
                take_numbered(i + landings, TAG_BACK);
        }
    }
    if (self == 0) {
        printf("placed %ld\n", counts().placed - before);
        wait_in_vain();
    } else {
        hear(tids[0], TAG_GO);
        send_numbered(0, TAG_DATA);
    }
}

static void end_now(int number)
{
    (void)number;
    _exit(1);
}

/* The other ends while it sends: what was on its way does not land when the call is over. */
static void lands_no_more(void)
{
    if (self != 0) {
        hear(tids[0], TAG_GO);
        srand((unsigned)getpid());
        signal(SIGALRM, end_now);
        setitimer(ITIMER_REAL, &(struct itimerval){.it_value = {0, 1000 + rand() % 60000}}, NULL);
        for (long i = 0;; i++)
            send_numbered(i, TAG_DATA);
    }
    say(tids[1], TAG_GO, 1);
    long taken = 0;
    while (pvm_precv(tids[1], TAG_DATA, body, LONG_BYTES, PVM_BYTE, NULL, NULL, NULL) == 0)
        taken++;
    memset(body, 'x', sizeof(body));
    for (int i = 0; i < 1000; i++)
        pvm_probe(-1, TAG_NEVER);
    for (long i = 0; i < LONG_BYTES; i++)
        need(body[i] == 'x', "something landed after the call", i);
    printf("taken %ld\n", taken);
}

/* ---- beside one who is stopped ---- */

enum { STOPS = 8, TICK_MS = 100, SLEEPY_TICKS = 3, MESSAGES_EACH = 10 };

static volatile sig_atomic_t stopped, sleepy_ticks;
static int stopped_stat; /* its file in /proc */

static int is_stopped(void)
{
    char text[100] = "";
    return pread(stopped_stat, text, sizeof(text) - 1, 0) > 0 && strstr(text, ") T ") != NULL;
}

/* The other goes on once this task has slept in some ticks in a row. To spin is to hang. */
static void tick(int number)
{
    static long sleeps;
    struct rusage usage;
    (void)number;
    getrusage(RUSAGE_SELF, &usage);
    if (sleepy_ticks == SLEEPY_TICKS)
        return;
    sleepy_ticks = usage.ru_nvcsw > sleeps && is_stopped() ? sleepy_ticks + 1 : 0;
    sleeps = usage.ru_nvcsw;
    if (sleepy_ticks == SLEEPY_TICKS)
        kill(stopped, SIGCONT);
}

static void stop(int number)
{
    (void)number;
    raise(SIGSTOP);
}

/* The other is stopped somewhere in a long message: who waits for the rest sleeps. */
static void stops(void)
{
    const struct timeval each = {0, TICK_MS * 1000};
    char path[40];
    int slept = 0;
    signal(SIGALRM, self == 0 ? tick : stop);
    stopped = exchange_pids();
    snprintf(path, sizeof(path), "/proc/%d/stat", (int)stopped);
    stopped_stat = open(path, O_RDONLY);
    for (int i = 0; i < STOPS; i++) {
        if (self != 0) {
            hear(tids[0], TAG_GO);
            setitimer(ITIMER_REAL, &(struct itimerval){.it_value = {0, 500 + i * 370}}, NULL);
            for (int k = 0; k < MESSAGES_EACH; k++)
                pvm_psend(tids[0], TAG_DATA, body, LONG_BYTES, PVM_BYTE);
            hear(tids[0], TAG_GO); /* if it was not stopped before, it is here */
            continue;
        }
        say(tids[1], TAG_GO, 1);
        sleepy_ticks = 0;
        setitimer(ITIMER_REAL, &(struct itimerval){each, each}, NULL);
        for (int k = 0; k < MESSAGES_EACH; k++)
            pvm_precv(tids[1], TAG_DATA, body, LONG_BYTES, PVM_BYTE, NULL, NULL, NULL);
        slept += sleepy_ticks == SLEEPY_TICKS;
        while (sleepy_ticks < SLEEPY_TICKS)
            usleep(1000);
        setitimer(ITIMER_REAL, &(struct itimerval){0}, NULL);
        say(tids[1], TAG_GO, 1);
    }
    if (self == 0)
        printf("slept %d\n", slept);
}

/* The messages overfill the network's buffers, because their receiver makes no call meanwhile. */
static void burst(void)
{
    enum { COUNT = 400, BYTES = 60000 };
    int taken = 0;
    const pid_t other = exchange_pids();
    for (int i = 0; self != 0 && i < COUNT; i++)
        pvm_psend(tids[0], TAG_DATA, body, BYTES, PVM_BYTE);
    if (self != 0)
        kill(other, SIGUSR1);
    await_signal();
    if (self != 0)
        return;
    while (taken < COUNT && pvm_trecv(tids[1], TAG_DATA, &(struct timeval){WAIT_S, 0}) > 0)
        taken++;
    kill(other, SIGUSR1);
    printf("missing %d\n", COUNT - taken);
}

static const struct story {
    const char *name;
    int size;
    void (*tell)(void);
} stories[] = {
    {"routines", 3, every_routine}, {"between", 2, between}, {"step", 2, step}, {"lands", 2, lands},
    {"gone", 2, lands_no_more},     {"stops", 2, stops},     {"burst", 2, burst}};
enum { STORIES = (int)(sizeof(stories) / sizeof(stories[0])) };

int main(int argc, char **argv)
{
    const struct story *story = stories;
    while (argc > 1 && story < stories + STORIES && strcmp(story->name, argv[1]) != 0)
        story++;
    if (argc < 2 || story == stories + STORIES || pvm_mytid() < 0)
        return 2;
    if (pvm_parent() > 0)
        join();
    else
        start(argv[1], story->size);
    if (story->tell != every_routine)
        meet();
    story->tell();
    if (self == 0)
        puts("ok");
    return pvm_exit() < 0;
}
