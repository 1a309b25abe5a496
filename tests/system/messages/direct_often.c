/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Counts the routes and the packets of tasks that exchange short messages and set no option.
 *
 *   direct_often CASE HOST...
 *
 * The program starts itself on the hosts, and prints "name number" lines for test_direct.py to
 * judge.
 */
#include <pvm3.h>

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/time.h>
#ifdef __linux__
#include <linux/tcp.h>
#endif

enum { TAG_DATA = 1, TAG_TIDS, TAG_FIGURE, TAG_END };
enum { TASKS = 4, WINDOWS = 30, STEPS = 48, WORKERS = 24, DESCRIPTORS = 80, NONE = 9999 };

static int tids[WORKERS], rank;
static long sent;

static void put(int tid, int tag, int number)
{
    pvm_initsend(PvmDataDefault);
    pvm_pkint(&number, 1, 1);
    if (pvm_send(tid, tag) < 0)
        exit(1);
    sent++;
}

static int get(int tid, int tag)
{
    int number;
    if (pvm_recv(tid, tag) < 0 || pvm_upkint(&number, 1, 1) < 0)
        exit(1);
    return number;
}

struct census {
    long connections, packets, data_packets; /* the packets that they have sent */
};

static struct census census(void)
{
    struct census found = {0};
    for (int fd = 0; fd < DESCRIPTORS; fd++) {
        struct sockaddr_storage name;
        socklen_t length = sizeof(name);
        if (getpeername(fd, (struct sockaddr *)&name, &length) < 0 || name.ss_family == AF_UNIX)
            continue;
        found.connections++;
#ifdef __linux__
        struct tcp_info info = {0};
        length = sizeof(info);
        getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &length);
        found.packets += info.tcpi_segs_out;
        found.data_packets += info.tcpi_data_segs_out;
#endif
    }
    return found;
}

/* ---- packets ---- */

static void expect(int from, int step)
{
    if (get(tids[from % TASKS], TAG_DATA) != step)
        exit(1);
}

static void run_step(const char *pattern, int step)
{
    if (strcmp(pattern, "halo") == 0) {
        put(tids[(rank + 1) % TASKS], TAG_DATA, step);
        put(tids[(rank + TASKS - 1) % TASKS], TAG_DATA, step);
        expect(rank + 1, step);
        expect(rank + TASKS - 1, step);
        return;
    }
    const int is_doubling = strcmp(pattern, "doubling") == 0;
    for (int distance = 1; distance < TASKS; distance *= 2) {
        put(tids[is_doubling ? rank ^ distance : (rank + distance) % TASKS], TAG_DATA, step);
        expect(is_doubling ? rank ^ distance : rank + TASKS - distance, step);
    }
}

/* The packets for 100 messages in the best window in which all went direct. A busy machine adds
 * packets, since TCP acknowledges after a pause. */
static int packets_percent(const char *pattern)
{
    long least = NONE;
    for (int window = 0; window < WINDOWS; window++) {
        const struct census before = census();
        sent = 0;
        for (int step = 0; step < STEPS; step++)
            run_step(pattern, step);
        const struct census after = census();
        const long percent = (after.packets - before.packets) * 100 / sent;
        if (after.data_packets - before.data_packets >= sent && percent < least)
            least = percent;
    }
    return (int)least;
}

static void member(const char *pattern)
{
    pvm_recv(pvm_parent(), TAG_TIDS);
    pvm_upkint(tids, TASKS, 1);
    while (tids[rank] != pvm_mytid())
        rank++;
    put(pvm_parent(), TAG_FIGURE, packets_percent(pattern));
    get(pvm_parent(), TAG_END);
}

static void count_packets(void)
{
    int most = 0;
    pvm_initsend(PvmDataDefault);
    pvm_pkint(tids, TASKS, 1);
    pvm_mcast(tids, TASKS, TAG_TIDS);
    for (int i = 0; i < TASKS; i++) {
        const int percent = get(tids[i], TAG_FIGURE);
        most = percent > most ? percent : most;
    }
    printf("percent %d\n", most);
}

/* ---- routes ---- */

static void worker(const char *name)
{
    int tag, *fds;
    if (strcmp(name, "watching") == 0)
        pvm_getfds(&fds);
    while (pvm_bufinfo(pvm_recv(pvm_parent(), -1), NULL, &tag, NULL) == 0 && tag != TAG_END)
        put(pvm_parent(), TAG_DATA, 0);
}

/* Makes so many round trips with each worker, and waits for at least so many |routes|. */
static long routes_after(int workers, int trips, long routes)
{
    for (int trip = 0; trip < trips; trip++) {
        for (int i = 0; i < workers; i++)
            put(tids[i], TAG_DATA, trip);
        for (int i = 0; i < workers; i++)
            get(tids[i], TAG_DATA);
    }
    while (census().connections < 2 * routes)
        pvm_trecv(-1, TAG_END, &(struct timeval){.tv_usec = 10000});
    return census().connections / 2;
}

static void count_routes(const char *name, int workers)
{
    const int is_crowd = workers > 1, is_watching = strcmp(name, "watching") == 0;
    if (setrlimit(RLIMIT_NOFILE, &(struct rlimit){DESCRIPTORS, DESCRIPTORS}) < 0)
        exit(1);
    printf("first %ld\n", routes_after(workers, 10, 0));
    printf("early %ld\n", routes_after(workers, 50, is_crowd ? DESCRIPTORS / 16 : !is_watching));
    printf("late %ld\n", routes_after(workers, 120, is_crowd ? DESCRIPTORS / 4 : 1));
}

int main(int argc, char **argv)
{
    if (argc < (pvm_parent() > 0 ? 2 : 3))
        return 2;
    const char *name = argv[1];
    const int is_crowd = strcmp(name, "crowd") == 0;
    const int has_workers = is_crowd || strcmp(name, "often") == 0 || strcmp(name, "watching") == 0;
    if (pvm_parent() > 0) {
        (has_workers ? worker : member)(name);
        return pvm_exit();
    }
    const int count = is_crowd ? WORKERS : has_workers ? 1 : TASKS;
    char *words[] = {argv[1], NULL};
    for (int i = 0; i < count; i++)
        if (pvm_spawn(argv[0], words, PvmTaskHost, argv[2 + i % (argc - 2)], 1, &tids[i]) != 1)
            return 2;
    if (has_workers)
        count_routes(name, count);
    else
        count_packets();
    for (int i = 0; i < count; i++)
        put(tids[i], TAG_END, 0);
    puts("ok");
    return pvm_exit();
}
