/* SPDX-License-Identifier: BSD-3-Clause */
/* The ways are relative, since a host may mount the file system elsewhere. */
#include "runs/journal/lasting_proofs.h"

#include "run/util/tree.h"
#include "runs/journal/registry.h"
#include "system/filesystem.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool is_same_disk(const char *one, const char *other)
{
    struct stat first, second;
    return stat(one, &first) == 0 && stat(other, &second) == 0 && first.st_dev == second.st_dev &&
           filesystem_kind(one) == filesystem_kind(other);
}

/* Makes a proof in the writable |place|, and writes its |path| and the |way| from |folder|. */
static bool make_proof(const char *folder, const char *place, char path[PATH_BYTES],
                       char way[FOLDER_PROOF_BYTES])
{
    char name[FOLDER_PROOF_BYTES];
    if (!folder_proof_make(place, name))
        return false;
    path_reached(place, name, path);
    str_copy(way, FOLDER_PROOF_BYTES, path_from(folder, path, (char[PATH_BYTES]){0}));
    return true;
}

static const char *find_highest(const char *folder, char highest[PATH_BYTES])
{
    char above[PATH_BYTES];
    str_copy(highest, PATH_BYTES, folder);
    str_copy(above, sizeof(above), folder);
    for (char *slash; (slash = strrchr(above, '/')) && slash > above;) {
        *slash = '\0';
        if (!is_same_disk(above, folder))
            break;
        if (access(above, W_OK) == 0)
            str_copy(highest, PATH_BYTES, above);
    }
    return highest;
}

void lasting_proofs_make(const struct locator *locator, struct plan *plan)
{
    char registry[PATH_BYTES], home[PATH_BYTES], place[PATH_BYTES], path[PATH_BYTES];
    const char *folder = plan->folders.text;
    if (!registry_find_folder(locator, path) || !realpath(path, registry))
        return;
    if (realpath(plan_home(plan), home) && is_same_disk(home, registry))
        make_proof(home, registry, path, plan->home_proof);
    if (is_same_disk(folder, registry))
        make_proof(folder, registry, path, plan->folder_proof);
    else if (folder_mark_needs_proof(plan->folder_mark) &&
             make_proof(folder, find_highest(folder, place), path, plan->folder_proof))
        (void)!symlink(path, registry_path(locator, REGISTRY_PROOF, "", place));
}
