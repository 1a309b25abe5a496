/* SPDX-License-Identifier: BSD-3-Clause */
/* Tells `pvm PROGRAM` whether a waiting task is passive (base/owner.h). Callers hold the lock. */
#ifndef LIBPVM_PASSIVE_H
#define LIBPVM_PASSIVE_H

#include "client/client.h"

/* Takes the question of |source| from the active receive buffer. */
void passive_ask(struct client *client, int source);
/* Queues the answer, if one is due. */
void passive_answer(struct client *client);

#endif
