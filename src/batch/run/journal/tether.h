/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A worker's tie to a detached run. The worker outlives its gateway: its jobs go on, it retains
 * their records (durable/retention.h), and the next gateway finds it by its mailbox entry. If
 * controller and standby are both gone, it starts a controller where a journal is.
 */
#ifndef RUN_TETHER_H
#define RUN_TETHER_H

#include "durable/card.h"
#include "durable/retention.h"
#include "run/protocol/protocol.h"

struct tether {
    struct card card; /* name, id and term; the id 0 = the run is not detached */
    struct retention retention;
    uint64_t look_us; /* when tether_look() is due */
};

/* Before the worker joins. A PVM status. */
int tether_enter(struct tether *tether);
/* Before |batch| is sent. */
void tether_keep(struct tether *tether, const struct strbuf *batch);
/* The gateway has ended. */
void tether_loosen(struct tether *tether);
/* False if the run needs the worker no more. Messages may have come meanwhile. */
bool tether_look(struct tether *tether);
/* Takes a RECORD_SAFE. Returns the bytes of output that this acknowledges. */
uint64_t tether_release(struct tether *tether, uint64_t count);
/* Reads a TAG_ADOPT, and retains the unsent |batch|. False if the gateway is outdated. */
bool tether_accept(struct tether *tether, const struct strbuf *batch);
/* Then the worker says which jobs it runs, */
void tether_claim(const struct tether *tether, uint64_t job, struct strbuf *batch);
/* and this adds those that it has finished, and all retained records. */
void tether_replay(const struct tether *tether, struct strbuf *batch);

#endif
