/* SPDX-License-Identifier: BSD-3-Clause */
/* POSIX gives all processes the same tree of files. */
#include "system/private_mount.h"

int private_mount_make(const struct private_mount *wish, struct strbuf *error)
{
    strbuf_addf(error, "only PVM's build for Linux has mount namespaces; use a host with that");
    return -1;
}

void private_mount_release(const char *path)
{
}
