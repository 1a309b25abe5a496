/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The keys with which ssh logs in to the user's hosts, and which must never be sent to one.
 *
 * os/ssh_identities.h finds them before each login. They are remembered as links in the directory
 * SSH_KEYS of a place for state, because a detached run outlasts the daemon that has logged in.
 * A key is recognised by its content, so under every name, and as a copy too.
 *
 * All calls block, and any thread may make them.
 */
#ifndef OS_SSH_KEYS_H
#define OS_SSH_KEYS_H

#include "base/map.h"
#include "base/str.h"

#include <sys/stat.h>

#define SSH_KEYS "ssh-keys"

struct ssh_keys {
    struct map digests; /* the set of their low halves */
    struct map sizes;
    bool failed; /* no memory */
};

/* Remembers |path|, if there is such a file. If that fails, it writes why to the empty |error|. */
void ssh_keys_remember(const char *path, struct strbuf *error);
/* Reads the remembered keys, as they were then and as their files are now. */
void ssh_keys_load(struct ssh_keys *keys);
/* True if |path|, which has |status|, is one of them. It reads only a file of a key's size. */
bool ssh_keys_include(const struct ssh_keys *keys, const char *path, const struct stat *status);
void ssh_keys_fini(struct ssh_keys *keys);

#endif
