/* SPDX-License-Identifier: BSD-3-Clause */
/* The public group calls (API-70 to API-75, API-79). They keep no state: the daemons know the
 * members (docs/decisions/0030), and libpvm3 caches them. */
#include "libgpvm/plain.h"

#include "libgpvm/all.h"
#include "libgpvm/extra.h"
#include "libgpvm/team.h"
#include "libpvm/private.h"

#include "pvm3.h"

#include <stdio.h>
#include <stdlib.h>

PVMI_REQUIRE_PROTOCOL;

enum { BROADCAST_ON_STACK = 64 };

/* There is no group server. Tools of the original ask for its tid, and set how long they wait for
 * it. */
int gstid = -1;
struct timeval *pvmgs_tmout;

int gs_getgstid(void)
{
    return pvmi_group_error(PvmSysErr);
}

int pvm_joingroup(char *group)
{
    return pvmi_group_join(group);
}

int pvm_lvgroup(char *group)
{
    const int was_team = team_leave(group);
    all_say_farewell(group);
    const int status = pvmi_group_leave(group);
    return was_team && (status == PvmNoGroup || status == PvmNotInGroup) ? 0 : status;
}

int pvm_barrier(char *group, int count)
{
    const int status = pvmi_group_gate(group, PVMI_BARRIER, count);
    atomic_store_explicit(&team_has_met, true, memory_order_relaxed);
    if (status == 0)
        all_note_barrier(group, count);
    return status;
}

int pvm_freezegroup(char *group, int count)
{
    return pvmi_group_gate(group, PVMI_FREEZE, count);
}

int pvm_gsize(char *name)
{
    struct pvmi_group group;
    const int status = pvmi_group_members(name, &group);
    int size = 0, is_member = 0;
    if (status < 0)
        return status;
    for (int i = 0; i < group.count; i++) {
        if (group.tids[i])
            size++;
        is_member |= group.tids[i] == group.self;
    }
    if (!is_member)
        return size;
    /* The root of a gather may size its result by this answer, so the library remembers it. */
    const int noted = pvmi_group_note_size(name, size < group.count ? size : 0);
    return noted < 0 ? noted : size;
}

int pvm_gettid(char *name, int instance)
{
    struct pvmi_group group;
    const int status = pvmi_group_members(name, &group);
    if (status < 0)
        return status;
    if (instance < 0 || instance >= group.count || !group.tids[instance])
        return pvmi_group_error(PvmNoInst);
    return group.tids[instance];
}

/* In the original a free instance has the tid -1, and programs ask for it. */
int pvm_getinst(char *name, int tid)
{
    struct pvmi_group group;
    const int status = pvmi_group_members(name, &group);
    if (status < 0)
        return status;
    for (int i = 0; i < group.count; i++) {
        if ((group.tids[i] ? group.tids[i] : -1) == tid)
            return i;
    }
    return tid == -1 ? group.count : pvmi_group_error(PvmNotInGroup);
}

/* A multicast in the caller's context; pvm_mcast() checks the other arguments. */
int pvm_bcast(char *name, int tag)
{
    struct pvmi_group group;
    int status = pvmi_group_members(name, &group);
    if (status < 0)
        return status;
    int few[BROADCAST_ON_STACK];
    int *tids = group.count > BROADCAST_ON_STACK ? malloc((size_t)group.count * sizeof(int)) : few;
    int count = 0;
    if (!tids)
        return pvmi_group_error(PvmNoMem);
    for (int i = 0; i < group.count; i++) {
        if (group.tids[i] && group.tids[i] != group.self)
            tids[count++] = group.tids[i];
    }
    status = count ? pvm_mcast(tids, count, tag) : pvmi_group_error(PvmNoInst);
    if (tids != few)
        free(tids);
    return status;
}

/* ---- hosts ---- */

/* Gets the lowest tid and the member count of each host, in the order of their first instances.
 * Returns the number of hosts. */
static int count_by_host(const struct pvmi_group *group, int *coordinators, int *members)
{
    int hosts = 0;
    for (int i = 0; i < group->count; i++) {
        const int tid = group->tids[i];
        int host = 0;
        if (!tid)
            continue;
        while (host < hosts && pvm_tidtohost(coordinators[host]) != pvm_tidtohost(tid))
            host++;
        if (host == hosts) {
            coordinators[hosts] = tid;
            members[hosts++] = 0;
        }
        if (tid < coordinators[host])
            coordinators[host] = tid;
        members[host]++;
    }
    return hosts;
}

/* The next call frees the arrays. After its last call the program may free them, as in the
 * original. */
int pvm_grpvhostinfo(char *name, int **coordinators, int **members, int *hosts)
{
    static int *tids, *counts;
    struct pvmi_group group;
    *hosts = 0;
    if (pvmi_group_members(name, &group) < 0)
        return 0;
    free(tids);
    free(counts);
    tids = calloc((size_t)group.count, sizeof(*tids));
    counts = calloc((size_t)group.count, sizeof(*counts));
    if (!tids || !counts)
        return pvmi_group_error(PvmNoMem);
    *hosts = count_by_host(&group, tids, counts);
    *coordinators = tids;
    *members = counts;
    return 0;
}

int pvm_grphostinfo(char *name, int host, int *coordinator, int *members, int *hosts)
{
    int *all, *counts;
    const int status = pvm_grpvhostinfo(name, &all, &counts, hosts);
    int at = 0;
    while (status == 0 && at < *hosts && pvm_tidtohost(all[at]) != pvm_tidtohost(host))
        at++;
    const int is_there = status == 0 && at < *hosts;
    *coordinator = is_there ? all[at] : -1;
    *members = is_there ? counts[at] : 0;
    if (!is_there)
        *hosts = 0;
    return status;
}

/* To the log of the daemon, where the original's server wrote it. */
void pvm_gsdump(void)
{
    enum { TICKLE_GROUPS = 10, RESULTS_MAX = 10 };
    int request = TICKLE_GROUPS, count, results[RESULTS_MAX];
    pvm_tickle(1, &request, &count, results);
}
