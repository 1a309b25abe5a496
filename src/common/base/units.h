/* SPDX-License-Identifier: BSD-3-Clause */
/* Times and rates in the unit that suits them. */
#ifndef BASE_UNITS_H
#define BASE_UNITS_H

#include "base/str.h"

/* "40 s", "3 min 20 s" or "26 h 5 min". */
void units_add_time(struct strbuf *text, double seconds);
/* "120/s", "2.5/min" or "0.3/h". */
void units_add_rate(struct strbuf *text, double per_second);

#endif
