/* SPDX-License-Identifier: BSD-3-Clause */
/* The pure part of a task's library: message buffers, packing, ordering, matching and requests. Its
 * shells are libpvm and the simulator.
 *
 * No call blocks, prints, reads a clock or touches errno. One thread at a time may use a client.
 * The shell passes frames from the daemon to client_input(), and takes frames for the daemon from
 * the outbox with client_out_pieces(). A message is "delivered" when it is
 * complete and in order, and "received" when the program takes it. A mid is a buffer id.
 *
 * Unless noted, client_<name>() returns the same as pvm_<name>(3), changes nothing when it fails,
 * and keeps no pointer argument. Labels such as API-36 name rows of the compatibility table. */
#ifndef CLIENT_CLIENT_H
#define CLIENT_CLIENT_H

#include "base/arena.h"
#include "base/buf.h"
#include "client/reason.h"
#include "wire/errors.def"
#include "wire/frame.h"
#include "wire/msg_desc.h"
#include "wire/msgs.h"
#include "wire/reserved.h"
#include "wire/sent.h"

#include <stdarg.h>

/* CLIENT_PvmBadParam and so on: the numbers of pvm3.h, which a pure layer does not include. */
enum client_error {
#define CLIENT_ERROR(name, status, code, text) CLIENT_##name = code,
    ERROR_TABLE(CLIENT_ERROR)
    LATER_ERROR_TABLE(CLIENT_ERROR)
#undef CLIENT_ERROR
};
/* The text for |code|, such as "Bad parameter"; NULL for an unknown code. */
const char *client_error_text(int code);

/* ---- life ---- */

struct client;

struct client_route;

/* Sends a whole message without sleeping. Returns 1 if the route accepted it, PvmNoMem, or 0 to
 * refuse it. A route may always refuse: the message takes the next best route, and its sequence
 * number keeps it in order. */
typedef int (*client_send_f)(struct client_route *route, const struct msg_desc *desc);

/* A route to one peer. The shell owns it, sets |send|, and unsets the route before freeing it. */
struct client_route {
    client_send_f send;
    struct client_route *standby; /* a direct route that this shared-memory route displaces */
};

/* Callbacks of a shell that has routes besides the daemon's socket. Each may be NULL. */
struct client_routes {
    void *context;
    /* Returns a packing buffer of about |wanted| bytes that a route can send without a copy, or
     * NULL to have the client use buf_create(). */
    struct buf *(*room)(void *context, size_t wanted);
    /* Replaces memcpy() for each piece when |total_bytes|, 64 KiB or more, are unpacked. */
    void (*copy_out)(uint8_t *to, const uint8_t *from, size_t length, size_t total_bytes);
    /* Returns a time that is later than those of all messages sent or taken. */
    uint64_t (*next_time)(void);
    /* Hides the messages of |time| in shared memory from their receivers, until a call with 0. It
     * needs |next_time| and |ring|, which wakes the peer for a quiet message. */
    void (*deal)(uint64_t time);
    void (*ring)(struct client_route *route);
    /* Requests a shared-memory route to |tid|, a local task or the daemon. Called once for each. */
    void (*wanted)(void *context, int tid);
    /* Requests a direct route to |tid|. Called again after such a route is lost. */
    void (*want_direct)(void *context, int tid);
    /* Many messages have bypassed the requested direct route to |tid|, which needs a poll. */
    void (*bypassed)(void *context, int tid);
    /* Passes the input that waits on the direct route from |tid| to the client, at once. */
    void (*read_direct)(int tid);
    /* The rate of the last long message on the direct route to |tid|; 0 = unknown. */
    uint64_t (*bytes_per_s)(void *context, int tid);
    /* |tid| was watched (client_watch()) and has ended. */
    void (*ended)(void *context, int tid);
    /* |tid| has ended, and the notice of it waits for client_direct_closed(). */
    void (*ending)(void *context, int tid);
    /* |tid| has ended and sends no more. Returns true if the shell has nothing of it, or else sets
     * about dropping that. */
    bool (*forget)(void *context, int tid);
};

struct client_config {
    struct client_routes routes;
    uint32_t signature; /* CST-15; client_signature_native() outside of tests */
    /* True: PvmDataInPlace pieces are copied when sent. False: the caller keeps them unchanged
     * until the outbox is empty again (libpvm sends before it returns). */
    bool copy_in_place;
    bool skips_fences; /* client/fence.h */
    bool routes_only_bulk; /* client_route_only_bulk() */
    void (*show_waiting)(const char *text); /* news that cannot wait for an error; may be NULL */
    int last_wait;      /* for tests: the number of the request before the first */
    size_t piece_bytes; /* piece size of long mailbox entries; 0 = the default */
};

/* The registered tracer (API-82) and its settings. */
struct client_tracer {
    int tid; /* 0 = there is none */
    int trace_context, trace_tag, output_context, output_tag;
    int buffer, options;
    char mask[36]; /* Pvmtmask */
};

/* Filled from the daemon's answer to enrolment. */
struct client_identity {
    int tid;                 /* 0 = not enrolled */
    int parent;              /* tid, or CLIENT_PvmNoParent, CLIENT_PvmParentNotSet */
    int daemon_tid;          /* of this host: S bit and host number */
    struct wire_sink output; /* where the daemon sends our output; tid 0 = nowhere */
    struct wire_sink trace;
    const char *host_name; /* until the next enrolment or client_destroy() */
    /* The daemon keeps the remaining fields up to date. */
    int manager; /* tid of the resource manager, 0 = none */
    struct client_tracer tracer;
    bool is_suspended;    /* its host reaches no majority */
    uint32_t resumptions; /* number of suspensions that have ended */
};

enum { CLIENT_POLLS_KEPT = 8 };

/* The last different polls and timeouts of a thread, latest first (client/hold.h). */
struct client_polls {
    struct client_poll {
        int tid, tag, context;
        uint64_t missed_time; /* chain.heard_time when it last found nothing */
    } items[CLIENT_POLLS_KEPT];
    int count;
    int others;    /* during a call: so many were made since the same one */
    bool is_first; /* during a call: it was not among them */
};

/* The state of one thread of the program (docs/decisions/0019), initially zero. A buffer is active
 * in at most one thread: activating it deactivates it in the others. */
struct client_thread {
    int send_mid; /* active buffers */
    int receive_mid;
    int context;
    uint64_t refused; /* client_skip_refused() */
    struct client_polls polls;
    struct reasons reasons;
    bool skips_fences;
    bool is_listed;
    struct client_thread *next;
};
/* Selects the thread for the following calls; NULL = the main thread. |thread| must stay valid
 * until client_thread_end(). */
void client_enter(struct client *client, struct client_thread *thread);
/* Frees the active buffers of a thread that has ended. */
void client_thread_end(struct client *client, struct client_thread *thread);

/* Data signature of the machine this was compiled for (CST-15). */
uint32_t client_signature_native(void);
/* NULL without memory. */
struct client *client_create(const struct client_config *config);
/* Replaces config.routes. */
void client_set_routes(struct client *client, const struct client_routes *routes);
void client_destroy(struct client *client);
/* Queues TM_ENROL, the first frame of a connection. |cookie| is from PVMEPID or 0;
 * |name| may be NULL. */
int client_enrol(struct client *client, uint32_t pid, uint64_t cookie, const char *name);
/* Returns 1 if enrolled, 0 before the answer, or the daemon's error with its text in *error.
 * |error| may be NULL. */
int client_enrolled(struct client *client, const char **error);
/* The code of that |error|. */
enum reason_code client_refusal(const struct client *client);
const struct client_identity *client_identity(const struct client *client);
/* Copies all borrowed bodies, as far as memory allows. Call it before TM_EXIT, after which the
 * senders reuse that memory. */
void client_own_bodies(struct client *client);
/* Ends the enrolment: drops the tid, queued and incomplete messages, sequence numbers, open
 * requests and the outbox. The program's buffers and options stay. */
void client_leave(struct client *client);

/* ---- frames ---- */

/* Handles one frame from the daemon; an invalid one is dropped and counted. Returns 0, or PvmNoMem:
 * pass the same frame again later. */
int client_input(struct client *client, const struct frame *frame);

/* As client_input(), for a whole message from another route. */
int client_input_desc(struct client *client, int source, const struct msg_desc *desc);
/* Sets the shared-memory route to |tid|; NULL unsets it. The route to the daemon's tid serves all
 * peers without a route of their own. Returns 0 or PvmNoMem. */
int client_set_route(struct client *client, int tid, struct client_route *route);
/* Moves the counters of sent messages to |place|. NULL starts again from 0 in private memory. */
void client_move_counters(struct client *client, struct sent_counters *place);
/* The sequence number of the last message sent to |tid|. */
uint64_t client_sent_sequence(const struct client *client, int tid);
/* That of the message just received from |tid| into buffer |mid|, or by pvm_precv() if |mid| is 0.
 * Call it before pvm_precv() too, because it resets its record of that call. */
uint64_t client_received_sequence(struct client *client, int tid, int mid);

/* ---- direct routes (docs/dev/datapath.md, "Between hosts") ---- */

/* Sets the direct route to |tid|; NULL reports its loss. Returns 0 or PvmNoMem. */
int client_set_direct(struct client *client, int tid, struct client_route *route);
/* Requests a direct route to |tid|, with which this task will talk often. The next flush invites,
 * and nobody waits. It does nothing with PvmDontRoute, for a task of this host, and once a route
 * was requested, refused or lost; so it is cheap to repeat. */
void client_want_direct(struct client *client, int tid);
/* True if this task and |tid| are on compute nodes of one host, and talk through its daemon. */
bool client_lacks_node_route(const struct client *client, int tid);
/* Requests shared memory with such a task, and the next time a direct route. Returns false if both
 * were tried. */
bool client_try_next_route(struct client *client, int tid);
/* The length of the active send buffer, or 0. */
size_t client_send_length(const struct client *client);
/* The reason for the last request. Invitations carry these numbers. */
enum direct_reason {
    DIRECT_ASKED = 0, /* by PvmRouteDirect */
    DIRECT_MUCH = 1,  /* many bytes */
    DIRECT_OFTEN = 2  /* some messages, or client_want_direct() */
};
enum direct_reason client_direct_reason(const struct client *client, int tid);
/* From now on only megabytes of long messages request a route, unless PvmRouteDirect is set. */
void client_route_only_bulk(struct client *client);
bool client_routes_only_bulk(const struct client *client);
/* False if the program has set PvmDontRoute. */
bool client_may_direct(const struct client *client);
/* These bracket the time in which messages of |tid| can arrive on a direct route. Its exit notice
 * is held back meanwhile. |is_torn|: the route broke, so messages may be lost. The first call
 * returns 0 or PvmNoMem. */
int client_direct_opened(struct client *client, int tid);
void client_direct_closed(struct client *client, int tid, bool is_torn);
/* While client_is_lacking(), an exit notice waits for such lost messages, and the shell must call
 * client_give_up_missing() periodically. After a minute without input from that task, it drops the
 * messages behind the gap, delivers the notice and returns true. */
bool client_is_lacking(const struct client *client);
bool client_give_up_missing(struct client *client, uint64_t now_ns);
/* Resends through the daemon a message that a route failed to deliver. Returns 0 or PvmNoMem. */
int client_send_again(struct client *client, int tid, const struct msg_desc *desc);
/* The same for the bytes of its pieces behind |from| (wire/halves.h). False if it has sent
 * nothing. */
bool client_send_rest(struct client *client, int tid, const struct msg_desc *desc, size_t from);
/* True if message |sequence| of |tid| lacks only a front, for which so many |bytes| would do. */
bool client_wants_front(const struct client *client, int tid, uint64_t sequence, size_t bytes);
/* Delivers the PvmRouteAdd notices, or PvmRouteDelete if |descriptor| is -1. True if it did any. */
bool client_route_changed(struct client *client, int tid, int descriptor);

struct client_piece {
    const void *data;
    size_t length;
};
/* Points up to |max| |pieces| at the front of the outbox, for a vectored write, and returns their
 * number. They are valid until the next call on |client|. */
size_t client_out_pieces(const struct client *client, struct client_piece *pieces, size_t max);
/* Removes |length| bytes from the outbox. */
void client_out_sent(struct client *client, size_t length);
bool client_out_is_empty(const struct client *client);

struct client_stats {
    uint64_t frames_bad;    /* dropped as invalid */
    uint64_t duplicates;    /* dropped as already delivered */
    uint64_t messages_torn; /* dropped: FRAME_ABORT, or lengths that do not add up */
    uint64_t notices_held;  /* had to wait for an earlier message */
    size_t messages_queued; /* delivered, not yet received */
};
struct client_stats client_stats(const struct client *client);

/* ---- message buffers (API-36 to API-43) ---- */

/* As struct pvmminfo. */
struct client_minfo {
    int length, context, tag, wait_id, encoding, crc, source, destination;
};

int client_mkbuf(struct client *client, int encoding);
int client_initsend(struct client *client, int encoding);
int client_freebuf(struct client *client, int mid);
int client_setsbuf(struct client *client, int mid);
int client_setrbuf(struct client *client, int mid);
int client_getsbuf(const struct client *client);
int client_getrbuf(const struct client *client);
int client_bufinfo(const struct client *client, int mid, int *bytes, int *tag, int *tid);
int client_getminfo(const struct client *client, int mid, struct client_minfo *info);
int client_setminfo(struct client *client, int mid, const struct client_minfo *info);
int client_pkmesg(struct client *client, int mid);
int client_pkmesgbody(struct client *client, int mid);
int client_upkmesg(struct client *client);

/* ---- packing (API-44 to API-46) ---- */

enum client_type {
    CLIENT_BYTE,
    CLIENT_SHORT,
    CLIENT_USHORT,
    CLIENT_INT,
    CLIENT_UINT,
    CLIENT_LONG,
    CLIENT_ULONG,
    CLIENT_FLOAT,
    CLIENT_DOUBLE,
    CLIENT_CPLX,
    CLIENT_DCPLX,
    CLIENT_TYPES
};

/* Appends |count| items, |stride| items apart, to the active send buffer. That may be a received
 * message. */
int client_pack(struct client *client, enum client_type type, const void *items, int count,
                int stride);
/* Reads from the active receive buffer. PvmNoData consumes nothing. */
int client_unpack(struct client *client, enum client_type type, void *items, int count, int stride);
/* Skips |bytes| of that buffer, and returns where they lie. NULL unless they are native, aligned
 * and in one piece. */
const void *client_view_items(struct client *client, size_t bytes);
int client_pack_text(struct client *client, const char *text);
/* Trusts that |text| is large enough, as pvm_upkstr() does. */
int client_unpack_text(struct client *client, char *text);
/* As above; a string that needs more than |size_bytes| is PvmOverflow and stays unread. */
int client_unpack_text_bound(struct client *client, char *text, size_t size_bytes);
int client_vpackf(struct client *client, const char *format, va_list args);
int client_vunpackf(struct client *client, const char *format, va_list args);

/* ---- sending (API-47 to API-49) ---- */

/* Sends the active send buffer, which stays active. Bodies are below 2 GiB, because packing more
 * fails with PvmOverflow. */
int client_send(struct client *client, int tid, int tag);
int client_mcast(struct client *client, const int *tids, int count, int tag);
/* |type| is PVM_BYTE and so on (CST-10). */
int client_psend(struct client *client, int tid, int tag, const void *items, int count, int type);
/* The same for bytes, with |wait_id| in the head of the message. */
int client_psend_marked(struct client *client, int tid, int tag, const void *items, size_t length,
                        uint32_t wait_id);
/* True if |tid| has a shared-memory route, and therefore the same data format. */
bool client_is_near(struct client *client, int tid);
/* Requests the shared-memory route to the daemon before any message needs it. */
void client_want_daemon_route(struct client *client);
/* Sends raw bytes in |context| if |tid| has a shared-memory route. |stamp| is that of a part
 * (client/parts.h), or 0. Returns as client_send_f. */
int client_send_near(struct client *client, int tid, int tag, int context, uint32_t stamp,
                     const void *bytes, size_t length);
/* Whether a message went through the daemon to another task of this host since the last call.
 * Those of collective operations do not count, because no program polls for them. */
bool client_take_relayed(struct client *client);

/* ---- order among senders (libpvm/order.h) ---- */

/* Counts the messages through the daemon to tasks of this host, and notes that the daemon has read
 * the first |count| of them. Until it has all, the task is unsettled. */
uint64_t client_relayed_count(const struct client *client);
void client_settle(struct client *client, uint64_t count);
bool client_is_unsettled(const struct client *client);
/* True if it is unsettled, or has relayed messages, debts or fences to close. */
bool client_has_order_work(const struct client *client);
/* True if the last of them took the pair with the daemon, and not its socket. */
bool client_relayed_by_pair(const struct client *client);
/* True if a message to |tids| would take another way than those, and so could overtake them. */
bool client_would_overtake(const struct client *client, const int *tids, int count);

/* The result of a receive from any task, or by a matcher, whose choice is later than the horizon.
 * The shell then delivers all older messages, raises the horizon, and repeats the call. */
enum { CLIENT_EARLY = -1000 };
struct client_times {
    uint64_t early;  /* of the message that the last CLIENT_EARLY was for */
    uint64_t latest; /* of all messages delivered */
    uint64_t horizon;
    uint64_t seen; /* of the latest message that the program has got to */
};
struct client_times client_times(const struct client *client);
/* All messages up to |time| are delivered. A new client has no horizon. */
void client_set_horizon(struct client *client, uint64_t time);
/* These bracket a poll, or a receive with a timeout. |status| is its result. A probe leaves its
 * match in the queue. */
void client_begin_poll(struct client *client, int tid, int tag);
void client_end_poll(struct client *client, int status, bool is_probe);
/* True if a message for this receive is on its way, and comes before one that the program has got
 * (client/hold.h). */
bool client_lacks_older(const struct client *client, int tid, int tag);
/* Queues the closing fences and returns 1 if a report could overtake a message of the program, else
 * 0; or PvmNoMem. */
int client_close_fences(struct client *client);
/* The messages to |tid| so far are no reason for that. */
void client_spare_fence(struct client *client, int tid);
/* Spares that report before a part that goes by |leader| to |root|. False if it cannot. */
bool client_hand_names(struct client *client, int leader, int root);
/* Precedes a part for |root|, and sends it the names that this task was handed. Returns as
 * client_close_fences(). */
int client_forward_names(struct client *client, int root);
/* False if a message to this host needs neither settling nor the next two calls. */
bool client_has_order_to_keep(const struct client *client);
/* These three return 0 or PvmNoMem. The first may unsettle the task (client/debt.h). The second
 * comes right before a message to |tids|, and the third before the exit (client/chain.h). */
int client_pass_debts(struct client *client);
int client_tell_cause(struct client *client, const int *tids, int count);
int client_tell_last_cause(struct client *client);
/* Follows a barrier without the daemon. |has_unread|: that may have frames for this task. */
void client_barrier_passed(struct client *client, bool has_unread);
/* As pvmi_skip_fences(). */
void client_skip_fences(struct client *client, bool is_on);
/* True if a staged message is older than a queued one. */
bool client_has_older_staged(struct client *client);

/* ---- receiving (API-51 to API-55) ---- */

/* Frees the active receive buffer and activates the first match. Returns its mid, or 0 if none. */
int client_receive(struct client *client, int tid, int tag);
/* The two polls. They search the messages that the program has seen and one more (client/queue.h).
 * The first is as client_receive(). The second returns the mid of the match, which stays. */
int client_nrecv(struct client *client, int tid, int tag);
int client_probe(struct client *client, int tid, int tag);
/* True when a match is in the reach of a poll. Changes nothing that a program can notice. */
bool client_can_poll(struct client *client, int tid, int tag);
/* Polls can find every message that was delivered so far. */
void client_see_all(struct client *client);
/* How many messages were delivered so far. */
uint64_t client_arrivals(const struct client *client);
/* The same after a matcher has taken nothing; but 0 if it was not offered all, for their times. */
uint64_t client_refused(const struct client *client);
/* The next search goes on with one that failed at |arrivals|: the program's matcher is not asked
 * again about the messages that it refused then. Returns the previous value. */
uint64_t client_skip_refused(struct client *client, uint64_t arrivals);
/* Counts the program's messages that wait, by tag and context. The list of the result lies in
 * |kinds|, and has the |room| oldest kinds at most. */
struct wire_tm_unread client_unread(const struct client *client, struct wire_unread *kinds,
                                    size_t room);
/* Queues TM_TALLIES, if the daemon takes it. Returns 0 or an error. */
int client_tell_tallies(struct client *client, uint32_t question);
/* The native size of |count| items of a public |type|; 0 if either is invalid. */
size_t client_items_bytes(int count, int type);
/* Copies up to |count| items of the first match. Returns 1, or 0 if there is none. *length is the
 * size of the whole body. Result pointers may be NULL. The active buffers do not change. */
int client_precv(struct client *client, int tid, int tag, void *items, int count, int type,
                 int *source, int *found_tag, int *length);
/* True if the next client_precv() of |tid| and |tag| is certain to match |desc|. A route may then
 * write the body straight into that call's buffer. */
bool client_is_next(struct client *client, int tid, int tag, const struct msg_desc *desc);
/* Receives a message of client_send_near(), bypassing the matcher. Returns its length, 0 if there
 * is none, or PvmBadMsg if it exceeds |room| or has another encoding; it then stays queued. */
int client_take_near(struct client *client, int tid, int tag, int context, void *bytes,
                     size_t room);
/* Asks the daemon once to report the end of |tid|, so that a receive from it cannot block for ever.
 * Does nothing for -1, a daemon or this task. Returns 0 or an error. */
int client_watch(struct client *client, int tid);
/* Returns PvmNoTask if |tid| has ended and all its messages are delivered, PvmHostFail if its host
 * is gone too, else 0. It reports an end only once, because tids are reused. With |again|, for
 * receives with a timeout, it only repeats a report that still holds. */
int client_end(struct client *client, int tid, bool again);
/* pvm_recvf(): NULL = the default matcher, which alone looks at contexts. Returns the previous
 * one. */
typedef int (*client_matcher_f)(int mid, int tid, int tag);
client_matcher_f client_set_matcher(struct client *client, client_matcher_f matcher);
/* The default rule, for custom matchers that fall back on it. 1 or 0. */
int client_match_default(const struct client *client, int mid, int tid, int tag);
/* |hook| gets each delivered message of TID_CONTEXT_CONTROL as the active receive buffer, with no
 * send buffer. It may only pack, unpack and send. If it returns true, the message is freed. */
typedef bool (*client_hook_f)(void *argument, int mid, int tag);
void client_set_hook(struct client *client, client_hook_f hook, void *argument);
/* Adds a message handler (API-57, API-58) for |source|, |tag| and |context| (-1 = any). Returns its
 * id, or PvmExists if it overlaps another handler. */
typedef int (*client_handler_f)(int mid);
int client_add_handler(struct client *client, int source, int tag, int context,
                       client_handler_f function);
/* Returns 0, PvmBadParam or PvmNotFound. Messages staged for the handler go to the queue. */
int client_delete_handler(struct client *client, int handler);
void client_clear_handlers(struct client *client);
/* Gets the pattern of |handler|. Returns 1, 0 for an unused id, or PvmNotFound past the last. */
int client_handler_fields(const struct client *client, int handler, int *source, int *tag,
                          int *context);
/* False if there are no handlers and no staged messages. */
bool client_has_handlers(const struct client *client);
/* True if delivered messages wait for the calls below before they can be received. */
bool client_has_staged(const struct client *client);
/* Queues the next staged messages, or else runs the handler of one. Call it at a safe point, and
 * before reporting that no message matches. |call|, if not NULL, wraps the invocation. During it
 * |context| is current, the message is the active receive buffer and there is no send buffer. A
 * handler may call anything, even this function, but handlers do not nest. Returns 1 if a message
 * was handled or queued, 0 if not, or PvmNoMem: call again. */
typedef void (*client_call_f)(client_handler_f function, int mid, int context);
int client_handle_next(struct client *client, client_call_f call);
/* The same for all staged messages. */
int client_run_handlers(struct client *client, client_call_f call);
/* For a caller that may run no handler: queues the staged messages that have none. Returns 1 if
 * there were any. */
int client_pass_unhandled(struct client *client);
/* Prepares a poll. True if the one more message that it may see is for a handler. */
bool client_handler_is_next(struct client *client);
/* |lost| gets the base tid of a lost host after its last message. The rules for hooks apply. */
typedef void (*client_lost_f)(void *argument, int host);
void client_set_lost(struct client *client, client_lost_f lost, void *argument);

/* ---- tracing: messages for the trace sink (libpvm/trace/trace.h) ---- */

/* Sends |records| (wire/trace.h) to |sink| and leaves the active buffers alone. */
int client_trace(struct client *client, const struct wire_sink *sink, const struct wr *records);
/* Sends the active send buffer as a user-defined event, without changing it. */
int client_trace_user(struct client *client, const struct wire_sink *sink);
/* Writes the header of a user-defined event to the new PvmDataTrace buffer |mid|. */
int client_trace_begin(struct client *client, int mid, int64_t time_us);

int client_getcontext(const struct client *client);
int client_setcontext(struct client *client, int context);

/* ---- options (API-61): client/opts.def ---- */

/* 0 and *value, or PvmBadParam. */
int client_getopt(const struct client *client, int option, int *value);
/* Returns 0 or an error. If it sets *tell_daemon, the caller must send TM_SETSINKS with the sinks
 * of client_identity(). |tell_daemon| may be NULL. */
int client_setopt(struct client *client, int option, int value, bool *tell_daemon);
/* Sets the output and trace sinks of this task and its children, and notifies the daemon. */
void client_redirect(struct client *client, const struct wire_sink sinks[2]);
/* Gets the output and trace sinks for children. */
void client_child_sinks(const struct client *client, struct wire_sink sinks[2]);

/* ---- requests ---- */

/* Queues |request|, any TM message but TM_ENROL, and writes a new wait number into it. Returns that
 * positive number for client_answer(), 0 if the message has no answer, or an error. */
int client_request(struct client *client, struct message *request);
/* Decodes the answer to |wait| into |arena| and forgets the request. Returns 1, 0 if it has not
 * arrived, PvmNoMem, PvmBadMsg if it is invalid, or PvmSysErr if |wait| is unknown. */
int client_answer(struct client *client, int wait, struct arena *arena, struct message *answer);
/* The type of the request |wait|, or MESSAGE_NONE. */
enum message_type client_request_type(const struct client *client, int wait);
/* Abandons the request |wait|. */
void client_forget(struct client *client, int wait);

/* A registered resource manager answers some requests in the daemon's place: client/manager.h. */

/* These requests check their parameters and return a wait number or an error. |argv| and
 * |environment| end with NULL and may be NULL. */
int client_spawn(struct client *client, const char *file, char *const *argv, int flags,
                 const char *where, int count, char *const *environment,
                 const struct wire_caller *caller);
int client_addhosts(struct client *client, char *const *names, int count);
int client_delhosts(struct client *client, char *const *names, int count);
int client_mstat(struct client *client, const char *host);
/* Registers this task as |service| (core/replicated/service.h). |tracer| is NULL except for a
 * tracer; its tid is ignored. The answer is TM_DONE, or for a resource manager TM_HOSTS with its
 * predecessor's tid as status. */
int client_register(struct client *client, int service, const struct client_tracer *tracer);
int client_pstat(struct client *client, int tid);
/* These have no answer. They return 0 or an error. */
int client_sendsig(struct client *client, int tid, int signal);
int client_notify(struct client *client, int what, int tag, int count, const int *tids);

/* ---- groups ---- */

/* Caches a copy of |info| if this task is a member. For a frozen group it is valid until the task
 * leaves; for any other while its shared-memory barrier is open (libpvm/memory/barrier.h). */
void client_cache_group(struct client *client, const struct wire_group_info *info);
/* NULL if |name| is not cached. */
const struct wire_group_info *client_cached_group(const struct client *client, const char *name);
static inline bool client_group_is_frozen(const struct wire_group_info *info)
{
    return info->state == 1; /* enum group_state of the daemon */
}
/* Drops |name| from the cache; NULL = all groups. */
void client_forget_group(struct client *client, const char *name);

/* ---- mailboxes (API-63 to API-69) ---- */

/* These requests check their parameters and return a wait number or an error. The answer is TM_INFO
 * for recvinfo and lookup, TM_INFOLIST for listinfo, else TM_DONE; its status is an index or an
 * error. A message above WIRE_MBOX_BYTES_MAX fails with PvmNoMem. */
int client_putinfo(struct client *client, const char *name, int mid, int flags);
int client_insert(struct client *client, const char *name, int index, int flags, int value);
int client_recvinfo(struct client *client, const char *name, int index, int flags);
int client_lookup(struct client *client, const char *name, int index);
int client_delinfo(struct client *client, const char *name, int index, int flags);
int client_listinfo(struct client *client, const char *pattern);
/* Deletes entries that have no owner or one in |tids|. |name| NULL and |index| -1 match all. */
int client_resetinfo(struct client *client, const char *name, int index, const int *tids,
                     size_t count);
/* Makes the message in |info| the active receive buffer; its mid, or an error. */
int client_take_info(struct client *client, const struct wire_tm_info *info);
/* Unpacks an int from |info| into *value, if there is one and |value| is not NULL. */
int client_info_value(struct client *client, const struct wire_tm_info *info, int *value);

#endif
