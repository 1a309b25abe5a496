/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Frames between the client layer and the daemon's socket. What is about shared memory is taken out
 * on the way, and what must not overtake the daemon's own pair waits for it (docs/datapath.md,
 * "Order, ends and deaths").
 */
#include "libpvm/conn.h"

#include "libpvm/direct.h"
#include "libpvm/error.h"
#include "libpvm/barrier.h"
#include "libpvm/pairs.h"
#include "libpvm/want.h"

#include "pvm3.h"

enum { SEND_PIECES = 64 };

struct daemon_conn task_conn;

int conn_descriptor(void)
{
    return task_conn.xport ? task_conn.xport->ops->descriptor(task_conn.xport) : -1;
}

void conn_close(struct xport *xport)
{
    if (xport)
        xport->ops->close(xport);
    if (task_conn.has_held)
        frame_drop(&task_conn.held);
    task_conn.has_held = false;
}

/* ---- in ---- */

/* A control message is for the client layer unless it is about shared memory; the answer to
 * enrolment is for both. */
static int input_control(struct client *client, const struct frame *frame)
{
    struct arena arena;
    struct message message;
    arena_init(&arena);
    int status = 0;
    if (message_decode(frame->body.data, frame->body.length, &arena, &message) < 0)
        message.type = MESSAGE_NONE; /* the client layer counts it */
    else if (message.type == TM_ASK)
        want_ask(message.tm_ask.question);
    else if (message.type == TM_SUSPENDED && *message.tm_suspended.text)
        note("%s", message.tm_suspended.text);
    else
        status = pairs_control(&message, task_conn.xport);
    if (status == 0 && message.type == TM_SHM_BARRIER)
        status = barrier_control(&message, task_conn.xport);
    if (status == 0)
        status = client_input(client, frame);
    if (status == 0 && message.type == TM_ENROLLED && message.tm_enrolled.status >= 0)
        pairs_enrolled(client, message.tm_enrolled.share_index);
    arena_fini(&arena);
    return status < 0 ? status : 0;
}

static int input(struct client *client, const struct frame *frame)
{
    if (frame->kind == FRAME_CONTROL)
        return input_control(client, frame);
    if ((frame->kind == FRAME_NOTICE || frame->kind == FRAME_ABORT) && pairs_flags.is_open) {
        const int status = news_drain_daemon();
        if (status < 0)
            return status;
    }
    if (frame->kind == FRAME_ABORT && !(frame->source & TID_LOCAL) && direct_flags.is_open)
        direct_host_gone((int)frame->source);
    return client_input(client, frame);
}

int conn_pump(struct client *client)
{
    /* What came before a loss is looked at before the loss is: an answer, a refusal, a message. */
    for (int came = 0;; came = 1) {
        struct daemon_conn *conn = &task_conn;
        if (!conn->xport)
            return PvmSysErr;
        if (!conn->has_held) {
            const enum xport_result got = conn->xport->ops->receive(conn->xport, &conn->held);
            if (got == XPORT_AGAIN)
                return came;
            if (got == XPORT_NO_MEMORY)
                return PvmNoMem;
            if (got != XPORT_OK)
                return came ? 1 : PvmSysErr;
            conn->has_held = true;
        }
        const int status = input(client, &conn->held);
        if (status < 0)
            return status;
        frame_drop(&conn->held);
        conn->has_held = false;
    }
}

/* ---- out ---- */

int conn_push(struct client *client)
{
    struct xport *xport = task_conn.xport;
    for (;;) {
        if (client_out_is_empty(client)) {
            if (!pairs_flags.has_work)
                return 0;
            /* Its frames are the next to go, as their descriptors want. */
            pairs_work(xport);
            if (client_out_is_empty(client))
                return 0;
        }
        struct client_piece pieces[SEND_PIECES];
        size_t sent;
        const size_t count = client_out_pieces(client, pieces, SEND_PIECES);
        const enum xport_result result = xport->ops->send(xport, pieces, count, &sent);
        if (result == XPORT_AGAIN)
            return 0;
        if (result != XPORT_OK)
            return PvmSysErr;
        client_out_sent(client, sent);
    }
}
