/* SPDX-License-Identifier: BSD-3-Clause */
/* Joins the halves of a message (wire/halves.h). Both wait among the pending messages of their
 * sender, and become one when it is the front's turn. The whole message may come instead. */
#ifndef CLIENT_HALVES_H
#define CLIENT_HALVES_H

#include "client/msg.h"
#include "wire/halves.h"

struct client;

/* |msg| may be NULL. */
static inline bool half_is(const struct msg *msg, uint32_t encoding)
{
    return msg && msg->tag == TAG_CONTROL_DIRECT && msg->encoding == encoding;
}

/* The length of the front that |rest| needs. SIZE_MAX if it is NULL, incomplete or no rest. */
size_t halves_front_bytes(struct msg *rest);
/* Call whenever one of two neighbours has grown, so that joining needs no memory. Either may be
 * NULL or no half. Returns 0 or -1. */
int halves_reserve(struct msg *front, const struct msg *rest);
/* Makes |front| the whole message. False if |rest| does not complete it. */
bool halves_join(const struct client *client, struct msg *front, struct msg *rest);

#endif
