/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The way to a detached run from a computer that is not in its virtual machine, or after that has
 * ended. A private machine brings a visitor to each host of the card, by the same logins as ever,
 * and each visitor is a line to an attendant there (run/detached/attendant.h).
 */
#ifndef RUN_VISIT_H
#define RUN_VISIT_H

#include "durable/card.h"
#include "run/protocol/channel.h"
#include "run/options/options.h"

/* Appends the hosts of the card to the roster; with |wants_all| also those without a name. */
void visit_hosts(const struct card *card, bool wants_all, struct options *options);
/* The function of a line, with a card. Sends a RECORD_WORKER_NEW with the tid and the host of each
 * visitor, then RECORD_SETTLED, and then relays. */
void visit(struct channel *channel, void *context);
int visitor_main(const char *name, uint64_t id, const char *machine);

#endif
