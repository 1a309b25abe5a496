/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes JSON, and reads its strings (RFC 8259). Invalid UTF-8 is written as U+FFFD, so the output
 * is always valid. A lack of memory sets sb->failed. */
#ifndef BASE_JSON_H
#define BASE_JSON_H

#include "base/str.h"

/* Appends brackets and values, with the commas and quotes that they need. Calls may divide these
 * anywhere. In |format| blanks part them, and a member has "name:" or "%s:" (NULL = none) in front:
 *
 *     json_addf(sb, "{host:%s load:%.2f up:%c tasks:['t%x' null]}", "a", 0.5, true, 0x40002);
 *
 * %s is a string, and for NULL nothing, not even the name. %c is true or false. Any other value is
 * printed as by printf(3), with one number at most and " for '. */
void json_addf(struct strbuf *sb, const char *format, ...) PRINTF_LIKE(2, 3);
/* The same for |json| that is written already: a value, or without |name| any items or members. */
void json_insert(struct strbuf *sb, const char *name, const char *json, size_t length);
/* Appends |text| in quotes, and no comma. */
void json_add_text(struct strbuf *sb, const char *text);
/* Appends the value of the quoted string at |json|. Returns the position after its closing quote,
 * or NULL if it is invalid. */
const char *json_read_text(const char *json, struct strbuf *sb);

#endif
