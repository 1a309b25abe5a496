/* SPDX-License-Identifier: BSD-3-Clause */
/* The traced wrappers of the group calls. libpvm/api/traced.def explains the rows. */
#include "libpvm/private.h"
#include "libpvm/trace/traced.h"

#include "pvmcoll.h"

#include <stdlib.h>

UNTRACED(mytid);
UNTRACED(bcast);

#define CALL_FIELDS TEXT(GN, group) INT(MC, tag)

TRACED(joingroup, joingroup, (char *group), (group), TEXT(GN, group), INT(CC, result))
TRACED(lvgroup, lvgroup, (char *group), (group), TEXT(GN, group), INT(CC, result))
TRACED(barrier, barrier, (char *group, int count), (group, count), TEXT(GN, group) INT(GBC, count),
       INT(CC, result))
TRACED(gsize, gsize, (char *group), (group), TEXT(GN, group), INT(GS, result))
TRACED(gettid, gettid, (char *group, int instance), (group, instance),
       TEXT(GN, group) INT(GI, instance), INT(GT, result))
TRACED(getinst, getinst, (char *group, int tid), (group, tid), TEXT(GN, group) INT(GT, tid),
       INT(GI, result))
TRACED(reduce, reduce,
       (void (*function)(int *, void *, void *, int *, int *), void *data, int count, int type,
        int tag, char *group, int root),
       (function, data, count, type, tag, group, root), CALL_FIELDS, INT(CC, result))
TRACED(gather, gather,
       (void *whole, void *data, int count, int type, int tag, char *group, int root),
       (whole, data, count, type, tag, group, root), CALL_FIELDS, INT(CC, result))
TRACED(scatter, scatter,
       (void *whole, void *data, int count, int type, int tag, char *group, int root),
       (whole, data, count, type, tag, group, root), CALL_FIELDS, INT(CC, result))

/* Tracers index their tables by the events of PVM 3.4, so the later calls appear as their nearest
 * kin. They are weak, because an old program may have its own function of such a name. */
#pragma weak pvm_allreduce
#pragma weak pvm_allgather
#pragma weak pvm_alltoall
#pragma weak pvm_allgatherv
#pragma weak pvm_alltoallv
#pragma weak pvm_broadcast
#pragma weak pvm_gatherv
#pragma weak pvm_scatterv
#pragma weak pvm_split
TRACED(allreduce, reduce,
       (void (*function)(int *, void *, void *, int *, int *), void *data, int count, int type,
        int tag, char *group),
       (function, data, count, type, tag, group), CALL_FIELDS, INT(CC, result))
TRACED(allgather, gather, (void *whole, void *data, int count, int type, int tag, char *group),
       (whole, data, count, type, tag, group), CALL_FIELDS, INT(CC, result))
TRACED(alltoall, scatter, (void *whole, void *data, int count, int type, int tag, char *group),
       (whole, data, count, type, tag, group), CALL_FIELDS, INT(CC, result))
TRACED(allgatherv, gather,
       (void *whole, const int *counts, void *data, int count, int type, int tag, char *group),
       (whole, counts, data, count, type, tag, group), CALL_FIELDS, INT(CC, result))
TRACED(alltoallv, scatter,
       (void *whole, const int *counts, void *data, const int *data_counts, int type, int tag,
        char *group),
       (whole, counts, data, data_counts, type, tag, group), CALL_FIELDS, INT(CC, result))
TRACED(broadcast, scatter, (void *data, int count, int type, int tag, char *group, int root),
       (data, count, type, tag, group, root), CALL_FIELDS, INT(CC, result))
TRACED(gatherv, gather,
       (void *whole, const int *counts, void *data, int count, int type, int tag, char *group,
        int root),
       (whole, counts, data, count, type, tag, group, root), CALL_FIELDS, INT(CC, result))
TRACED(scatterv, scatter,
       (void *part, int count, void *data, const int *counts, int type, int tag, char *group,
        int root),
       (part, count, data, counts, type, tag, group, root), CALL_FIELDS, INT(CC, result))
TRACED(split, joingroup, (char *group, int color, int key, char *name), (group, color, key, name),
       TEXT(GN, name), INT(CC, result))

/* Lists the other members of |name| in *tids, which the caller frees. Returns their number, or 0 on
 * failure. */
static int list_receivers(char *name, int **tids)
{
    struct pvmi_group group;
    int count = 0;
    if (pvmi_group_members(name, &group) < 0 || !(*tids = calloc((size_t)group.count, sizeof(int))))
        return 0;
    for (int i = 0; i < group.count; i++)
        if (group.tids[i] && group.tids[i] != pvmi_mytid())
            (*tids)[count++] = group.tids[i];
    return count;
}

int pvm_bcast(char *group, int tag)
{
    if (trace_is_off(TRACE_bcast))
        return pvmi_bcast(group, tag);
    const struct trace_field before[] = {CALL_FIELDS{0}};
    struct trace_call traced;
    pvmi_trace_enter(&traced, TRACE_bcast, before);
    const int result = pvmi_bcast(group, tag);
    int *tids = NULL;
    const int count = result < 0 ? 0 : list_receivers(group, &tids);
    const struct trace_field after[] = {INT(CC, result) INTS(MDL, tids, count){0}};
    pvmi_trace_leave(&traced, after);
    free(tids);
    return result;
}
