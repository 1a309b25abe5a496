/* SPDX-License-Identifier: BSD-3-Clause */
/* Reaches peers by a short address, and identifies them with getpeereid(). */
#include "system/peer.h"

#include "base/str.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

enum { ADDRESS_BYTES = 104 }; /* of sun_path on macOS and the BSDs */

/* Not in POSIX, but macOS and the BSDs have it. */
int getpeereid(int fd, uid_t *uid, gid_t *gid) __attribute__((weak));

static int connect_to(int fd, const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    str_copy(address.sun_path, sizeof(address.sun_path), path);
    return connect(fd, (const struct sockaddr *)&address, sizeof(address));
}

/* The link is in a folder of its own, so that nobody else can replace it. */
static int connect_by_link(int fd, const char *path)
{
    char folder[] = "/tmp/pvm-link.XXXXXX", link[sizeof(folder) + 2], target[PATH_MAX];
    if (!realpath(path, target) || !mkdtemp(folder))
        return -1;
    str_format(link, sizeof(link), "%s/s", folder);
    const int status = symlink(target, link) < 0 ? -1 : connect_to(fd, link);
    const int error = errno;
    unlink(link);
    rmdir(folder);
    errno = error;
    return status;
}

int peer_connect(int fd, const char *path)
{
    struct stat status;
    if (!getpeereid && stat(path, &status) == 0 && status.st_uid != geteuid()) {
        errno = EACCES;
        return -1;
    }
    return strlen(path) < ADDRESS_BYTES ? connect_to(fd, path) : connect_by_link(fd, path);
}

/* Without the call the file system has decided: peer_connect() takes only a socket of our own user,
 * and those that we listen on are in folders that are closed to others. */
bool peer_credentials(int fd, uint32_t *pid, uint32_t *uid)
{
    uid_t peer_uid = geteuid();
    gid_t peer_gid;
    if (getpeereid && getpeereid(fd, &peer_uid, &peer_gid) < 0)
        return false;
    *pid = peer_pid(fd);
    *uid = (uint32_t)peer_uid;
    return true;
}

int64_t peer_tcp_uid(int fd)
{
    return PEER_NEVER_KNOWN;
}
