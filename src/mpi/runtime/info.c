/* SPDX-License-Identifier: BSD-3-Clause */
/* Info objects. They have few keys, so a search is linear. */
#include "runtime/info.h"

#include "base/str.h"
#include "runtime/error.h"

#include <stdlib.h>
#include <string.h>

struct info info_env = {.object = OBJECT_STATIC(info_env, OBJECT_INFO)};

struct info *info_new(void)
{
    struct info *info = calloc(1, sizeof(*info));
    if (info)
        object_init(&info->object, OBJECT_INFO);
    return info;
}

void info_release(struct info *info)
{
    if (!info || !object_release(&info->object))
        return;
    free(info->entries);
    free(info);
}

/* Returns the number of entries if the key is missing. */
static int position_of(const struct info *info, const char *key)
{
    int i = 0;
    while (i < info->count && !str_equal(info->entries[i].key, key))
        i++;
    return i;
}

const char *info_find(const struct info *info, const char *key)
{
    if (!info)
        return NULL;
    const int i = position_of(info, key);
    return i < info->count ? info->entries[i].value : NULL;
}

int info_check_key(const char *key)
{
    if (key[0] == '\0' || strlen(key) >= MPI_MAX_INFO_KEY)
        return FAIL(MPI_ERR_INFO_KEY, "the key '%s' does not have 1 to %d characters", key,
                    MPI_MAX_INFO_KEY - 1);
    return MPI_SUCCESS;
}

int info_put(struct info *info, const char *key, const char *value)
{
    const int error = info_check_key(key);
    if (error)
        return error;
    if (strlen(value) >= MPI_MAX_INFO_VAL)
        return FAIL(MPI_ERR_INFO_VALUE, "the value of '%s' has more than %d characters", key,
                    MPI_MAX_INFO_VAL - 1);
    const int i = position_of(info, key);
    if (i == info->capacity) {
        const int capacity = 2 * info->capacity + 4;
        struct info_entry *entries = realloc(info->entries, (size_t)capacity * sizeof(*entries));
        if (!entries)
            return FAIL_NO_MEMORY();
        info->entries = entries;
        info->capacity = capacity;
    }
    if (i == info->count)
        info->count++;
    str_copy(info->entries[i].key, MPI_MAX_INFO_KEY, key);
    str_copy(info->entries[i].value, MPI_MAX_INFO_VAL, value);
    return MPI_SUCCESS;
}

bool info_remove(struct info *info, const char *key)
{
    const int i = position_of(info, key);
    if (i == info->count)
        return false;
    info->count--;
    memmove(&info->entries[i], &info->entries[i + 1],
            (size_t)(info->count - i) * sizeof(info->entries[0]));
    return true;
}
