/* SPDX-License-Identifier: BSD-3-Clause */
/* The rule on other accounts' files. It stands apart because the Python package compiles it too. */
#include "os/program_files.h"

#include "base/str.h"
#include "system/private_mount.h"

#include <string.h>
#include <unistd.h>

enum { PATH_BYTES = 4096, LINKS_MAX = 40 };

/* A replica of system/private_mount.h is ours, but stands for a folder of root. */
static bool is_replica(const struct stat *status)
{
    return status->st_uid == geteuid() && S_ISDIR(status->st_mode) &&
           (status->st_mode & 07777) == PRIVATE_MOUNT_REPLICA_MODE;
}

/* In a user namespace root and all other accounts have one number. It counts as root's from / down
 * to the first folder in which others can have made a file. */
bool program_files_are_trusted_with(const char *path, uid_t installer)
{
    char way[PATH_BYTES], part[PATH_BYTES], target[PATH_BYTES];
    struct stat status;
    uid_t root = 0, top = 0;
    str_copy(way, sizeof(way), path);
    for (size_t length = 1, links = 0; length <= strlen(way); length++) {
        if (length > 1 && way[length] && way[length] != '/')
            continue;
        str_format(part, sizeof(part), "%.*s", (int)length, way);
        if (lstat(part, &status) < 0)
            return false;
        if (length == 1 && is_replica(&status) && lstat("/etc", &status) < 0)
            return false;
        if (length == 1)
            root = top = status.st_uid;
        if (status.st_uid != 0 && status.st_uid != root && status.st_uid != geteuid() &&
            (status.st_uid != installer || installer == top))
            return false;
        if ((status.st_uid != root && !is_replica(&status)) || (status.st_mode & S_IWOTH))
            root = 0;
        if (!S_ISLNK(status.st_mode))
            continue;
        const ssize_t got = readlink(part, target, sizeof(target));
        if (got <= 0 || ++links > LINKS_MAX)
            return false;
        const size_t kept = *target == '/' ? 0 : (size_t)(program_last_name(part) - part);
        str_format(part + kept, sizeof(part) - kept, "%.*s%s", (int)got, target, way + length);
        str_copy(way, sizeof(way), part);
        length = 0; /* the walk begins again, along the link's target */
    }
    return true;
}

bool program_files_are_trusted(const char *path)
{
    return program_files_are_trusted_with(path, 0);
}
