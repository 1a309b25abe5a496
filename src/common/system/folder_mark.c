/* SPDX-License-Identifier: BSD-3-Clause */
/* Two marks are of one folder if one begins with the other. */
#include "system/folder_mark.h"

#include "base/str.h"
#include "system/filesystem.h"
#include "system/rand.h"
#include "system/self.h"

#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PROOF_NAME ".pvm-run.%016" PRIx64 /* no copy of a folder has such files */

enum { LEVELS_MAX = 32 };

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

static const char *locate(const char *folder, const char *way, char path[PATH_MAX])
{
    str_format(path, PATH_MAX, "%s/%s", *way == '/' ? "" : folder, way);
    return path;
}

static bool is_on_disk_of(const char *folder, const char *way)
{
    struct stat start, end;
    return stat(folder, &start) == 0 && stat(locate(folder, way, (char[PATH_MAX]){0}), &end) == 0 &&
           start.st_dev == end.st_dev;
}

static bool make_proof_in(const char *folder, const char *way, char proof[FOLDER_PROOF_BYTES])
{
    str_format(proof, FOLDER_PROOF_BYTES, "%s" PROOF_NAME, way, rand_u64());
    const int fd = open(locate(folder, proof, (char[PATH_MAX]){0}),
                        O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    if (fd >= 0)
        close(fd);
    return fd >= 0;
}

bool folder_proof_make(const char *folder, char proof[FOLDER_PROOF_BYTES])
{
    char way[FOLDER_PROOF_BYTES] = "";
    const char *home = getenv("HOME");
    for (size_t level = 0; level < LEVELS_MAX && is_on_disk_of(folder, way); level++) {
        if (make_proof_in(folder, way, proof))
            return true;
        str_copy(way + strlen(way), sizeof(way) - strlen(way), "../");
    }
    str_format(way, sizeof(way), "%s/", home ? home : "");
    if (home && is_on_disk_of(folder, way) && make_proof_in(folder, way, proof))
        return true;
    *proof = '\0';
    return false;
}

bool folder_has_proof(const char *folder, const char *proof)
{
    return *proof && is_on_disk_of(folder, proof);
}

void folder_proof_remove(const char *folder, const char *proof)
{
    if (*proof)
        unlink(locate(folder, proof, (char[PATH_MAX]){0}));
}
