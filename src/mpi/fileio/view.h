/* SPDX-License-Identifier: BSD-3-Clause */
/* A view shows a rank a part of a file as a stream. A *position* counts bytes of that stream. */
#ifndef FILEIO_VIEW_H
#define FILEIO_VIEW_H

#include "fileio/datarep.h"

#include <stdint.h>

struct view {
    int64_t displacement;
    struct datatype *etype, *filetype; /* as the program gave them */
    const struct datarep *datarep;
    struct datatype *layout; /* |filetype| with the sizes that its elements have in the file */
    int64_t etype_bytes;     /* in the file */
};

/* The functions that return an int return an error class. */
int view_init(struct view *view, int64_t displacement, struct datatype *etype,
              struct datatype *filetype, const char *datarep);
void view_fini(struct view *view);

/* Checks that the view has |bytes| from |position| on, and that a file can be so long. */
int view_check(const struct view *view, int64_t position, int64_t bytes);
/* Finds the position that is |offset| etypes after |base|. */
int view_position(const struct view *view, int64_t base, int64_t offset, int64_t *position);
/* Where in the file a valid |position| is. */
int64_t view_place(const struct view *view, int64_t position);
/* The position of the first etype that begins at or after the end of a file of |size| bytes. */
int64_t view_end(const struct view *view, int64_t size);

#endif
