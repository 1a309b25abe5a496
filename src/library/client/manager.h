/* SPDX-License-Identifier: BSD-3-Clause */
/* Lets request.c send some requests to the resource manager instead of the daemon (PLG-3). If the
 * manager ends without answering, request.c resends them to the daemon, except a spawn. */
#ifndef CLIENT_MANAGER_H
#define CLIENT_MANAGER_H

#include "client/msg.h"
#include "wire/msgs.h"

struct client;

/* Returns the manager's tid if it answers requests of |type|, else 0. */
int manager_of(const struct client *client, enum message_type type);
/* Sends |request| as number |wait| and watches for the manager's end. Returns 0 or an error. */
int manager_ask(struct client *client, int wait, const struct message *request);
/* Decodes the reply |msg| into |arena|. Returns false if it is invalid or memory is short. */
bool manager_read(const struct msg *msg, int wait, struct arena *arena, struct message *answer);

#endif
