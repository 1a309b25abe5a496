/* SPDX-License-Identifier: BSD-3-Clause */
/* Adds and deletes message handlers (API-57). */
#include "libpvm/api/api.h"

#include "pvm3.h"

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

int pvmdisplaymhfinfo(char *where, char *words, int tid);

/* Lists the handlers for debugging. |where|, |words| and |tid| only label the output. */
int pvmdisplaymhfinfo(char *where, char *words, int tid)
{
    lock_enter();
    const struct client *client = task_client();
    const char *label = where ? where : "";
    printf("%s t%x: message handlers\n%s t%x: %s\n", label, (unsigned)tid, label, (unsigned)tid,
           words ? words : "");
    int source, tag, context, status = 0;
    for (int handler = 0; client && status >= 0; handler++) {
        status = client_handler_fields(client, handler, &source, &tag, &context);
        if (status > 0)
            printf("%s t%x: handler %d: source t%x tag %d context %d\n", label, (unsigned)tid,
                   handler, (unsigned)source, tag, context);
    }
    lock_leave();
    return 0;
}
