/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Implements world.h with PVM. LD_LIBRARY_PATH selects our library or the original's. With
 * BENCH_DIRECT in the environment a task asks for direct routes; without them the original sends
 * everything through its daemon. BENCH_DAEMONS forbids them, and BENCH_ELSEWHERE keeps the other
 * ranks off the host of rank 0.
 */
#include "world.h"

#include "timing.h"

#include <poll.h>
#include <pvm3.h>
#include <unistd.h>

enum { TAG_TIDS = 1 << 20, TAG_GROUP, PATH_BYTES = 4096, LOCAL_MASK = 0x3ffff };

static int tids[WORLD_MAX];
static short rank_by_local[LOCAL_MASK + 1];
static int rank, is_psend, is_xdr, is_polling, encoding;
static struct pollfd readable = {.events = POLLIN};
static char group[] = "bench";

static int must(int result, const char *call)
{
    if (result < 0) {
        fprintf(stderr, "%s: %d\n", call, result);
        exit(1);
    }
    return result;
}

void world_set_mode(const char *mode)
{
    is_psend = strcmp(mode, "psend") == 0;
    is_polling = strcmp(mode, "poll") == 0;
    encoding = strcmp(mode, "raw") == 0       ? PvmDataRaw
               : strcmp(mode, "inplace") == 0 ? PvmDataInPlace
                                              : PvmDataDefault;
    is_xdr = encoding == PvmDataDefault;
    if (is_polling || strcmp(mode, "getfds") == 0) {
        int *fds;
        must(pvm_getfds(&fds), "pvm_getfds");
        readable.fd = fds[0];
    }
}

static int spawn(char *path, char **arguments, int count, int *started)
{
    const int flags = getenv("BENCH_ELSEWHERE") ? PvmTaskHost | PvmHostCompl : PvmTaskDefault;
    return pvm_spawn(path, arguments, flags, flags ? "." : "", count, started);
}

/* Each task finds the number of its core in BENCH_CORE. Returns how many were started. */
static int spawn_bound(char *path, char **arguments, int size)
{
    int started = 0;
    pvm_export("BENCH_CORE");
    for (int i = 1; i < size; i++) {
        char number[16];
        snprintf(number, sizeof(number), "%d", i);
        setenv("BENCH_CORE", number, 1);
        started += spawn(path, arguments, 1, tids + i) == 1;
    }
    return started;
}

static void others_start(char **argv, int size, int is_bound)
{
    char path[PATH_BYTES];
    const ssize_t length = readlink("/proc/self/exe", path, sizeof(path) - 1);
    if (length < 0) {
        perror("/proc/self/exe");
        exit(1);
    }
    path[length] = '\0';
    tids[0] = pvm_mytid();
    const int started = is_bound ? spawn_bound(path, argv + 1, size)
                                 : spawn(path, argv + 1, size - 1, tids + 1);
    if (started < size - 1) {
        fprintf(stderr, "%d of %d tasks started\n", started, size - 1);
        exit(1);
    }
    must(pvm_initsend(PvmDataDefault), "pvm_initsend");
    must(pvm_pkint(tids, size, 1), "pvm_pkint");
    must(pvm_mcast(tids + 1, size - 1, TAG_TIDS), "pvm_mcast");
}

int world_open(int argc, char **argv, int size, const char *mode, int is_bound)
{
    const char *const core = getenv("BENCH_CORE");
    (void)argc;
    if (is_bound)
        pin_to(core ? atoi(core) : 0);
    const int me = must(pvm_mytid(), "pvm_mytid");
    const int parent = pvm_parent();
    world_set_mode(mode);
    if (getenv("BENCH_DIRECT"))
        pvm_setopt(PvmRoute, PvmRouteDirect);
    if (getenv("BENCH_DAEMONS"))
        pvm_setopt(PvmRoute, PvmDontRoute);
    if (parent < 0) {
        others_start(argv, size, is_bound);
    } else {
        must(pvm_recv(parent, TAG_TIDS), "pvm_recv");
        must(pvm_upkint(tids, size, 1), "pvm_upkint");
    }
    for (int i = 0; i < size; i++) {
        rank_by_local[tids[i] & LOCAL_MASK] = (short)i;
        if (tids[i] == me)
            rank = i;
    }
    return rank;
}

void world_close(void)
{
    pvm_exit();
}

void world_put(int to, int tag, const void *bytes, size_t size)
{
    void *const data = (void *)bytes; /* the original's pvm3.h has no const */
    if (is_psend) {
        must(pvm_psend(tids[to], tag, data, (int)size, PVM_BYTE), "pvm_psend");
        return;
    }
    must(pvm_initsend(encoding), "pvm_initsend");
    if (is_xdr)
        must(pvm_pkint(data, (int)(size / sizeof(int)), 1), "pvm_pkint");
    else
        must(pvm_pkbyte(data, (int)size, 1), "pvm_pkbyte");
    must(pvm_send(tids[to], tag), "pvm_send");
}

static int receive_by_poll(int tid, int tag)
{
    int id;
    while ((id = pvm_nrecv(tid, tag)) == 0)
        poll(&readable, 1, -1);
    return id;
}

int world_get(int from, int tag, void *bytes, size_t size)
{
    const int tid = from == WORLD_ANY ? -1 : tids[from];
    int source = tid;
    if (is_psend) {
        must(pvm_precv(tid, tag, bytes, (int)size, PVM_BYTE, &source, NULL, NULL), "pvm_precv");
        return rank_by_local[source & LOCAL_MASK];
    }
    const int id = must(is_polling ? receive_by_poll(tid, tag) : pvm_recv(tid, tag), "pvm_recv");
    if (is_xdr)
        must(pvm_upkint(bytes, (int)(size / sizeof(int)), 1), "pvm_upkint");
    else
        must(pvm_upkbyte(bytes, (int)size, 1), "pvm_upkbyte");
    if (from == WORLD_ANY)
        must(pvm_bufinfo(id, NULL, NULL, &source), "pvm_bufinfo");
    return rank_by_local[source & LOCAL_MASK];
}

/* Rank 0 joins first, to get instance 0. A program that reduces often would freeze its group. */
void world_form_group(int size)
{
    const int parent = pvm_parent();
    if (parent >= 0)
        must(pvm_recv(parent, TAG_TIDS), "pvm_recv");
    must(pvm_joingroup(group), "pvm_joingroup");
    if (parent < 0) {
        must(pvm_initsend(PvmDataDefault), "pvm_initsend");
        must(pvm_mcast(tids + 1, size - 1, TAG_TIDS), "pvm_mcast");
    }
    must(pvm_barrier(group, size), "pvm_barrier");
    must(pvm_freezegroup(group, size), "pvm_freezegroup");
}

void world_barrier(void)
{
    must(pvm_barrier(group, -1), "pvm_barrier");
}

void world_sum(double *value)
{
    must(pvm_reduce(PvmSum, value, 1, PVM_DOUBLE, TAG_GROUP, group, 0), "pvm_reduce");
}

void world_gather(void *whole, void *part, size_t size)
{
    must(pvm_gather(whole, part, (int)size, PVM_BYTE, TAG_GROUP, group, 0), "pvm_gather");
}

void world_scatter(void *part, void *whole, size_t size)
{
    must(pvm_scatter(part, whole, (int)size, PVM_BYTE, TAG_GROUP, group, 0), "pvm_scatter");
}

void world_broadcast(void *bytes, size_t size)
{
    if (rank != 0) {
        must(pvm_precv(tids[0], TAG_GROUP, bytes, (int)size, PVM_BYTE, NULL, NULL, NULL),
             "pvm_precv");
        return;
    }
    must(pvm_initsend(PvmDataRaw), "pvm_initsend");
    must(pvm_pkbyte(bytes, (int)size, 1), "pvm_pkbyte");
    must(pvm_bcast(group, TAG_GROUP), "pvm_bcast");
}

void world_put_many(int to, int tag, const void *bytes, size_t size, int count)
{
    for (int i = 0; i < count; i++)
        world_put(to, tag, bytes, size);
}

void world_get_many(int from, int tag, void *bytes, size_t size, int count)
{
    for (int i = 0; i < count; i++)
        world_get(from, tag, bytes, size);
}
