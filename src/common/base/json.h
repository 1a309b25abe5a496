/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes and reads JSON strings (RFC 8259, section 7). Invalid UTF-8 is written as U+FFFD, so the
 * output is always valid. A lack of memory sets sb->failed. */
#ifndef BASE_JSON_H
#define BASE_JSON_H

#include "base/str.h"

/* Appends |text| in quotes. */
void json_add_text(struct strbuf *sb, const char *text);
/* Appends the value of the quoted string at |json|. Returns the position after its closing quote,
 * or NULL if it is invalid. */
const char *json_read_text(const char *json, struct strbuf *sb);

#endif
