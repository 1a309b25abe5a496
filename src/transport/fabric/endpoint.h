/* SPDX-License-Identifier: BSD-3-Clause */
/* The interface to a fabric: reliable tagged datagrams of any length, matched in order within a
 * tag. Operations are posted and complete later. No call blocks; one thread at a time may call.
 *
 * src/transport/ofi implements it with libfabric. Tests implement it too, to stall and run out of
 * handles on demand. */
#ifndef FABRIC_ENDPOINT_H
#define FABRIC_ENDPOINT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { ENDPOINT_NAME_BYTES_MAX = 256, ENDPOINT_NETWORK_WORDS = 8 };

enum endpoint_result {
    ENDPOINT_OK = 1,
    ENDPOINT_AGAIN = 0, /* out of handles: retry after a completion */
    ENDPOINT_LOST = -1
};

/* A posted operation. The caller allocates it; the endpoint owns it until its completion event. */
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
    /* Writes the endpoint's name for peers and returns its length. */
    size_t (*name)(struct endpoint *endpoint, uint8_t name[ENDPOINT_NAME_BYTES_MAX]);
    /* Resolves a peer's name to *address. Returns ENDPOINT_OK or ENDPOINT_LOST. */
    enum endpoint_result (*insert)(struct endpoint *endpoint, const uint8_t *name, size_t length,
                                   uint64_t *address);
    /* Posts a send. The data, but not the array, must stay valid until completion. */
    enum endpoint_result (*send)(struct endpoint *endpoint, uint64_t address, uint64_t tag,
                                 const struct endpoint_piece *pieces, size_t count,
                                 struct endpoint_op *op);
    /* Posts a receive for the next unmatched datagram with |tag|. */
    enum endpoint_result (*receive)(struct endpoint *endpoint, uint64_t tag, void *place,
                                    size_t length, struct endpoint_op *op);
    /* Makes |op| complete soon as failed, unless it has completed. */
    void (*cancel)(struct endpoint *endpoint, struct endpoint_op *op);
    /* Makes progress. Returns the number of completions, or -1 if the endpoint is broken. */
    int (*poll)(struct endpoint *endpoint, struct endpoint_event *events, int max);
    /* A descriptor that is readable when poll() has work, or -1: the caller must poll
     * periodically. */
    int (*descriptor)(struct endpoint *endpoint);
    /* Returns false if the caller must poll again before it sleeps on the descriptor. */
    bool (*may_sleep)(struct endpoint *endpoint);
    /* Frees the endpoint and ends all operations without events. */
    void (*close)(struct endpoint *endpoint);
};

struct endpoint {
    const struct endpoint_ops *ops;
    const char *provider; /* as libfabric names it */
    uint64_t tag_mask;    /* the bits of a tag that count */
    size_t pieces_max;    /* of one send */
    /* the eager limit: longer datagrams wait for the receiver to fetch them */
    size_t at_once;
};

/* The module exports this as "pvm_port_open". |provider| NULL selects the best one. On failure it
 * returns NULL and sets *why. */
typedef struct endpoint *(*endpoint_open_f)(const char *provider, const char **why);

#endif
