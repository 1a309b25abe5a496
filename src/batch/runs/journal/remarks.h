/* SPDX-License-Identifier: BSD-3-Clause */
/* The remarks (run/protocol/display.h) that a command has about a detached run. They share one
 * line. The run's file "told" lists those that this computer has printed, and so prints no more. */
#ifndef RUNS_JOURNAL_REMARKS_H
#define RUNS_JOURNAL_REMARKS_H

#include "durable/locator.h"

/* An empty |text| is passed over. */
void remarks_add(const char *text);
/* Prints the line, unless it is empty. It ends with the sentence |last|, which may be "". */
void remarks_print(const struct locator *locator, const char *last);
/* The same with |start| in the place of "pvm run: ". */
void remarks_print_after(const char *start, const struct locator *locator, const char *last);
/* For a task, whose output the user does not see: leaves all remarks to a later command. */
void remarks_defer(void);

#endif
