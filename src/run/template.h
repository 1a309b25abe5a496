/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Replacement strings: {} {.} {/} {//} {/.}, the same with a column as in {2.}, {-1} or {name/},
 * and {#} and {%}. Other text in braces stays as it is, and so does ${1}. No I/O.
 */
#ifndef RUN_TEMPLATE_H
#define RUN_TEMPLATE_H

#include "run/text.h"

struct template {
    struct strbuf words; /* word list; if empty, the values are a command for the shell */
    struct strbuf names; /* word list: of the columns */
    bool is_shell;
};

/* The replacements of one job. */
struct binding {
    struct strbuf values; /* word list */
    uint64_t number;
    uint32_t slot;
};

struct template_use {
    bool any, values, slot;
    size_t columns; /* that a job must have */
};

/* Adds the replacement strings of |pattern| to |use|. */
void template_scan(const struct template *template, const char *pattern, struct template_use *use);
/* Appends |pattern| with its replacements to |text|. */
void template_expand(const struct template *template, const char *pattern,
                     const struct binding *binding, struct strbuf *text);
/* Appends the job's arguments to the word list |argv|; for a shell that is one word, the script.
 * The shell never reads a value as code, whatever quotes surround its replacement string. */
void template_arguments(const struct template *template, const struct binding *binding,
                        struct strbuf *argv);
/* Appends the command as a user would type it, on one line. */
void template_show(const struct template *template, const struct binding *binding,
                   struct strbuf *text);

#endif
