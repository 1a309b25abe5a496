/* SPDX-License-Identifier: BSD-3-Clause */
/* Lets a worker of a detached run survive the loss of its controller and attach to the next. Its
 * jobs go on, it retains their records (durable/retention.h), and the next gateway finds it by its
 * mailbox entry. If controller and standby are both gone, it starts a controller on a host with a
 * journal. */
#ifndef RUN_WORKER_REATTACH_H
#define RUN_WORKER_REATTACH_H

#include "durable/locator.h"
#include "durable/retention.h"
#include "run/protocol/protocol.h"

struct reattach {
    struct locator locator; /* name, id and term; the id 0 = the run is not detached */
    struct retention retention;
    struct map repeated; /* set: the jobs of which it has got a second or later attempt */
    uint64_t lost_us;    /* when the gateway has ended */
    uint64_t look_us;    /* when reattach_look() is due */
};

/* Before the worker joins. A PVM status. */
int reattach_register(struct reattach *reattach);
/* Before |batch| is sent. */
void reattach_retain(struct reattach *reattach, const struct strbuf *batch);
/* The gateway has ended. */
void reattach_await(struct reattach *reattach);
/* False if the run needs the worker no more. Messages may have come meanwhile. */
bool reattach_look(struct reattach *reattach);
/* Takes a RECORD_SAFE. Returns the bytes of output that this acknowledges. */
uint64_t reattach_release(struct reattach *reattach, uint64_t count);
/* Reads a TAG_ADOPT, and retains the unsent |batch|. False if the gateway is outdated. */
bool reattach_accept(struct reattach *reattach, const struct strbuf *batch);
/* Then the worker says which jobs it runs, */
void reattach_claim(const struct reattach *reattach, uint64_t job, struct strbuf *batch);
/* and this adds those that it has finished, and all retained records. */
void reattach_replay(const struct reattach *reattach, struct strbuf *batch);

#endif
