/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes collective operations and checks their results. */
#include "sim/collective.h"

#include "base/mem.h"
#include "sim/group.h"
#include "sim/host.h"
#include "sim/world.h"

enum { SIGNAL_KILL = 9, MEMBERS_WANTED = 4 };

struct gift {
    uint64_t joined; /* the moment at which the giver had joined; 0 = it was no member then */
    bool is_counted;
};

static struct sim_world *world_of(const struct sim_task *task)
{
    return task->proc->host->world;
}

static void finish(struct sim_collective *operation)
{
    roll_end(&operation->roll);
    map_free_values(&operation->given);
    *operation = (struct sim_collective){0};
}

void sim_collectives_forget(struct sim_collectives *collectives, uint32_t tid)
{
    for (size_t i = 0; i < ARRAY_LEN(collectives->of_group); i++) {
        struct sim_collective *operation = &collectives->of_group[i];
        if (operation->root == tid || map_get(&operation->given, tid))
            finish(operation);
    }
}

void sim_collectives_fini(struct sim_collectives *collectives)
{
    for (size_t i = 0; i < ARRAY_LEN(collectives->of_group); i++)
        finish(&collectives->of_group[i]);
    map_fini(&collectives->told);
}

/* ---- the checker ---- */

void sim_collective_told(struct sim_task *task, uint32_t subject)
{
    struct sim_world *world = world_of(task);
    struct sim_groups *groups = world->promises.groups;
    const uint32_t key = tid_is_task(subject) ? subject : subject & TID_HOST;
    CHECK(!subject || map_put2(&groups->collectives.told, task->tid, key, groups) == 0);
    for (size_t i = 0; !subject && i < groups->members.count; i++) {
        const uint32_t tid = (uint32_t)groups->members.entries[i].key2;
        if (!sim_tid_is_sound(world, tid))
            CHECK(map_put2(&groups->collectives.told, task->tid, tid, groups) == 0);
    }
}

static bool was_told(const struct sim_groups *groups, uint32_t root, uint32_t tid)
{
    const struct map *told = &groups->collectives.told;
    return map_get2(told, root, tid) || map_get2(told, root, tid & TID_HOST);
}

/* True if another task has got the seat of |member|, or may be about to. */
static bool may_be_replaced(const struct sim_groups *groups, uint32_t number,
                            const struct sim_member *member)
{
    for (size_t i = 0; i < groups->members.count; i++) {
        const struct sim_member *other = groups->members.entries[i].value;
        if (groups->members.entries[i].key == number && other->is_joining)
            return true;
    }
    return groups->joined[number][member->instance % SIM_GROUP_SEATS] > member->joined;
}

/* Returns why a result must not lack |tid|, or NULL. */
static const char *claim_of(struct sim_world *world, uint32_t number, uint32_t tid,
                            const struct sim_member *member)
{
    const struct sim_groups *groups = world->promises.groups;
    const struct sim_collective *operation = &groups->collectives.of_group[number];
    const struct gift *gift = map_get(&operation->given, tid);
    const bool is_sound = sim_tid_is_sound(world, tid);
    const bool stays = member->is_in && !member->is_leaving && member->since < operation->asked;
    if (tid == operation->root || (gift && gift->is_counted) || !member->joined)
        return NULL;
    if (stays && is_sound)
        return "a member";
    if ((!is_sound && was_told(groups, operation->root, tid)) ||
        member->joined > operation->asked || may_be_replaced(groups, number, member))
        return NULL;
    if (stays && !member->is_exiting)
        return "which was lost";
    const bool has_given = gift && gift->joined == member->joined;
    return has_given ? "which gave its part" : NULL;
}

static void check_result(struct sim_task *root, uint32_t number)
{
    struct sim_world *world = world_of(root);
    const struct map *members = &world->promises.groups->members;
    const struct sim_collective *operation = &world->promises.groups->collectives.of_group[number];
    const struct roll *roll = &operation->roll;
    const struct sim_member *own = map_get2(members, number, root->tid);
    SIM_TELL(world, SIM_TRACE_TASK, root->proc->name, "group band.%u: has its result: %d",
             (unsigned)number, roll->status);
    if (!sim_tid_is_sound(world, root->tid) || own->since > operation->began)
        return;
    for (size_t i = 0; i < members->count; i++) {
        const uint32_t tid = (uint32_t)members->entries[i].key2;
        const struct sim_member *member = members->entries[i].value;
        if (members->entries[i].key != number || !tid_is_task(tid)) /* it was used again */
            continue;
        const char *claim = roll->status == 0 ? claim_of(world, number, tid, member) : NULL;
        if (claim)
            sim_promise_broken(world, "%s has a result without %s, %s", root->proc->name,
                               sim_tid_name(world, tid), claim);
        if ((int)tid == roll->missing && sim_tid_is_sound(world, tid) && member->is_in &&
            !member->has_left && member->joined < operation->asked)
            sim_promise_broken(world, "%s misses %s, a member", root->proc->name,
                               sim_tid_name(world, tid));
    }
}

/* ---- the root ---- */

/* Returns true when each part is taken or can no longer come. */
static bool take_parts(struct sim_task *root, struct sim_collective *operation)
{
    struct roll *roll = &operation->roll;
    for (size_t i = 0; i < roll->count; i++) {
        const int tid = roll->tids[i] < 0 ? -roll->tids[i] : roll->tids[i];
        if (!tid || tid == (int)root->tid)
            continue;
        const int context = client_setcontext(root->client, TID_CONTEXT_GROUPS);
        const int mid = client_receive(root->client, tid, operation->tag);
        client_setcontext(root->client, context);
        const int end = mid > 0 ? 0 : client_end(root->client, tid, false);
        if (mid <= 0 && end == 0) {
            client_watch(root->client, tid);
            return false;
        }
        struct gift *gift = map_get(&operation->given, (uint32_t)tid);
        if (mid > 0 && gift)
            gift->is_counted = true;
        if (end < 0) {
            roll_tell(root->client, tid);
            sim_collective_told(root, (uint32_t)tid); /* certain, as in sim_collective_run() */
            roll->status = end;
        }
        roll->tids[i] = 0;
    }
    return true;
}

void sim_collective_run(struct sim_task *task)
{
    struct sim_collectives *all = &world_of(task)->promises.groups->collectives;
    for (uint32_t number = 0; number < ARRAY_LEN(all->of_group); number++) {
        struct sim_collective *operation = &all->of_group[number];
        if (operation->root != task->tid || !operation->has_roll)
            continue;
        const int missing = operation->roll.missing;
        if (!operation->is_decided)
            operation->is_decided = roll_step(task->client, &operation->roll) == 0;
        /* This error is certain, though an operation in another group may end before it. */
        if (operation->roll.missing != missing)
            sim_collective_told(task, 0);
        if (!operation->is_decided || !take_parts(task, operation))
            continue;
        check_result(task, number);
        if (operation->roll.status < 0)
            sim_collective_told(task, 0);
        finish(operation);
    }
}

void sim_collective_answered(struct sim_task *task, int wait, const struct message *message)
{
    struct sim_collectives *all = &world_of(task)->promises.groups->collectives;
    for (size_t i = 0; i < ARRAY_LEN(all->of_group) && message->type == TM_ROLLED; i++) {
        struct sim_collective *operation = &all->of_group[i];
        if (operation->root != task->tid || operation->wait != wait)
            continue;
        operation->has_roll = true;
        if (roll_begin(&operation->roll, &message->tm_rolled, operation->tag, true) < 0)
            finish(operation);
    }
}

/* ---- the workload ---- */

static void give(struct sim_task *task, uint32_t number, const struct sim_member *member)
{
    struct sim_world *world = world_of(task);
    struct sim_collective *operation = &world->promises.groups->collectives.of_group[number];
    struct gift *gift = map_make(&operation->given, task->tid, sizeof(*gift));
    char name[SIM_GROUP_NAME_BYTES];
    CHECK(gift);
    gift->joined = member->is_in && !member->is_leaving ? member->joined : 0;
    if (gift->joined)
        CHECK(roll_give(task->client, sim_group_name(number, name), (int)operation->root) == 0);
    const int context = client_setcontext(task->client, TID_CONTEXT_GROUPS);
    client_initsend(task->client, operation->tag % 2); /* PvmDataDefault, PvmDataRaw */
    client_pack(task->client, CLIENT_INT, &operation->group_id, 1, 1);
    client_send(task->client, (int)operation->root, operation->tag);
    client_setcontext(task->client, context);
    SIM_TELL(world, SIM_TRACE_TASK, task->proc->name, "group band.%u: gives to %s",
             (unsigned)number, sim_tid_name(world, operation->root));
    sim_task_writable(task);
}

static void depart(struct sim_task *task, struct rng *rng, uint32_t number)
{
    const uint64_t way = rng_below(rng, 4);
    if (way == 0)
        sim_task_exit(task);
    else if (way == 1)
        sim_proc_end(task->proc, SIGNAL_KILL);
    else
        sim_group_ask(task, SIM_GROUP_LEAVE, number);
}

/* Each task gives once. One that has left gives only so that the root does not wait for ever. */
static void move_members(struct sim_world *world, struct rng *rng, uint32_t number)
{
    struct sim_groups *groups = world->promises.groups;
    const struct sim_collective *operation = &groups->collectives.of_group[number];
    for (size_t i = 0; i < groups->members.count && operation->root; i++) {
        const struct map_entry entry = groups->members.entries[i];
        const struct sim_member *member = entry.value;
        const bool is_due = entry.key == number && entry.key2 != operation->root &&
                            (member->is_in || operation->is_decided) &&
                            !map_get(&operation->given, entry.key2);
        struct sim_task *task = is_due ? sim_world_task(world, (uint32_t)entry.key2) : NULL;
        if (!task || !sim_task_can_act(task))
            continue;
        if (operation->wait || rng_chance(rng, 850000))
            give(task, number, member);
        if (!operation->wait && rng_chance(rng, 200000))
            depart(task, rng, number);
    }
}

/* Returns one of the |*count| members that can act, or NULL. */
static struct sim_task *any_member(struct sim_world *world, struct rng *rng, uint32_t number,
                                   uint64_t *count)
{
    const struct map *members = &world->promises.groups->members;
    struct sim_task *chosen = NULL;
    *count = 0;
    for (size_t i = 0; i < members->count; i++) {
        const struct sim_member *member = members->entries[i].value;
        if (members->entries[i].key != number || !member->is_in || member->is_leaving)
            continue;
        struct sim_task *task = sim_world_task(world, (uint32_t)members->entries[i].key2);
        if (task && sim_task_can_act(task) && rng_below(rng, ++*count) == 0)
            chosen = task;
    }
    return chosen;
}

static void begin(struct sim_world *world, struct rng *rng, uint32_t number,
                  struct sim_task *recruit)
{
    struct sim_collectives *all = &world->promises.groups->collectives;
    uint64_t count;
    const struct sim_task *root = any_member(world, rng, number, &count);
    char name[SIM_GROUP_NAME_BYTES];
    if (recruit && count < MEMBERS_WANTED && rng_below(rng, MEMBERS_WANTED) + 1 >= count) {
        sim_group_ask(recruit, SIM_GROUP_JOIN, number);
        return;
    }
    if (!root)
        return;
    const uint64_t group = node_group_id(root->proc->host->node, sim_group_name(number, name));
    if (!group)
        return;
    all->of_group[number] = (struct sim_collective){.root = root->tid,
                                                    .tag = ++all->last_tag,
                                                    .group_id = (int)group,
                                                    .began = ++world->promises.groups->moment};
    move_members(world, rng, number);
}

static void call_roll(struct sim_task *root, uint32_t number)
{
    struct sim_groups *groups = world_of(root)->promises.groups;
    struct sim_collective *operation = &groups->collectives.of_group[number];
    char name[SIM_GROUP_NAME_BYTES];
    struct message request = {.type = TM_ROLL, .tm_roll = {.name = sim_group_name(number, name)}};
    operation->asked = ++groups->moment;
    operation->wait = sim_task_request(root, &request);
    SIM_TELL(world_of(root), SIM_TRACE_TASK, root->proc->name, "group %s: calls the roll", name);
}

void sim_collective_act(struct sim_world *world, struct rng *rng, struct sim_task *recruit)
{
    const uint32_t number = rng_chance(rng, 800000) ? 1 : 2;
    struct sim_groups *groups = world->promises.groups;
    struct sim_collective *operation = &groups->collectives.of_group[number];
    struct sim_task *root = operation->root ? sim_world_task(world, operation->root) : NULL;
    const struct sim_member *member = map_get2(&groups->members, number, operation->root);
    if (!root || !sim_task_is_enrolled(root) || !member->is_in || member->is_leaving) {
        finish(operation);
        begin(world, rng, number, recruit);
        return;
    }
    if (!operation->wait && sim_task_can_act(root))
        call_roll(root, number);
    move_members(world, rng, number);
}
