/* SPDX-License-Identifier: BSD-3-Clause */
/* A file in memory, of which only the touched pages are read. */
#ifndef SYSTEM_MAPPED_FILE_H
#define SYSTEM_MAPPED_FILE_H

#include <stddef.h>

struct mapped_file {
    char *bytes; /* read-only */
    size_t length;
};

/* A file that cannot be read has the length 0. */
struct mapped_file mapped_file_open(const char *path);
/* The same for only its first byte, which keeps the file readable after it is deleted, and takes
 * neither a descriptor nor much address space. */
struct mapped_file mapped_file_hold(const char *path);
/* Maps |length| bytes of such a file. Returns false without memory, and on systems but Linux. */
bool mapped_file_extend(struct mapped_file *file, size_t length);
void mapped_file_close(struct mapped_file *file);

#endif
