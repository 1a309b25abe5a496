/* SPDX-License-Identifier: BSD-3-Clause */
/* Sending and receiving (API-47 to API-55), and the current context (API-59). */
#include "libpvm/api/api_msg.h"

#include "client/match.h"
#include "client/parts.h"
#include "client/roll.h"
#include "client/timeout.h"
#include "libpvm/api/api.h"
#include "libpvm/approach.h"
#include "libpvm/fast_path.h"
#include "libpvm/guard.h"
#include "libpvm/handler.h"
#include "libpvm/order.h"
#include "libpvm/route.h"
#include "libpvm/trace/trace.h"
#include "wire/reserved.h"

#include "pvm3.h"
#include "libpvm/common/data.h"
#include "settings/settings.h"

/* Ends a send, which does not poll unless there are handlers. Returns |status|. */
static int poll_for_handlers(int status)
{
    struct client *client = status < 0 ? NULL : task_client();
    /* The next call reports a lost connection. */
    if (client && client_has_handlers(client) && task_pump() >= 0)
        handler_run_all(client);
    return status;
}

static int end_send(int status)
{
    return status < 0 ? guard_unsent(status) : poll_for_handlers(task_flush());
}

static int send_message(int tid, int tag)
{
    if (approach_applies(tid))
        approach_with_buffer(&(int){tid}, 1);
    int status = guard_send(tid);
    if (status == 0)
        status = tid == PVM_TRACE_TID && tag == PVM_TRACE_CODE
                     ? trace_user()
                     : client_send(task_client(), tid, tag);
    return end_send(status);
}

FLATTEN int pvm_send(int tid, int tag)
{
    lock_enter();
    return api_leave("pvm_send", send_message(tid, tag));
}

static int send_multicast(int *tids, int count, int tag)
{
    approach_with_buffer(tids, count);
    int status = guard_is_open() ? 0 : guard_multicast(tids, count);
    if (status == 0)
        status = client_mcast(task_client(), tids, count, tag);
    return end_send(status);
}

int pvm_mcast(int *tids, int count, int tag)
{
    lock_enter();
    return api_leave("pvm_mcast", send_multicast(tids, count, tag));
}

static int send_items(int tid, int tag, void *items, int count, int type)
{
    if (approach_applies(tid))
        approach_with_items(tid, count, type);
    int status = guard_send(tid);
    if (status == 0)
        status = client_psend(task_client(), tid, tag, items, count, type);
    return end_send(status);
}

/* As in PVM 3.4, the |inner| call reports an error first, unless the error is an invalid type. That
 * report uses up the reason, so it is left out where nothing would be printed. */
static int report_twice(const char *call, const char *inner, int type, int status)
{
    if (status < 0 && pvmautoerr != 0 && type >= PVM_BYTE && type <= PVM_ULONG)
        result(inner, status);
    return result(call, status);
}

/* A negative length is reported as an error of packing, and an empty message is sent (API-49). */
static int psend_length_bad(void)
{
    lock_enter();
    const int status = task_enrol();
    lock_leave();
    if (status == 0)
        result("pvm_pkbyte", PvmBadParam);
    return 0;
}

FLATTEN int pvm_psend(int tid, int tag, void *items, int count, int type)
{
    if (count < 0 && type >= PVM_BYTE && type <= PVM_ULONG)
        count = psend_length_bad();
    lock_enter();
    const int status = send_items(tid, tag, items, count, type);
    lock_leave();
    return status < 0 ? report_twice("pvm_psend", "pvm_send", type, status) : status;
}

int pvmi_psend_marked(int tid, int tag, void *bytes, int length, int wait_id)
{
    lock_enter();
    if (approach_applies(tid))
        approach_with_bytes(tid, (size_t)length);
    int status = guard_send(tid);
    if (status == 0)
        status =
            client_psend_marked(task_client(), tid, tag, bytes, (size_t)length, (uint32_t)wait_id);
    return api_leave("pvm_psend", end_send(status));
}

void pvmi_skip_fences(int is_on)
{
    lock_enter();
    struct client *client = task_client();
    if (client)
        client_skip_fences(client, is_on);
    lock_leave();
}

void pvmi_route_only_bulk(void)
{
    lock_enter();
    struct client *client = task_client();
    if (client) {
        client_setopt(client, PvmRoute, PvmAllowDirect, NULL);
        client_route_only_bulk(client);
    }
    lock_leave();
}

/* ---- receiving ---- */

static client_matcher_f program_matcher; /* NULL = the default */

/* One call that waits for a message. */
struct receive {
    /* Looks in the queue. Returns a positive number if it has received, 0, or an error. */
    int (*search)(struct client *client, const struct receive *call);
    struct want want; /* with a context it is the library's own, and the matcher has no say */
    int64_t timeout_ns;
    struct part_id *part;
    int count, type; /* from here on the arguments of pvm_precv() */
    int *source, *tag, *length;
};

/* As client_end(), but a sender's end does not count while its message is held back. */
static int end_of_sender(struct client *client, const struct want *want, bool is_timed)
{
    if (client_has_handlers(client) && !want->context &&
        match_is_held(client, want->tid, want->tag))
        return 0;
    return client_end(client, want->tid, is_timed);
}

/* Waits for a message. Fails instead of blocking for ever if the sender has ended. */
static int wait_for_message(struct client *client, const struct want *want, int64_t end_ns)
{
    int status = end_of_sender(client, want, false);
    if (status < 0) {
        roll_tell(client, want->tid);
        return guard_ended(want, status);
    }
    status = client_watch(client, want->tid);
    return status < 0 ? status : task_wait_for(want, end_ns);
}

/* Waits while the program has a matcher. Tid and tag are only its arguments then, so the wait is
 * for any message, and the search that follows offers only the new ones. As task_wait_for(). */
static int wait_for_new(struct client *client, int64_t end_ns)
{
    static const struct want any = {.tid = -1, .tag = -1};
    const uint64_t arrivals = client_arrivals(client), refused = client_refused(client);
    int status = task_pump();
    if (status == 0 && end_ns != 0 && client_arrivals(client) == arrivals)
        status = task_wait_for(&any, end_ns);
    if (status >= 0)
        client_skip_refused(client, refused);
    return status;
}

/* Returns 0 if the time is over. */
static int64_t deadline_of(struct timeout *timeout, const struct client *client)
{
    if (timeout->length_ns == 0 || timeout->length_ns == TASK_FOREVER)
        return timeout->length_ns;
    return timeout_deadline(timeout, client_identity(client), task_now_ns());
}

/* Repeats a search that has returned CLIENT_EARLY. */
static NOINLINE int search_in_order(const struct receive *call)
{
    int found = CLIENT_EARLY;
    while (found == CLIENT_EARLY && (found = order_catch_up()) > 0)
        found = call->search(task_client(), call);
    return found;
}

/* After each failed search it lets one handler run, or more messages into the queue. */
static int search_delivered(struct client *client, const struct receive *call)
{
    for (;;) {
        int found = call->search(client, call);
        if (found == CLIENT_EARLY)
            found = search_in_order(call);
        if (found != 0 || !client_has_staged(client))
            return found;
        const uint64_t refused = client_refused(client);
        const int status = handler_run_next(client);
        if (status <= 0)
            return status;
        if (!call->want.context)
            client_skip_refused(client, refused);
    }
}

/* Looks in shared memory, then polls all routes, then waits. Returns as the search. */
static int search_and_wait(const struct receive *call)
{
    const struct want *want = &call->want;
    struct timeout timeout = {.length_ns = call->timeout_ns};
    const bool is_endless = call->timeout_ns == TASK_FOREVER;
    int status = guard_enter(want->context, call->timeout_ns != 0);
    if (status == 0)
        status = task_poll_next(want->tid);
    for (bool is_pumped = false; status >= 0; is_pumped = true) {
        struct client *client = task_client();
        const int found = client ? search_delivered(client, call) : PvmNoMem;
        if (found != 0)
            return found;
        const int64_t end_ns = is_pumped ? deadline_of(&timeout, client) : 0;
        if (is_pumped && end_ns == 0) {
            status = want->is_slice ? 0 : order_before_giving_up(want->tid, want->tag);
            if (status == 0)
                return 0;
            continue;
        }
        if (program_matcher && !want->context)
            status = wait_for_new(client, end_ns);
        else if (!is_pumped)
            status = is_endless ? task_pump_before_wait() : task_pump();
        else if (is_endless || (want->is_slice && tid_is_task(want->tid)))
            status = wait_for_message(client, want, end_ns);
        else if ((status = end_of_sender(client, want, true)) == 0)
            status = task_wait_for(want, end_ns);
    }
    /* A message that is already in the program's buffer counts, even if the wait failed. */
    const int landed = want->memory && task_tid() ? call->search(task_client(), call) : 0;
    return landed > 0 ? landed : status;
}

/* The general path of every receive that may wait. It follows the fast path. */
static NOINLINE int receive_by(const struct receive *call)
{
    const bool is_timed = call->timeout_ns != TASK_FOREVER && !call->want.is_slice;
    if (is_timed && task_client())
        client_begin_poll(routes.client, call->want.tid, call->want.tag);
    const int status = search_and_wait(call);
    if (is_timed && routes.client)
        client_end_poll(routes.client, status, false);
    want_end();
    task_update_fd();
    return status;
}

/* The same, but a long body may arrive in the memory of the call. */
static int receive_posted(const struct receive *call)
{
    routes_post(LOCK_ALONE ? &call->want : NULL);
    const int status = receive_by(call);
    routes_reclaim();
    return status;
}

static int search_buffer(struct client *client, const struct receive *call)
{
    return client_receive(client, call->want.tid, call->want.tag);
}

static inline int receive_fast(int tid, int tag, int64_t timeout_ns)
{
    const int mid = timeout_ns != 0 ? fast_recv(tid, tag) : 0;
    if (!mid && timeout_ns == TASK_FOREVER && fast_yield(tid))
        return fast_recv(tid, tag);
    return mid;
}

static NOINLINE int receive_buffer(int tid, int tag, int64_t timeout_ns)
{
    return receive_by(&(struct receive){
        .search = search_buffer, .want = {.tid = tid, .tag = tag}, .timeout_ns = timeout_ns});
}

static int receive_message(int tid, int tag, int64_t timeout_ns)
{
    const int mid = receive_fast(tid, tag, timeout_ns);
    return mid ? mid : receive_buffer(tid, tag, timeout_ns);
}

int pvm_recv(int tid, int tag)
{
    lock_enter();
    return api_leave("pvm_recv", receive_message(tid, tag, TASK_FOREVER));
}

static int64_t length_of(const struct timeval *timeout)
{
    if (!timeout)
        return TASK_FOREVER;
    if (timeout->tv_sec < 0 || timeout->tv_usec < 0 ||
        (timeout->tv_sec == 0 && timeout->tv_usec == 0))
        return 0;
    if (timeout->tv_sec >= TASK_FOREVER / 2 / 1000000000 - 1)
        return TASK_FOREVER;
    return (int64_t)timeout->tv_sec * 1000000000 + (int64_t)timeout->tv_usec * 1000;
}

int pvm_trecv(int tid, int tag, struct timeval *timeout)
{
    lock_enter();
    return api_leave("pvm_trecv", receive_message(tid, tag, length_of(timeout)));
}

/* As pvm_trecv(), but a long body may be in the buffer of |want| already. */
static int receive_into(struct want want, const struct timeval *timeout)
{
    const int64_t timeout_ns = length_of(timeout);
    lock_enter();
    /* A time limit that ends within a transfer of a direct route would cost that route. */
    const bool may_land = want.memory && !routes_have_direct();
    if (may_land)
        routes_post(LOCK_ALONE ? &want : NULL);
    int status = receive_fast(want.tid, want.tag, timeout_ns);
    if (status == 0)
        status = receive_by(
            &(struct receive){.search = search_buffer, .want = want, .timeout_ns = timeout_ns});
    if (may_land)
        routes_reclaim();
    return api_leave("pvm_trecv", status);
}

int pvmi_trecv_into(int tid, int tag, struct timeval *timeout, void *memory, size_t room)
{
    return receive_into((struct want){tid, tag, .memory = memory, .memory_bytes = room}, timeout);
}

int pvmi_recv_slice(int tid, int tag, struct timeval *slice, void *memory, size_t room,
                    double waited_s)
{
    return receive_into((struct want){tid, tag, .is_slice = true, .memory = memory,
                                      .memory_bytes = room, .waited_s = (float)waited_s},
                        slice);
}

void pvmi_keep_arrived(int is_on)
{
    lock_enter();
    task_keep_arrived(is_on);
    lock_leave();
}

int pvmi_take_arrived(void)
{
    lock_enter();
    return api_unlock(task_take_arrived());
}

/* PVM_POLL=all: see pvm_nrecv(3). */
static bool polls_see_all(void)
{
    static int answer = -1;
    if (answer < 0)
        answer = settings_is_on(SETTING_PVM_POLL);
    return answer;
}

/* Calls |search| exactly once, since each call but an early one sees one more message. */
static int search_once(int (*search)(struct client *, int, int), int tid, int tag)
{
    struct client *client = task_client();
    if (polls_see_all()) {
        handler_run_all(client);
        client_see_all(client);
    }
    const bool is_handler_next = client_has_staged(client) && client_handler_is_next(client);
    const int mid = search(client, tid, tag);
    const int handled = mid == 0 && is_handler_next ? handler_run_next(client) : 0;
    return handled < 0 ? handled : mid;
}

/* While an older match is missing, the poll must find one. A match in reach is no proof of that,
 * since sorting or a sweep may put another message ahead of it. */
static int poll_in_order(int (*search)(struct client *, int, int), int tid, int tag)
{
    for (;;) {
        const bool must_find = client_lacks_older(task_client(), tid, tag);
        if (must_find && !client_can_poll(task_client(), tid, tag)) {
            const int status = task_wait(TASK_FOREVER);
            if (status < 0)
                return status;
            continue;
        }
        const int mid = search_once(search, tid, tag);
        if (mid == CLIENT_EARLY) {
            const int status = order_catch_up();
            if (status <= 0)
                return status;
        } else if (mid != 0 || !must_find) {
            return mid;
        }
    }
}

static int poll_by(int (*search)(struct client *, int, int), int tid, int tag)
{
    int status = guard_enter(0, false);
    if (status < 0)
        return status;
    client_begin_poll(task_client(), tid, tag);
    status = task_poll_next(tid);
    const bool has_match = status == 0 && client_can_poll(task_client(), tid, tag);
    if (status == 0 && !has_match)
        status = task_pump();
    if (status >= 0 && (!has_match || tid == -1))
        status = order_catch_up_with_seen();
    if (status >= 0)
        status = poll_in_order(search, tid, tag);
    if (routes.client) /* a handler may have forked */
        client_end_poll(routes.client, status, search == client_probe);
    task_update_fd();
    return status;
}

int pvm_nrecv(int tid, int tag)
{
    lock_enter();
    return api_leave("pvm_nrecv", poll_by(client_nrecv, tid, tag));
}

int pvm_probe(int tid, int tag)
{
    lock_enter();
    return api_leave("pvm_probe", poll_by(client_probe, tid, tag));
}

static int search_items(struct client *client, const struct receive *call)
{
    return client_precv(client, call->want.tid, call->want.tag, call->want.memory, call->count,
                        call->type, call->source, call->tag, call->length);
}

static int receive_items(int tid, int tag, void *items, int count, int type, int *source,
                         int *found_tag, int *length)
{
    const size_t room = client_items_bytes(count, type);
    if (room &&
        (fast_precv(tid, tag, items, room, source, found_tag, length) ||
         (fast_yield(tid) && fast_precv(tid, tag, items, room, source, found_tag, length))))
        return 0;
    const struct receive call = {
        .search = search_items,
        .want = {.tid = tid, .tag = tag, .memory = items, .memory_bytes = room},
        .timeout_ns = TASK_FOREVER,
        .count = count,
        .type = type,
        .source = source,
        .tag = found_tag,
        .length = length};
    const int status = routes_can_fill(room) ? receive_posted(&call) : receive_by(&call);
    return MIN_OF(status, 0);
}

int pvm_precv(int tid, int tag, void *items, int count, int type, int *source, int *found_tag,
              int *length)
{
    lock_enter();
    const int status = receive_items(tid, tag, items, count, type, source, found_tag, length);
    lock_leave();
    return status < 0 ? report_twice("pvm_precv", "pvm_recv", type, status) : status;
}

static int search_own(struct client *client, const struct receive *call)
{
    const struct want *want = &call->want;
    return match_take_bytes(client, want->tid, want->tag, want->context, want->memory,
                            want->memory_bytes);
}

/* Enters |context| for the call, since routes fill |bytes| only in the thread's context. */
int api_receive_own(int tid, int tag, int context, void *bytes, size_t room)
{
    const struct receive call = {
        .search = search_own,
        .want = {.tid = tid, .tag = tag, .memory = bytes, .memory_bytes = room, .context = context},
        .timeout_ns = TASK_FOREVER};
    const int former = task_set_context(context);
    const int length = receive_posted(&call);
    task_set_context(former);
    return length;
}

/* ---- between members of a group ---- */

int pvmi_group_is_near(int tid)
{
    lock_enter();
    return api_unlock(task_tid() && client_is_near(task_client(), tid));
}

int pvmi_group_is_alike(int tid)
{
    lock_enter();
    return api_unlock(routes_is_alike(tid));
}

void pvmi_group_want_route(int tid)
{
    lock_enter();
    if (task_tid())
        client_want_direct(task_client(), tid);
    lock_leave();
}

/* A part whose flush fails is still on its way, so the caller's error note would be a second
 * message on its channel. After a second failure the task therefore sends no more parts. */
static COLD int flush_part_again(void)
{
    const int status = task_flush();
    if (status < 0 && task_tid())
        parts_break(task_client());
    return status;
}

static int flush_part(void)
{
    const int status = task_flush();
    return poll_for_handlers(status < 0 ? flush_part_again() : status);
}

static int give_near(int tid, int tag, unsigned stamp, const void *bytes, size_t length)
{
    int status = guard_send_part(tid);
    if (status == 0)
        status =
            client_send_near(task_client(), tid, tag, TID_CONTEXT_GROUPS, stamp, bytes, length);
    if (status <= 0)
        return status;
    status = flush_part();
    return status < 0 ? status : 1;
}

HOT FLATTEN int pvmi_group_give(int tid, int tag, const void *bytes, size_t length)
{
    return pvmi_part_give(tid, tag, 0, bytes, length);
}

static int search_part(struct client *client, const struct receive *call)
{
    const struct want *want = &call->want;
    return client_take_near(client, want->tid, want->tag, want->context, want->memory,
                            want->memory_bytes);
}

static NOINLINE int take_part(int tid, int tag, void *bytes, size_t room)
{
    const struct want want = {.tid = tid,
                              .tag = tag,
                              .memory = bytes,
                              .memory_bytes = room,
                              .context = TID_CONTEXT_GROUPS};
    const int status = receive_by(
        &(struct receive){.search = search_part, .want = want, .timeout_ns = TASK_FOREVER});
    return status == PvmBadMsg ? 0 : status;
}

int pvmi_group_take(int tid, int tag, void *bytes, size_t room)
{
    lock_enter();
    if (tag < 0) /* an operation under a view */
        fast_yield_in_crowd(tid);
    const int status = (int)fast_take(tid, tag, TID_CONTEXT_GROUPS, bytes, room);
    return api_unlock(status ? status : take_part(tid, tag, bytes, room));
}

int pvmi_group_flush(void)
{
    lock_enter();
    routes_end_loans();
    return api_unlock(task_tid() ? poll_for_handlers(task_flush()) : PvmSysErr);
}

int pvmi_group_recv(int tid, int tag)
{
    lock_enter();
    return api_unlock(receive_message(tid, tag, TASK_FOREVER));
}

int pvmi_group_recv_into(int tid, int tag, uint8_t head_bytes, void *items, size_t bytes)
{
    const struct receive call = {
        .search = search_buffer,
        .want = {tid, tag, .head_bytes = head_bytes, .memory = items, .memory_bytes = bytes},
        .timeout_ns = TASK_FOREVER};
    lock_enter();
    return api_unlock(receive_posted(&call));
}

/* ---- the parts of calls with a root ---- */

#define PATIENCE_NS INT64_C(3000000000)

_Static_assert((int)PVMI_VERDICT == (int)PART_VERDICT &&
                   (int)PVMI_ROOT_SHIFT == (int)PART_ROOT_SHIFT,
               "the client knows these bits of a stamp");

static struct part_id id_of(const struct pvmi_part *part)
{
    return (struct part_id){part->tid, part->tag, part->group, part->stamp};
}

int pvmi_part_send(const struct pvmi_part *part)
{
    const struct part_id id = id_of(part);
    lock_enter();
    int status = task_tid() ? guard_send_part(part->tid) : PvmSysErr;
    if (status == 0 && (status = client_forward_names(routes.client, part->tid)) > 0)
        status = task_await_fences();
    if (status == 0)
        status = parts_send(task_client(), &id);
    return api_unlock(status < 0 ? status : flush_part());
}

HOT FLATTEN int pvmi_part_give(int tid, int tag, unsigned stamp, const void *bytes, size_t length)
{
    lock_enter();
    return api_unlock(give_near(tid, tag, stamp, bytes, length));
}

static int search_near_part(struct client *client, const struct receive *call)
{
    return parts_take_near(client, call->part, call->want.memory, call->want.memory_bytes);
}

static NOINLINE int take_queued_part(int tid, int tag, int group, void *bytes, size_t room,
                                     unsigned *stamp)
{
    struct part_id id = {tid, tag, group, *stamp};
    const struct receive call = {.search = search_near_part,
                                 .want = {.tid = tid,
                                          .tag = tag,
                                          .memory = bytes,
                                          .memory_bytes = room,
                                          .context = TID_CONTEXT_GROUPS},
                                 .timeout_ns = TASK_FOREVER,
                                 .part = &id};
    const int status = receive_by(&call);
    *stamp = id.stamp;
    return status == PvmBadMsg ? 0 : status;
}

HOT FLATTEN int pvmi_part_take(int tid, int tag, int group, void *bytes, size_t room,
                               unsigned *stamp)
{
    lock_enter();
    const int length = (int)fast_take_part(tid, tag, group, bytes, room, stamp);
    return api_unlock(length ? length : take_queued_part(tid, tag, group, bytes, room, stamp));
}

static int search_any_part(struct client *client, const struct receive *call)
{
    return parts_receive(client, call->part);
}

static int receive_part(struct part_id *id)
{
    struct receive call = {.search = search_any_part,
                           .want = {.tid = id->tid, .tag = id->tag, .context = TID_CONTEXT_GROUPS},
                           .timeout_ns = TASK_FOREVER,
                           .part = id};
    if (id->stamp & PART_VERDICT)
        call.timeout_ns = PATIENCE_NS * settings_number_or(SETTING_PVM_PATIENCE, 1);
    return receive_by(&call);
}

int pvmi_part_recv(struct pvmi_part *part)
{
    struct part_id id = id_of(part);
    lock_enter();
    const int mid = task_tid() ? receive_part(&id) : PvmSysErr;
    part->stamp = id.stamp;
    return api_unlock(mid);
}

int pvmi_part_forgo(struct pvmi_part *part)
{
    struct part_id id = id_of(part);
    lock_enter();
    const bool has_come = task_tid() && task_pump() != PvmSysErr &&
                          parts_forgo(task_client(), &id);
    task_update_fd();
    part->stamp = id.stamp;
    return api_unlock(has_come);
}

void pvmi_part_break(void)
{
    lock_enter();
    if (task_tid())
        parts_break(task_client());
    lock_leave();
}

/* ---- matching ---- */

static int match_default(int mid, int tid, int tag)
{
    lock_enter();
    const struct client *client = task_client();
    return api_unlock(client ? client_match_default(client, mid, tid, tag) : PvmNoMem);
}

/* Keeps the lock during the program's matcher, because the queue must not change. */
static int match_by_program(int mid, int tid, int tag)
{
    lock_hold();
    return program_matcher(mid, tid, tag);
}

int (*pvm_recvf(int (*match)(int mid, int tid, int tag)))(int, int, int)
{
    lock_enter();
    struct client *client = task_client();
    const client_matcher_f previous = program_matcher;
    if (client) {
        program_matcher = match == match_default ? NULL : match;
        client_set_matcher(client, program_matcher ? match_by_program : NULL);
    }
    lock_leave();
    return previous ? previous : match_default;
}

/* ---- contexts ---- */

int pvm_getcontext(void)
{
    lock_enter();
    /* A spawned task's first call learns its context. */
    const struct client *client = task_client();
    return api_unlock(client && !lock_is_main() ? client_getcontext(client) : pvmmyctx);
}

int pvm_setcontext(int context)
{
    lock_enter();
    return api_unlock(task_set_context(context));
}
