/* SPDX-License-Identifier: BSD-3-Clause */
/* Encodes and decodes frames, the contents of a sealed packet (docs/dev/protocol-link.md). A frame
 * is a type byte and fields; integers are varints (RFC 9000 section 16). A decoded frame points
 * into the packet and is valid as long as the packet is. */
#ifndef LINK_FRAME_H
#define LINK_FRAME_H

#include "wire/rw.h"

#include <stdbool.h>
#include <stdint.h>

/* X(name, type byte, is ack-eliciting) */
#define FRAME_TYPES(X)                                                                             \
    X(PADDING, 0x00, false)                                                                        \
    X(PING, 0x01, true)                                                                            \
    X(ACK, 0x02, false)                                                                            \
    X(GOODBYE, 0x03, false)                                                                        \
    X(PATH_CHALLENGE, 0x04, true)                                                                  \
    X(PATH_RESPONSE, 0x05, true)                                                                   \
    X(GRANT, 0x06, true)                                                                           \
    X(WANT, 0x07, true)                                                                            \
    X(MAX_FLOW, 0x08, true)                                                                        \
    X(MAX_PEER, 0x09, true)                                                                        \
    X(FLOW_RESET, 0x0a, true)                                                                      \
    X(FLOW_END, 0x0b, true)                                                                        \
    X(NOTE, 0x0c, false)                                                                           \
    X(DEATH_NOTICE, 0x0d, false)                                                                   \
    X(RELAY, 0x0e, true)                                                                           \
    X(RELAYED, 0x0f, true)                                                                         \
    X(CONTROL, 0x10, true)                                                                         \
    X(CONTROL_PART, 0x11, true)                                                                    \
    X(FLOW_WINDOW, 0x12, true)                                                                     \
    X(FLOW, 0x20, true)                                                                            \
    X(FLOW_OPEN, 0x21, true)                                                                       \
    X(FLOW_PART, 0x22, true)                                                                       \
    X(FLOW_OPEN_PART, 0x23, true)

enum frame_type {
#define FRAME_ENUM(name, type, asks) FRAME_##name = type,
    FRAME_TYPES(FRAME_ENUM)
#undef FRAME_ENUM
};

enum {
    FRAME_FLAG_OPEN = 1, /* of FLOW: source and destination follow */
    FRAME_FLAG_PART = 2, /* of FLOW: not the whole frame */
    FRAME_DATA_OVERHEAD_MAX = 1 + 8 + 8 + 8 + 4 + 4 + 4, /* header of a CONTROL or FLOW frame */
    /* a peer's name is this prefix of its public key */
    FRAME_NAME_BYTES = 8,
    FRAME_RELAY_OVERHEAD_MAX = 1 + FRAME_NAME_BYTES + 4, /* header of a RELAY or RELAYED frame */
    FRAME_ACK_RANGES_MAX = 64,
    FRAME_ACK_BYTES_MAX = 1 + 8 + 8 + 8 + 8 + (FRAME_ACK_RANGES_MAX - 1) * 16
};

/* A MAX_FLOW for this plus the id of a flow comes from the flow's sender, and says that the limit
 * holds it back. */
#define FRAME_LANE_BLOCKED (UINT64_C(1) << 61)

/* Part of one unit (a control message or a frame of a flow) of a lane. */
struct frame_data {
    uint64_t lane; /* 0 = control, else the flow's id */
    bool opens;
    uint32_t source, destination; /* when |opens| */
    uint64_t start;               /* offset of the unit in its lane */
    uint64_t length;              /* of the whole unit */
    uint64_t part_offset, part_length;
    const uint8_t *head; /* for encoding: the first |head_length| bytes of the part */
    size_t head_length;
    const uint8_t *bytes; /* the rest of the part */
};

struct frame_ack {
    uint64_t largest;
    uint64_t delay_us;
    uint64_t first_length; /* how many numbers before |largest| without a gap */
    uint64_t range_count;  /* number of further ranges */
    struct rd ranges;      /* their gaps and lengths, validated; see frame_ack_next() */
};

struct frame_relay {
    const uint8_t *name; /* the destination in RELAY, the origin in RELAYED */
    uint64_t length;
    const uint8_t *bytes; /* one datagram */
};

struct frame {
    enum frame_type type;
    union {
        struct frame_ack ack;
        struct frame_data data;
        struct {
            uint64_t lane, value; /* MAX_FLOW, MAX_PEER, FLOW_RESET, FLOW_END, FLOW_WINDOW */
            uint64_t window;      /* FLOW_WINDOW */
        } flow;
        struct {
            uint64_t sequence, amount; /* GRANT, WANT */
        } credit;
        uint8_t token[8]; /* PATH_CHALLENGE, PATH_RESPONSE */
        struct {
            uint64_t length;
            const uint8_t *bytes;
        } note;
        struct frame_relay relay; /* RELAY, RELAYED */
        size_t padding;
    };
};

/* Reads the next frame. Returns false at the end, and for an invalid frame, which also makes
 * rd_ok() false. */
bool frame_decode(struct rd *rd, struct frame *frame);
bool frame_asks_for_ack(enum frame_type type);
/* Walks the ranges of an ACK from the largest down: [*first, *last]. Start with *last =
 * UINT64_MAX on a copy of |ack|. */
bool frame_ack_next(struct frame_ack *ack, uint64_t *first, uint64_t *last);

void frame_encode_empty(struct wr *wr, enum frame_type type); /* PING, GOODBYE, DEATH_NOTICE */
void frame_encode_note(struct wr *wr, const void *bytes, size_t length);
void frame_encode_relay(struct wr *wr, enum frame_type type, const uint8_t *name,
                        const uint8_t *bytes, size_t length);
void frame_encode_token(struct wr *wr, enum frame_type type, const uint8_t token[8]);
void frame_encode_credit(struct wr *wr, enum frame_type type, uint64_t sequence, uint64_t amount);
void frame_encode_flow(struct wr *wr, enum frame_type type, uint64_t lane, uint64_t value);
void frame_encode_window(struct wr *wr, uint64_t lane, uint64_t limit, uint64_t window);
/* CONTROL or FLOW, picked by the fields; copies the bytes of the part. */
void frame_encode_data(struct wr *wr, const struct frame_data *data);
/* Bytes that frame_encode_data() needs besides those of the part. */
size_t frame_data_overhead(const struct frame_data *data);

#endif
