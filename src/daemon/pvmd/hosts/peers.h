/* SPDX-License-Identifier: BSD-3-Clause */
/* Connects the core to other daemons: drives the mesh and its UDP socket. */
#ifndef PVMD_PEERS_H
#define PVMD_PEERS_H

#include "pvmd/state/daemon.h"

int peers_start(struct daemon *daemon);
/* peers_events() passes the mesh's events to the core. peers_flush() sends the mesh's datagrams and
 * returns false if the socket is full. */
void peers_events(struct daemon *daemon);
bool peers_flush(struct daemon *daemon);
/* True if all remaining peers have acknowledged everything. */
bool peers_are_flushed(const struct daemon *daemon);
/* Closes all links and notifies the peers, so that they do not wait for us. */
void peers_close(struct daemon *daemon);
/* Drops all links without notifying the peers. */
void peers_drop(struct daemon *daemon);
performer perform_peer_add;
performer perform_peer_psk;
performer perform_peer_bare;
performer perform_peer_remove;
performer perform_peer_send;
performer perform_peer_note;
performer perform_peer_frame;
performer perform_peer_consume;
performer perform_peer_reset;

#endif
