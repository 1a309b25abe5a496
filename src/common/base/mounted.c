/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares paths as text. */
#include "base/mounted.h"

#include "base/str.h"

#include <string.h>

const char *mounted_outside(const char *view, const char *path, char *outside, size_t size_bytes)
{
    const char *copy_end = view && path ? strchr(view, *MOUNTED_SEPARATOR) : NULL;
    if (!copy_end)
        return path;
    for (const char *name = copy_end + 1, *end; (end = strchr(name, *MOUNTED_SEPARATOR));
         name = end + 1) {
        const size_t length = (size_t)(end - name);
        if (strncmp(path, name, length) != 0 || (path[length] && path[length] != '/'))
            continue;
        str_format(outside, size_bytes, "%.*s%s", (int)(copy_end - view), view, path + length);
        return outside;
    }
    return path;
}
