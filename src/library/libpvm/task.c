/* SPDX-License-Identifier: BSD-3-Clause */
/* Enrols the process, polls and flushes its routes, waits, and leaves. */
#include "libpvm/task.h"

#include "base/hints.h"
#include "base/mem.h"
#include "base/str.h"
#include "client/match.h"
#include "client/membership.h"
#include "client/receipt.h"
#include "client/roll.h"
#include "client/timeout.h"
#include "libpvm/busy_wait.h"
#include "libpvm/common/conn.h"
#include "libpvm/common/find.h"
#include "libpvm/common/lock.h"
#include "libpvm/control.h"
#include "libpvm/handler.h"
#include "libpvm/route.h"
#include "libpvm/trace/trace.h"
#include "libpvm/wait/budget.h"
#include "libpvm/wait/passive.h"
#include "libpvm/wait/wait.h"
#include "system/peer.h"
#include "wire/reserved.h"

#include "pvm3.h"
#include "libpvm/common/data.h"
#include "settings/settings.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { ENROL_WAIT_S = 30, REPORT_PAUSE_NS = 100 * 1000 };
#define REPORT_PATIENCE_NS INT64_C(5000000000)

static struct {
    bool cookie_used; /* a process that enrols again is a new task, without the cookie (API-3) */
    bool is_fork_watched;
    bool keeps_arrived;
    bool was_lost;
    unsigned enrolments;  /* lets a waiting thread notice that the task left and enrolled again */
    struct arena answers; /* of the last task_answer() */
} task;

bool task_is_plain;

void task_refresh(void)
{
    const struct client *client = task_client();
    if (!client)
        return;
    data_refresh(client);
    trace_refresh();
}

int task_descriptor(void)
{
    const int shown = task_conn.xport ? wait_show() : -1;
    if (shown < 0)
        return conn_descriptor();
    routes_announce_sleep();
    task_update_fd();
    return shown;
}

int task_set_name(const char *name)
{
    if (task_conn.xport)
        return PvmExists;
    char *copy = mem_strdup(name);
    if (!copy)
        return PvmNoMem;
    mem_free(pvmmytaskname);
    pvmmytaskname = copy;
    return 0;
}

/* Closes all routes and forgets the enrolment. The descriptors are closed last, because other
 * threads may sleep on them. */
static void close_connection(void)
{
    struct xport *xport = task_conn.xport;
    task_is_plain = false;
    routes_close();
    const struct wait_fds fds = wait_end();
    if (routes.client)
        client_leave(routes.client);
    control_reset();
    task_refresh();
    lock_wait_out();
    wait_fds_close(fds);
    xport_close(xport);
}

/* ---- polling and flushing ---- */

static int report_lost_daemon(void)
{
    if (task.keeps_arrived)
        return PvmSysErr;
    close_connection();
    task.was_lost = true;
    return explain(PvmSysErr, "the daemon closed the connection: the virtual machine was halted, "
                              "or this host left it; `pvm conf` shows whether it still runs");
}

bool task_was_lost(void)
{
    return task.was_lost;
}

/* |is_waiting|: the caller will sleep if it finds nothing. */
static HOT int poll_routes(bool is_waiting)
{
    if (!task_conn.xport)
        return PvmSysErr;
    int came = routes_poll(is_waiting);
    if (came < 0)
        return came == PvmSysErr ? report_lost_daemon() : came;
    if (routes.busy)
        routes_flush();
    if (client_is_lacking(routes.client) &&
        client_give_up_missing(routes.client, (uint64_t)task_now_ns()))
        came = 1;
    if (came)
        lock_wake_all();
    return came;
}

NOINLINE int task_pump(void)
{
    return poll_routes(false);
}

int task_pump_before_wait(void)
{
    return poll_routes(true);
}

int task_poll_next(int tid)
{
    if (client_has_handlers(routes.client)) /* another task may have sent one an older message */
        return client_has_staged(routes.client) ? 0 : MIN_OF(task_pump(), 0);
    const int taken = routes_fetch(tid);
    if (taken < 0)
        return MIN_OF(task_pump(), 0);
    if (taken > 0)
        lock_wake_all();
    return 0;
}

/* After an answer from the daemon, pvm_nrecv() must find every message that has arrived. |answer|
 * may be NULL. */
static void see_all_arrived(const struct message *answer)
{
    if (routes_poll_memory() > 0)
        lock_wake_all();
    if (answer && answer->type == TM_SPAWNED)
        match_see_before_children(routes.client, &answer->tm_spawned.tids);
    else
        client_see_all(routes.client);
}

void task_keep_arrived(bool is_on)
{
    task.keeps_arrived = is_on;
}

int task_take_arrived(void)
{
    int mid = 0;
    if (task_conn.xport) {
        see_all_arrived(NULL);
        client_set_horizon(routes.client, client_times(routes.client).latest); /* nobody waits */
        mid = client_receive(task_client(), -1, -1); /* in the present context */
    }
    task_refresh();
    return mid;
}

/* Writes to the daemon without blocking. Returns 0 or an error. */
static int push_to_daemon(void)
{
    if (!task_conn.xport)
        return PvmSysErr;
    const int status = routes_push();
    if (status == 0)
        return 0;
    /* Read the daemon's last frames before reporting the loss. */
    const int pumped = task_pump();
    return pumped < 0 ? pumped : report_lost_daemon();
}

static NOINLINE int flush_routes(void)
{
    const bool has_waited = routes.unsent > 0;
    int status = has_waited ? routes_drain(false) : 0;
    if (status >= 0 && routes_are_busy_afar())
        status = task_pump();
    if (status >= 0)
        status = push_to_daemon();
    while (status >= 0 && task_conn.xport && !client_out_is_empty(routes.client))
        status = task_wait(TASK_FOREVER);
    /* A task that only sends must poll too, or it would never learn of a better route. */
    if (status >= 0 && routes_want_poll(has_waited))
        status = task_pump();
    task_update_fd();
    if (status < 0)
        return status;
    return task_conn.xport ? 0 : PvmSysErr;
}

int task_flush(void)
{
    const bool is_done = client_out_is_empty(routes.client) && !(routes.busy | routes.unsent);
    return is_done && task_conn.xport ? 0 : flush_routes();
}

HOT void task_update_fd(void)
{
    while (wait_is_shown()) {
        const bool is_waiting = client_stats(routes.client).messages_queued > 0 ||
                                client_has_staged(routes.client);
        wait_show_waiting(is_waiting);
        /* The doorbell event just discarded may have announced an unread message. */
        if (is_waiting || !routes_announce_sleep() || task_pump() <= 0)
            return;
    }
}

/* ---- waiting ---- */

/* The routes stay armed as long as any thread sleeps. */
static void disarm_routes(void)
{
    if (!lock_is_polled())
        routes_disarm();
}

/* Prepares a sleep. Returns its limit in nanoseconds, as route_ops.arm does. */
static int64_t arm_routes(void)
{
    if (wait_is_shown())
        wait_show_waiting(false);
    const int64_t sleep_ns = routes_arm();
    if (sleep_ns == 0)
        disarm_routes();
    return client_is_lacking(routes.client) ? MIN_OF(sleep_ns, ROUTE_IDLE_NS) : sleep_ns;
}

/* Sleeps for all threads, without the lock. Returns 1 on input, 0 at |deadline_ns|, and -1 at the
 * earlier limit of a route. */
static int sleep_for_all(const struct wait_for *wait, int64_t deadline_ns)
{
    if (wait_sleep(wait))
        return 1;
    return deadline_ns == INT64_MAX || task_now_ns() < deadline_ns ? -1 : 0;
}

static bool is_same_enrolment(unsigned enrolment)
{
    return task_conn.xport && task.enrolments == enrolment;
}

/* Returns as task_pump(). */
static int after_sleep(int ready, uint64_t began)
{
    disarm_routes();
    if (ready < 0)
        routes_idle();
    int status = push_to_daemon();
    if (status >= 0)
        status = task_pump();
    if (ready > 0 && !lock_is_helper())
        wait_learn(began);
    return status;
}

/* The spin has seen input. Usually it is the awaited message, so try to skip the full poll. */
static int after_spin(int tid)
{
    if (!routes_take(tid)) {
        const int status = task_pump();
        return status < 0 ? status : 1;
    }
    if (routes_are_busy_afar())
        routes_flush();
    lock_wake_all();
    return 1;
}

/* Answers the daemon's TM_ASK. Returns 0 or an error. */
static int report_want(const struct want *want, int64_t deadline_ns)
{
    want_note(routes.client, want, deadline_ns);
    want_answer(routes.client);
    trace_window_send(routes.client);
    passive_answer(routes.client);
    return push_to_daemon();
}

/* Returns 1, because input may have been read meanwhile, or an error. */
static NOINLINE int give_receipts(void)
{
    want_flags.owes_receipts = false;
    receipts_answer(routes.client);
    routes_flush();
    return push_to_daemon() < 0 ? PvmSysErr : 1;
}

/* Returns 0 if a task that is not plain may wait for |want|, 1 if it has done other work instead,
 * or an error. */
static NOINLINE int check_wait(const struct want *want)
{
    if (!task_conn.xport)
        return PvmSysErr;
    if (handler_run_deferred())
        return 1;
    if (want->request == TM_BARRIER)
        return membership_check(routes.client, TID_CONTEXT_GROUPS);
    if (want->request || want->is_other)
        return 0;
    return membership_check(routes.client,
                            want->context ? want->context : client_getcontext(task_client()));
}

int task_wait_for(const struct want *want, int64_t deadline_ns)
{
    const int checked = LIKELY(task_is_plain) ? 0 : check_wait(want);
    if (checked != 0)
        return checked;
    const int handled = handler_run_next(routes.client);
    if (handled != 0)
        return handled;
    if (want_flags.owes_receipts)
        return give_receipts();
    if (want_flags.is_asked && !want->is_idle && report_want(want, deadline_ns) < 0)
        return PvmSysErr;
    const bool wants_write = !client_out_is_empty(routes.client);
    const uint64_t began = wait_now_ns();
    /* A signal handler may poll during the spin. It must not receive into this call's buffer. */
    const struct want *posted = routes.posted;
    routes.posted = NULL;
    const bool has_spun = routes_can_spin() && !wants_write && !lock_is_helper() && busy_wait(want);
    routes.posted = posted;
    if (has_spun)
        return after_spin(want_watched(want));
    const int64_t sleep_ns = arm_routes();
    if (sleep_ns == 0) {
        const int status = task_pump();
        return status < 0 ? status : 1;
    }
    want_note(routes.client, want, deadline_ns);
    const int64_t idle_ns = sleep_ns == INT64_MAX ? INT64_MAX : task_now_ns() + sleep_ns;
    const unsigned enrolment = task.enrolments;
    struct wait_for wait = {.wants_write = wants_write};
    wait_prepare(&wait);
    struct lock_wait lock;
    int status = 0;
    routes.posted = NULL; /* as above */
    if (lock_wait_begin(&lock, deadline_ns, wants_write)) {
        wait.kick = lock.kick;
        wait.deadline_ns = MIN_OF(lock.deadline_ns, idle_ns);
        const int ready = sleep_for_all(&wait, lock.deadline_ns);
        lock_wait_end(&lock);
        routes.posted = posted;
        status = is_same_enrolment(enrolment) ? after_sleep(ready, began) : PvmSysErr;
        lock_wait_done(&lock);
    }
    /* Another thread may have called pvm_exit() meanwhile, and even enrolled again. */
    if (status == 0 && !is_same_enrolment(enrolment))
        return PvmSysErr;
    if (status != 0)
        return status;
    return deadline_ns == TASK_FOREVER || task_now_ns() < deadline_ns;
}

int task_wait(int64_t deadline_ns)
{
    const int status = task_wait_for(&want_anything, deadline_ns);
    want_end();
    return status;
}

/* ---- requests ---- */

/* Runs the handlers of what came before an answer. They may ask too, so it is decoded later. */
static int run_handlers(void)
{
    if (routes_poll_memory() > 0)
        lock_wake_all();
    return handler_run_all(routes.client);
}

static int answer_until(int wait, struct message *answer, int64_t deadline_ns)
{
    const struct want want = {
        .tid = -1, .tag = -1, .request = client_request_type(routes.client, wait)};
    int status = task_flush();
    arena_reset(&task.answers);
    while (status >= 0) {
        status = client_has_handlers(routes.client) ? run_handlers() : 0;
        if (status >= 0)
            status = client_answer(routes.client, wait, &task.answers, answer);
        if (status != 0) {
            see_all_arrived(status > 0 ? answer : NULL);
            task_update_fd();
            return status < 0 ? status : 0;
        }
        status = task_wait_for(&want, deadline_ns);
        if (status == 0 && deadline_ns != TASK_FOREVER) {
            client_forget(routes.client, wait);
            return PvmSysErr;
        }
    }
    client_forget(routes.client, wait);
    return status;
}

int task_answer(int wait, struct message *answer)
{
    const int status = wait < 0 ? wait : answer_until(wait, answer, TASK_FOREVER);
    want_end();
    return status;
}

int task_done(int wait)
{
    struct message answer;
    const int status = task_answer(wait, &answer);
    if (status < 0)
        return status;
    return answer.type == TM_DONE ? answer.tm_done.status : PvmBadMsg;
}

int task_ping(uint32_t context, int64_t deadline_ns)
{
    struct message message = {.type = TM_CONTEXT, .tm_context = {.context = context}};
    struct arena arena = {0};
    const int wait = client_request(task_client(), &message);
    int status = wait < 0 ? wait : task_flush();
    while (status >= 0 && (status = client_answer(task_client(), wait, &arena, &message)) == 0 &&
           task_now_ns() < deadline_ns)
        status = task_wait(deadline_ns);
    arena_fini(&arena);
    client_forget(routes.client, wait);
    task_update_fd();
    return status > 0 ? message.tm_done.status > 0 : status;
}

int task_await_fences(void)
{
    int status = 0;
    const int64_t deadline_ns = task_now_ns() + REPORT_PATIENCE_NS;
    while (status >= 0 && (status = task_ping(CONTEXT_ASKS_FENCES, deadline_ns)) > 0 &&
           task_now_ns() < deadline_ns)
        status = task_wait(task_now_ns() + REPORT_PAUSE_NS);
    return MIN_OF(status, 0);
}

int task_before_report(void)
{
    int status = client_pass_debts(routes.client);
    if (status == 0)
        status = client_close_fences(routes.client);
    return status > 0 ? task_await_fences() : status;
}

/* ---- enrolment ---- */

/* A child of fork() is not enrolled: the connection belongs to its parent. The child closes its
 * descriptors and abandons the client's memory, which may be inconsistent. */
static void forget_in_child(void)
{
    wait_fds_close(wait_end());
    routes_forked();
    task_is_plain = false;
    pvmmytid = -1;
    pvmmyupid = -1;
}

static uint64_t read_cookie(void)
{
    const char *text = settings_text(SETTING_PVMEPID);
    return text && !task.cookie_used ? strtoull(text, NULL, 0) : 0;
}

/* Returns -1 if the system reports that another user owns the other end. */
static int check_peer(int descriptor)
{
    uint32_t pid, uid;
    return peer_credentials(descriptor, &pid, &uid) && uid != geteuid() ? -1 : 0;
}

/* |finding| is the path that was tried and the system's error. */
static int explain_absence(const char *finding)
{
    const char *given = settings_text(SETTING_PVMSOCK);
    if (given && *given)
        return explain(PvmSysErr,
                       "no virtual machine runs where PVMSOCK points (%s); unset "
                       "PVMSOCK, and start one with `pvm`",
                       finding);
    return explain(PvmSysErr,
                   "no virtual machine runs here; start one with `pvm`, or run a "
                   "program by `pvm -np 1 ./program` (%s)",
                   finding);
}

static int connect_daemon(void)
{
    struct find find;
    find_daemon(&find);
    if (find.count == 0 && find.is_absent)
        return explain_absence(find.error);
    if (find.count == 0)
        return explain(PvmSysErr, "%s; fix that, or set PVM_TMP to another directory", find.error);
    for (size_t i = 0; i < find.count; i++) {
        struct xport *xport = xport_connect(find.paths[i]);
        if (!xport) {
            const int error = errno;
            if (i + 1 < find.count)
                continue;
            str_format(find.error, sizeof(find.error), "%s: %s", find.paths[i], strerror(error));
            if (error == ENOENT || error == ECONNREFUSED)
                return explain_absence(find.error);
            return explain(PvmSysErr, "cannot connect to the daemon at %s", find.error);
        }
        if (check_peer(xport_descriptor(xport)) < 0) {
            explain(PvmSysErr, "%s: the daemon there belongs to another user", find.paths[i]);
            xport_close(xport);
            continue;
        }
        conn_open(xport);
        task.enrolments++;
        wait_begin(conn_descriptor());
        return 0;
    }
    return PvmSysErr;
}

/* A program that must be linked again says so once whatever PvmAutoErr is, since old programs
 * often ignore the result of their first call. */
static void explain_version(const char *text)
{
    static bool has_noted;
    const enum reason_code code = client_refusal(routes.client);
    if (code == REASON_LIBRARY_IS_OLDER && !has_noted) {
        has_noted = true;
        note("%s", text);
    }
    explain_as(0, code, "%s", text);
}

/* Sends TM_ENROL and waits for the answer. */
static int send_enrol(void)
{
    struct timeout timeout = {.length_ns = (int64_t)ENROL_WAIT_S * 1000000000};
    int status = client_enrol(routes.client, (uint32_t)getpid(), read_cookie(), pvmmytaskname);
    if (status == 0)
        status = push_to_daemon();
    const char *error = "";
    while (status >= 0) {
        status = client_enrolled(routes.client, &error);
        if (status != 0)
            break;
        const int64_t end_ns = timeout_deadline(&timeout, client_identity(routes.client),
                                                task_now_ns());
        status = task_wait(end_ns);
        if (status == 0 && !end_ns)
            return explain_as(PvmSysErr, REASON_DAEMON_IS_SILENT,
                              "the daemon does not answer within %d s; see with ps whether "
                              "pvmd is stopped",
                              ENROL_WAIT_S);
    }
    if (status == PvmBadVersion)
        explain_version(error);
    else if (status < 0 && *error)
        explain_as(0, client_refusal(routes.client), "the daemon refused: %s", error);
    return status;
}

/* Waits for the enrolment that another thread has begun. */
static int enrolled_by_other(void)
{
    int status = 0;
    while (status >= 0 && task_conn.xport && task_tid() == 0)
        status = task_wait(TASK_FOREVER);
    return task_tid() != 0 ? 0 : PvmSysErr;
}

/* For atexit(): sends the unacknowledged messages of direct routes through the daemon.
 * A signal handler that has interrupted a call must not touch the routes. task_leave() then only
 * shuts the socket down, and the interrupted call reports the loss. */
static void task_at_exit(void)
{
    lock_enter();
    if (task_conn.xport && task_tid() != 0 && !lock_is_nested()) {
        routes_drain(true);
        task_before_report();
        client_tell_last_cause(routes.client);
        task_flush();
    }
    lock_leave();
}

/* A virtual machine takes PVM_SEAL only at its start. A spawned task's value is not the user's. */
static void warn_of_weaker_seal(void)
{
    static bool has_warned; /* a forked child does not repeat it */
    const struct setting_value asked = setting_parse(SETTING_PVM_SEAL,
                                                     settings_text(SETTING_PVM_SEAL));
    if (has_warned || !asked.is_set || str_has_prefix(asked.word, "off") ||
        settings_text(SETTING_PVMEPID))
        return;
    struct message request = {TM_INQUIRE, .tm_inquire = {.topic = "host", .tid = task_tid()}};
    struct message answer;
    char used[16];
    if (task_answer(client_request(routes.client, &request), &answer) < 0 ||
        answer.type != TM_REPORT)
        return;
    const char *line = strstr(answer.tm_report.text, "\nseal ");
    has_warned = line && sscanf(line, " seal \"%15[^\"]", used) == 1 &&
                 !str_equal(used, "encrypt") && !str_equal(used, asked.word);
    if (has_warned)
        fprintf(stderr,
                "pvm: PVM_SEAL=%s has no effect: the virtual machine runs already with "
                "PVM_SEAL=%s, and does not encrypt its links; end it with `pvm halt`, or set "
                "PVM_VMID for a second one\n",
                asked.word, used);
}

static COLD int enrol_process(void)
{
    if (task_conn.xport)
        return enrolled_by_other();
    struct client *client = task_client();
    if (!client)
        return PvmNoMem;
    pvmmyupid = (int)getpid();
    task_calls = (struct task_calls){task_wait_for, task_flush, task_at_exit};
    routes_begin();
    control_start(client);
    if (!task.is_fork_watched)
        task.is_fork_watched = pthread_atfork(NULL, NULL, forget_in_child) == 0;
    int status = connect_daemon();
    if (status == 0)
        status = send_enrol();
    if (status < 0) {
        close_connection();
        return status == PvmBadVersion || status == PvmNoMem ? status : PvmSysErr;
    }
    task.cookie_used = true;
    task.was_lost = false;
    task_is_plain = !membership_of(client);
    trace_inherit(client);
    task_refresh();
    warn_of_weaker_seal();
    return task_conn.xport ? 0 : PvmSysErr;
}

int task_enrol(void)
{
    return task_conn.xport && task_tid() != 0 ? 0 : enrol_process();
}

int task_abandon(void)
{
    if (!task_conn.xport)
        return PvmNoMem;
    task_at_exit();
    if (task_conn.xport)
        close_connection();
    task.was_lost = true;
    return explain(PvmNoMem, "no memory to take part or to tell the others, so this task has hung "
                             "up and they learn of its loss; give it more memory (ulimit -v)");
}

void task_leave(void)
{
    if (!task_conn.xport)
        return;
    if (lock_is_nested()) {
        shutdown(conn_descriptor(), SHUT_RDWR);
        return;
    }
    routes_drain(true);
    task_before_report();
    client_tell_last_cause(routes.client);
    client_own_bodies(routes.client);
    roll_leave_all(routes.client);
    const unsigned enrolment = task.enrolments;
    struct message request = {.type = TM_EXIT};
    const int wait = client_request(routes.client, &request);
    task_conn.is_leaving = true;
    if (wait > 0)
        task_done(wait);
    if (is_same_enrolment(enrolment)) /* two threads may leave at once */
        close_connection();
}
