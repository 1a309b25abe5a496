/* SPDX-License-Identifier: BSD-3-Clause */
/* The calls for info objects. */
#include "calls/api.h"

#include "base/str.h"
#include "runtime/error.h"
#include "runtime/info.h"

#include <string.h>

int api_info_create(struct info **info)
{
    *info = info_new();
    return *info ? MPI_SUCCESS : FAIL_NO_MEMORY();
}

int api_info_dup(struct info *info, struct info **newinfo)
{
    int error = api_info_create(newinfo);
    for (int i = 0; !error && i < info->count; i++)
        error = info_put(*newinfo, info->entries[i].key, info->entries[i].value);
    if (error) {
        info_release(*newinfo);
        *newinfo = NULL;
    }
    return error;
}

int api_info_create_env(int argc, char *argv[], struct info **info)
{
    return api_info_dup(&info_env, info);
}

int api_fortran_info_create_env(struct info **info)
{
    return api_info_dup(&info_env, info);
}

int api_info_free(struct info **info)
{
    if (*info == &info_env)
        return FAIL(MPI_ERR_INFO, "MPI_INFO_ENV cannot be freed");
    info_release(*info);
    *info = NULL;
    return MPI_SUCCESS;
}

int api_info_set(struct info *info, const char *key, const char *value)
{
    return info_put(info, key, value);
}

int api_info_delete(struct info *info, const char *key)
{
    const int error = info_check_key(key);
    if (!error && !info_remove(info, key))
        return FAIL(MPI_ERR_INFO_NOKEY, "the info object has no key '%s'", key);
    return error;
}

int api_info_get(struct info *info, const char *key, int valuelen, char *value, int *flag)
{
    if (valuelen < 0)
        return FAIL(MPI_ERR_ARG, "the length %d is negative", valuelen);
    const char *found = info_find(info, key);
    *flag = found != NULL;
    if (found)
        str_copy(value, (size_t)valuelen + 1, found);
    return info_check_key(key);
}

int api_fortran_info_get(struct info *info, const char *key, int valuelen, char *value, int *flag)
{
    return api_info_get(info, key, valuelen, value, flag);
}

int api_info_get_string(struct info *info, const char *key, int *buflen, char *value, int *flag)
{
    if (*buflen < 0 || (*buflen > 0 && !value))
        return FAIL(MPI_ERR_ARG, "there is no buffer of length %d", *buflen);
    const char *found = info_find(info, key);
    *flag = found != NULL;
    if (found && *buflen > 0)
        str_copy(value, (size_t)*buflen, found);
    if (found)
        *buflen = (int)strlen(found) + 1;
    return info_check_key(key);
}

/* Fortran's lengths count no NUL. */
int api_fortran_info_get_string(struct info *info, const char *key, int *buflen, char *value,
                                int *flag)
{
    TRY(api_info_get(info, key, *buflen, value, flag));
    return api_info_get_valuelen(info, key, buflen, flag);
}

int api_info_get_valuelen(struct info *info, const char *key, int *valuelen, int *flag)
{
    const char *found = info_find(info, key);
    *flag = found != NULL;
    if (found)
        *valuelen = (int)strlen(found);
    return info_check_key(key);
}

int api_info_get_nkeys(struct info *info, int *nkeys)
{
    *nkeys = info->count;
    return MPI_SUCCESS;
}

int api_info_get_nthkey(struct info *info, int n, char *key)
{
    if (n < 0 || n >= info->count)
        return FAIL(MPI_ERR_ARG, "there is no key %d among the %d of the info object", n,
                    info->count);
    str_copy(key, MPI_MAX_INFO_KEY, info->entries[n].key);
    return MPI_SUCCESS;
}
