/* SPDX-License-Identifier: BSD-3-Clause */
/* The servers of one directory meet only in the kernel. */
#include "fs/directory/server.h"

#include "fs/directory/store.h"
#include "run/util/system.h"
#include "system/signals.h"

#include <errno.h>
#include <pvm3.h>
#include <signal.h>

struct server {
    struct peer agent;
    struct store store;
    int signal_count; /* of SIGIO, at the last search for recalls */
};

static void send_reply(struct server *server, const struct reply *reply)
{
    struct wr message = {};
    reply_put(&message, reply);
    peer_send(&server->agent, &message);
}

static void send_recalls(struct server *server)
{
    if (server->signal_count == signal_count(SIGIO))
        return;
    server->signal_count = signal_count(SIGIO);
    for (struct reply recall; store_find_recall(&server->store, &recall);)
        send_reply(server, &recall);
}

/* An agent that gets no reply would wait for ever, so a damaged request ends the server. */
static void obey(struct server *server, struct rd message)
{
    struct request request;
    if (!request_read(message, &request)) {
        server->agent.is_lost = true;
        return;
    }
    const struct reply reply = store_serve(&server->store, &request);
    struct strbuf *pairs = &server->store.moves.pairs;
    if (pairs->length > 0)
        send_reply(server, &(struct reply){.outcome = OUTCOME_MOVED, .data = text_reader(pairs)});
    text_cut(pairs, 0);
    if (request.number)
        send_reply(server, &reply);
}

int directory_server_main(char **words)
{
    static struct server server;
    struct strbuf error = {};
    struct rd message;
    if (!peer_meet_agent(&server.agent))
        return EXIT_TROUBLE;
    signal_handle(SIGIO, signal_note);
    const bool is_open = store_open(&server.store, words, false, &error);
    send_reply(&server, &(struct reply){.outcome = is_open ? OUTCOME_DONE : OUTCOME_FAILED,
                                        .failure = is_open ? 0 : EIO,
                                        .text = error.text});
    while (is_open && !server.agent.is_lost) {
        const int timeout_ms = nodes_trim(&server.store.nodes);
        send_recalls(&server);
        if (peer_receive(&server.agent, &message))
            obey(&server, message);
        else if (!server.agent.is_lost)
            peer_wait(&server.agent, nullptr, 0, timeout_ms);
    }
    pvm_exit();
    return 0;
}
