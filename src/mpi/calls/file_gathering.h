/* SPDX-License-Identifier: BSD-3-Clause */
/* A collective write of small pieces. In each round every rank hands the first one a request, or
 * nothing, and that rank merges them (fileio/merge.h). Begin and end are collective, and return an
 * error class. */
#ifndef CALLS_FILE_GATHERING_H
#define CALLS_FILE_GATHERING_H

#include "fileio/transfer.h"

struct gathering {
    struct carrier carrier; /* first; each of its requests is a round */
    struct file *file;
    char *own;              /* room for a request */
    int *lengths, *offsets; /* for each rank; and the end of the last */
    int64_t write_error;    /* of the first rank, as an errno value */
};

/* False in atomic mode, for a single rank, and for very many. */
bool gathering_is_possible(const struct file *file);
/* After a failure, which all ranks have, there is nothing to end. */
int gathering_begin(struct gathering *gathering, struct file *file);
/* Takes part in the rounds of the ranks that have more to write. Returns this rank's |error|, or
 * else that of the writes. */
int gathering_end(struct gathering *gathering, int error);

#endif
