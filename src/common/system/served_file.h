/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The calls of a file server that POSIX lacks. They return as system calls do, and fail with ENOSYS
 * in posix/.
 *
 * A *pin* is a descriptor that names a file of any kind without opening it. It suits fstat() and
 * the directory of openat() and its like.
 */
#ifndef SYSTEM_SERVED_FILE_H
#define SYSTEM_SERVED_FILE_H

#include <fcntl.h>
#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

enum { SERVED_WAY_BYTES = 32, SERVED_RENAME_EXCHANGE = 1 << 1 };

/* It follows no link at the end of |name|. */
int served_pin(int directory, const char *name);
/* Pins the file of any descriptor. */
int served_pin_again(int fd);
/* Writes and returns a path that leads to the very file of |fd|, even to a removed one. */
const char *served_way(int fd, char way[SERVED_WAY_BYTES]);
/* Writes the present real path of |fd|, or "". */
void served_locate(int fd, char *path, size_t size_bytes);

/* While |fd| has a lease, nobody has its file open for writing. A process that tries brings us a
 * SIGIO, and waits for served_end_lease(); with O_NONBLOCK it gets EAGAIN. */
int served_take_lease(int fd);
/* False as soon as such a process has come. */
bool served_has_lease(int fd);
void served_end_lease(int fd);

/* As F_SETLK and F_GETLK, but the lock belongs to |fd|, and not to the process. */
int served_set_lock(int fd, struct flock *lock);
int served_test_lock(int fd, struct flock *lock);

/* Returns the number of the one mount on which a process has |inode| open, or 0. Unlike stat(),
 * this and the next send no request to a file system. */
uint64_t served_find_mount(pid_t pid, uint64_t inode);
/* False if none of the processes that we may look at has a descriptor of that file. */
bool served_may_be_open(uint64_t mount, uint64_t inode);

/* Writes as if |fd| had O_APPEND. */
ssize_t served_append(int fd, const void *bytes, size_t length);
/* |mode| and |flags| are those that FUSE passes on. */
int served_allocate(int fd, int mode, off_t offset, off_t length);
int served_rename(int from_directory, const char *from, int to_directory, const char *to,
                  unsigned flags);

#endif
