/* SPDX-License-Identifier: BSD-3-Clause */
/* Moves frames from the daemon's socket to the client layer. Notices and aborts must
 * not overtake messages in the pair with the daemon, so that is drained first
 * (docs/dev/datapath.md, "Order, ends and deaths"). */
#include "libpvm/daemon_route.h"

#include "base/hints.h"
#include "libpvm/common/conn.h"
#include "libpvm/common/state.h"
#include "libpvm/memory/attach.h"
#include "libpvm/memory/barrier.h"
#include "libpvm/memory/pairs.h"
#include "libpvm/memory/pairs_in.h"
#include "libpvm/network/direct.h"
#include "libpvm/wait/wait.h"

#include "pvm3.h"

enum { POLLS_PER_READ = 256 };

static COLD void report_suspension(const struct wire_tm_suspended *suspended)
{
    if (!task_on_suspension && *suspended->text)
        note("%s", suspended->text);
    else if (task_on_suspension && suspended->is_on)
        task_on_suspension();
}

/* Control messages about shared memory are handled here; the others go to the client layer. */
static int take_control_frame(struct client *client, const struct frame *frame)
{
    struct arena arena = {0};
    struct message message;
    int status = 0;
    /* The client layer counts an invalid one. */
    if (message_decode(frame->body.data, frame->body.length, &arena, &message) == MESSAGE_NO_MEMORY)
        status = PvmNoMem;
    else if (message.type == TM_ASK)
        want_ask(message.tm_ask.question);
    else if (message.type == TM_FORGET)
        status = pairs_drain_daemon();
    else if (message.type == TM_SUSPENDED)
        report_suspension(&message.tm_suspended);
    else if (message.type == TM_NOTE)
        note("%s", message.tm_note.text);
    else
        status = pairs_control(&message, task_conn.xport);
    if (status == 0)
        status = barrier_control(&message, task_conn.xport);
    if (status == 0)
        status = client_input(client, frame);
    if (status == 0 && message.type == TM_ENROLLED && message.tm_enrolled.status >= 0)
        pairs_enrolled(message.tm_enrolled.share_index);
    if (status == 0 && message.type == TM_FORGET)
        pairs_flush(); /* the next poll reports a lost daemon */
    arena_fini(&arena);
    return status < 0 ? status : 0;
}

static int take_frame(struct client *client, const struct frame *frame)
{
    if (frame->kind == FRAME_CONTROL)
        return take_control_frame(client, frame);
    if (frame->kind == FRAME_NOTICE || frame->kind == FRAME_ABORT) {
        const int status = pairs_drain_daemon();
        if (status < 0)
            return status;
    }
    if (routes_have_direct() && frame->kind == FRAME_ABORT && !(frame->source & TID_LOCAL))
        direct_host_gone((int)frame->source);
    if (frame->kind == FRAME_ABORT && tid_is_node(frame->source) && frame->sequence == 0)
        direct_node_gone((int)frame->source);
    return client_input(client, frame);
}

/* The daemon sets a flag in shared memory after it writes to the socket. Any peer can clear that
 * flag, so the socket is also read now and then without it. */
static bool is_read_due(void)
{
    const bool is_flagged = pairs_socket_flagged();
    return wait_socket_came() || is_flagged || !pairs.has_socket_flag || wait_is_shown() ||
           task_conn.is_behind || ++task_conn.polls % POLLS_PER_READ == 0;
}

static int read_frames(void)
{
    /* Input that preceded a loss is reported first. The next poll reports the loss. */
    for (int came = 0;; came = 1) {
        struct daemon_conn *conn = &task_conn;
        if (!conn->xport)
            return PvmSysErr;
        if (!conn->has_held) {
            const enum xport_result got = xport_receive(conn->xport, &conn->held);
            if (got == XPORT_AGAIN)
                return came;
            if (got == XPORT_NO_MEMORY)
                return PvmNoMem;
            if (got != XPORT_OK)
                return came ? 1 : PvmSysErr;
            conn->has_held = true;
        }
        const int status = take_frame(routes.client, &conn->held);
        if (status < 0)
            return status;
        conn->time = MAX_OF(conn->time, conn->held.time);
        frame_drop(&conn->held);
        conn->has_held = false;
    }
}

static HOT int daemon_poll(bool will_sleep)
{
    if (!is_read_due())
        return 0;
    const int status = read_frames();
    task_conn.is_behind = status == PvmNoMem;
    return status;
}

const struct route_ops daemon_route = {
    .poll = daemon_poll, .flush = pairs_flush, .close = conn_close, .forked = conn_forked};
