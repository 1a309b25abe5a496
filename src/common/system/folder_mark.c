/* SPDX-License-Identifier: BSD-3-Clause */
/* Two marks are of one folder if one begins with the other. */
#include "system/folder_mark.h"

#include "base/str.h"
#include "system/filesystem.h"
#include "system/rand.h"
#include "system/self.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PROOF_NAME ".pvm-run.%016" PRIx64 /* no copy of a folder has such files */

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

bool folder_mark_needs_proof(const char *mark)
{
    const char *colon = strchr(mark, ':');
    return colon && !colon[1];
}

uint64_t folder_proof_make(const char *folder, char *path, size_t size)
{
    const uint64_t number = rand_u64() | 1;
    str_format(path, size, "%s/" PROOF_NAME, folder, number);
    const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    if (fd < 0)
        return 0;
    close(fd);
    return number;
}

bool folder_lacks_proof(uint64_t number)
{
    char name[64];
    str_format(name, sizeof(name), PROOF_NAME, number);
    const int fd = open(name, O_RDONLY | O_CLOEXEC);
    if (fd >= 0)
        close(fd);
    return fd < 0 && errno == ENOENT;
}
