/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds replacement strings, and makes arguments, scripts and file names of them. */
#include "run/template.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum part { WHOLE, STEM, BASE, FOLDER, BASE_STEM, NUMBER, SLOT };
enum { FIELD_BYTES_MAX = 256, COLUMN_DIGITS_MAX = 6, NESTING_MAX = 32 };

struct field {
    enum part part;
    long column; /* 0 = all; negative ones count from the end */
    size_t length;
};

struct span {
    const char *text;
    size_t length;
};

struct expansion {
    struct strbuf *text;
    char separator;           /* between the values of {} */
    bool is_script;           /* values are quoted */
    struct strbuf *variables; /* for a script that runs: assignments that precede it */
    unsigned variable_count;
    char open[NESTING_MAX]; /* the quotes and parentheses that are open; [0] is none */
    size_t depth;
    bool is_escaped;
};

/* ---- fields ---- */

static bool column_parse(const struct template *template, struct span name, long *column)
{
    const size_t sign = *name.text == '-', digits = strspn(name.text + sign, "0123456789");
    *column = 0;
    if (name.length == 0)
        return true;
    if (digits > 0 && digits <= COLUMN_DIGITS_MAX && sign + digits == name.length) {
        *column = strtol(name.text, NULL, 10);
        return true;
    }
    WORDS_EACH(known, &template->names) {
        ++*column;
        if (strlen(known) == name.length && memcmp(known, name.text, name.length) == 0)
            return true;
    }
    return false;
}

static bool field_parse(const struct template *template, const char *pattern, const char *at,
                        struct field *field)
{
    static const char *const suffixes[] = {"", ".", "/", "//", "/.", "#", "%"};
    const char *end = *at == '{' ? memchr(at, '}', strnlen(at, FIELD_BYTES_MAX)) : NULL;
    if (!end || (at > pattern && at[-1] == '$' && end > at + 1))
        return false;
    const size_t inside = (size_t)(end - at) - 1;
    for (enum part part = WHOLE; part <= SLOT; part++) {
        const size_t length = strlen(suffixes[part]);
        if (length > inside || memcmp(end - length, suffixes[part], length) != 0 ||
            (part >= NUMBER && length < inside))
            continue;
        *field = (struct field){.part = part, .length = inside + 2};
        if (column_parse(template, (struct span){at + 1, inside - length}, &field->column))
            return true;
    }
    return false;
}

void template_scan(const struct template *template, const char *pattern, struct template_use *use)
{
    struct field field;
    for (const char *at = pattern; *at; at++) {
        if (!field_parse(template, pattern, at, &field))
            continue;
        use->any = true;
        use->values |= field.part < NUMBER;
        use->slot |= field.part == SLOT;
        use->columns = MAX_OF(use->columns, (size_t)labs(field.column));
    }
}

/* As dirname(1). */
static struct span folder_of(const char *path)
{
    size_t length = strlen(path);
    while (length > 1 && path[length - 1] == '/')
        length--;
    while (length > 0 && path[length - 1] != '/')
        length--;
    while (length > 1 && path[length - 1] == '/')
        length--;
    return length ? (struct span){path, length} : (struct span){".", 1};
}

static struct span part_of(const char *value, enum part part)
{
    if (part == FOLDER)
        return folder_of(value);
    const char *slash = strrchr(value, '/'), *base = slash ? slash + 1 : value;
    const char *start = part == BASE || part == BASE_STEM ? base : value;
    const char *dot = part == STEM || part == BASE_STEM ? strrchr(base, '.') : NULL;
    return (struct span){start, dot ? (size_t)(dot - start) : strlen(start)};
}

/* ---- quoting ---- */

static bool needs_quotes(struct span value)
{
    for (size_t i = 0; i < value.length; i++)
        if (!isalnum((unsigned char)value.text[i]) && !strchr("-_./+", value.text[i]))
            return true;
    return value.length == 0;
}

static void quote(struct strbuf *text, struct span value)
{
    const bool is_quoted = needs_quotes(value);
    text_add(text, "'", is_quoted);
    for (size_t i = 0; i < value.length; i++) {
        if (value.text[i] == '\'')
            text_addf(text, "'\"'\"");
        text_add(text, value.text + i, 1);
    }
    text_add(text, "'", is_quoted);
}

/* Follows the shell's quoting over the character at |at|. */
static void track_quotes(struct expansion *to, const char *at)
{
    const char open = to->open[to->depth];
    if (to->is_escaped)
        to->is_escaped = false;
    else if (*at == (open == '(' ? ')' : open))
        to->depth--;
    else if (open == '\'')
        return;
    else if (*at == '\\')
        to->is_escaped = true;
    else if (open == '"' && *at != '`' && !(*at == '(' && at[-1] == '$'))
        return;
    else if (strchr("'\"`(", *at) && to->depth + 1 < NESTING_MAX)
        to->open[++to->depth] = *at;
}

/* A script gets odd values through variables: if track_quotes() errs, as it can in a comment or a
 * here-document, the value is still not parsed. */
static void add_value(struct expansion *to, struct span value)
{
    if (!to->is_script || !needs_quotes(value)) {
        text_add(to->text, value.text, value.length);
        return;
    }
    const char *open = &to->open[to->depth];
    const bool is_in_quotes = *open == '"' || *open == '\'';
    text_add(to->text, open, is_in_quotes);
    if (to->variables) {
        text_addf(to->variables, "pvm_value%u=", ++to->variable_count);
        quote(to->variables, value);
        text_addf(to->variables, "; ");
        text_addf(to->text, "\"$pvm_value%u\"", to->variable_count);
    } else {
        quote(to->text, value);
    }
    text_add(to->text, open, is_in_quotes);
}

/* ---- expansion ---- */

static void add_field(struct expansion *to, struct field field, const struct binding *binding)
{
    const struct strbuf *values = &binding->values;
    if (field.part >= NUMBER) {
        text_addf(to->text, "%" PRIu64, field.part == SLOT ? binding->slot : binding->number);
    } else if (field.column == 0) {
        WORDS_EACH(value, values) {
            text_add(to->text, &to->separator, value != values->text);
            add_value(to, part_of(value, field.part));
        }
    } else {
        const long index = field.column + (field.column > 0 ? -1 : (long)words_count(values));
        const char *value = words_at(values, (size_t)index);
        add_value(to, part_of(value ? value : "", field.part));
    }
}

static void expand(const struct template *template, const char *pattern,
                   const struct binding *binding, struct expansion *to)
{
    struct field field;
    for (const char *at = pattern; *at;) {
        if (field_parse(template, pattern, at, &field)) {
            add_field(to, field, binding);
            at += field.length;
            to->is_escaped = false;
        } else {
            track_quotes(to, at);
            text_add(to->text, at++, 1);
        }
    }
}

void template_expand(const struct template *template, const char *pattern,
                     const struct binding *binding, struct strbuf *text)
{
    text_add(text, "", 0);
    expand(template, pattern, binding, &(struct expansion){.text = text, .separator = ' '});
}

static void add_script(const struct template *template, const struct binding *binding,
                       struct strbuf *script, struct strbuf *variables)
{
    struct expansion to = {
        .text = script, .separator = ' ', .is_script = true, .variables = variables};
    if (template->words.length == 0)
        template_expand(template, "{}", binding, script);
    WORDS_EACH(word, &template->words) {
        text_add(script, " ", word != template->words.text);
        expand(template, word, binding, &to);
    }
}

void template_arguments(const struct template *template, const struct binding *binding,
                        struct strbuf *argv)
{
    if (template->is_shell) {
        struct strbuf script = {0};
        add_script(template, binding, &script, argv);
        words_add(argv, strbuf_text(&script));
        strbuf_fini(&script);
        return;
    }
    WORDS_EACH(word, &template->words) {
        expand(template, word, binding, &(struct expansion){.text = argv});
        text_add(argv, "", 1);
    }
}

void template_show(const struct template *template, const struct binding *binding,
                   struct strbuf *text)
{
    struct strbuf line = {0}, argv = {0};
    if (template->is_shell)
        add_script(template, binding, &line, NULL);
    else
        template_arguments(template, binding, &argv);
    WORDS_EACH(word, &argv) {
        text_add(&line, " ", word != argv.text);
        quote(&line, (struct span){word, strlen(word)});
    }
    for (const char *at = strbuf_text(&line);; at++) {
        const size_t length = strcspn(at, "\n\r\t");
        text_add(text, at, length);
        at += length;
        if (!*at)
            break;
        text_add(text, *at == '\n' ? "\\n" : *at == '\r' ? "\\r" : "\\t", 2);
    }
    strbuf_fini(&line);
    strbuf_fini(&argv);
}
