/* SPDX-License-Identifier: BSD-3-Clause */
/* The calls of pvmteam.h: the shell of team/member.h. A task has at most one team. */
#ifndef LIBGPVM_TEAM_H
#define LIBGPVM_TEAM_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>

/* This task has called pvm_barrier(). */
extern __attribute__((visibility("hidden"))) atomic_bool team_has_met;

/* If |name| is this task's team, it gives up the seat, frees the copies and returns true. The group
 * is gone already if that ends the team with an error. */
bool team_leave(const char *name);

/* For the Python package, whose state has a shape that a replacement cannot know. */

struct region;

/* In place of pvm_keep(): regions_replace() of team/image.h. */
int pvmi_team_keep_only(const char *name, const struct region *regions, size_t count);
/* Gets the bytes of the last version, which stay until the next call of the team. Returns 0 or an
 * error. */
int pvmi_team_stored(const char *name, const void **bytes, size_t *length);
/* If |context| is of an era of a team, the library's context in that era; else 0. A break ends the
 * waits there too, and frees the messages. The library uses no tag above 2^14. */
int pvmi_team_own_context(int context);

#endif
