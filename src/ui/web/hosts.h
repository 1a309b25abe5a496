/* SPDX-License-Identifier: BSD-3-Clause */
/* Polls the hosts while a page looks. Each has its own thread, because an inquiry blocks as long
 * as its host is silent. The thread that receives messages calls these, without the lock. */
#ifndef WEB_HOSTS_H
#define WEB_HOSTS_H

/* Adds the hosts that were lost earlier to the history. Call it before any thread starts. */
void hosts_recall_lost(void);
/* Starts polling the hosts that are new. */
void hosts_discover(void);
/* Moves a removed host and its tasks to the history. */
/* Ends the hosts and tasks of an earlier machine, whose threads have ended. It needs the lock. */
void hosts_end_all(void);
void hosts_remove(int tid);

#endif
