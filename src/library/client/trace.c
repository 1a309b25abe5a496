/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends the records of traced calls and user-defined events to the trace sink. */
#include "wire/trace.h"

#include "client/bufs.h"
#include "client/send.h"
#include "client/seq.h"
#include "wire/packed.h"

/* Sends |msg| in the sink's context and restores the program's. A tracer needs the events of all
 * tasks in one order, so they take no route of their own. */
static int send_to_sink(struct client *client, struct msg *msg, const struct wire_sink *sink)
{
    const int context = client_setcontext(client, (int)sink->context);
    const int status = send_by_daemon(client, msg, sink->tid, sink->tag);
    client->thread->context = context;
    return status;
}

int client_trace(struct client *client, const struct wire_sink *sink, const struct wr *records)
{
    struct msg *msg = records->bad ? NULL : msg_create(&client->pool, ENCODING_XDR);
    int status = CLIENT_PvmNoMem;
    if (msg && msg_append(msg, records->bytes, records->length) == 0)
        status = send_to_sink(client, msg, sink);
    msg_destroy(msg);
    return status;
}

int client_trace_user(struct client *client, const struct wire_sink *sink)
{
    const struct msg *event = bufs_find(client, client->thread->send_mid);
    uint8_t end[4];
    struct wr wr;
    if (!event)
        return CLIENT_PvmNoBuf;
    if (event->encoding != ENCODING_TRACE)
        return CLIENT_PvmMismatch;
    wr_init_fixed(&wr, end, sizeof(end));
    pack_int(&wr, TRACE_MARK_USER - 1);
    struct msg *msg = msg_create(&client->pool, event->encoding);
    int status = CLIENT_PvmNoMem;
    if (msg && msg_append_body(msg, event, MSG_COPIED_BYTES, false) == 0 &&
        msg_append(msg, end, sizeof(end)) == 0)
        status = send_to_sink(client, msg, sink);
    msg_destroy(msg);
    return status;
}

int client_trace_begin(struct client *client, int mid, int64_t time_us)
{
    struct msg *msg = bufs_find(client, mid);
    uint8_t head[TRACE_USER_BYTES];
    struct wr wr;
    wr_init_fixed(&wr, head, sizeof(head));
    trace_write_user(&wr, time_us);
    if (!msg)
        return CLIENT_PvmNoSuchBuf;
    return msg_append(msg, head, wr.length) < 0 ? CLIENT_PvmNoMem : 0;
}

uint64_t client_sent_sequence(const struct client *client, int tid)
{
    const struct peer *peer = peer_find(client, tid);
    return peer ? peer->sent : 0;
}

uint64_t client_received_sequence(struct client *client, int tid, int mid)
{
    const struct peer *peer = peer_find(client, tid);
    const struct msg *msg = mid > 0 ? bufs_find(client, mid) : NULL;
    const uint64_t queued = msg ? msg->sequence : client->precv_sequence;
    client->precv_sequence = 0;
    return queued || !peer ? queued : peer->next - 1; /* it bypassed the queue */
}
