/* SPDX-License-Identifier: BSD-3-Clause */
/* A kernel is known by the id of its boot. */
#include "run/verdict/file_identity.h"

#include "base/hash.h"
#include "system/filesystem.h"
#include "system/self.h"

#include <sys/stat.h>

struct file_identity file_identity_find(const char *path)
{
    static char boot[64];
    struct stat status;
    if (lstat(path, &status) < 0 || !S_ISREG(status.st_mode))
        return (struct file_identity){};
    if (filesystem_kind(path) == FILESYSTEM_REMOTE)
        return (struct file_identity){.inode = status.st_ino};
    if (!*boot)
        self_boot_id(boot, sizeof(boot));
    return (struct file_identity){.inode = status.st_ino,
                                  .disk = hash_number(hash_text(HASH_BEGIN, boot), status.st_dev)};
}

bool file_identity_matches(struct file_identity one, struct file_identity other)
{
    return one.inode != 0 && one.inode == other.inode &&
           (one.disk == other.disk || one.disk == 0 || other.disk == 0);
}
