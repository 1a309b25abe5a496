/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the greeting of a new stream, and answers it. */
#include "pvmd/carry/incoming.h"

#include "base/mem.h"
#include "carry/record.h"
#include "os/clock.h"
#include "os/fds.h"
#include "os/unixsock.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

struct incoming {
    struct carrier carrier;
    struct list link; /* in carriers.arrivals until it has greeted */
    /* The connection of `pvmd -carry`, which keeps the login alive while it is open. -1 for the
     * channel of the start. */
    int connection;
    struct loop_watch *watch;
    int fds[FDS_MAX]; /* input and output, until the records begin */
    size_t fd_count;
    size_t length;
    char line[CARRY_GREETING_BYTES];
};

static void incoming_free(struct incoming *arrival)
{
    carrier_finish(&arrival->carrier);
    record_stream_destroy(arrival->carrier.records);
    loop_watch_close(arrival->watch);
    fds_close(arrival->fds, arrival->fd_count);
    if (arrival->connection >= 0)
        close(arrival->connection);
    else
        arrival->carrier.daemon->uses_channel = false;
    list_remove(&arrival->link);
    mem_free(arrival);
}

static void incoming_close(struct carrier *carrier, bool is_sound)
{
    (void)is_sound;
    incoming_free(CONTAINER_OF(carrier, struct incoming, carrier));
}

static void incoming_ended(struct carrier *carrier, bool is_invalid)
{
    struct daemon *daemon = carrier->daemon;
    if (is_invalid)
        log_line(daemon->log, LOG_LEVEL_WARN, "a login brought bytes that are no record; closed");
    carry_ended(daemon->carriers->rules, carrier->number, CARRY_BROKEN, "", "", clock_now_ns());
    incoming_close(carrier, false);
}

/* The reply begins with a newline, which ends a banner that has none. */
static void incoming_reply(struct incoming *arrival)
{
    static const char reply[] = "\n" CARRY_REPLY "\n";
    struct carrier *carrier = &arrival->carrier;
    struct daemon *daemon = carrier->daemon;
    struct greeting greeting;
    uint32_t number = 0;
    loop_watch_close(arrival->watch);
    arrival->watch = NULL;
    list_remove(&arrival->link);
    if (arrival->fd_count == 2 && greeting_read(arrival->line, &greeting) == 0 &&
        memcmp(greeting.called, mesh_public_key(daemon->mesh), SEAL_KEY_BYTES) == 0)
        number = carry_accept(daemon->carriers->rules, greeting.caller, clock_now_ns());
    if (!number || carrier_open(carrier, number) < 0) {
        incoming_ended(carrier, false);
        return;
    }
    arrival->fd_count = 0;
    if (carrier_begin(carrier, arrival->fds[0], arrival->fds[1]) < 0 ||
        write(arrival->fds[1], reply, strlen(reply)) != (ssize_t)strlen(reply))
        incoming_ended(carrier, false);
}

static void incoming_ready(void *context, int events)
{
    struct incoming *arrival = context;
    char *const at = arrival->line + arrival->length;
    const size_t room = sizeof(arrival->line) - arrival->length;
    (void)events;
    const ssize_t got = arrival->connection < 0 ? read(arrival->fds[0], at, room)
                                                : fds_receive(arrival->connection, at, room,
                                                              arrival->fds, &arrival->fd_count);
    if (got < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (got <= 0) {
        incoming_free(arrival);
        return;
    }
    arrival->length += (size_t)got;
    if (arrival->length == sizeof(arrival->line))
        incoming_reply(arrival);
}

/* Takes over |connection|, or the |fd_count| descriptors of the channel. */
static void incoming_create(struct daemon *daemon, int connection, const int *fds, size_t fd_count)
{
    struct incoming *arrival = mem_calloc(1, sizeof(*arrival));
    if (!arrival) {
        fds_close(fd_count ? fds : &connection, fd_count ? fd_count : 1);
        return;
    }
    arrival->carrier = (struct carrier){
        .daemon = daemon, .close = incoming_close, .ended = incoming_ended};
    arrival->connection = connection;
    for (; arrival->fd_count < fd_count; arrival->fd_count++)
        arrival->fds[arrival->fd_count] = fds[arrival->fd_count];
    daemon->uses_channel |= connection < 0;
    list_push_back(&daemon->carriers->arrivals, &arrival->link);
    arrival->watch = loop_watch_open(daemon->loop, fd_count ? fds[0] : connection, incoming_ready,
                                     arrival);
    if (arrival->watch)
        loop_watch_set(arrival->watch, LOOP_READABLE);
    else
        incoming_free(arrival);
}

void arrivals_take_channel(struct daemon *daemon, int input, int output)
{
    fd_prepare(input);
    incoming_create(daemon, -1, (const int[]){input, output}, 2);
}

void arrivals_drop_silent_channel(struct daemon *daemon)
{
    LIST_EACH(pos, following, &daemon->carriers->arrivals) {
        struct incoming *arrival = LIST_ENTRY(pos, struct incoming, link);
        if (arrival->connection < 0)
            incoming_free(arrival);
    }
}

/* ---- the socket ---- */

static void stop_listening(struct carriers *carriers)
{
    loop_watch_close(carriers->listener_watch);
    carriers->listener_watch = NULL;
    if (carriers->listener >= 0)
        close(carriers->listener);
    carriers->listener = -1;
}

static void listen_anew(struct daemon *daemon);

static void listener_ready(void *context, int events)
{
    struct daemon *daemon = context;
    uint32_t pid, uid;
    int fd;
    (void)events;
    const enum unixsock_result result = unixsock_accept(daemon->carriers->listener, &fd, &pid,
                                                        &uid);
    if (result == UNIXSOCK_ACCEPTED)
        incoming_create(daemon, fd, NULL, 0);
    else if (result == UNIXSOCK_EXHAUSTED)
        listen_anew(daemon); /* this refuses the waiting logins, which come again later */
}

static void listen_anew(struct daemon *daemon)
{
    struct carriers *carriers = daemon->carriers;
    char name[DIR_CARRY_BYTES], error[DIR_ERROR_BYTES] = "no memory";
    stop_listening(carriers);
    dir_remove_carry(daemon->dir);
    dir_carry_name(mesh_public_key(daemon->mesh), name);
    carriers->listener = unixsock_listen(daemon->dir->path, name, error, sizeof(error));
    if (carriers->listener >= 0)
        carriers->listener_watch = loop_watch_open(daemon->loop, carriers->listener, listener_ready,
                                                   daemon);
    if (carriers->listener_watch)
        loop_watch_set(carriers->listener_watch, LOOP_READABLE);
    else
        log_line(daemon->log, LOG_LEVEL_WARN, "no later login can reach this pvmd: %s", error);
}

void arrivals_listen(struct daemon *daemon)
{
    char name[DIR_CARRY_BYTES];
    dir_carry_name(mesh_public_key(daemon->mesh), name);
    if (daemon->carriers && daemon->config->is_held && dir_lacks(daemon->dir, name))
        listen_anew(daemon);
}

void arrivals_destroy(struct daemon *daemon)
{
    LIST_EACH(pos, following, &daemon->carriers->arrivals)
        incoming_free(LIST_ENTRY(pos, struct incoming, link));
    stop_listening(daemon->carriers);
}
