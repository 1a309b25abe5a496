/* SPDX-License-Identifier: BSD-3-Clause */
/* The regular files that this process has open. posix/ cannot tell their names, and lists none. */
#ifndef SYSTEM_OWN_FILES_H
#define SYSTEM_OWN_FILES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

/* Calls |visit| for each descriptor that can write to a file with a name. False if the system
 * does not tell. */
bool own_files_each_written(void (*visit)(int fd, const char *path, const struct stat *status));
/* Opens the file of |fd| once more, for reading. Returns -1 also if the file has a lock of
 * fcntl(2), because closing the second descriptor would release that lock. */
int own_files_reopen(int fd);
/* Adds the bytes from |begin| up to |end| to |*hash|, by hash_bytes(). Returns false, with |*hash|
 * unchanged, if not all can be read. */
bool own_files_hash(int fd, uint64_t begin, uint64_t end, uint64_t *hash);
/* Copies memory of this process that may have been freed. False if it has gone, and in posix/. */
bool own_files_read_memory(void *copy, const void *memory, size_t length);

#endif
