/* SPDX-License-Identifier: BSD-3-Clause */
/* POSIX gives all processes the same tree of files. */
#include "system/private_mount.h"

#include <errno.h>

int private_mount_enter(struct strbuf *error)
{
    strbuf_addf(error, "only PVM's build for Linux has mount namespaces; use a host with that");
    return -1;
}

int private_mount_add(const struct private_mount *wish, struct strbuf *error)
{
    return private_mount_enter(error);
}

int private_mount_complete(const char *folder, const char *other, struct strbuf *error)
{
    return private_mount_enter(error);
}

int private_mount_make(const struct private_mount *wish, struct strbuf *error)
{
    return private_mount_enter(error);
}

int private_mount_join(pid_t pid)
{
    errno = ENOSYS;
    return -1;
}

void private_mount_reach(pid_t pid, const char *path, char *outside, size_t size_bytes)
{
    str_copy(outside, size_bytes, path);
}

enum private_stub private_mount_find_stub(const char *path, char *stub, size_t size_bytes)
{
    *stub = '\0';
    return STUB_ABSENT;
}

void private_mount_release(const char *path)
{
}
