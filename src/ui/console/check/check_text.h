/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns the facts about one host (console/check/check_facts.h) into the lines of `pvm check`. A
 * line says what was tried and seen, and what to do; it guesses no cause. */
#ifndef CONSOLE_CHECK_CHECK_TEXT_H
#define CONSOLE_CHECK_CHECK_TEXT_H

#include "base/facts.h"

struct check_text {
    struct facts *facts; /* all records of the host, as one */
    int name_width;
    bool is_member;            /* of the user's virtual machine */
    const char *carry_refusal; /* the setting that forbids carriers, or NULL */
};

/* Prints a row for each step that was reached. Returns false if one failed. */
bool check_text_print(const struct check_text *text);

#endif
