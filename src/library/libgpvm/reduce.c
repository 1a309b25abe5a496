/* SPDX-License-Identifier: BSD-3-Clause */
/* pvm_reduce() (API-76). Each member takes the parts of its children, combines them into its own,
 * and gives the result to its parent. In an open group all members are children of the root. A
 * frozen group has the tree of PVM 3.4: a leader on each host takes the parts of that host, and the
 * root takes those of the leaders.
 * libgpvm/open_tree.h gives that tree to an open group on request.
 *
 * The tree depends on the members and the root alone, never on the length of the parts or on time.
 * So the members need no agreement before a call, and a sum always has the same bits.
 */
#include "libgpvm/plain.h"

#include "base/check.h"
#include "base/hints.h"
#include "libgpvm/longs.h"
#include "libgpvm/open_tree.h"
#include "libgpvm/participants.h"
#include "libgpvm/refusal.h"
#include "libgpvm/wide.h"
#include "libpvm/api/error.h"
#include "wire/tid.h"

#include "pvm3.h"

#include <stdlib.h>
#include <string.h>

/* ---- the tree of a reduction ---- */

/* Without a tree all members send to the root, which combines their parts by instance. */
static bool has_tree(const struct participants *participants)
{
    return participants->group.is_frozen && !participants->place->is_ordered;
}

/* Without a tree a group counts as one host. */
static int host_of(const struct participants *participants, int tid)
{
    return has_tree(participants) ? tid & (int)TID_HOST : 0;
}

/* Lists one leader for each host and returns their number: first the root, then the lowest tid of
 * each other host (GRP-6). */
static int line_up_leaders(const struct participants *participants, int *line)
{
    int count = 1;
    line[0] = participants->root;
    for (int i = 0; i < participants->group.count; i++) {
        const int tid = participants->group.tids[i];
        int at = 0;
        while (tid && at < count && host_of(participants, line[at]) != host_of(participants, tid))
            at++;
        if (tid && at == count)
            line[count++] = tid;
        else if (at > 0 && tid < line[at])
            line[at] = tid;
    }
    return count;
}

/* Lists |leader| and then the other members of its host, by instance. Returns their number. */
static int line_up_members(const struct participants *participants, int leader, int *line)
{
    int count = 1;
    line[0] = leader;
    for (int i = 0; i < participants->group.count; i++) {
        const int tid = participants->group.tids[i];
        if (tid && tid != leader && host_of(participants, tid) == host_of(participants, leader))
            line[count++] = tid;
    }
    return count;
}

struct branch {
    int parent; /* tid, 0 = this is the root */
    int *children;
    int child_count;
    int few[3 * FEW]; /* storage for small groups */
};

/* Adds this task's parent or children in |line|, where the first is the parent of all others. */
static void add_family(struct branch *branch, const struct participants *participants,
                       const int *line, int count)
{
    if (line[0] != participants->group.self) {
        branch->parent = line[0];
        return;
    }
    for (int child = 1; child < count; child++)
        branch->children[branch->child_count++] = line[child];
}

static void drop_branch(struct branch *branch)
{
    if (branch->children != branch->few)
        free(branch->children);
}

static NOINLINE int compute_branch(struct branch *branch, const struct participants *participants)
{
    const size_t most = (size_t)participants->group.count;
    branch->parent = branch->child_count = 0;
    if (!has_tree(participants) && participants->group.self != participants->root) {
        branch->parent = participants->root;
        branch->children = branch->few;
        return 0;
    }
    branch->children = most > FEW ? malloc(3 * most * sizeof(int)) : branch->few;
    if (!branch->children)
        return PvmNoMem;
    int *leaders = branch->children + most, *members = leaders + most;
    const int leader_count = line_up_leaders(participants, leaders);
    int mine = 0;
    while (host_of(participants, leaders[mine]) != host_of(participants, participants->group.self))
        mine++;
    add_family(branch, participants, members,
               line_up_members(participants, leaders[mine], members));
    if (leaders[mine] == participants->group.self)
        add_family(branch, participants, leaders, leader_count);
    return 0;
}

/* Returns PvmNoMem, or 0 and a branch for drop_branch(). Only the root and the leaders of a large
 * group have too many children for the cache. */
static int find_branch(struct branch *branch, const struct participants *participants)
{
    struct place *place = participants->place;
    if (place->tree_root == participants->root) {
        branch->parent = place->parent;
        branch->child_count = place->child_count;
        branch->children = memcpy(branch->few, place->children, sizeof(place->children));
        return 0;
    }
    const int status = compute_branch(branch, participants);
    if (status == 0 && branch->child_count <= CHILDREN_MAX) {
        place->tree_root = participants->root;
        place->parent = branch->parent;
        place->child_count = branch->child_count;
        memcpy(place->children, branch->children, (size_t)branch->child_count * sizeof(int));
    }
    return status;
}

/* ---- the parts ---- */

/* Ends this member's share in a call that has failed with |status| before its first message. */
static COLD int call_off_branch(const struct transfer *transfer,
                                const struct participants *participants, int status)
{
    struct branch branch;
    if (find_branch(&branch, participants) < 0) {
        pvmi_part_break();
        return status;
    }
    if (branch.parent)
        part_call_off(transfer, branch.parent, status);
    for (int i = 0; i < branch.child_count; i++)
        part_forgo(transfer, branch.children[i]);
    drop_branch(&branch);
    return status;
}

static NOINLINE int give_combined(const struct transfer *transfer, int tid, int status, void *data)
{
    struct transfer combined = *transfer;
    combined.stamp |= STAMP_COMBINED;
    return part_give(&combined, tid, status, data);
}

/* Receives from all children even after an error, so that no message is left for the next call. */
static int combine_children(const struct transfer *transfer, const struct branch *branch,
                            operator_f function, void *data, void *other)
{
    int status = transfer->failure->status;
    for (int i = 0; i < branch->child_count; i++) {
        int info = part_take(transfer, branch->children[i], other);
        if (info == 0 && status == 0)
            info = part_combine(transfer, function, data, other);
        if (status == 0 && info < 0)
            status = info;
    }
    return status;
}

/* The library's operators need no whole copy of a part. */
static NOINLINE int combine_long_parts(struct transfer transfer, const struct branch *branch,
                                       operator_f function, void *data, void *other)
{
    if (wide_operator_number(function) && transfer.type > PVM_BYTE && transfer.type <= PVM_LONG)
        transfer.combine = function;
    transfer.combined = data;
    return combine_children(&transfer, branch, function, data, other);
}

/* A root that fails gets its |data| back, so that it can repeat the call. */
static int reduce_along_branch(const struct transfer *transfer, const struct branch *branch,
                               operator_f function, void *data)
{
    double few[2 * FEW]; /* a child's part, and behind it the root's copy of its own */
    const size_t bytes = branch->child_count ? transfer->bytes : 0; /* a leaf receives nothing */
    const bool is_kept = !branch->parent && branch->child_count;
    const size_t room = is_kept ? bytes + MIN_OF(bytes, SIZE_MAX - bytes) : bytes;
    void *other = bytes > FEW_BYTES ? malloc(room) : few;
    char *kept = is_kept && other ? memmove((char *)other + bytes, data, bytes) : NULL;
    int status = bytes > FEW_BYTES ? combine_long_parts(*transfer, branch, function, data, other)
                                   : combine_children(transfer, branch, function, data, other);
    if (status < 0 && kept)
        memmove(data, kept, bytes);
    if (branch->parent) {
        const int given = branch->child_count
                              ? give_combined(transfer, branch->parent, status, data)
                              : part_give(transfer, branch->parent, status, data);
        status = status < 0 ? status : given;
    }
    if (other != few)
        free(other);
    return status;
}

static int reduce_in_tree(const struct transfer *transfer, const struct participants *participants,
                          operator_f function, void *data)
{
    struct branch branch;
    int status = find_branch(&branch, participants);
    if (status < 0)
        return call_off_branch(transfer, participants, status);
    if (branch.parent && branch.parent != participants->root)
        pvmi_group_report_by(branch.parent, participants->root);
    status = reduce_along_branch(transfer, &branch, function, data);
    drop_branch(&branch);
    return status;
}

/* For a task whose longs have 32 bits. On the way it combines in 64 bits, or it would wrap a sum
 * that the root's longs can hold. */
static COLD int reduce_narrow_longs(const struct transfer *transfer,
                                    const struct participants *participants, operator_f function,
                                    void *data)
{
    struct branch branch;
    if (participants->group.self == participants->root || !wide_operator_number(function) ||
        find_branch(&branch, participants) < 0)
        return reduce_in_tree(transfer, participants, function, data);
    drop_branch(&branch);
    const size_t count = (size_t)transfer->count;
    int64_t *items = branch.child_count > 0 ? calloc(count, sizeof(*items)) : NULL;
    if (!items)
        return reduce_in_tree(transfer, participants, function, data);
    struct transfer wide = *transfer;
    wide.type = PVM_INT64;
    wide.bytes = count * sizeof(*items);
    items_convert(items, count, PVM_INT64, data, PVM_LONG);
    const int status = reduce_in_tree(&wide, participants, function, items);
    free(items);
    return status;
}

/* ---- the call ---- */

/* Stamps number the library's operators in the same order. */
static enum stamp_function classify_function(operator_f function)
{
    return function ? STAMP_OWN + wide_operator_number(function) : STAMP_NONE;
}

/* The arguments of the program. */
struct request {
    operator_f function;
    void *data;
    int count;
    int type;
    int tag;
    const char *name;
    int root; /* instance */
};

static bool is_up_to_setting(const struct participants *participants)
{
    return participants->place->has_sites && !participants->group.is_frozen &&
           !participants->place->is_ordered;
}

static NOINLINE int reduce_in_open_tree(const struct transfer *transfer,
                                        const struct participants *participants,
                                        const struct request *request)
{
    const struct reduction reduction = {transfer, participants, request->name, request->function,
                                        request->data};
    return open_tree_reduce(&reduction);
}

static int reduce_parts(const struct transfer *transfer, const struct participants *participants,
                        const struct request *request)
{
    if (is_up_to_setting(participants)) {
        if (open_tree_concerns(participants))
            return reduce_in_open_tree(transfer, participants, request);
        open_tree_advise(participants, transfer->bytes);
    }
    if (longs_are_narrow(transfer->type))
        return reduce_narrow_longs(transfer, participants, request->function, request->data);
    return reduce_in_tree(transfer, participants, request->function, request->data);
}

/* For a call that has failed with |status| before it found its partners. They would wait for ever,
 * so it looks for them once more and sends them the error. Returns the call's result. */
static COLD int withdraw_from_call(const struct request *request, int status)
{
    struct participants participants;
    struct roll_call roll;
    const char *name = request->name;
    const int tag = request->tag;
    if (tag < 0 || !participants_may_wait(status))
        return status;
    int found = participants_open(&participants, name, request->root);
    if (found == 0)
        found = participants_prepare(&participants, &roll, name, PVMI_TAKING_ROOT, tag);
    if (found < 0 && participants_may_wait(found))
        pvmi_part_break();
    if (found < 0)
        return status;
    struct surroundings around = {0};
    struct failure failure = participants_failure(&participants);
    const struct transfer transfer = {.group = participants.group.id,
                                      .tag = tag,
                                      .stamp = STAMP_REDUCE | stamp_of_root(request->root),
                                      .around = &around,
                                      .failure = &failure};
    if (is_up_to_setting(&participants) && open_tree_concerns(&participants) &&
        participants.group.self != participants.root) {
        failure = (struct failure){status, participants.group.self};
        reduce_in_open_tree(&transfer, &participants, request);
    } else {
        call_off_branch(&transfer, &participants, status);
    }
    buffers_restore(&around);
    if (!participants.call)
        return status;
    explain_failure(&participants, name, tag, &failure, failure.status);
    return participants_close(&participants, status);
}

static COLD int report_error(const struct request *request, int status)
{
    if (status == PvmBadParam && !explain_arguments(request->count, request->type, request->tag,
                                                    request->data != NULL, true))
        explain_function(request->function, request->type);
    return lpvmerr("pvm_reduce", status);
}

FLATTEN int pvm_reduce(void (*function)(int *, void *, void *, int *, int *), void *data, int count,
                       int type, int tag, char *group, int root)
{
    struct participants participants;
    struct roll_call roll;
    const struct request request = {function, data, count, type, tag, group, root};
    if (!data || !participants_can_pass(count, type))
        return report_error(&request, PvmBadParam); /* the call counts as not made */
    int status = participants_open(&participants, group, root);
    if (status == 0 && participants.place->may_be_crowded)
        participants.place->may_be_crowded = pvmi_group_expect(participants.group.count);
    if (status == 0 && participants.place->plain_root != participants.root)
        status = participants_prepare(&participants, &roll, group, PVMI_TAKING_ROOT, tag);
    if (status != 0)
        return report_error(&request, withdraw_from_call(&request, status));
    struct surroundings around = {0};
    struct failure failure = participants_failure(&participants);
    const unsigned stamp = stamp_of_reduction(classify_function(function));
    const struct transfer transfer = {.group = participants.group.id,
                                      .tag = tag,
                                      .count = count,
                                      .type = type,
                                      .stamp = stamp | stamp_of_root(root),
                                      .bytes = (size_t)count * items_size(type),
                                      .around = &around,
                                      .failure = &failure};
    status = reduce_parts(&transfer, &participants, &request);
    buffers_restore(&around);
    if (participants.call)
        status = participants_close(&participants, status);
    if (status >= 0)
        return 0;
    explain_failure(&participants, group, tag, &failure, status);
    return report_error(&request, status);
}
