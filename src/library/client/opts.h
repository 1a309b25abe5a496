/* SPDX-License-Identifier: BSD-3-Clause */
/* The options of pvm_setopt(). */
#ifndef CLIENT_OPTS_H
#define CLIENT_OPTS_H

#include "client/state.h"

void opts_init(struct client *client);
/* Copies this task's sinks to those for its children, unless the program has set them. */
void opts_inherit(struct client *client);
int opts_value(const struct client *client, int option);

#endif
