/* SPDX-License-Identifier: BSD-3-Clause */
/* Sorts the reports by path. A later item of a site replaces its earlier one. */
#include "run/copies/usage.h"

#include "base/each.h"
#include "base/mem.h"
#include "run/util/tree.h"

#include <string.h>

struct used_path *usage_find(const struct usage *usage, const char *name)
{
    return map_get(*name == '/' ? &usage->made : &usage->paths, path_key(name));
}

struct used_path *usage_path(struct usage *usage, const char *name)
{
    const size_t name_bytes = strlen(name) + 1;
    struct used_path *path = entry_make(*name == '/' ? &usage->made : &usage->paths, path_key(name),
                                        sizeof(*path) + name_bytes);
    memcpy(path->name, name, name_bytes);
    return path;
}

static size_t provide_use(struct used_path *path, uint32_t site, uint32_t place)
{
    for (size_t i = 0; i < path->count; i++)
        if (path->uses[i].site == site)
            return i;
    need_memory(MEM_GROW(&path->uses, &path->capacity, path->count + 1) == 0 &&
                MEM_GROW(&path->clocks, &path->clocks_capacity, path->count + 1) == 0);
    path->uses[path->count] = (struct path_use){.site = site, .place = place};
    path->clocks[path->count] = nullptr;
    return path->count++;
}

/* Returns the new memory of the clocks. */
static uint32_t *copy_clocks(struct path_use *use)
{
    size_t count = 0;
    ARRAY_EACH(moment, use->moments, OPEN_MARKS)
        count += moment->clock ? use->site_count : 0;
    uint32_t *clocks = allocate(count + 1, sizeof(*clocks)), *next = clocks;
    ARRAY_EACH(moment, use->moments, OPEN_MARKS) {
        if (!moment->clock)
            continue;
        moment->clock = memcpy(next, moment->clock, use->site_count * sizeof(*clocks));
        next += use->site_count;
    }
    return clocks;
}

/* The report that came soonest after a moment has the best bounds for it. */
static void replace_use(struct used_path *path, struct path_use *use)
{
    const size_t index = provide_use(path, use->site, use->place);
    const struct path_use *old = &path->uses[index];
    for (size_t mark = 0; mark < OPEN_MARKS; mark++) {
        if (use->moments[mark].tick != old->moments[mark].tick)
            continue;
        use->moments[mark].earliest_us = old->moments[mark].earliest_us;
        use->moments[mark].latest_us = old->moments[mark].latest_us;
    }
    use->flags |= old->flags;
    use->state = old->state;
    mem_free(path->clocks[index]);
    path->clocks[index] = copy_clocks(use);
    path->uses[index] = *use;
}

/* Returns false if no site of that |place| has changed the path. */
static bool set_state(struct used_path *path, uint32_t place, const struct path_state *state)
{
    bool has_changer = false;
    ARRAY_EACH(use, path->uses, path->count) {
        if (use->place != place || !sharing_has_changed(use))
            continue;
        use->state = *state;
        has_changer = true;
    }
    return has_changer;
}

/* The files in a renamed directory have no entries, but that directory stands for them. */
static bool has_moved_above(const struct usage *usage, const char *name, uint32_t place)
{
    char above[PATH_BYTES];
    for (const char *slash = name; (slash = strchr(slash, '/')); slash++) {
        const struct used_path *path = usage_find(
            usage, path_format(above, "%.*s", (int)(slash - name), name));
        for (size_t i = 0; path && i < path->count; i++)
            if (path->uses[i].place == place &&
                path->uses[i].flags & (OPEN_HAS_RENAMED | OPEN_HAS_REPLACED))
                return true;
    }
    return false;
}

void usage_note_change(struct usage *usage, const char *name, uint32_t site, uint32_t place,
                       const struct path_state *state)
{
    struct used_path *path = usage_path(usage, name);
    if (set_state(path, place, state) || has_moved_above(usage, name, place))
        return;
    const size_t index = provide_use(path, site, place);
    struct path_use *use = &path->uses[index];
    if (state->kind == PATH_ABSENT)
        use->flags |= OPEN_EXISTED | OPEN_HAS_REMOVED;
    else
        use->flags |= state->kind == PATH_DIRECTORY ? OPEN_HAS_CREATED : OPEN_HAS_WRITTEN;
    use->state = *state;
    usage->has_news = true;
}

/* Fortran and C++ open their input for writing too. The user's edit of it is no task's change. */
static void excuse_edit(struct path_use *use)
{
    if (use->place != 0 || !use->was_edited || !(use->flags & OPEN_HAS_READ))
        return;
    use->flags &= ~(uint32_t)(OPEN_CONTENT_CHANGE | OPEN_HAS_EMPTIED | OPEN_HAS_OVERWRITTEN);
    if (!(use->flags & OPEN_HAS_CHANGED_MODE))
        use->moments[OPEN_CHANGED].tick = use->moments[OPEN_LAST_CHANGE].tick = 0;
}

void usage_take(struct usage *usage, const struct site_report *report, uint32_t place,
                struct rd items)
{
    static uint32_t clocks[OPEN_CLOCKS * OPEN_RECORD_SITES_MAX];
    const char *name = nullptr;
    struct path_use use;
    for (enum report_item item; (item = site_report_take_item(report, &items, &name, &use, clocks));
         usage->has_news = true) {
        use.place = place;
        excuse_edit(&use);
        if (item == REPORT_USE)
            replace_use(usage_path(usage, name), &use);
        else if (item == REPORT_STATE)
            set_state(usage_path(usage, name), place, &use.state);
        else
            usage_note_change(usage, name, report->site, place, &use.state);
    }
}
