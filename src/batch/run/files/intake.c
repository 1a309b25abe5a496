/* SPDX-License-Identifier: BSD-3-Clause */
/* Joins the download to the copy. */
#include "run/files/intake.h"

#include <string.h>

static bool is_lacking(const struct mirror_download *download, const struct inventory_entry *entry)
{
    return entry->kind == INVENTORY_FILE && map_get_flags(&download->lacking, mirror_key(entry));
}

static void give_to_copy(struct folder_copy *copy, struct scratch *scratch)
{
    struct strbuf inventory = {0};
    text_append(&inventory, &copy->download.inventory);
    mirror_files(&copy->download.shared.mirror, scratch->cache);
    folder_copy_take(copy, scratch, inventory);
}

/* The tasks of `pvm --detach` get the tree of its job, whose path is new at each start. That path
 * ends with the user's folder. */
static const char *project_of(const char *folder)
{
    const char *scratch = strstr(folder, "/" SCRATCH_PREFIX);
    const char *tree = scratch ? strstr(scratch, "/slot1/") : NULL;
    return tree ? strchr(tree + 1, '/') : folder;
}

void intake_take(struct folder_copy *copy, struct scratch *scratch, const struct record *record,
                 struct strbuf *batch)
{
    copy->download.project = project_of(scratch->folder);
    copy->download.fallback = scratch_top(scratch);
    copy->download.problem = scratch->problem;
    mirror_download_take(&copy->download, record, batch);
}

void intake_advance(struct folder_copy *copy, struct scratch *scratch, struct strbuf *batch)
{
    if (mirror_download_advance(&copy->download, batch))
        give_to_copy(copy, scratch);
}

bool intake_is_under_way(const struct folder_copy *copy)
{
    return copy->download.shared.offer && copy->download.state != DOWNLOAD_DONE;
}

bool intake_finish(struct folder_copy *copy)
{
    const struct mirror_download *download = &copy->download;
    char path[PATH_BYTES];
    if (download->lacking.count == 0)
        return true;
    INVENTORY_EACH(entry, &copy->inventory) {
        if (!is_lacking(download, &entry))
            continue;
        set_add(&copy->missing, entry.end);
        if (!file_mode(mirror_path(&download->shared.mirror, &entry, path)))
            map_remove(&copy->entries, path_key(entry.name));
    }
    return false;
}
