/* SPDX-License-Identifier: BSD-3-Clause */
/* Hands each of the library's own messages to its owner, and keeps the list of siblings. */
#include "libpvm/control.h"

#include "base/mem.h"
#include "client/receipt.h"
#include "libpvm/common/want.h"
#include "libpvm/output.h"
#include "libpvm/route.h"
#include "libpvm/trace/trace.h"
#include "libpvm/wait/passive.h"

#include "pvm3.h"
#include "libpvm/common/data.h"

/* The body is a count and the tids. A truncated message is ignored. */
static void take_siblings(struct client *client)
{
    int count, bytes;
    if (client_bufinfo(client, client_getrbuf(client), &bytes, NULL, NULL) < 0 ||
        client_unpack(client, CLIENT_INT, &count, 1, 1) < 0 || count < 1 || count > bytes / 4 ||
        pvmsibtids)
        return;
    int *tids = mem_calloc((size_t)count, sizeof(*tids));
    if (!tids || client_unpack(client, CLIENT_INT, tids, count, 1) < 0) {
        pvmnsibs = tids ? pvmnsibs : PvmNoMem;
        mem_free(tids);
        return;
    }
    pvmsibtids = tids;
    pvmnsibs = count;
}

static bool take_control_message(void *argument, int mid, int tag)
{
    struct client *client = argument;
    int source = 0, bytes = 0;
    client_bufinfo(client, mid, &bytes, NULL, &source);
    if (tag < TAG_CONTROL_FIRST || tag > TAG_CONTROL_LAST)
        return false;
    if (tag == TAG_CONTROL_OUTPUT)
        output_message(client);
    else if (tag == TAG_CONTROL_SIBLINGS)
        take_siblings(client);
    else if (tag == TAG_CONTROL_DIRECT)
        routes_take_invitation(source);
    else if (tag == TAG_CONTROL_RECEIPT)
        want_flags.owes_receipts = receipts_take(client, source, (size_t)bytes);
    else if (tag == TAG_CONTROL_TOKEN)
        routes_take_token();
    else if (tag == TAG_CONTROL_NOOP && bytes == 4)
        passive_ask(client, source);
    else if (tag == TAG_CONTROL_NOOP)
        trace_window_request(client, source);
    else if (tag >= TAG_CONTROL_SETTRACE && tag <= TAG_CONTROL_SETTRCOPT)
        trace_control(client, tag);
    return true;
}

static void host_lost(void *argument, int host)
{
    output_host_lost(host);
}

void control_start(struct client *client)
{
    client_set_lost(client, host_lost, NULL);
    client_set_hook(client, take_control_message, client);
}

void control_reset(void)
{
    /* The list of siblings is never freed, since the program may still read it or have freed it.
     * This pointer keeps it reachable; a process gets only one list. */
    static int *volatile former;
    former = pvmsibtids ? pvmsibtids : former;
    pvmsibtids = NULL;
    pvmnsibs = 0;
    output_reset();
}
