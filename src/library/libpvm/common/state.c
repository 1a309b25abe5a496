/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates the process's client, and reports in its name. */
#include "libpvm/common/state.h"

#include "base/hints.h"
#include "base/str.h"
#include "libpvm/common/data.h"
#include "libpvm/common/find.h"
#include "libpvm/common/lock.h"
#include "settings/settings.h"

#include "pvm3.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

enum { NOTE_BYTES = 1024 };

struct task_calls task_calls;
void (*task_on_suspension)(void);
void (*task_watcher)(int event);

uint32_t task_grace_ms(void)
{
    return (uint32_t)(settings_get(SETTING_PVM_GRACE).number * 1000);
}

void task_team_settings(struct wire_team_call *join)
{
    join->limit = (uint32_t)settings_get(SETTING_PVM_RECOVERIES).number;
    /* Only a recovery has a use for copies. */
    join->copies = join->limit ? (uint32_t)settings_get(SETTING_PVM_COPIES).number : 1;
}

/* A spawned task starts in its parent's context (API-60). PVMTASKDEBUG applies to any task. */
static void environment_inherit(void)
{
    const char *context = settings_text(SETTING_PVMCTX);
    const struct setting_value mask = settings_get(SETTING_PVMTASKDEBUG);
    if (context)
        pvmmyctx = (int)strtol(context, NULL, 16);
    if (mask.is_set)
        client_setopt(routes.client, PvmDebugMask, (int)(int64_t)mask.number, NULL);
}

static void show_waiting(const char *text)
{
    note("%s", text);
}

static COLD bool create_client(void)
{
    const struct client_config config = {.signature = client_signature_native(),
                                         .show_waiting = show_waiting,
                                         .skips_fences = !settings_is_on(SETTING_PVM_HOST_ORDER)};
    routes.client = client_create(&config);
    if (!routes.client)
        return false;
    find_forget_submitter();
    environment_inherit();
    lock_set_client(routes.client);
    return true;
}

HOT struct client *task_client(void)
{
    if (!routes.client && !create_client())
        return NULL;
    if (lock_is_main()) /* programs assign to pvmmyctx; other threads have their own context */
        client_setcontext(routes.client, pvmmyctx);
    return routes.client;
}

int task_tid(void)
{
    return routes.client ? client_identity(routes.client)->tid : 0;
}

int task_set_context(int context)
{
    struct client *client = task_client();
    if (client && !lock_is_main())
        return client_setcontext(client, context);
    const int previous = pvmmyctx;
    pvmmyctx = context;
    return previous;
}

int internal_send(const int *tids, int count, int tag, internal_pack_f pack, void *argument)
{
    struct client *client = task_client();
    const int mid = client_mkbuf(client, PvmDataDefault);
    if (mid < 0)
        return mid;
    const int send_mid = client_setsbuf(client, mid);
    const int context = client_setcontext(client, TID_CONTEXT_CONTROL);
    int reserved = 0;
    client_getopt(client, PvmResvTids, &reserved);
    client_setopt(client, PvmResvTids, 1, NULL);
    int status = pack(client, argument);
    if (status == 0)
        status = count == 1 ? client_send(client, tids[0], tag)
                            : client_mcast(client, tids, count, tag);
    client_setopt(client, PvmResvTids, reserved, NULL);
    client_setcontext(client, context);
    client_freebuf(client, mid);
    client_setsbuf(client, send_mid);
    return status;
}

/* ---- reasons and warnings ---- */

const char *task_label(char text[TASK_LABEL_BYTES])
{
    lock_enter();
    const int tid = task_tid();
    lock_leave();
    if (tid > 0)
        str_format(text, TASK_LABEL_BYTES, "[t%x]", (unsigned)tid);
    else
        str_format(text, TASK_LABEL_BYTES, "[pid%d]", pvmmyupid);
    return text;
}

static void explain_args(int code, enum reason_code reason, const char *format, va_list args)
{
    lock_enter();
    struct client *client = task_client();
    if (client)
        reason_give_args(client, code, reason, format, args);
    lock_leave();
}

int explain(int code, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    explain_args(code, REASON_OTHER, format, args);
    va_end(args);
    return code;
}

int explain_as(int code, enum reason_code reason, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    explain_args(code, reason, format, args);
    va_end(args);
    return code;
}

void note(const char *format, ...)
{
    char text[NOTE_BYTES], where[TASK_LABEL_BYTES];
    va_list args;
    va_start(args, format);
    str_format_args(text, sizeof(text), format, args);
    va_end(args);
    fprintf(stderr, "libpvm %s %s\n", task_label(where), text);
}
