/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Takes turns for the processors of the host with the other runs that ask for no resources, by the
 * rules of resources/sharing.h. The worker keeps its backlog:
 *
 *     controller: RECORD_DEMAND   jobs wait, or none do
 *     worker:     RECORD_SLOTS    how many it may run, whenever that changes
 *     controller: RECORD_RECALL   if those are fewer
 *
 * A struct of zeros is that of a run which does not share. One that cannot keep the account says
 * so, and goes on in the same way.
 */
#ifndef RUN_WORKER_SHARE_H
#define RUN_WORKER_SHARE_H

#include "resources/sharing.h"
#include "run/worker/workplace.h"

struct share {
    /* The worker keeps |running|, |backlog| and |ended| current. */
    struct sharer sharer;
    bool is_open;
    bool must_tell;     /* the controller, even if nothing has changed */
    bool has_given_way; /* because its output was not read */
    uint32_t told_slots;
    /* When it will count as stalled; 0 = it makes progress. */
    uint64_t unused_us, unread_us;
    struct account_client account_client;
};

/* Does nothing unless |limits| says so. */
void share_open(struct share *share, const struct worker_limits *limits,
                const struct workplace *place);
void share_close(struct share *share);
void share_take_limits(struct share *share, const struct worker_limits *limits);
void share_take_demand(struct share *share, const struct record *record);
/* A new controller knows neither the demand nor the slots. */
void share_begin_anew(struct share *share);

/* Call it before jobs are started. |is_full| if no further output can be sent. Returns true if it
 * has appended news to |batch| that should not wait. */
bool share_settle(struct share *share, bool has_rung, bool is_full, struct strbuf *batch);
/* How many jobs may run; UINT32_MAX if it does not share. */
uint32_t share_slots(const struct share *share);
uint64_t share_due_us(const struct share *share);
/* -1 if there is none. */
int share_doorbell(const struct share *share);

#endif
