/* SPDX-License-Identifier: BSD-3-Clause */
/* The daemon's carriers: streams through ssh that take the place of UDP. carry/carry.h has the
 * rules. login.h is the side that logs in, incoming.h the other, and paths.h reports to the user.
 *
 * daemon->carriers is NULL if the settings forbid them; these functions then do nothing. Carriers
 * outlast a rejoin. */
#ifndef PVMD_CARRY_CARRIERS_H
#define PVMD_CARRY_CARRIERS_H

#include "pvmd/state/daemon.h"

/* False with PVM_CARRY=0 or without a seal. */
bool carriers_are_allowed(const struct config *config);
/* Takes over |channel|, the input and output of the command that started this daemon, or two -1. */
int carriers_start(struct daemon *daemon, const int channel[2]);
void carriers_destroy(struct daemon *daemon);
/* Runs the rules. Call before peers_flush(), and at carriers_deadline(). */
void carriers_step(struct daemon *daemon);
uint64_t carriers_deadline(const struct daemon *daemon);
/* Delivers waiting datagrams now, as udp_read() does. */
void carriers_read(struct daemon *daemon);
/* Queues a datagram for the carrier |number|; carriers_flush() writes it. A full carrier delays no
 * other link. */
void carriers_add(struct daemon *daemon, uint32_t number, const uint8_t *bytes, size_t length);
void carriers_flush(struct daemon *daemon);
performer perform_host_wanted;

#endif
