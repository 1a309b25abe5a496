/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds out what a wait is to run (base/program.h). The shell does all that touches a file, so each
 * step is an effect, and the wait rests until EVENT_PROGRAM_FOUND. The spawner's host describes the
 * program, the description travels in DM_SPAWN, and the host of each part provides a file that
 * matches it.
 *
 *   WAIT_SPAWN    has the program described, and then sends its parts
 *   WAIT_START    has it provided, if need be after a copy (core/tasks/copy.h), and then starts
 *   WAIT_PROGRAM  does either step for a task that starts processes itself, as `pvm run` does
 *
 * The replacement of a team's member gets the description of the first spawn, and runs no other
 * build. The daemon that spawns it is then the origin. So the daemon of each member stores a copy,
 * before the user can compile again or the first origin is lost.
 *
 * Before its program, a WAIT_START has the locales of its environment provided (base/locales.h).
 *
 * In a spawn of `python3 s.py` the script stands for the program (base/command_words.h). */
#ifndef CORE_TASKS_PROGRAMS_H
#define CORE_TASKS_PROGRAMS_H

#include "core/state/wait.h"

/* Each returns true if the wait must rest: until spawn_described(), or start_provided(). */
bool programs_describe(struct node *node, struct wait *spawn, bool is_for_others);
bool programs_provide(struct node *node, struct wait *start);
/* Gets the program of the asking task into this host's cache. Returns false if there is nothing to
 * wait for. Else |stored| is called later, also after a failure, with the message that is being
 * handled in wait->answer. */
bool programs_store(struct node *node, struct asker asker,
                    void (*stored)(struct node *node, const struct wait *wait, int32_t status));
/* Copies |found| into the wait. Returns false without memory. */
bool programs_keep(struct wait *wait, const struct program_found *found);
/* The copy of the program |id| from |origin| has succeeded, or has failed by |cause|. */
void programs_fetched(struct node *node, uint64_t id, uint64_t origin, const char *cause);
/* A host has answered the question of core/state/lenders.h, or is gone. */
void programs_offered(struct node *node, uint64_t host, const struct wire_dm_copy_piece *offer);
void programs_lender_gone(struct node *node, uint64_t host);
/* Returns a query that lives as long as the effects of this step. */
struct program_query *programs_query(struct node *node, struct wire_bytes description);

/* TM_PROGRAM. */
task_handler program_request;
/* EVENT_PROGRAM_FOUND. */
event_handler programs_found;

#endif
