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

void sweep_take(struct sweep *sweep, const char *kind, const char *path, const char *reason,
                int lock_fd)
{
    uint64_t bytes = 0;
    const char *state = SWEEP_REMOVED;

    tree_walk(path, add_size, &bytes, NULL);
    if (reason || sweep->is_dry) {
        state = reason ? SWEEP_KEPT : SWEEP_UNUSED;
        if (lock_fd >= 0)
            close(lock_fd);
    } else if (!cache_remove_locked(path, lock_fd)) {
        state = SWEEP_FAILED;
        reason = "it cannot be removed; check its folder and its disk";
    }
    text_addf(&sweep->report, "%s%c%s%c%" PRIu64 "%c", state, 0, kind, 0, bytes, 0);
    words_add(&sweep->report, path);
    words_add(&sweep->report, reason ? reason : "");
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
