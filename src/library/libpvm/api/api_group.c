/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes the group requests for libgpvm3 (private.h). */
#include "libpvm/api/api_group.h"

#include "client/pack.h"
#include "client/parts.h"
#include "client/receipt.h"
#include "client/roll.h"
#include "client/view.h"
#include "libpvm/api/api.h"
#include "libpvm/guard.h"
#include "libpvm/handler.h"
#include "libpvm/order.h"
#include "libpvm/route.h"
#include "libpvm/wait/budget.h"
#include "wire/reserved.h"

#include "pvm3.h"

#include <stdlib.h>
#include <string.h>

/* ---- groups ---- */

/* The last result of pvmi_group_members(). A task with one thread gets it again without a copy. */
static struct {
    const struct wire_group_info *source; /* the entry of the client's cache; NULL = not reusable */
    struct pvmi_group group;
    int version;
} last;

static int leave_quietly(int status)
{
    if (status < 0)
        status = guard_group_error(status);
    lock_leave();
    return result_quiet(status);
}

int pvmi_group_error(int status)
{
    return result_quiet(status);
}

/* Checks |name| and enrols. Returns 0 or an error. */
static int begin_group_call(const char *name)
{
    return name && *name ? guard_enter(TID_CONTEXT_GROUPS, false) : PvmNullGroup;
}

int pvmi_group_join(const char *name)
{
    struct message request = {.type = TM_JOINGROUP, .tm_joingroup = {.name = name}};
    lock_enter();
    int status = begin_group_call(name);
    if (status == 0)
        status = task_before_report();
    if (status == 0)
        status = task_done(api_request(&request));
    if (status >= 0) /* for pvmi_group_spelt(), whose callers fail without it */
        (void)held_view_make(task_client(), name);
    return leave_quietly(status);
}

size_t pvmi_group_spelt(const char *text, size_t size)
{
    lock_enter();
    const size_t length = task_tid() ? held_view_spelt(task_client(), text, size) : 0;
    lock_leave();
    return length;
}

int pvmi_group_report(void)
{
    lock_enter();
    return api_unlock(task_before_report());
}

int pvmi_group_report_by(int leader, int root)
{
    lock_enter();
    return api_unlock(client_hand_names(task_client(), leader, root) ? 0 : task_before_report());
}

int pvmi_group_leave(const char *name)
{
    lock_enter();
    int status = begin_group_call(name);
    if (status == 0)
        status = task_before_report();
    if (status == 0)
        status = task_done(roll_leave(task_client(), name));
    if (status == 0)
        routes_drop_barrier(name);
    return leave_quietly(status);
}

/* The groups named |name|, "" = all. 0 or an error; *|answer| is valid until the next request. */
static int ask_for_groups(const char *name, struct message *answer)
{
    struct message request = {.type = TM_GROUP, .tm_group = {.name = name}};
    const int status = task_answer(api_request(&request), answer);
    if (status < 0)
        return status;
    if (answer->type != TM_GROUPINFO || (*name && answer->tm_groupinfo.status == 0 &&
                                         answer->tm_groupinfo.groups.count != 1))
        return PvmBadMsg;
    return answer->tm_groupinfo.status;
}

static int size_of(const struct wire_group_info *info)
{
    int size = 0;
    for (size_t i = 0; i < info->tids.count; i++)
        if (info->tids.items[i] != 0)
            size++;
    return size;
}

int api_group_frozen(const struct wire_group_info *info)
{
    const int size = size_of(info);
    last.source = NULL;
    client_forget_group(task_client(), info->name);
    client_cache_group(task_client(), info);
    return size;
}

int pvmi_group_split(const char *parent, const char *name, const int *tids, int count)
{
    struct message request = {.type = TM_SPLIT, .tm_split = {.parent = parent, .name = name}};
    request.tm_split.tids = (struct wire_u32s){(size_t)count, (const uint32_t *)tids};
    lock_enter();
    const int status = begin_group_call(parent);
    return leave_quietly(status < 0 ? status : task_done(api_request(&request)));
}

int pvmi_group_adopt(const char *name, int id, const int *tids, int count)
{
    struct wire_group_info members = {.id = (uint64_t)id, .name = name, .state = 1};
    members.tids = (struct wire_u32s){(size_t)count, (const uint32_t *)tids};
    lock_enter();
    int status = begin_group_call(name);
    if (status == 0 && !held_view_make(task_client(), name))
        status = PvmNoMem;
    if (status == 0)
        api_group_frozen(&members);
    return leave_quietly(status);
}

static int hold_view(const char *name, const struct wire_tm_viewed *viewed)
{
    struct held_view *held = held_view_make(task_client(), name);
    last.source = NULL;
    return held ? held_view_set(held, viewed) : PvmNoMem;
}

static int frozen_with_view(const char *name, const struct wire_tm_viewed *viewed)
{
    const struct wire_group_info info = viewed_members(name, viewed);
    const int status = hold_view(name, viewed);
    return status < 0 ? status : api_group_frozen(&info);
}

static uint8_t could_meet(void)
{
    return routes_can_meet() ? WIRE_MEETS_IN_MEMORY : 0;
}

/* As routes_meet(). */
static bool pass_in_memory(const char *name, int *count, uint32_t *generation, int *status)
{
    if (!routes_meet(name, count, generation, status))
        return false;
    const bool must_look = routes_have_direct() && !routes_have_tokens(name);
    /* The next call reports a lost connection. */
    (void)(must_look ? task_pump() : task_pump_before_wait());
    client_barrier_passed(routes.client, routes_daemon_may_owe());
    handler_run_all(task_client());
    client_see_all(routes.client);
    task_update_fd();
    return true;
}

/* The first member of a frozen group that |now| lacks, or 0. */
static unsigned first_gone(const char *name, const struct wire_u32s *now)
{
    const struct wire_group_info *then = client_cached_group(task_client(), name);
    for (size_t i = 0; then && i < then->tids.count; i++) {
        if (then->tids.items[i] && (i >= now->count || !now->items[i]))
            return then->tids.items[i];
    }
    return 0;
}

/* A frozen group that lacks a member gives PvmNoGroup although it exists (GRP-5). */
static COLD int explain_no_group(const char *name)
{
    struct message answer;
    char who[sizeof("a member") + sizeof(int)] = "a member";
    if (ask_for_groups(name, &answer) < 0)
        return PvmNoGroup;
    const struct wire_group_info *info = &answer.tm_groupinfo.groups.items[0];
    const unsigned gone = first_gone(name, &info->tids);
    if (gone)
        str_format(who, sizeof(who), "t%x", gone);
    if (info->state != 0) /* else a task has just founded it */
        explain(PvmNoGroup,
                "%s of group \"%s\" has left or was lost; a frozen group cannot continue without "
                "it, so the others must join a new one",
                who, name);
    return PvmNoGroup;
}

static NOINLINE int pass_by_daemon(const char *name, enum pvmi_group_call call, int count,
                                   uint32_t generation)
{
    struct message answer;
    struct message request = {.type = TM_BARRIER,
                              .tm_barrier = {.name = name,
                                             .kind = (uint8_t)call,
                                             .count = count,
                                             .grace_ms = task_grace_ms(),
                                             .could_meet = could_meet(),
                                             .generation = generation}};
    const int status = task_answer(api_request(&request), &answer);
    if (status < 0)
        return status;
    if (answer.type == TM_VIEWED)
        return frozen_with_view(name, &answer.tm_viewed);
    if (answer.type == TM_GROUPINFO && answer.tm_groupinfo.groups.count == 1)
        return api_group_frozen(&answer.tm_groupinfo.groups.items[0]);
    if (answer.type != TM_DONE)
        return PvmBadMsg;
    return answer.tm_done.status == PvmNoGroup ? explain_no_group(name) : answer.tm_done.status;
}

static int get_members(const char *name, struct pvmi_group *group);

/* |move| is the first. Returns 0 or an error. */
static int follow_receipts(struct receipt_wait *wait, int move)
{
    struct want want = {.tid = -1, .tag = TAG_CONTROL_RECEIPT, .request = TM_BARRIER};
    while (move > 0) {
        if (wait->needed && wait->needed != want.tid) {
            want_end(); /* so that `pvm why` names that receiver */
            want.tid = wait->needed;
        }
        const int status =
            move == RECEIPTS_FLUSH ? task_flush() : task_wait_for(&want, wait->deadline_ns);
        move = status < 0 ? status : receipts_step(task_client(), wait, task_now_ns());
    }
    want_end();
    return move;
}

/* A count of -1 means the |size| at the call, also if the group has changed in a long wait. */
static COLD int fix_count(const char *name, int size, int *count)
{
    struct message answer;
    const int status = ask_for_groups(name, &answer);
    if (status == 0 && size_of(&answer.tm_groupinfo.groups.items[0]) != size)
        *count = size;
    return status;
}

/* Waits until the members on other hosts have this task's messages. Only a barrier of all members
 * may wait for each. Returns 0, PvmSysErr or PvmNoMem; the barrier finds other errors itself.
 * |are_carried|: the tokens will wait instead. Either way those messages need no fence. */
static NOINLINE int await_receipts(const char *name, int *count, bool are_carried)
{
    struct pvmi_group group;
    int size = 0;
    int status = get_members(name, &group);
    for (int i = 0; status >= 0 && i < group.count; i++)
        if (group.tids[i] != 0)
            size++;
    const bool is_whole = status >= 0 && (*count == -1 || *count >= size);
    for (int i = 0; is_whole && i < group.count; i++)
        client_spare_fence(task_client(), group.tids[i]);
    if (is_whole && !are_carried) {
        struct receipt_wait wait = {.group = name, .count = MAX_OF(*count, size)};
        status = receipts_ask(task_client(), &wait, group.tids, (size_t)group.count, task_now_ns());
        status = follow_receipts(&wait, status);
        if (status == 0 && wait.needed && *count == -1)
            status = fix_count(name, size, count);
        receipts_end(task_client(), &wait);
    }
    return status == PvmSysErr || status == PvmNoMem ? status : 0;
}

static HOT int pass_barrier(const char *name, enum pvmi_group_call call, int count)
{
    uint32_t generation = 0;
    int status;
    const bool are_due = call == PVMI_BARRIER && receipts_are_due(routes.client);
    const bool are_carried = are_due && routes_have_tokens(name);
    if (are_due && (status = await_receipts(name, &count, are_carried)) < 0)
        return status;
    if (client_has_order_work(routes.client) && (status = order_before_barrier(name)) < 0)
        return status;
    if (call == PVMI_BARRIER && pass_in_memory(name, &count, &generation, &status))
        return status;
    if (are_carried && (status = await_receipts(name, &count, false)) < 0)
        return status;
    return pass_by_daemon(name, call, count, generation);
}

HOT int pvmi_group_gate(const char *name, enum pvmi_group_call call, int count)
{
    lock_enter();
    const int status = name && *name ? guard_enter(TID_CONTEXT_GROUPS, true) : PvmNullGroup;
    if (status < 0)
        return leave_quietly(status);
    int answer = pass_barrier(name, call, count);
    if (answer < 0)
        answer = answer == PvmNoMem ? task_abandon() : guard_group_error(answer);
    lock_leave();
    /* A refusal to freeze leaves pvm_errno alone (CONV-5). */
    return call == PVMI_FREEZE && answer != PvmSysErr ? answer : result_quiet(answer);
}

static const int *keep_tids(const struct wire_u32s *tids, struct arena *memory)
{
    int *kept = arena_calloc(memory, tids->count, sizeof(*kept));
    for (size_t i = 0; kept && i < tids->count; i++)
        kept[i] = (int)tids->items[i];
    return kept;
}

static int describe_group(const struct wire_group_info *info, struct arena *memory,
                          struct pvmi_group *group)
{
    *group = (struct pvmi_group){.id = (int)(info->id & INT32_MAX),
                                 .is_frozen = client_group_is_frozen(info),
                                 .tids = keep_tids(&info->tids, memory),
                                 .count = (int)info->tids.count,
                                 .self = task_tid()};
    return group->tids ? 0 : PvmNoMem;
}

static int describe_whole(const struct wire_group_info *info, struct arena *memory,
                          struct pvmi_group *group)
{
    const int status = describe_group(info, memory, group);
    group->name = arena_strdup(memory, info->name);
    group->barrier_count = info->barrier_count;
    group->waiting = keep_tids(&info->waiting, memory);
    group->waiting_count = (int)info->waiting.count;
    return group->name && group->waiting ? status : PvmNoMem;
}

/* The cached members if they are still valid, else NULL. */
static const struct wire_group_info *cached_group(const char *name)
{
    const struct wire_group_info *info = client_cached_group(task_client(), name);
    if (!info || client_group_is_frozen(info) || routes_barrier(name))
        return info;
    client_forget_group(task_client(), name);
    return NULL;
}

/* Fills |last| from |cached|, else from the daemon. Returns 0 or an error. */
static NOINLINE int load_members(const char *name, const struct wire_group_info *cached)
{
    struct message answer;
    const struct wire_group_info *info = cached;
    if (!info) {
        const bool is_steady = routes_barrier(name);
        const int status = ask_for_groups(name, &answer);
        if (status < 0)
            return status;
        info = &answer.tm_groupinfo.groups.items[0];
        if (is_steady || client_group_is_frozen(info))
            client_cache_group(task_client(), info);
    }
    const int status = describe_group(info, api_memory(LOCK_RESULT_GROUPS), &last.group);
    last.source = status == 0 ? cached : NULL;
    last.version = last.version % INT32_MAX + 1;
    return status;
}

static int get_members(const char *name, struct pvmi_group *group)
{
    const struct wire_group_info *cached = cached_group(name);
    const bool is_loaded = cached && cached == last.source && LOCK_ALONE;
    const int status = is_loaded ? 0 : load_members(name, cached);
    *group = last.group;
    return status < 0 ? status : last.version;
}

HOT FLATTEN int pvmi_group_members(const char *name, struct pvmi_group *group)
{
    lock_enter();
    const int status = begin_group_call(name);
    return leave_quietly(status < 0 ? status : get_members(name, group));
}

/* ---- views ---- */

/* Returns 1 or an error. */
static int show_view(const struct wire_group_info *info, uint64_t number, struct pvmi_view *view)
{
    if (info != last.source || !LOCK_ALONE) {
        const int status = load_members(info->name, info);
        if (status < 0)
            return status;
    }
    *view = (struct pvmi_view){last.group, (unsigned)((number - 1) % UINT32_MAX + 1), true};
    return 1;
}

/* Returns the status of a TM_DONE, 1 with a TM_VIEWED in |answer|, or an error. */
static int ask_view(const char *name, enum wire_view_call kind, uint64_t number,
                    struct message *answer)
{
    struct message request = {.type = TM_VIEW};
    *answer = (struct message){.type = TM_DONE};
    request.tm_view = (struct wire_tm_view){
        .name = name, .kind = (uint8_t)kind, .number = number, .could_meet = could_meet()};
    const int status = task_answer(api_request(&request), answer);
    if (status < 0 || answer->type == TM_VIEWED)
        return status < 0 ? status : 1;
    return answer->type == TM_DONE ? answer->tm_done.status : PvmBadMsg;
}

static int show_held_view(const char *name, struct pvmi_view *view)
{
    struct message answer;
    struct held_view *held = held_view_find(task_client(), name);
    if (!held || !held->number)
        return 0;
    const uint64_t barrier = routes_barrier(name), number = held->number;
    if (client_group_is_frozen(&held->info)) {
        /* The same list as that of pvmi_group_members(), so that neither displaces the other. */
        const struct wire_group_info *cached = client_cached_group(task_client(), name);
        return show_view(cached ? cached : &held->info, number, view);
    }
    if (barrier && barrier == held->checked)
        return show_view(&held->info, number, view);
    const int is_current = ask_view(name, WIRE_VIEW_CHECK, number, &answer);
    held = held_view_find(task_client(), name); /* a message handler may have left the group */
    if (is_current < 0 || !held || held->number != number)
        return is_current < 0 ? is_current : PvmNotInGroup;
    held->checked = is_current ? barrier : 0;
    const int status = show_view(&held->info, number, view);
    view->is_current = is_current;
    return status;
}

HOT int pvmi_group_view(const char *name, struct pvmi_view *view)
{
    lock_enter();
    const int status = begin_group_call(name);
    return leave_quietly(status < 0 ? status : show_held_view(name, view));
}

static int agree_on_view(const char *name, struct pvmi_view *view)
{
    struct message answer;
    struct held_view *held;
    int status;
    do
        status = ask_view(name, WIRE_VIEW_AGREE, 0, &answer);
    while (status > 0 && answer.type == TM_DONE);
    if (status > 0 && (status = hold_view(name, &answer.tm_viewed)) == 0) {
        held = held_view_find(task_client(), name);
        return show_view(&held->info, held->number, view);
    }
    held = held_view_find(task_client(), name);
    if (held && !client_group_is_frozen(&held->info))
        held_view_clear(held);
    return status == PvmNoGroup ? explain_no_group(name) : status;
}

int pvmi_group_agree(const char *name, struct pvmi_view *view)
{
    lock_enter();
    const int status = begin_group_call(name);
    return leave_quietly(status < 0 ? status : agree_on_view(name, view));
}

/* ---- roll calls ---- */

int pvmi_group_will_give(const char *name, int root)
{
    lock_enter();
    return leave_quietly(roll_give(task_client(), name, root));
}

static int ask_roll(const char *name, enum pvmi_role role, int tag, struct roll *roll)
{
    struct message request = {.type = TM_ROLL, .tm_roll = {.name = name}}, answer;
    const int status = api_answer(api_request(&request), TM_ROLLED, &answer);
    if (status < 0)
        return status;
    return roll_begin(roll, &answer.tm_rolled, tag,
                      role == PVMI_TAKING_ROOT || role == PVMI_COLLECTOR);
}

static int decide_roll(struct roll *roll, int tag)
{
    int status = task_pump();
    while (status >= 0 && (status = roll_step(task_client(), roll)) > 0) {
        const struct want want = {.tid = status, .tag = tag, .context = TID_CONTEXT_GROUPS};
        status = task_wait_for(&want, TASK_FOREVER);
    }
    want_end();
    task_update_fd();
    return status < 0 ? status : task_flush();
}

static int copy_roll(const struct roll *roll, struct pvmi_roll *outcome)
{
    *outcome = (struct pvmi_roll){.tids = malloc(roll->count * sizeof(int)),
                                  .count = (int)roll->count,
                                  .status = roll->status,
                                  .missing = roll->missing,
                                  .has_lost = roll->has_lost,
                                  .is_settled = roll->is_settled};
    if (!outcome->tids)
        return PvmNoMem;
    memcpy(outcome->tids, roll->tids, roll->count * sizeof(int));
    return 1;
}

/* The member may have given that part for another call and then left, so this is no error. */
static void warn_of_stray(const char *name, const struct roll_stray *stray, int tag)
{
    static bool has_warned;
    if (!has_warned)
        note("t%x of group \"%s\" has gone and is left out, since its part has the tag %d and the "
             "root's call %d; all members must pass the same tag",
             (unsigned)stray->tid, name, stray->tag, tag);
    has_warned = true;
}

int pvmi_group_roll(const char *name, const struct pvmi_group *group, enum pvmi_role role, int tag,
                    struct pvmi_roll *outcome)
{
    struct roll roll = {0};
    lock_enter();
    if (!roll_is_needed(task_client(), group->tids, (size_t)group->count))
        return leave_quietly(0);
    int status = ask_roll(name, role, tag, &roll);
    if (status == 0 && role == PVMI_COLLECTOR)
        roll_narrow_to_host(task_client(), &roll);
    if (status == 0 && role != PVMI_NO_ROOT)
        status = decide_roll(&roll, tag);
    if (status == 0 && roll.stray.tid && tag >= 0)
        warn_of_stray(name, &roll.stray, tag);
    if (status == 0)
        status = copy_roll(&roll, outcome);
    roll_end(&roll);
    return leave_quietly(status);
}

int pvmi_group_has_untold(const char *name, const int *tids, int count)
{
    struct roll roll = {0};
    lock_enter();
    int status = ask_roll(name, PVMI_NO_ROOT, 0, &roll);
    if (status == 0)
        status = roll_has_untold(task_client(), &roll, tids, (size_t)count);
    roll_end(&roll);
    return leave_quietly(status);
}

int pvmi_group_find_exited(const char *name)
{
    struct roll roll = {0};
    lock_enter();
    int status = ask_roll(name, PVMI_NO_ROOT, 0, &roll);
    if (status == 0)
        status = roll_find_exited(task_client(), &roll);
    roll_end(&roll);
    return api_unlock(status);
}

int pvmi_group_former_root(const char *name, int instance, int tag)
{
    struct roll roll = {0};
    lock_enter();
    int status = ask_roll(name, PVMI_TAKING_ROOT, tag, &roll);
    if (status == 0 && (size_t)instance < roll.count) {
        roll_narrow(&roll, (size_t)instance);
        if ((status = decide_roll(&roll, tag)) == 0)
            status = MAX_OF(-roll.tids[instance], 0);
    }
    roll_end(&roll);
    return leave_quietly(status);
}

int pvmi_group_note_size(const char *name, int size)
{
    lock_enter();
    return leave_quietly(roll_note_size(task_client(), name, size));
}

int pvmi_group_noted_size(const char *name)
{
    lock_enter();
    return leave_quietly(roll_noted_size(task_client(), name));
}

int pvmi_group_check_roll(const char *name)
{
    struct pvmi_group group;
    struct pvmi_roll roll = {0};
    int status = pvmi_group_members(name, &group);
    if (status > 0)
        status = group.is_frozen ? 0 : pvmi_group_roll(name, &group, PVMI_GIVING_ROOT, 0, &roll);
    free(roll.tids);
    if (roll.status < 0)
        explain(roll.status,
                "t%x of group \"%s\" was lost before its turn; replace it, or call again to "
                "continue without it", (unsigned)roll.missing, name);
    return result_quiet(status < 0 ? status : roll.status);
}

int pvmi_group_expect(int tasks)
{
    static int known;
    static unsigned crowd; /* for so many tasks */
    lock_enter();
    if (tasks != known)
        crowd = wait_tasks_per_processor((unsigned)tasks);
    known = tasks;
    const bool is_crowd = crowd > 1;
    if (is_crowd)
        wait_expect_crowd(crowd);
    lock_leave();
    return is_crowd;
}

int pvmi_group_abandon(void)
{
    lock_enter();
    return leave_quietly(task_abandon());
}

void pvmi_group_tell(int tid)
{
    lock_enter();
    if (task_tid())
        roll_tell(task_client(), tid);
    lock_leave();
}

void pvmi_group_explain(int status, const char *text)
{
    explain(status, "%s", text);
}

void pvmi_group_warn(const char *text)
{
    note("%s", text);
}

static int unpack_typed(void *items, int count, int type)
{
    const enum client_type packed = (enum client_type)pack_type_of(MAX_OF(type, PVM_BYTE));
    struct client *client = task_client();
    return client ? client_unpack(client, packed, items, count, 1) : PvmNoMem;
}

int pvmi_group_unpack(void *items, int count, int type)
{
    lock_enter();
    return api_unlock(unpack_typed(items, count, type));
}

const void *pvmi_group_items(size_t bytes)
{
    lock_enter();
    const void *items = client_view_items(task_client(), bytes);
    lock_leave();
    return items;
}

int pvmi_part_unpack(void *items, int count, int type)
{
    lock_enter();
    int status = unpack_typed(items, count, type);
    if (status == 0)
        status = parts_have_rest(task_client());
    return api_unlock(status);
}

int pvmi_part_find_tag(int tid, int group)
{
    lock_enter();
    return api_unlock(task_tid() ? parts_find_tag(task_client(), tid, -1, group) : -1);
}

static int list_groups(struct pvmi_group **groups)
{
    struct message answer;
    int status = task_enrol();
    if (status == 0)
        status = ask_for_groups("", &answer);
    if (status < 0)
        return status;
    const struct wire_group_info_list *found = &answer.tm_groupinfo.groups;
    struct arena *memory = api_memory(LOCK_RESULT_GROUPS);
    last.source = NULL;
    *groups = arena_calloc(memory, found->count, sizeof(**groups));
    status = *groups ? 0 : PvmNoMem;
    for (size_t i = 0; i < found->count && status == 0; i++)
        status = describe_whole(&found->items[i], memory, &(*groups)[i]);
    return status < 0 ? status : (int)found->count;
}

int pvmi_groups(struct pvmi_group **groups)
{
    lock_enter();
    return leave_quietly(list_groups(groups));
}
