/* SPDX-License-Identifier: BSD-3-Clause */
/* Notices the first change of a copy while its tasks run, so that the service knows later whether
 * the loss of this host has taken any files. */
#ifndef RUN_COPIES_FIRST_CHANGE_H
#define RUN_COPIES_FIRST_CHANGE_H

#include "run/copies/live_tree.h"

/* Begins as zeros. */
struct first_change {
    struct live_tree *tree; /* NULL while it does not watch */
    struct changes changes;
    struct strbuf paths;         /* that the system has reported since the last search */
    uint64_t rested_us, idle_us; /* the next search if there is a reason, and if there is none */
};

/* |tree| must be made. Call it again when its changes have gone back. */
void first_change_watch(struct first_change *watch, struct live_tree *tree);
/* Returns true once, when the tree has changed. Call it when the descriptor below is readable, and
 * at the time below. */
bool first_change_has_come(struct first_change *watch);
/* These return -1 and NEVER if there is nothing to wait for. */
int first_change_fd(const struct first_change *watch);
uint64_t first_change_due_us(const struct first_change *watch);

#endif
