/* SPDX-License-Identifier: BSD-3-Clause */
/* Describes a whole, unencoded message for routes that do not use frames. The pointers are valid
 * only during the call that passes it; the callee must copy or hold the data that it keeps. */
#ifndef WIRE_MSG_DESC_H
#define WIRE_MSG_DESC_H

#include "base/buf.h"

#include <stdbool.h>

struct msg_desc {
    int32_t tag;
    uint32_t context;
    uint32_t encoding;
    uint32_t wait_id;
    uint32_t other_tid;       /* to a daemon: destination tid; from a daemon: source tid; else 0 */
    bool is_mcast;        /* the first piece is the target list of FRAME_MCAST, the rest the body */
    bool is_quiet;        /* its receiver need not wake for it */
    uint64_t sequence;    /* as in a frame */
    uint64_t time;        /* of the sender's clock; 0 = none */
    const uint8_t *bytes; /* the body, or NULL if it is in |pieces| */
    const struct slice *pieces;
    size_t piece_count;
    size_t length; /* of all bytes or pieces together */
};

#endif
