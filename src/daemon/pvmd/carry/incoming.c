/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the greeting of a new stream, and answers it.
 *
 * The other daemon (login.c) runs `ssh HOST pvmd -carry` and writes a greeting with both public
 * keys. That pvmd (handover.c) connects to our socket, and sends the greeting together with its own
 * input and output. If the greeting names our key, we write CARRY_REPLY, and both sides go on with
 * records (carry/record.h). The connection stays open meanwhile, since the login ends when it
 * closes. The channel of our own start brings its greeting directly, without such a connection. */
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
    struct list link; /* in carriers.ungreeted until it has greeted */
    /* The connection of `pvmd -carry`, which keeps the login alive while it is open. -1 for the
     * channel of the start. */
    int connection;
    struct loop_watch *watch;
    int fds[FDS_MAX]; /* input and output, until the records begin */
    size_t fd_count;
    size_t length;
    char line[CARRY_GREETING_BYTES];
};

static void incoming_free(struct incoming *incoming)
{
    carrier_finish(&incoming->carrier);
    record_stream_destroy(incoming->carrier.records);
    loop_watch_close(incoming->watch);
    fds_close(incoming->fds, incoming->fd_count);
    if (incoming->connection >= 0)
        close(incoming->connection);
    else
        incoming->carrier.daemon->uses_channel = false;
    list_remove(&incoming->link);
    mem_free(incoming);
}

static void incoming_close(struct carrier *carrier, bool is_sound)
{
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
static void incoming_reply(struct incoming *incoming)
{
    static const char reply[] = "\n" CARRY_REPLY "\n";
    struct carrier *carrier = &incoming->carrier;
    struct daemon *daemon = carrier->daemon;
    struct greeting greeting;
    uint32_t number = 0;
    loop_watch_close(incoming->watch);
    incoming->watch = NULL;
    list_remove(&incoming->link);
    if (incoming->fd_count == 2 && greeting_read(incoming->line, &greeting) == 0 &&
        memcmp(greeting.called, mesh_public_key(daemon->mesh), SEAL_KEY_BYTES) == 0)
        number = carry_accept(daemon->carriers->rules, greeting.caller, clock_now_ns());
    if (!number || carrier_open(carrier, number) < 0) {
        incoming_ended(carrier, false);
        return;
    }
    incoming->fd_count = 0;
    if (carrier_begin(carrier, incoming->fds[0], incoming->fds[1]) < 0 ||
        write(incoming->fds[1], reply, strlen(reply)) != (ssize_t)strlen(reply))
        incoming_ended(carrier, false);
}

static void incoming_ready(void *context, int events)
{
    struct incoming *incoming = context;
    char *const at = incoming->line + incoming->length;
    const size_t room = sizeof(incoming->line) - incoming->length;
    const ssize_t got = incoming->connection < 0 ? read(incoming->fds[0], at, room)
                                                 : fds_receive(incoming->connection, at, room,
                                                               incoming->fds, &incoming->fd_count);
    if (got < 0 && fd_may_retry(errno))
        return;
    if (got <= 0) {
        incoming_free(incoming);
        return;
    }
    incoming->length += (size_t)got;
    if (incoming->length == sizeof(incoming->line))
        incoming_reply(incoming);
}

/* Takes over |connection|, or the |fd_count| descriptors of the channel. */
static void incoming_create(struct daemon *daemon, int connection, const int *fds, size_t fd_count)
{
    struct incoming *incoming = mem_calloc(1, sizeof(*incoming));
    if (!incoming) {
        fds_close(fds, fd_count);
        fd_close(&connection);
        return;
    }
    incoming->carrier = (struct carrier){
        .daemon = daemon, .close = incoming_close, .ended = incoming_ended};
    incoming->connection = connection;
    for (; incoming->fd_count < fd_count; incoming->fd_count++)
        incoming->fds[incoming->fd_count] = fds[incoming->fd_count];
    daemon->uses_channel |= connection < 0;
    list_push_back(&daemon->carriers->ungreeted, &incoming->link);
    incoming->watch = loop_watch_input(daemon->loop, fd_count ? fds[0] : connection, incoming_ready,
                                       incoming);
    if (!incoming->watch)
        incoming_free(incoming);
}

void incoming_take_channel(struct daemon *daemon, int input, int output)
{
    fd_prepare(input);
    incoming_create(daemon, -1, (const int[]){input, output}, 2);
}

void incoming_drop_silent_channel(struct daemon *daemon)
{
    LIST_EACH_ENTRY(struct incoming, incoming, &daemon->carriers->ungreeted, link) {
        if (incoming->connection < 0)
            incoming_free(incoming);
    }
}

/* ---- the socket ---- */

static void listen_anew(struct daemon *daemon);

static void listener_ready(void *context, int events)
{
    struct daemon *daemon = context;
    uint32_t pid, uid;
    int fd;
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
    loop_close_watched(&carriers->listener_watch, &carriers->listener);
    dir_remove_carry(daemon->dir);
    dir_carry_name(mesh_public_key(daemon->mesh), name);
    carriers->listener = unixsock_listen(daemon->dir->path, name, error, sizeof(error));
    if (carriers->listener >= 0)
        carriers->listener_watch = loop_watch_input(daemon->loop, carriers->listener,
                                                    listener_ready, daemon);
    if (!carriers->listener_watch)
        log_line(daemon->log, LOG_LEVEL_WARN, "no later login can reach this pvmd: %s", error);
}

void incoming_listen(struct daemon *daemon)
{
    char name[DIR_CARRY_BYTES];
    dir_carry_name(mesh_public_key(daemon->mesh), name);
    if (daemon->carriers && daemon->config->is_held && dir_lacks(daemon->dir, name))
        listen_anew(daemon);
}

void incoming_destroy_all(struct daemon *daemon)
{
    LIST_EACH_ENTRY(struct incoming, incoming, &daemon->carriers->ungreeted, link)
        incoming_free(incoming);
    loop_close_watched(&daemon->carriers->listener_watch, &daemon->carriers->listener);
}
