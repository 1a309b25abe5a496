/* SPDX-License-Identifier: BSD-3-Clause */
/* This process as a task: it joins the client layer (client/client.h) to the routes (route.h) and
 * does the waiting (wait.h). The public functions call it with the lock held (lock.h).
 *
 * A call that needs the daemon begins with task_enrol(). Every wait, even for output, reads and
 * queues input (CONV-9), lets other threads in and may run message handlers. Errors are PVM codes.
 * PvmSysErr means that the daemon is gone and the task has lost its tid. */
#ifndef LIBPVM_TASK_H
#define LIBPVM_TASK_H

#include "libpvm/common/clock.h"
#include "libpvm/common/state.h"

/* The task is enrolled, and in no team (libpvm/guard.h). */
extern __attribute__((visibility("hidden"))) bool task_is_plain;

/* Connects and enrols unless already enrolled; may block. Returns 0 or an error with a reason. */
int task_enrol(void);
/* Polls all routes without blocking. Returns 1 if there was input, 0, or an error. */
int task_pump(void);
/* The same, but skips system calls that the caller's next wait makes anyway. */
int task_pump_before_wait(void);
/* The fast path of a receive: fetches the next message of |tid| (-1 = each peer) from shared
 * memory. Returns 0 or an error. A caller that then finds no match calls task_pump(). */
int task_poll_next(int tid);
/* Blocks until all output has left. Returns 0 or an error. */
int task_flush(void);
/* Waits for input until |deadline_ns| of task_now_ns(). Returns 1 if the caller should check its
 * condition again, 0 at the deadline, or an error. */
int task_wait(int64_t deadline_ns);
/* The same; |want| guides the spin and is reported to the console's `why`. A wait for a message or
 * at a barrier fails with PvmRevoked if the task's team is broken. */
int task_wait_for(const struct want *want, int64_t deadline_ns);
/* Updates the descriptor of pvm_getfds(). Ends every call that changes the queue. */
void task_update_fd(void);
/* Waits for the answer to the request |wait|; a negative |wait| is returned as it is. The answer is
 * valid until the next task_answer(). Returns 0 or an error. */
int task_answer(int wait, struct message *answer);
/* Waits for a TM_DONE and returns its status. */
int task_done(int wait);
/* Makes a request without effect, whose answer shows that the daemon has read all that came before
 * it on the socket. Unlike task_answer() it does not change what the next poll can find.
 * Returns 1 if the answer is positive, else 0 or an error. */
int task_ping(uint32_t context, int64_t deadline_ns);
/* Precedes a report (client/fence.h). It waits for daemons only, and at most five seconds. Returns
 * 0 or an error. */
int task_before_report(void);
/* Only that wait, for the fences that are sent already. */
int task_await_fences(void);
/* Leaves the virtual machine, with TM_EXIT if the daemon still answers. */
void task_leave(void);
/* As pvmi_group_abandon(). */
int task_abandon(void);
/* Copies identity and options to the variables of common/data.h, and updates the tracing. */
void task_refresh(void);
/* As pvmi_keep_arrived() and pvmi_take_arrived(). */
void task_keep_arrived(bool is_on);
int task_take_arrived(void);
/* True if the task has lost its daemon and has not enrolled since. */
bool task_was_lost(void);
/* fds[0] of pvm_getfds(). It is readable while messages are queued. */
int task_descriptor(void);
/* Sets the name that `ps` shows. Returns 0, PvmNoMem, or PvmExists if already enrolled. */
int task_set_name(const char *name);

#endif
