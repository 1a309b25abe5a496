/* SPDX-License-Identifier: BSD-3-Clause */
/* Decides which host a line means. No other code compares a line with the hosts that are present.
 *
 * A bare name means the present host of that name. Any other line means its ssh destination: the
 * login, address, port and gateway, after `ssh -G` has filled in the defaults. Where that cannot
 * settle it, as for another port of this computer, the login does: the new daemon is given the
 * names of its possible twins, and gives up if it finds one of them in its account.
 *
 * A new host gets the name of its line. If another host has that name, it gets a suffix that begins
 * with +, as in box+2202. A colon would not do, because pvm_spawn() reads a directory after it.
 * A name with a suffix fits only its own host, and "box+" fits only the host "box".
 *
 * The master remembers what each line has meant, for the topic "line" (core/inquiry.h):
 *
 *     host    the name that the line's host has in the table, or would have had; absent if unknown
 *     tid     of that host, if it is present
 *     adding  1 while it is being added
 *     line    a line that logs in to that host, if the master knows one
 *     sure    1 if the answer holds even though the line has not just been submitted
 *
 * Each daemon keeps the record of its own login, and sends it to every new master. */
#ifndef CORE_ADD_IDENTIFY_H
#define CORE_ADD_IDENTIFY_H

#include "core/add/addjob.h"

/* Ends a new |item| if it means a present host, or several, whatever a lookup would say. |asked| is
 * its line before the founder's hostfile has completed it. */
void identify_by_name(struct node *node, struct add_item *item, const struct host_spec *asked);
/* Notes the destination of |item|. |lookup| is its EVENT_RESOLVED, or NULL behind a gateway. */
void identify_note_lookup(const struct node *node, struct add_item *item,
                          const struct event *lookup);
/* Ends |item| if its destination is a host that is present or being added. Otherwise it gives the
 * item its name, twins and record, and returns true. |logs_in|: the master runs ssh itself. */
bool identify_by_destination(struct node *node, struct add_item *item, bool logs_in);
/* Ends |item|, whose login has found the daemon of the host |name|. */
void identify_as_twin(struct node *node, struct add_item *item, const char *name);
/* True if the names are equal except for the suffix of a clash. */
bool identify_are_namesakes(const char *name, const char *other);
/* The present host that |spec| means without any lookup, or NULL. */
const struct host *identify_surely(const struct node *node, const struct host_spec *spec);
/* Appends the topic "line" for |line|: one record, or none if the line is invalid. */
void identify_report(const struct node *node, const char *line, struct strbuf *report);

/* Stores the |record| of the login to |host|, unless it has one. Either may be NULL. |is_heard|
 * says that another master has added the host. */
void identify_keep_record(struct host *host, const char *record, bool is_heard);
/* Sends this daemon's record to each new master. Call in every step. */
void identify_tell_master(struct node *node);
/* Has it sent again, because the link to the master may have lost it. */
void identify_tell_again(struct node *node);

#endif
