/* SPDX-License-Identifier: BSD-3-Clause */
/* Calls that wait for other members: see the header. */
#include "core/replicated/group_call.h"

#include "base/mem.h"
#include "core/hosts/member.h"
#include "core/replicated/group_request.h"
#include "core/replicated/lend.h"

struct call {
    struct list link;      /* in a gathering, oldest first */
    struct conn *conn;
    uint32_t wait;
    uint32_t tid;
    enum gate_kind kind;
    uint32_t count;
    uint32_t grace_ms;
    struct wire_group_call name; /* .number 0: another thread of the task called before */
    bool could_meet;       /* in memory: core/replicated/shm_barrier.h */
    uint32_t generation;         /* for which the caller waits there; 0: he waits for an answer */
    int32_t status;        /* when let through there */
    bool is_sent;          /* to the master of now */
};

struct gathering {
    struct list link;
    uint64_t group;
    bool is_stirred;
    bool is_impatient;     /* waits for nobody else of this host */
    struct list calls;
    /* calls from the shared-memory barrier: opened for them, unless it was closed before */
    struct list passed;
};

#define CALL_OF(pos) LIST_ENTRY(pos, struct call, link)
#define GATHERING_OF(pos) LIST_ENTRY(pos, struct gathering, link)

void group_calls_init(struct group_calls *calls)
{
    *calls = (struct group_calls){0};
    list_init(&calls->gatherings);
    list_init(&calls->gates);
    timer_init(&calls->timer, TIMER_GATES);
}

static void call_destroy(struct call *call)
{
    list_remove(&call->link);
    mem_free(call);
}

static void gathering_destroy_if_empty(struct gathering *gathering)
{
    if (!list_is_empty(&gathering->calls) || !list_is_empty(&gathering->passed))
        return;
    list_remove(&gathering->link);
    mem_free(gathering);
}

/* NULL = those of all. */
static void forget(struct list *calls, const struct conn *conn)
{
    LIST_EACH(pos, following, calls) {
        if (!conn || CALL_OF(pos)->conn == conn)
            call_destroy(CALL_OF(pos));
    }
}

void group_calls_forget_conn(struct node *node, const struct conn *conn)
{
    LIST_EACH(pos, following, &node->group_calls.gatherings) {
        forget(&GATHERING_OF(pos)->calls, conn);
        forget(&GATHERING_OF(pos)->passed, conn);
        gathering_destroy_if_empty(GATHERING_OF(pos));
    }
}

void group_calls_fini(struct node *node)
{
    group_calls_forget_conn(node, NULL);
    gates_fini(&node->group_calls.gates);
    timer_stop(node, &node->group_calls.timer);
}

static void set_timer(struct node *node)
{
    struct group_calls *calls = &node->group_calls;
    uint64_t at_ns = gates_deadline(&calls->gates);
    if (calls->patience_ends_ns)
        at_ns = MIN_OF(at_ns, calls->patience_ends_ns);
    if (at_ns == UINT64_MAX)
        timer_stop(node, &calls->timer);
    else if (timer_set(node, &calls->timer, at_ns) < 0)
        node_fatal(node, "no memory for a deadline");
}

/* ---- asking ---- */

static void stir(struct node *node, struct gathering *gathering)
{
    gathering->is_stirred = true;
    node->group_calls.is_stirred = true;
}

static struct gathering *gathering_of(struct node *node, uint64_t group)
{
    LIST_EACH(pos, following, &node->group_calls.gatherings) {
        if (GATHERING_OF(pos)->group == group)
            return GATHERING_OF(pos);
    }
    struct gathering *gathering = mem_calloc(1, sizeof(*gathering));
    if (!gathering)
        return NULL;
    gathering->group = group;
    list_init(&gathering->calls);
    list_init(&gathering->passed);
    list_push_back(&node->group_calls.gatherings, &gathering->link);
    return gathering;
}

/* What the call comes to before anybody else is asked: 0 = it waits. */
static int32_t refusal(const struct group *group, uint32_t tid, const struct wire_tm_gate *gate)
{
    if (!group || group->state == GROUP_BROKEN)
        return *gate->name ? STATUS_NO_GROUP : STATUS_NULL_GROUP;
    if (group_instance(group, tid) < 0)
        return STATUS_NOT_IN_GROUP;
    if (gate->kind == GATE_FREEZE && group->state != GROUP_OPEN)
        return STATUS_DUP_GROUP;
    return gate->count == -1 || gate->count > 0 ? 0 : STATUS_MISMATCH;
}

static int keep(struct node *node, struct conn *conn, const struct group *group,
                const struct wire_tm_gate *gate)
{
    struct gathering *gathering = gathering_of(node, group->id);
    struct call *call = gathering ? mem_calloc(1, sizeof(*call)) : NULL;
    if (!call) {
        if (gathering)
            gathering_destroy_if_empty(gathering);
        return -1;
    }
    call->conn = conn;
    call->wait = gate->wait;
    call->tid = conn->task->tid;
    call->kind = (enum gate_kind)gate->kind;
    call->count = gate->count == -1 ? (uint32_t)group->size : (uint32_t)gate->count;
    call->grace_ms = gate->grace_ms;
    call->could_meet = gate->could_meet != 0;
    call->generation = gate->generation;
    call->name.seat = (uint32_t)group_instance(group, call->tid);
    list_push_back(&gathering->calls, &call->link);
    stir(node, gathering);
    return 0;
}

/* The call of the same task from a shared-memory barrier. */
static struct call *find_call(const struct list *calls, const struct conn *conn)
{
    LIST_EACH(pos, following, calls) {
        if (CALL_OF(pos)->conn == conn && CALL_OF(pos)->generation)
            return CALL_OF(pos);
    }
    return NULL;
}

/* True: the shared-memory barrier in which the caller waited was closed, but everybody in there had
 * been counted. */
static bool has_called(struct node *node, const struct conn *conn, uint64_t group,
                       const struct wire_tm_gate *gate)
{
    struct gathering *gathering = gathering_of(node, group);
    struct call *open = gathering ? find_call(&gathering->calls, conn) : NULL;
    struct call *passed = gathering ? find_call(&gathering->passed, conn) : NULL;
    bool is_answered = false;
    if (open && open->generation == gate->generation) {
        open->wait = gate->wait;
        open->generation = 0;
        return true;
    }
    if (passed) {
        is_answered = passed->generation == gate->generation;
        if (is_answered)
            node_answer_done(node, passed->conn, gate->wait, passed->status);
        call_destroy(passed);
    }
    if (gathering)
        gathering_destroy_if_empty(gathering);
    return is_answered;
}

void gate_request(struct node *node, struct conn *conn, const struct message *message)
{
    struct wire_tm_gate gate = message->tm_gate;
    const struct group *group = group_find(&node->groups, gate.name);
    if (group && group_instance(group, conn->task->tid) >= 0) {
        shm_barrier_withdraw(node, group->id);
        if (has_called(node, conn, group->id, &gate))
            return;
    }
    gate.generation = 0;
    int32_t status = gate.kind < GATE_KINDS ? refusal(group, conn->task->tid, &gate)
                                            : STATUS_BAD_PARAM;
    if (status == 0 && keep(node, conn, group, &gate) < 0)
        status = STATUS_NO_MEM;
    if (status < 0)
        node_answer_done(node, conn, gate.wait, status);
}

void all_here_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_all_here *all = &message->tm_all_here;
    const struct group *group = group_find(&node->groups, all->name);
    struct shm_barrier_record *shm_barrier = group ? shm_barrier_find(node, group->id) : NULL;
    struct gathering *gathering = shm_barrier ? gathering_of(node, group->id) : NULL;
    const struct wire_tm_gate gate = {
        .count = -1, .grace_ms = all->grace_ms, .could_meet = 1, .generation = all->generation};
    if (!gathering || all->generation != shm_barrier->generation + 1 ||
        group_instance(group, conn->task->tid) < 0)
        return; /* two may have been the last; or it was closed */
    shm_barrier->generation = all->generation;
    forget(&gathering->passed, NULL); /* they did, or would not be here */
    for (size_t i = 0; i < group->seat_count; i++) {
        const uint32_t tid = group->seats[i].tid;
        const struct task *task = node_is_own_tid(node, tid) ? task_find(&node->tasks, tid) : NULL;
        if (task && task->conn && keep(node, task->conn, group, &gate) < 0)
            node_fatal(node, "no memory for the calls of a group");
    }
}

const struct group *group_call_of(const struct node *node, uint32_t tid, enum gate_kind *kind)
{
    LIST_EACH(pos, following, &node->group_calls.gatherings) {
        LIST_EACH(at, next, &GATHERING_OF(pos)->calls) {
            if (CALL_OF(at)->tid != tid)
                continue;
            *kind = CALL_OF(at)->kind;
            return group_by_id(&node->groups, GATHERING_OF(pos)->group);
        }
    }
    return NULL;
}

/* ---- answering and telling ---- */

/* True: |*status| is the answer. */
static bool is_answered(const struct call *call, const struct group *group, int32_t *status)
{
    const struct group_seat *seat = group ? &group->seats[call->name.seat] : NULL;
    *status = STATUS_NO_GROUP;
    if (!seat)
        return true;
    *status = STATUS_NOT_IN_GROUP;
    if (seat->tid != call->tid)
        return true;
    *status = seat->status;
    if (call->name.number && seat->number >= call->name.number)
        return true;
    *status = STATUS_NO_GROUP;
    return group->state == GROUP_BROKEN;
}

/* One call of a member at a time has a number, the oldest: a task with threads counts once. */
static void number(const struct gathering *gathering, struct call *call, const struct group *group)
{
    LIST_EACH(pos, following, &gathering->calls) {
        if (CALL_OF(pos)->tid != call->tid)
            continue;
        if (CALL_OF(pos) == call)
            call->name.number = group->seats[call->name.seat].number + 1;
        return;
    }
}

/* Who froze the group learns who is in it, now that nobody joins any more. */
static void answer(struct node *node, const struct call *call, const struct group *group,
                   int32_t status)
{
    struct wire_group_info info;
    struct message message = {.type = TM_GROUPINFO, .tm_groupinfo = {.wait = call->wait}};
    if (call->kind == GATE_FREEZE && status > 0 &&
        group_describe(node, group, &node->scratch, &info) == 0) {
        message.tm_groupinfo.groups = (struct wire_group_info_list){1, &info};
        node_answer(node, call->conn, &message);
        return;
    }
    node_answer_done(node, call->conn, call->wait, status);
}

/* They pass together or come for their answers. */
static void answer_shm_barrier(struct node *node, const struct gathering *gathering)
{
    const struct shm_barrier_record *shm_barrier = shm_barrier_find(node, gathering->group);
    if (!shm_barrier)
        return;
    bool all_pass = true;
    LIST_EACH(pos, following, &gathering->calls)
        all_pass &= CALL_OF(pos)->generation == 0;
    LIST_EACH(pos, following, &gathering->passed)
        all_pass &= CALL_OF(pos)->status == 0;
    if (all_pass)
        shm_barrier_open(node, shm_barrier);
    else
        shm_barrier_withdraw(node, gathering->group);
}

static void answer_calls(struct node *node, struct gathering *gathering, const struct group *group)
{
    bool is_of_shm_barrier = false;
    LIST_EACH(pos, following, &gathering->calls) {
        struct call *call = CALL_OF(pos);
        if (!is_answered(call, group, &call->status)) {
            if (!call->name.number)
                number(gathering, call, group);
        } else if (call->generation) {
            is_of_shm_barrier = true;
            list_remove(&call->link);
            list_push_back(&gathering->passed, &call->link);
        } else {
            answer(node, call, group, call->status);
            call_destroy(call);
        }
    }
    if (is_of_shm_barrier)
        answer_shm_barrier(node, gathering);
}

/* Others of this host are to come before it can be full. */
static bool can_wait(const struct node *node, const struct gathering *gathering,
                     const struct group *group)
{
    const enum gate_kind kind = CALL_OF(gathering->calls.next)->kind;
    size_t missing = 0;
    if (gathering->is_impatient)
        return false;
    for (size_t i = 0; i < group->seat_count; i++)
        missing += group->seats[i].tid && node_is_own_tid(node, group->seats[i].tid);
    LIST_EACH(pos, following, &gathering->calls) {
        if (CALL_OF(pos)->count != group->size || CALL_OF(pos)->kind != kind)
            return false;
        missing -= CALL_OF(pos)->name.number != 0;
    }
    return missing > 0;
}

static void send(struct node *node, const struct message *message)
{
    if (node_is_master(node))
        gate_message(node, node->config.epoch, message);
    else
        node_send(node, node_master(node), message);
}

/* Those who call for the same go together, in the order in which they came. */
static void tell_master(struct node *node, struct gathering *gathering)
{
    struct message message = {.type = DM_GATE};
    struct wire_dm_gate *gate = &message.dm_gate;
    size_t count = 0;
    LIST_EACH(pos, following, &gathering->calls)
        count++;
    struct wire_group_call *names = arena_calloc(&node->scratch, count, sizeof(*names));
    if (!names) {
        node_fatal(node, "no memory for the calls of a group");
        return;
    }
    gate->group = gathering->group;
    gate->calls.items = names;
    LIST_EACH(pos, following, &gathering->calls) {
        struct call *call = CALL_OF(pos);
        if (call->is_sent || !call->name.number)
            continue;
        if (gate->calls.count && (gate->count != call->count || gate->kind != call->kind ||
                                  gate->could_meet != call->could_meet)) {
            send(node, &message);
            gate->calls.count = 0;
        }
        gate->kind = (uint8_t)call->kind;
        gate->count = call->count;
        gate->grace_ms = call->grace_ms;
        gate->could_meet = call->could_meet;
        names[gate->calls.count++] = call->name;
        call->is_sent = true;
    }
    if (gate->calls.count)
        send(node, &message);
}

static void run(struct node *node, struct gathering *gathering)
{
    const struct group *group = group_by_id(&node->groups, gathering->group);
    answer_calls(node, gathering, group);
    if (list_is_empty(&gathering->calls))
        return;
    if (!can_wait(node, gathering, group)) {
        if (node_master(node))
            tell_master(node, gathering);
    } else if (!node->group_calls.patience_ends_ns) {
        node->group_calls.patience_ends_ns = node->now_ns + GROUP_PATIENCE_NS;
        set_timer(node);
    }
}

bool group_calls_run(struct node *node)
{
    struct group_calls *calls = &node->group_calls;
    if (!calls->is_stirred)
        return false;
    calls->is_stirred = false;
    LIST_EACH(pos, following, &calls->gatherings) {
        struct gathering *gathering = GATHERING_OF(pos);
        if (!gathering->is_stirred)
            continue;
        gathering->is_stirred = false;
        run(node, gathering);
        gathering_destroy_if_empty(gathering);
    }
    return calls->gates_stirred && node_is_master(node);
}

struct passing {
    const struct gathering *gathering;
    const struct group *group;
};

/* Whoever is at the barrier and is let through now: a shm_barrier_member_f. */
static struct conn *who_passes(void *context, uint32_t tid)
{
    const struct passing *passing = context;
    LIST_EACH(pos, following, &passing->gathering->calls) {
        const struct call *call = CALL_OF(pos);
        int32_t status;
        if (call->tid == tid && call->name.number && call->kind == GATE_BARRIER)
            return call->could_meet && !call->generation &&
                           is_answered(call, passing->group, &status) && status == 0
                       ? call->conn
                       : NULL;
    }
    return NULL;
}

void group_calls_passed(struct node *node, const struct wire_cmd_group_pass *pass)
{
    const struct group *group = group_by_id(&node->groups, pass->group);
    LIST_EACH(pos, following, &node->group_calls.gatherings) {
        struct gathering *gathering = GATHERING_OF(pos);
        struct passing passing = {gathering, group};
        if (gathering->group != pass->group)
            continue;
        if (group)
            shm_barrier_offer(node, group, pass->shm_barrier, who_passes, &passing);
        answer_calls(node, gathering, group);
        gathering_destroy_if_empty(gathering);
    }
    group_calls_changed(node);
}

void group_calls_changed(struct node *node)
{
    shm_barriers_review(node);
    LIST_EACH(pos, following, &node->group_calls.gatherings)
        stir(node, GATHERING_OF(pos));
    node->group_calls.gates_stirred = true;
}

void group_calls_again(struct node *node)
{
    LIST_EACH(pos, following, &node->group_calls.gatherings) {
        LIST_EACH(at, next, &GATHERING_OF(pos)->calls)
            CALL_OF(at)->is_sent = false;
        stir(node, GATHERING_OF(pos));
    }
}

/* ---- at the master ---- */

void gate_message(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_gate *arrived = &message->dm_gate;
    struct group_calls *calls = &node->group_calls;
    const struct group *group = group_by_id(&node->groups, arrived->group);
    if (arrived->kind >= GATE_KINDS || arrived->count == 0 || arrived->count > INT32_MAX) {
        node->counters.peer_malformed++;
        return;
    }
    if (!node_is_master(node) || !group)
        return; /* the next master is told; or the group has gone since */
    if (gates_arrive(&calls->gates, group, arrived) < 0)
        node_fatal(node, "no memory for the calls of a group");
    calls->gates_stirred = true;
    (void)peer;
}

/* All members are let through a barrier and could have met in memory. */
static bool is_whole_group(const struct gate *gate, const struct group *group)
{
    return gate->kind == GATE_BARRIER && gate->status == 0 && gate->could_meet &&
           gate->call_count == group->size;
}

static void say(struct node *node, struct gate *gate)
{
    const struct group *group = group_by_id(&node->groups, gate->group);
    struct message command = {.type = CMD_GROUP_PASS};
    command.cmd_group_pass = (struct wire_cmd_group_pass){
        .group = gate->group,
        .status = gate->status,
        .freezes = gate->kind == GATE_FREEZE && gate->status > 0,
        .shm_barrier = group ? lend_shm_barrier(node, group, is_whole_group(gate, group))
                             : SHM_BARRIER_NONE,
        .calls = {gate->call_count, gate->calls}};
    if (member_propose(node, &command))
        gate->state = GATE_IS_SAID;
    else
        node->group_calls.gates_stirred = true; /* at the next step */
}

void gates_run(struct node *node)
{
    struct group_calls *calls = &node->group_calls;
    if (!calls->gates_stirred)
        return;
    calls->gates_stirred = false;
    gates_review(&calls->gates, &node->groups, node->now_ns);
    LIST_EACH(pos, following, &calls->gates) {
        if (GATE_OF(pos)->state == GATE_IS_DECIDED)
            say(node, GATE_OF(pos));
    }
    set_timer(node);
}

void group_calls_timer(struct node *node, struct timer *timer)
{
    struct group_calls *calls = &node->group_calls;
    (void)timer;
    calls->gates_stirred = true;
    if (calls->patience_ends_ns && calls->patience_ends_ns <= node->now_ns) {
        calls->patience_ends_ns = 0;
        LIST_EACH(pos, following, &calls->gatherings) {
            GATHERING_OF(pos)->is_impatient = true;
            stir(node, GATHERING_OF(pos));
        }
    }
    set_timer(node);
}

void gates_master_ended(struct node *node)
{
    gates_fini(&node->group_calls.gates);
    set_timer(node);
}
