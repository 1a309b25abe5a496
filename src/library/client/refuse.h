/* SPDX-License-Identifier: BSD-3-Clause */
/* Rejects invalid arguments. Each function records a reason (client/reason.h) and returns the
 * error. */
#ifndef CLIENT_REFUSE_H
#define CLIENT_REFUSE_H

#include "base/hints.h"

struct client;

/* |tid| names no task. Returns |code|. */
COLD int refuse_tid(struct client *client, int code, int tid);
/* These return PvmBadParam. */
COLD int refuse_tag(struct client *client, int tag);
COLD int refuse_address(struct client *client, int tid, int tag); /* one of the two is wrong */
COLD int refuse_count(struct client *client, int count);
COLD int refuse_type(struct client *client, int type);
COLD int refuse_encoding(struct client *client, int encoding);
/* PvmDataInPlace with a stride other than 1. Returns PvmNotImpl. */
COLD int refuse_stride(struct client *client, int stride);

#endif
