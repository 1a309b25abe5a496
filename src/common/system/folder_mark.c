/* SPDX-License-Identifier: BSD-3-Clause */
/* Two marks are of one folder if one begins with the other. */
#include "system/folder_mark.h"

#include "base/str.h"
#include "system/filesystem.h"
#include "system/self.h"

#include <sys/stat.h>

void folder_mark(const char *folder, char mark[FOLDER_MARK_BYTES])
{
    struct stat status;
    char boot[sizeof("01234567-0123-0123-0123-0123456789ab")] = "";
    *mark = '\0';
    if (stat(folder, &status) < 0)
        return;
    const size_t length = str_format(mark, FOLDER_MARK_BYTES,
                                     "%llu:", (unsigned long long)status.st_ino);
    if (filesystem_kind(folder) != FILESYSTEM_LOCAL)
        return;
    self_boot_id(boot, sizeof(boot));
    str_format(mark + length, FOLDER_MARK_BYTES - length, "%llu:%s",
               (unsigned long long)status.st_dev, boot);
}

bool folder_marks_differ(const char *one, const char *other)
{
    return !str_has_prefix(one, other) && !str_has_prefix(other, one);
}
