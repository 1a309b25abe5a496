/* SPDX-License-Identifier: BSD-3-Clause */
/* Only a search of the tree decides. The system's reports tell when one is worthwhile, but they
 * miss writes through a mapping and from other computers. */
#include "run/copies/first_change.h"

#include "system/descriptors.h"

enum {
    REST_US = 100 * US_PER_MS,
    REST_FACTOR = 20, /* the rest after a search, in multiples of its time */
    IDLE_FACTOR = 50  /* the pause between searches without a report, in multiples of that rest */
};

static void stop_watching(struct first_change *watch)
{
    if (watch->changes.fd > 0)
        fd_close(&watch->changes.fd);
    map_free_values(&watch->changes.folders);
    strbuf_fini(&watch->paths);
    watch->tree = NULL;
}

void first_change_watch(struct first_change *watch, struct live_tree *tree)
{
    const struct baseline *baseline = &tree->slot->baseline;
    char path[PATH_BYTES];
    if (watch->tree)
        stop_watching(watch);
    *watch = (struct first_change){.tree = tree, .rested_us = watch->rested_us};
    MAP_EACH(const struct known, known, &baseline->known)
        if (known->is_folder && watch->changes.fd >= 0)
            changes_watch(&watch->changes,
                          path_format(path, "%s%s", baseline->top.text, known->name), &watch->paths,
                          NULL);
}

static bool may_have_changed(const struct first_change *watch)
{
    return watch->paths.length > 0 || watch->paths.failed || watch->changes.fd <= 0 ||
           watch->tree->slot->baseline.is_remote;
}

int first_change_fd(const struct first_change *watch)
{
    return watch->tree && !may_have_changed(watch) ? watch->changes.fd : -1;
}

uint64_t first_change_due_us(const struct first_change *watch)
{
    if (!watch->tree)
        return NEVER;
    return may_have_changed(watch) ? watch->rested_us : watch->idle_us;
}

bool first_change_has_come(struct first_change *watch)
{
    if (!watch->tree)
        return false;
    changes_read(&watch->changes);
    const uint64_t began_us = now_us();
    if (began_us < first_change_due_us(watch))
        return false;
    const bool had_reason = may_have_changed(watch);
    strbuf_fini(&watch->paths);
    if (live_tree_has_changes(watch->tree)) {
        stop_watching(watch);
        return true;
    }
    const uint64_t rest_us = MAX_OF((now_us() - began_us) * REST_FACTOR, (uint64_t)REST_US);
    watch->rested_us = had_reason ? began_us + rest_us : 0;
    watch->idle_us = began_us + rest_us * IDLE_FACTOR;
    return false;
}
