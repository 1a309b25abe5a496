/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A script for the shell, made of the user's text and of values. Each value reaches the program as
 * it is, wherever it stands, or it is refused. No I/O.
 */
#ifndef RUN_OPTIONS_SCRIPT_H
#define RUN_OPTIONS_SCRIPT_H

#include "run/options/shell.h"

/* Begins as zeros. */
struct script {
    struct cells cells;
    struct strbuf values; /* word list */
    uint32_t value_count;
};

enum script_form {
    SCRIPT_TO_SHOW, /* the values stand in quotes */
    SCRIPT_TO_RUN   /* they come through variables, so that no misread quote makes code of them */
};

void script_add_text(struct script *script, const char *text, size_t length);
void script_add_value(struct script *script, const char *value, size_t length);
/* Appends the script to |text|. 0, or -1 with |problem|, which may be NULL, if a value is refused:
 * then the form to run only fails. */
int script_write(const struct script *script, enum script_form form, struct strbuf *text,
                 struct strbuf *problem);
void script_fini(struct script *script);

/* True unless |value| is one word for a shell as it is. */
bool script_needs_quotes(const char *value);
/* Appends |value| as one word for a shell. */
void script_quote(struct strbuf *text, const char *value);

#endif
