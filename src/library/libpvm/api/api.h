/* SPDX-License-Identifier: BSD-3-Clause */
/* The start and end of every public call. It takes the lock (libpvm/common/lock.h), and reports its
 * result after releasing it, because reporting may end the program.
 *
 *     lock_enter();
 *     return api_leave("pvm_send", send_message(tid, tag)); */
#ifndef LIBPVM_API_H
#define LIBPVM_API_H

#include "libpvm/trace/plain.h"

#include "libpvm/api/error.h"
#include "libpvm/common/lock.h"
#include "libpvm/private.h"
#include "libpvm/task.h"

/* Leaves the lock and reports |status|; returns it. */
static inline int api_leave(const char *call, int status)
{
    lock_leave();
    return result(call, status);
}

/* The same for a call of which parts may fail: result_of_parts(). */
static inline int api_leave_parts(const char *call, int status)
{
    lock_leave();
    return result_of_parts(call, status);
}

/* Leaves the lock and returns |value|, which is neither stored nor printed as an error. */
static inline int api_unlock(int value)
{
    lock_leave();
    return value;
}

/* Queues |request| for the daemon. Returns its wait number, or an error. */
static inline int api_request(struct message *request)
{
    return client_request(task_client(), request);
}

/* As task_answer(), but returns PvmBadMsg if the answer is not of |type|. */
int api_answer(int wait, enum message_type type, struct message *answer);
/* The same for an answer that begins like TM_DONE; it also returns the error in its status. */
int api_success(int wait, enum message_type type, struct message *answer);

/* Empties and returns the thread's arena for one kind of result (CONV-11). */
struct arena *api_memory(enum lock_result result);
/* The same for a list of PVM 3.4. */
struct list_memory *api_list(enum lock_list list);
/* Converts |hosts| for the program, in the memory of |list|. Returns NULL without memory. */
struct pvmhostinfo *api_hosts(enum lock_list list, const struct wire_host_list *hosts);

/* The body of a call that needs no daemon, and may be the first one of the program. |expression|
 * uses |client|. */
#define API_CLIENT_CALL(call, expression)                                                          \
    lock_enter();                                                                                  \
    struct client *client = task_client();                                                         \
    return api_leave(call, client ? (expression) : PvmNoMem)

#endif
