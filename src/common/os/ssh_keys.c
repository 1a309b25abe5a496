/* SPDX-License-Identifier: BSD-3-Clause */
/* A link is named SIZE-DIGEST-HASH, by the key and by its path. So a key stays known when it is
 * moved, and processes can add links without a lock. */
#include "os/ssh_keys.h"

#include "base/hash.h"
#include "os/file_digest.h"
#include "settings/places.h"
#include "system/file.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* `IdentityFile /dev/null` is common, and an empty key would stand for all empty files. */
static bool may_be_key(const char *path, struct stat *status)
{
    return stat(path, status) == 0 && S_ISREG(status->st_mode) && status->st_size > 0;
}

void ssh_keys_remember(const char *path, struct strbuf *error)
{
    char real[PLACE_PATH_BYTES], directory[PLACE_PATH_BYTES], link[PLACE_PATH_BYTES];
    struct strbuf refusals = {0};
    struct stat status;
    if (!may_be_key(path, &status) || !realpath(path, real))
        return;
    char name[64];
    str_format(name, sizeof(name), "%" PRIx64 "-%" PRIx64 "-%" PRIx64, (uint64_t)status.st_size,
               file_digest(real, &status).low, hash_text(HASH_BEGIN, real));
    bool is_stored = false;
    if (places_find(PLACE_STATE, SSH_KEYS, directory)) {
        str_format(link, sizeof(link), "%s/%s", directory, name);
        is_stored = lstat(link, &status) == 0;
    }
    for (size_t next = 0;
         !is_stored && places_make(PLACE_STATE, &next, SSH_KEYS, 0, directory, &refusals);) {
        str_format(link, sizeof(link), "%s/%s", directory, name);
        is_stored = symlink(real, link) == 0 || errno == EEXIST;
        if (!is_stored)
            strbuf_addf(&refusals, "%s%s: %s", refusals.length > 0 ? "; " : "", directory,
                        strerror(errno));
    }
    if (!is_stored && error->length == 0)
        strbuf_addf(error,
                    "PVM cannot record that the key %s must stay on this computer (%s); set "
                    "XDG_STATE_HOME to a directory that you can write",
                    real, strbuf_text(&refusals));
    strbuf_fini(&refusals);
}

static void add_key(struct ssh_keys *keys, uint64_t size_bytes, uint64_t digest)
{
    keys->failed |= map_put_flags(&keys->sizes, size_bytes, 1) < 0 ||
                    map_put_flags(&keys->digests, digest, 1) < 0;
}

static void load_key(void *keys, const char *link, const char *name, const struct stat *status)
{
    struct stat target;
    char *rest;
    const uint64_t size_bytes = strtoull(name, &rest, 16);
    if (*rest == '-')
        add_key(keys, size_bytes, strtoull(rest + 1, nullptr, 16));
    if (may_be_key(link, &target))
        add_key(keys, (uint64_t)target.st_size, file_digest(link, &target).low);
}

void ssh_keys_load(struct ssh_keys *keys)
{
    char directory[PLACE_PATH_BYTES];
    struct place place;
    *keys = (struct ssh_keys){0};
    for (size_t next = 0; places_next(PLACE_STATE, &next, &place);)
        if (place_has(&place, SSH_KEYS, directory))
            file_each(directory, load_key, keys);
}

bool ssh_keys_include(const struct ssh_keys *keys, const char *path, const struct stat *status)
{
    return S_ISREG(status->st_mode) && map_get_flags(&keys->sizes, (uint64_t)status->st_size) &&
           map_get_flags(&keys->digests, file_digest(path, status).low);
}

void ssh_keys_fini(struct ssh_keys *keys)
{
    map_fini(&keys->digests);
    map_fini(&keys->sizes);
}
