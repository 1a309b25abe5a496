/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One replacement string: {} {.} {/} {//} {/.}, the same with a column as in {2.}, {-1} or {name/},
 * and {#} and {%}. Other text in braces is none, and neither is ${1}. No I/O.
 *
 * --plus adds {..} {...} {/..} {/...} {+/} {+.} {+..} {+...}, {:-default}, {#start}, {%end},
 * {/old/new} and {//old/new}. Their patterns are plain text, in which a dot matches any byte.
 */
#ifndef RUN_OPTIONS_FIELD_H
#define RUN_OPTIONS_FIELD_H

#include "run/util/text.h"

enum field_kind {
    FIELD_VALUE,
    FIELD_NUMBER,
    FIELD_SLOT,
    FIELD_FOREIGN /* only GNU parallel has it, as {= perl =} */
};

struct span {
    const char *text;
    size_t length;
};

struct field {
    enum field_kind kind;
    size_t length;
    long column; /* 0 = all; negative ones count from the end */
    const struct field_form *form;
    struct span pattern, replacement;
};

/* True if a replacement string begins at |at| in |word|. |names| is the word list of columns. */
bool field_parse(const struct strbuf *names, bool has_plus, const char *word, const char *at,
                 struct field *field);
/* True if a field of the kind FIELD_VALUE leaves values as they are. */
bool field_is_whole(const struct field *field);
/* Appends what such a field makes of |value|. */
void field_apply(const struct field *field, const char *value, struct strbuf *text);

#endif
