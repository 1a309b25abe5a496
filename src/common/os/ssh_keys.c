/* SPDX-License-Identifier: BSD-3-Clause */
/* A link is named by a hash of its target, so processes can add links without a lock. */
#include "os/ssh_keys.h"

#include "base/each.h"
#include "base/hash.h"
#include "base/mem.h"
#include "settings/places.h"
#include "system/file.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

constexpr size_t KEY_BYTES_MAX = 1 << 20;

/* `IdentityFile /dev/null` is common, and an empty key would stand for all empty files. */
static bool may_be_key(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 && S_ISREG(status.st_mode) && status.st_size > 0;
}

void ssh_keys_remember(const char *path, struct strbuf *error)
{
    char real[PLACE_PATH_BYTES], directory[PLACE_PATH_BYTES], link[PLACE_PATH_BYTES];
    struct strbuf refusals = {0};
    struct stat status;
    if (!may_be_key(path) || !realpath(path, real))
        return;
    const uint64_t name = hash_text(HASH_BEGIN, real);
    bool is_stored = false;
    if (places_find(PLACE_STATE, SSH_KEYS, directory)) {
        str_format(link, sizeof(link), "%s/%016" PRIx64, directory, name);
        is_stored = lstat(link, &status) == 0;
    }
    for (size_t next = 0;
         !is_stored && places_make(PLACE_STATE, &next, SSH_KEYS, 0, directory, &refusals);) {
        str_format(link, sizeof(link), "%s/%016" PRIx64, directory, name);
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

static void load_key(void *context, const char *link, const char *name, const struct stat *status)
{
    struct ssh_keys *keys = context;
    struct strbuf content = {0};
    if (!may_be_key(link))
        return;
    const int failure = file_read(link, KEY_BYTES_MAX, &content);
    keys->failed |= failure == ENOMEM ||
                    MEM_GROW(&keys->contents, &keys->capacity, keys->count + 1) < 0;
    if (failure || keys->failed || content.length == 0)
        strbuf_fini(&content);
    else
        keys->contents[keys->count++] = content;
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
    bool is_key = false;
    ARRAY_EACH(key, keys->contents, keys->count) {
        if (is_key || !S_ISREG(status->st_mode) || (uint64_t)status->st_size != key->length)
            continue;
        struct strbuf content = {0};
        is_key = file_read(path, key->length, &content) == ENOMEM ||
                 (content.length == key->length &&
                  memcmp(content.text, key->text, key->length) == 0);
        strbuf_fini(&content);
    }
    return is_key;
}

void ssh_keys_fini(struct ssh_keys *keys)
{
    ARRAY_EACH(key, keys->contents, keys->count)
        strbuf_fini(key);
    mem_free(keys->contents);
    *keys = (struct ssh_keys){0};
}
