/* SPDX-License-Identifier: BSD-3-Clause */
/* Settles with the daemon before a send, and raises the horizon for a receive. */
#include "libpvm/order.h"

#include "libpvm/common/lock.h"
#include "libpvm/handler.h"
#include "libpvm/route.h"
#include "libpvm/task.h"
#include "wire/reserved.h"

#include "pvm3.h"

enum { PATIENCE_NS = 1000 * 1000 * 1000, PAUSE_NS = 1000 * 1000 };

/* ---- sending ---- */

static int ping_daemon(int64_t deadline_ns)
{
    return task_ping(TID_CONTEXT_CONTROL, deadline_ns);
}

/* Waits until the daemon has read the messages that this task has sent through it. A request may
 * pass those in the pair, if they are many or the daemon is full. */
static int settle_with_daemon(void)
{
    const uint64_t count = client_relayed_count(routes.client);
    const bool took_pair = client_relayed_by_pair(routes.client);
    int status = took_pair && routes_daemon_has_taken_all() ? 0 : ping_daemon(TASK_FOREVER);
    while (status >= 0 && !routes_daemon_has_taken_all()) {
        status = task_wait(task_now_ns() + PAUSE_NS);
        if (status >= 0)
            status = ping_daemon(TASK_FOREVER);
    }
    if (status >= 0)
        client_settle(routes.client, count);
    return status;
}

/* A handler or another thread may send during the wait. */
NOINLINE int order_before_send(const int *tids, int count)
{
    int status = 0;
    for (int i = 0; i < count && status == 0; i++)
        if (((tids[i] ^ task_tid()) & (int)TID_HOST) == 0)
            status = client_pass_debts(routes.client);
    while (status == 0 && client_is_unsettled(routes.client) &&
           client_would_overtake(routes.client, tids, count))
        status = settle_with_daemon();
    return status == 0 ? client_tell_cause(routes.client, tids, count) : status;
}

/* Programs send, meet and then poll once, so the daemon must also have written the messages. It may
 * write its first answer before them. */
NOINLINE int order_before_barrier(const char *group)
{
    int status = task_before_report();
    const int pings = client_take_relayed(routes.client) ? 2 : 0;
    for (int i = 0; i < pings && status == 0; i++)
        status = ping_daemon(TASK_FOREVER);
    if (status == 0 && client_is_unsettled(routes.client) && routes_barrier(group))
        status = settle_with_daemon();
    return status;
}

/* ---- receiving ---- */

/* Delivers what the routes have up to the latest message so far, and raises the horizon. Returns 1
 * if that has reached |time|, 0 if not, or an error. */
static int sweep_routes(uint64_t time)
{
    uint64_t horizon = MAX_OF(client_times(routes.client).latest, time);
    int status = routes_look_until(horizon) ? task_pump() : 0;
    if (status >= 0)
        status = routes_sweep(&horizon);
    if (status < 0)
        return status;
    if (status > 0)
        lock_wake_all();
    /* An older message may be staged behind that of a handler. */
    while (client_has_older_staged(routes.client) && handler_run_next(routes.client) > 0)
        continue;
    horizon = MAX_OF(horizon, client_times(routes.client).horizon);
    client_set_horizon(routes.client, horizon);
    return horizon >= time ? 1 : 0;
}

/* True once for each announcement that input has not met. The daemon may keep a fence until it has
 * something else to say. */
static bool must_ask_daemon(void)
{
    static uint64_t asked_time;
    const uint64_t time = routes_daemon_owes();
    const bool is_new = time != 0 && time != asked_time;
    asked_time = time;
    return is_new;
}

/* Returns as order_catch_up(). Later calls for the same message do not wait again. */
static NOINLINE int await_announced(uint64_t time)
{
    static uint64_t given_up_time;
    const int64_t deadline_ns = time == given_up_time ? 0 : task_now_ns() + PATIENCE_NS;
    int status;
    do {
        status = task_pump();
        if (status >= 0 && must_ask_daemon())
            status = ping_daemon(deadline_ns);
        else if (status == 0 && deadline_ns)
            status = task_wait(deadline_ns);
        if (status >= 0)
            status = sweep_routes(time);
    } while (status == 0 && task_now_ns() < deadline_ns);
    if (status == 0)
        given_up_time = time;
    return status;
}

static int catch_up_to(uint64_t time)
{
    /* A receive in a handler must not skip the messages that the matcher has refused for ours. */
    const uint64_t refused = client_skip_refused(routes.client, 0);
    int status = sweep_routes(time);
    if (status == 0)
        status = await_announced(time);
    if (status > 0)
        client_skip_refused(task_client(), refused);
    return status;
}

NOINLINE int order_catch_up(void)
{
    return catch_up_to(client_times(routes.client).early);
}

int order_catch_up_with_seen(void)
{
    const struct client_times times = client_times(routes.client);
    return times.seen > times.horizon ? catch_up_to(times.seen) : 0;
}

int order_before_giving_up(int tid, int tag)
{
    const int status = order_catch_up_with_seen();
    if (status != 0 || !client_lacks_older(task_client(), tid, tag))
        return status;
    return task_wait(TASK_FOREVER);
}
