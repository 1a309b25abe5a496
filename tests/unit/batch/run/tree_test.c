/* SPDX-License-Identifier: BSD-3-Clause */
/* file_copy() needs no modes, and only a link excuses file_sync() from waiting for the disk. */
#include "run/util/tree.h"

#include "tap.h"

#include <errno.h>
#include <sys/resource.h>
#include <unistd.h>

/* Takes the place of the C library's, and refuses as FAT does. */
int fchmod(int fd, mode_t mode)
{
    errno = EPERM;
    return -1;
}

int main(void)
{
    char top[PATH_BYTES];
    struct rlimit limit;
    str_format(top, sizeof(top), "%s/tree.XXXXXX", temporary_folder());
    if (!mkdtemp(top) || chdir(top) < 0 || symlink("none", "link") < 0 ||
        getrlimit(RLIMIT_NOFILE, &limit) < 0)
        return 1;
    OK(file_copy("/dev/null", "file", 0600, 0) == 0, "a file is copied where no mode can be set");
    OK(file_sync("file") == 0, "a file is put on the disk");
    OK(file_sync("link") == 0, "a link has no content to wait for");
    OK(file_sync("none") < 0 && errno == ENOENT, "a missing file is no link");
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, limit.rlim_max});
    const bool has_failed = file_sync("file") < 0 && errno == EMFILE;
    setrlimit(RLIMIT_NOFILE, &limit);
    OK(has_failed, "nor is a file that cannot be opened");
    unlink("file");
    unlink("link");
    rmdir(top);
    return tap_done();
}
