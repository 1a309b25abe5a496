/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a network of nodes offers: datagrams of any length that arrive whole, once and, for one tag,
 * in order; operations that are begun here and are over later. None of these calls waits.
 *
 * The libraries of networks stand behind it (src/ofi); tests have one that stalls as they like.
 */
#ifndef FABRIC_ENDPOINT_H
#define FABRIC_ENDPOINT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { ENDPOINT_NAME_BYTES_MAX = 256, ENDPOINT_NETWORK_WORDS = 8 };

enum endpoint_result {
    ENDPOINT_OK = 1,
    ENDPOINT_AGAIN = 0, /* no handle is left: later, after some operation is over */
    ENDPOINT_LOST = -1
};

/* One operation under way: the network's own until an event names it. */
struct endpoint_op {
    void *network[ENDPOINT_NETWORK_WORDS];
};

struct endpoint_piece {
    const void *data;
    size_t length;
};

struct endpoint_event {
    struct endpoint_op *op;
    size_t length; /* received */
    bool has_failed;
};

struct endpoint;

struct endpoint_ops {
    /* What others know this endpoint by; its length. */
    size_t (*name)(struct endpoint *endpoint, uint8_t name[ENDPOINT_NAME_BYTES_MAX]);
    /* |address| is how the endpoint of that name is reached from here. ENDPOINT_OK or LOST. */
    enum endpoint_result (*insert)(struct endpoint *endpoint, const uint8_t *name, size_t length,
                                   uint64_t *address);
    /* The pieces, not the array, stay unchanged until it is over. */
    enum endpoint_result (*send)(struct endpoint *endpoint, uint64_t address, uint64_t tag,
                                 const struct endpoint_piece *pieces, size_t count,
                                 struct endpoint_op *op);
    /* The next datagram with |tag| that no earlier receive takes. */
    enum endpoint_result (*receive)(struct endpoint *endpoint, uint64_t tag, void *place,
                                    size_t length, struct endpoint_op *op);
    /* It is over soon, as failed, unless it was over already. */
    void (*cancel)(struct endpoint *endpoint, struct endpoint_op *op);
    /* Moves what can be moved. How many events, or -1: the endpoint is broken. */
    int (*poll)(struct endpoint *endpoint, struct endpoint_event *events, int max);
    /* Readable when poll() has something to do; -1: nothing tells, it is to be called now and
     * then. */
    int (*descriptor)(struct endpoint *endpoint);
    /* False: poll() is to be called once more before anybody sleeps on the descriptor. */
    bool (*may_sleep)(struct endpoint *endpoint);
    /* Whatever was under way is over, without an event. */
    void (*close)(struct endpoint *endpoint);
};

struct endpoint {
    const struct endpoint_ops *ops;
    const char *provider; /* the network's name for itself */
    uint64_t tag_mask;    /* the bits of a tag that count */
    size_t pieces_max;    /* of one send */
    size_t at_once;       /* what is longer waits at its sender until the receiver fetches it */
};

/* What a module with an endpoint exports as "pvm_port_open". |provider| NULL: the best there is.
 * NULL and *why: there is none. */
typedef struct endpoint *(*endpoint_open_f)(const char *provider, const char **why);

#endif
