/* SPDX-License-Identifier: BSD-3-Clause */
/* Plays a program of order.py: `order SCRIPT`. It spawns the tasks, each of which does its own
 * steps at its own pace. Then it prints a line for each task, with the numbers of the steps that
 * sent what the task received, or WRONG_BODY or NOT_FOUND.
 *
 * A script has the numbers of tasks and steps, each task's host and manner, and the steps. Flags
 * are semaphores in a file beside it, so a task that waits for one makes no PVM call. */
#include <fcntl.h>
#include <semaphore.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <pvm3.h>

enum { TASKS_MAX = 128, MCAST_TASKS = 31, PAUSE_US = 200 };
enum { TAG_TIDS = 100, TAG_LOG, TAG_UNUSED, TAG_REPORT, TAG_NOISE };
enum { WRONG_BODY = -1, NOT_FOUND = -2 };
enum kind {
    SEND,
    PSEND,
    MCAST,
    RECV,
    TRECV,
    NRECV,
    PROBE,
    POLL_ONCE,
    TAKEN,  /* stands for a result that the next FINISH takes */
    FINISH, /* takes the results whose tag is its amount, until its own message comes */
    PRECV,
    BARRIER,
    ASK,
    SLEEP,
    POST,
    WAIT,
    MEET,
    LOOK,
    LINK,
    STAND,
    HANDLE /* the next FINISH takes the results by a handler, and not by polls */
};
/* The tag of POST, WAIT and MEET. Their amount is the task that waits. */
enum way {
    FLAG,
    NOTHING,
    BY_BARRIER,
    BY_LATE_BARRIER,
    BY_REDUCE,
    BY_JOIN,
    BY_LEAVE,
    BY_BOX,
    BY_EXIT,
    CUE /* a flag that orders no messages */
};
enum { WORKERS = 2, EARLY_BARRIERS = 100 };
enum manner {
    NO_MEMORY_SHARED = 1,
    DONT_ROUTE = 2,
    HANDLER = 4,
    MATCHER = 8,
    IN_GROUP = 16,
    ENDS_EARLY = 32
};

struct step {
    int task;
    int kind;
    int peer; /* a task or -1; a bit for each receiver of MCAST; the flag of POST and WAIT */
    int tag;
    int amount; /* bytes, or microseconds of SLEEP */
};

static int task_count, step_count, hosts[TASKS_MAX], manners[TASKS_MAX], tids[TASKS_MAX];
static struct step *steps;
static sem_t *flags; /* one for each step */
static int body_bytes_max;
static int *body;
static char group[32];
static int *received, received_count;
static int result_handler = -1;

static int check(int status)
{
    if (status < 0)
        exit(1);
    return status;
}

static int read_number(FILE *file)
{
    char word[16];
    check(fscanf(file, "%15s", word) - 1);
    return (int)strtol(word, NULL, 10);
}

static void read_script(const char *path)
{
    FILE *file = fopen(path, "r");
    check(file ? 0 : -1);
    task_count = read_number(file);
    step_count = read_number(file);
    for (int i = 0; i < task_count; i++) {
        hosts[i] = read_number(file);
        manners[i] = read_number(file);
    }
    /* NOLINTNEXTLINE(*TaintedAlloc): the test has written the script itself */
    steps = calloc((size_t)step_count, sizeof(*steps));
    check(steps ? 0 : -1);
    for (struct step *step = steps; step < steps + step_count; step++) {
        step->task = read_number(file);
        step->kind = read_number(file);
        step->peer = read_number(file);
        step->tag = read_number(file);
        step->amount = read_number(file);
        if (step->kind <= MCAST && step->amount > body_bytes_max)
            body_bytes_max = step->amount;
    }
    fclose(file);
}

static void map_flags(const char *script)
{
    char path[4096];
    const size_t bytes = (size_t)step_count * sizeof(*flags);
    snprintf(path, sizeof(path), "%s.flags", script);
    const int fd = check(open(path, O_RDWR | O_CREAT, 0600));
    check(ftruncate(fd, (off_t)bytes));
    flags = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    check(flags == MAP_FAILED ? -1 : close(fd));
}

/* ---- a task ---- */

static int list_receivers(const struct step *step, int *receivers)
{
    int count = 0;
    for (int i = 0; i < MCAST_TASKS; i++)
        if (step->peer >> i & 1)
            receivers[count++] = tids[i];
    return count;
}

/* A body has the number of its step in the first and the last word. */
static void send_message(int number)
{
    const struct step *step = &steps[number];
    int receivers[TASKS_MAX];
    body[0] = body[step->amount / (int)sizeof(int) - 1] = number;
    if (step->kind == PSEND) {
        check(pvm_psend(tids[step->peer], step->tag, body, step->amount, PVM_BYTE));
        return;
    }
    check(pvm_initsend(PvmDataRaw));
    check(pvm_pkbyte((char *)body, step->amount, 1));
    check(step->kind == MCAST ? pvm_mcast(receivers, list_receivers(step, receivers), step->tag)
                              : pvm_send(tids[step->peer], step->tag));
}

static int await_buffer(enum kind kind, int tid, int tag)
{
    for (;; usleep(PAUSE_US)) {
        int mid;
        if (kind == RECV)
            mid = pvm_recv(tid, tag);
        else if (kind == TRECV)
            mid = pvm_trecv(tid, tag, &(struct timeval){.tv_sec = 1});
        else
            mid = kind == NRECV ? pvm_nrecv(tid, tag) : pvm_probe(tid, tag);
        if (check(mid) > 0 && kind != PROBE)
            return mid;
        if (mid > 0) {
            check(pvm_bufinfo(mid, NULL, &tag, &tid));
            kind = RECV;
        }
    }
}

static int poll_once(int tid, int tag)
{
    static unsigned polls;
    return check(polls++ % 2 ? pvm_nrecv(tid, tag) : pvm_trecv(tid, tag, &(struct timeval){0}));
}

/* These three return the number of the step that has sent the message, or what is wrong. */
static int judge_body(int source, int tag, int bytes)
{
    const int number = body[0];
    const bool is_whole = number >= 0 && number < step_count && steps[number].amount == bytes &&
                          body[bytes / (int)sizeof(int) - 1] == number;
    if (!is_whole || steps[number].tag != tag || tids[steps[number].task] != source)
        return WRONG_BODY;
    return number;
}

static int read_buffer(int mid)
{
    int bytes = 0;
    int tag = 0;
    int source = 0;
    check(pvm_bufinfo(mid, &bytes, &tag, &source));
    check(bytes <= body_bytes_max ? pvm_upkbyte((char *)body, bytes, 1) : -1);
    return judge_body(source, tag, bytes);
}

static int receive_message(const struct step *step)
{
    const int tid = step->peer < 0 ? -1 : tids[step->peer];
    if (step->kind == PRECV) {
        int bytes = 0;
        int tag = 0;
        int source = 0;
        check(pvm_precv(tid, step->tag, body, body_bytes_max, PVM_BYTE, &source, &tag, &bytes));
        return judge_body(source, tag, bytes);
    }
    const int mid = step->kind == POLL_ONCE ? poll_once(tid, step->tag)
                                            : await_buffer(step->kind, tid, step->tag);
    return mid == 0 ? NOT_FOUND : read_buffer(mid);
}

static int take_buffer(int mid)
{
    received[received_count++] = read_buffer(mid);
    return 0;
}

static void await_finish(const struct step *step)
{
    int mid = 0;
    if (result_handler >= 0) {
        mid = check(pvm_recv(tids[step->peer], step->tag));
        check(pvm_delmhf(result_handler));
        result_handler = -1;
    }
    while (mid == 0) {
        while ((mid = check(pvm_nrecv(-1, step->amount))) > 0)
            take_buffer(mid);
        usleep(PAUSE_US);
        mid = check(pvm_nrecv(tids[step->peer], step->tag));
    }
    take_buffer(mid);
}

/* Each way has a group, or a class of mailboxes. */
static char *name_of(enum way way)
{
    static char name[64];
    snprintf(name, sizeof(name), "%s.%d", group, way);
    return name;
}

static int members_of(enum way way)
{
    return WORKERS + (way == BY_LATE_BARRIER ? 2 : 1);
}

static void meet(enum way way)
{
    check(pvm_joingroup(name_of(way)));
    for (int i = 0; i < (way == BY_LATE_BARRIER ? EARLY_BARRIERS : 1); i++)
        check(pvm_barrier(name_of(way), members_of(way)));
    if (way == BY_REDUCE)
        check(pvm_freezegroup(name_of(way), members_of(way)));
}

static void post(const struct step *step)
{
    char *name = name_of(step->tag);
    int item = 1;
    if (step->tag == FLAG || step->tag == CUE)
        check(sem_post(&flags[step->peer]));
    else if (step->tag == BY_BARRIER || step->tag == BY_LATE_BARRIER)
        check(pvm_barrier(name, members_of(step->tag)));
    else if (step->tag == BY_REDUCE)
        check(pvm_reduce(PvmSum, &item, 1, PVM_INT, TAG_REPORT, name,
                         check(pvm_getinst(name, tids[step->amount]))));
    else if (step->tag == BY_JOIN)
        check(pvm_joingroup(name));
    else if (step->tag == BY_LEAVE)
        check(pvm_lvgroup(name));
    else if (step->tag == BY_BOX)
        check(pvm_putinfo(name, check(pvm_initsend(PvmDataDefault)), PvmMboxMultiInstance));
}

static bool have_all_posted(enum way way)
{
    if (way == BY_BOX)
        return pvm_recvinfo(name_of(way), WORKERS - 1, PvmMboxDefault) >= 0;
    return pvm_gsize(name_of(way)) == (way == BY_JOIN ? WORKERS : 1);
}

static void await_post(const struct step *step)
{
    if (step->tag == FLAG || step->tag == CUE) {
        check(sem_wait(&flags[step->peer]));
    } else if (step->tag == BY_EXIT) {
        check(pvm_notify(PvmTaskExit, TAG_REPORT, 1, &tids[steps[step->peer].task]));
        check(pvm_recv(-1, TAG_REPORT));
    } else if (step->tag >= BY_JOIN) {
        while (!have_all_posted(step->tag))
            usleep(PAUSE_US);
    } else {
        post(step);
    }
}

/* These calls take nothing, but must return. */
static void look_for(int tag)
{
    check(pvm_probe(-1, tag));
    check(-pvm_nrecv(-1, TAG_REPORT));
    check(-pvm_trecv(-1, TAG_REPORT, &(struct timeval){.tv_usec = PAUSE_US}));
}

/* For a task on the switch of tests/lib/netbed.py. */
static void set_link(int host, bool is_up)
{
    char cable[16];
    int status;
    snprintf(cable, sizeof(cable), "v-h%d", host);
    if (check(fork()) == 0)
        _exit(execlp("ip", "ip", "link", "set", cable, is_up ? "master" : "nomaster",
                     is_up ? "br0" : NULL, NULL));
    check(wait(&status));
    check(-status);
}

static sem_t *volatile standing_flags;

static void stand_still(int number)
{
    (void)number;
    sem_post(&standing_flags[0]);
    sem_wait(&standing_flags[1]);
    standing_flags = NULL;
}

/* Multicasts until a timer stops the task, most likely within a call, as a debugger would. It then
 * posts the flag of its step, and waits for the next. */
static void stand_in_multicast(int number)
{
    enum { NOISE_MAX = 200 };
    const struct step *step = &steps[number];
    const struct sigaction action = {.sa_handler = stand_still, .sa_flags = SA_RESTART};
    const int context = pvm_setcontext(check(pvm_newcontext()));
    int receivers[TASKS_MAX];
    const int count = list_receivers(step, receivers);
    standing_flags = &flags[number];
    check(pvm_initsend(PvmDataRaw));
    check(sigaction(SIGALRM, &action, NULL));
    check(setitimer(ITIMER_REAL, &(struct itimerval){.it_value.tv_usec = step->amount}, NULL));
    for (int i = 0; standing_flags; i++)
        if (i < NOISE_MAX)
            check(pvm_mcast(receivers, count, TAG_NOISE));
    pvm_setcontext(context);
}

static int ignore_message(int mid)
{
    return mid;
}

static int match_as_usual(int mid, int tid, int tag)
{
    struct pvmminfo info;
    check(pvm_getminfo(mid, &info));
    return (tid == -1 || tid == info.src) && (tag == -1 || tag == info.tag) &&
           info.ctx == pvm_getcontext();
}

static void enrol(int manner)
{
    if (manner & NO_MEMORY_SHARED)
        setenv("PVM_SHM_LIMIT", "0", 1);
    snprintf(group, sizeof(group), "order%x", (unsigned)check(pvm_parent()));
    if (manner & DONT_ROUTE)
        check(pvm_setopt(PvmRoute, PvmDontRoute));
    if (manner & IN_GROUP)
        check(pvm_joingroup(group));
    check(pvm_recv(pvm_parent(), TAG_TIDS));
    check(pvm_upkint(tids, task_count, 1));
    if (manner & HANDLER)
        check(pvm_addmhf(-1, TAG_UNUSED, -1, ignore_message));
    if (manner & MATCHER)
        pvm_recvf(match_as_usual);
}

static void play_task(int task)
{
    /* NOLINTBEGIN(*TaintedAlloc): the test has written the script itself */
    received = calloc((size_t)step_count, sizeof(*received));
    body = calloc(1, (size_t)body_bytes_max);
    /* NOLINTEND(*TaintedAlloc) */
    check(received && body ? 0 : -1);
    enrol(manners[task]);
    for (int i = 0; i < step_count; i++) {
        const struct step *step = &steps[i];
        if (step->task != task || step->kind == TAKEN)
            continue;
        if (step->kind <= MCAST)
            send_message(i);
        else if (step->kind == FINISH)
            await_finish(step);
        else if (step->kind == HANDLE)
            result_handler = check(pvm_addmhf(-1, step->tag, pvm_getcontext(), take_buffer));
        else if (step->kind <= PRECV)
            received[received_count++] = receive_message(step);
        else if (step->kind == BARRIER)
            check(pvm_barrier(group, task_count));
        else if (step->kind == ASK)
            check(pvm_pstat(pvm_parent()));
        else if (step->kind == SLEEP)
            usleep((useconds_t)step->amount);
        else if (step->kind == POST)
            post(step);
        else if (step->kind == WAIT)
            await_post(step);
        else if (step->kind == LOOK)
            look_for(step->tag);
        else if (step->kind == LINK)
            set_link(step->peer, step->amount);
        else if (step->kind == STAND)
            stand_in_multicast(i);
        else
            meet(step->tag);
    }
    check(pvm_psend(pvm_parent(), TAG_LOG, received, received_count, PVM_INT));
    if (!(manners[task] & ENDS_EARLY))
        check(pvm_recv(pvm_parent(), TAG_LOG)); /* nobody leaves the group during a barrier */
}

/* ---- the parent ---- */

static void spawn_tasks(char *program, char *script)
{
    struct pvmhostinfo *table;
    int host_count;
    int kinds;
    check(pvm_config(&host_count, &kinds, &table));
    for (int i = 0; i < step_count; i++)
        check(sem_init(&flags[i], 1, 0));
    for (int i = 0; i < task_count; i++) {
        char index[16];
        char *words[] = {script, index, NULL};
        char *host = table[hosts[i] % host_count].hi_name;
        snprintf(index, sizeof(index), "%d", i);
        check(pvm_spawn(program, words, PvmTaskHost, host, 1, &tids[i]) - 1);
    }
    check(pvm_initsend(PvmDataDefault));
    check(pvm_pkint(tids, task_count, 1));
    check(pvm_mcast(tids, task_count, TAG_TIDS));
}

static void print_logs(void)
{
    for (int i = 0; i < task_count; i++) {
        int bytes = 0;
        check(pvm_bufinfo(check(pvm_recv(tids[i], TAG_LOG)), &bytes, NULL, NULL));
        for (int number; bytes > 0; bytes -= (int)sizeof(number)) {
            check(pvm_upkint(&number, 1, 1));
            printf(" %d", number);
        }
        printf("\n");
    }
    check(pvm_initsend(PvmDataDefault));
    check(pvm_mcast(tids, task_count, TAG_LOG));
}

int main(int argc, char **argv)
{
    check(argc - 2);
    read_script(argv[1]);
    map_flags(argv[1]);
    if (argc > 2) {
        play_task((int)strtol(argv[2], NULL, 10));
    } else {
        spawn_tasks(argv[0], argv[1]);
        print_logs();
    }
    return pvm_exit();
}
