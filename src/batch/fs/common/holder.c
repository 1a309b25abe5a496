/* SPDX-License-Identifier: BSD-3-Clause */
/* The descriptors stay open, so that no file gets their numbers. */
#include "fs/common/holder.h"

#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static bool has_left, has_told_fault;

void holder_tell(enum fs_answer code, const char *format, ...)
{
    char text[3 * PATH_BYTES] = {(char)code};
    va_list args;
    if (has_told_fault)
        return;
    has_told_fault = code == FS_FAULT || code == FS_LOST;
    va_start(args, format);
    str_format_args(text + 1, sizeof(text) - 1, format, args);
    va_end(args);
    (void)send(STDOUT_FILENO, text, strlen(text) + 1, MSG_NOSIGNAL);
}

int holder_fd(void)
{
    return has_left ? -1 : STDIN_FILENO;
}

void holder_leave(void)
{
    has_left = true;
    shutdown(STDOUT_FILENO, SHUT_RDWR);
}
