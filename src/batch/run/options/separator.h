/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Translates the pattern of --colsep, which GNU parallel gives to Perl, into an extended regular
 * expression. It knows \t \n \r \f \e \a, \x1f, \x{1f}, \037, \d \s \w \h and their capitals,
 * escaped punctuation and (?:...), and refuses the rest of what only Perl has. No I/O.
 */
#ifndef RUN_OPTIONS_SEPARATOR_H
#define RUN_OPTIONS_SEPARATOR_H

#include "run/options/field.h"

/* Begins as zeros; the owner frees |pattern|. */
struct separator {
    struct strbuf pattern;
    struct span refused; /* the first piece that has no translation */
    bool captures;       /* Perl would make a column of what a group matches */
    bool has_plain_group;
};

void separator_translate(struct separator *separator, const char *text);

#endif
