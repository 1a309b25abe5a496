/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds deadlocks and late barriers in the answers of tasks to the inquiry "wait".
 *
 * A deadlock is a cycle of receives that each name their sender and have no time limit, and of
 * barriers that need all members. The answers come at different times, so they prove one only if
 * all the waits overlap, and each task has got all messages of the task that it waits for. Tasks
 * count their messages above all routes. For a task that tells no counts, the overlap must do. */
#ifndef HEALTH_WAITS_H
#define HEALTH_WAITS_H

#include "base/facts.h"
#include "health/survey.h"

#define WAITS_OVERLAP_S 0.25
enum {
    BARRIER_LATE_S = 10,
    WAITS_CONFIRM_S = 3 /* a wait that is reported as a problem is confirmed this often */
};

/* Takes the answer of |task|, which came at |now_s|. The caller has set wait.asked_s before. */
void waits_take(const struct map *tasks, struct seen_task *task, const char *report, double now_s);
/* Sets wait.absentee of all tasks by the report of the pending |barriers|, which may be NULL. */
void waits_take_barriers(const struct map *tasks, const char *barriers);
/* True if a message of |sender| had not reached |receiver| when that answered. */
bool waits_is_under_way(const struct seen_task *sender, const struct seen_task *receiver);
/* True if one of |tasks| has answered while a message was under way to it: from another of them, in
 * part from anybody, or on a direct route from a task that |has_ended|. */
bool waits_any_under_way(const struct map *tasks, bool (*has_ended)(const void *context, int tid),
                         const void *context);
/* A task without which the wait of |task| cannot end, or NULL. */
struct seen_task *waits_awaited(const struct map *tasks, const struct seen_task *task);
/* Sets wait.is_deadlocked of all tasks, and wait.is_urgent where an answer is too old. */
void waits_find_deadlocks(const struct map *tasks, double now_s);
/* Adds the groups in whose barrier a task has waited for too long to the set |groups|, and sets
 * wait.is_urgent likewise. Returns 0, or -1 without memory. */
int waits_find_late_groups(const struct map *tasks, double now_s, struct map *groups);
/* The key in that set of the barrier that |facts| names, or 0. */
uint64_t waits_group_key(struct facts *facts);

#endif
