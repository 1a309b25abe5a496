/* SPDX-License-Identifier: BSD-3-Clause */
/* The view of a group: its members when all of them last passed a call of the log together. It is
 * replicated, and numbered by the index of that command.
 *
 *   ENDED ── a pass of all members ──► OPEN ── a join, a leave, a host that stops ──► CLOSING
 *     ▲                                  │                                               │
 *     └──────────────────────────────────┴───── all its hosts have stopped ──────────────┘
 *
 * While it is open, its hosts settle barriers among themselves (core/groups/view_barrier.h).
 * Until it has ended (core/groups/view_end.h), no daemon sends a call of the group to the log.
 * So the two ways never count the same call, and all hosts switch at the same barrier. */
#ifndef CORE_TABLES_VIEW_H
#define CORE_TABLES_VIEW_H

#include "wire/msgs.h"

struct group;

enum view_state { VIEW_ENDED, VIEW_OPEN, VIEW_CLOSING };
/* |step| of CMD_GROUP_PASS. */
enum view_step { VIEW_STAYS, VIEW_OPENS, VIEW_CLOSES, VIEW_ENDS };

/* A part of struct group, initially zero. An ended view keeps its members. */
struct view {
    uint64_t number; /* 0 = there was none */
    uint64_t since;  /* the first view after the last join or leave; 0 = none yet */
    enum view_state state;
    uint32_t *tids; /* by instance; 0 = free */
    size_t count;
    uint32_t *hosts; /* the numbers of their hosts; 0 = a removed host */
    size_t host_count;
};

void view_fini(struct view *view);
/* Opens a view of the present members. Returns 0, or -1 without memory. */
int view_open(struct group *group, uint64_t number);
/* Closes an open view, because a member has joined or left. */
void view_outdate(struct view *view);
/* The index of host |number| in |view->hosts|, or -1. */
int view_place(const struct view *view, uint32_t number);
void view_host_gone(struct view *view, uint32_t number);

/* As groups_save() and groups_restore(). */
struct wire_view view_save(const struct view *view);
int view_restore(struct group *group, const struct wire_view *record);

#endif
