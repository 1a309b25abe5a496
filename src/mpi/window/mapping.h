/* SPDX-License-Identifier: BSD-3-Clause */
/* The memory that the library allocates for a window. The ranks of one computer share it without
 * the daemon's help: one creates a file in memory, and the others open its descriptor. */
#ifndef WINDOW_MAPPING_H
#define WINDOW_MAPPING_H

#include <stddef.h>
#include <stdint.h>

struct mapping {
    char *base; /* NULL if there is none */
    size_t bytes;
};

/* Leads another process to the file. */
struct mapping_name {
    int pid, fd;
    uint64_t device, inode; /* the process may see another one under that pid */
};

/* These three fill |mapping| with zeros, and return 0 or an errno value. */
int mapping_make_private(struct mapping *mapping, size_t bytes);
/* The caller closes the descriptor in |name| once the others have joined. It is -1 on failure. */
int mapping_make_shared(struct mapping *mapping, size_t bytes, struct mapping_name *name);
int mapping_join(struct mapping *mapping, size_t bytes, const struct mapping_name *name);
void mapping_free(struct mapping *mapping);

#endif
