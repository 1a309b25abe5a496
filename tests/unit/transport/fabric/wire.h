/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A network of two endpoints in one process that loses nothing: it stalls, runs out of handles and
 * fails as a test wants it. Datagrams with one tag arrive in order; a send is over when the
 * datagram has a place at the other side, or, up to |buffered| of them, at once.
 */
#ifndef TESTS_UNIT_FABRIC_WIRE_H
#define TESTS_UNIT_FABRIC_WIRE_H

#include "base/list.h"
#include "base/mem.h"
#include "fabric/endpoint.h"

#include <stdlib.h>
#include <string.h>

enum { WIRE_EVENTS = 4096 };

struct wire_endpoint;

/* A datagram, from its sender until it has a place. */
struct datagram {
    struct list link;
    struct wire_endpoint *from;
    struct endpoint_op *op; /* NULL: over for its sender */
    uint64_t tag;
    size_t count, length;
    struct endpoint_piece pieces[8]; /* of the sender's memory, until it is over */
    uint8_t *copy;
};

struct place {
    struct list link;
    uint64_t tag;
    void *bytes;
    size_t length;
    struct endpoint_op *op;
};

struct wire_endpoint {
    struct endpoint endpoint;
    struct wire_endpoint *peer;
    struct list arriving; /* datagrams for this endpoint */
    struct list places;
    struct endpoint_event events[WIRE_EVENTS];
    int event_count;
    int handles, handles_max; /* sends under way */
    int buffered, buffered_max;
    bool is_stalled, is_cut, is_closed;
    bool overtakes;  /* of two that came the second is said first */
    int most_places; /* posted at once, ever */
};

static inline void wire_event(struct wire_endpoint *endpoint, struct endpoint_op *op, size_t length,
                              bool failed)
{
    endpoint->events[endpoint->event_count++] = (struct endpoint_event){op, length, failed};
}

static inline size_t wire_name(struct endpoint *endpoint, uint8_t name[ENDPOINT_NAME_BYTES_MAX])
{
    memcpy(name, &endpoint, sizeof(endpoint));
    return sizeof(endpoint);
}

static inline enum endpoint_result wire_insert(struct endpoint *base, const uint8_t *name,
                                               size_t length, uint64_t *address)
{
    struct endpoint *peer;
    if (length != sizeof(peer))
        return ENDPOINT_LOST;
    memcpy(&peer, name, sizeof(peer));
    ((struct wire_endpoint *)base)->peer = (struct wire_endpoint *)peer;
    *address = 7;
    return ENDPOINT_OK;
}

static inline void wire_over(struct datagram *datagram, bool failed)
{
    if (!datagram->op)
        return;
    datagram->from->handles--;
    wire_event(datagram->from, datagram->op, 0, failed);
    datagram->op = NULL;
}

static inline void wire_copy(struct datagram *datagram)
{
    size_t at = 0;
    datagram->copy = malloc(datagram->length + 1);
    for (size_t i = 0; i < datagram->count; at += datagram->pieces[i++].length)
        memcpy(datagram->copy + at, datagram->pieces[i].data, datagram->pieces[i].length);
}

static inline enum endpoint_result wire_send(struct endpoint *base, uint64_t address, uint64_t tag,
                                             const struct endpoint_piece *pieces, size_t count,
                                             struct endpoint_op *op)
{
    struct wire_endpoint *endpoint = (struct wire_endpoint *)base;
    if (endpoint->is_cut || address != 7)
        return ENDPOINT_LOST;
    if (endpoint->handles == endpoint->handles_max)
        return ENDPOINT_AGAIN;
    struct datagram *datagram = calloc(1, sizeof(*datagram));
    *datagram = (struct datagram){.from = endpoint, .op = op, .tag = tag, .count = count};
    memcpy(datagram->pieces, pieces, count * sizeof(*pieces));
    for (size_t i = 0; i < count; i++)
        datagram->length += pieces[i].length;
    endpoint->handles++;
    list_push_back(&endpoint->peer->arriving, &datagram->link);
    if (endpoint->buffered < endpoint->buffered_max) {
        endpoint->buffered++;
        wire_copy(datagram);
        wire_over(datagram, false);
    }
    return ENDPOINT_OK;
}

static inline enum endpoint_result wire_receive(struct endpoint *base, uint64_t tag, void *bytes,
                                                size_t length, struct endpoint_op *op)
{
    struct wire_endpoint *endpoint = (struct wire_endpoint *)base;
    struct place *place = calloc(1, sizeof(*place));
    *place = (struct place){.tag = tag, .bytes = bytes, .length = length, .op = op};
    list_push_back(&endpoint->places, &place->link);
    int places = 0;
    LIST_EACH(pos, following, &endpoint->places)
    places++;
    endpoint->most_places = MAX_OF(endpoint->most_places, places);
    return ENDPOINT_OK;
}

static inline void wire_cancel(struct endpoint *base, struct endpoint_op *op)
{
    struct wire_endpoint *endpoint = (struct wire_endpoint *)base;
    LIST_EACH(pos, following, &endpoint->places)
    {
        struct place *place = LIST_ENTRY(pos, struct place, link);
        if (place->op != op)
            continue;
        list_remove(pos);
        wire_event(endpoint, op, 0, true);
        free(place);
    }
}

static inline struct place *wire_place(struct wire_endpoint *endpoint, uint64_t tag)
{
    LIST_EACH(pos, following, &endpoint->places)
    if (LIST_ENTRY(pos, struct place, link)->tag == tag)
        return LIST_ENTRY(pos, struct place, link);
    return NULL;
}

static inline void datagram_free(struct datagram *datagram)
{
    list_remove(&datagram->link);
    free(datagram->copy);
    free(datagram);
}

static inline void wire_deliver(struct wire_endpoint *endpoint)
{
    LIST_EACH(pos, following, &endpoint->arriving)
    {
        struct datagram *datagram = LIST_ENTRY(pos, struct datagram, link);
        struct place *place = wire_place(endpoint, datagram->tag);
        if (!place || endpoint->event_count >= WIRE_EVENTS / 2)
            continue;
        if (datagram->copy)
            datagram->from->buffered--;
        else
            wire_copy(datagram);
        const bool fits = datagram->length <= place->length;
        if (fits)
            memcpy(place->bytes, datagram->copy, datagram->length);
        wire_event(endpoint, place->op, datagram->length, !fits);
        wire_over(datagram, false);
        list_remove(&place->link);
        free(place);
        datagram_free(datagram);
    }
}

/* Sends of an endpoint are over only when it looks, as with networks that nobody moves but their
 * user. */
static inline int wire_poll(struct endpoint *base, struct endpoint_event *events, int max)
{
    struct wire_endpoint *endpoint = (struct wire_endpoint *)base;
    if (endpoint->is_cut)
        return -1;
    if (!endpoint->is_stalled)
        wire_deliver(endpoint);
    if (endpoint->overtakes && endpoint->event_count > 1) {
        const struct endpoint_event first = endpoint->events[0];
        endpoint->events[0] = endpoint->events[1];
        endpoint->events[1] = first;
    }
    const int count = MIN_OF(endpoint->event_count, max);
    memcpy(events, endpoint->events, (size_t)count * sizeof(*events));
    endpoint->event_count -= count;
    memmove(endpoint->events, endpoint->events + count,
            (size_t)endpoint->event_count * sizeof(*events));
    return count;
}

static inline void wire_close(struct endpoint *base)
{
    struct wire_endpoint *endpoint = (struct wire_endpoint *)base;
    endpoint->is_closed = true;
    LIST_EACH(pos, following, &endpoint->places)
    {
        list_remove(pos);
        free(LIST_ENTRY(pos, struct place, link));
    }
    LIST_EACH(pos, following, &endpoint->arriving)
    {
        struct datagram *datagram = LIST_ENTRY(pos, struct datagram, link);
        if (!datagram->from->is_closed)
            wire_over(datagram, true);
        datagram_free(datagram);
    }
    if (!endpoint->peer || endpoint->peer->is_closed)
        return;
    /* Its unfinished sends read memory that is about to be freed. */
    LIST_EACH(pos, following, &endpoint->peer->arriving)
    if (!LIST_ENTRY(pos, struct datagram, link)->copy)
        datagram_free(LIST_ENTRY(pos, struct datagram, link));
}

static inline void wire_endpoint_init(struct wire_endpoint *endpoint, int handles, int buffered)
{
    static const struct endpoint_ops ops = {.name = wire_name,
                                            .insert = wire_insert,
                                            .send = wire_send,
                                            .receive = wire_receive,
                                            .cancel = wire_cancel,
                                            .poll = wire_poll,
                                            .close = wire_close};
    *endpoint = (struct wire_endpoint){.endpoint = {.ops = &ops,
                                        .provider = "wire",
                                        .tag_mask = UINT64_C(0xffffffffffff),
                                        .pieces_max = 4,
                                        .at_once = SIZE_MAX},
                               .handles_max = handles,
                               .buffered_max = buffered};
    list_init(&endpoint->arriving);
    list_init(&endpoint->places);
}

#endif
