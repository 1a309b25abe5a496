/* SPDX-License-Identifier: BSD-3-Clause */
/* Prints a command's results as text, or collects them into a JSON object. */
#include "console/common/out.h"

#include "base/json.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* The JSON object being built. */
static struct {
    bool is_json;
    bool needs_comma;
    struct strbuf object;
    struct strbuf sentences;
} out;

static void comma(void)
{
    if (out.needs_comma)
        strbuf_add(&out.object, ",", 1);
    out.needs_comma = true;
}

static void open_with(char bracket)
{
    strbuf_add(&out.object, &bracket, 1);
    out.needs_comma = false;
}

static void close_with(char bracket)
{
    strbuf_add(&out.object, &bracket, 1);
    out.needs_comma = true;
}

/* NULL: an item of a list, which has no name. */
static void name_add(const char *name)
{
    comma();
    if (!name)
        return;
    json_add_text(&out.object, name);
    strbuf_add(&out.object, ":", 1);
}

/* ---- the object ---- */

bool out_is_json(void)
{
    return out.is_json;
}

void out_begin(const char *command)
{
    strbuf_init(&out.object);
    strbuf_init(&out.sentences);
    out.is_json = true;
    open_with('{');
    out_text("command", "", command);
}

int out_end(int status)
{
    if (!out.is_json)
        return status;
    if (out.sentences.length)
        out_raw("text", out.sentences.text, out.sentences.length);
    strbuf_addf(&out.object, "%s,\"status\":%d}", out.sentences.length ? "]" : "", status);
    if (out.object.failed || out.sentences.failed)
        printf("{\"text\":[\"no memory\"],\"status\":1}\n");
    else
        printf("%s\n", strbuf_text(&out.object));
    strbuf_fini(&out.object);
    strbuf_fini(&out.sentences);
    out.is_json = false;
    return status;
}

/* ---- sentences ---- */

static void sentence_add(const char *text, size_t length)
{
    struct strbuf sentence;
    strbuf_init(&sentence);
    strbuf_add(&sentence, text, length);
    strbuf_add(&out.sentences, out.sentences.length ? "," : "[", 1);
    json_add_text(&out.sentences, strbuf_text(&sentence));
    strbuf_fini(&sentence);
}

void out_say(const char *format, ...)
{
    struct strbuf text;
    va_list args;
    va_start(args, format);
    if (!out.is_json) {
        vprintf(format, args);
        va_end(args);
        return;
    }
    strbuf_init(&text);
    strbuf_addf_args(&text, format, args);
    va_end(args);
    for (const char *line = strbuf_text(&text); *line;) {
        const size_t length = strcspn(line, "\n");
        if (length)
            sentence_add(line, length);
        line += length + (line[length] == '\n');
    }
    strbuf_fini(&text);
}

static void explain(bool is_in_json, const char *format, va_list args)
{
    struct strbuf text;
    strbuf_init(&text);
    strbuf_addf_args(&text, format, args);
    fflush(stdout);
    fprintf(stderr, "pvm: %s\n", text.failed ? "no memory" : strbuf_text(&text));
    if (is_in_json)
        sentence_add(strbuf_text(&text), text.length);
    strbuf_fini(&text);
}

void out_explain(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    explain(false, format, args);
    va_end(args);
}

void out_refuse(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    explain(out.is_json, format, args);
    va_end(args);
}

void out_head(const char *format, ...)
{
    va_list args;
    if (out.is_json)
        return;
    va_start(args, format);
    vprintf(format, args);
    va_end(args);
}

/* ---- rows and fields ---- */

void out_list(const char *name)
{
    if (!out.is_json)
        return;
    name_add(name);
    open_with('[');
}

void out_list_end(void)
{
    if (out.is_json)
        close_with(']');
}

void out_row(void)
{
    if (!out.is_json)
        return;
    comma();
    open_with('{');
}

void out_row_end(void)
{
    if (out.is_json)
        close_with('}');
    else
        printf("\n");
}

void out_raw(const char *name, const char *json, size_t length)
{
    if (!out.is_json)
        return;
    name_add(name);
    strbuf_add(&out.object, json, length);
}

void out_text(const char *name, const char *format, const char *value)
{
    if (!out.is_json) {
        printf(format, value);
        return;
    }
    name_add(name);
    json_add_text(&out.object, value);
}

void out_number(const char *name, const char *format, int value)
{
    if (!out.is_json) {
        printf(format, value);
        return;
    }
    name_add(name);
    strbuf_addf(&out.object, "%d", value);
}

void out_tid(const char *name, const char *format, int value)
{
    if (!out.is_json) {
        printf(format, (unsigned)value);
        return;
    }
    name_add(name);
    strbuf_addf(&out.object, "\"t%x\"", (unsigned)value);
}

void out_line(const char *text, size_t length)
{
    struct strbuf line;
    strbuf_init(&line);
    strbuf_add(&line, text, length - (length > 0 && text[length - 1] == '\n'));
    struct strbuf object;
    strbuf_init(&object);
    strbuf_addf(&object, "{\"output\":");
    json_add_text(&object, strbuf_text(&line));
    printf("%s}\n", strbuf_text(&object));
    strbuf_fini(&object);
    strbuf_fini(&line);
}
