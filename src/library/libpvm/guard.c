/* SPDX-License-Identifier: BSD-3-Clause */
/* The calls of a task that is not enrolled yet, is a member of a team, or is unsettled. */
#include "libpvm/guard.h"

#include "client/membership.h"
#include "libpvm/order.h"
#include "libpvm/route.h"

#include "pvm3.h"

/* Enrols, and lets a member hear of a break and follow a recovery. Returns 0 or an error. */
static int enrol_and_follow_team(void)
{
    int status = task_enrol();
    if (status == 0 && !task_is_plain && routes_daemon_has_news())
        status = task_pump();
    if (status < 0 || !membership_of(routes.client))
        return MIN_OF(status, 0);
    const struct client *client = task_client();
    task_set_context(membership_follow(client, client_getcontext(client)));
    return 0;
}

NOINLINE int guard_call(int context, bool talks)
{
    const int status = enrol_and_follow_team();
    if (status < 0 || !membership_of(routes.client))
        return status;
    struct client *client = task_client();
    struct membership *membership = membership_of(client);
    context = context ? context : client_getcontext(client);
    membership->has_talked |= talks &&
                              (context == TID_CONTEXT_GROUPS || context == membership->context);
    return membership_check(client, context);
}

/* True if guard_call() would find nothing to do. */
static bool is_running_member(void)
{
    const struct client *client = task_tid() ? task_client() : NULL;
    return client && membership_runs_in(client, client_getcontext(client)) &&
           !routes_daemon_has_news();
}

static int admit_message(int context, const int *tids, int count)
{
    const int status = is_running_member() ? 0 : guard_call(context, false);
    if (status < 0 || !client_has_order_to_keep(routes.client))
        return status;
    return order_before_send(tids, count);
}

NOINLINE FLATTEN int guard_message(int tid)
{
    const int status = admit_message(0, &tid, 1);
    if (routes.client && membership_of(routes.client)) /* a refusal counts nothing */
        membership_send(task_client(), status == 0 ? tid : 0);
    return status;
}

NOINLINE int guard_part(int tid)
{
    return admit_message(TID_CONTEXT_GROUPS, &tid, 1);
}

int guard_multicast(const int *tids, int count)
{
    count = tids ? count : 0;
    const int status = admit_message(0, tids, count);
    if (routes.client && membership_of(routes.client))
        membership_multicast(task_client(), tids, status == 0 ? count : 0);
    return status;
}

int guard_unsent(int status)
{
    if (routes.client && membership_of(routes.client))
        membership_unsend(routes.client);
    return status;
}

int guard_ended(const struct want *want, int status)
{
    const int context = want->context ? want->context : client_getcontext(task_client());
    int waited = 0;
    while (waited >= 0 && membership_covers(routes.client, context) &&
           (waited = membership_check(routes.client, context)) == 0 &&
           membership_awaits_word(routes.client, want->tid))
        waited = task_wait_for(want, TASK_FOREVER);
    return waited < 0 ? waited : status;
}

int guard_group_error(int status)
{
    const bool may_be_revoked = status != PvmSysErr && task_tid();
    const int revoked = may_be_revoked ? membership_check(routes.client, TID_CONTEXT_GROUPS) : 0;
    return revoked < 0 ? revoked : status;
}

int guard_leave(void)
{
    struct client *client = task_tid() ? task_client() : NULL;
    const struct membership *membership = client ? membership_of(client) : NULL;
    if (!membership)
        return 0;
    if (membership->context &&
        membership_follow(client, client_getcontext(client)) == membership->context)
        task_set_context(membership->first_context);
    task_is_plain = true;
    return membership_leave(client);
}
