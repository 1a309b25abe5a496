/* SPDX-License-Identifier: BSD-3-Clause */
/* Mounts a file system that a process serves, fuse(4). posix/ refuses. */
#ifndef SYSTEM_FUSE_DEVICE_H
#define SYSTEM_FUSE_DEVICE_H

#include "base/str.h"

#include <sys/types.h>

enum fuse_device_flags { FUSE_DEVICE_READ_ONLY = 1, FUSE_DEVICE_CHECKS_MODES = 2 };

/* After the kernel has refused a shared map, PVM's recorder sends one of these by ioctl(2). If that
 * succeeds, the file stays as it is, so a private map will do. */
enum { FUSE_DEVICE_MAP_TO_READ = 0x70e0, FUSE_DEVICE_MAP_TO_WRITE };
/* This one succeeds if a read of the file would fail the run. */
enum { FUSE_DEVICE_IS_WITHHELD = 0x70e2 };

/* Mounts at the directory |path|, after private_mount_enter() of system/private_mount.h. Returns
 * the descriptor that gets the requests, or -1 with cause and remedy in |error|. */
int fuse_device_mount(const char *path, unsigned flags, struct strbuf *error);
/* True if this user can open the device, as fusermount3(1) must. */
bool fuse_device_is_usable(void);
/* True if |fd| is a file that a shared directory lists, but does not give to this host. */
bool fuse_device_withholds(int fd);
/* True if the thread of a request has been killed, or exits. It cannot end until it has an
 * answer. */
bool fuse_device_caller_is_killed(pid_t thread);
/* The kernel cuts a long write() or writev() into several requests. Returns the length of the whole
 * call in which the thread of a request waits, or 0 if that cannot be found out. */
uint64_t fuse_device_measure_write(pid_t thread);

#endif
