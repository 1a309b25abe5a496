/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends and receives the packets of the MPI library. */
#include "libpvm/packet.h"

#include "client/bufs.h"
#include "client/match.h"
#include "libpvm/api/api.h"
#include "libpvm/approach.h"
#include "libpvm/common/conn.h"
#include "libpvm/fast_path.h"
#include "libpvm/handler.h"
#include "libpvm/route.h"
#include "libpvm/trace/trace.h"
#include "system/peer.h"
#include "wire/packet.h"

#include "pvm3.h"

enum { POLLS_PER_PUMP = 64 }; /* a full poll also drops idle pairs from the ready set */

static bool is_helper_interrupted;

static int context_of(int channel)
{
    return PACKET_CONTEXT_FIRST + (channel & ~(PVMI_PACKET_OR_NEXT | PVMI_PACKET_FOLLOWED));
}

static int send_packet(struct pvmi_packet_receiver to, int channel, int tag, uint32_t mark,
                       const void *bytes, size_t length)
{
    const int tid = to.tid;
    if (approach_applies(tid))
        approach_with_bytes(tid, length);
    struct client *client = task_client();
    if (!client)
        return PvmSysErr;
    client->sent->bytes_to_ranks[to.counter] += length;
    struct client_thread *thread = client->thread;
    const int former_context = thread->context;
    const bool skipped_fences = thread->skips_fences;
    const bool is_followed = channel & PVMI_PACKET_FOLLOWED;
    thread->context = context_of(channel);
    thread->skips_fences = true;
    routes.is_followed = is_followed;
    const int status = client_psend_marked(client, tid, tag, bytes, length, mark);
    routes.is_followed = false;
    thread->context = former_context;
    thread->skips_fences = skipped_fences;
    return status < 0 || is_followed ? status : task_flush();
}

FLATTEN int pvmi_packet_send(struct pvmi_packet_receiver to, int channel, int tag, uint32_t mark,
                             const void *bytes, size_t length)
{
    lock_enter();
    return api_unlock(send_packet(to, channel, tag, mark, bytes, length));
}

void pvmi_packet_count(struct pvmi_packet_receiver to, size_t bytes)
{
    lock_enter();
    if (task_tid()) {
        struct sent_counters *sent = task_client()->sent;
        sent->to[tid_host_number((uint32_t)to.tid) % SENT_HOSTS].bytes += bytes;
        sent->bytes_to_ranks[to.counter] += bytes;
    }
    lock_leave();
}

/* Of two channels the older packet goes first, so that neither can starve the other. */
static struct msg *find_queued(struct queue *queue, int tid, int channel)
{
    struct msg *msg = queue_find(queue, tid, -1, context_of(channel));
    if (!(channel & PVMI_PACKET_OR_NEXT))
        return msg;
    struct msg *other = queue_find(queue, tid, -1, context_of(channel) + 1);
    return other && (!msg || other->arrival < msg->arrival) ? other : msg;
}

/* Returns 1 if the queue had a packet, else 0 or an error. */
static int take_queued(int tid, int channel, struct pvmi_packet *packet)
{
    struct client *client = task_client();
    struct msg *msg = find_queued(&client->queue, tid, channel);
    if (!msg)
        return 0;
    if (msg->encoding != client->config.signature)
        return PvmBadMsg;
    match_found(client, msg);
    queue_take(&client->queue, msg);
    msg_rewind(msg);
    packet->tid = msg->source;
    packet->tag = msg->tag;
    packet->mark = (uint32_t)msg->wait_id;
    packet->channel = (int)msg->context - PACKET_CONTEXT_FIRST;
    packet->length = msg->length;
    packet->held = msg;
    if (msg->length <= sizeof(packet->bytes)) {
        msg_read(msg, packet->bytes, msg->length);
        bufs_release(client, msg);
        packet->held = NULL;
    }
    return 1;
}

/* The number under which `pvm why` knows |call|. */
static uint32_t call_index(const char *call)
{
    static const char *last_call;
    static uint32_t last_index;
    if (call != last_call) {
        last_call = call;
        last_index = 0;
        for (uint32_t i = 1; call && !last_index && packet_call_name(i); i++) {
            if (strcmp(call, packet_call_name(i)) == 0)
                last_index = i;
        }
    }
    return last_index;
}

/* A program may poll after every few instructions of its own, and a full poll takes hundreds. */
static bool may_have_input(void)
{
    static unsigned polls;
    return ++polls % POLLS_PER_PUMP == 0 || routes.busy || routes_have_direct() ||
           routes_daemon_has_news() || routes_have_input(-1);
}

static FLATTEN int poll_once(int tid, int channel, struct pvmi_packet *packet)
{
    int status = take_queued(tid, channel, packet);
    if (status == 0 && may_have_input() && (status = task_pump()) >= 0)
        status = take_queued(tid, channel, packet);
    if (status == 0 && (status = handler_run_all(task_client())) > 0)
        status = take_queued(tid, channel, packet);
    return status;
}

static bool take_interruption(const struct pvmi_packet_wait *wait)
{
    if (!is_helper_interrupted || !wait->is_idle || wait->is_brief)
        return false;
    is_helper_interrupted = false;
    return true;
}

/* Looks in the queue, in shared memory and on all routes, in this order, and then waits. */
static NOINLINE int search_and_wait(int tid, int channel, const struct pvmi_packet_wait *wait,
                                    struct pvmi_packet *packet)
{
    int status = take_queued(tid, channel, packet);
    if (status == 0 && (status = task_poll_next(wait->tid)) == 0)
        status = take_queued(tid, channel, packet);
    if (status == 0 && (status = task_pump_before_wait()) >= 0)
        status = take_queued(tid, channel, packet);
    if (status != 0)
        return status;
    routes.sent_bytes = MAX_OF(routes.sent_bytes, wait->copied_bytes);
    const struct packet_wait shown = {call_index(wait->call), packet_rank_field(wait->rank),
                                      packet_rank_field(wait->peer)};
    const struct want want = {.tid = wait->tid,
                              .tag = wait->tag,
                              .is_idle = wait->is_idle,
                              .watches_all = wait->watches_all,
                              .context = (int)packet_wait_encode(shown)};
    while (status == 0 && !take_interruption(wait) &&
           (status = task_wait_for(&want, TASK_FOREVER)) >= 0) {
        status = take_queued(tid, channel, packet);
        if (wait->is_brief)
            break;
    }
    return status;
}

/* Routes fill the memory only with a message of the thread's context. */
static NOINLINE int receive_posted(int tid, int channel, const struct pvmi_packet_wait *wait,
                                   struct pvmi_packet *packet)
{
    const struct want posted = {.tid = wait->memory_tid,
                                .tag = wait->memory_tag,
                                .memory = wait->memory,
                                .memory_bytes = wait->memory_bytes,
                                .context = context_of(channel)};
    const int former = task_set_context(posted.context);
    routes_post(lock_has_one_user() ? &posted : NULL);
    const int status = search_and_wait(tid, channel, wait, packet);
    routes_reclaim();
    task_set_context(former);
    return status;
}

static int receive_packet(int tid, int channel, const struct pvmi_packet_wait *wait,
                          struct pvmi_packet *packet)
{
    if (!task_tid())
        return PvmSysErr;
    if (!wait)
        return poll_once(tid, channel, packet);
    if (wait->memory && routes_can_fill(wait->memory_bytes))
        return receive_posted(tid, channel, wait, packet);
    const int context = context_of(channel);
    if ((tid == -1 || tid == wait->tid) &&
        (fast_packet(wait->tid, context, packet) ||
         (fast_yield(wait->tid) && fast_packet(wait->tid, context, packet))))
        return 1;
    return search_and_wait(tid, channel, wait, packet);
}

/* A series of brief waits is one wait for `pvm why`. */
int pvmi_packet_receive(int tid, int channel, const struct pvmi_packet_wait *wait,
                        struct pvmi_packet *packet)
{
    lock_enter();
    const int status = receive_packet(tid, channel, wait, packet);
    if (wait && status != 0)
        want_end();
    return api_unlock(status);
}

FLATTEN long pvmi_packet_take(int tid, int channel, int tag, uint32_t mark, void *memory,
                              size_t room)
{
    lock_enter();
    const long length = fast_packet_into(tid, PACKET_CONTEXT_FIRST + channel, tag, mark, memory,
                                         room);
    lock_leave();
    return length;
}

/* It needs no lock, because only the caller has the message. */
const void *pvmi_packet_piece(struct pvmi_packet *packet, size_t *length)
{
    const uint8_t *piece = msg_peek(packet->held, length);
    msg_skip(packet->held, *length);
    return piece;
}

void pvmi_packet_free(struct pvmi_packet *packet)
{
    lock_enter();
    msg_destroy(packet->held);
    packet->held = NULL;
    lock_leave();
}

int pvmi_packet_daemon_pid(void)
{
    uint32_t pid, uid;
    lock_enter();
    const bool is_known = peer_credentials(conn_descriptor(), &pid, &uid);
    lock_leave();
    return is_known && pid != PEER_PID_FOREIGN ? (int)pid : 0;
}

void pvmi_packet_become_helper(enum pvmi_packet_helper kind)
{
    lock_enter();
    lock_become_helper(kind == PVMI_PACKET_SERVER);
    lock_leave();
}

void pvmi_packet_interrupt_helper(void)
{
    lock_enter();
    is_helper_interrupted = true;
    lock_wake_all();
    lock_leave();
}

/* ---- trace windows ---- */

void pvmi_packet_observe_window(void (*observer)(bool is_open))
{
    lock_enter();
    trace_window_observe(observer);
    lock_leave();
}

void pvmi_packet_record_call(const char *name)
{
    const struct trace_field fields[] = {{TRACE_FIELD_TN, TRACE_STRING, 0, name}, {0}};
    lock_enter();
    trace_window_record(name ? TRACE_ENTRY : TRACE_EXIT, trace_now_us(), fields);
    lock_leave();
}

static void record_packet(int source, int destination, uint64_t sequence, int64_t time_us)
{
    const struct trace_field fields[] = {{TRACE_FIELD_SRC, TRACE_INT, source, NULL},
                                         {TRACE_FIELD_DST, TRACE_INT, destination, NULL},
                                         {TRACE_FIELD_WID, TRACE_INT, (int)sequence, NULL},
                                         {0}};
    trace_window_record(0, time_us, fields);
}

/* The time is read first, because the receiver may run before this task goes on. */
int pvmi_packet_send_recorded(struct pvmi_packet_receiver to, int channel, int tag, uint32_t mark,
                              const void *bytes, size_t length)
{
    const int64_t time_us = trace_now_us();
    lock_enter();
    const int status = send_packet(to, channel, tag, mark, bytes, length);
    if (status >= 0)
        record_packet(0, to.tid, client_sent_sequence(task_client(), to.tid), time_us);
    return api_unlock(status);
}

/* A receive does not keep the sequence number, since every packet would pay for that. So this takes
 * the number before the sender's next packet. If that belongs to a message of another context, the
 * packet gets no arrow. */
void pvmi_packet_record_arrival(int tid, int channel)
{
    lock_enter();
    if (task_tid()) {
        struct client *client = task_client();
        const struct msg *next = queue_find(&client->queue, tid, -1,
                                            PACKET_CONTEXT_FIRST + channel);
        record_packet(tid, 0, next ? next->sequence - 1 : client_received_sequence(client, tid, 0),
                      trace_now_us());
    }
    lock_leave();
}
