/* SPDX-License-Identifier: BSD-3-Clause */
/* Exchanges the messages of base/owner.h with the owners of children. */
#include "core/tasks/owner.h"

#include "base/checkpoint.h"
#include "base/environment.h"
#include "base/hash.h"
#include "base/owner.h"
#include "base/report.h"
#include "core/messages/rescue.h"
#include "core/messages/unknown_host.h"
#include "core/tasks/child.h"
#include "core/tables/place.h"
#include "core/tasks/start.h"
#include "core/tasks/terminal.h"

enum { SIGNAL_NUMBER_MAX = 64 };

static uint64_t hash_mark(const struct wire_texts *environment)
{
    const char *value = start_find_variable(environment, CHECKPOINT_VARIABLE "=");
    return value ? hash_text(HASH_BEGIN, value) : 0;
}

uint32_t owner_of_marked_child(const struct node *node, const char *variable)
{
    const uint64_t mark = hash_mark(&(struct wire_texts){1, &variable});
    MAP_EACH(const struct child, child, &node->children) {
        if (mark && child->owned.checkpoint == mark)
            return child->owned.owner;
    }
    return 0;
}

static void kill_dependents(struct node *node, uint32_t owner)
{
    MAP_EACH(struct child, child, &node->children) {
        if (child->owned.owner == owner && child->owned.ends_with_owner)
            child_send_signal(node, child, -SIGNAL_KILL);
    }
}

static void send_about_owner(struct node *node, uint64_t peer, uint32_t owner, bool has_ended)
{
    node_send(node, peer, &(struct message){.type = DM_OWNER, .dm_owner = {owner, has_ended}});
}

/* Returns false if |tid| is no local task. */
static bool mark_owner(struct node *node, uint32_t tid)
{
    struct task *task = task_find(&node->tasks, tid);
    if (task) /* its spawn may have gone to a resource manager */
        task->is_owner = true;
    return task != NULL;
}

/* The owner of the new |child| may have been killed while the spawn was under way. If it has ended
 * in order, the processes that its tasks have left behind may go on spawning. */
static void check_dependent(struct node *node, struct child *child, bool is_first_of_part)
{
    const uint32_t owner = child->owned.owner;
    const struct host *host = host_by_tid(&node->hosts, owner);
    if (!host && unknown_host_may_join(node, owner))
        return;
    if (host ? owner_was_killed(node, owner) : !node->was_deleted[tid_host_number(owner)])
        child_send_signal(node, child, -SIGNAL_KILL);
    else if (host && !node_is_own_tid(node, owner) && is_first_of_part)
        send_about_owner(node, host->info.epoch, owner, false);
}

static const char *stand_in_for(struct node *node, const char *variable, bool has_ranks)
{
    struct strbuf text = {0};
    environment_add_withheld(&text, variable, has_ranks ? "-x " : "--env ");
    const char *stand_in = text.failed ? NULL : arena_strdup(&node->scratch, text.text);
    strbuf_fini(&text);
    return start_require_text(node, stand_in);
}

struct wire_caller_list owner_withhold_secrets(struct node *node, struct wire_caller_list callers)
{
    const struct wire_texts login = caller_owner(caller_in(callers))->login;
    if (login.count == 0)
        return callers;
    struct {
        struct wire_caller caller;
        struct wire_owner owner;
        const char *login[];
    } *copy = arena_alloc(&node->scratch, sizeof(*copy) + login.count * sizeof(*login.items));
    if (!copy) {
        start_require_text(node, NULL);
        return (struct wire_caller_list){0};
    }
    copy->caller = *callers.items;
    copy->owner = *callers.items->owner.items;
    copy->caller.owner.items = &copy->owner;
    copy->owner.login.items = copy->login;
    for (size_t i = 0; i < login.count; i++) {
        const char *variable = login.items[i];
        copy->login[i] = environment_is_secret(variable) && !environment_is_withheld(variable)
                             ? stand_in_for(node, variable, copy->caller.has_ranks)
                             : variable;
    }
    return (struct wire_caller_list){1, &copy->caller};
}

void owner_adopt(struct node *node, struct child *child, const struct wire_dm_spawn *spawn,
                 uint32_t index)
{
    const struct wire_caller *caller = caller_in(spawn->caller);
    const struct wire_owner *owner = caller_owner(caller);
    if (!tid_is_task(owner->tid))
        return;
    child->owned = (struct owned){.owner = owner->tid,
                                  .index = caller->first_index + index,
                                  .checkpoint = hash_mark(&spawn->environment),
                                  .is_first = caller->is_first,
                                  .ends_with_owner = owner->ends_tasks};
    child->owned.has_input = caller->has_input && child->owned.index == 0 && !child->vacancy.team;
    if (caller->is_first && spawn->total == 1) /* a master, as if started by hand */
        child->parent = child->task->parent = 0;
    if (!mark_owner(node, owner->tid) && owner->ends_tasks)
        check_dependent(node, child, index == spawn->instance);
}

bool owner_hears(const struct child *child)
{
    return child->owned.owner && child->sink.tid == (int32_t)child->owned.owner &&
           child->sink.tag == OWNER_TAG;
}

/* ---- to the owner ---- */

/* Begins a message to an owner about its task |tid|. */
static struct wr begin_notice(uint32_t tid, int32_t operation)
{
    struct wr body = {0};

    wr_u32(&body, tid);
    pack_int(&body, operation);
    return body;
}

static void send_notice(struct node *node, uint32_t owner, struct wr *body)
{
    output_send(node, &(struct wire_sink){.tid = (int32_t)owner, .tag = OWNER_TAG}, body);
}

void owner_tell_started(struct node *node, const struct child *child)
{
    struct wr body = begin_notice(child->tid, OUTPUT_NEW);
    pack_int(&body, child->parent);
    pack_int(&body, owner_hears(child));
    wr_u64(&body, child->ticket);
    pack_text(&body, child->is_on_node ? mpp_node_name(node, child->place) : "");
    pack_int(&body, child->vacancy.team != 0);
    pack_int(&body, child->owned.is_first ? (int32_t)child->owned.index : -1);
    send_notice(node, child->owned.owner, &body);
}

void owner_tell_output(struct node *node, const struct child *child, const struct event *event)
{
    for (size_t done = 0; done < event->bytes.length;) {
        const size_t length = MIN_OF(event->bytes.length - done, OWNER_PIECE_BYTES);
        struct wr body = {0};
        wr_u32(&body, child->tid);
        pack_bytes(&body, event->bytes.data + done, length);
        pack_int(&body, event->is_errors ? 2 : 1);
        send_notice(node, child->owned.owner, &body);
        done += length;
    }
}

void owner_tell(struct node *node, const struct child *child, int32_t operation)
{
    struct wr body = begin_notice(child->tid, operation);
    send_notice(node, child->owned.owner, &body);
}

void owner_tell_ended(struct node *node, const struct child *child, const struct event *event)
{
    const struct wire_sink sink = {.tid = (int32_t)child->owned.owner, .tag = OWNER_TAG};
    output_tell_exit(node, &sink, child, event);
}

void owner_tell_replacing(struct node *node, const struct wire_sink_list *sinks, int32_t change)
{
    struct wr body = {0};
    if (sinks->count <= SINK_OUTPUT || sinks->items[SINK_OUTPUT].tag != OWNER_TAG)
        return;
    pack_int(&body, change);
    output_send(
        node, &(struct wire_sink){.tid = sinks->items[SINK_OUTPUT].tid, .tag = OWNER_TAG_REPLACING},
        &body);
}

void owner_tell_halt(struct node *node)
{
    MAP_EACH(const struct child, child, &node->children) {
        if (child->owned.owner && child->is_running)
            owner_tell(node, child, OWNER_HALTS);
    }
}

void owner_tell_fed(struct node *node, const struct event *event)
{
    const struct child *child = map_get(&node->children, event->ticket);
    if (child && child->owned.has_input)
        owner_tell(node, child, OWNER_TAKEN);
}

/* True if no local task has a lower seat. */
static bool is_first_here(const struct node *node, const struct team *team, uint32_t seat)
{
    while (seat-- > 0)
        if (node_is_own_tid(node, team->seats[seat].tid) &&
            task_find(&node->tasks, team->seats[seat].tid))
            return false;
    return true;
}

static void tell_whole(struct node *node, const struct child *child, const struct team *team)
{
    struct wr body = begin_notice(child->tid, OWNER_WHOLE);
    wr_u32(&body, (uint32_t)team->info.id);
    wr_u32(&body, team->info.era);
    wr_u32(&body, team->info.version);
    wr_u32(&body, child->owned.is_first);
    wr_u32(&body, team->info.size);
    for (uint32_t i = 0; i < team->info.size; i++)
        wr_u32(&body, team->seats[i].tid);
    pack_text(&body, team->name);
    pack_text(&body, team->reason);
    send_notice(node, child->owned.owner, &body);
}

bool owner_team_is_whole(struct node *node, const struct child *child, const struct team *team,
                         uint32_t seat)
{
    if (!child || !child->owned.owner)
        return false;
    if (is_first_here(node, team, seat))
        tell_whole(node, child, team);
    return owner_hears(child) &&
           rescue_begin(node, &(struct rescue_member){child->ticket, child->tid, child->owned.owner,
                                                      seat, team->name, &child->tail});
}

/* ---- from the owner ---- */

static void send_input(struct node *node, const struct child *child, const uint8_t *bytes,
                       size_t length)
{
    struct effect *effect = node_effect(node, EFFECT_CHILD_INPUT);
    effect->ticket = child->ticket;
    if (length > 0 && !(effect->bytes = slice_copy(bytes, length)).buf)
        node_fatal(node, "no memory for input of a task");
}

void owner_input(struct node *node, struct service_msg *service_msg)
{
    struct child *child = map_get(&node->children, rd_u64(&service_msg->body));
    const uint32_t number = rd_u32(&service_msg->body);
    const uint32_t length = rd_u32(&service_msg->body);
    const uint8_t *bytes = rd_bytes(&service_msg->body, length);
    if (!rd_ok(&service_msg->body) || !child || !child->owned.has_input ||
        child->owned.owner != service_msg->source)
        return;
    if (number == child->owned.input_pieces++) {
        send_input(node, child, bytes, length);
        return;
    }
    node_log(node, LOG_LEVEL_WARN, "task t%x: killed, because its input came out of order",
             child->tid);
    child->owned.has_input = false;
    child_send_signal(node, child, -SIGNAL_KILL);
}

void owner_signal(struct node *node, struct service_msg *service_msg)
{
    const int32_t number = unpack_int(&service_msg->body);
    /* A halt has signalled the tasks along with their owner. */
    if (number < 1 || number > SIGNAL_NUMBER_MAX || node->state != NODE_RUNNING)
        return;
    MAP_EACH(struct child, child, &node->children) {
        if (child->owned.owner == service_msg->source)
            child_send_signal(node, child, -number);
    }
}

/* ---- the end of an owner ---- */

static void end_input(struct node *node, uint32_t tid)
{
    MAP_EACH(const struct child, child, &node->children) {
        if (child->owned.owner == tid && child->owned.has_input)
            send_input(node, child, NULL, 0);
    }
}

void owner_task_ended(struct node *node, const struct task *task)
{
    map_remove(&node->ended.killed_owners, task->tid);
    if (!task->is_owner)
        return;
    end_input(node, task->tid);
    if (task->has_left)
        return;
    if (map_put_flags(&node->ended.killed_owners, task->tid, 1) < 0)
        node_fatal(node, "no memory for the end of a task");
    if (node->state == NODE_HALTING) /* which ends the tasks more gently */
        return;
    kill_dependents(node, task->tid);
    HOSTS_EACH(host, &node->hosts) {
        if (host->info.epoch != node->config.epoch)
            send_about_owner(node, host->info.epoch, task->tid, true);
    }
}

void owner_message(struct node *node, uint64_t peer, const struct message *message)
{
    const uint32_t owner = message->dm_owner.owner;
    if (message->dm_owner.has_ended)
        kill_dependents(node, owner);
    else if (!mark_owner(node, owner) && owner_was_killed(node, owner))
        send_about_owner(node, peer, owner, true);
}

bool owner_was_killed(const struct node *node, uint32_t tid)
{
    return map_get(&node->ended.killed_owners, tid) && !task_find(&node->tasks, tid);
}

void owner_report_tasks(const struct node *node, struct strbuf *report)
{
    MAP_EACH(const struct child, child, &node->children) {
        if (!child->owned.owner || !child->task)
            continue;
        report_tid(report, "task", child->tid);
        report_tid(report, "owner", child->owned.owner);
        report_end(report);
    }
}

bool owner_host_gone(struct node *node, uint32_t number)
{
    uint32_t last = 0;
    MAP_EACH(struct child, child, &node->children) {
        if (child->owned.ends_with_owner && tid_host_number(child->owned.owner) == number)
            child_send_signal(node, child, -SIGNAL_KILL);
    }
    if (!rescue_host_gone(node, number))
        return false;
    MAP_EACH(const struct child, child, &node->children) {
        const uint32_t owner = child->owned.owner;
        if (owner && owner != last && tid_host_number(owner) == number) {
            end_input(node, owner);
            children_update_pause(node, owner);
            last = owner;
        }
    }
    return true;
}

/* ---- tasks of two owners in one group ---- */

struct member {
    uint32_t tid;
    uint32_t owner; /* 0 = none, or the task is not local */
};

static struct member member_of(const struct node *node, uint32_t tid)
{
    const struct task *task = task_find(&node->tasks, tid);
    return (struct member){tid, task && task->child ? task->child->owned.owner : 0};
}

static void tell_met(struct node *node, const char *name, struct member own, struct member other)
{
    struct wr body = begin_notice(own.tid, OWNER_MET);
    wr_u32(&body, other.tid);
    wr_u32(&body, other.owner);
    pack_text(&body, name);
    send_notice(node, own.owner, &body);
}

/* Returns false if the search must go on, because |tid| has no owner here. */
static bool compare_owners(struct node *node, const char *name, struct member joiner, uint32_t tid)
{
    const struct member other = member_of(node, tid);
    if (other.owner && other.owner != joiner.owner) {
        tell_met(node, name, joiner, other);
        tell_met(node, name, other, joiner);
    }
    return other.owner != 0;
}

/* Has |host| continue the search at |seat|. The message names that seat's task |tid|, because the
 * other daemon's copy of the group may be behind. */
static void pass_search(struct node *node, const char *name, struct member joiner, uint32_t seat,
                        uint32_t tid, const struct host *host)
{
    struct wr body = {0};
    struct message message = {.type = DM_SERVICE_MSG};
    pack_text(&body, name);
    wr_u32(&body, joiner.tid);
    wr_u32(&body, joiner.owner);
    wr_u32(&body, seat);
    wr_u32(&body, tid);
    message.dm_service_msg = (struct wire_dm_service_msg){
        .source = node_daemon_tid(node), .tag = OWNER_TAG_MEET, .body = {body.bytes, body.length}};
    if (body.bad)
        node_fatal(node, "no memory for a message about a group");
    else
        node_send(node, host->info.epoch, &message);
    wr_fini(&body);
}

/* Compares the owner of |joiner| with that of the first other member, from |seat| on, that has an
 * owner. Only a member's own daemon knows its owner, so the search moves from host to host. */
static void search_group(struct node *node, const char *name, struct member joiner, size_t seat)
{
    const struct group *group = group_find(&node->groups, name);
    for (; group && seat < group->seat_count; seat++) {
        const uint32_t tid = group->seats[seat].tid;
        const struct host *host = tid && tid != joiner.tid ? host_by_tid(&node->hosts, tid) : NULL;
        if (host && !node_is_own_tid(node, tid)) {
            pass_search(node, name, joiner, (uint32_t)seat, tid, host);
            return;
        }
        if (host && compare_owners(node, name, joiner, tid))
            return;
    }
}

/* ---- a task without an owner in the group of a killed owner ---- */

/* The joiner may have come on purpose, so it gets only a warning. */
static void check_owner(struct node *node, const char *name, struct member joiner, uint32_t owner)
{
    const struct host *host = host_by_tid(&node->hosts, owner);
    if (host && !node_is_own_tid(node, owner))
        pass_search(node, name, joiner, OWNER_NO_SEAT, owner, host);
    else if (host ? owner_was_killed(node, owner) : !node->was_deleted[tid_host_number(owner)])
        terminal_tell(node, joiner.tid,
                      "warning: group \"%s\" still has tasks of a `pvm` that was killed or lost, "
                      "so results may be wrong; unless you mean to join them, end them by `pvm "
                      "kill -c t%x`, and start again",
                      name, owner);
}

static void check_member(struct node *node, const char *name, struct member joiner, uint32_t tid)
{
    const struct host *host = host_by_tid(&node->hosts, tid);
    const uint32_t owner = member_of(node, tid).owner;
    if (host && !node_is_own_tid(node, tid))
        pass_search(node, name, joiner, 0, tid, host);
    else if (owner)
        check_owner(node, name, joiner, owner);
}

/* One member is enough, since a program's first joiner finds only old ones. A search through all
 * would cost each join of each program a message for each member. */
static void check_group(struct node *node, const char *name, struct member joiner)
{
    const struct group *group = group_find(&node->groups, name);
    for (size_t seat = 0; group && seat < group->seat_count; seat++) {
        const uint32_t tid = group->seats[seat].tid;
        if (tid && tid != joiner.tid) {
            check_member(node, name, joiner, tid);
            return;
        }
    }
}

void owner_joined(struct node *node, const char *name, uint32_t tid)
{
    const struct member joiner = member_of(node, tid);
    if (joiner.owner)
        search_group(node, name, joiner, 0);
    else if (node_is_own_tid(node, tid))
        check_group(node, name, joiner);
}

void owner_meet(struct node *node, struct service_msg *service_msg)
{
    struct member joiner;
    const char *name = unpack_text(&service_msg->body);
    joiner.tid = rd_u32(&service_msg->body);
    joiner.owner = rd_u32(&service_msg->body);
    const uint32_t seat = rd_u32(&service_msg->body);
    const uint32_t tid = rd_u32(&service_msg->body);
    if (!rd_ok(&service_msg->body) || tid_is_task(service_msg->source))
        return;
    if (!joiner.owner && seat == OWNER_NO_SEAT)
        check_owner(node, name, joiner, tid);
    else if (!joiner.owner)
        check_member(node, name, joiner, tid);
    else if (tid_is_task(joiner.owner) && !compare_owners(node, name, joiner, tid))
        search_group(node, name, joiner, (size_t)seat + 1);
}
