/* SPDX-License-Identifier: BSD-3-Clause */
/* The holder of run/software/borrowed.h adds to the evidence of run/verdict/judge.h, so that a
 * message can name the remedy that works on this host. All calls may block. */
#ifndef RUN_SOFTWARE_REMEDY_H
#define RUN_SOFTWARE_REMEDY_H

#include "run/software/borrowed.h"

#define SOFTWARE_CHECK_OPTION "--software-check" /* of pvm-fs, which declines with the obstacle */

/* True if she has offered her software, and this host's programs do not see all of it. */
bool remedy_may_help(const struct borrowed *borrowed);
/* Completes the |evidence|. If that is empty it stays so, unless the work |has_failed|. */
void remedy_add(struct borrowed *borrowed, bool has_failed, struct strbuf *evidence);
/* Returns why --software mine would not work here, with a remedy; or "". */
const char *remedy_find_obstacle(struct borrowed *borrowed);

#endif
