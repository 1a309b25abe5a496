/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds a lender: a host that has the system's libraries for a program which this host's loader
 * refuses. So nothing about these libraries is read or sent between hosts that need none.
 * The build for this host's processor, and missing locales, are sought in the same way.
 *
 * The program's origin is asked first, and then each other host in turn, since the origin of a
 * detached run or of a team's replacement may lack them too. Only in a second round may a host
 * offer what it has borrowed itself, because the user may have updated a library since.
 *
 * The question is a DM_COPY_READ at an offset of base/program.h, and the piece is the offer. An
 * empty piece means none. */
#ifndef CORE_STATE_LENDERS_H
#define CORE_STATE_LENDERS_H

#include "core/state/wait.h"

/* Asks the next host, or returns false if none is left. */
bool lenders_ask(struct node *node, struct wait_program *program);
/* True if the answer of |host| is due. */
bool lenders_await(const struct wait_program *program, uint64_t host);

#endif
