/* SPDX-License-Identifier: BSD-3-Clause */
/* The HTTP server, with a thread for each connection. Every request passes the guards of
 * docs/security.md before it is routed to its handler. */
#ifndef WEB_SERVER_H
#define WEB_SERVER_H

/* Returns 0 or -1. */
int server_start(void);
/* Accepts a connection from the non-blocking |listener|, and serves or refuses it. */
void server_accept(int listener);

#endif
