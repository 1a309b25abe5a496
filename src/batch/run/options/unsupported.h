/* SPDX-License-Identifier: BSD-3-Clause */
/* The options of GNU parallel and xargs that pvm run lacks, and what to do instead. No I/O. */
#ifndef RUN_OPTIONS_UNSUPPORTED_H
#define RUN_OPTIONS_UNSUPPORTED_H

#include <stdbool.h>

/* True if two names of options differ at most in their dashes, as keep-order and keeporder. */
bool option_names_match(const char *a, const char *b);
/* The remedy for the option with this name or letter; NULL if these programs lack it too. */
const char *unsupported_remedy(const char *name);

#endif
