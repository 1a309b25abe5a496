/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The seat of a leader (durable/succession.h): the mailbox entry of that name, with the index 0.
 * The calls block, and return PVM's errors.
 *
 * The Python package compiles this file too, so it needs only libpvm3.
 */
#ifndef RUN_PROTOCOL_SEAT_H
#define RUN_PROTOCOL_SEAT_H

/* The task that has the seat, or 0. */
int seat_holder(const char *seat);
/* Puts the message |buffer| there. 1 if this task leads now, 0 if a living one does. */
int seat_claim(const char *seat, int buffer);
/* Points |owners| to the tasks with an entry of this name, until the next call. How many. */
int seat_owners(const char *name, const int **owners);

#endif
