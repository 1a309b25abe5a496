/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the small files of /proc and /sys, for the sources in this folder. */
#ifndef SYSTEM_LINUX_TEXT_FILE_H
#define SYSTEM_LINUX_TEXT_FILE_H

#include "base/str.h"

#include <fcntl.h>
#include <limits.h>
#include <unistd.h>

/* Reads the beginning of |path| and appends a NUL. Returns the length: 0 also if it cannot be read.
 * Async-signal-safe. */
static inline size_t text_file_read(const char *path, char *text, size_t size_bytes)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    size_t length = 0;
    ssize_t got;
    while (fd >= 0 && length < size_bytes - 1 &&
           (got = read(fd, text + length, size_bytes - 1 - length)) > 0)
        length += (size_t)got;
    if (fd >= 0)
        close(fd);
    text[length] = '\0';
    return length;
}

/* The same for the path that |format| and its arguments give. Not async-signal-safe. */
PRINTF_LIKE(3, 4)
static inline size_t text_file_readf(char *text, size_t size_bytes, const char *format, ...)
{
    char path[PATH_MAX];
    va_list args;
    va_start(args, format);
    str_format_args(path, sizeof(path), format, args);
    va_end(args);
    return text_file_read(path, text, size_bytes);
}

#endif
