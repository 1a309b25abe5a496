/* SPDX-License-Identifier: BSD-3-Clause */
/* Queues the barrier and freeze calls of local tasks, sends them to the master and answers them. */
#include "core/groups/group_call.h"

#include "base/mem.h"
#include "core/groups/group_request.h"
#include "core/tables/local_arrivals.h"
#include "core/state/state.h"
#include "wire/receipts.h"

enum { NOT_PASSED = 1 }; /* the result of a call that only rounds can pass */

void group_calls_init(struct group_calls *calls)
{
    *calls = (struct group_calls){0};
    list_init(&calls->local_arrivals);
    list_init(&calls->pending_barriers);
    timer_init(&calls->timer, TIMER_BARRIERS);
    view_barriers_init(&calls->view_barriers);
}

static void call_destroy(struct call *call)
{
    list_remove(&call->link);
    list_remove(&call->of_conn);
    mem_free(call);
}

/* A changed record stays for group_calls_run(), since a host without calls may owe a report. */
static void arrivals_destroy_if_empty(struct local_arrivals *arrivals)
{
    if (arrivals->has_changed || !list_is_empty(&arrivals->calls) ||
        !list_is_empty(&arrivals->passed))
        return;
    list_remove(&arrivals->link);
    mem_free(arrivals);
}

static void drop_calls(struct list *calls)
{
    LIST_EACH_ENTRY(struct call, call, calls, link)
        call_destroy(call);
}

void group_calls_forget_conn(struct conn *conn)
{
    LIST_EACH_ENTRY(struct call, call, &conn->group_calls, of_conn) {
        struct local_arrivals *arrivals = call->arrivals;
        arrivals->revision = 0;
        call_destroy(call);
        arrivals_destroy_if_empty(arrivals);
    }
}

void group_calls_fini(struct node *node)
{
    LIST_EACH_ENTRY(struct local_arrivals, arrivals, &node->group_calls.local_arrivals, link) {
        drop_calls(&arrivals->calls);
        drop_calls(&arrivals->passed);
        arrivals->has_changed = false;
        arrivals_destroy_if_empty(arrivals);
    }
    pending_barriers_fini(&node->group_calls.pending_barriers);
    timer_stop(node, &node->group_calls.timer);
    view_barriers_fini(node);
    view_ends_fini(node);
}

static void set_timer(struct node *node)
{
    struct group_calls *calls = &node->group_calls;
    uint64_t at_ns = pending_barriers_deadline(&calls->pending_barriers);
    if (calls->batch_until_ns)
        at_ns = MIN_OF(at_ns, calls->batch_until_ns);
    if (at_ns == UINT64_MAX)
        timer_stop(node, &calls->timer);
    else
        timer_require(node, &calls->timer, at_ns);
}

/* ---- requests ---- */

static void mark_changed(struct node *node, struct local_arrivals *arrivals)
{
    arrivals->has_changed = true;
    node->group_calls.has_changed = true;
}

static struct local_arrivals *arrivals_of(struct node *node, uint64_t group)
{
    LIST_EACH_ENTRY(struct local_arrivals, arrivals, &node->group_calls.local_arrivals, link) {
        if (arrivals->group == group)
            return arrivals;
    }
    struct local_arrivals *arrivals = mem_calloc(1, sizeof(*arrivals));
    if (!arrivals)
        return NULL;
    arrivals->group = group;
    list_init(&arrivals->calls);
    list_init(&arrivals->passed);
    list_push_back(&node->group_calls.local_arrivals, &arrivals->link);
    return arrivals;
}

void group_calls_touch(struct node *node, uint64_t group)
{
    struct local_arrivals *arrivals = arrivals_of(node, group);
    if (arrivals)
        mark_changed(node, arrivals);
    else
        node_fatal(node, "no memory for the calls of a group");
}

/* 0 if the call may wait, else its error. */
static int32_t check_request(const struct group *group, uint32_t tid,
                             const struct wire_tm_barrier *request)
{
    if (!group || group->state == GROUP_BROKEN)
        return *request->name ? STATUS_NO_GROUP : STATUS_NULL_GROUP;
    if (group_instance(group, tid) < 0)
        return STATUS_NOT_IN_GROUP;
    if (request->kind == GROUP_CALL_FREEZE && group->state != GROUP_OPEN)
        return STATUS_DUP_GROUP;
    return request->count == -1 || request->count > 0 ? 0 : STATUS_MISMATCH;
}

/* The oldest open call of the task |tid| on |conn|, or NULL. */
static const struct call *oldest_call(const struct local_arrivals *arrivals,
                                      const struct conn *conn, uint32_t tid)
{
    LIST_EACH_ENTRY(const struct call, call, &conn->group_calls, of_conn) {
        if (call->arrivals == arrivals && call->tid == tid && !call->is_passed)
            return call;
    }
    return NULL;
}

/* Adds an open call to the summary. Only a member's oldest call gets a number, so a task with
 * several threads counts once. */
static void count_call(struct call *call, const struct group *group)
{
    struct local_arrivals *arrivals = call->arrivals;
    const struct call *first = CALL_OF(arrivals->calls.next);
    if (!call->name.number && oldest_call(arrivals, call->conn, call->tid) == call) {
        call->name.number = group_next_call(&group->seats[call->name.seat]);
        call->view = group->view.number;
    }
    call->is_visited = false;
    if (call->name.number)
        arrivals->numbered++;
    arrivals->is_mixed |= call->kind != first->kind || call->count != first->count;
}

static int call_add(struct node *node, struct conn *conn, const struct group *group,
                    const struct wire_tm_barrier *request)
{
    struct local_arrivals *arrivals = arrivals_of(node, group->id);
    struct call *call = arrivals ? mem_calloc(1, sizeof(*call)) : NULL;
    if (!call) {
        if (arrivals)
            arrivals_destroy_if_empty(arrivals);
        return -1;
    }
    call->arrivals = arrivals;
    call->conn = conn;
    call->wait = request->wait;
    call->tid = conn->task->tid;
    call->kind = (enum group_call_kind)request->kind;
    call->count = request->count == -1 ? (uint32_t)group->size : (uint32_t)request->count;
    call->names_count = request->count != -1;
    call->grace_ms = request->grace_ms;
    call->could_meet = request->could_meet;
    call->generation = request->generation;
    call->name.seat = (uint32_t)group_instance(group, call->tid);
    list_push_back(&arrivals->calls, &call->link);
    list_push_back(&conn->group_calls, &call->of_conn);
    count_call(call, group);
    mark_changed(node, arrivals);
    return 0;
}

/* The call that TM_ALL_HERE made on behalf of |conn|, or NULL. */
static struct call *find_call(const struct conn *conn, uint64_t group, bool is_passed)
{
    LIST_EACH_ENTRY(struct call, call, &conn->group_calls, of_conn) {
        if (call->arrivals->group == group && call->generation && call->is_passed == is_passed)
            return call;
    }
    return NULL;
}

/* Handles a task that comes from a closed shared-memory barrier. Returns true if its call was
 * counted already; that call then takes over the request. */
static bool resume_counted_call(struct node *node, const struct conn *conn, uint64_t group,
                                const struct wire_tm_barrier *request)
{
    struct call *open = find_call(conn, group, false), *passed = find_call(conn, group, true);
    if (open && open->generation == request->generation) {
        open->wait = request->wait;
        open->generation = 0;
        open->arrivals->is_impatient = true;
        mark_changed(node, open->arrivals);
        return true;
    }
    if (!passed)
        return false;
    struct local_arrivals *arrivals = passed->arrivals;
    const bool is_answered = passed->generation == request->generation;
    if (is_answered)
        node_answer_done(node, passed->conn, request->wait, passed->status);
    call_destroy(passed);
    arrivals_destroy_if_empty(arrivals);
    return is_answered;
}

void barrier_request(struct node *node, struct conn *conn, const struct message *message)
{
    struct wire_tm_barrier request = message->tm_barrier;
    const struct group *group = teams_find_group(&node->teams, conn->task->tid, request.name);
    if (group && group_instance(group, conn->task->tid) >= 0) {
        shm_barrier_withdraw(node, group->id);
        if (resume_counted_call(node, conn, group->id, &request))
            return;
    }
    request.generation = 0;
    int32_t status = request.kind <= GROUP_CALL_FREEZE || request.kind == GROUP_CALL_VERDICT
                         ? check_request(group, conn->task->tid, &request)
                         : STATUS_BAD_PARAM;
    /* The closing of the shared-memory barrier makes a call for each member if all were waiting. It
     * is over, and this task has no such call, so the barrier has not passed. */
    if (status == 0 && request.kind == GROUP_CALL_VERDICT && !shm_barrier_find(node, group->id))
        status = NOT_PASSED;
    if (status == 0 && call_add(node, conn, group, &request) < 0)
        status = STATUS_NO_MEM;
    if (status != 0)
        node_answer_done(node, conn, request.wait, status);
    else if (message->tm_barrier.generation)
        arrivals_of(node, group->id)->is_impatient = true;
}

/* The answer to WIRE_VIEW_NEEDS (wire/receipts.h). */
static int32_t barrier_needs(const struct group *group, uint64_t question)
{
    const uint64_t count = question >> 32;
    const int32_t instance = group_instance(group, (uint32_t)question);
    if (instance < 0)
        return 0;
    if (group->size > count)
        return STATUS_MISMATCH;
    return group->lost && group->size < count ? STATUS_NO_TASK : 1;
}

/* True if this TM_VIEW does not wait for other members; |*status| is then its answer. */
static bool answers_at_once(const struct group *group, uint32_t tid,
                            const struct wire_tm_view *request, int32_t *status)
{
    const struct wire_tm_barrier as_barrier = {.name = request->name, .count = -1};
    *status = check_request(group, tid, &as_barrier);
    if (*status < 0)
        return true;
    if (request->kind == WIRE_VIEW_AGREE)
        return false;
    if (request->kind == WIRE_VIEW_NEEDS)
        *status = barrier_needs(group, request->number);
    else if (request->kind == WIRE_VIEW_CHECK)
        *status = group->view.since && group->view.since <= request->number;
    else
        *status = STATUS_BAD_PARAM;
    return true;
}

void view_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_view *view = &message->tm_view;
    const struct group *group = teams_find_group(&node->teams, conn->task->tid, view->name);
    const struct wire_tm_barrier request = {.wait = view->wait,
                                            .kind = GROUP_CALL_AGREE,
                                            .count = GROUP_AGREE_COUNT,
                                            .could_meet = view->could_meet};
    int32_t status;
    if (answers_at_once(group, conn->task->tid, view, &status))
        node_answer_done(node, conn, view->wait, status);
    else if (call_add(node, conn, group, &request) < 0)
        node_answer_done(node, conn, view->wait, STATUS_NO_MEM);
}

/* Makes the call |request| for each local member. */
static void call_for_members(struct node *node, const struct group *group,
                             struct local_arrivals *arrivals, const struct wire_tm_barrier *request)
{
    drop_calls(&arrivals->passed); /* all have passed the previous generation */
    for (size_t i = 0; i < group->seat_count; i++) {
        const uint32_t tid = group->seats[i].tid;
        const struct task *task = node_is_own_tid(node, tid) ? task_find(&node->tasks, tid) : NULL;
        if (!task || !task->conn)
            continue;
        /* A task may have joined just now, or have asked for the verdict already. */
        if (request->kind == GROUP_CALL_VERDICT &&
            (i >= group->view.count || group->view.tids[i] != tid ||
             oldest_call(arrivals, task->conn, tid)))
            continue;
        if (call_add(node, task->conn, group, request) < 0)
            node_fatal(node, "no memory for the calls of a group");
    }
}

void all_here_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_all_here *all = &message->tm_all_here;
    const struct group *group = teams_find_group(&node->teams, conn->task->tid, all->name);
    struct shm_barrier_record *shm_barrier = group ? shm_barrier_find(node, group->id) : NULL;
    struct local_arrivals *arrivals = shm_barrier ? arrivals_of(node, group->id) : NULL;
    const struct wire_tm_barrier request = {.count = -1,
                                            .grace_ms = all->grace_ms,
                                            .could_meet = WIRE_MEETS_IN_MEMORY,
                                            .generation = all->generation};
    if (!arrivals || shm_barrier->view || all->generation != shm_barrier->generation + 1 ||
        group_instance(group, conn->task->tid) < 0)
        return; /* a duplicate, or the barrier is closed */
    shm_barrier->generation = all->generation;
    shm_barrier_invite(node, group, shm_barrier);
    call_for_members(node, group, arrivals, &request);
}

void group_calls_take_back(struct node *node, const struct event *event)
{
    struct shm_barrier_outcome outcome;
    if (!shm_barrier_closed(node, event, &outcome))
        return;
    const struct group *group = group_by_id(&node->groups, outcome.group);
    const struct wire_tm_barrier request = {
        .kind = GROUP_CALL_VERDICT, .count = -1, .generation = outcome.awaited};
    group_calls_touch(node, outcome.group);
    struct local_arrivals *arrivals = arrivals_of(node, outcome.group);
    if (!group || !arrivals)
        return;
    if (outcome.awaited)
        call_for_members(node, group, arrivals, &request);
    view_barrier_take_back(node, &outcome, arrivals);
}

const struct group *group_call_of(const struct node *node, uint32_t tid, enum group_call_kind *kind)
{
    LIST_EACH_ENTRY(struct local_arrivals, arrivals, &node->group_calls.local_arrivals, link) {
        LIST_EACH_ENTRY(struct call, call, &arrivals->calls, link) {
            if (call->tid != tid)
                continue;
            *kind = call->kind;
            return group_by_id(&node->groups, arrivals->group);
        }
    }
    return NULL;
}

/* ---- answering tasks, sending to the master ---- */

/* True if the call is decided; |*status| is then its result. The first case that applies counts:
 * the call has passed in rounds, the group is gone, the caller has left, the log has answered the
 * call, the group is broken, or the call needs rounds and the view has ended. */
static bool is_answered(const struct call *call, const struct group *group, int32_t *status)
{
    const struct group_seat *seat = group ? &group->seats[call->name.seat] : NULL;
    *status = call->has_passed_rounds ? STATUS_OK : STATUS_NO_GROUP;
    if (!seat || call->has_passed_rounds)
        return true;
    *status = STATUS_NOT_IN_GROUP;
    if (seat->tid != call->tid)
        return true;
    *status = seat->status;
    if (call->name.number && seat->number - call->name.number <= INT32_MAX)
        return true;
    /* Another host may have passed: then the end of the view releases the call. */
    if (call->is_in_rounds && group->view.state != VIEW_ENDED)
        return false;
    *status = group->state == GROUP_BROKEN ? STATUS_NO_GROUP : NOT_PASSED;
    return group->state == GROUP_BROKEN ||
           (call->kind == GROUP_CALL_VERDICT && group->view.state == VIEW_ENDED);
}

/* Fills in the view that the successful |call| has given its caller, if any. A view that is newer
 * than the call was opened by this call's result, because a view opens only when every member has
 * called. */
static bool find_view(const struct call *call, const struct group *group,
                      struct wire_tm_viewed *viewed)
{
    if (call->kind == GROUP_CALL_BARRIER || call->kind == GROUP_CALL_VERDICT ||
        group->view.number == call->view)
        return false;
    *viewed = (struct wire_tm_viewed){call->wait, group->id,
                                      group->state == GROUP_OPEN ? GROUP_OPEN : GROUP_FROZEN,
                                      group->view.number, {group->view.count, group->view.tids}};
    return true;
}

/* A successful freeze is answered with the final list of members. */
static void answer_call(struct node *node, const struct call *call, const struct group *group,
                        int32_t status)
{
    struct wire_group_info info;
    struct message message = {.type = TM_GROUPINFO, .tm_groupinfo = {.wait = call->wait}};
    const bool is_passed = call->kind == GROUP_CALL_FREEZE ? status > 0 : status == STATUS_OK;
    struct message viewed = {.type = TM_VIEWED};
    if (is_passed && find_view(call, group, &viewed.tm_viewed)) {
        node_answer(node, call->conn, &viewed);
        return;
    }
    if (call->kind == GROUP_CALL_AGREE && (is_passed || status == STATUS_MISMATCH))
        status = 1; /* ask again */
    if (call->kind == GROUP_CALL_FREEZE && status > 0 &&
        group_describe(node, group, &node->scratch, &info) == 0) {
        message.tm_groupinfo.groups = (struct wire_group_info_list){1, &info};
        node_answer(node, call->conn, &message);
        return;
    }
    node_answer_done(node, call->conn, call->wait, status);
}

/* Releases the participants if all calls succeeded. Otherwise closes the barrier, and each task
 * asks for its result. */
static void answer_shm_barrier(struct node *node, const struct local_arrivals *arrivals)
{
    const struct shm_barrier_record *shm_barrier = shm_barrier_find(node, arrivals->group);
    if (!shm_barrier)
        return;
    bool all_pass = true;
    LIST_EACH_ENTRY(struct call, call, &arrivals->calls, link)
        all_pass &= call->generation == 0;
    LIST_EACH_ENTRY(struct call, call, &arrivals->passed, link)
        all_pass &= call->status == 0;
    if (all_pass)
        shm_barrier_open(node, shm_barrier);
    else
        shm_barrier_withdraw(node, arrivals->group);
}

/* True if the result of |call| shows its caller that members were lost (core/tables/roll.h): it has
 * failed with PvmNoTask, or it has passed with a count that is the present size of the group. */
static bool tells_of_losses(const struct call *call, const struct group *group)
{
    if (call->is_in_rounds && !group->view.since)
        return false; /* it passed before the last change */
    return call->status == STATUS_NO_TASK ||
           (call->status == STATUS_OK && call->names_count && call->count == group->size);
}

static void answer_calls(struct node *node, struct local_arrivals *arrivals,
                         const struct group *group)
{
    bool is_of_shm_barrier = false;
    arrivals->revision = group ? group->revision : 0;
    arrivals->numbered = arrivals->local_members = 0;
    arrivals->is_mixed = false;
    LIST_EACH_ENTRY(struct call, call, &arrivals->calls, link) {
        if (!is_answered(call, group, &call->status)) {
            call->is_in_rounds &= group->view.state != VIEW_ENDED;
            count_call(call, group);
            continue;
        }
        if (group && tells_of_losses(call, group))
            roll_told(&node->groups.rolls, group, call->name.seat);
        if (call->generation) {
            is_of_shm_barrier = call->is_passed = true;
            list_move_back(&arrivals->passed, &call->link);
        } else {
            answer_call(node, call, group, call->status);
            call_destroy(call);
        }
    }
    if (is_of_shm_barrier)
        answer_shm_barrier(node, arrivals);
}

struct passing {
    struct node *node;
    const struct local_arrivals *arrivals;
    const struct group *group;
};

/* A shm_barrier_member_f. A barrier in memory cannot tell of a loss, so it must wait for that. */
static struct conn *passing_conn(void *context, uint32_t tid)
{
    const struct passing *passing = context;
    const struct task *task = task_find(&passing->node->tasks, tid);
    const struct call *call =
        task && task->conn ? oldest_call(passing->arrivals, task->conn, tid) : NULL;
    int32_t status;
    if (!call || call->kind == GROUP_CALL_FREEZE || !call->could_meet || call->generation ||
        roll_has_untold_loss(&passing->node->groups.rolls, passing->group, call->name.seat))
        return NULL;
    return is_answered(call, passing->group, &status) && status == 0 ? call->conn : NULL;
}

/* Answers the calls that a barrier has just decided. */
static void release_calls(struct node *node, struct local_arrivals *arrivals,
                          const struct group *group)
{
    struct passing passing = {node, arrivals, group};
    if (group && group->state != GROUP_BROKEN)
        shm_barrier_offer(node, group, passing_conn, &passing);
    arrivals->is_impatient = false;
    answer_calls(node, arrivals, group);
}

/* True if the barrier needs local members that have not called yet. */
static bool expects_local_members(const struct node *node, struct local_arrivals *arrivals,
                                  const struct group *group)
{
    if (arrivals->is_overdue || arrivals->is_mixed ||
        CALL_OF(arrivals->calls.next)->count != group->size)
        return false;
    if (!arrivals->local_members || arrivals->local_changes != group->changes) {
        arrivals->local_members = 0;
        arrivals->local_changes = group->changes;
        for (size_t i = 0; i < group->seat_count; i++) {
            const uint32_t tid = group->seats[i].tid;
            if (tid && node_is_own_tid(node, tid))
                arrivals->local_members++;
        }
    }
    return arrivals->numbered < arrivals->local_members;
}

static void send_to_master(struct node *node, const struct message *batch)
{
    if (node_is_master(node))
        barrier_message(node, node->config.epoch, batch);
    else
        node_send(node, node_master(node), batch);
}

/* Consecutive calls of the same kind and count go in one message. */
static void send_calls(struct node *node, struct local_arrivals *arrivals)
{
    struct message message = {.type = DM_BARRIER};
    struct wire_dm_barrier *batch = &message.dm_barrier;
    size_t count = 0;
    struct list *pos = &arrivals->calls;
    for (; pos->prev != &arrivals->calls && !CALL_OF(pos->prev)->is_visited; pos = pos->prev)
        count++;
    struct wire_group_call *names = arena_calloc(&node->scratch, count, sizeof(*names));
    if (!names) {
        node_fatal(node, "no memory for the calls of a group");
        return;
    }
    batch->group = arrivals->group;
    batch->calls.items = names;
    for (; pos != &arrivals->calls; pos = pos->next) {
        struct call *call = CALL_OF(pos);
        call->is_visited = true;
        if (call->is_sent || !call->name.number)
            continue;
        if (batch->calls.count && (batch->count != call->count || batch->kind != call->kind)) {
            send_to_master(node, &message);
            batch->calls.count = 0;
        }
        batch->kind = (uint8_t)call->kind;
        batch->count = call->count;
        batch->grace_ms = call->grace_ms;
        names[batch->calls.count++] = call->name;
        call->is_sent = true;
    }
    if (batch->calls.count)
        send_to_master(node, &message);
}

static void arrivals_run(struct node *node, struct local_arrivals *arrivals)
{
    const struct group *group = group_by_id(&node->groups, arrivals->group);
    if (!group || group->revision != arrivals->revision)
        answer_calls(node, arrivals, group);
    if (group && group->view.state != VIEW_ENDED) {
        while (view_barrier_run(node, group, arrivals))
            release_calls(node, arrivals, group);
        return;
    }
    arrivals->is_impatient = false;
    if (list_is_empty(&arrivals->calls))
        return;
    if (!expects_local_members(node, arrivals, group)) {
        if (node_master(node))
            send_calls(node, arrivals);
    } else if (!node->group_calls.batch_until_ns) {
        node->group_calls.batch_until_ns = node->now_ns + GROUP_BATCH_NS;
        set_timer(node);
    }
}

bool group_calls_run(struct node *node)
{
    struct group_calls *calls = &node->group_calls;
    if (!calls->has_changed)
        return false;
    calls->has_changed = false;
    LIST_EACH_ENTRY(struct local_arrivals, arrivals, &calls->local_arrivals, link) {
        if (!arrivals->has_changed)
            continue;
        arrivals->has_changed = false;
        arrivals_run(node, arrivals);
        arrivals_destroy_if_empty(arrivals);
    }
    return calls->barriers_changed && node_is_master(node);
}

void group_calls_passed(struct node *node, const struct wire_cmd_group_pass *pass)
{
    const struct group *group = group_by_id(&node->groups, pass->group);
    LIST_EACH_ENTRY(struct local_arrivals, arrivals, &node->group_calls.local_arrivals, link) {
        if (arrivals->group != pass->group)
            continue;
        release_calls(node, arrivals, group);
        arrivals_destroy_if_empty(arrivals);
    }
    if (group && group->view.state == VIEW_OPEN)
        group_calls_touch(node, group->id);
    group_calls_changed(node);
}

void group_calls_restored(struct node *node)
{
    LIST_EACH_ENTRY(struct group, group, &node->groups.all, link) {
        if (group->view.state != VIEW_ENDED)
            group_calls_touch(node, group->id);
    }
    group_calls_changed(node);
}

void group_calls_changed(struct node *node)
{
    shm_barriers_review(node);
    view_barriers_review(node);
    LIST_EACH_ENTRY(struct local_arrivals, arrivals, &node->group_calls.local_arrivals, link)
        mark_changed(node, arrivals);
    node->group_calls.barriers_changed = true;
}

void group_calls_again(struct node *node)
{
    view_barriers_again(node);
    LIST_EACH_ENTRY(struct local_arrivals, arrivals, &node->group_calls.local_arrivals, link) {
        LIST_EACH_ENTRY(struct call, call, &arrivals->calls, link)
            call->is_sent = call->is_visited = false;
        mark_changed(node, arrivals);
    }
}

/* ---- at the master ---- */

void barrier_message(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_barrier *arrived = &message->dm_barrier;
    struct group_calls *calls = &node->group_calls;
    const struct group *group = group_by_id(&node->groups, arrived->group);
    if (arrived->kind >= GROUP_CALL_KINDS || arrived->count == 0 || arrived->count > INT32_MAX) {
        node->counters.peer_malformed++;
        return;
    }
    if (!node_is_master(node) || !group)
        return; /* the sender repeats it to the next master; or the group is gone */
    if (pending_barriers_arrive(&calls->pending_barriers, group, arrived) < 0)
        node_fatal(node, "no memory for the calls of a group");
    calls->barriers_changed = true;
}

static void propose_pass(struct node *node, struct pending_barrier *pending)
{
    struct message command = {.type = CMD_GROUP_PASS};
    const struct group *group = group_by_id(&node->groups, pending->group);
    const bool opens_view = pending->status >= 0 && group;
    command.cmd_group_pass = (struct wire_cmd_group_pass){
        .group = pending->group,
        .status = pending->status,
        .freezes = pending->kind == GROUP_CALL_FREEZE && pending->status > 0,
        .calls = {pending->call_count, pending->calls},
        .step = opens_view ? VIEW_OPENS : VIEW_STAYS};
    if (command_propose(node, &command))
        pending->state = PENDING_PROPOSED;
    else
        node->group_calls.barriers_changed = true; /* retry in the next step */
}

void pending_barriers_run(struct node *node)
{
    struct group_calls *calls = &node->group_calls;
    if (!calls->barriers_changed)
        return;
    calls->barriers_changed = !view_ends_run(node);
    pending_barriers_review(&calls->pending_barriers, &node->groups, node->now_ns);
    LIST_EACH_ENTRY(struct pending_barrier, pending, &calls->pending_barriers, link) {
        if (pending->state == PENDING_DECIDED)
            propose_pass(node, pending);
    }
    set_timer(node);
}

void group_calls_timer(struct node *node, struct timer *timer)
{
    struct group_calls *calls = &node->group_calls;
    calls->barriers_changed = true;
    if (calls->batch_until_ns && calls->batch_until_ns <= node->now_ns) {
        calls->batch_until_ns = 0;
        LIST_EACH_ENTRY(struct local_arrivals, arrivals, &calls->local_arrivals, link) {
            arrivals->is_overdue = true;
            mark_changed(node, arrivals);
        }
    }
    set_timer(node);
}

void pending_barriers_master_ended(struct node *node)
{
    pending_barriers_fini(&node->group_calls.pending_barriers);
    view_ends_fini(node);
    set_timer(node);
}
