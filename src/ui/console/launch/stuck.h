/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds out whether the tasks wait for ever. They do if, for STUCK_GRACE_S, all have been in one
 * call without a time limit, none expects a notice, none waits for a task of another program, and
 * no message is under way to any of them. A task that computes, polls or has not enrolled may still
 * free the others. While none has ended, some must also be in a deadlock (health/waits.h), or wait
 * for more members than their group has, or all waits must be within a team.
 *
 * If none has failed, they may be servers. They are then ended only if all are passive
 * (base/owner.h) and no other program can free them; else they are named, once. */
#ifndef CONSOLE_LAUNCH_STUCK_H
#define CONSOLE_LAUNCH_STUCK_H

#include "console/launch/owned.h"

enum { STUCK_GRACE_S = 5 };

/* Asks the tasks in turn, which blocks for half a second at a task that computes, and for 2 s while
 * a host is silent. Returns true if the tasks must be ended, after printing the task that failed
 * and the tasks that wait. */
bool stuck_explain(struct owned *owned);

#endif
