/* SPDX-License-Identifier: BSD-3-Clause */
/* The table of groups: membership, results of barriers, snapshots. */
#include "core/tables/group.h"

#include "base/check.h"
#include "base/each.h"
#include "base/mem.h"
#include "wire/status.h"
#include "wire/tid.h"

#include <string.h>

void groups_init(struct groups *groups)
{
    *groups = (struct groups){0};
    list_init(&groups->all);
}

/* ---- indexes ---- */

struct membership {
    struct list link; /* in groups.by_tid */
    struct group *group;
    int32_t instance;
};

struct group *group_find(const struct groups *groups, const char *name)
{
    struct name_link *link = name_map_get(&groups->by_name, name);
    return link ? CONTAINER_OF(link, struct group, by_name) : NULL;
}

struct group *group_by_id(const struct groups *groups, uint64_t id)
{
    return map_get(&groups->by_id, id);
}

int32_t group_instance(const struct group *group, uint32_t tid)
{
    const struct membership *membership = map_get(&group->members, tid);
    return membership ? membership->instance : -1;
}

struct group *group_find_own(const struct groups *groups, uint32_t tid, const char *name)
{
    struct group *newest = group_find(groups, name);
    for (struct name_link *link = newest ? newest->by_name.next : NULL; link; link = link->next) {
        struct group *group = CONTAINER_OF(link, struct group, by_name);
        if (group_instance(group, tid) >= 0 && str_equal(link->name, name))
            return group;
    }
    return newest;
}

static int index_member(struct groups *groups, struct group *group, uint32_t tid, size_t instance)
{
    struct membership *membership = map_make(&group->members, tid, sizeof(*membership));
    struct list *of_task = membership ? map_make(&groups->by_tid, tid, sizeof(*of_task)) : NULL;
    if (!of_task) {
        mem_free(map_remove(&group->members, tid));
        return -1;
    }
    if (!of_task->next)
        list_init(of_task);
    *membership = (struct membership){.group = group, .instance = (int32_t)instance};
    list_push_back(of_task, &membership->link);
    return 0;
}

static void unindex_member(struct groups *groups, struct group *group, uint32_t tid)
{
    struct membership *membership = map_remove(&group->members, tid);
    list_remove(&membership->link);
    mem_free(membership);
    if (list_is_empty(map_get(&groups->by_tid, tid)))
        mem_free(map_remove(&groups->by_tid, tid));
}

/* ---- groups and seats ---- */

static uint64_t bytes_of(const char *name, size_t seat_count)
{
    return GROUP_BYTES + strlen(name) + seat_count * GROUP_SEAT_BYTES;
}

static struct group *group_create(struct groups *groups, uint64_t id, const char *name)
{
    struct group *group = mem_calloc(1, sizeof(*group));
    char *copy = mem_strdup(name);
    if (!group || !copy || map_put(&groups->by_id, id, group) < 0 ||
        name_map_add(&groups->by_name, &group->by_name, copy) < 0) {
        map_remove(&groups->by_id, id);
        mem_free(group);
        mem_free(copy);
        return NULL;
    }
    group->id = id;
    group->name = copy;
    group->revision = ++groups->last_revision;
    list_push_back(&groups->all, &group->link);
    groups->bytes += bytes_of(name, 0);
    return group;
}

static void group_destroy(struct groups *groups, struct group *group)
{
    groups->bytes -= bytes_of(group->name, group->seat_count);
    roll_drop(&groups->rolls, group);
    list_remove(&group->link);
    map_remove(&groups->by_id, group->id);
    name_map_remove(&groups->by_name, &group->by_name);
    map_free_values(&group->members);
    view_fini(&group->view);
    mem_free(group->seats);
    mem_free(group->name);
    mem_free(group);
}

void groups_fini(struct groups *groups)
{
    LIST_EACH_ENTRY(struct group, group, &groups->all, link)
        group_destroy(groups, group);
    map_fini(&groups->by_id);
    map_fini(&groups->by_name);
    map_free_values(&groups->by_tid);
    CHECK(groups->bytes == 0);
}

static int add_seat(struct groups *groups, struct group *group, const struct group_seat *seat)
{
    if (MEM_GROW(&group->seats, &group->seat_capacity, group->seat_count + 1) < 0 ||
        (seat->tid && index_member(groups, group, seat->tid, group->seat_count) < 0))
        return -1;
    group->seats[group->seat_count++] = *seat;
    group->changes++;
    if (seat->tid)
        group->size++;
    if (seat->was_lost)
        group->lost++;
    groups->bytes += GROUP_SEAT_BYTES;
    return 0;
}

/* ---- joining and leaving ---- */

static int32_t check_join(const struct groups *groups, const struct group *group, uint32_t tid,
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
static int reuse_seat(struct groups *groups, struct group *group, size_t instance, uint32_t tid)
{
    struct group_seat *seat = &group->seats[instance];
    if (index_member(groups, group, tid, instance) < 0)
        return -1;
    group->size++;
    group->changes++;
    if (seat->was_lost)
        group->lost--;
    *seat = (struct group_seat){.tid = tid, .number = group_next_call(seat)};
    return 0;
}

int groups_join(struct groups *groups, uint32_t tid, const char *name, int32_t *instance)
{
    return groups_enter(groups, group_find(groups, name), tid, name, instance);
}

int groups_enter(struct groups *groups, struct group *group, uint32_t tid, const char *name,
                 int32_t *instance)
{
    *instance = check_join(groups, group, tid, name);
    if (*instance < 0)
        return 0;
    if (!group)
        group = group_create(groups, ++groups->last_id, name);
    if (!group)
        return -1;
    while (group->first_free < group->seat_count && group->seats[group->first_free].tid)
        group->first_free++;
    *instance = (int32_t)group->first_free;
    const struct group_seat seat = {.tid = tid, .number = groups->first_call};
    const int status = group->first_free < group->seat_count
                           ? reuse_seat(groups, group, group->first_free, tid)
                           : add_seat(groups, group, &seat);
    view_outdate(&group->view);
    return status < 0 ? -1 : roll_joined(&groups->rolls, group, group->first_free);
}

static void free_seat(struct groups *groups, struct group *group, int32_t instance, bool is_lost)
{
    struct group_seat *seat = &group->seats[instance];
    unindex_member(groups, group, seat->tid);
    group->first_free = MIN_OF(group->first_free, (size_t)instance);
    group->revision = ++groups->last_revision;
    view_outdate(&group->view);
    seat->tid = 0;
    seat->was_lost = is_lost;
    roll_departed(&groups->rolls, group, (size_t)instance);
    group->size--;
    group->changes++;
    if (is_lost)
        group->lost++;
    if (group->state == GROUP_FROZEN)
        group->state = GROUP_BROKEN;
    if (group->size == 0)
        group_destroy(groups, group);
}

int32_t groups_leave(struct groups *groups, uint32_t tid, const char *name)
{
    struct group *group = group_find_own(groups, tid, name);
    if (!group)
        return *name ? STATUS_NO_GROUP : STATUS_NULL_GROUP;
    const int32_t instance = group_instance(group, tid);
    if (instance < 0)
        return STATUS_NOT_IN_GROUP;
    free_seat(groups, group, instance, false);
    return STATUS_OK;
}

void groups_task_ended(struct groups *groups, uint32_t tid, bool is_lost)
{
    for (const struct list *of_task; (of_task = map_get(&groups->by_tid, tid));) {
        const struct membership *first = LIST_ENTRY(of_task->next, struct membership, link);
        free_seat(groups, first->group, first->instance, is_lost);
    }
}

void groups_lose_leavers(struct groups *groups, uint32_t number)
{
    LIST_EACH_ENTRY(struct group, group, &groups->all, link) {
        const struct view *view = &group->view;
        for (size_t i = 0; view->state != VIEW_ENDED && i < view->count; i++) {
            struct group_seat *seat = &group->seats[i];
            if (seat->tid || seat->was_lost || tid_host_number(view->tids[i]) != number)
                continue;
            seat->was_lost = true;
            group->lost++;
        }
    }
}

void groups_host_gone(struct groups *groups, uint32_t number)
{
    LIST_EACH_ENTRY(struct group, group, &groups->all, link) {
        view_host_gone(&group->view, number);
        for (size_t i = group->seat_count, left = group->size; i-- > 0 && left;) {
            const uint32_t tid = group->seats[i].tid;
            if (!tid)
                continue;
            left--; /* the last member takes the group with it, so the loop must end there */
            if (tid_host_number(tid) == number)
                free_seat(groups, group, (int32_t)i, true);
        }
    }
}

/* ---- splitting ---- */

static int32_t check_split(const struct groups *groups, const struct wire_cmd_group_split *split)
{
    const struct group *parent = group_find_own(groups, split->tid, split->parent);
    uint64_t bytes = groups->bytes;
    uint32_t previous = 0;
    ARRAY_EACH(tid, split->tids.items, split->tids.count) {
        bytes += previous ? GROUP_SEAT_BYTES : bytes_of(split->name, 0);
        previous = *tid;
        if (!*tid)
            continue;
        if (!parent || group_instance(parent, *tid) < 0)
            return STATUS_NO_TASK;
        const struct group *namesake = group_find_own(groups, *tid, split->name);
        if (namesake && (namesake->state == GROUP_OPEN || group_instance(namesake, *tid) >= 0))
            return STATUS_DUP_GROUP;
    }
    if (previous)
        return STATUS_BAD_PARAM;
    return bytes > GROUPS_BYTES_MAX ? STATUS_NO_MEM : check_join(groups, NULL, 0, split->name);
}

int groups_split(struct groups *groups, const struct wire_cmd_group_split *split, int32_t *id)
{
    struct group *group = NULL;
    *id = check_split(groups, split);
    if (*id < 0)
        return 0;
    *id = (int32_t)((groups->last_id + 1) & INT32_MAX);
    ARRAY_EACH(tid, split->tids.items, split->tids.count) {
        int32_t instance = -1;
        if (*tid && groups_enter(groups, group, *tid, split->name, &instance) < 0)
            return -1;
        if (instance >= 0) {
            group = group_by_id(groups, groups->last_id);
        } else if (!*tid && group) {
            group->state = GROUP_FROZEN;
            group = NULL;
        }
    }
    return 0;
}

/* ---- calls ---- */

int groups_pass(struct groups *groups, const struct wire_cmd_group_pass *pass, uint64_t index)
{
    struct group *group = group_by_id(groups, pass->group);
    size_t answered = 0;
    /* The calls of a broken group have failed already, except at a host whose snapshot skips the
     * break. */
    if (!group || (pass->step == VIEW_OPENS && group->state == GROUP_BROKEN))
        return 0;
    if (pass->step == VIEW_CLOSES || pass->step == VIEW_ENDS) {
        if (group->view.number != pass->view || group->view.state == VIEW_ENDED)
            return 0;
        group->view.state = pass->step == VIEW_ENDS ? VIEW_ENDED : VIEW_CLOSING;
    }
    group->revision = ++groups->last_revision;
    ARRAY_EACH(call, pass->calls.items, pass->calls.count) {
        struct group_seat *seat = call->seat < group->seat_count ? &group->seats[call->seat] : NULL;
        if (!seat || !seat->tid || group_next_call(seat) != call->number)
            continue;
        seat->number = call->number;
        seat->status = pass->status;
        answered++;
    }
    if (pass->freezes && group->state == GROUP_OPEN)
        group->state = GROUP_FROZEN;
    return pass->step == VIEW_OPENS && answered == group->size ? view_open(group, index) : 0;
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
    struct wire_group *records = arena_calloc(arena, groups->by_id.count, sizeof(*records));
    struct wire_view *views = arena_calloc(arena, groups->by_id.count, sizeof(*views));
    if (!records || !views)
        return -1;
    state->last_group = groups->last_id;
    state->groups = (struct wire_group_list){0, records};
    state->views = (struct wire_view_list){0, views};
    LIST_EACH_ENTRY(struct group, group, &groups->all, link) {
        views[state->views.count++] = view_save(&group->view);
        if (save_group(group, arena, &records[state->groups.count++]) < 0)
            return -1;
    }
    return 0;
}

static int restore_group(struct groups *groups, const struct wire_group *record,
                         const struct wire_view *view)
{
    if (record->id > groups->last_id || group_by_id(groups, record->id))
        return -1;
    struct group *group = group_create(groups, record->id, record->name);
    if (!group)
        return -1;
    group->state = (enum group_state)record->state;
    ARRAY_EACH(from, record->seats.items, record->seats.count) {
        const struct group_seat seat = {.tid = from->tid,
                                        .was_lost = from->was_lost != 0,
                                        .number = from->number,
                                        .status = from->status};
        if ((seat.tid && seat.was_lost) || group_instance(group, seat.tid) >= 0 ||
            add_seat(groups, group, &seat) < 0)
            return -1;
    }
    if (view && view_restore(group, view) < 0)
        return -1;
    return group->size && record->state <= GROUP_BROKEN ? 0 : -1;
}

int groups_restore(struct groups *groups, const struct wire_cmd_state *state)
{
    struct rolls rolls = groups->rolls;
    int status = 0;
    groups->rolls = (struct rolls){0};
    groups_fini(groups);
    groups->last_id = state->last_group;
    for (size_t i = 0; i < state->groups.count && status == 0; i++)
        status = restore_group(groups, &state->groups.items[i],
                               i < state->views.count ? &state->views.items[i] : NULL);
    groups->rolls = rolls;
    return rolls_restored(&groups->rolls, groups) < 0 ? -1 : status;
}
