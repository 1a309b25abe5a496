/* SPDX-License-Identifier: BSD-3-Clause */
/* Lines for the user's terminal, about a spawn that has seemed to succeed, such as one whose
 * program then misses a library.
 *
 * The task's daemon sends the line to the spawner's daemon (DM_NOTE), which gives it to the spawner
 * (TM_NOTE). The spawner's library prints it on standard error. A spawner whose own output goes to
 * the log has no terminal, so the line then travels on to that task's spawner, and so on. A task
 * gets each line once, or a spawn of a thousand tasks would print a thousand. */
#ifndef CORE_TASKS_TERMINAL_H
#define CORE_TASKS_TERMINAL_H

#include "core/state/state.h"

/* Logs the line, and sends it to the task |tid| with the name of this host before it. */
void terminal_tell(struct node *node, uint32_t tid, const char *format, ...) PRINTF_LIKE(3, 4);
/* Tells the spawner of |child|, which has ended, if its program could not start. */
void terminal_tell_end(struct node *node, const struct child *child, int32_t wait_status);
/* DM_NOTE. */
peer_handler note_message;

#endif
