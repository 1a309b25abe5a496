/* SPDX-License-Identifier: BSD-3-Clause */
/* File systems whose server may be away, such as NFS. posix/ knows none. All calls may block. */
#ifndef SYSTEM_FILESYSTEM_H
#define SYSTEM_FILESYSTEM_H

#include <stdbool.h>
#include <stdint.h>

enum filesystem_kind { FILESYSTEM_UNKNOWN, FILESYSTEM_LOCAL, FILESYSTEM_REMOTE };

/* Unknown also if there is no such |path|. */
enum filesystem_kind filesystem_kind(const char *path);
/* True if |path| is known to lie in memory, as on a tmpfs. */
bool filesystem_is_in_memory(const char *path);
/* True if a write through mmap(2) is known to move the times of a file in the folder |path|. */
bool filesystem_stamps_mapped_writes(const char *path);
/* True if every change to the file |path| is known to move its ctime, so that a digest may be
 * cached under its metadata. sshfs and FAT report other times instead, which `cp -p` restores. */
bool filesystem_has_ctime(const char *path);
/* Makes the empty file |to_fd| a reflink: it shares the blocks of |from_fd| until one of the two is
 * written. False if the file system cannot do that. */
bool filesystem_clone(int from_fd, int to_fd);
/* Returns the length of the hole at |offset| of a sparse file, or 0. Sets |data_bytes| to that
 * of the data that follow, or to UINT64_MAX if that is not known. It moves the position of |fd|. */
uint64_t filesystem_measure_hole(int fd, uint64_t offset, uint64_t *data_bytes);
/* Reads this program and its libraries whole if they are remote, and locks them in memory as far as
 * `ulimit -l` allows. Otherwise a page fault would wait for the server. */
void filesystem_pin_code(void);

#endif
