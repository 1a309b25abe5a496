/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads small files, and names usual places. */
#include "run/util/file.h"

#include "settings/settings.h"
#include "system/file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { READ_BYTES_MAX = 4 << 20 };

char *path_format(char path[PATH_BYTES], const char *format, ...)
{
    va_list args;
    va_start(args, format);
    str_format_args(path, PATH_BYTES, format, args);
    va_end(args);
    return path;
}

int read_file(const char *path, struct strbuf *text)
{
    const int failure = file_read(path, READ_BYTES_MAX, text);
    need_memory(!text->failed);
    errno = failure;
    return failure ? -1 : 0;
}

int make_parents(const char *path)
{
    return file_make_parents(path, 0777);
}

const char *parallel_file(const char *name, char path[PATH_BYTES])
{
    const char *own = getenv("PARALLEL_HOME"), *home = getenv("HOME");
    if (own && *own)
        path_format(path, "%s/%s", own, name);
    else
        path_format(path, "%s/.parallel/%s", home ? home : "", name);
    return path;
}

const char *temporary_folder(void)
{
    const char *folder = getenv("TMPDIR");
    return folder && *folder == '/' ? folder : "/tmp";
}

static const char *remedy_for_write(int failure)
{
    if (failure == ENOSPC || failure == EDQUOT)
        return "make room on that disk";
    if (failure == EFBIG)
        return "see `ulimit -f`";
    return failure == EIO ? "check that disk" : "check the path and its permissions";
}

int temporary_file(void)
{
    return temporary_file_in(temporary_folder());
}

int temporary_file_in(const char *folder)
{
    char path[PATH_BYTES];

    path_format(path, "%s/.pvm-run.XXXXXX", folder);
    const int fd = mkstemp(path);
    if (fd >= 0) {
        unlink(path);
        fcntl(fd, F_SETFD, FD_CLOEXEC);
    }
    return fd;
}

bool machines_folder(char path[PATH_BYTES])
{
    struct stat status;
    const char *tmp = settings_text(SETTING_PVM_TMP);

    path_format(path, "%s/pvm-%lu", tmp ? tmp : "/tmp", (unsigned long)geteuid());
    return lstat(path, &status) == 0 && S_ISDIR(status.st_mode) && status.st_uid == geteuid() &&
           !(status.st_mode & (S_IRWXG | S_IRWXO));
}

int fail_to_write(struct strbuf *error, const char *what)
{
    return text_fail(error, "cannot write %s: %s; %s", what, strerror(errno),
                     remedy_for_write(errno));
}

bool is_text_file(const char *path)
{
    char start[64];
    const int fd = open(path, O_RDONLY);
    const ssize_t got = read(fd, start, sizeof(start));
    close(fd);
    return got >= 0 && !memchr(start, '\0', (size_t)got);
}
