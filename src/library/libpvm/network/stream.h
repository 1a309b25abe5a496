/* SPDX-License-Identifier: BSD-3-Clause */
/* Messages on the two TCP connections of a direct route. */
#ifndef LIBPVM_STREAM_H
#define LIBPVM_STREAM_H

#include "libpvm/network/direct_state.h"

#pragma GCC visibility push(hidden)

/* These take over |fd| as one of the route's connections. They return 0 or -1. */
int stream_open_in(struct direct *route, int fd);
/* Also takes over |in|, which holds bytes already read. */
int stream_adopt_in(struct direct *route, int fd, struct direct_in *in);
int stream_open_out(struct direct *route, int fd);
/* Writes as much as the socket takes. */
void stream_push(struct direct *route);
/* Writes a fence whose message took another way, and frees the program's memory of a message that
 * is written. It may receive. */
void stream_finish_send(struct direct *route);
/* The TCP parts of direct_post_buffer() and direct_reclaim(). */
void stream_drop_target(void);
void stream_reclaim(void);

/* True if a spin for |tid| should read sockets: it is on another host. Needs no lock. */
bool stream_is_likely(int tid);

/* Slots of the row. */
int stream_send(struct client_route *base, const struct msg_desc *desc);
int stream_poll(bool will_sleep);
bool stream_has_input(int tid);

/* Slots of the carrier. */
void stream_send_ready(struct direct *route);
int stream_resend(struct direct *route, bool all);
void stream_read_last(struct direct *route);
bool stream_has_input_side(const struct direct *route, bool *is_torn);
void stream_close_out(struct direct *route);
void stream_close(struct direct *route);
bool stream_owes_ack(const struct direct *route);
void stream_ack(struct direct *route);
bool stream_send_bye(struct direct *route);

#pragma GCC visibility pop

#endif
