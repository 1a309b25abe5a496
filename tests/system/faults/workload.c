/* SPDX-License-Identifier: BSD-3-Clause */
/* The tasks of test_workload.py. They judge nothing: they append what they do and see to one
 * journal, whose lines workload_journal.py lists and checks.
 *
 *   workload member FOLDER SEED           talks to all of FOLDER/roster, holds a lock, starts teams
 *   workload mate FOLDER SEED TEAM        computes with its team, and reports to its parent
 *
 * A timer writes "act" for as long as a task runs, also while it waits in a call. A task ignores
 * SIGTERM and the loss of its daemon, so only the virtual machine can make it stop. */
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include <pvm3.h>

enum { TAG_DATA = 1, TAG_END, TAG_ROUTE, TAG_TEAM };
enum { TICK_MS = 100, ROSTER_MAX = 32, TEAM_SIZE = 4, TEAM_ROUNDS = 12, JOIN_TICKS = 50 };
enum { BYTES_MAX = 200000, SHIFT_MAX = 4093, BURST_BYTES = 30000, BURST_MESSAGES = 20 };
enum way { BY_SEND, BY_MCAST, BY_RAW };

struct peer {
    int tid;
    int sent;
};

static struct {
    char *program, *folder;
    int tid, journal;
    uint64_t chance;
    char act[32];
    size_t act_bytes;
    int serial;     /* of the last message or team */
    int epoch;      /* of the roster */
    int has_faults; /* tasks may die on purpose */
    bool is_listed;
    struct peer peers[ROSTER_MAX];
    int peer_count;
    int lock_ticks; /* left until it is given back */
} self;

static char pattern[BYTES_MAX + SHIFT_MAX];

static int draw(int below)
{
    self.chance = self.chance * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (int)(self.chance >> 33) % below;
}

static int64_t now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void sleep_ticks(int ticks)
{
    while (ticks-- > 0)
        pause();
}

/* ---- the journal ---- */

/* One write for each line, so that the file has the lines of all tasks in the order of time. */
__attribute__((format(printf, 1, 2))) static void note(const char *format, ...)
{
    char line[256];
    va_list arguments;
    va_start(arguments, format);
    int length = snprintf(line, sizeof(line), "%x ", (unsigned)self.tid);
    length += vsnprintf(line + length, sizeof(line) - 1 - (size_t)length, format, arguments);
    va_end(arguments);
    line[length++] = '\n';
    if (write(self.journal, line, (size_t)length) != length)
        abort();
}

static void act(int number)
{
    (void)number;
    (void)!write(self.journal, self.act, self.act_bytes);
}

static void act_every(int ms)
{
    const struct timeval tick = {.tv_usec = (suseconds_t)ms * 1000};
    self.act_bytes = (size_t)snprintf(self.act, sizeof(self.act), "%x act\n", (unsigned)self.tid);
    sigaction(SIGALRM, &(struct sigaction){.sa_handler = act, .sa_flags = SA_RESTART}, NULL);
    setitimer(ITIMER_REAL, &(struct itimerval){tick, tick}, NULL);
}

/* Returns |status|, unless the daemon is gone: then the task computes until it is killed. */
static int called(int status)
{
    if (status != PvmSysErr)
        return status;
    note("orphan");
    for (;;)
        pause();
}

static void must(int status, const char *call)
{
    if (called(status) < 0)
        note("error %s %d", call, status);
}

static _Noreturn void leave(void)
{
    act_every(0);
    if (pvm_exit() == 0)
        note("left");
    exit(0);
}

/* ---- messages ---- */

static char *content(int tid, int serial)
{
    return pattern + ((unsigned)tid + 31u * (unsigned)serial) % SHIFT_MAX;
}

/* A message has a number for each of its receivers. */
static void send_data(struct peer *peers, int count, int bytes, enum way way)
{
    int head[] = {++self.serial, self.epoch, bytes, count}, tids[ROSTER_MAX];
    pvm_initsend(way == BY_RAW ? PvmDataRaw : PvmDataDefault);
    pvm_pkint(head, 4, 1);
    for (int i = 0; i < count; i++) {
        int pair[] = {tids[i] = peers[i].tid, ++peers[i].sent};
        pvm_pkint(pair, 2, 1);
        note("send %x %d", (unsigned)pair[0], pair[1]);
    }
    pvm_pkbyte(content(self.tid, self.serial), bytes, 1);
    must(way == BY_MCAST ? pvm_mcast(tids, count, TAG_DATA) : pvm_send(*tids, TAG_DATA), "send");
}

/* A multicast behind a burst takes another route, and may overtake it. */
static void send_burst(struct peer *peer, int count)
{
    for (int i = 0; i < count; i++)
        send_data(peer, 1, BURST_BYTES, BY_SEND);
    send_data(peer, 1, 0, BY_MCAST);
}

static void take_data(int from)
{
    static char bytes[BYTES_MAX];
    int head[4] = {0}, pair[2], number = 0;
    pvm_upkint(head, 4, 1);
    for (int i = 0; i < head[3] && pvm_upkint(pair, 2, 1) == 0; i++)
        number = pair[0] == self.tid ? pair[1] : number;
    const bool is_intact = head[2] >= 0 && head[2] <= BYTES_MAX &&
                           pvm_upkbyte(bytes, head[2], 1) == 0 &&
                           memcmp(bytes, content(from, head[0]), (size_t)head[2]) == 0;
    note("got %x %d %d %s", (unsigned)from, number, head[1], is_intact ? "intact" : "changed");
}

static void take(int buffer)
{
    int tag, from, tid = 0;
    pvm_bufinfo(buffer, NULL, &tag, &from);
    if (tag == TAG_DATA) {
        take_data(from);
        return;
    }
    pvm_upkint(&tid, 1, 1);
    if (tag == TAG_END || tag == TAG_ROUTE)
        note("%s %x", tag == TAG_END ? "told" : "route", (unsigned)tid);
    else
        note("error tag %d", tag);
}

static void receive_for_a_tick(void)
{
    const int64_t until_ms = now_ms() + TICK_MS;
    for (int buffer = 1; buffer > 0;) {
        const int64_t left_ms = until_ms - now_ms();
        struct timeval wait = {.tv_usec = left_ms > 0 ? (suseconds_t)left_ms * 1000 : 0};
        must(buffer = pvm_trecv(-1, -1, &wait), "trecv");
        if (buffer > 0)
            take(buffer);
    }
}

static void watch(int tid)
{
    note("watch %x", (unsigned)tid);
    must(pvm_notify(PvmTaskExit, TAG_END, 1, &tid), "notify");
}

/* ---- the roster: "EPOCH HAS-FAULTS TID..." ---- */

static struct peer known_or_new(int tid)
{
    for (int i = 0; i < self.peer_count; i++)
        if (self.peers[i].tid == tid)
            return self.peers[i];
    watch(tid);
    return (struct peer){.tid = tid};
}

/* Returns true if it is a new one. A member that is no longer in it leaves. */
static bool read_roster(void)
{
    char path[4096];
    int tids[ROSTER_MAX], count = 0, epoch = self.epoch;
    snprintf(path, sizeof(path), "%s/roster", self.folder);
    FILE *file = fopen(path, "r");
    if (!file || fscanf(file, "%d %d", &epoch, &self.has_faults) != 2)
        abort();
    while (count < ROSTER_MAX && fscanf(file, "%d", &tids[count]) == 1)
        count++;
    fclose(file);
    bool is_listed = false;
    for (int i = 0; i < count; i++)
        is_listed |= tids[i] == self.tid;
    if (self.is_listed && !is_listed)
        leave();
    if (!is_listed || epoch == self.epoch)
        return false;
    struct peer peers[ROSTER_MAX];
    int peer_count = 0;
    for (int i = 0; i < count; i++)
        if (tids[i] != self.tid)
            peers[peer_count++] = known_or_new(tids[i]);
    memcpy(self.peers, peers, (size_t)peer_count * sizeof(*peers));
    self.peer_count = peer_count;
    self.epoch = epoch;
    self.is_listed = true;
    return true;
}

/* ---- a member ---- */

static void use_lock(void)
{
    char name[] = "workload.lock";
    if (self.lock_ticks > 0 && --self.lock_ticks == 0) {
        note("unlock");
        must(pvm_delinfo(name, 0, PvmMboxDefault), "delinfo");
    } else if (self.lock_ticks == 0 && draw(10) == 0) {
        pvm_initsend(PvmDataDefault);
        const int status = pvm_putinfo(name, pvm_getsbuf(), PvmMboxDefault);
        if (status != PvmDenied)
            must(status, "putinfo");
        if (status < 0)
            return;
        note("lock");
        self.lock_ticks = 3 + draw(20);
    }
}

static void start_team(void)
{
    char mode[] = "mate", seed[16], team[32];
    char *arguments[] = {mode, self.folder, seed, team, NULL};
    int tids[TEAM_SIZE], unknown = 0;
    snprintf(seed, sizeof(seed), "%d", draw(1 << 30));
    snprintf(team, sizeof(team), "%x.%d", (unsigned)self.tid, ++self.serial);
    const int status = called(pvm_spawn(self.program, arguments, 0, NULL, TEAM_SIZE, tids));
    for (int i = 0; i < TEAM_SIZE; i++) {
        const int result = status < 0 ? status : tids[i];
        if (result > 0) {
            note("spawned %x", (unsigned)result);
            watch(result);
        } else if (result == PvmHostFail) {
            unknown++;
        } else {
            note("failed spawn %d", result);
        }
    }
    note("team %s %d %d", team, status < 0 ? 0 : status, unknown);
}

static void tick(void)
{
    struct peer *peer = &self.peers[draw(self.peer_count)];
    const int bytes = draw(20) ? draw(600) : draw(BYTES_MAX);
    send_data(peer, 1, bytes, draw(2) ? BY_SEND : BY_RAW);
    if (draw(10) == 0)
        send_data(self.peers, 1 + draw(self.peer_count), draw(3000), BY_MCAST);
    if (draw(50) == 0)
        send_burst(peer, BURST_MESSAGES);
    if (draw(100) == 0)
        start_team();
    use_lock();
    if (draw(100) == 0) {
        note("sleep");
        sleep_ticks(5 + draw(25));
    }
}

static _Noreturn void member(void)
{
    static const int routes[] = {PvmDontRoute, PvmAllowDirect, PvmRouteDirect};
    const int route = routes[self.chance % 3];
    pvm_setopt(PvmRoute, route);
    if (route == PvmRouteDirect)
        must(pvm_notify(PvmRouteAdd, TAG_ROUTE, -1, NULL), "notify");
    for (;;) {
        if (read_roster())
            for (int i = 0; i < self.peer_count; i++)
                send_data(&self.peers[i], 1, 0, BY_SEND);
        if (self.peer_count > 0)
            tick();
        receive_for_a_tick();
    }
}

/* ---- a mate ---- */

/* Ends without pvm_exit(), so that the others of its team do not wait for it. */
static _Noreturn void give_up(const char *call, int status)
{
    note("failed %s %d", call, called(status));
    _exit(0);
}

static void collect(char *team, int instance, int round)
{
    const int root = round % TEAM_SIZE;
    int mine = round << 8 | 1 << instance, all[TEAM_SIZE], status;
    for (int i = 0; i < TEAM_SIZE; i++)
        all[i] = round % 3 == 2 ? round << 8 | 1 << i : 0;
    if (round % 3 == 0) {
        if ((status = pvm_reduce(PvmSum, &mine, 1, PVM_INT, TAG_TEAM, team, root)) < 0)
            give_up("reduce", status);
        if (instance == root)
            note("reduce %d %d", round, mine);
    } else if (round % 3 == 1) {
        if ((status = pvm_gather(all, &mine, 1, PVM_INT, TAG_TEAM, team, root)) < 0)
            give_up("gather", status);
        if (instance == root)
            note("gather %d %d %d %d %d", round, all[0], all[1], all[2], all[3]);
    } else {
        mine = 0;
        if ((status = pvm_scatter(&mine, all, 1, PVM_INT, TAG_TEAM, team, root)) < 0)
            give_up("scatter", status);
        note("scatter %d %d %d", round, instance, mine);
    }
}

/* A barrier would wait for ever for a mate that ended before it joined. */
static int join(char *team)
{
    int status;
    const int instance = called(pvm_joingroup(team));
    if (instance < 0)
        give_up("joingroup", instance);
    for (int ticks = 0; called(pvm_gsize(team)) < TEAM_SIZE; ticks++) {
        if (ticks == JOIN_TICKS) {
            note("alone");
            _exit(0);
        }
        sleep_ticks(1);
    }
    if ((status = pvm_barrier(team, TEAM_SIZE)) < 0)
        give_up("barrier", status);
    if (draw(2) && (status = pvm_freezegroup(team, TEAM_SIZE)) < 0)
        give_up("freezegroup", status);
    return instance;
}

static _Noreturn void mate(char *team)
{
    struct peer parent = {.tid = pvm_parent()};
    int status;
    read_roster();
    const int instance = join(team);
    self.chance += (uint64_t)instance; /* until here the team drew alike */
    for (int round = 0; round < TEAM_ROUNDS; round++) {
        if (self.has_faults && draw(100) == 0) {
            send_burst(&parent, 3);
            raise(SIGKILL);
        }
        sleep_ticks(draw(3));
        collect(team, instance, round);
    }
    if ((status = pvm_barrier(team, TEAM_SIZE)) < 0)
        give_up("barrier", status);
    send_burst(&parent, draw(5));
    leave();
}

int main(int argc, char **argv)
{
    char path[4096];
    if (argc < 4)
        return 2;
    self.program = argv[0];
    self.folder = argv[2];
    snprintf(path, sizeof(path), "%s/journal", self.folder);
    if ((self.journal = open(path, O_WRONLY | O_APPEND)) < 0)
        return 2;
    if (argc > 4)
        note("ran %s", argv[4]);
    for (size_t i = 0; i < sizeof(pattern); i++)
        pattern[i] = (char)(i + i / 251);
    self.chance = strtoull(argv[3], NULL, 10);
    signal(SIGTERM, SIG_IGN);
    pvm_setopt(PvmAutoErr, 0);
    if ((self.tid = pvm_mytid()) < 0)
        return 1;
    note("born %ld %x %s", (long)getpid(), (unsigned)pvm_tidtohost(self.tid), argv[1]);
    act_every(TICK_MS);
    if (argc > 4)
        mate(argv[4]);
    member();
}
