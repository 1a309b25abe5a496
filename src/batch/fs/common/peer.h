/* SPDX-License-Identifier: BSD-3-Clause */
/* The messages between the agent of a mount and its server. Each agent spawns a server of its own,
 * so both have one peer, and end with it. */
#ifndef FS_COMMON_PEER_H
#define FS_COMMON_PEER_H

#include "run/util/text.h"

#include <poll.h>

/* Begins as zeros. */
struct peer {
    int tid;
    bool is_lost; /* it has ended, or this process is told to */
    struct strbuf inbox;
};

enum { PEER_FDS_MAX = 8 };

/* Enrols, and spawns pvm-fs with |argv| on the host of the task |origin|. Returns false with
 * |error|. */
bool peer_spawn_server(struct peer *peer, int origin, char **argv, struct strbuf *error);
/* Enrols a server. Returns false if it has no agent. */
bool peer_meet_agent(struct peer *peer);
/* Frees |message|. */
void peer_send(struct peer *peer, struct wr *message);
/* Sets |message|, which lasts until the next call, or returns false. It does not wait. */
bool peer_receive(struct peer *peer, struct rd *message);
/* Waits as poll() for |fds|, and also for a message or signal. Call it only after peer_receive()
 * has returned false, since a send may read messages. */
void peer_wait(const struct peer *peer, struct pollfd *fds, size_t count, int timeout_ms);

/* A string in a message. A damaged one makes the reader bad, and is "". */
void peer_put_text(struct wr *message, const char *text);
const char *peer_take_text(struct rd *message);

#endif
