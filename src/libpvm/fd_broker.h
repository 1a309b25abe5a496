/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Descriptors of tasks on a compute node that is far from its daemon: they cannot go through that,
 * so each task leaves its own with the node agent it has there (pvmd/fd_broker.h), where others of
 * the node get them. The daemon tells who shares with whom, as ever, and where (TM_BROKER).
 */
#ifndef LIBPVM_FD_BROKER_H
#define LIBPVM_FD_BROKER_H

#include "share/segment.h"

#include <stdbool.h>
#include <stdint.h>

#pragma GCC visibility push(hidden)

/* This task has such a node agent. */
bool broker_is_used(void);
/* Where others find what broker_put() left; valid for good. */
const char *broker_path(void);
/* Until broker_clear(), or the end of this process. 0 or -1. */
int broker_put(uint32_t tid, const int fds[SHARE_FDS]);
void broker_clear(void);
/* The daemon said where those of the next peer are. */
void broker_heard(const char *path);
/* Those of |tid| from there, the caller's from now on: 0, or -1: they are not to be had, or not
 * within a second. */
int broker_get(uint32_t tid, int fds[SHARE_FDS]);

#pragma GCC visibility pop

#endif
