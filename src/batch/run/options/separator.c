/* SPDX-License-Identifier: BSD-3-Clause */
/* From Perl's regular expressions to those of regcomp(3). */
#include "run/options/separator.h"

#include <ctype.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

/* Each function that takes |at| returns the text after the piece that it has translated. */

static const char *refuse(struct separator *separator, const char *at, size_t length)
{
    if (!separator->refused.text)
        separator->refused = (struct span){at, strnlen(at, length)};
    return at + strlen(at);
}

static void add_byte(struct strbuf *pattern, char byte, bool is_in_set)
{
    if (is_in_set)
        text_addf(pattern, strchr("[]^-.:=", byte) ? "[.%c.]" : "%c", byte);
    else if (strchr("\\^.[$()|*+?{", byte))
        text_addf(pattern, "\\%c", byte);
    else
        text_addf(pattern, ispunct((unsigned char)byte) ? "[%c]" : "%c", byte);
}

static const char *add_number(struct separator *separator, const char *at, bool is_in_set)
{
    const bool is_hex = at[1] == 'x', has_braces = is_hex && at[2] == '{';
    const char *start = at + 1 + is_hex + has_braces;
    const size_t found = strspn(start, is_hex ? "0123456789abcdefABCDEF" : "01234567");
    const size_t most = has_braces ? 4 : 3U - is_hex, length = MIN_OF(found, most);
    const char *end = start + length + has_braces;
    char digits[8];
    str_format(digits, sizeof(digits), "%.*s", (int)length, start);
    const long byte = strtol(digits, NULL, is_hex ? 16 : 8);
    if (byte == 0 || byte > UCHAR_MAX || (has_braces && start[length] != '}'))
        return refuse(separator, at, MAX_OF((size_t)(end - at), 2));
    add_byte(&separator->pattern, (char)byte, is_in_set);
    return end;
}

static const char *add_escape(struct separator *separator, const char *at, bool is_in_set)
{
    static const char letters[] = "tnrfea", bytes[] = "\t\n\r\f\033\a", class_letters[] = "dswh";
    static const char *const classes[] = {"[:digit:]", "[:space:]", "_[:alnum:]", "[:blank:]"};
    const unsigned char next = (unsigned char)at[1];
    const char *letter = strchr(letters, next), *class = strchr(class_letters, tolower(next));
    const bool is_reference = !is_in_set && isdigit(next) && next != '0' &&
                              !isdigit((unsigned char)at[2]);
    if (letter)
        add_byte(&separator->pattern, bytes[letter - letters], is_in_set);
    else if (!isalnum(next))
        add_byte(&separator->pattern, at[1], is_in_set);
    else if (class && is_in_set && islower(next))
        text_addf(&separator->pattern, "%s", classes[class - class_letters]);
    else if (class && !is_in_set)
        text_addf(&separator->pattern, "[%s%s]", isupper(next) ? "^" : "",
                  classes[class - class_letters]);
    else if (is_reference ? !separator->has_plain_group : !is_in_set && tolower(next) == 'b')
        text_add(&separator->pattern, at, 2);
    else if (next == 'x' || (isdigit(next) && !is_reference))
        return add_number(separator, at, is_in_set);
    else
        return refuse(separator, at, 2);
    return at + 2;
}

static const char *copy(struct separator *separator, const char *at, size_t length)
{
    text_add(&separator->pattern, at, length);
    return at + length;
}

/* A backslash before the last bracket is itself, as in [/\]. */
static const char *add_set(struct separator *separator, const char *at)
{
    at = copy(separator, at, at[1] == '^' ? 2 : 1);
    for (const char *first = at; *at && (*at != ']' || at == first);) {
        const char *class_end = str_has_prefix(at, "[:") ? strstr(at, ":]") : NULL;
        if (*at == '\\' && at[1] && strchr(at + 2, ']'))
            at = add_escape(separator, at, true);
        else
            at = copy(separator, at, class_end ? (size_t)(class_end + 2 - at) : 1);
    }
    return copy(separator, at, *at != '\0');
}

static const char *add_piece(struct separator *separator, const char *at)
{
    if (*at == '\\' && at[1])
        return add_escape(separator, at, false);
    if (*at == '[')
        return add_set(separator, at);
    if (str_has_prefix(at, "(?:")) {
        separator->has_plain_group = true;
        return copy(separator, at, 1) + 2;
    }
    if (str_has_prefix(at, "(?"))
        return refuse(separator, at, 3);
    if (strchr("*+?}", *at) && (at[1] == '?' || at[1] == '+'))
        return refuse(separator, at, 2);
    separator->captures |= *at == '(' && at[1];
    return copy(separator, at, 1);
}

void separator_translate(struct separator *separator, const char *text)
{
    while (*text)
        text = add_piece(separator, text);
}
