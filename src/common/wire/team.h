/* SPDX-License-Identifier: BSD-3-Clause */
/* The states of a team (pvm_recover(3)) and the calls of its members. Only commands of the log
 * change it, so all see the same states in the same order.
 *
 *   GATHERING ── all have arrived ──► RESTORING ── a vote ──► WHOLE ── a member leaves ──► CLOSED
 *       ▲                                 │                   │   ▲
 *       └──────── a loss, a revoke ───────┴───────────────────┘   └── a vote: a new version
 *
 * Each return to GATHERING is a *break*, and begins an *era*; the first has the number 0. From
 * RESTORING on, the members of an era are a new frozen group of the team's name. Any state can end
 * in FAILED. */
#ifndef WIRE_TEAM_H
#define WIRE_TEAM_H

#include "wire/msgs.h"
#include "wire/reason.h"
#include "wire/tid.h"

enum { TEAM_SIZE_MAX = 4096, TEAM_COPIES_MAX = 8, TEAM_REASON_BYTES = 1024 };

/* Takes the cause of the last break, and PVM_RECOVERIES. */
#define TEAM_FRUITLESS_FORMAT                                                                      \
    "%s, after %u recoveries without a new state; fix the cause, commit more often, or raise "     \
    "PVM_RECOVERIES"

enum team_state { TEAM_GATHERING, TEAM_RESTORING, TEAM_WHOLE, TEAM_CLOSED, TEAM_FAILED };

/* |kind| of a team_call, and the fields that it has besides |era|. A call that names another era
 * than the present one has no effect, unless it joins or leaves. */
enum team_call_kind {
    TEAM_JOIN,   /* the first arrival of a task: name, roster, copies, limit */
    TEAM_ARRIVE, /* in pvm_recover() */
    TEAM_SETTLE, /* the result of a vote: status; unless that is an error, version and has_state */
    TEAM_REVOKE, /* text */
    TEAM_FAIL,   /* status, text */
    TEAM_LEAVE,  /* status is 0 if the member has not communicated since its version */
    TEAM_FLUSH,  /* not for the log: child_flush() of core/tasks/child.h */
    TEAM_CALL_KINDS
};

/* A |status| of TEAM_SETTLE: the new version only repeats the state of the last recovery. */
enum { TEAM_SAME_STATE = 1 };

/* |how| of CMD_TASKS_ENDED is one of the first two, or team_end_of() a status of waitpid(2). */
enum { TEAM_END_UNKNOWN = 0, TEAM_END_UNSTARTED = 1, TEAM_END_PROCESS = 0x10000 };

static inline int32_t team_end_of(int32_t wait_status)
{
    return TEAM_END_PROCESS | (wait_status & (TEAM_END_PROCESS - 1));
}

/* An era has two contexts, for the program and for the library. No daemon allocates these. */
enum { TEAM_CONTEXT_IDS = 0x10000000 };

static inline int team_context(uint64_t group, bool is_own)
{
    return (int)(TID_GROUP | (uint32_t)(group % TEAM_CONTEXT_IDS) << 1 | (is_own ? 1U : 0U));
}

static inline bool team_context_is_own(int context)
{
    return (context & TID_GROUP) && (context & 1);
}

static inline bool team_is_over(const struct wire_team *team)
{
    return team->state >= TEAM_CLOSED;
}

static inline bool team_is_at_loss(const struct wire_team *team)
{
    return team->state == TEAM_FAILED && team->code == REASON_TEAM_AT_LOSS;
}

#endif
