/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a command says, written once for both readers. For people it is text, laid out by the
 * formats given with each piece. After out_begin(), for programs, it is one JSON object in one
 * line:
 *
 *     {"command":"conf","hosts":[{"host":"vm","tid":"t40000"}],"text":["2 hosts"],"status":0}
 *
 * Pieces inside of a row belong to the row, others to the object; sentences are gathered in "text".
 * Names of pieces are part of what scripts rely on: see pvm(1).
 */
#ifndef CONSOLE_OUT_H
#define CONSOLE_OUT_H

#include "base/check.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* From here to out_end() JSON is made. */
void out_begin(const char *command);
/* Writes the object and returns |status|; nothing but that when text was written. */
int out_end(int status);
bool out_is_json(void);

/* A sentence, or several lines; with its newline. */
void out_say(const char *format, ...) PRINTF_LIKE(1, 2);
/* A cause and its remedy, as one line "pvm: ..." on standard error. Scripts parse standard output,
 * so all new explanations go this way. */
void out_explain(const char *format, ...) PRINTF_LIKE(1, 2);
/* For people only: heads of tables, blanks between things. */
void out_head(const char *format, ...) PRINTF_LIKE(1, 2);

/* For programs, the following rows are the list |name|. */
void out_list(const char *name);
void out_list_end(void);
void out_row(void);
/* For people: ends the line. */
void out_row_end(void);

/* |format| has one conversion, for the type of |value|, or none: then people do not see it. |name|
 * NULL: an item of a list without rows. */
void out_text(const char *name, const char *format, const char *value);
void out_number(const char *name, const char *format, int value);
/* |value| in hex, without a sign; programs get "t40002", which every command takes. */
void out_tid(const char *name, const char *format, int value);
/* For programs only: |json| as it is. */
void out_raw(const char *name, const char *json, size_t length);

/* An object of its own, {"output":"..."}, for one line: what comes after the command. */
void out_line(const char *text, size_t length);

#endif
