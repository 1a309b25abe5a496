/* SPDX-License-Identifier: BSD-3-Clause */
/* The table of groups: membership, results of barriers, snapshots. */
#include "core/replicated/group.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/mem.h"
#include "wire/status.h"
#include "wire/tid.h"

#include <string.h>

void groups_init(struct groups *groups)
{
    *groups = (struct groups){0};
    list_init(&groups->all);
}

/* ---- groups and seats ---- */

struct group *group_find(const struct groups *groups, const char *name)
{
    LIST_EACH(pos, following, &groups->all) {
        if (strcmp(GROUP_OF(pos)->name, name) == 0)
            return GROUP_OF(pos);
    }
    return NULL;
}

struct group *group_by_id(const struct groups *groups, uint64_t id)
{
    LIST_EACH(pos, following, &groups->all) {
        if (GROUP_OF(pos)->id == id)
            return GROUP_OF(pos);
    }
    return NULL;
}

int32_t group_instance(const struct group *group, uint32_t tid)
{
    for (size_t i = 0; i < group->seat_count; i++) {
        if (group->seats[i].tid == tid)
            return (int32_t)i;
    }
    return -1;
}

static uint64_t bytes_of(const char *name, size_t seat_count)
{
    return GROUP_BYTES + strlen(name) + seat_count * GROUP_SEAT_BYTES;
}

static struct group *group_create(struct groups *groups, uint64_t id, const char *name)
{
    struct group *group = mem_calloc(1, sizeof(*group));
    char *copy = mem_strdup(name);
    if (!group || !copy) {
        mem_free(group);
        mem_free(copy);
        return NULL;
    }
    group->id = id;
    group->name = copy;
    list_push_back(&groups->all, &group->link);
    groups->bytes += bytes_of(name, 0);
    return group;
}

static void group_destroy(struct groups *groups, struct group *group)
{
    groups->bytes -= bytes_of(group->name, group->seat_count);
    list_remove(&group->link);
    mem_free(group->seats);
    mem_free(group->name);
    mem_free(group);
}

void groups_fini(struct groups *groups)
{
    LIST_EACH(pos, following, &groups->all)
        group_destroy(groups, GROUP_OF(pos));
    CHECK(groups->bytes == 0);
}

static int add_seat(struct groups *groups, struct group *group, const struct group_seat *seat)
{
    if (mem_grow((void **)&group->seats, &group->seat_capacity, group->seat_count + 1,
                 sizeof(*group->seats)) < 0)
        return -1;
    group->seats[group->seat_count++] = *seat;
    group->changes++;
    group->size += seat->tid != 0;
    group->lost += seat->was_lost;
    groups->bytes += GROUP_SEAT_BYTES;
    return 0;
}

/* ---- joining and leaving ---- */

static int32_t refusal(const struct groups *groups, const struct group *group, uint32_t tid,
                       const char *name)
{
    const bool is_new = !group || group->size == group->seat_count;
    if (!*name || strlen(name) > GROUP_NAME_BYTES_MAX)
        return *name ? STATUS_BAD_PARAM : STATUS_NULL_GROUP;
    if (group && group->state != GROUP_OPEN)
        return STATUS_NOT_IN_GROUP;
    if (group && group_instance(group, tid) >= 0)
        return STATUS_DUP_GROUP;
    const uint64_t more = group ? GROUP_SEAT_BYTES : bytes_of(name, 1);
    return is_new && groups->bytes + more > GROUPS_BYTES_MAX ? STATUS_NO_MEM : STATUS_OK;
}

/* Skips one call number, because a call of the seat's previous member may still be in flight. */
static void sit_down(struct group *group, struct group_seat *seat, uint32_t tid)
{
    group->size++;
    group->changes++;
    group->lost -= seat->was_lost;
    *seat = (struct group_seat){.tid = tid, .number = seat->number + 1};
}

int groups_join(struct groups *groups, uint32_t tid, const char *name, int32_t *instance)
{
    struct group *group = group_find(groups, name);
    *instance = refusal(groups, group, tid, name);
    if (*instance < 0)
        return 0;
    if (!group)
        group = group_create(groups, ++groups->last_id, name);
    if (!group)
        return -1;
    *instance = group_instance(group, 0);
    if (*instance >= 0) {
        sit_down(group, &group->seats[*instance], tid);
        return 0;
    }
    *instance = (int32_t)group->seat_count;
    return add_seat(groups, group, &(struct group_seat){.tid = tid});
}

static void stand_up(struct groups *groups, struct group *group, int32_t instance, bool is_lost)
{
    struct group_seat *seat = &group->seats[instance];
    seat->tid = 0;
    seat->was_lost = is_lost;
    group->size--;
    group->changes++;
    group->lost += is_lost;
    if (group->state == GROUP_FROZEN)
        group->state = GROUP_BROKEN;
    if (group->size == 0)
        group_destroy(groups, group);
}

int32_t groups_leave(struct groups *groups, uint32_t tid, const char *name)
{
    struct group *group = group_find(groups, name);
    if (!group)
        return *name ? STATUS_NO_GROUP : STATUS_NULL_GROUP;
    const int32_t instance = group_instance(group, tid);
    if (instance < 0)
        return STATUS_NOT_IN_GROUP;
    stand_up(groups, group, instance, false);
    return STATUS_OK;
}

void groups_task_ended(struct groups *groups, uint32_t tid, bool is_lost)
{
    LIST_EACH(pos, following, &groups->all) {
        const int32_t instance = group_instance(GROUP_OF(pos), tid);
        if (instance >= 0)
            stand_up(groups, GROUP_OF(pos), instance, is_lost);
    }
}

void groups_host_gone(struct groups *groups, uint32_t number)
{
    LIST_EACH(pos, following, &groups->all) {
        struct group *group = GROUP_OF(pos);
        for (size_t i = group->seat_count, left = group->size; i-- > 0 && left;) {
            const uint32_t tid = group->seats[i].tid;
            left -= tid != 0;
            if (tid && tid_host_number(tid) == number)
                stand_up(groups, group, (int32_t)i, true);
        }
    }
}

/* ---- calls ---- */

void groups_pass(struct groups *groups, const struct wire_cmd_group_pass *pass)
{
    struct group *group = group_by_id(groups, pass->group);
    for (size_t i = 0; group && i < pass->calls.count; i++) {
        const struct wire_group_call *call = &pass->calls.items[i];
        struct group_seat *seat = call->seat < group->seat_count ? &group->seats[call->seat] : NULL;
        if (!seat || !seat->tid || seat->number + 1 != call->number)
            continue;
        seat->number = call->number;
        seat->status = pass->status;
    }
    if (group && pass->freezes && group->state == GROUP_OPEN)
        group->state = GROUP_FROZEN;
}

/* ---- snapshots ---- */

static int save_group(const struct group *group, struct arena *arena, struct wire_group *record)
{
    struct wire_group_seat *seats = arena_calloc(arena, group->seat_count, sizeof(*seats));
    if (!seats)
        return -1;
    for (size_t i = 0; i < group->seat_count; i++) {
        const struct group_seat *seat = &group->seats[i];
        seats[i] = (struct wire_group_seat){seat->tid, seat->was_lost, seat->number, seat->status};
    }
    *record = (struct wire_group){
        group->id, group->name, (uint8_t)group->state, {group->seat_count, seats}};
    return 0;
}

int groups_save(const struct groups *groups, struct arena *arena, struct wire_cmd_state *state)
{
    size_t count = 0;
    LIST_EACH(pos, following, &groups->all)
        count++;
    struct wire_group *records = arena_calloc(arena, count, sizeof(*records));
    if (!records)
        return -1;
    state->last_group = groups->last_id;
    state->groups = (struct wire_group_list){0, records};
    LIST_EACH(pos, following, &groups->all) {
        if (save_group(GROUP_OF(pos), arena, &records[state->groups.count++]) < 0)
            return -1;
    }
    return 0;
}

static int restore_group(struct groups *groups, const struct wire_group *record)
{
    struct group *group = group_create(groups, record->id, record->name);
    if (!group)
        return -1;
    group->state = (enum group_state)record->state;
    for (size_t i = 0; i < record->seats.count; i++) {
        const struct wire_group_seat *from = &record->seats.items[i];
        const struct group_seat seat = {from->tid, from->was_lost != 0, from->number, from->status};
        if ((seat.tid && seat.was_lost) || add_seat(groups, group, &seat) < 0)
            return -1;
    }
    return group->size && record->state <= GROUP_BROKEN ? 0 : -1;
}

int groups_restore(struct groups *groups, const struct wire_cmd_state *state)
{
    groups_fini(groups);
    groups->last_id = state->last_group;
    for (size_t i = 0; i < state->groups.count; i++) {
        if (restore_group(groups, &state->groups.items[i]) < 0)
            return -1;
    }
    return 0;
}

static uint64_t hash_group(uint64_t hash, const struct group *group)
{
    hash = hash_number(hash, group->id);
    hash = hash_bytes(hash, group->name, strlen(group->name) + 1);
    hash = hash_number(hash, group->state);
    for (size_t i = 0; i < group->seat_count; i++) {
        const struct group_seat *seat = &group->seats[i];
        hash = hash_number(hash, (uint64_t)seat->tid << 1 | seat->was_lost);
        hash = hash_number(hash, (uint64_t)seat->number << 32 | (uint32_t)seat->status);
    }
    return hash_number(hash, group->seat_count);
}

uint64_t groups_hash(const struct groups *groups)
{
    uint64_t hash = hash_number(HASH_BEGIN, groups->last_id);
    LIST_EACH(pos, following, &groups->all)
        hash = hash_group(hash, GROUP_OF(pos));
    return hash_number(hash, groups->bytes);
}
