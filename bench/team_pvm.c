/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Implements team.h with PVM, without options. With BENCH_TEAM it is a team, as pvm-porting(7)
 * teaches. A task that the user starts spawns the others, from its own host on, and they follow the
 * book of PVM 3.4: the default encoding, and a group that stays open.
 */
#include "team.h"

#include "timing.h"

#include <pvmcoll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Older releases lack these, and run the other kernels. */
#pragma weak pvm_alltoallv
#pragma weak pvm_broadcast
#pragma weak pvm_split

enum { TAG_HALO = 100, TAG_SUM, TAG_RESULT, TAG_PARTS };

static char group[16] = "world";
static int tids[TEAM_MAX];
static int rank, ranks;
static bool is_team;

/* The library has printed the cause. */
static int must(int result)
{
    if (result < 0)
        exit(1);
    return result;
}

/* The tasks of a host join before the next are spawned, and so get consecutive ranks. */
static void start_others(char **argv, int each)
{
    struct pvmhostinfo *hosts;
    int count, kinds, own = 0;
    must(pvm_config(&count, &kinds, &hosts));
    while (hosts[own].hi_tid != pvm_tidtohost(pvm_mytid()))
        own++;
    for (int i = 1; i < ranks; i++) {
        int tid;
        while (i % each == 0 && must(pvm_gsize(group)) < i)
            sleep_us(1000);
        char *const host = hosts[(own + i / each) % count].hi_name;
        must(pvm_spawn(argv[0], argv + 1, PvmTaskHost, host, 1, &tid));
        must(tid);
    }
}

int team_open(int argc, char **argv, int size, int each)
{
    (void)argc;
    ranks = size;
    const int parent = pvm_parent();
    is_team = getenv("BENCH_TEAM") != NULL;
    if (!is_team) /* members of the last run may still be leaving their group */
        snprintf(group, sizeof(group), "%x", (unsigned)(parent < 0 ? pvm_mytid() : parent));
    rank = must(is_team ? pvm_recover(group, size, NULL) : pvm_joingroup(group));
    if (rank == 0 && !is_team)
        start_others(argv, each);
    team_barrier();
    for (int i = 0; i < ranks; i++)
        tids[i] = must(pvm_gettid(group, i));
    return rank;
}

void team_idle(void)
{
    must(pvm_probe(tids[rank], TAG_PARTS));
}

void team_close(void)
{
    team_barrier();
    if (!is_team)
        must(pvm_lvgroup(group));
    pvm_exit();
}

static void pack(double *items, int count)
{
    must(pvm_initsend(PvmDataDefault));
    must(pvm_pkdouble(items, count, 1));
}

void team_send(int to, int tag, double *items, int count)
{
    if (is_team) {
        must(pvm_psend(tids[to], tag, items, count, PVM_DOUBLE));
        return;
    }
    pack(items, count);
    must(pvm_send(tids[to], tag));
}

int team_receive(int from, int tag, double *items, int count)
{
    if (is_team && from != TEAM_ANY) {
        must(pvm_precv(tids[from], tag, items, count, PVM_DOUBLE, NULL, NULL, NULL));
        return from;
    }
    const int buffer = must(pvm_recv(from == TEAM_ANY ? -1 : tids[from], tag));
    must(pvm_upkdouble(items, count, 1));
    if (from != TEAM_ANY)
        return from;
    int source, sender = 0;
    must(pvm_bufinfo(buffer, NULL, NULL, &source));
    while (tids[sender] != source)
        sender++;
    return sender;
}

void team_exchange(const struct team_side sides[2], int count)
{
    for (int i = 0; i < 2; i++) {
        if (sides[i].rank != TEAM_NOBODY)
            team_send(sides[i].rank, TAG_HALO, sides[i].edge, count);
    }
    for (int i = 0; i < 2; i++) {
        if (sides[i].rank != TEAM_NOBODY)
            team_receive(sides[i].rank, TAG_HALO, sides[i].halo, count);
    }
}

void team_barrier(void)
{
    must(pvm_barrier(group, ranks));
}

void team_sum(double *items, int count)
{
    must(pvm_allreduce(PvmSum, items, count, PVM_DOUBLE, TAG_SUM, group));
}

void team_reduce(double *items, int count)
{
    must(pvm_reduce(PvmSum, items, count, PVM_DOUBLE, TAG_SUM, group, 0));
}

int team_split(void)
{
    static int number;
    char half[64];
    snprintf(half, sizeof(half), "half%d", number++);
    return must(pvm_split(group, rank % 2, rank, half));
}

void team_broadcast(double *items, int count)
{
    if (is_team) {
        must(pvm_broadcast(items, count, PVM_DOUBLE, TAG_RESULT, group, 0));
    } else if (rank == 0) {
        pack(items, count);
        must(pvm_bcast(group, TAG_RESULT));
    } else {
        team_receive(0, TAG_RESULT, items, count);
    }
}

void team_all_to_all(double *in, double *out, int count)
{
    must(pvm_alltoall(in, out, count, PVM_DOUBLE, TAG_PARTS, group));
}

void team_all_to_all_uneven(double *in, double *out, const int *counts)
{
    must(pvm_alltoallv(in, counts, out, counts, PVM_DOUBLE, TAG_PARTS, group));
}

void team_all_to_all_by_sends(double *in, double *out, int count)
{
    const size_t part = (size_t)count;
    for (int i = 1; i < ranks; i++) {
        const int to = (rank + i) % ranks;
        team_send(to, TAG_PARTS, out + (size_t)to * part, count);
    }
    memcpy(in + (size_t)rank * part, out + (size_t)rank * part, part * sizeof(*in));
    for (int i = 1; i < ranks; i++) {
        const int from = (rank + ranks - i) % ranks;
        team_receive(from, TAG_PARTS, in + (size_t)from * part, count);
    }
}
