/* SPDX-License-Identifier: BSD-3-Clause */
/* Accepts connections, reads their frames and queues frames for them.
 *
 * A task connects to the daemon's socket, and sends TM_ENROL. It may also offer shared memory with
 * TM_ATTACH (share.h). Its messages then take the pair in that memory, while control frames keep to
 * the socket. To keep their order, a control frame is held until the pair has been read, and the
 * core hears of a closed socket only after both are empty. Otherwise a task's exit would overtake
 * its last messages. */
#include "pvmd/conns/conns.h"

#include "base/mem.h"
#include "os/clock.h"
#include "os/limits.h"
#include "os/spill.h"
#include "os/unixsock.h"
#include "pvmd/conns/barrier.h"
#include "pvmd/conns/conn.h"
#include "pvmd/conns/share.h"
#include "pvmd/conns/share_in.h"
#include "pvmd/conns/share_out.h"
#include "pvmd/watchdog/watchdog.h"
#include "system/peer.h"
#include "system/proctable.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

enum {
    ACCEPTS_PER_TURN = 64,
    FILES_PER_SHARER = 2 * FDS_MAX, /* the descriptors of shared memory get half of the limit */
    TURNS_PER_CLOCK_READ = 16,
    HELD_TURNS_MAX = 16 /* so that constant publishing cannot starve a control frame */
};
#define ACCEPT_RETRY_NS UINT64_C(100000000)

static void conn_destroy(struct conn *conn)
{
    map_remove(&conn->daemon->conns, conn->number);
    list_remove(&conn->ready);
    if (conn->may_share)
        conn->daemon->sharing_conns--;
    share_free(conn);
    slice_drop(&conn->held);
    stream_destroy(conn->stream);
    mem_free(conn);
}

/* ---- the process behind a connection ---- */

/* Returns 0 if the process table does not tell at once. */
static uint64_t read_start_ticks(uint32_t pid)
{
    struct process process = {0};
    if (proctable_is_direct())
        proctable_read((pid_t)pid, &process);
    return process.started_ticks;
}

/* Returns the pid that TM_ENROL states, or 0 if that cannot be a task: a task is a living process
 * of our user, and neither this daemon nor its watchdog. */
static uint32_t check_stated_pid(const struct daemon *daemon, const struct frame *frame)
{
    struct arena arena = {0};
    struct message message;
    pid_t pid = 0;
    if (message_decode(frame->body.data, frame->body.length, &arena, &message) == 0)
        pid = (pid_t)message.tm_enrol.pid;
    arena_fini(&arena);
    if (pid <= 0 || pid == getpid() || pid == daemon->watchdog->pid || kill(pid, 0) < 0)
        return 0;
    return (uint32_t)pid;
}

/* Called for TM_ENROL. A child needs no start time, because its pid stays taken until we reap
 * it. */
static void identify_process(struct conn *conn, const struct frame *frame)
{
    if (conn->tells_pid)
        conn->pid = check_stated_pid(conn->daemon, frame);
    if (conn->pid && !children_have_pid(conn->daemon->children, conn->pid))
        conn->started_ticks = read_start_ticks(conn->pid);
}

/* A connection outlives its process while its last frames wait to be read, or while a descendant
 * holds the socket. Another process may have the pid by then. */
static bool is_same_process(const struct conn *conn)
{
    if (conn->has_ended)
        return false;
    const uint64_t ticks = read_start_ticks(conn->pid);
    return !ticks || !conn->started_ticks || ticks == conn->started_ticks;
}

bool conns_have_pid(const struct daemon *daemon, uint32_t pid)
{
    MAP_EACH(const struct conn, conn, &daemon->conns) {
        if (conn->pid == pid && is_same_process(conn))
            return true;
    }
    return false;
}

/* ---- from the task ---- */

static size_t frame_bytes(const uint8_t *bytes)
{
    struct frame_header header;
    return frame_header_decode(bytes, &header) < 0 ? 0 : FRAME_HEADER_BYTES + (size_t)header.length;
}

static bool is_message(const struct frame *frame, enum message_type type)
{
    struct rd rd = rd_init(frame->body.data, frame->body.length);
    return frame->kind == FRAME_CONTROL && rd_u16(&rd) == type;
}

/* A control frame should follow the messages that the task published before it. TM_EXIT must,
 * because nothing is read after it. */
static bool must_wait(const struct conn *conn, const struct frame *frame)
{
    if (frame->kind != FRAME_CONTROL || share_is_read(conn))
        return false;
    return is_message(frame, TM_EXIT) ||
           (conn->held_turns < HELD_TURNS_MAX && !share_is_paused(conn));
}

static void deliver_frame(struct conn *conn, const struct frame *frame)
{
    struct event event = {.kind = EVENT_CONN_FRAME, .conn = conn->number, .frame = *frame};
    if (is_message(frame, TM_ATTACH))
        event.fds = share_accept(conn);
    else if (is_message(frame, TM_HALT) || is_message(frame, TM_AWAIT_HALT))
        conn->asked_halt = true;
    else if (is_message(frame, TM_ENROL))
        identify_process(conn, frame);
    else if (is_message(frame, TM_EXIT))
        stream_drop_postponed(conn->stream);
    event.pid = conn->pid;
    daemon_event(conn->daemon, &event);
}

static void pause_as_needed(struct conn *conn)
{
    stream_pause(conn->stream, conn->is_paused || conn->held.buf);
}

static void got_frame(void *context, struct slice raw)
{
    struct conn *conn = context;
    struct frame frame;
    if (frame_from_raw(raw, &frame) < 0)
        return; /* unreachable: frame_bytes() has checked the header */
    if (must_wait(conn, &frame))
        share_turn(conn);
    if (must_wait(conn, &frame)) {
        conn->held = slice_hold(raw);
        conn->held_turns = 0;
        pause_as_needed(conn);
        conn_make_ready(conn);
    } else {
        deliver_frame(conn, &frame);
    }
    frame_drop(&frame);
}

static void deliver_held(struct conn *conn)
{
    struct frame frame;
    conn->held_turns++;
    if (conn->is_cut || frame_from_raw(conn->held, &frame) < 0) {
        slice_drop(&conn->held);
        return;
    }
    if (!must_wait(conn, &frame)) {
        slice_drop(&conn->held);
        conn->held_turns = 0;
        pause_as_needed(conn);
        deliver_frame(conn, &frame);
    }
    frame_drop(&frame);
}

static void got_closed(void *context, const char *why)
{
    conn_lost(context, why);
}

/* Called once all earlier input has been read. */
static void report_closed(struct conn *conn)
{
    struct event event = {.kind = EVENT_CONN_CLOSED, .conn = conn->number, .text = conn->why};
    conn->dead = true;
    daemon_event(conn->daemon, &event);
}

/* Packs the origin of a queued frame into the stream's mark, from which got_taken() unpacks it. */
static struct stream_mark mark_of(const struct origin *origin)
{
    return (struct stream_mark){.a = origin->peer,
                                .b = (uint64_t)origin->source << 32 | origin->destination};
}

static void got_taken(void *context, uint64_t bytes, struct stream_mark mark)
{
    struct conn *conn = context;
    struct event event = {
        .kind = EVENT_CONN_TAKEN,
        .conn = conn->number,
        .count = bytes,
        .origin = {.peer = mark.a,
                   .source = (uint32_t)(mark.b >> 32),
                   .destination = (uint32_t)mark.b},
    };
    if (mark.a != CONN_MARK_UNCOUNTED.a)
        daemon_event(conn->daemon, &event);
}

static void got_written(void *context)
{
    share_wrote(context);
}

/* ---- accepting ---- */

/* Returns false if descriptors are so short that |fd| could not go to a helper (os/spill.h). The
 * caller then stops accepting for a while. */
static bool conn_open(struct daemon *daemon, int fd, uint32_t pid, bool is_far)
{
    const int failure = limits_is_within(fd, LIMITS_MOST) ? 0 : spill(&fd);
    if (failure)
        log_line(daemon->log, LOG_LEVEL_WARN,
                 "descriptors are short (%s), so new tasks wait: end some, or raise `ulimit -n`",
                 strerror(failure));
    struct stream_handler handler = {.header_bytes = FRAME_HEADER_BYTES,
                                     .frame_bytes = frame_bytes,
                                     .frame = got_frame,
                                     .closed = got_closed,
                                     .taken = got_taken,
                                     .written = got_written,
                                     .ready = conn_make_ready};
    struct conn *conn = mem_calloc(1, sizeof(*conn));
    handler.context = conn;
    struct stream *stream = conn ? stream_create(daemon->loop, fd, &handler) : NULL;
    if (!stream) {
        log_line(daemon->log, LOG_LEVEL_WARN, "process %u: no memory for its connection", pid);
        mem_free(conn);
        spill_close(fd);
        return !failure;
    }
    *conn = (struct conn){.daemon = daemon, .number = daemon->next_conn++, .stream = stream};
    conn->pid = pid == PEER_PID_FOREIGN ? 0 : pid;
    conn->tells_pid = pid == PEER_PID_UNTOLD && !is_far;
    list_init(&conn->ready);
    if (map_put(&daemon->conns, conn->number, conn) < 0) {
        conn_destroy(conn);
        return !failure;
    }
    conn->may_share =
        !is_far && !is_spilled(fd) && daemon->sharing_conns < limits_files() / FILES_PER_SHARER;
    if (conn->may_share)
        daemon->sharing_conns++;
    struct event event = {.kind = EVENT_CONN_OPENED,
                          .conn = conn->number,
                          .pid = conn->pid,
                          .is_far = is_far,
                          .is_socket_only = !conn->may_share};
    daemon_event(daemon, &event);
    return !failure;
}

void conns_take(struct daemon *daemon, int fd, uint32_t pid)
{
    conn_open(daemon, fd, pid, true);
}

static void pause_accepting(struct daemon *daemon)
{
    if (daemon->listener_watch)
        loop_watch_set(daemon->listener_watch, 0);
    loop_timer_set(daemon->listener_retry, clock_now_ns() + ACCEPT_RETRY_NS);
}

static void listener_ready(void *context, int events)
{
    struct daemon *daemon = context;
    for (int i = 0; i < ACCEPTS_PER_TURN && daemon->listener_watch; i++) {
        int fd;
        uint32_t pid, uid;
        switch (unixsock_accept(daemon->listener, &fd, &pid, &uid)) {
        case UNIXSOCK_ACCEPTED:
            if (conn_open(daemon, fd, pid, false))
                break;
            pause_accepting(daemon);
            return;
        case UNIXSOCK_NONE:
            return;
        case UNIXSOCK_STRANGER:
            log_line(daemon->log, LOG_LEVEL_WARN, "user %u, process %u: refused, not our user", uid,
                     pid);
            break;
        case UNIXSOCK_EXHAUSTED:
            log_line(daemon->log, LOG_LEVEL_WARN, "cannot accept a connection: %s; trying again",
                     strerror(errno));
            pause_accepting(daemon);
            return;
        }
    }
}

static void resume_accepting(void *context)
{
    struct daemon *daemon = context;
    if (daemon->listener_watch)
        loop_watch_set(daemon->listener_watch, LOOP_READABLE);
}

static void stop_listening(struct daemon *daemon)
{
    if (!daemon->listener_watch)
        return;
    loop_watch_close(daemon->listener_watch);
    close(daemon->listener);
    daemon->listener_watch = NULL;
}

int conns_listen(struct daemon *daemon, int listener)
{
    struct loop_watch *watch = loop_watch_input(daemon->loop, listener, listener_ready, daemon);
    if (!watch) {
        close(listener);
        return -1;
    }
    stop_listening(daemon);
    daemon->listener = listener;
    daemon->listener_watch = watch;
    return 0;
}

int conns_start(struct daemon *daemon)
{
    daemon->listener_retry = loop_timer_open(daemon->loop, resume_accepting, daemon);
    return daemon->listener_retry ? conns_listen(daemon, daemon->listener) : -1;
}

/* ---- turns ---- */

static bool conn_turn(struct conn *conn)
{
    bool more = share_turn(conn);
    if (conn->held.buf)
        deliver_held(conn);
    share_announce(conn, node_conn_backlog_time(conn->daemon->node, conn->number));
    more = stream_turn(conn->stream) || more;
    if (conn->has_ended && !conn->dead && !conn->held.buf && share_is_read(conn))
        report_closed(conn);
    return more;
}

bool conns_turn(struct daemon *daemon)
{
    struct list now;
    list_init(&now);
    list_splice_back(&now, &daemon->ready_conns);
    for (unsigned turns = 1; !list_is_empty(&now); turns++) {
        if (turns % TURNS_PER_CLOCK_READ == 0 && daemon_owes_flush(daemon)) {
            list_splice_back(&now, &daemon->ready_conns); /* keep the order of the rest */
            list_splice_back(&daemon->ready_conns, &now);
            break;
        }
        struct conn *conn = LIST_FIRST_ENTRY(struct conn, &now, ready);
        list_remove(&conn->ready);
        bool more = !conn->dead && conn_turn(conn);
        if (conn->dead || stream_is_finished(conn->stream))
            conn_destroy(conn);
        else if (more)
            conn_make_ready(conn);
    }
    return !list_is_empty(&daemon->ready_conns);
}

void conns_close(struct daemon *daemon)
{
    stop_listening(daemon);
    MAP_EACH(struct conn, conn, &daemon->conns) {
        /* pvm_halt() returns when its connection ends, which must be at our exit. */
        if (conn->asked_halt)
            daemon->end.halter_fd = stream_keep_open(conn->stream);
        stream_close_after_flush(conn->stream);
        conn_make_ready(conn);
    }
}

bool conns_are_flushed(const struct daemon *daemon)
{
    return daemon->conns.count == 0;
}

void conns_drop(struct daemon *daemon)
{
    while (daemon->conns.count > 0)
        conn_destroy(daemon->conns.entries[daemon->conns.count - 1].value);
    barriers_destroy(daemon);
}

void conns_destroy(struct daemon *daemon)
{
    conns_drop(daemon);
    map_fini(&daemon->conns);
    stop_listening(daemon);
    loop_timer_close(daemon->listener_retry);
    daemon->listener_retry = NULL;
}

/* ---- effects ---- */

void perform_conn_send(struct daemon *daemon, struct effect *effect)
{
    struct conn *conn = map_get(&daemon->conns, effect->conn);
    if (!conn || conn->dead)
        return;
    const struct frame *frame = &effect->frame;
    struct fds *fds = effect->fds_of ? share_fds(conn, effect->fds_of) : NULL;
    const bool is_outdated = effect->flag && effect->fds_of && !fds;
    if (is_outdated || share_write(conn, effect)) {
        if (stream_has_postponed(conn->stream))
            conn_make_ready(conn);
        const struct event taken = {
            .kind = EVENT_CONN_TAKEN, .conn = conn->number, .ticket = effect->ticket};
        daemon_event(daemon, &taken);
        return;
    }
    uint8_t header[FRAME_HEADER_BYTES + FRAME_TIME_BYTES];
    int result;
    share_announce(conn, frame->time);
    if (frame->raw.buf && !frame->time) {
        result = stream_send(conn->stream, NULL, 0, frame->raw, mark_of(&effect->origin));
    } else {
        const size_t header_bytes = frame_timed_header_encode(frame, header);
        result = stream_send_fds(conn->stream, header, header_bytes, frame->body, fds,
                                 mark_of(&effect->origin));
    }
    conn_make_ready(conn);
    if (result < 0)
        conn_lost(conn, "no memory to queue a message for it"); /* a gap would break the order */
}

void perform_conn_pause(struct daemon *daemon, struct effect *effect)
{
    struct conn *conn = map_get(&daemon->conns, effect->conn);
    if (!conn)
        return;
    conn->is_paused = effect->flag;
    pause_as_needed(conn);
    if (!effect->flag)
        conn_make_ready(conn); /* frames may wait in its buffer */
}

void perform_conn_close(struct daemon *daemon, struct effect *effect)
{
    struct conn *conn = map_get(&daemon->conns, effect->conn);
    if (!conn)
        return;
    conn->is_cut = true;
    stream_close_after_flush(conn->stream);
    conn_make_ready(conn);
}
