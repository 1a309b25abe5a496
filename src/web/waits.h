/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds tasks that wait for each other, and barriers that do not fill, while a page looks.
 *
 * A question wakes its task, so at most 20 are asked each second. Those go first for which another
 * task waits. Then the longest and the shortest waits take turns, so that thousands of idle tasks
 * do not hide a new deadlock. */
#ifndef WEB_WAITS_H
#define WEB_WAITS_H

/* Starts the threads that keep model.cycles and model.barriers up to date. */
void waits_start(void);

#endif
