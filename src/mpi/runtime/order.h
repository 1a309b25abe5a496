/* SPDX-License-Identifier: BSD-3-Clause */
/* Passes the clock of base/open_record.h on to other computers, so that the launcher can tell
 * whether a file was read before or after another host changed it. If the clock has moved, it goes
 * ahead of the program's next packet, in the same TCP segment. The ranks of one computer share it
 * in memory. */
#ifndef RUNTIME_ORDER_H
#define RUNTIME_ORDER_H

#include "base/open_record.h"
#include "runtime/port.h"

#include <stdatomic.h>
#include <stdint.h>

struct order {
    const _Atomic uint32_t *version; /* of the clock; a constant 0 without a record */
    uint32_t *told;                  /* by process: the version that it has */
};

/* Another way for the clock, which one thread uses at a time. Callers set the first two members. */
struct order_lane {
    enum port_channel channel;
    int tag;
    uint32_t *told;
    size_t capacity;
    uint32_t clock[OPEN_RECORD_SITES_MAX];
};

extern struct order order;

/* The clock will travel on PORT_MESSAGES with this |tag|. */
void order_open(int tag);
/* Call it when runtime/processes.h has got this |process|. */
void order_add(int process);
void order_send(int process);
/* Any thread may call it. */
void order_input(struct packet *packet);
/* As order_tell(), for a packet on |lane|. */
void order_tell_on(struct order_lane *lane, int process);

/* Call it before each packet of PORT_MESSAGES that may leave this computer. */
static inline void order_tell(int process)
{
    if (order.told[process] != atomic_load_explicit(order.version, memory_order_acquire))
        order_send(process);
}

#endif
