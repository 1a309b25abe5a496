/* SPDX-License-Identifier: BSD-3-Clause */
/* Calls message handlers. */
#include "libpvm/handler.h"

#include "libpvm/common/data.h"
#include "libpvm/common/lock.h"
#include "libpvm/common/state.h"
#include "libpvm/trace/trace.h"

/* Runs a handler in the context of its message, without the lock. */
static void call(client_handler_f function, int mid, int context)
{
    trace_handler(mid);
    const int previous = task_set_context(context);
    const unsigned depth = lock_drop();
    function(mid);
    lock_take(depth);
    task_set_context(previous);
}

static NOINLINE int run(struct client *client, int (*how)(struct client *, client_call_f))
{
    /* No handler may run before enrolment has set pvmmytid. */
    if (pvmmytid != task_tid())
        return 0;
    const int status = lock_is_helper() ? client_pass_unhandled(client) : how(client, call);
    if (status > 0)
        lock_wake_all(); /* other threads may wait for messages that were staged */
    return status;
}

static struct {
    void (*function)(void); /* NULL = none */
    pthread_t thread;
} deferred;

void handler_defer(pthread_t thread, void (*function)(void))
{
    deferred.thread = thread;
    deferred.function = function;
    lock_wake_all();
}

bool handler_run_deferred(void)
{
    void (*function)(void) = deferred.function;
    if (!function || !pthread_equal(deferred.thread, pthread_self()))
        return false;
    deferred.function = NULL;
    const unsigned depth = lock_drop();
    function();
    lock_take(depth);
    return true;
}

HOT int handler_run_all(struct client *client)
{
    return client && client_has_staged(client) ? run(client, client_run_handlers) : 0;
}

HOT int handler_run_next(struct client *client)
{
    return client && client_has_staged(client) ? run(client, client_handle_next) : 0;
}
