/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks the arguments of the calls that allow a count of 0, as far as one member can. */
#ifndef LIBGPVM_COUNTS_H
#define LIBGPVM_COUNTS_H

#include "libgpvm/planned.h"

/* Returns 0, or an error and its |reason|. An uneven call needs instances without a gap. */
int counts_check(const struct call *call, const struct circle *circle, const char **reason);

#endif
