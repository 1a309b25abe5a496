/* SPDX-License-Identifier: BSD-3-Clause */
/* Measures, removes and reports one thing. */
#include "runs/clean/sweep.h"

#include "os/cache.h"
#include "run/util/tree.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

enum { BLOCK_BYTES = 512 };

static void add_size(void *bytes, const char *path, const char *below, const struct stat *status)
{
    *(uint64_t *)bytes += (uint64_t)status->st_blocks * BLOCK_BYTES;
}

uint64_t sweep_measure(const char *path)
{
    uint64_t bytes = 0;
    tree_walk(path, add_size, &bytes, NULL);
    return bytes;
}

void sweep_report(struct sweep *sweep, struct sweep_thing thing, const char *state, uint64_t bytes)
{
    text_addf(&sweep->report, "%s%c%s%c%" PRIu64 "%c", state, 0, thing.kind, 0, bytes, 0);
    words_add(&sweep->report, thing.path);
    words_add(&sweep->report, thing.reason ? thing.reason : "");
    words_add(&sweep->report, thing.owner ? thing.owner : "");
    words_add(&sweep->report, thing.results ? thing.results : "");
}

void sweep_take(struct sweep *sweep, struct sweep_thing thing, int lock_fd)
{
    const uint64_t bytes = sweep_measure(thing.path);
    const char *state = SWEEP_REMOVED;
    struct cache_record record;
    if (!thing.owner && cache_read_record(thing.path, &record))
        thing.owner = record.owner;
    if (thing.reason || sweep->is_dry) {
        state = thing.reason ? SWEEP_KEPT : SWEEP_UNUSED;
        if (lock_fd >= 0)
            close(lock_fd);
    } else if (!cache_remove_locked(thing.path, lock_fd)) {
        state = SWEEP_FAILED;
        thing.reason = "it cannot be removed; check its directory and its disk";
    }
    sweep_report(sweep, thing, state, bytes);
}

void sweep_each(struct sweep *sweep, const char *folder, sweep_visit_f visit)
{
    char path[PATH_BYTES];
    struct stat status;
    struct dirent **entries = NULL;
    const int count = scandir(folder, &entries, NULL, alphasort);
    for (int i = 0; i < count; i++) {
        const char *name = entries[i]->d_name;
        if (*name != '.' &&
            str_format(path, sizeof(path), "%s/%s", folder, name) < PATH_BYTES - 1 &&
            lstat(path, &status) == 0 && status.st_uid == geteuid() && !S_ISLNK(status.st_mode))
            visit(sweep, path, name);
        free(entries[i]);
    }
    free((void *)entries);
}

bool sweep_is_fresh(const char *path)
{
    struct stat status;
    return lstat(path, &status) == 0 && time(NULL) - status.st_mtime <= S_PER_DAY;
}

void sweep_prune(const struct sweep *sweep, const char *folder)
{
    if (!sweep->is_dry)
        rmdir(folder);
}
