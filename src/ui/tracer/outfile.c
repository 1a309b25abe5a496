/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes result files without destroying old ones by accident. */
#include "tracer/outfile.h"

#include "base/mem.h"
#include "base/str.h"
#include "system/disk.h"
#include "system/paths.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PATH_BYTES = 4096 };

struct outfile {
    const char *program;
    enum outfile_mode mode;
    FILE *stream;
    bool existed;
    bool has_begun;
    bool has_failed;
    char path[PATH_BYTES];
    char beside[PATH_BYTES + 32]; /* where an OUTFILE_WHOLE is written */
};

static const char *remedy_for(int failure)
{
    switch (failure) {
    case ENOENT:
        return "make its directory first";
    case EEXIST:
        return "remove it, or name another file";
    case ENOSPC:
    case EDQUOT:
    case EFBIG:
        return "make room, or name a file on another disk";
    case ENOMEM:
        return "trace fewer events";
    default:
        return "name a file that you may write";
    }
}

void outfile_fail(struct outfile *file, int failure)
{
    if (!file->has_failed)
        fprintf(stderr, "%s: %s: %s; %s\n", file->program, file->path, strerror(failure),
                remedy_for(failure));
    file->has_failed = true;
}

/* ---- opening ---- */

bool file_is_program(const char *path)
{
    struct stat status;
    char magic[5] = "";
    FILE *stream = stat(path, &status) == 0 && S_ISREG(status.st_mode) ? fopen(path, "r") : NULL;
    if (!stream)
        return false;
    const bool was_read = fgets(magic, sizeof(magic), stream) != NULL;
    fclose(stream);
    return was_read && (str_equal(magic, "\177ELF") || str_has_prefix(magic, "#!"));
}

/* Such as /dev/stdout: a name for a file that somebody has open. */
static bool names_descriptor(const char *path)
{
    return str_has_prefix(path, "/dev/std") || str_has_prefix(path, "/dev/fd/") ||
           str_has_prefix(path, PATH_PROCESSES);
}

/* -1 if the file cannot be replaced by renaming. A symbolic link and the old mode stay. */
static int open_beside(struct outfile *file)
{
    struct stat old = {0};
    if (file->existed) {
        const bool is_plain = !names_descriptor(file->path) && stat(file->path, &old) == 0 &&
                              S_ISREG(old.st_mode) && access(file->path, W_OK) == 0;
        char *target = is_plain ? realpath(file->path, NULL) : NULL;
        if (!target)
            return -1;
        str_copy(file->path, sizeof(file->path), target);
        free(target);
    }
    str_format(file->beside, sizeof(file->beside), "%s.%ld.part", file->path, (long)getpid());
    const mode_t mode = file->existed ? old.st_mode & 0777 : 0666;
    const int fd = open(file->beside, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    if (fd >= 0 && file->existed)
        (void)fchmod(fd, mode); /* whatever the umask is */
    return fd;
}

/* O_APPEND: lines that others write to the same file meanwhile stay. */
static int open_descriptor(struct outfile *file)
{
    const int flags = O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC;
    struct stat status;
    file->existed = lstat(file->path, &status) == 0;
    if (file->mode == OUTFILE_NEW)
        return open(file->path, flags | O_EXCL, 0600);
    if (file->mode == OUTFILE_WHOLE) {
        const int fd = *file->path ? open_beside(file) : -1;
        if (fd >= 0 || errno == ENOSPC || errno == EDQUOT)
            return fd;
        file->mode = OUTFILE_LIVE;
    }
    return open(file->path, flags, 0666);
}

/* 0 or an errno value. */
static int open_stream(struct outfile *file, const char *path)
{
    if (str_copy(file->path, sizeof(file->path), path) < 0)
        return ENAMETOOLONG;
    errno = 0;
    const int fd = open_descriptor(file);
    if (fd < 0)
        return errno;
    file->stream = fdopen(fd, "a");
    if (file->stream)
        return 0;
    close(fd);
    return ENOMEM;
}

struct outfile *outfile_open(const char *program, const char *path, enum outfile_mode mode)
{
    if (file_is_program(path)) {
        fprintf(stderr, "%s: %s is a program and is not written over; name another file for the "
                        "result\n", program, path);
        errno = EEXIST;
        return NULL;
    }
    struct outfile *file = mem_calloc(1, sizeof(*file));
    if (!file) {
        fprintf(stderr, "%s: no memory\n", program);
        errno = ENOMEM;
        return NULL;
    }
    file->program = program;
    file->mode = mode;
    const int failure = open_stream(file, path);
    if (!failure)
        return file;
    outfile_fail(file, failure);
    mem_free(file);
    errno = failure;
    return NULL;
}

/* ---- writing ---- */

void outfile_begin(struct outfile *file)
{
    struct stat status;
    const int fd = fileno(file->stream);
    file->has_begun = true;
    if (file->mode == OUTFILE_LIVE && fstat(fd, &status) == 0 && S_ISREG(status.st_mode) &&
        ftruncate(fd, 0) < 0)
        outfile_fail(file, errno);
}

static void finish_write(struct outfile *file, bool is_written)
{
    CHECK(file->has_begun);
    if (!is_written || (file->mode != OUTFILE_WHOLE && fflush(file->stream) != 0))
        outfile_fail(file, errno);
}

void outfile_write(struct outfile *file, const char *text, size_t length)
{
    finish_write(file, fwrite(text, 1, length, file->stream) == length);
}

void outfile_print(struct outfile *file, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    finish_write(file, vfprintf(file->stream, format, args) >= 0);
    va_end(args);
}

static void replace_or_drop(struct outfile *file)
{
    if (!file->has_begun || file->has_failed) {
        unlink(file->beside);
    } else if (rename(file->beside, file->path) < 0) {
        outfile_fail(file, errno);
        fprintf(stderr, "%s: the result is in %s\n", file->program, file->beside);
    }
}

int outfile_close(struct outfile *file)
{
    if (!file)
        return 0;
    if (file->mode == OUTFILE_WHOLE &&
        (fflush(file->stream) != 0 || disk_sync(fileno(file->stream)) < 0))
        outfile_fail(file, errno);
    if (fclose(file->stream) != 0)
        outfile_fail(file, errno);
    if (file->mode == OUTFILE_WHOLE)
        replace_or_drop(file);
    else if (!file->has_begun && !file->existed)
        unlink(file->path);
    const int status = file->has_failed ? -1 : 0;
    mem_free(file);
    return status;
}
