/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns the requests of the kernel into calls (fs/directory/calls.h). Their context is a struct
 * mount. */
#ifndef FS_DIRECTORY_OPERATIONS_H
#define FS_DIRECTORY_OPERATIONS_H

#include "fs/common/session.h"

extern const struct fuse_lowlevel_ops directory_operations;

#endif
