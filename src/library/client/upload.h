/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A TM_PUTINFO that is too long for one request, cut into TM_PUTPIECE. client/request.c sends the
 * next piece when the daemon has answered the last.
 */
#ifndef CLIENT_UPLOAD_H
#define CLIENT_UPLOAD_H

#include "client/client.h"

struct upload;

bool upload_is_needed(const struct client_config *config, const struct message *request);
/* Copies |put|. The caller frees the result with mem_free(). Returns NULL without memory. */
struct upload *upload_create(const struct client_config *config, const struct wire_tm_putinfo *put);
/* False for NULL. */
bool upload_has_more(const struct upload *upload);
/* The next piece, which points into |upload|. */
const struct message *upload_next(struct upload *upload);

#endif
