/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The shape of a file's name is that name without its numbers, and without the words that the jobs
 * have in their inputs. So the results of all jobs have a few shapes: out/ann-1.csv and
 * out/bob-20.csv have the same, if ann and bob are inputs. No I/O.
 */
#ifndef RUN_UTIL_NAME_SHAPE_H
#define RUN_UTIL_NAME_SHAPE_H

#include "run/util/text.h"

/* Adds the words of a job's |values| to the set |inputs|, unless that is very large. */
void name_shape_add_inputs(struct map *inputs, const struct strbuf *values);
/* Returns a hash. */
uint64_t name_shape(const struct map *inputs, const char *name);

#endif
