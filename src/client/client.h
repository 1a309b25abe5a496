/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The library of one task without its sockets: message buffers, packing, matching, sequences,
 * requests. libpvm puts a blocking interface and a transport round it; the simulator makes whole
 * tasks of it.
 *
 * Nothing here blocks. Frames from the daemon go in by client_input(); frames for the daemon are
 * pulled out by client_pull() (whole frames) or client_out_pieces() (bytes for a vectored write).
 * "Now" does not exist: time-outs are the caller's.
 *
 * Unless said otherwise a function returns a PVM result: negative = one of enum client_error, else
 * as the public call of the same name (manual page pvm_<name>(3)); nothing is changed when it
 * fails. Pointers passed in are borrowed for the call. No call prints, and none touches errno.
 */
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

#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>

/* CLIENT_PvmBadParam and so on: the numbers of pvm3.h, which a pure layer does not include. */
enum client_error {
#define CLIENT_ERROR(name, status, code, text) CLIENT_##name = code,
    ERROR_TABLE(CLIENT_ERROR)
#undef CLIENT_ERROR
};
/* "Bad parameter"; "Error 9" never: NULL for a code without a row. */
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

/* What a shell with routes beside the frames offers (docs/datapath.md); all NULL = frames only. */
struct client_routes {
    void *context;
    /* A buffer for packing, of about |wanted| bytes, that a route can pass on without a copy; NULL:
     * buf_create() is used. */
    struct buf *(*room)(void *context, size_t wanted);
    /* There is much to say to |tid|: a route would be good. Asked once for each peer; for tasks of
     * other hosts |tid| is the daemon's. */
    void (*wanted)(void *context, int tid);
    /* The same two for direct routes to tasks of other hosts. Asked again when one was lost. */
    void (*want_direct)(void *context, int tid);
    /* |tid| was watched (client_watch()) and has ended. */
    void (*ended)(void *context, int tid);
    /* |tid| has ended, and the notice of it waits for client_direct_closed(). */
    void (*ending)(void *context, int tid);
};

struct client_config {
    struct client_routes routes;
    uint32_t signature; /* CST-15; client_signature_native() outside of tests */
    /* True: PvmDataInPlace pieces are copied when sent. False: the caller keeps them unchanged
     * until the outbox is empty again (libpvm sends before it returns). */
    bool copy_in_place;
    bool wants_reasons; /* of the daemon: client/reason.h */
    size_t piece_bytes; /* longer messages go to a mailbox in such pieces; 0 outside of tests */
};

/* The registered tracer (API-82): where events and output are to go, and how. */
struct client_tracer {
    int tid; /* 0 = there is none */
    int trace_context, trace_tag, output_context, output_tag;
    int buffer, options;
    char mask[36]; /* Pvmtmask */
};

/* Who this task is; filled by the daemon's answer to enrolment. */
struct client_identity {
    int tid;                 /* 0 = not enrolled */
    int parent;              /* tid, or CLIENT_PvmNoParent, CLIENT_PvmParentNotSet */
    int daemon_tid;          /* of this host: S bit and host number */
    struct wire_sink output; /* where the daemon sends our output; tid 0 = nowhere */
    struct wire_sink trace;
    const char *host_name; /* until the next enrolment or client_destroy() */
    /* Registered services, as the daemon says whenever that changes. */
    int manager; /* tid of the resource manager, 0 = none */
    struct client_tracer tracer;
    bool is_suspended;    /* its host reaches no majority */
    uint32_t resumptions; /* how often that has ended */
};

/* What belongs to one thread of the program (decision D14): zeroed at first. A buffer is active in
 * one thread: who makes it active takes it from the other. */
struct client_thread {
    int send_mid; /* active buffers */
    int receive_mid;
    int context;
    uint64_t refused; /* client_skip_refused() */
    struct reasons reasons;
    bool is_listed;
    struct client_thread *next;
};
/* Calls concern |thread| until the next client_enter(); NULL = the client's own. One thread at a
 * time is in the client. |thread| stays where it is until client_thread_end(). */
void client_enter(struct client *client, struct client_thread *thread);
/* |thread| has ended: frees its active buffers, as its next receive and initsend would have. */
void client_thread_end(struct client *client, struct client_thread *thread);

/* Data signature of the machine this was compiled for (CST-15). */
uint32_t client_signature_native(void);
/* NULL without memory. */
struct client *client_create(const struct client_config *config);
void client_destroy(struct client *client);
/* Queues TM_ENROL: the first frame of a connection. |cookie| from PVMEPID or 0; |name| may be
 * NULL. */
int client_enrol(struct client *client, uint32_t pid, uint64_t cookie, const char *name);
/* 1 enrolled; 0 no answer yet; negative: refused, *error (may be NULL) gets the daemon's words. */
int client_enrolled(struct client *client, const char **error);
const struct client_identity *client_identity(const struct client *client);
/* Before TM_EXIT: what kept messages borrow from others' memory, who take it back when this task is
 * gone, is copied. Without memory for it they stay as they are. */
void client_own_bodies(struct client *client);
/* The connection is gone (lost, or after the answer to TM_EXIT): forgets the tid, waiting and
 * half messages, sequences, unanswered requests and the outbox. Buffers that have a mid and
 * options stay. */
void client_leave(struct client *client);

/* ---- frames ---- */

/* One frame from the daemon. 0 = taken; a frame that makes no sense is dropped and counted.
 * CLIENT_PvmNoMem = nothing changed: feed the same frame again later. */
int client_input(struct client *client, const struct frame *frame);
/* The next frame for the daemon, with references of its own, its body in one piece: 1; 0 = none;
 * CLIENT_PvmNoMem. Not while client_out_sent() has left a frame half sent. */
int client_pull(struct client *client, struct frame *frame);

/* One whole message of |source| that came by a route. As client_input(). */
int client_input_desc(struct client *client, int source, const struct msg_desc *desc);
/* From now on messages for |tid| (the daemon's: for everybody who has no route of his own) go by
 * |route|; NULL = as frames again. 0 or PvmNoMem. */
int client_set_route(struct client *client, int tid, struct client_route *route);

/* ---- direct routes (docs/datapath.md, "Between hosts") ---- */

/* From now on messages for |tid|, a task of another host, go by |route| when it takes them; NULL =
 * it is lost. 0 or PvmNoMem. */
int client_set_direct(struct client *client, int tid, struct client_route *route);
/* Whether the program lets others have one (PvmRoute). */
bool client_may_direct(const struct client *client);
/* |tid| may say something by a direct route from now on: a notice of its end waits until this is
 * over. |is_torn|: it may have been cut off, and messages lost with it. 0 or PvmNoMem. */
int client_direct_opened(struct client *client, int tid);
void client_direct_closed(struct client *client, int tid, bool is_torn);
/* A notice waits for messages that may have been lost so: client_skip_missing() is to be called now
 * and then. When the daemons bring nothing of that task for a minute, the rest is given out;
 * true: it was. */
bool client_is_lacking(const struct client *client);
bool client_skip_missing(struct client *client, uint64_t now_ns);
/* By the daemon: a message that a route had taken and did not bring over. 0 or PvmNoMem. */
int client_send_again(struct client *client, int tid, const struct msg_desc *desc);
/* Delivers the PvmRouteAdd notices, or PvmRouteDelete if |descriptor| is -1. True if it did any. */
bool client_route_changed(struct client *client, int tid, int descriptor);

struct client_piece {
    const void *data;
    size_t length;
};
/* The first pieces of what is to be sent, at most |max|; returns how many (0 = nothing waits).
 * Valid until the next call on |client|. */
size_t client_out_pieces(const struct client *client, struct client_piece *pieces, size_t max);
/* |length| bytes of them were sent. */
void client_out_sent(struct client *client, size_t length);
bool client_out_is_empty(const struct client *client);

struct client_stats {
    uint64_t frames_bad;    /* dropped: made no sense */
    uint64_t duplicates;    /* dropped: message of a sequence that was delivered before */
    uint64_t messages_torn; /* dropped: FRAME_ABORT, or lengths that do not add up */
    uint64_t notices_held;  /* waited for a message that was to come before them */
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

/* |count| items of |type| at |items|, |stride| items apart, into the active send buffer. A
 * message that was received can be added to, and sent on. */
int client_pack(struct client *client, enum client_type type, const void *items, int count,
                int stride);
/* Out of the active receive buffer. After PvmNoData nothing was taken. */
int client_unpack(struct client *client, enum client_type type, void *items, int count, int stride);
int client_pack_text(struct client *client, const char *text);
/* |text| must have room, as ever: see client_unpack_text_bound() for callers that can say how
 * much. */
int client_unpack_text(struct client *client, char *text);
/* As above; a string that needs more than |size_bytes| is PvmOverflow and stays unread. */
int client_unpack_text_bound(struct client *client, char *text, size_t size_bytes);
int client_vpackf(struct client *client, const char *format, va_list args);
int client_vunpackf(struct client *client, const char *format, va_list args);
int client_packf(struct client *client, const char *format, ...);
int client_unpackf(struct client *client, const char *format, ...);

/* ---- sending (API-47 to API-49) ---- */

/* Queues the active send buffer for |tid|; it stays active. A body of 2 GiB or more cannot come
 * about: the packing that would make it returns PvmOverflow and leaves the buffer as it was. */
int client_send(struct client *client, int tid, int tag);
int client_mcast(struct client *client, const int *tids, int count, int tag);
/* |type| is PVM_BYTE and so on (CST-10). */
int client_psend(struct client *client, int tid, int tag, const void *items, int count, int type);
/* The same, in |context|, if |tid| has a route of its own, and so this machine's format: 1; else 0,
 * or an error. */
int client_send_near(struct client *client, int tid, int tag, int context, const void *bytes,
                     size_t length);
/* Whether a message went through the daemon to another task of this host since the last call. */
bool client_take_relayed(struct client *client);

/* ---- receiving (API-51 to API-55): what has been fed and is delivered ---- */

/* Frees the active receive buffer; takes the first match, makes it active, returns its mid; 0 =
 * none. */
int client_receive(struct client *client, int tid, int tag);
/* The two polls. They search the messages that the program has seen and one more (client/queue.h).
 * The first is as client_receive(). The second returns the mid of the match, which stays. */
int client_nrecv(struct client *client, int tid, int tag);
int client_probe(struct client *client, int tid, int tag);
/* True when a poll is sure to find a message. Changes nothing that a program can notice. */
bool client_can_poll(struct client *client, int tid, int tag);
/* Polls can find every message that was delivered so far. */
void client_see_all(struct client *client);
/* How many messages were delivered so far. */
uint64_t client_arrivals(const struct client *client);
/* The next search goes on with one that failed at |arrivals|: the program's matcher is not asked
 * again about the messages that it refused then. */
void client_skip_refused(struct client *client, uint64_t arrivals);
/* Counts the program's messages that wait, by tag and context. The list of the result lies in
 * |kinds|, and has the |room| oldest kinds at most. */
struct wire_tm_unread client_unread(const struct client *client, struct wire_unread *kinds,
                                    size_t room);
/* What |count| items of a public |type| take here; 0 when they are none. */
size_t client_items_bytes(int count, int type);
/* Copies the body of the first match, at most |size_bytes|; 1, or 0 = none. Any result pointer
 * may be NULL; *length is of the whole body. The active buffers stay as they are. */
int client_precv(struct client *client, int tid, int tag, void *items, int count, int type,
                 int *source, int *found_tag, int *length);
/* The next client_precv() of |tid| and |tag| will find |desc| of that task and nothing else,
 * when it is fed: its body may lie there already. */
bool client_is_next(struct client *client, int tid, int tag, const struct msg_desc *desc);
/* What client_send_near() sent, whatever the matcher: its length; 0 = nothing is there; PvmBadMsg =
 * the first match is longer than |room|, or in another format, and stays. */
int client_take_near(struct client *client, int tid, int tag, int context, void *bytes,
                     size_t room);
/* Asks the daemon, once, to say when |tid| ends: for a receive that waits for it alone (decision
 * D15). 0 or an error; nothing to do for what is no other task. */
int client_watch(struct client *client, int tid);
/* PvmNoTask, or PvmHostFail when its host went: |tid| has ended and all it sent was delivered.
 * Told once, then asked anew: a tid may come again. 0 = not known to have ended. With |again|
 * only what was told before and not contradicted since: for receives that end by themselves. */
int client_end(struct client *client, int tid, bool again);
/* pvm_recvf(): NULL = the default matcher, which alone looks at contexts. Returns the previous
 * one. */
typedef int (*client_matcher_f)(int mid, int tid, int tag);
client_matcher_f client_set_matcher(struct client *client, client_matcher_f matcher);
/* The default rule, for custom matchers that fall back on it. 1 or 0. */
int client_match_default(const struct client *client, int mid, int tid, int tag);
/* |hook| sees every message in TID_CONTEXT_CONTROL when it is delivered, as the active receive
 * buffer, with no send buffer; true = dealt with, it is freed. It may pack, unpack and send,
 * nothing else. */
typedef bool (*client_hook_f)(void *argument, int mid, int tag);
void client_set_hook(struct client *client, client_hook_f hook, void *argument);
/* Message handlers (API-57, API-58). From now on |function| gets every message of |source|, |tag|
 * and |context| (-1 = any) that is delivered, instead of the queue. A number of its own; PvmExists
 * when another handler would get some of these too. */
typedef int (*client_handler_f)(int mid);
int client_add_handler(struct client *client, int source, int tag, int context,
                       client_handler_f function);
/* PvmBadParam, PvmNotFound. Messages that wait for it then wait to be received. */
int client_delete_handler(struct client *client, int handler);
void client_clear_handlers(struct client *client);
/* What |handler| is for: 1; 0 = there is none now, PvmNotFound = nor beyond. */
int client_handler_fields(const struct client *client, int handler, int *source, int *tag,
                          int *context);
/* False = client_run_handlers() has nothing to do and will have nothing. */
bool client_has_handlers(const struct client *client);
/* To be called where nothing else is under way and before it is said that no message is there:
 * calls the handlers of all that was delivered. |call| (NULL: just does it) calls |function|, with
 * what the shell wants to do before and after; |context| is current meanwhile, the message is the
 * active receive buffer and there is no send buffer. A handler may call everything, this too; it is
 * not called anew while it runs. 1 = something was dealt with, or can be received now; 0 = nothing;
 * PvmNoMem: call again, nothing is lost. */
typedef void (*client_call_f)(client_handler_f function, int mid, int context);
int client_run_handlers(struct client *client, client_call_f call);
/* |lost| is called when |host| (its base tid) is gone, after all that came from it was
 * delivered. It may do what a hook may. */
typedef void (*client_lost_f)(void *argument, int host);
void client_set_lost(struct client *client, client_lost_f lost, void *argument);

/* ---- tracing: messages for the trace sink (libpvm/trace.h) ---- */

/* Queues |records| (wire/trace.h) for |sink|, whatever the program has active. 0 or an error. */
int client_trace(struct client *client, const struct wire_sink *sink, const struct wr *records);
/* The active send buffer as an event of the program's own; it can be sent again. */
int client_trace_user(struct client *client, const struct wire_sink *sink);
/* Begins the message |mid| (PvmDataTrace) as such an event has to begin. 0 or an error. */
int client_trace_begin(struct client *client, int mid, int64_t time_us);

int client_getcontext(const struct client *client);
int client_setcontext(struct client *client, int context);

/* ---- options (API-61): client/opts.def ---- */

/* 0 and *value, or PvmBadParam. */
int client_getopt(const struct client *client, int option, int *value);
/* 0, or an error. *tell_daemon (may be NULL) true: the caller is to send TM_SETSINKS with
 * client_identity()'s sinks. */
int client_setopt(struct client *client, int option, int value, bool *tell_daemon);
/* Output and trace of this task go there from now on, and of what it spawns; its daemon is told. */
void client_redirect(struct client *client, const struct wire_sink sinks[2]);
/* Where the output (trace) of tasks spawned from here goes. */
void client_child_sinks(const struct client *client, struct wire_sink sinks[2]);

/* ---- requests ---- */

/* Queues |request| (a TM message, not TM_ENROL) with a fresh wait number, set in it. Returns the
 * number (positive) to ask client_answer() with, 0 for messages that have no answer, or an
 * error. */
int client_request(struct client *client, struct message *request);
/* The answer to |wait|: 1, decoded into |arena|, and forgotten here; 0 = not yet; PvmNoMem: ask
 * again; PvmBadMsg: it came but cannot be read (forgotten); PvmSysErr: unknown, or lost with the
 * connection. */
int client_answer(struct client *client, int wait, struct arena *arena, struct message *answer);
/* Which message |wait| waits for the answer to. */
enum message_type client_request_type(const struct client *client, int wait);
/* Nobody will ask for the answer to |wait|. */
void client_forget(struct client *client, int wait);

/* What the resource manager answers is asked of it (client/manager.h); the caller sees no
 * difference. */

/* The requests with rules of their own; each checks its parameters and returns a wait number, or
 * an error. |argv| ends with NULL and may be NULL, |environment| likewise. */
int client_spawn(struct client *client, const char *file, char *const *argv, int flags,
                 const char *where, int count, char *const *environment);
int client_addhosts(struct client *client, char *const *names, int count);
int client_delhosts(struct client *client, char *const *names, int count);
int client_mstat(struct client *client, const char *host);
/* |service| as core/replicated/service.h numbers them; |tracer| (its tid is not read) for that one,
 * else NULL. Answered by TM_DONE; for a resource manager TM_HOSTS, status the tid of the one
 * before. */
int client_register(struct client *client, int service, const struct client_tracer *tracer);
int client_pstat(struct client *client, int tid);
/* No answer comes: 0 or an error. */
int client_sendsig(struct client *client, int tid, int signal);
int client_notify(struct client *client, int what, int tag, int count, const int *tids);

/* ---- groups ---- */

/* Keeps what the daemon said of a group of which this task is a member. Of a frozen one it is good
 * until the task leaves; of an open one the caller knows how long (libpvm/barrier.h). */
void client_cache_group(struct client *client, const struct wire_group_info *info);
/* What was kept, or NULL. */
const struct wire_group_info *client_cached_group(const struct client *client, const char *name);
static inline bool client_group_is_frozen(const struct wire_group_info *info)
{
    return info->state == 1; /* enum group_state of the daemon */
}
/* This task leaves |name|, or it is an open group and changed. NULL = all. */
void client_forget_group(struct client *client, const char *name);

/* ---- mailboxes (API-63 to API-69) ---- */

/* Requests, each checks its parameters and returns a wait number, or an error. Answered by TM_DONE
 * with an index or an error: put, insert, delete, reset; TM_INFO, its status the index: receive,
 * lookup; TM_INFOLIST: list. A message longer than WIRE_MBOX_BYTES_MAX is PvmNoMem. */
int client_putinfo(struct client *client, const char *name, int mid, int flags);
int client_insert(struct client *client, const char *name, int index, int flags, int value);
int client_recvinfo(struct client *client, const char *name, int index, int flags);
int client_lookup(struct client *client, const char *name, int index);
int client_delinfo(struct client *client, const char *name, int index, int flags);
int client_listinfo(struct client *client, const char *pattern);
/* |name| NULL = all classes, |index| -1 = all: entries that nobody owns, or one of |tids|. */
int client_resetinfo(struct client *client, const char *name, int index, const int *tids,
                     size_t count);
/* Makes the message in |info| the active receive buffer; its mid, or an error. */
int client_take_info(struct client *client, const struct wire_tm_info *info);
/* The number in it; *value (may be NULL) is left as it is when there is none. 0 or an error. */
int client_info_value(struct client *client, const struct wire_tm_info *info, int *value);

#endif
