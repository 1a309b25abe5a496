/* SPDX-License-Identifier: BSD-3-Clause */
/* Lets an interrupt at the prompt cancel a spawn that waits for compute nodes. No signal ends a
 * call of the library, so a second thread tells the daemon, and the spawn returns with an error. */
#ifndef CONSOLE_TASKS_UNQUEUE_H
#define CONSOLE_TASKS_UNQUEUE_H

/* Call these around pvm_spawn(). The usual handler of SIGINT runs as well. */
void unqueue_begin(int tid);
void unqueue_end(void);

#endif
