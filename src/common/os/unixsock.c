/* SPDX-License-Identifier: BSD-3-Clause */
/* Listens on UNIX sockets and checks the credentials of their peers. */
#include "os/unixsock.h"

#include "base/str.h"
#include "os/dir.h"
#include "os/fds.h"
#include "system/descriptors.h"
#include "system/peer.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

enum { LISTEN_BACKLOG = 1024, SEND_BUFFER_BYTES = 1024 * 1024 };

/* Binds or connects |fd| from inside |directory|, whose path may be too long for an address. */
static int attach(int fd, const char *directory, const char *name, bool binds)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (str_copy(address.sun_path, sizeof(address.sun_path), name) < 0) {
        errno = ENAMETOOLONG;
        return -1;
    }
    int back = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (chdir(directory) < 0) {
        fd_close(&back);
        return -1;
    }
    const struct sockaddr *named = (const struct sockaddr *)&address;
    const mode_t before = umask(0177);
    int result = binds ? bind(fd, named, sizeof(address)) : connect(fd, named, sizeof(address));
    int saved = errno;
    umask(before);
    /* Where the former directory cannot be opened or entered any more, "/" is as good: the daemon
     * goes to its own working directory anyway. */
    if ((back < 0 || fchdir(back) < 0) && chdir("/") < 0)
        result = -1;
    fd_close(&back);
    errno = saved;
    return result;
}

int unixsock_listen(const char *directory, const char *name, char *error, size_t error_bytes)
{
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    if (fd >= 0) {
        fd_prepare(fd);
        if (attach(fd, directory, name, true) == 0 && listen(fd, LISTEN_BACKLOG) == 0)
            return fd;
    }
    str_format(error, error_bytes, "%s/%s: cannot listen: %s", directory, name, strerror(errno));
    fd_close(&fd);
    return -1;
}

int unixsock_connect(const char *path)
{
    char directory[DIR_PATH_BYTES_MAX];
    char *slash = NULL;
    if (path && str_copy(directory, sizeof(directory), path) >= 0)
        slash = strrchr(directory, '/');
    const int fd = slash ? socket(AF_UNIX, SOCK_STREAM, 0) : -1;
    if (fd < 0)
        return -1;
    *slash = '\0';
    if (attach(fd, directory, slash + 1, false) < 0) {
        close(fd);
        return -1;
    }
    fd_prepare(fd);
    return fd;
}

enum unixsock_result unixsock_accept(int listener, int *fd, uint32_t *pid, uint32_t *uid)
{
    int got = descriptors_accept(listener, NULL, NULL);
    if (got < 0)
        return fd_is_exhausted(errno) ? UNIXSOCK_EXHAUSTED : UNIXSOCK_NONE;
    *pid = 0;
    *uid = UINT32_MAX;
    if (!peer_credentials(got, pid, uid) || *uid != (uint32_t)geteuid()) {
        close(got);
        return UNIXSOCK_STRANGER;
    }
    descriptors_widen_socket(got, SO_SNDBUF, SEND_BUFFER_BYTES);
    *fd = got;
    return UNIXSOCK_ACCEPTED;
}
