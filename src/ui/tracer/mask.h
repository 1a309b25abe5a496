/* SPDX-License-Identifier: BSD-3-Clause */
/* Chooses trace events and reads their fields, for the console, the tracer and `pvm web`. */
#ifndef TRACER_MASK_H
#define TRACER_MASK_H

#include "pvm3.h"
#include "pvmtev.h"
#include "pvmtrc.h"

#include <stdbool.h>

/* The default mask, as in XPVM: the events that show how tasks interact (CON-22). */
void mask_for_xpvm(Pvmtmask mask);
/* The calls that communicate or may block, for `pvm trace --out` and `pvm web`. */
void mask_for_timeline(Pvmtmask mask);
/* The field |name| of |event| if it has whole numbers, else NULL. */
const struct trc_field *event_numbers(const struct trc_event *event, const char *name);

/* Names by number; part of the library's binary interface, though no public header declares it. */
extern struct Pvmtevinfo pvmtevinfo[];

/* Switches the event |name|, with or without "pvm_", or all for "*". False if there is none. */
bool mask_change(Pvmtmask mask, const char *name, bool is_on);

/* The words for the values of PvmTraceOptions. The first returns 0 for another word. */
int trace_option_parse(const char *word);
const char *trace_option_name(int option);

#endif
