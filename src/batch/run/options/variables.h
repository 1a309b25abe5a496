/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The variables that a run brings to its workers, which merge them with their own by the rules of
 * base/environment.h. Those that --env names are set after that, so they always win. It takes names
 * and patterns between commas or blanks, NAME=value, and GNU parallel's _ for all but those that
 * `parallel --record-env` has recorded.
 */
#ifndef RUN_OPTIONS_VARIABLES_H
#define RUN_OPTIONS_VARIABLES_H

#include "run/options/options.h"

/* Among the named ones: the niceness of the jobs. A worker takes it on, and drops the variable. */
#define NICE_VARIABLE "PVMNICE="

/* Word lists of NAME=value. */
struct variables {
    struct strbuf here, elsewhere; /* for this computer, and for others */
    struct strbuf named;
};

/* Appends to the word list |warnings|. */
void variables_init(struct variables *variables, const struct options *options,
                    struct strbuf *warnings, struct strbuf *error);
/* Appends a remark that names the secrets for which |list| has stand-ins, if there are any. */
void variables_tell_withheld(const struct strbuf *list, struct strbuf *text);
void variables_fini(struct variables *variables);

#endif
