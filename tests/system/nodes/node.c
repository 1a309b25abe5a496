/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tasks of a multiprocessor for mppbed.py. Without arguments a task that a test leads by lines on
 * stdin, one answer each; as "worker" it does what messages of others say; as "tell" it only says
 * who it is.
 *
 *     spawn COUNT [front|host NAME|arch NAME]  tids and error codes
 *     who TID             its tid, parent, node, PVM_ARCH, PVM_FABRIC, program, host name
 *     ring TID...         a number goes round by the siblings, each adds 1
 *     mcast SIZE TID...   so many bytes to all; how many came whole
 *     meet TID...         all join a group and pass a barrier there; their instances
 *     pong TID TID N SIZE microseconds of one way between two workers
 *     flood TID TID N     each sends the other N messages before it receives any; in order?
 *     post TID... TO N SIZE PAUSE  each sends TO N messages while that one sleeps PAUSE ms:
 *                         how long sending took and the first receive, us; were all whole?
 *                         TO sleeps on while $PVM_TMP/hold exists; when they are done, a sender
 *                         removes $PVM_TMP/sending and TO removes $PVM_TMP/taking
 *     watch TID, ended    asks for a notice; waits for one
 *     leave TID, kill TID, self, conf
 */
#include <pvm3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

enum { ORDER = 1, ANSWER, ENDED, BETWEEN }; /* tags */
/* The first thing in an ORDER. */
enum { WHO, RING, MCAST, MEET, PONG, FLOOD, SEND, TAKE, LEAVE, ORDERS };
enum { TIDS_MAX = 4096 };

static int tids[TIDS_MAX];
static char self_path[2048];

static double now_us(void)
{
    struct timeval now;
    gettimeofday(&now, NULL);
    return (double)now.tv_sec * 1e6 + (double)now.tv_usec;
}

static const char *variable(const char *name)
{
    const char *value = getenv(name);
    return value && *value ? value : "-";
}

static void begin_order(int order)
{
    pvm_initsend(PvmDataDefault);
    pvm_pkint(&order, 1, 1);
}

/* ---- workers ---- */

static void answer_int(int to, int value)
{
    pvm_initsend(PvmDataDefault);
    pvm_pkint(&value, 1, 1);
    pvm_send(to, ANSWER);
}

static void say_who(int to)
{
    char words[4096], host[256] = "";
    gethostname(host, sizeof(host) - 1);
    snprintf(words, sizeof(words),
             "t%x parent t%x node %s arch %s fabric %s limit %s passthru %s shared %s "
             "program %s host %s",
             (unsigned)pvm_mytid(), (unsigned)pvm_parent(), variable("PVM_NODE"),
             variable("PVM_ARCH"), variable("PVM_FABRIC"), variable("FI_OFI_RXM_EAGER_LIMIT"),
             variable("FI_OFI_RXM_ENABLE_PASSTHRU"), variable("FI_OFI_RXM_USE_SRX"), self_path,
             host);
    pvm_initsend(PvmDataDefault);
    pvm_pkstr(words);
    pvm_send(to, ANSWER);
}

/* The last of the siblings tells the one who began. */
static void pass_on(int from)
{
    int *siblings, value, leader;
    (void)from;
    const int count = pvm_siblings(&siblings);
    pvm_upkint(&leader, 1, 1);
    pvm_upkint(&value, 1, 1);
    value++;
    for (int i = 0; i < count; i++) {
        if (siblings[i] != pvm_mytid())
            continue;
        if (i + 1 == count) {
            answer_int(leader, value);
            return;
        }
        begin_order(RING);
        pvm_pkint(&leader, 1, 1);
        pvm_pkint(&value, 1, 1);
        pvm_send(siblings[i + 1], ORDER);
        return;
    }
    answer_int(leader, -1);
}

static void check_bytes(int from)
{
    int size, good = 1;
    pvm_upkint(&size, 1, 1);
    char *bytes = malloc((size_t)size + 1);
    pvm_upkbyte(bytes, size, 1);
    for (int i = 0; i < size; i++)
        good = good && bytes[i] == (char)(i % 251);
    free(bytes);
    answer_int(from, good);
}

static void meet(int from)
{
    int count;
    char group[] = "nodes";
    pvm_upkint(&count, 1, 1);
    const int instance = pvm_joingroup(group);
    pvm_barrier(group, count);
    pvm_lvgroup(group);
    answer_int(from, instance);
}

/* One of the two begins, and tells how long one way took. */
static void pong(int from)
{
    int other, rounds, size, begins;
    pvm_upkint(&other, 1, 1);
    pvm_upkint(&rounds, 1, 1);
    pvm_upkint(&size, 1, 1);
    pvm_upkint(&begins, 1, 1);
    char *bytes = calloc(1, (size_t)size + 1);
    const double start_us = now_us();
    for (int i = 0; i < rounds; i++) {
        if (begins)
            pvm_psend(other, BETWEEN, bytes, size, PVM_BYTE);
        pvm_precv(other, BETWEEN, bytes, size, PVM_BYTE, NULL, NULL, NULL);
        if (!begins)
            pvm_psend(other, BETWEEN, bytes, size, PVM_BYTE);
    }
    free(bytes);
    if (begins)
        answer_int(from, (int)((now_us() - start_us) * 1000 / rounds / 2));
}

static void flood(int from)
{
    int other, count, in_order = 1;
    pvm_upkint(&other, 1, 1);
    pvm_upkint(&count, 1, 1);
    for (int i = 0; i < count; i++) {
        pvm_initsend(PvmDataRaw);
        pvm_pkint(&i, 1, 1);
        pvm_send(other, BETWEEN);
    }
    for (int i = 0; i < count; i++) {
        int value;
        pvm_recv(other, BETWEEN);
        pvm_upkint(&value, 1, 1);
        in_order = in_order && value == i;
    }
    answer_int(from, in_order);
}

static const char *file_of_test(const char *name)
{
    static char path[4096];
    snprintf(path, sizeof path, "%s/%s", variable("PVM_TMP"), name);
    return path;
}

/* All bytes are the sender's mark, so that a mixture is seen. */
static void send_many(int from)
{
    int what[3]; /* to whom, how many, how large */
    pvm_upkint(what, 3, 1);
    char *bytes = malloc((size_t)what[2]);
    memset(bytes, pvm_mytid() & 0x7f, (size_t)what[2]);
    const double start_us = now_us();
    for (int i = 0; i < what[1]; i++) {
        pvm_initsend(PvmDataRaw);
        pvm_pkbyte(bytes, what[2], 1);
        pvm_send(what[0], BETWEEN);
    }
    const int took_us = (int)(now_us() - start_us);
    free(bytes);
    unlink(file_of_test("sending"));
    answer_int(from, took_us);
}

static int is_whole(const char *bytes, int size, int sender)
{
    int good = 1;
    for (int i = 0; i < size; i++)
        good = good && bytes[i] == (char)(sender & 0x7f);
    return good;
}

static void take_many(int from)
{
    int what[3], first_us = -1, good = 1; /* after how many ms, how many, how large */
    pvm_upkint(what, 3, 1);
    char *bytes = malloc((size_t)what[2]);
    usleep((useconds_t)what[0] * 1000);
    while (access(file_of_test("hold"), F_OK) == 0)
        usleep(5000);
    for (int i = 0; i < what[1]; i++) {
        int sender;
        const double start_us = now_us();
        const int buffer = pvm_recv(-1, BETWEEN);
        first_us = i ? first_us : (int)(now_us() - start_us);
        pvm_bufinfo(buffer, NULL, NULL, &sender);
        pvm_upkbyte(bytes, what[2], 1);
        good = good && is_whole(bytes, what[2], sender);
    }
    free(bytes);
    unlink(file_of_test("taking"));
    answer_int(from, good ? first_us : -1);
}

static int work(void)
{
    static void (*const works[ORDERS])(int from) = {
        [WHO] = say_who, [RING] = pass_on, [MCAST] = check_bytes, [MEET] = meet,
        [PONG] = pong,   [FLOOD] = flood,  [SEND] = send_many,    [TAKE] = take_many};
    for (;;) {
        int from, order;
        const int buffer = pvm_recv(-1, ORDER);
        if (buffer < 0)
            return 1;
        pvm_bufinfo(buffer, NULL, NULL, &from);
        pvm_upkint(&order, 1, 1);
        if (order == LEAVE)
            return pvm_exit() < 0;
        works[order](from);
    }
}

/* ---- the leader ---- */

static int take_int(void)
{
    int value = -1;
    if (pvm_recv(-1, ANSWER) >= 0)
        pvm_upkint(&value, 1, 1);
    return value;
}

static int read_tids(char *words)
{
    int count = 0;
    char *rest = NULL;
    for (char *word = strtok_r(words, " \n", &rest); word && count < TIDS_MAX;
         word = strtok_r(NULL, " \n", &rest))
        tids[count++] = (int)strtoul(word + (*word == 't'), NULL, 16);
    return count;
}

static void lead_spawn(char *words)
{
    char how[32] = "", where[256] = "", argument[] = "worker";
    char *arguments[] = {argument, NULL};
    int count = 1;
    sscanf(words, "%d %31s %255s", &count, how, where);
    const int flags = strcmp(how, "front") == 0  ? PvmMppFront
                      : strcmp(how, "host") == 0 ? PvmTaskHost
                      : strcmp(how, "arch") == 0 ? PvmTaskArch
                                                 : PvmTaskDefault;
    char file[] = "node";
    const int started = pvm_spawn(file, arguments, flags, where, count, tids);
    printf("%d", started);
    for (int i = 0; i < count; i++)
        printf(tids[i] < 0 ? " %d" : " t%x", tids[i]);
    printf("\n");
}

static void lead_who(char *words)
{
    char answer[4096] = "";
    read_tids(words);
    begin_order(WHO);
    pvm_send(tids[0], ORDER);
    pvm_recv(tids[0], ANSWER);
    pvm_upkstr(answer);
    printf("%s\n", answer);
}

static void lead_ring(char *words)
{
    int self = pvm_mytid(), value = 0;
    read_tids(words);
    begin_order(RING);
    pvm_pkint(&self, 1, 1);
    pvm_pkint(&value, 1, 1);
    pvm_send(tids[0], ORDER);
    printf("%d\n", take_int());
}

static void lead_mcast(char *words)
{
    int size = (int)strtol(words, &words, 10), good = 0;
    const int count = read_tids(words);
    char *bytes = malloc((size_t)size + 1);
    for (int i = 0; i < size; i++)
        bytes[i] = (char)(i % 251);
    begin_order(MCAST);
    pvm_pkint(&size, 1, 1);
    pvm_pkbyte(bytes, size, 1);
    pvm_mcast(tids, count, ORDER);
    free(bytes);
    for (int i = 0; i < count; i++)
        good += take_int() == 1;
    printf("%d\n", good);
}

static void lead_meet(char *words)
{
    int count = read_tids(words);
    begin_order(MEET);
    pvm_pkint(&count, 1, 1);
    pvm_mcast(tids, count, ORDER);
    unsigned seen = 0;
    for (int i = 0; i < count; i++)
        seen |= 1u << (take_int() & 31);
    printf("%x\n", seen);
}

static void lead_pong(char *words)
{
    int numbers[2] = {0};
    const int count = read_tids(words);
    for (int i = 2; i < count && i < 4; i++)
        numbers[i - 2] = tids[i];
    for (int i = 1; i >= 0; i--) {
        int begins = i == 0;
        begin_order(PONG);
        pvm_pkint(&tids[!i], 1, 1);
        pvm_pkint(numbers, 2, 1);
        pvm_pkint(&begins, 1, 1);
        pvm_send(tids[i], ORDER);
    }
    printf("%.3f\n", take_int() / 1000.0);
}

static void lead_flood(char *words)
{
    read_tids(words);
    int count = tids[2];
    for (int i = 0; i < 2; i++) {
        begin_order(FLOOD);
        pvm_pkint(&tids[!i], 1, 1);
        pvm_pkint(&count, 1, 1);
        pvm_send(tids[i], ORDER);
    }
    const int both = take_int() + take_int();
    printf("%d\n", both);
}

static int take_from(int tid)
{
    int value = -1;
    if (pvm_recv(tid, ANSWER) >= 0)
        pvm_upkint(&value, 1, 1);
    return value;
}

static void lead_post(char *words)
{
    const int count = read_tids(words), senders = count - 4;
    const int to = tids[senders], messages = tids[count - 3], size = tids[count - 2];
    int take[3] = {tids[count - 1], messages * senders, size}, send[3] = {to, messages, size};
    int sent_us = 0;
    begin_order(TAKE);
    pvm_pkint(take, 3, 1);
    pvm_send(to, ORDER);
    begin_order(SEND);
    pvm_pkint(send, 3, 1);
    pvm_mcast(tids, senders, ORDER);
    for (int i = 0; i < senders; i++)
        sent_us += take_from(tids[i]) / senders;
    const int first_us = take_from(to);
    printf("%d %d %s\n", sent_us, first_us, first_us < 0 ? "torn" : "whole");
}

static void lead_watch(char *words)
{
    read_tids(words);
    printf("%d\n", pvm_notify(PvmTaskExit, ENDED, 1, tids));
}

static void lead_ended(char *words)
{
    int tid = 0;
    (void)words;
    pvm_recv(-1, ENDED);
    pvm_upkint(&tid, 1, 1);
    printf("t%x\n", (unsigned)tid);
}

static void lead_leave(char *words)
{
    const int count = read_tids(words);
    begin_order(LEAVE);
    for (int i = 0; i < count; i++)
        pvm_send(tids[i], ORDER);
    printf("%d\n", count);
}

static void lead_kill(char *words)
{
    read_tids(words);
    printf("%d\n", pvm_kill(tids[0]));
}

static void lead_self(char *words)
{
    (void)words;
    printf("t%x\n", (unsigned)pvm_mytid());
}

static void lead_conf(char *words)
{
    int hosts;
    struct pvmhostinfo *infos;
    (void)words;
    pvm_config(&hosts, NULL, &infos);
    printf("%d", hosts);
    for (int i = 0; i < hosts; i++)
        printf(" %s %s", infos[i].hi_name, infos[i].hi_arch);
    printf("\n");
}

static const struct {
    const char *name;
    void (*lead)(char *words);
} orders[] = {
    {"spawn", lead_spawn}, {"who", lead_who},     {"ring", lead_ring},   {"mcast", lead_mcast},
    {"meet", lead_meet},   {"pong", lead_pong},   {"flood", lead_flood}, {"post", lead_post},
    {"watch", lead_watch}, {"ended", lead_ended}, {"leave", lead_leave}, {"kill", lead_kill},
    {"self", lead_self},   {"conf", lead_conf},
};

static int lead(void)
{
    char line[65536];
    while (fgets(line, sizeof(line), stdin)) {
        for (size_t i = 0; i < sizeof(orders) / sizeof(*orders); i++) {
            const size_t length = strlen(orders[i].name);
            if (strncmp(line, orders[i].name, length) == 0)
                orders[i].lead(line + length);
        }
        fflush(stdout);
    }
    return pvm_exit() < 0;
}

int main(int argc, char **argv)
{
    snprintf(self_path, sizeof(self_path), "%s", argv[0]);
    if (pvm_mytid() < 0)
        return 1;
    if (argc > 1)
        printf("on node %s\n", variable("PVM_NODE"));
    fflush(stdout);
    if (argc > 1 && strcmp(argv[1], "tell") == 0)
        return pvm_exit() < 0;
    return argc > 1 ? work() : lead();
}
