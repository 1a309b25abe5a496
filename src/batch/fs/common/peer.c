/* SPDX-License-Identifier: BSD-3-Clause */
/* Short messages take the daemons, and large transfers open a direct route. */
#include "fs/common/peer.h"

#include "base/check.h"
#include "base/folder_service.h"
#include "base/software.h"
#include "libpvm/private.h"
#include "publish/host_table.h"
#include "run/copies/part.h"
#include "run/protocol/machine.h"

#include <stdlib.h>
#include <string.h>

/* Under this name it is no guest (core/replicated/holders.h). Giving up that hold would take three
 * round trips. */
static int enrol(void)
{
    part_prepare();
    pvmsettaskname(FS_PROGRAM);
    unsetenv(FOLDER_VARIABLE);
    pvm_setopt(PvmAutoErr, 0);
    pvm_setopt(PvmRoute, PvmDontRoute);
    pvmi_route_only_bulk();
    return pvm_mytid();
}

static bool watch(struct peer *peer)
{
    peer->is_lost = peer->tid <= 0 || pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &peer->tid) < 0;
    return !peer->is_lost;
}

/* The agent has the variables of its holder, and must not take that task's place. */
bool peer_spawn_server(struct peer *peer, int origin, char **argv, struct strbuf *error)
{
    char host[256];
    unsetenv("PVMEPID");
    if (enrol() > 0) {
        str_copy(host, sizeof(host), host_table_name(origin));
        pvm_spawn(FS_PROGRAM, argv, PvmTaskHost | PvmMppFront, host, 1, &peer->tid);
    }
    if (!watch(peer))
        text_fail(error, FS_PROGRAM " does not start on the computer that has the files: %s",
                  *pvm_reason() ? pvm_reason() : pvm_strerror());
    return !peer->is_lost;
}

bool peer_meet_agent(struct peer *peer)
{
    peer->tid = enrol() > 0 ? pvm_parent() : 0;
    return watch(peer);
}

void peer_send(struct peer *peer, struct wr *message)
{
    need_memory(!message->bad);
    peer->is_lost = peer->is_lost || batch_send(peer->tid, message->bytes, message->length) < 0;
    wr_fini(message);
}

bool peer_receive(struct peer *peer, struct rd *message)
{
    int buffer, tag, source;
    peer->is_lost |= signal_to_end() != 0;
    while (!peer->is_lost && (buffer = pvm_nrecv(-1, -1)) != 0) {
        if (buffer < 0 || pvm_bufinfo(buffer, nullptr, &tag, &source) < 0 ||
            (tag == TAG_TASK_EXIT && source < 0)) {
            peer->is_lost = true;
        } else if (tag == TAG_BATCH && source == peer->tid) {
            batch_unpack(&peer->inbox);
            *message = text_reader(&peer->inbox);
            return true;
        }
    }
    return false;
}

void peer_wait(const struct peer *peer, struct pollfd *fds, size_t count, int timeout_ms)
{
    struct pollfd all[PEER_FDS_MAX + 2];
    int *own;
    CHECK(count <= PEER_FDS_MAX);
    for (size_t i = 0; i < count; i++)
        all[i] = (struct pollfd){.fd = fds[i].fd, .events = fds[i].events};
    const bool listens = !peer->is_lost && pvm_getfds(&own) > 0;
    all[count] = (struct pollfd){.fd = listens ? *own : -1, .events = POLLIN};
    all[count + 1] = (struct pollfd){.fd = signals_fd(), .events = POLLIN};
    poll(all, count + 2, timeout_ms);
    if (all[count + 1].revents)
        signals_drain();
    for (size_t i = 0; i < count; i++)
        fds[i].revents = all[i].revents;
}

void peer_put_text(struct wr *message, const char *text)
{
    wr_bytes(message, text, strlen(text) + 1);
}

const char *peer_take_text(struct rd *message)
{
    const size_t left = rd_left(message);
    const uint8_t *text = rd_bytes(message,
                                   (left ? strnlen((const char *)message->at, left) : 0) + 1);
    return text ? (const char *)text : "";
}
