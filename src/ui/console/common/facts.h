/* SPDX-License-Identifier: BSD-3-Clause */
/* Prints the records of base/facts.h, with fields that this console does not know. */
#ifndef CONSOLE_COMMON_FACTS_H
#define CONSOLE_COMMON_FACTS_H

#include "base/facts.h"

/* Writes all fields as one JSON row (console/common/out.h). */
void facts_out(const struct facts *facts);

#endif
