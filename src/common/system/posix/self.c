/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks self_library(). For a program that may give the name by which that was called. */
#include "system/self.h"

#include "base/str.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char own_path[PATH_MAX];

static bool try_path(const char *path)
{
    struct stat status;
    if (stat(path, &status) < 0 || !S_ISREG(status.st_mode) || !realpath(path, own_path))
        *own_path = '\0';
    return *own_path;
}

/* Before main(), which may change the directory or PATH. */
__attribute__((constructor)) static void find_own_path(void)
{
    const char *name = self_library(own_path), *search = getenv("PATH");
    if (name && strchr(name, '/')) {
        try_path(name);
        return;
    }
    while (name && search) {
        char path[PATH_MAX];
        const int length = (int)strcspn(search, ":");
        str_format(path, sizeof(path), "%.*s%s%s", length, search, length ? "/" : "", name);
        if (access(path, X_OK) == 0 && try_path(path))
            return;
        search = search[length] ? search + length + 1 : NULL;
    }
}

bool self_program(char *path, size_t size_bytes)
{
    if (str_copy(path, size_bytes, own_path) < 0)
        *path = '\0';
    return *path;
}

void self_set_name(const char *name)
{
}

void self_boot_id(char *text, size_t size_bytes)
{
    *text = '\0';
}
