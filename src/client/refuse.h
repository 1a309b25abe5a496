/* SPDX-License-Identifier: BSD-3-Clause */
/* Rejects invalid arguments. Each function records a reason (client/reason.h) and returns the
 * error. */
#ifndef CLIENT_REFUSE_H
#define CLIENT_REFUSE_H

struct client;

/* tid| names no task. Returns |code|. */
int refuse_tid(struct client *client, int code, int tid);
/* These return PvmBadParam. */
int refuse_tag(struct client *client, int tag);
int refuse_address(struct client *client, int tid, int tag); /* one of the two is wrong */
int refuse_count(struct client *client, int count);
int refuse_type(struct client *client, int type);
int refuse_encoding(struct client *client, int encoding);
/* PvmDataInPlace with a stride other than 1. Returns PvmNotImpl. */
int refuse_stride(struct client *client, int stride);

#endif
