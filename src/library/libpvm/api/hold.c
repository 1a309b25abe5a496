/* SPDX-License-Identifier: BSD-3-Clause */
/* Holds a temporary virtual machine. */
#include "base/each.h"
#include "base/str.h"
#include "libpvm/api/api.h"
#include "wire/holders.h"

#include "pvm3.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>

enum { PAUSE_MS = 10 };

/* ---- mailboxes; these leave the program's buffers alone ---- */

static int put(const char *name, int flags)
{
    return task_done(client_insert(task_client(), name, -1, flags, 0));
}

/* 0 or an error. */
static int drop(const char *name, int index)
{
    const int status = task_done(client_delinfo(task_client(), name, index, 0));
    return MIN_OF(status, 0);
}

/* Counts the entries of the classes that begin with |prefix|, or returns an error. */
static int count_entries(const char *prefix)
{
    struct message answer;
    int count = api_success(client_listinfo(task_client(), prefix), TM_INFOLIST, &answer);
    if (count < 0)
        return count;
    ARRAY_EACH(class, answer.tm_infolist.classes.items, answer.tm_infolist.classes.count) {
        if (str_has_prefix(class->name, prefix))
            count += (int)class->places.count;
    }
    return count;
}

static const char *own_class(void)
{
    return client_identity(task_client())->parent == PvmNoParent ? HOLDERS_USERS : HOLDERS_SPAWNED;
}

static void pause_briefly(void)
{
    lock_leave();
    poll(NULL, 0, PAUSE_MS);
    lock_enter();
}

/* ---- starting and holding ---- */

int pvmi_start_temporary(int argc, char **argv)
{
    if (setenv(HOLDERS_VARIABLE, "1", 1) < 0)
        return PvmNoMem;
    const int status = pvm_start_pvmd(argc, argv, 1);
    unsetenv(HOLDERS_VARIABLE);
    if (status < 0)
        return status;
    /* Of two daemons that start at once, the later names the other. */
    return pvmi_has_reason(REASON_DAEMON_WAS_FASTER) ? PvmDupHost : 0;
}

static int hold(void)
{
    int status = task_enrol();
    const int index = status < 0 ? status : put(own_class(), PvmMboxMultiInstance);
    if (index < 0)
        return index;
    while ((status = count_entries(HOLDERS_CLOSING)) > 0)
        pause_briefly();
    return status < 0 ? status : index;
}

int pvmi_hold(void)
{
    lock_enter();
    return api_leave("pvmi_hold", hold());
}

/* ---- releasing ---- */

enum outcome { STAYS, HAS_HALTED };

static int await_halt(void)
{
    return task_done(api_request(&(struct message){.type = TM_AWAIT_HALT}));
}

static int release(int index)
{
    if (!task_client() || !client_identity(task_client())->tid)
        return PvmSysErr; /* the hold has ended with the task */
    const int marks = count_entries(HOLDERS_TEMPORARY);
    if (marks <= 0)
        return marks < 0 ? marks : drop(own_class(), index);
    /* The halt may begin right after the drop. The daemon keeps our connection until its very end
     * only if we have asked before. That is answered at once, since we still hold. */
    if (await_halt() == PvmSysErr)
        return PvmSysErr;
    int status = drop(own_class(), index);
    if (status >= 0)
        status = await_halt();
    if (status < 0)
        return status == PvmSysErr ? HAS_HALTED : status;
    return STAYS;
}

int pvmi_release(int hold)
{
    lock_enter();
    return api_leave("pvmi_release", release(hold));
}
