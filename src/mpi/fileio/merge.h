/* SPDX-License-Identifier: BSD-3-Clause */
/* Joins the interleaved pieces of several ranks' writes into long runs. */
#ifndef FILEIO_MERGE_H
#define FILEIO_MERGE_H

#include "fileio/file.h"

/* Writes to the |file| that this process serves. At each of the |count| |offsets| in |bytes| is an
 * aligned request as from store_write_request(), unless the next offset is the same. Returns 0 or
 * an errno value. */
int64_t merge_write(const struct file *file, const char *bytes, const int *offsets, int count);

#endif
