/* SPDX-License-Identifier: BSD-3-Clause */
/* Sums up the votes of all members at seat 0, along a tree by seat. */
#ifndef TEAM_VOTE_H
#define TEAM_VOTE_H

#include "team/port.h"

enum { VOTE_FAN = 8 };

/* The contents of a version. Of two votes the higher value counts. */
enum vote_state {
    VOTE_NO_STATE,
    VOTE_SAME_STATE, /* as the last recovery has restored it */
    VOTE_NEW_STATE,
    VOTE_LATE_STATE /* it has a region that a replacement would not get back */
};

struct vote {
    int64_t balance;         /* as in struct member_port */
    uint32_t oldest, newest; /* versions */
    enum vote_state state;
    uint32_t heard; /* children; initially 0 */
};

/* Adds the votes below |seat| to its own, and sends that up. Returns 0, MEMBER_WAITS or an
 * error. */
int vote_advance(struct vote *vote, const int *tids, uint32_t size, uint32_t seat,
                 const struct member_port *port, void *context);

#endif
