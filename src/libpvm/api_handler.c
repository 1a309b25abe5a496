/* SPDX-License-Identifier: BSD-3-Clause */
/* Adds, deletes and calls message handlers (API-57). */
#include "libpvm/api.h"
#include "libpvm/handler.h"
#include "libpvm/trace.h"

#include "pvm3.h"
#include "pvmtev.h"
#include "libpvm/data.h"

#include <stdio.h>

/* As in PVM 3.4, both calls enrol, and work even if that fails. */
int pvm_addmhf(int source, int tag, int context, int (*handler)(int mid))
{
    lock_enter();
    task_enrol();
    struct client *client = task_client();
    return api_leave("pvm_addmhf",
                     client ? client_add_handler(client, source, tag, context, handler) : PvmNoMem);
}

int pvm_delmhf(int handler)
{
    lock_enter();
    task_enrol();
    struct client *client = task_client();
    return api_leave("pvm_delmhf", client ? client_delete_handler(client, handler) : PvmNoMem);
}

/* Runs a handler in the context of its message, without the lock. */
static void call(client_handler_f function, int mid, int context)
{
    trace_handler(mid);
    const int previous = pvm_setcontext(context);
    const unsigned depth = lock_drop();
    function(mid);
    lock_take(depth);
    pvm_setcontext(previous);
}

HOT int handler_safe_point(struct client *client)
{
    /* No handler may run before enrolment has set pvmmytid. */
    if (!client || !client_has_handlers(client) || pvmmytid != task_tid())
        return 0;
    const int status = client_run_handlers(client, call);
    if (status > 0)
        lock_wake_all(); /* other threads may wait for messages that were staged */
    return MIN_OF(status, 0);
}

int handler_poll(int status)
{
    struct client *client = status < 0 ? NULL : task_client();
    if (client && client_has_handlers(client))
        task_pump(); /* the next call reports a lost connection */
    return status;
}

void handler_clear(void)
{
    struct client *client = task_client();
    if (client)
        client_clear_handlers(client);
}

int pvmdisplaymhfinfo(char *where, char *words, int tid);

/* Lists the handlers for debugging. |where|, |words| and |tid| only label the output. */
int pvmdisplaymhfinfo(char *where, char *words, int tid)
{
    lock_enter();
    const struct client *client = task_client();
    printf("%s t%x: message handlers\n%s t%x: %s\n", where ? where : "", (unsigned)tid,
           where ? where : "", (unsigned)tid, words ? words : "");
    int source, tag, context, status = 0;
    for (int handler = 0; client && status >= 0; handler++) {
        status = client_handler_fields(client, handler, &source, &tag, &context);
        if (status > 0)
            printf("%s t%x: handler %d: source t%x tag %d context %d\n", where ? where : "",
                   (unsigned)tid, handler, (unsigned)source, tag, context);
    }
    lock_leave();
    return 0;
}
