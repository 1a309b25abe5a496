/* SPDX-License-Identifier: BSD-3-Clause */
/* Moves items between memory and the view of a file. */
#ifndef FILEIO_TRANSFER_H
#define FILEIO_TRANSFER_H

#include "fileio/file.h"

/* Takes the requests of an access to their store. */
struct carrier {
    struct store_reply (*carry)(struct carrier *carrier, const struct store_request *request,
                                const struct strip *strips, void *data);
    size_t bytes_max; /* of one request */
};

/* True if an access of |bytes| has so many short runs that writing each would take long. */
bool transfer_is_scattered(const struct file *file, int64_t bytes);
/* Returns an error class. The items take |bytes| in the file. *|moved| gets the bytes of their
 * native stream, which are fewer than all if a read meets the end of the file. Without a |carrier|
 * the requests go to the file's store. */
int transfer_run(struct file *file, int64_t position, size_t bytes, const struct file_io *io,
                 struct carrier *carrier, size_t *moved);

#endif
