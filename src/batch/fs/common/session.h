/* SPDX-License-Identifier: BSD-3-Clause */
/* libfuse's low-level interface, for an event loop with one thread. */
#ifndef FS_COMMON_SESSION_H
#define FS_COMMON_SESSION_H

#define FUSE_USE_VERSION 35
#include <fuse_lowlevel.h>

/* While requests wait, a loop calls session_is_abandoned() for them this often. */
enum { SESSION_LOOK_MS = 200 };

struct session {
    struct fuse_session *fuse;
    struct fuse_buf buffer;
};

/* Serves the mount whose requests come on |device_fd| (system/fuse_device.h). The |operations| get
 * the |context| by fuse_req_userdata(). */
void session_open(struct session *session, int device_fd,
                  const struct fuse_lowlevel_ops *operations, void *context);
/* The same, but fusermount3 mounts it at |path|, for all processes. False if that has failed. */
bool session_mount(struct session *session, const char *path,
                   const struct fuse_lowlevel_ops *operations, void *context);
/* Ends the requests that wait, and fails all later ones. It does nothing for zeros. */
void session_close(struct session *session);
/* The descriptor to wait for. */
int session_fd(const struct session *session);
/* Hands the next request, if there is one, to its operation. False once the mount is gone. */
bool session_serve(struct session *session);
/* True if the caller was killed. Answer such a request, or its process never ends. Other signals
 * interrupt nothing, as on a local disk. */
bool session_is_abandoned(fuse_req_t request);

#endif
