/* SPDX-License-Identifier: BSD-3-Clause */
/* Closes descriptors in bulk, opens them close-on-exec, and fills pipes. */
#ifndef SYSTEM_DESCRIPTORS_H
#define SYSTEM_DESCRIPTORS_H

#include <errno.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/types.h>
#include <unistd.h>

/* Closes *|fd| unless it is negative, and sets it to -1. Keeps errno. */
static inline void fd_close(int *fd)
{
    const int error = errno;
    if (*fd >= 0)
        close(*fd);
    *fd = -1;
    errno = error;
}

/* Closes all from |first| to |last|, which may be INT32_MAX. Async-signal-safe. */
void descriptors_close(int first, int last);
/* Closes all except |kept|, in which negative numbers are ignored. Async-signal-safe. */
void descriptors_close_others(const int *kept, size_t count);
/* As descriptors_close(), in one system call. Returns 0, or -1 and errno: ENOSYS in posix/. */
int descriptors_close_at_once(int first, int last);

/* As pipe(2) and accept(2), with FD_CLOEXEC; the socket is also non-blocking. posix/ sets the flags
 * afterwards, so a child of another thread may inherit the descriptor. */
int descriptors_pipe(int ends[2]);
int descriptors_accept(int listener, struct sockaddr *peer, socklen_t *size);
/* A descriptor that is readable while one of the blocked signals in |set| is pending, or -1. Once
 * in a process: posix/ catches them in a thread. */
int descriptors_for_signals(const sigset_t *set);
/* Takes one from it, and gets the pid of its sender. Returns its number, or 0. */
int descriptors_take_signal(int fd, uint32_t *sender);

/* Raises the buffer |option|, SO_SNDBUF or SO_RCVBUF, to |size_bytes| or as far as the system
 * permits. Linux caps a larger size, but the BSDs refuse it. */
void descriptors_widen_socket(int fd, int option, int size_bytes);
/* Lets the pipe |fd| hold at least |size_bytes|, if the system permits. posix/ does nothing. */
void descriptors_widen_pipe(int fd, int size_bytes);
/* Moves bytes of a file into a pipe without a copy and without blocking. Returns as write(2) does,
 * and 0 at the end of the file. posix/ fails with ENOSYS. */
ssize_t descriptors_fill_pipe(int pipe_fd, int file_fd, uint64_t offset, size_t length);

/* These two let a writer learn, without asking, that its reader has had nothing new. The reader
 * marks a pipe when it has passed all bytes on, and clears the mark before its next read. The mark
 * is a bit of the pipe's mode, which both ends share. A pipe without a mode is never idle. */
void descriptors_mark_idle(int read_fd, bool is_idle);
/* True for a pipe that is marked and empty, and for a descriptor that leads to no other process. */
bool descriptors_is_idle(int write_fd);

#endif
