/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the processors, memory and GPUs that this process has for jobs (resources/capacity.h). It
 * reads a few files for each processor, so callers should keep the result. */
#ifndef ACCOUNTING_MEASURE_H
#define ACCOUNTING_MEASURE_H

#include "resources/capacity.h"

/* |environment| is that of the jobs: NAME=value, then NULL. */
void measure_capacity(struct capacity *capacity, struct overrides overrides,
                      const char *const *environment);

#endif
