/* SPDX-License-Identifier: BSD-3-Clause */
/* Tells whether two computers may see one file at a path. Clones of a disk have equal inode
 * numbers, so a local disk matches only itself and a file server. */
#ifndef RUN_VERDICT_FILE_IDENTITY_H
#define RUN_VERDICT_FILE_IDENTITY_H

#include <stdint.h>

struct file_identity {
    uint64_t inode; /* 0 = not known */
    uint64_t disk;  /* stands for the kernel and its device; 0 = a file server */
};

/* Not known unless |path| itself is a regular file. */
struct file_identity file_identity_find(const char *path);
/* No I/O. */
bool file_identity_matches(struct file_identity one, struct file_identity other);

#endif
