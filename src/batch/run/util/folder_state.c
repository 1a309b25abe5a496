/* SPDX-License-Identifier: BSD-3-Clause */
/* The key has no device, because that may change with a reboot. */
#include "run/util/folder_state.h"

#include "base/hash.h"
#include "run/util/tree.h"
#include "settings/places.h"

#include <inttypes.h>
#include <stdlib.h>

static bool name_in_place(const char *folder, const char *name, char below[PATH_BYTES])
{
    char real[PATH_BYTES];
    struct stat status;
    if (!realpath(folder, real) || stat(real, &status) < 0)
        return false;
    path_format(below, "folders/%016" PRIx64 "/%s", hash_number(path_key(real), status.st_ino),
                name);
    return true;
}

bool folder_state_find(const char *folder, const char *name, char path[PATH_BYTES])
{
    char below[PATH_BYTES];
    return name_in_place(folder, name, below) && places_find(PLACE_STATE, below, path);
}

bool folder_state_make(const char *folder, const char *name, char path[PATH_BYTES])
{
    char below[PATH_BYTES];
    struct strbuf refusals = {0};
    const bool is_there = name_in_place(folder, name, below) &&
                          (places_find(PLACE_STATE, below, path) ||
                           places_make(PLACE_STATE, &(size_t){0}, below, 0, path, &refusals));
    strbuf_fini(&refusals);
    return is_there;
}
