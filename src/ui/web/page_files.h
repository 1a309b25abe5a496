/* SPDX-License-Identifier: BSD-3-Clause */
/* The files of page/, as the server sends them. */
#ifndef WEB_PAGE_FILES_H
#define WEB_PAGE_FILES_H

#include <stddef.h>

struct page_file {
    const char *path;
    const char *type;
    const unsigned char *bytes;
    size_t length;
};

/* Returns the file with this |path| in its URL, or nullptr. */
const struct page_file *page_files_find(const char *path);

#endif
