/* SPDX-License-Identifier: BSD-3-Clause */
/* Uses every route and collective call, for the tests that mix builds in tests/generic.
 *
 *   releases talk PROGRAM...   starts each PROGRAM on each host; all pairs exchange messages */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <pvm3.h>

enum { BYTES_MAX = 3 << 20, MEMBERS_MAX = 32, TAG = 1, TAG_GROUP = 2 };

static char sent[BYTES_MAX + MEMBERS_MAX], received[BYTES_MAX];

#define MUST(condition) must(condition, #condition)

static void must(int condition, const char *text)
{
    if (condition)
        return;
    printf("failed: %s\n", text);
    exit(1);
}

static void pack(int encoding, int sender, int bytes)
{
    MUST(pvm_initsend(encoding) >= 0 && pvm_pkbyte(sent + sender, bytes, 1) == 0);
}

static void check(int sender, int bytes)
{
    MUST(pvm_upkbyte(received, bytes, 1) == 0 && !memcmp(received, sent + sender, (size_t)bytes));
}

/* The sizes reach every form that a message takes in shared memory and on a direct route. */
static void exchange(const int *tids, int count, int self)
{
    static const int sizes[] = {8, 300, 5000, 70000, 600000};
    for (size_t i = 0; i < sizeof(sizes) / sizeof(*sizes); i++) {
        for (int step = 1; step < count; step++) {
            const int to = (self + step) % count, from = (self + count - step) % count;
            int bytes = sizes[i];
            pack(step % 2 ? PvmDataDefault : PvmDataInPlace, self, bytes);
            MUST(pvm_send(tids[to], TAG) == 0);
            MUST(pvm_psend(tids[to], TAG, sent + self, bytes, PVM_BYTE) == 0);
            MUST(pvm_recv(tids[from], TAG) > 0);
            check(from, bytes);
            memset(received, 0, (size_t)bytes);
            MUST(pvm_precv(tids[from], TAG, received, bytes, PVM_BYTE, NULL, NULL, &bytes) == 0);
            MUST(bytes == sizes[i] && !memcmp(received, sent + from, (size_t)bytes));
        }
    }
}

static void collect(char *group, int count, int self, int root, int items)
{
    static int mine[2000], all[2000 * MEMBERS_MAX];
    const int last = items - 1;
    mine[last] = self;
    /* A refused call must send nothing that a later one would misread. */
    const int printing = pvm_setopt(PvmAutoErr, 0);
    MUST(pvm_gather(all, mine, 0, PVM_INT, TAG_GROUP, group, root) == PvmBadParam);
    MUST(pvm_scatter(mine, all, 0, PVM_INT, TAG_GROUP, group, root) == PvmBadParam);
    MUST(pvm_reduce(PvmSum, mine, 0, PVM_INT, TAG_GROUP, group, root) == PvmBadParam);
    pvm_setopt(PvmAutoErr, printing);
    MUST(pvm_gather(all, mine, items, PVM_INT, TAG_GROUP, group, root) == 0);
    mine[last] = -1;
    MUST(pvm_scatter(mine, all, items, PVM_INT, TAG_GROUP, group, root) == 0 && mine[last] == self);
    MUST(pvm_reduce(PvmSum, mine, items, PVM_INT, TAG_GROUP, group, root) == 0);
    if (self == root) {
        MUST(mine[last] == count * (count - 1) / 2);
        pack(PvmDataDefault, root, 100 * items);
        MUST(pvm_bcast(group, TAG) == 0);
    } else {
        MUST(pvm_recv(pvm_gettid(group, root), TAG) > 0);
        check(root, 100 * items);
    }
    MUST(pvm_barrier(group, count) == 0);
}

static void member(char *group, int count, int remote_count)
{
    int tids[MEMBERS_MAX];
    const int self = pvm_joingroup(group);
    MUST(self >= 0 && pvm_barrier(group, count) == 0);
    for (int i = 0; i < count; i++)
        tids[i] = pvm_gettid(group, i);
    exchange(tids, count, self);
    pvm_setopt(PvmRoute, PvmRouteDirect);
    pvm_notify(PvmRouteAdd, TAG_GROUP + 1, -1, NULL);
    MUST(pvm_barrier(group, count) == 0);
    exchange(tids, count, self);
    MUST(!remote_count || pvm_getfds(NULL) > 1 || pvm_recv(-1, TAG_GROUP + 1) > 0);
    for (int root = 0; root < 2 * count; root++)
        collect(group, count, self, root / 2, root % 2 ? 1 : 2000);
    printf("member done\n");
}

static void talk(char **programs, int program_count)
{
    struct pvmhostinfo *hosts;
    char group[16], count[16], remote[16], mode[] = "member";
    char *arguments[] = {mode, group, count, remote, NULL};
    int host_count, tid;
    MUST(pvm_config(&host_count, NULL, &hosts) == 0 && host_count * program_count <= MEMBERS_MAX);
    snprintf(group, sizeof(group), "g%x", (unsigned)pvm_mytid());
    snprintf(count, sizeof(count), "%d", host_count * program_count);
    snprintf(remote, sizeof(remote), "%d", getenv("RELEASES_DIRECT") ? host_count - 1 : 0);
    pvm_catchout(stdout);
    for (int i = 0; i < host_count * program_count; i++)
        MUST(pvm_spawn(programs[i / host_count], arguments, PvmTaskHost,
                       hosts[i % host_count].hi_name, 1, &tid) == 1);
}

int main(int argc, char **argv)
{
    for (size_t i = 0; i < sizeof(sent); i++)
        sent[i] = (char)(i % 251);
    MUST(argc > 2 && pvm_mytid() > 0);
    if (!strcmp(argv[1], "talk")) {
        talk(argv + 2, argc - 2);
    } else {
        member(argv[2], atoi(argv[3]), atoi(argv[4]));
    }
    MUST(pvm_pstat(pvm_mytid()) == 0);
    return pvm_exit() < 0;
}
