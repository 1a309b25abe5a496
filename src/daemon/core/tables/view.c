/* SPDX-License-Identifier: BSD-3-Clause */
/* Opens the view of a group, and carries it in snapshots. */
#include "core/tables/view.h"

#include "base/mem.h"
#include "core/tables/group.h"
#include "wire/tid.h"

void view_fini(struct view *view)
{
    mem_free(view->tids);
    mem_free(view->hosts);
    *view = (struct view){0};
}

/* Empties |view|, and gives it room for |count| instances. Returns 0 or -1. */
static int make_room(struct view *view, size_t count)
{
    view_fini(view);
    view->tids = mem_calloc(count, sizeof(*view->tids));
    view->hosts = mem_calloc(count, sizeof(*view->hosts));
    if (!view->tids || !view->hosts)
        return -1;
    view->count = count;
    return 0;
}

int view_open(struct group *group, uint64_t number)
{
    struct view *view = &group->view;
    const uint64_t since = view->since ? view->since : number;
    bool is_listed[HOST_NUMBER_MAX + 1] = {0};
    if (make_room(view, group->seat_count) < 0)
        return -1;
    view->number = number;
    view->since = since;
    view->state = VIEW_OPEN;
    for (size_t i = 0; i < view->count; i++) {
        const uint32_t host = tid_host_number(group->seats[i].tid);
        view->tids[i] = group->seats[i].tid;
        if (view->tids[i] && !is_listed[host])
            view->hosts[view->host_count++] = host;
        is_listed[host] = true;
    }
    return 0;
}

void view_outdate(struct view *view)
{
    view->since = 0;
    if (view->state == VIEW_OPEN)
        view->state = VIEW_CLOSING;
}

int view_place(const struct view *view, uint32_t number)
{
    for (size_t i = 0; i < view->host_count; i++) {
        if (view->hosts[i] == number)
            return (int)i;
    }
    return -1;
}

void view_host_gone(struct view *view, uint32_t number)
{
    const int place = view_place(view, number);
    if (place >= 0)
        view->hosts[place] = 0;
}

/* ---- snapshots ---- */

struct wire_view view_save(const struct view *view)
{
    return (struct wire_view){.number = view->number,
                              .since = view->since,
                              .state = (uint8_t)view->state,
                              .tids = {view->count, view->tids},
                              .hosts = {view->host_count, view->hosts}};
}

int view_restore(struct group *group, const struct wire_view *record)
{
    struct view *view = &group->view;
    if (record->state > VIEW_CLOSING || record->tids.count > group->seat_count ||
        record->hosts.count > MIN_OF(record->tids.count, HOST_NUMBER_MAX))
        return -1;
    if (!record->number)
        return 0;
    if (make_room(view, record->tids.count) < 0)
        return -1;
    view->number = record->number;
    view->since = record->since;
    view->state = (enum view_state)record->state;
    view->host_count = record->hosts.count;
    for (size_t i = 0; i < view->count; i++)
        view->tids[i] = record->tids.items[i];
    for (size_t i = 0; i < view->host_count; i++)
        view->hosts[i] = record->hosts.items[i];
    return 0;
}
