/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the small files of /proc and /sys, for the sources in this folder. */
#ifndef SYSTEM_LINUX_TEXT_FILE_H
#define SYSTEM_LINUX_TEXT_FILE_H

#include <fcntl.h>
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

#endif
