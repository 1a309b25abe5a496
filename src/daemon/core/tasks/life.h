/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates and ends tasks, closes their connections, and carries each change of state
 * (core/state/task.h) to the rest of the node. When a task ends, its unfinished messages are
 * aborted first, then its watchers are notified (promise 1), and only later does its tid retire
 * (core/tasks/retire.h). */
#ifndef CORE_TASKS_LIFE_H
#define CORE_TASKS_LIFE_H

#include "core/state/state.h"

/* True if a task or an ended sender has |tid|, or it is retiring. */
bool life_tid_in_use(const struct node *node, uint32_t tid);
/* Creates task |tid|; 0 = the next free tid. Fails as task_create() does. */
struct task *life_begin(struct node *node, uint32_t tid, enum task_state state, const char *name,
                        int32_t *status);
/* Applies |event| to |task|. If that ends the task, it is freed. */
void life_advance(struct node *node, struct task *task, enum task_event event);
/* Discards a task whose process could not be started. */
void life_discard(struct node *node, struct task *task);
/* Asks the log to give |vacancy| to the new |task|. |finish| gets a command whose order is its
 * tid. */
void life_propose_seat(struct node *node, struct task *task, const struct wire_vacancy *vacancy,
                       command_finish_f finish);
/* Retires the oldest ended senders beyond one batch, unless their messages are under way. */
void ended_senders_trim(struct node *node);
/* A record for each task that has ended while its messages are still under way. */
void life_report_leaving(const struct node *node, struct strbuf *report);
void life_fini(struct node *node);
/* Logs |why|, closes the connection and frees |conn|. This may end and free its task. */
void conn_close(struct node *node, struct conn *conn, const char *why);
/* The same where nothing went wrong: only a detailed log has |why|. */
void conn_dismiss(struct node *node, struct conn *conn, const char *why);
/* EVENT_CONN_CLOSED. */
event_handler conn_closed;
/* TIMER_LINGER: closes the idle connection of a task whose process has ended. */
timer_handler life_linger_timer;

#endif
