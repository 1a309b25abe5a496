/* SPDX-License-Identifier: BSD-3-Clause */
/* The file that holds a record of base/open_record.h. It is mapped up to the record's |limit_bytes|
 * at once, so the record never moves. Its blocks are allocated before use, because a store into a
 * hole on a full disk would kill the program. */
#ifndef SYSTEM_RECORD_FILE_H
#define SYSTEM_RECORD_FILE_H

#include "base/open_record.h"

/* Returns an empty record, or nullptr with errno, as when the file exists. */
struct open_record *record_file_create(const char *path, uint32_t site, uint32_t site_count);
/* Sets |mapped_bytes| to the record's |limit_bytes|. Returns nullptr on failure. */
struct open_record *record_file_map(const char *path, size_t *mapped_bytes);
/* Maps only what precedes the entries, and for good. */
struct open_record *record_file_map_head(const char *path);
void record_file_unmap(struct open_record *record, size_t mapped_bytes);

#endif
