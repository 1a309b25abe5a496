/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The output and the results that a worker of a detached run has sent, until its controller says
 * that they are safe. Both sides count these items from the moment they met. A new controller gets
 * the rest again, so the jobs go on.
 */
#ifndef DURABLE_RETENTION_H
#define DURABLE_RETENTION_H

#include "base/map.h"

#include <stdbool.h>

enum retained_kind { RETAINED_OUTPUT, RETAINED_SUCCESS, RETAINED_FAILURE };

struct retained {
    enum retained_kind kind;
    uint64_t job;
    uint64_t output_bytes;
    void *bytes; /* the item as it is sent */
    size_t length;
};

/* Begins as zeros. */
struct retention {
    struct retained *items; /* from |first| to before |end| */
    size_t first, end, capacity;
    uint64_t released_count;
    uint64_t output_bytes; /* of the items */
    struct map positions;  /* job -> the bytes of its output that are released */
};

/* Copies the item's bytes. 0, or -1 without memory. */
int retention_add(struct retention *retention, struct retained item);
/* The first |count| items are safe. */
void retention_release(struct retention *retention, uint64_t count);
/* For a new controller: counts from 0 again, and drops the attempts that have failed. The old one
 * may have given their jobs to others. */
void retention_restart(struct retention *retention);
/* Where the retained output of |job| begins. */
uint64_t retention_position(const struct retention *retention, uint64_t job);
void retention_fini(struct retention *retention);

#endif
