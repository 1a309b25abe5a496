/* SPDX-License-Identifier: BSD-3-Clause */
/* Halts a virtual machine of another protocol. It uses only the messages that are the same in all
 * releases, and so keeps the rest of the library out of the connection. */
#include "libpvm/common/find.h"
#include "libpvm/common/xport.h"
#include "libpvm/private.h"
#include "system/peer.h"
#include "wire/msgs.h"

#include "pvm3.h"

#include <poll.h>
#include <unistd.h>

static constexpr int ANSWER_WAIT_MS = 30'000;

static struct xport *connect_own_daemon(void)
{
    struct find find;
    find_daemon(&find);
    for (size_t i = 0; i < find.count; i++) {
        struct xport *xport = xport_connect(find.paths[i]);
        uint32_t pid, uid;
        if (xport && (!peer_credentials(xport_descriptor(xport), &pid, &uid) || uid == geteuid()))
            return xport;
        xport_close(xport);
    }
    return nullptr;
}

/* An empty socket takes so short a frame whole. */
static void send_message(struct xport *xport, const struct message *message)
{
    uint8_t header[FRAME_HEADER_BYTES];
    struct wr body = {0};
    size_t sent;
    message_encode(&body, message);
    frame_header_encode(&(struct frame){.kind = FRAME_CONTROL, .body.length = body.length}, header);
    const struct client_piece pieces[] = {{.data = header, .length = sizeof(header)},
                                          {.data = body.bytes, .length = body.length}};
    if (!body.bad)
        xport_send(xport, pieces, ARRAY_LEN(pieces), &sent);
    wr_fini(&body);
}

/* Returns XPORT_AGAIN if the daemon stays silent. */
static enum xport_result await_frame(struct xport *xport, struct frame *frame)
{
    struct pollfd input = {.fd = xport_descriptor(xport), .events = POLLIN};
    enum xport_result result;
    while ((result = xport_receive(xport, frame)) == XPORT_AGAIN &&
           poll(&input, 1, ANSWER_WAIT_MS) != 0)
        continue;
    return result;
}

/* Enrols with |*protocol|, and replaces that by the daemon's. Returns the status of the answer. */
static int enrol_with(struct xport *xport, uint32_t *protocol)
{
    struct message message = {
        .type = TM_ENROL,
        .tm_enrol = {.version = *protocol, .pid = (uint32_t)getpid(), .name = "pvm halt"}};
    struct frame frame;
    send_message(xport, &message);
    while (await_frame(xport, &frame) == XPORT_OK) {
        struct arena arena = {0};
        const bool is_answer = frame.kind == FRAME_CONTROL &&
                               message_decode(frame.body.data, frame.body.length, &arena,
                                              &message) == 0 &&
                               message.type == TM_ENROLLED;
        arena_fini(&arena);
        frame_drop(&frame);
        if (is_answer) {
            *protocol = message.tm_enrolled.version;
            return message.tm_enrolled.status;
        }
    }
    return PvmSysErr;
}

/* The daemon answers TM_HALT by closing. */
static int halt_with(uint32_t *protocol)
{
    struct xport *xport = connect_own_daemon();
    int status = xport ? enrol_with(xport, protocol) : PvmSysErr;
    if (status >= 0) {
        struct frame frame;
        enum xport_result result;
        send_message(xport, &(struct message){.type = TM_HALT, .tm_halt.wait = 1});
        while ((result = await_frame(xport, &frame)) == XPORT_OK)
            frame_drop(&frame);
        status = result == XPORT_LOST ? 0 : PvmSysErr;
    }
    xport_close(xport);
    return status;
}

int pvmi_halt_other(void)
{
    uint32_t protocol = PROTOCOL_VERSION;
    const int status = halt_with(&protocol);
    return status == PvmBadVersion ? halt_with(&protocol) : status;
}
