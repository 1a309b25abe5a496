/* SPDX-License-Identifier: BSD-3-Clause */
/* The port and the memory of a run. */
#include "libgpvm/plain.h"

#include "base/bulk_copy.h"
#include "base/check.h"
#include "libgpvm/extremes.h"
#include "libgpvm/longs.h"
#include "libgpvm/planned.h"
#include "libgpvm/wide.h"
#include "wire/reserved.h"

#include "pvm3.h"

#include <stdatomic.h>
#include <stdckdint.h>
#include <stdlib.h>

_Static_assert(RUN_MISMATCH == PvmMismatch && RUN_NO_TASK == PvmNoTask &&
                   RUN_HOST_FAIL == PvmHostFail,
               "the rules know the errors of pvm3.h");

enum { HEAD_INTS = sizeof(struct run_head) / sizeof(int) };
enum { KIND_TYPE_SHIFT = 8, KIND_ORDERED = 1 << 16, KIND_CLOSES = 1 << 17 };

/* ---- arguments ---- */

static size_t counts_total(const int *counts, int members)
{
    size_t total = 0;
    for (int i = 0; counts && i < members; i++)
        total += (size_t)counts[i];
    return total;
}

size_t call_data_items(const struct call *call, int members)
{
    switch (call->operation) {
    case PLAN_ALLTOALLV:
    case PLAN_SCATTERV:
        return counts_total(call->data_counts, members);
    case PLAN_ALLTOALL:
        return (size_t)call->count * (size_t)members;
    case PLAN_ALLREDUCE:
    case PLAN_BROADCAST:
        return call->data ? (size_t)call->count : 0;
    default:
        return (size_t)call->count;
    }
}

size_t call_result_items(const struct call *call, int members)
{
    switch (call->operation) {
    case PLAN_ALLREDUCE:
    case PLAN_SCATTERV:
        return (size_t)call->count;
    case PLAN_ALLGATHER:
    case PLAN_ALLTOALL:
        return (size_t)call->count * (size_t)members;
    case PLAN_BROADCAST:
        return call->data ? 0 : (size_t)call->count;
    default:
        return counts_total(call->counts, members);
    }
}

struct call call_of_member(const struct call *call, const struct circle *circle)
{
    struct call own = *call;
    if (!plan_has_root(call->operation) || call->root == circle_own_instance(circle))
        return own;
    own.counts = own.data_counts = NULL;
    if (call->operation == PLAN_GATHERV)
        own.result = NULL;
    else
        own.data = NULL;
    return own;
}

/* ---- members ---- */

int circle_make(struct circle *circle, const struct pvmi_group *group)
{
    int own = 0;
    *circle = (struct circle){.group = group->id, .count = group->count};
    while (own < group->count && group->tids[own] != group->self)
        own++;
    if (own == group->count)
        return PvmNotInGroup;
    circle->tids = calloc((size_t)group->count, sizeof(int));
    if (!circle->tids || !line_up(&circle->line, group->tids, group->count))
        return PvmNoMem;
    memcpy(circle->tids, group->tids, (size_t)group->count * sizeof(int));
    circle->position = line_position(&circle->line, own);
    return 0;
}

void circle_free(struct circle *circle)
{
    free(circle->tids);
    line_free(&circle->line);
    plan_free(&circle->plan);
}

/* True if this member's site has more members than processors. */
static bool is_site_crowded(const struct circle *circle)
{
    const int site = line_site(&circle->line, circle->position);
    return pvmi_group_expect(circle->line.starts[site + 1] - circle->line.starts[site]);
}

/* Returns false without memory. */
static bool circle_plan(struct circle *circle, const struct plan_task *task)
{
    struct plan_task *last = &circle->planned;
    if (last->line && last->operation == task->operation && last->count == task->count &&
        last->item_bytes == task->item_bytes && last->is_whole == task->is_whole &&
        last->is_ordered == task->is_ordered && last->closes == task->closes &&
        last->may_be_lean == task->may_be_lean && last->may_shortcut == task->may_shortcut &&
        last->has_cores == task->has_cores && last->root == task->root &&
        !plan_is_uneven(task->operation))
        return true;
    plan_free(&circle->plan);
    *last = plan_make(&circle->plan, task) ? *task : (struct plan_task){0};
    return last->line;
}

/* ---- the port ---- */

/* A short message in native layout. It needs no buffer between members that share memory. */
struct few {
    struct run_head head;
    char items[FEW_BYTES];
};

struct port {
    const struct call *call;
    const int *tids;
    int tag;
    int type; /* of the items in messages */
    size_t item_bytes;
    bool wants_routes;
    bool may_have_lent; /* since the last port_reclaim() */
    struct surroundings around;
    const char *unread; /* in |few|; NULL = the message is the receive buffer */
    const char *end;
    struct few few;
};

static NOINLINE int send_packed(struct port *port, int tid, const struct run_head *head,
                                const void *items, size_t count)
{
    if (port->wants_routes && head->status >= 0)
        pvmi_group_want_route(tid);
    buffers_save(&port->around);
    port->may_have_lent |= count * port->item_bytes >= FAR_BYTES_MIN;
    int status = items_begin(tid, count * port->item_bytes);
    if (status >= 0)
        status = items_pack(head, HEAD_INTS, PVM_INT);
    if (status >= 0 && count > 0)
        status = items_pack(items, (int)count, port->type);
    return status < 0 ? status : pvm_send(tid, port->tag);
}

static int port_send(void *context, int member, const struct run_head *head, const void *items,
                     size_t count)
{
    struct port *port = context;
    const size_t bytes = count * port->item_bytes;
    int given = 0;
    if (bytes <= FEW_BYTES) {
        port->few.head = *head;
        if (bytes > 0)
            memmove(port->few.items, items, bytes);
        given = pvmi_group_give(port->tids[member], port->tag, &port->few, sizeof(*head) + bytes);
    }
    return given ? MIN_OF(given, 0) : send_packed(port, port->tids[member], head, items, count);
}

/* A message that is too short for a head does not come from a plan. The rest of |head| stays 0, so
 * that the run sees a mismatch. */
static NOINLINE int receive_packed(struct port *port, int tid, struct run_head *head, void *place,
                                   size_t bytes)
{
    buffers_save(&port->around);
    port->unread = NULL;
    *head = (struct run_head){0};
    const int mid = place && bytes >= FAR_BYTES_MIN && pvmi_group_is_alike(tid)
                        ? pvmi_group_recv_into(tid, port->tag, sizeof(*head), place, bytes)
                        : pvmi_group_recv(tid, port->tag);
    if (mid > 0 && items_unpack(head, HEAD_INTS, PVM_INT) < 0)
        items_unpack(head, 1, PVM_INT);
    return MIN_OF(mid, 1);
}

static int port_receive(void *context, int member, struct run_head *head, void *place, size_t count)
{
    struct port *port = context;
    const int tid = port->tids[member];
    const size_t bytes = count * port->item_bytes;
    port->few.head = (struct run_head){0};
    const int length = bytes <= FEW_BYTES
                           ? pvmi_group_take(tid, port->tag, &port->few, sizeof(port->few))
                           : 0;
    if (length == 0)
        return receive_packed(port, tid, head, place, bytes);
    *head = port->few.head;
    port->unread = port->few.items;
    port->end = port->few.items + MAX_OF(length - (int)sizeof(*head), 0);
    return MIN_OF(length, 1);
}

static int port_read(void *context, void *items, size_t count)
{
    struct port *port = context;
    const size_t bytes = count * port->item_bytes;
    if (count == 0)
        return 0;
    if (!port->unread)
        return items_unpack(items, (int)count, port->type);
    if (bytes > (size_t)(port->end - port->unread))
        return PvmNoData;
    memmove(items, port->unread, bytes);
    port->unread += bytes;
    return 0;
}

static int port_combine(void *context, void *x, void *y, size_t count)
{
    const struct port *port = context;
    const struct call *call = port->call;
    int type = call->type, items = (int)count, info = 0;
    if (wide_combine(call->function, port->type, x, y, count))
        return 0;
    if ((call->function == PvmMax || call->function == PvmMin) &&
        extremes_combine(call->function == PvmMax, type, x, y, count))
        return 0;
    if (longs_are_narrow(type))
        return longs_combine(call, x, y, count);
    call->function(&type, x, y, &items, &info);
    return MIN_OF(info, 0);
}

/* The operators of a program may write to both arguments. */
static void *port_view(void *context, size_t count)
{
    const struct port *port = context;
    return port->unread || !wide_operator_number(port->call->function)
               ? NULL
               : (void *)pvmi_group_items(count * port->item_bytes);
}

/* The next call reports a lost connection. */
static void port_reclaim(void *context)
{
    struct port *port = context;
    if (port->may_have_lent)
        pvmi_group_flush();
    port->may_have_lent = false;
}

static const struct run_port port_calls = {port_send,    port_receive, port_read,
                                           port_combine, port_view,    port_reclaim};

/* ---- memory ---- */

/* The memory of a run: a copy of the caller's part, and then PLAN_WORK. */
struct memory {
    char *part; /* in the caller's memory, if the run may overwrite it; else NULL */
    size_t part_bytes;
    size_t safe_first, safe_end; /* these bytes of it need no copy */
    char *block;
    _Alignas(max_align_t) char few[4 * FEW_BYTES];
};

static void find_part_at_risk(struct memory *memory, const struct run *run, const struct call *call)
{
    const bool is_reduction = call_is_reduction(call);
    const int members = run->task->line->members;
    const size_t room = call_result_items(call, members) * run->item_bytes;
    const size_t bytes = is_reduction ? room : call_data_items(call, members) * run->item_bytes;
    const bool is_at_risk = is_reduction ? run->plan->receives
                                         : items_overlap(call->data, bytes, call->result, room);
    char *part = is_reduction ? call->result : call->data;
    memory->part = is_at_risk ? part : NULL;
    memory->part_bytes = is_at_risk ? bytes : 0;
}

static void copy_part(const struct memory *memory, char *to, const char *from)
{
    const size_t end = memory->safe_end;
    if (memory->safe_first > 0)
        bulk_copy(to, from, memory->safe_first);
    bulk_copy(to + end, from + end, memory->part_bytes - end);
}

/* Gives |run| its buffers, and copies the caller's part so that an error can restore it. Items that
 * only the last step writes need no copy. Returns false without memory. */
static bool provide_memory(struct memory *memory, struct run *run, const struct call *call)
{
    const struct plan_range safe = run->plan->written_last;
    find_part_at_risk(memory, run, call);
    memory->safe_first = safe.first * run->item_bytes;
    memory->safe_end = (safe.first + safe.count) * run->item_bytes;
    const size_t kept = memory->part_bytes, work_items = run->plan->work_items;
    size_t bytes;
    if (ckd_mul(&bytes, work_items, run->item_bytes) || ckd_add(&bytes, bytes, kept))
        return false;
    memory->block = bytes <= sizeof(memory->few) ? memory->few : malloc(bytes);
    if (!memory->block)
        return false;
    if (memory->part)
        copy_part(memory, memory->block, memory->part);
    run->buffers[PLAN_DATA] = memory->part ? memory->block : call->data;
    run->buffers[PLAN_RESULT] = call->result;
    run->buffers[PLAN_WORK] = memory->block + kept;
    return true;
}

static void release_memory(struct memory *memory, bool restores)
{
    if (restores && memory->block && memory->part)
        copy_part(memory, memory->part, memory->block);
    if (memory->block != memory->few)
        free(memory->block);
}

/* ---- calls ---- */

/* A direct route costs milliseconds, which a task that makes one call never gets back. */
static bool has_called_before(void)
{
    static atomic_bool has_called;
    if (atomic_load_explicit(&has_called, memory_order_relaxed))
        return true;
    atomic_store_explicit(&has_called, true, memory_order_relaxed);
    return false;
}

static void open_port(struct port *port, const struct call *call, const struct circle *circle)
{
    port->call = call;
    port->tids = circle->tids;
    port->tag = TAG_VIEW_FIRST + circle->group % TAG_VIEW_IDS;
    port->type = longs_planned_type(call->type);
    port->item_bytes = items_size(port->type);
    port->wants_routes = has_called_before();
    port->may_have_lent = port->around.is_entered = false;
}

static struct plan_task task_of(const struct call *call, const struct circle *circle)
{
    return (struct plan_task){.operation = call->operation,
                              .line = &circle->line,
                              .position = circle->position,
                              .count = (size_t)call->count,
                              .item_bytes = items_size(longs_planned_type(call->type)),
                              .is_whole = !wide_operator_number(call->function),
                              .may_be_lean = !circle->falls_back,
                              .may_shortcut = !circle->falls_back,
                              .has_cores = circle->cores == RUN_IN_ALL && !circle->falls_back,
                              .root = call->root,
                              .counts = call->counts,
                              .data_counts = call->data_counts};
}

/* Makes an allreduce ordered and closing where that matters (collective/plan.h). */
static void refine_allreduce(struct plan_task *task, const struct call *call,
                             const struct circle *circle)
{
    const bool rounds = (call->function == PvmSum || call->function == PvmProduct) &&
                        call->type >= PVM_FLOAT && call->type <= PVM_DCPLX;
    task->is_ordered = (rounds || task->is_whole) &&
                       (circle->is_ordered ||
                        plan_can_order_freely(task->line, task->count * task->item_bytes));
    task->closes = task->is_whole;
}

static int32_t kind_of(const struct call *call, const struct plan_task *task)
{
    return (int32_t)(call->operation | (unsigned)wide_operator_number(call->function) << 4 |
                     (unsigned)longs_planned_type(call->type) << KIND_TYPE_SHIFT |
                     (task->is_ordered ? KIND_ORDERED : 0u) | (task->closes ? KIND_CLOSES : 0u));
}

/* Leaves out uneven counts, which change with the members. */
static uint64_t signature_of(const struct run *run)
{
    const uint64_t count = plan_is_uneven(run->task->operation) ? 0 : run->task->count;
    const uint64_t sizes = count << 32 | (uint32_t)run->head.tag;
    const uint64_t kind = (uint64_t)run->head.kind % KIND_ORDERED;
    return sizes * UINT64_C(0x9e3779b97f4a7c15) + kind;
}

static bool fails_in_all(int status)
{
    return status == RUN_STALE || status == RUN_APART || status == RUN_FALL_BACK ||
           status == PvmMismatch || status == PvmBadParam || status == PvmNoInst;
}

static void record_outcome(struct circle *circle, const struct run *run)
{
    const int status = run->status;
    run_learn(run, &circle->cores);
    circle->falls_back = status == RUN_FALL_BACK;
    if (status == 0)
        history_succeeded(circle->history, run->head.era, run->head.call, run->word);
    else if (status < 0 && !fails_in_all(status))
        history_failed(circle->history, signature_of(run));
}

/* Returns false if the run must be repeated by another plan. The caller's part is then restored. */
static bool run_once(const struct call *call, struct circle *circle, int era, int number,
                     struct failure *failure)
{
    struct plan_task task = task_of(call, circle);
    if (call->operation == PLAN_ALLREDUCE)
        refine_allreduce(&task, call, circle);
    const bool has_plan = failure->status == 0;
    struct port port;
    struct memory memory;
    open_port(&port, call, circle);
    struct run run = {
        .port = &port_calls,
        .context = &port,
        .task = &task,
        .plan = has_plan ? &circle->plan : NULL,
        .tids = circle->tids,
        .head = {era, number, 0, has_plan ? run_count(&task) : 0, kind_of(call, &task), call->tag},
        .item_bytes = port.item_bytes,
        .status = failure->status,
        .culprit = failure->tid};
    run.word = history_word(circle->history, signature_of(&run));
    memory.block = NULL;
    if (has_plan && !(circle_plan(circle, &task) && provide_memory(&memory, &run, call)))
        run.status = PvmNoMem;
    if (run.status == 0 && circle->plan.has_stripes && circle->cores == RUN_UNKNOWN &&
        is_site_crowded(circle))
        circle->cores = RUN_LACKING;
    run_prepare(&run, circle->falls_back, circle->cores);
    run_advance(&run);
    port_reclaim(&port);
    const bool is_final = run.status != RUN_FALL_BACK;
    release_memory(&memory, run.status < 0);
    buffers_restore(&port.around);
    record_outcome(circle, &run);
    if (is_final)
        *failure = (struct failure){.status = run.status, .tid = run.culprit};
    return is_final;
}

/* A run and its repetition have the same number. So the note of a member that fails in
 * the first also ends the second in the other members. */
static void run_until_final(const struct call *call, struct circle *circle, int era, int number,
                            struct failure *failure)
{
    while (!run_once(call, circle, era, number, failure))
        continue;
}

void planned_run(const struct call *call, struct circle *circle, int era, int number,
                 struct failure *failure)
{
    struct call wide;
    if (!longs_are_narrow(call->type) || failure->status) {
        run_until_final(call, circle, era, number, failure);
        return;
    }
    failure->status = longs_widen(&wide, call, circle);
    run_until_final(&wide, circle, era, number, failure);
    failure->status = longs_narrow(&wide, call, circle, failure->status);
}
