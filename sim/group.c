/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes group calls and checks their answers. */
#include "sim/group.h"

#include "base/mem.h"
#include "sim/world.h"
#include "wire/status.h"

enum { BARRIER_SIZE = 2 };

struct request {
    enum sim_group_what what;
    uint32_t group;
    uint64_t asked; /* moment */
};

static struct sim_groups *groups_of(const struct sim_world *world)
{
    return world->promises.groups;
}

static struct sim_world *world_of(const struct sim_task *task)
{
    return task->proc->host->world;
}

void sim_groups_init(struct sim_groups *groups)
{
    *groups = (struct sim_groups){0};
    map_init(&groups->requests);
    map_init(&groups->members);
}

void sim_groups_fini(struct sim_groups *groups)
{
    map_free_values(&groups->requests);
    map_free_values(&groups->members);
    sim_collectives_fini(&groups->collectives);
}

static struct sim_member *member_of(struct sim_groups *groups, uint32_t group, uint32_t tid)
{
    struct sim_member *member = map_get2(&groups->members, group, tid);
    if (member)
        return member;
    member = mem_calloc(1, sizeof(*member));
    CHECK(member && map_put2(&groups->members, group, tid, member) == 0);
    return member;
}

/* ---- asking ---- */

const char *sim_group_name(uint32_t number, char name[SIM_GROUP_NAME_BYTES])
{
    str_format(name, SIM_GROUP_NAME_BYTES, "band.%u", (unsigned)number);
    return name;
}

void sim_groups_exit(struct sim_task *task)
{
    const struct sim_groups *groups = groups_of(world_of(task));
    for (uint32_t number = 0; number < ARRAY_LEN(groups->calls); number++) {
        struct sim_member *member = map_get2(&groups->members, number, task->tid);
        if (member)
            member->is_exiting = true;
    }
    roll_leave_all(task->client);
}

void sim_group_ask(struct sim_task *task, enum sim_group_what what, uint32_t number)
{
    struct sim_groups *groups = groups_of(world_of(task));
    struct sim_member *member = member_of(groups, number, task->tid);
    char name[SIM_GROUP_NAME_BYTES];
    sim_group_name(number, name);
    if (member->is_asked)
        return;
    struct message message = {.type = TM_JOINGROUP, .tm_joingroup = {.name = name}};
    if (what == SIM_GROUP_READ)
        message = (struct message){.type = TM_GROUP, .tm_group = {.name = name}};
    else if (what == SIM_GROUP_BARRIER)
        message = (struct message){.type = TM_BARRIER,
                                   .tm_barrier = {.name = name, .count = BARRIER_SIZE}};
    struct request *request = mem_calloc(1, sizeof(*request));
    CHECK(request);
    *request = (struct request){what, number, ++groups->moment};
    const int wait = what == SIM_GROUP_LEAVE
                         ? sim_task_track(task, roll_leave(task->client, name), TM_LVGROUP)
                         : sim_task_request(task, &message);
    if (wait <= 0) {
        mem_free(request);
        return;
    }
    member->is_asked = true;
    member->is_joining = what == SIM_GROUP_JOIN && !member->is_in;
    member->is_leaving = what == SIM_GROUP_LEAVE;
    member->has_left |= member->is_leaving;
    if (what == SIM_GROUP_BARRIER)
        groups->calls[number]++;
    CHECK(map_put2(&groups->requests, task->tid, (uint64_t)wait, request) == 0);
    SIM_TELL(world_of(task), SIM_TRACE_TASK, task->proc->name, "group %s: %s", name,
             what == SIM_GROUP_JOIN    ? "joins"
             : what == SIM_GROUP_LEAVE ? "leaves"
             : what == SIM_GROUP_READ  ? "reads"
                                       : "is at the barrier");
}

/* ---- answers ---- */

static void joined(struct sim_task *task, uint32_t group, struct sim_member *member,
                   int32_t instance)
{
    struct sim_groups *groups = groups_of(world_of(task));
    const bool is_sound = sim_tid_is_sound(world_of(task), task->tid);
    if (member->is_in ? instance != STATUS_DUP_GROUP : instance < 0)
        sim_promise_broken(world_of(task), "%s joins a group: %d", task->proc->name,
                           (int)instance);
    for (size_t i = 0; i < groups->members.count && instance >= 0; i++) {
        const struct map_entry *entry = &groups->members.entries[i];
        const struct sim_member *other = entry->value;
        if (entry->key == group && other != member && other->is_in && !other->is_asked &&
            other->instance == instance && is_sound &&
            sim_tid_is_sound(world_of(task), (uint32_t)entry->key2))
            sim_promise_broken(world_of(task), "%s has instance %d of a group, as %s",
                               task->proc->name, (int)instance,
                               sim_tid_name(world_of(task), (uint32_t)entry->key2));
    }
    if (instance < 0)
        return;
    member->is_in = true;
    member->instance = instance;
    member->since = member->joined = groups->moment;
    groups->joined[group][instance % SIM_GROUP_SEATS] = groups->moment;
    sim_collective_told(task, 0);
}

static bool names(const struct wire_tm_groupinfo *info, uint32_t tid)
{
    for (size_t i = 0; info->groups.count && i < info->groups.items[0].tids.count; i++) {
        if (info->groups.items[0].tids.items[i] == tid)
            return true;
    }
    return false;
}

/* A task with an open or later request may be listed or not. */
static void was_read(struct sim_task *task, const struct request *request,
                     const struct wire_tm_groupinfo *info)
{
    struct sim_world *world = world_of(task);
    const struct map *members = &groups_of(world)->members;
    const bool is_sound = sim_tid_is_sound(world, task->tid);
    for (size_t i = 0; i < members->count && is_sound; i++) {
        const struct map_entry *entry = &members->entries[i];
        const struct sim_member *member = entry->value;
        const uint32_t tid = (uint32_t)entry->key2;
        if (entry->key != request->group || !member->since || member->since > request->asked ||
            (member->is_asked && tid != task->tid) || !sim_tid_is_sound(world, tid))
            continue;
        if (names(info, tid) != member->is_in)
            sim_promise_broken(world, "%s reads a group and %s %s", task->proc->name,
                               member->is_in ? "misses" : "finds", sim_tid_name(world, tid));
    }
}

static void passed(struct sim_task *task, uint32_t group, int32_t status)
{
    struct sim_groups *groups = groups_of(world_of(task));
    if (status != 0 && status != STATUS_NO_TASK && status != STATUS_NO_GROUP &&
        status != STATUS_NOT_IN_GROUP)
        sim_promise_broken(world_of(task), "%s was at a barrier: %d", task->proc->name,
                           (int)status);
    if (status == 0 || status == STATUS_NO_TASK)
        sim_collective_told(task, 0);
    if (status != 0) {
        groups->calls[group]--;
        return;
    }
    groups->passes[group]++;
    const uint64_t needed =
        (groups->passes[group] + BARRIER_SIZE - 1) / BARRIER_SIZE * BARRIER_SIZE;
    if (needed > groups->calls[group])
        sim_promise_broken(world_of(task), "%s passes a barrier alone", task->proc->name);
}

void sim_group_answered(struct sim_task *task, int wait, const struct message *message)
{
    struct sim_groups *groups = groups_of(world_of(task));
    struct request *request = map_remove2(&groups->requests, task->tid, (uint64_t)wait);
    sim_collective_answered(task, wait, message);
    if (!request)
        return;
    struct sim_member *member = member_of(groups, request->group, task->tid);
    const int32_t status = message->type == TM_DONE ? message->tm_done.status : INT32_MIN;
    groups->moment++;
    if (request->what == SIM_GROUP_JOIN)
        joined(task, request->group, member, status);
    else if (request->what == SIM_GROUP_READ && message->type == TM_GROUPINFO)
        was_read(task, request, &message->tm_groupinfo);
    else if (request->what == SIM_GROUP_BARRIER)
        passed(task, request->group, status);
    else if (request->what == SIM_GROUP_LEAVE && (status == 0) != member->is_in)
        sim_promise_broken(world_of(task), "%s leaves a group: %d", task->proc->name, (int)status);
    if (request->what == SIM_GROUP_LEAVE) {
        member->is_in = false;
        member->since = groups->moment;
    }
    member->is_asked = member->is_joining = member->is_leaving = false;
    mem_free(request);
}

/* ---- at rest ---- */

void sim_groups_check_quiet(struct sim_world *world)
{
    const struct sim_groups *groups = groups_of(world);
    int waiting[ARRAY_LEN(groups->calls)] = {0};
    for (size_t i = 0; i < groups->requests.count; i++) {
        const struct map_entry *entry = &groups->requests.entries[i];
        const struct request *request = entry->value;
        if (request->what == SIM_GROUP_BARRIER && sim_tid_is_sound(world, (uint32_t)entry->key) &&
            ++waiting[request->group] == BARRIER_SIZE)
            sim_promise_broken(world, "%s waits at a barrier where another waits too",
                               sim_tid_name(world, (uint32_t)entry->key));
    }
}
