/* SPDX-License-Identifier: BSD-3-Clause */
/* The forms of a struct child_request (os/child.h) that a start needs. Nothing here blocks. */
#ifndef OS_CHILD_REQUEST_H
#define OS_CHILD_REQUEST_H

#include "base/arena.h"
#include "os/child.h"

/* The argv of the process: [debugger] path arguments. It borrows the strings; free the list with
 * mem_free(). NULL without memory. */
char **child_request_argv(const struct child_request *request, const char *path);
/* Points the fields of |request| at copies in |arena|. Returns false without memory. */
bool child_request_copy(struct arena *arena, struct child_request *request);
/* Starts that may hang on the same paths share a lane (os/errand.h), and so keep their order. */
uint64_t child_request_lane(const struct child_request *request);

#endif
