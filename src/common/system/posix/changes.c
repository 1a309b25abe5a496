/* SPDX-License-Identifier: BSD-3-Clause */
/* POSIX reports no changes of files. */
#include "system/changes.h"

void changes_watch(struct changes *changes, const char *folder, struct strbuf *paths,
                   struct strbuf *opened)
{
}

bool changes_read(struct changes *changes)
{
    return false;
}
