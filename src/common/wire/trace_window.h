/* SPDX-License-Identifier: BSD-3-Clause */
/* A trace window lets a monitor record some calls of a running task (docs/decisions/0060).
 *
 * The request is a TC_NOOP message. Its body is the ints
 * WINDOW_MAGIC, a tag and a budget in bytes, and then a trace mask. The task sends ordinary trace
 * records to the sender, with that tag in context 0. Each record has a further array WID with the
 * sequence numbers of the messages that the call sends or has received.
 *
 * A rank of MPI adds records of the event user_defined, whatever the mask says. An entry has the
 * name of a call in TN, and an exit ends that call. A record that is neither is one end of a
 * message, with SRC or DST, 0 in the other, and one number in WID.
 *
 * A window closes when its budget is spent, or WINDOW_FEW_RECORDS after it has expired. Its last
 * record is an entry into pvm_settmask(). Another request renews it. A task that has a trace sink
 * ignores requests, and children inherit nothing. */
#ifndef WIRE_TRACE_WINDOW_H
#define WIRE_TRACE_WINDOW_H

enum {
    WINDOW_MAGIC = 0x57494e31,
    WINDOW_LIFE_US = 2000000,
    WINDOW_FEW_RECORDS = 32, /* a task that computes for long reads its renewal late */
    WINDOW_FIELDS_MAX = 16,
    WINDOW_RECEIVERS_MAX = 64 /* of one multicast; further ones get no sequence number */
};

#endif
