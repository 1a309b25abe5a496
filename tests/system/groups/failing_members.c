/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The programs of test_failing_calls.py.
 *
 *   failing_members SOCKET SOCKET
 *
 * For each line of input, which names a scene, it forks the members at these two daemons and prints
 * their wait statuses. A member checks each result, and writes what it finds on the board. After an
 * error it goes on as a careful program would: it repeats a send or a receive, and turns to the
 * next collective call. It gives up if that is of no use, without pvm_exit(), so the others learn
 * of a loss.
 */
#include "failing.h"

#include <pvm3.h>
#include <pvmall.h>

#include <dlfcn.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

enum { GROUP_SIZE = MEMBERS, CHILDREN = 2, TRIES = 3, ITEMS_MAX = 80000, TAG = 1 };
enum { STEPS = 8 /* at most, between two barriers */ };

static struct board *board;
static struct role *role;
static int me;
static char *own_path;
static char group[NAME_BYTES];
static int data[GROUP_SIZE * ITEMS_MAX], result[GROUP_SIZE * ITEMS_MAX];

/* ---- outcomes ---- */

static void take_role(int number)
{
    me = number;
    role = &board->roles[me];
    role->pid = getpid();
}

static void begin(const char *call)
{
    snprintf(role->call, NAME_BYTES, "%.*s", (int)strcspn(call, "("), call);
}

static int end(int status)
{
    if (status < 0 && !role->error) {
        role->error = status;
        memcpy(role->failed, role->call, NAME_BYTES);
    }
    if (status == PvmNoTask || status == PvmHostFail || status == PvmSysErr)
        _exit(0);
    return status;
}

static int give_up_on(int status)
{
    if (status < 0)
        _exit(0);
    return status;
}

#define TRY(call) (begin(#call), end(call))
#define MUST(call) give_up_on(TRY(call))
#define INSIST(call)                                                                               \
    for (int tries = 1; TRY(call) < 0; tries++)                                                    \
    give_up_on(tries < TRIES ? 0 : -1)

static void expect(bool is_right)
{
    if (!is_right) {
        role->is_wrong = 1;
        _exit(0);
    }
}

/* Items tell their step, their maker and their place. */
static int item(int step, int maker, int place)
{
    return step << 22 | maker << 18 | place;
}

static void fill(int step, int count)
{
    for (int i = 0; i < count; i++)
        data[i] = item(step, me, i);
}

static void expect_items(const int *items, int count, int first, int stride)
{
    int differences = 0;
    for (int i = 0; i < count; i++)
        differences |= items[i] ^ (first + i * stride);
    expect(!differences);
}

/* ---- messages ---- */

static int send_step(int peer, int step, int count)
{
    if (step % 3 == 0)
        return pvm_psend(board->tids[peer], step, data, count, PVM_INT);
    int status = pvm_initsend(step % 3 == 1 ? PvmDataDefault : PvmDataInPlace);
    if (status >= 0)
        status = pvm_pkint(data, count, 1);
    return status < 0 ? status : pvm_send(board->tids[peer], step);
}

/* Returns the tag or an error. */
static int receive_any(int peer, int count, bool is_packed)
{
    int tag = 0, status;
    if (!is_packed) {
        status = pvm_precv(board->tids[peer], -1, result, count, PVM_INT, NULL, &tag, NULL);
        return status < 0 ? status : tag;
    }
    status = pvm_recv(board->tids[peer], -1);
    if (status < 0)
        return status;
    pvm_bufinfo(status, NULL, &tag, NULL);
    pvm_upkint(result, count, 1);
    return tag;
}

static void give(int peer, int step, int count)
{
    fill(step % 64, count);
    INSIST(send_step(peer, step, count));
}

/* A send that has returned an error may have arrived all the same. */
static void take(int peer, int step, int count)
{
    int tag = -1;
    do
        INSIST(tag = receive_any(peer, count, step % 3 || step % 2));
    while (tag < step && board->roles[peer].error);
    expect(tag == step);
    expect_items(result, count, item(step % 64, peer, 0), 1);
}

static void round_trip(int step, int count)
{
    if (me == 0)
        give(1, step, count);
    take(1 - me, step, count);
    if (me == 1)
        give(0, step, count);
}

/* It ends with messages that nobody answers, from a member that leaves at once. */
static void talk(int step)
{
    static const int counts[] = {1, 1, 1, 1, 1, 1, 300, 300, 300, 5000, 5000, 5000, ITEMS_MAX};
    for (size_t i = 0; i < sizeof(counts) / sizeof(*counts); i++)
        round_trip(step++, counts[i]);
    for (int i = 0; i < 5; i++)
        (me == 0 ? give : take)(1 - me, step++, i == 1 ? ITEMS_MAX : 1);
}

static void ping(void)
{
    round_trip(0, 1);
}

static void by_daemons(void)
{
    INSIST(pvm_setopt(PvmRoute, PvmDontRoute));
    talk(0);
}

static void near(void)
{
    talk(0);
}

static void direct(void)
{
    enum { TRIPS_TO_OPEN = 36 };
    INSIST(pvm_setopt(PvmRoute, PvmRouteDirect));
    for (int step = 0; step < TRIPS_TO_OPEN; step++)
        round_trip(step, 1);
    talk(TRIPS_TO_OPEN);
}

/* Lets a message in shared memory overtake its fence, which is behind a request in the socket. The
 * daemon of member 2 is stopped meanwhile, so that it finds all three at once. */
static void overtake(void)
{
    enum { TRIPS_TO_SHARE = 20 };
    INSIST(pvm_setopt(PvmRoute, PvmDontRoute));
    for (int step = 0; step < TRIPS_TO_SHARE && me != 1; step++) {
        (me == 2 ? give : take)(2 - me, step, 1);
        (me == 2 ? take : give)(2 - me, step, 1);
    }
    if (me == 1)
        take(2, 0, 1);
    if (me != 2)
        return;
    const pid_t daemon = board->roles[MEMBERS + 1].pid;
    kill(daemon, SIGSTOP);
    pvm_notify(PvmTaskExit, TAG, 1, &board->tids[1]);
    fill(0, 1);
    send_step(1, 0, 1);
    kill(daemon, SIGCONT);
}

/* ---- groups ---- */

static int sum_of_first_items(int step)
{
    return item(step, 0, 0) + item(step, 1, 0) + item(step, 2, 0) + item(step, 3, 0);
}

static void expect_parts(int step, int count, int place)
{
    for (int i = 0; i < GROUP_SIZE; i++)
        expect_items(&result[(size_t)i * (size_t)count], count, item(step, i, place), 1);
}

/* The first comes twice, so that a member which has skipped it could mix two steps. */
static void calls_with_root(int step, int count)
{
    const int root = step == STEPS ? 2 : 0;
    for (int i = 0; i < 2; i++, step++) {
        fill(step, count);
        if (TRY(pvm_reduce(PvmSum, data, count, PVM_INT, TAG, group, root)) >= 0 && me == root)
            expect_items(data, count, sum_of_first_items(step), GROUP_SIZE);
    }
    fill(step, count);
    if (TRY(pvm_gather(result, data, count, PVM_INT, TAG, group, root)) >= 0 && me == root)
        expect_parts(step, count, 0);
    fill(++step, GROUP_SIZE * count);
    if (TRY(pvm_scatter(result, data, count, PVM_INT, TAG, group, root)) >= 0)
        expect_items(result, count, item(step, root, me * count), 1);
}

static void calls_for_all(int step, int count)
{
    const int counts[GROUP_SIZE] = {count, 0, count, 0};
    const int own[GROUP_SIZE] = {counts[me], counts[me], counts[me], counts[me]};
    for (int i = 0; i < 2; i++, step++) {
        fill(step, count);
        if (TRY(pvm_allreduce(PvmSum, data, count, PVM_INT, TAG, group)) >= 0)
            expect_items(data, count, sum_of_first_items(step), GROUP_SIZE);
    }
    fill(step, count);
    if (TRY(pvm_allgather(result, data, count, PVM_INT, TAG, group)) >= 0)
        expect_parts(step, count, 0);
    fill(++step, GROUP_SIZE * count);
    if (TRY(pvm_alltoall(result, data, count, PVM_INT, TAG, group)) >= 0)
        expect_parts(step, count, me * count);
    fill(++step, count);
    if (TRY(pvm_allgatherv(result, counts, data, counts[me], PVM_INT, TAG, group)) >= 0)
        expect_items(result + count, count, item(step, 2, 0), 1);
    fill(++step, GROUP_SIZE * count);
    if (TRY(pvm_alltoallv(result, counts, data, own, PVM_INT, TAG, group)) >= 0)
        expect_items(result + count, count, item(step, 2, me * count), 1);
}

static void broadcast(int step)
{
    if (me != 0) {
        take(0, step, 1);
        return;
    }
    fill(step, 1);
    MUST(pvm_initsend(PvmDataDefault));
    MUST(pvm_pkint(data, 1, 1));
    MUST(pvm_bcast(group, step));
}

static void rounds(void (*calls)(int step, int count))
{
    static const int counts[] = {1, 1, 17000};
    INSIST(pvm_setopt(PvmRoute, PvmDontRoute));
    for (int i = 0; i < 3; i++) {
        MUST(pvm_barrier(group, GROUP_SIZE));
        calls(STEPS * i, counts[i]);
    }
    broadcast(3 * STEPS + 1);
    MUST(pvm_barrier(group, GROUP_SIZE));
    MUST(pvm_lvgroup(group));
}

static void with_root(void)
{
    rounds(calls_with_root);
}

static void for_all(void)
{
    rounds(calls_for_all);
}

/* ---- spawned tasks ---- */

static void be_child(void)
{
    int *siblings, parent = 0;
    const char *own = getenv("PVMSOCK"), *first = getenv("FAILING_SOCKET");
    take_role(1 + !(own && first && strcmp(own, first) == 0));
    MUST(parent = pvm_parent());
    int count = MUST(pvm_siblings(&siblings));
    expect(count == 1 || count == CHILDREN);
    expect(siblings[0] == pvm_mytid() || siblings[count - 1] == pvm_mytid());
    MUST(pvm_recvinfo(group, 0, PvmMboxDefault));
    MUST(pvm_upkint(result, 1, 1));
    expect(result[0] == parent);
    MUST(pvm_psend(parent, TAG, &count, 1, PVM_INT));
}

static void spawner(void)
{
    struct pvmhostinfo *hosts;
    struct pvmtaskinfo *tasks;
    int tids[CHILDREN], count = 0;
    INSIST(pvm_config(&count, NULL, &hosts));
    expect(count == 2);
    MUST(pvm_initsend(PvmDataDefault));
    MUST(pvm_pkint(&board->tids[0], 1, 1));
    MUST(pvm_putinfo(group, pvm_getsbuf(), PvmMboxDefault));
    MUST(pvm_export("FAILING_SOCKET"));
    const int started = MUST(pvm_spawn(own_path, (char *[]){group, NULL}, 0, NULL, CHILDREN, tids));
    if (started < CHILDREN)
        end(tids[started]);
    MUST(pvm_notify(PvmTaskExit, TAG + 1, started, tids));
    INSIST(pvm_tasks(0, &count, &tasks));
    expect(count > 0);
    for (int i = 0; i < started; i++) {
        INSIST(pvm_precv(tids[i], TAG, &count, 1, PVM_INT, NULL, NULL, NULL));
        expect(count == started);
    }
    for (int i = 0; i < started; i++)
        INSIST(pvm_recv(-1, TAG + 1));
}

/* ---- scenes ---- */

static const struct scene {
    const char *name;
    void (*play)(void);
    const char *hosts; /* of each member */
    bool is_frozen;
} scenes[] = {{"ping", ping, "01", false},          {"near", near, "00", false},
              {"far", by_daemons, "01", false},     {"direct", direct, "01", false},
              {"overtake", overtake, "001", false}, {"spawn", spawner, "0", false},
              {"root", with_root, "0011", false},   {"root-frozen", with_root, "0011", true},
              {"all", for_all, "0011", false},      {"all-frozen", for_all, "0011", true}};

static void leave(void)
{
    MUST(pvm_exit());
    role->is_done = 1;
    _exit(0);
}

/* It closes |ready| when it has its tid and instance, and begins at the end of |go|. */
static void be_member(const struct scene *scene, int ready, int go)
{
    int tid = 0;
    INSIST(tid = pvm_mytid());
    if (strlen(scene->hosts) == GROUP_SIZE)
        expect(MUST(pvm_joingroup(group)) == me);
    board->tids[me] = tid;
    close(ready);
    if (read(go, &tid, 1) == 0 && board->tids[strlen(scene->hosts) - 1]) {
        if (scene->is_frozen)
            MUST(pvm_freezegroup(group, GROUP_SIZE));
        scene->play();
    }
    leave();
}

static void play(const struct scene *scene, char **sockets)
{
    pid_t pids[GROUP_SIZE];
    int go[2], ready[2], count = 0, status;
    if (pipe(go) < 0)
        abort();
    for (; scene->hosts[count] && (count == 0 || board->tids[count - 1]); count++) {
        setenv("PVMSOCK", sockets[scene->hosts[count] - '0'], 1);
        if (pipe(ready) < 0 || (pids[count] = fork()) < 0)
            abort();
        if (pids[count] == 0) {
            close(go[1]);
            take_role(count);
            be_member(scene, ready[1], go[0]);
        }
        close(ready[1]);
        if (read(ready[0], &status, 1) != 0)
            abort();
        close(ready[0]);
    }
    close(go[0]);
    close(go[1]);
    for (int i = 0; i < count; i++) {
        waitpid(pids[i], &status, 0);
        printf("%d ", status);
    }
    printf("\n");
    fflush(stdout);
}

int main(int argc, char **argv)
{
    char line[NAME_BYTES];
    board = board_map();
    own_path = argv[0];
    if (argc == 2) {
        snprintf(group, sizeof(group), "%d", board->run);
        if (strcmp(group, argv[1]) != 0) /* its parent has given up */
            return 0;
        be_child();
        leave();
    }
    setenv("FAILING_SOCKET", argv[1], 1);
    /* Its start is most of what a member with a direct route costs. */
    void *(*fetch)(void *, const char *, const char *);
    *(void **)&fetch = dlsym(dlopen("libcrypto.so.3", RTLD_NOW), "EVP_CIPHER_fetch");
    if (fetch)
        fetch(NULL, "AES-256-GCM", NULL);
    while (scanf("%23s", line) == 1) {
        snprintf(group, sizeof(group), "%d", board->run);
        for (size_t i = 0; i < sizeof(scenes) / sizeof(*scenes); i++) {
            if (strcmp(line, scenes[i].name) == 0)
                play(&scenes[i], argv + 1);
        }
    }
    return 0;
}
