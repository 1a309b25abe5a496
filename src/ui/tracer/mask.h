/* SPDX-License-Identifier: BSD-3-Clause */
/* The events of a timeline, for `pvm trace --out` and `pvm web`. */
#ifndef TRACER_MASK_H
#define TRACER_MASK_H

#include "pvm3.h"
#include "pvmtev.h"

void mask_for_timeline(Pvmtmask mask);

#endif
