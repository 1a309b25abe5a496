/* SPDX-License-Identifier: BSD-3-Clause */
/* The record that describes a spawn to the daemons: RECORD_caller in wire/msgs.def. A message has
 * one or none.
 *
 * In two places it has to pass as the value of a variable. A task has the record of its owner in
 * OWNER_VARIABLE, from which the library copies it into the task's own spawns. And a resource
 * manager, which knows only the messages of PVM 3.4, hands the record on in CALLER_VARIABLE. */
#ifndef WIRE_CALLER_H
#define WIRE_CALLER_H

#include "base/arena.h"
#include "base/ranks.h"
#include "wire/records.h"

#define CALLER_VARIABLE "PVMCALLER"

/* These return an empty record, whose texts are "", if there is none. */
const struct wire_caller *caller_in(struct wire_caller_list list);
const struct wire_owner *caller_owner(const struct wire_caller *caller);

/* Appends the record as printable text. */
void caller_format(struct strbuf *text, const struct wire_caller *caller);
/* The list is empty if |text| is NULL or invalid, and without memory. It lives in |arena|. */
struct wire_caller_list caller_parse(struct arena *arena, const char *text);

/* The place of |rank| among the |computers| of the record. */
struct rank_place caller_locate_rank(const struct wire_caller *caller, uint32_t rank);

#endif
