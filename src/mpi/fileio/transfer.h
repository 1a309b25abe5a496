/* SPDX-License-Identifier: BSD-3-Clause */
/* Moves items between memory and the view of a file. */
#ifndef FILEIO_TRANSFER_H
#define FILEIO_TRANSFER_H

#include "fileio/file.h"

/* Returns an error class. The items take |bytes| in the file. *|moved| gets the bytes of their
 * native stream, which are fewer than all if a read meets the end of the file. */
int transfer_run(struct file *file, int64_t position, size_t bytes, const struct file_io *io,
                 size_t *moved);

#endif
