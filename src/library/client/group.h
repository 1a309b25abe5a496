/* SPDX-License-Identifier: BSD-3-Clause */
/* The cache of groups. */
#ifndef CLIENT_GROUP_H
#define CLIENT_GROUP_H

#include "client/state.h"

/* Drops the open groups that list the task |tid|, or a task of the host with that base tid. */
void client_forget_groups_of(struct client *client, uint32_t tid);

#endif
