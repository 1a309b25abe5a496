/* SPDX-License-Identifier: BSD-3-Clause */
/* The task's side of the descriptor broker's protocol. */
#include "libpvm/memory/fd_broker.h"

#include "base/str.h"
#include "libpvm/common/scm.h"
#include "libpvm/common/xport.h"
#include "settings/settings.h"
#include "system/descriptors.h"
#include "wire/rw.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

enum { TID_BYTES = 4, PATIENCE_S = 1 /* in case the node agent is stopped */ };

static char own_path[4096], peer_path[4096];
static int visit = -1; /* the broker keeps our descriptors while this connection is open */

/* The broker's socket lies beside PVMSOCK. */
const char *broker_path(void)
{
    const char *socket_path = settings_text(SETTING_PVMSOCK);
    const char *slash = socket_path ? strrchr(socket_path, '/') : NULL;
    if (!*own_path && slash)
        str_format(own_path, sizeof(own_path), "%.*s/shelf", (int)(slash - socket_path),
                   socket_path);
    return own_path;
}

bool broker_is_used(void)
{
    return *broker_path() && access(own_path, W_OK) == 0;
}

/* Connects and sends |tid| with |count| descriptors. Returns the socket or -1. */
static int go(const char *path, uint32_t tid, const int *fds, size_t count)
{
    uint8_t bytes[TID_BYTES];
    struct wr wr;
    wr_init_fixed(&wr, bytes, sizeof(bytes));
    wr_u32(&wr, tid);
    struct iovec vector = {bytes, sizeof(bytes)};
    const struct timeval patience = {.tv_sec = PATIENCE_S};
    const int fd = unix_connect(path);
    if (fd < 0)
        return -1;
    fcntl(fd, F_SETFD, FD_CLOEXEC);
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
    if (passing_send(fd, &vector, 1, fds, count) == TID_BYTES)
        return fd;
    close(fd);
    return -1;
}

int broker_put(uint32_t tid, const int fds[SHARE_FDS])
{
    broker_clear();
    visit = go(broker_path(), tid, fds, SHARE_FDS);
    return visit < 0 ? -1 : 0;
}

void broker_clear(void)
{
    fd_close(&visit);
}

void broker_set_peer(const char *path)
{
    str_copy(peer_path, sizeof(peer_path), path);
}

int broker_get(uint32_t tid, int fds[SHARE_FDS])
{
    uint8_t byte;
    struct iovec vector = {&byte, sizeof(byte)};
    struct scm_queue came = {.count = 0};
    const int fd = go(peer_path, tid, NULL, 0);
    if (fd < 0)
        return -1;
    while (scm_read(fd, &vector, 1, 0, &came) < 0 && errno == EINTR)
        continue;
    close(fd);
    const int status = scm_take(&came, fds, SHARE_FDS);
    scm_expire(&came, UINT64_MAX);
    return status;
}
