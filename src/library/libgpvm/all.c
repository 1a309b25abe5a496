/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the view and the count of calls of each group, and makes the calls under it. */
#include "libgpvm/plain.h"

#include "base/hints.h"
#include "libgpvm/all.h"
#include "libgpvm/counts.h"
#include "libgpvm/participants.h"
#include "libgpvm/planned.h"
#include "libgpvm/refusal.h"
#include "libpvm/api/error.h"

#include "pvmall.h"

#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* This task's calls in one group. */
struct series {
    struct series *next;
    bool is_busy;  /* a thread is in a call, and owns the rest */
    int self;      /* the tid that holds the view */
    unsigned view; /* its number; 0 = none */
    bool is_frozen;
    bool has_gap;
    bool has_shrunk; /* has_shrunk_untold() was true; calls stay in the view until it ends */
    bool is_ordered;
    int calls;
    int exited;         /* a member that the view lacks, and of which this task must warn; or 0 */
    struct failure end; /* why no call of the view can succeed any more, or 0 */
    struct history history;
    struct circle circle;
    char name[];
};

/* ---- the list of series ---- */

static struct series *all_series;
static atomic_flag is_locked = ATOMIC_FLAG_INIT; /* guards the list and each |is_busy| */
static atomic_bool has_failed;                   /* a call has failed, so barriers must be noted */

static void lock_list(void)
{
    while (atomic_flag_test_and_set_explicit(&is_locked, memory_order_acquire))
        sched_yield();
}

static void unlock_list(void)
{
    atomic_flag_clear_explicit(&is_locked, memory_order_release);
}

static struct series **find_series(const char *name)
{
    struct series **link = &all_series;
    while (*link && strcmp((*link)->name, name) != 0)
        link = &(*link)->next;
    return link;
}

/* Needs the lock. Returns NULL without memory. */
static struct series *get_series(const char *name)
{
    struct series **link = find_series(name);
    if (*link)
        return *link;
    const size_t name_bytes = strlen(name) + 1;
    *link = calloc(1, sizeof(**link) + name_bytes);
    if (*link)
        memcpy((*link)->name, name, name_bytes);
    return *link;
}

/* Takes the series of |name| for this thread. Returns 0 or an error. */
static int claim_series(const char *name, struct series **series)
{
    lock_list();
    *series = get_series(name);
    int status = 0;
    if (!*series)
        status = PvmNoMem;
    else if ((*series)->is_busy)
        status = PvmAlready;
    else
        (*series)->is_busy = true;
    unlock_list();
    return status;
}

static void release_series(struct series *series)
{
    lock_list();
    series->is_busy = false;
    unlock_list();
}

/* ---- views ---- */

static bool holds_view(const struct series *series, const struct pvmi_view *view)
{
    return series->view == view->number && series->circle.group == view->group.id &&
           series->self == view->group.self;
}

static NOINLINE int adopt_view(struct series *series, const struct pvmi_view *view)
{
    if (series->circle.group != view->group.id || series->self != view->group.self)
        series->history = (struct history){0};
    circle_free(&series->circle);
    const int status = circle_make(&series->circle, &view->group);
    series->circle.history = &series->history;
    series->view = status == 0 ? view->number : 0;
    series->self = view->group.self;
    series->is_frozen = view->group.is_frozen;
    series->calls = 0;
    series->end = (struct failure){0};
    series->has_gap = series->has_shrunk = false;
    for (int i = 0; i < series->circle.line.members; i++)
        series->has_gap |= !view->group.tids[i];
    return status;
}

/* The loss of a member that the program has not been told of, another error, or nothing. */
static COLD struct failure find_loss(const char *name)
{
    struct pvmi_group group;
    struct pvmi_roll roll = {0};
    int status = pvmi_group_members(name, &group);
    if (status > 0)
        status = pvmi_group_roll(name, &group, PVMI_GIVING_ROOT, 0, &roll);
    free(roll.tids);
    return (struct failure){.status = status < 0 ? status : roll.status, .tid = roll.missing};
}

static COLD int check_membership(const char *name)
{
    struct pvmi_group group;
    const int status = pvmi_group_members(name, &group);
    for (int i = 0; status > 0 && i < group.count; i++) {
        if (group.tids[i] == group.self)
            return 0;
    }
    return status < 0 ? status : PvmNotInGroup;
}

/* A member that exits before it has made a call is in no view, so nobody gets an error for it.
 * The first member of the new view warns for all. */
static COLD int find_exited(const struct series *series)
{
    const struct circle *circle = &series->circle;
    int first = 0;
    while (!circle->tids[first])
        first++;
    const int tid = circle->tids[first] == series->self ? pvmi_group_find_exited(series->name) : 0;
    for (int i = 0; i < circle->count; i++) {
        if (circle->tids[i] == tid)
            return 0;
    }
    return tid > 0 ? tid : 0;
}

/* Agrees on a new view. Returns 0 or an error; |failure| gets a loss that the view would hide. */
static COLD int renew_view(struct series *series, struct failure *failure)
{
    struct pvmi_view view;
    int status = check_membership(series->name);
    if (status < 0)
        return status;
    status = pvmi_group_agree(series->name, &view);
    if (status == PvmNoGroup) { /* it is frozen, and a member has gone */
        pvmi_group_explain(PvmNoTask, pvm_reason());
        return PvmNoTask;
    }
    if (status < 0)
        return status;
    status = adopt_view(series, &view);
    if (status < 0 || series->is_frozen)
        return status;
    if (!series->exited)
        series->exited = find_exited(series); /* before the roll call of find_loss() */
    *failure = find_loss(series->name);
    return 0;
}

/* True if no task has joined, and a member of the view has gone without the program being told. The
 * call then goes on in the old view, so that all members learn the same: the farewell of a member
 * that has left, or the end of a member that has only exited. Otherwise the members that had begun
 * the call would get an error, and the others a sum without them. */
static COLD bool has_shrunk_untold(const struct series *series)
{
    const struct circle *circle = &series->circle;
    struct pvmi_group group;
    if (pvmi_group_members(series->name, &group) < 0)
        return false;
    for (int i = 0; i < group.count || i < circle->count; i++) {
        const int was = i < circle->count ? circle->tids[i] : 0;
        const int is = i < group.count ? group.tids[i] : 0;
        if (is && is != was)
            return false;
    }
    return pvmi_group_has_untold(series->name, circle->tids, circle->count) > 0;
}

/* Finds the view for a call. Returns 0 or an error; |failure| gets an error that this
 * member must send to the others. */
static int prepare_view(struct series *series, struct failure *failure)
{
    struct pvmi_view view;
    const int status = pvmi_group_view(series->name, &view);
    if (status < 0)
        return status;
    if (status == 0 || !holds_view(series, &view) || (series->end.status < 0 && !series->is_frozen))
        return renew_view(series, failure);
    if (view.is_current) {
        *failure = series->end;
        return 0;
    }
    series->has_shrunk |= has_shrunk_untold(series); /* before the roll call of find_loss() */
    *failure = find_loss(series->name);
    if (failure->status == 0 && !series->has_shrunk)
        failure->status = RUN_STALE;
    return 0;
}

void all_say_farewell(const char *name)
{
    struct series *series = NULL;
    lock_list();
    struct series **link = name ? find_series(name) : NULL;
    if (link && *link && !(*link)->is_busy) {
        series = *link;
        *link = series->next;
    }
    unlock_list();
    if (!series)
        return;
    struct pvmi_view view;
    if (series->end.status == 0 && pvmi_group_view(name, &view) > 0 && holds_view(series, &view)) {
        struct failure failure = {.status = series->is_frozen ? PvmNoTask : RUN_STALE,
                                  .tid = series->self};
        planned_run(&(struct call){.operation = PLAN_NOTHING}, &series->circle, (int)series->view,
                    0, &failure);
    }
    circle_free(&series->circle);
    free(series);
}

void all_note_barrier(const char *name, int count)
{
    if (!atomic_load_explicit(&has_failed, memory_order_relaxed))
        return;
    lock_list();
    const struct series *known = *find_series(name);
    const bool matters = known && !known->is_busy && known->history.failed;
    unlock_list();
    struct series *series;
    if (!matters || (count != -1 && count < pvm_gsize((char *)name)) ||
        claim_series(name, &series) < 0)
        return;
    history_resume(&series->history);
    release_series(series);
}

/* ---- calls ---- */

#define HOW_TO_RESUME                                                                              \
    "agree on the step at which they resume, for example by its PvmMin with another tag"

static COLD const char *remedy_for_mismatch(const struct call *call, const struct series *series)
{
    if (call->operation == PLAN_BROADCAST)
        return "all members must make the same call, with the same count, type, tag and root";
    if (plan_has_root(call->operation))
        return "all members must make the same call with the same type, tag and root, and the "
               "root's counts must be those of the members";
    if (plan_is_uneven(call->operation))
        return "all members must make the same call with the same type and tag, and each must "
               "expect the counts that the others give";
    if (series->is_ordered)
        return "all members must make the same call, with the same function, count, type and tag, "
               "and after pvm_fixorder()";
    return "all members must make the same call, with the same function, count, type and tag";
}

/* Returns 0, or an error and perhaps its |reason|. */
static int check_arguments(const struct call *call, const struct series *series,
                           const char **reason)
{
    const bool is_reduction = call_is_reduction(call);
    if (call->operation == PLAN_BROADCAST)
        return counts_check(call, &series->circle, reason);
    if (plan_is_uneven(call->operation))
        return series->has_gap ? PvmNoInst : counts_check(call, &series->circle, reason);
    if (!call->result || (is_reduction ? !call->function : !call->data) || call->count <= 0 ||
        call->tag < 0 || !items_size(call->type))
        return PvmBadParam;
    return series->has_gap && !is_reduction ? PvmNoInst : 0;
}

/* Returns false if this task's own arguments are valid. */
static COLD bool explain_refusal(const struct call *call)
{
    const bool is_reduction = call_is_reduction(call);
    const bool has_memory = call->result && (is_reduction || call->data);
    return explain_arguments(call->count, call->type, call->tag, has_memory, false) ||
           (is_reduction && explain_function(call->function, call->type));
}

static COLD void explain_error(const struct call *call, const struct series *series,
                               const struct failure *failure)
{
    const int status = failure->status, tid = failure->tid;
    if (run_is_loss(status))
        explain_member(status, tid, call->name, "was lost or has ended before its turn",
                       series->is_frozen
                           ? "a frozen group cannot continue without it, so the survivors must "
                             "join a new one"
                           : "the survivors can continue without it, but some may have finished "
                             "this call, so all must first " HOW_TO_RESUME);
    else if (status == RUN_APART)
        explain_member(PvmMismatch, 0, call->name,
                       "repeats a call that has failed, but the members have not all finished the "
                       "same calls",
                       "all must first " HOW_TO_RESUME);
    else if (status == PvmMismatch)
        explain_member(status, tid, call->name, "has made another call than its partner",
                       remedy_for_mismatch(call, series));
    else if (status == PvmOverflow)
        explain_member(status, 0, call->name, "has longs of 32 bits, and a value does not fit",
                       "pass PVM_INT64 or PVM_UINT64");
    else if (status == PvmNoInst && (!series->has_gap || call->operation == PLAN_BROADCAST))
        explain_member(status, tid, call->name, "has named a root that is no member",
                       "all members must pass the same root");
    else if (status == PvmNoInst)
        explain_member(status, 0, call->name,
                       "has gone and left a gap between the numbers of the "
                       "members",
                       series->is_frozen ? "fill it before pvm_freezegroup()"
                                         : "let another task join in its place");
    else if (status == PvmBadParam &&
             (plan_is_uneven(call->operation) || plan_has_root(call->operation)))
        explain_member(status, tid, call->name, "has passed an invalid argument",
                       "give memory, counts and a tag of at least 0, and a valid type");
    else if (status == PvmBadParam && !explain_refusal(call) && tid)
        explain_member(status, tid, call->name, "has passed an invalid argument",
                       "give memory, a positive count, a valid type and a tag of at least 0");
}

static COLD void warn_of_exit(struct series *series)
{
    static atomic_flag has_warned = ATOMIC_FLAG_INIT;
    char text[REASON_BYTES];
    snprintf(text, sizeof(text),
             "t%x of group \"%.200s\" has called pvm_exit() before its turn, so the result of "
             "pvm_allreduce() or a similar call lacks its part; all members must make the call, or "
             "first call pvm_lvgroup()",
             (unsigned)series->exited, series->name);
    if (!atomic_flag_test_and_set(&has_warned))
        pvmi_group_warn(text);
    series->exited = 0;
}

/* A member with invalid arguments takes part too, so that the others get its error. */
static int attempt_call(const struct call *call, struct series *series)
{
    struct failure failure = {0};
    const char *reason = NULL;
    const int status = prepare_view(series, &failure);
    if (status < 0)
        return status == PvmNoMem ? pvmi_group_abandon() : status;
    const struct call own = call_of_member(call, &series->circle);
    if (failure.status == 0)
        failure = (struct failure){.status = check_arguments(&own, series, &reason),
                                   .tid = series->self};
    if (series->circle.line.sites == 1)
        pvmi_group_expect(series->circle.line.members);
    series->calls = series->calls % INT32_MAX + 1;
    series->circle.is_ordered = series->is_ordered;
    planned_run(&own, &series->circle, (int)series->view, series->calls, &failure);
    if (failure.status == 0 && series->exited)
        warn_of_exit(series);
    if (failure.status == 0)
        return 0;
    if (failure.status != RUN_STALE)
        series->exited = 0;
    atomic_store_explicit(&has_failed, true, memory_order_relaxed);
    if (run_ends_view(failure.status))
        series->end = failure;
    if (run_is_loss(failure.status) && failure.tid && !series->is_frozen)
        pvmi_group_tell(failure.tid);
    if (reason)
        pvmi_group_explain(failure.status, reason);
    else
        explain_error(call, series, &failure);
    return failure.status == RUN_APART ? PvmMismatch : failure.status;
}

static int enter_series(const char *name, struct series **series)
{
    const int status = name && *name ? claim_series(name, series) : PvmNullGroup;
    if (status == PvmAlready)
        pvmi_group_explain(status, "another thread or a handler is in such a call of this group; "
                                   "give each its own group");
    return status;
}

int all_perform(const struct call *call)
{
    struct series *series;
    int status = enter_series(call->name, &series);
    if (status < 0)
        return status == PvmNoMem ? pvmi_group_abandon() : status;
    do
        status = attempt_call(call, series);
    while (status == RUN_STALE && !series->is_frozen);
    release_series(series);
    return status;
}

bool all_is_ordered(const char *name)
{
    lock_list();
    const struct series *series = *find_series(name);
    const bool is_ordered = series && series->is_ordered;
    unlock_list();
    return is_ordered;
}

int all_fix_order(const char *name)
{
    struct series *series;
    const int status = enter_series(name, &series);
    if (status < 0)
        return status;
    lock_list();
    series->is_ordered = true;
    unlock_list();
    release_series(series);
    participants_forget();
    return 0;
}

#pragma weak pvm_fixorder /* an old program may have its own */
int pvm_fixorder(char *group)
{
    const int status = check_membership(group);
    return result("pvm_fixorder", status < 0 ? status : all_fix_order(group));
}
