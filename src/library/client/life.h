/* SPDX-License-Identifier: BSD-3-Clause */
/* Takes in the daemon's word on enrolment and services. */
#ifndef CLIENT_LIFE_H
#define CLIENT_LIFE_H

#include "client/state.h"

int life_enrolled(struct client *client, const struct wire_tm_enrolled *answer);
void life_services(struct client *client, const struct wire_tm_services *services);

#endif
