/* SPDX-License-Identifier: BSD-3-Clause */
/* Command output as text or JSON, from the same calls. By default each field is printed with its
 * format. Between out_begin() and out_end() the calls build one JSON object on one line:
 *
 *     {"command":"conf","hosts":[{"host":"vm","tid":"t40000"}],"text":["2 hosts"],"status":0}
 *
 * A field belongs to the current row, or else to the object. Messages are collected in "text".
 * Scripts rely on the field names: see pvm(1). */
#ifndef CONSOLE_COMMON_OUT_H
#define CONSOLE_COMMON_OUT_H

#include "base/facts.h"
#include "base/str.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Switches to JSON until out_end(). */
void out_begin(const char *command);
/* Prints the JSON object, if one was begun. Returns |status|. */
int out_end(int status);
bool out_is_json(void);
/* The object so far, for the writer of base/json.h. Only while out_is_json(). */
struct strbuf *out_json(void);

/* Prints a message of one or more lines; |format| includes the final newline. */
void out_say(const char *format, ...) PRINTF_LIKE(1, 2);
/* A cause and its remedy, as one line "pvm: ..." on standard error. Scripts parse standard output,
 * so all new explanations go this way. */
void out_explain(const char *format, ...) PRINTF_LIKE(1, 2);
/* The same for the reason why a command fails, which JSON has in "text" and as "error". */
void out_refuse(const char *format, ...) PRINTF_LIKE(1, 2);
/* |observer| gets each further line of these two, without "pvm: ". NULL removes it. */
void out_observe(void (*observer)(const char *text));
/* JSON only: the "error" of a command that fails, unless it has one. */
void out_error(const char *text);
/* Prints the object of a command that could not begin; its error is the last explanation. */
void out_not_started(const char *command);
/* Text only: table headings and spacing. */
void out_head(const char *format, ...) PRINTF_LIKE(1, 2);

/* JSON only: the following rows form the list |name|. */
void out_list(const char *name);
void out_list_end(void);
void out_row(void);
/* In text, ends the line. */
void out_row_end(void);

/* Writes a field. |format| has one conversion for |value|, or none to omit it from the text. |name|
 * is NULL for an item of a list without rows. */
void out_text(const char *name, const char *format, const char *value);
void out_number(const char *name, const char *format, int value);
/* |format| takes an unsigned. JSON gets the form "t40002", which every command accepts. */
void out_tid(const char *name, const char *format, int value);
/* JSON only: a row with all fields of a record, also those that this console does not know. */
void out_facts(const struct facts *facts);

/* Prints one line of a job's output, after the command, as the object {"output":"..."}. */
void out_line(const char *text, size_t length);

#endif
