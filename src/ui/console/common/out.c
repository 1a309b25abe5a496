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
    struct strbuf object;
    struct strbuf sentences, error;
    char explained[1024]; /* the last cause */
    void (*observer)(const char *text);
} out;

/* ---- the object ---- */

bool out_is_json(void)
{
    return out.is_json;
}

struct strbuf *out_json(void)
{
    return &out.object;
}

void out_begin(const char *command)
{
    out.is_json = true;
    json_addf(&out.object, "{command:%s", command);
}

int out_end(int status)
{
    if (!out.is_json)
        return status;
    if (out.sentences.length) {
        json_addf(&out.sentences, "]");
        json_insert(&out.object, "text", out.sentences.text, out.sentences.length);
    }
    json_addf(&out.object, "error:%s status:%d}", status ? out.error.text : NULL, status);
    if (out.object.failed || out.sentences.failed) {
        strbuf_fini(&out.object);
        json_addf(&out.object, "{text:[%s] error:%s status:1}", "no memory", "no memory");
    }
    puts(strbuf_text(&out.object));
    strbuf_fini(&out.object);
    strbuf_fini(&out.sentences);
    strbuf_fini(&out.error);
    out.is_json = false;
    return status;
}

/* ---- sentences ---- */

static void add_sentence(const char *text)
{
    json_addf(&out.sentences, out.sentences.length ? "%s" : "[%s", text);
}

void out_say(const char *format, ...)
{
    struct strbuf text = {0};
    va_list args;
    va_start(args, format);
    if (out.is_json)
        strbuf_addf_args(&text, format, args);
    else
        vprintf(format, args);
    va_end(args);
    for (char *rest = text.text, *line; rest && (line = strtok_r(rest, "\n", &rest));)
        add_sentence(line);
    strbuf_fini(&text);
}

void out_error(const char *text)
{
    if (out.is_json && out.error.length == 0 && *text)
        strbuf_addf(&out.error, "%s", text);
}

static void print_explanation(bool is_in_json, const char *format, va_list args)
{
    struct strbuf text = {0};
    strbuf_addf_args(&text, format, args);
    fflush(stdout);
    fprintf(stderr, "pvm: %s\n", text.failed ? "no memory" : strbuf_text(&text));
    str_copy(out.explained, sizeof(out.explained), strbuf_text(&text));
    if (out.observer)
        out.observer(strbuf_text(&text));
    if (is_in_json) {
        add_sentence(strbuf_text(&text));
        out_error(strbuf_text(&text));
    }
    strbuf_fini(&text);
}

void out_explain(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    print_explanation(false, format, args);
    va_end(args);
}

void out_refuse(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    print_explanation(out.is_json, format, args);
    va_end(args);
}

void out_observe(void (*observer)(const char *text))
{
    out.observer = observer;
}

void out_not_started(const char *command)
{
    out_begin(command);
    out_error(*out.explained ? out.explained : "the console does not start");
    out_end(1);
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
    if (out.is_json)
        json_addf(&out.object, "%s:[", name);
}

void out_list_end(void)
{
    if (out.is_json)
        json_addf(&out.object, "]");
}

void out_row(void)
{
    if (out.is_json)
        json_addf(&out.object, "{");
}

void out_row_end(void)
{
    if (out.is_json)
        json_addf(&out.object, "}");
    else
        printf("\n");
}

void out_text(const char *name, const char *format, const char *value)
{
    if (out.is_json)
        json_addf(&out.object, "%s:%s", name, value);
    else
        printf(format, value);
}

void out_number(const char *name, const char *format, int value)
{
    if (out.is_json)
        json_addf(&out.object, "%s:%d", name, value);
    else
        printf(format, value);
}

void out_tid(const char *name, const char *format, int value)
{
    if (out.is_json)
        json_addf(&out.object, "%s:'t%x'", name, (unsigned)value);
    else
        printf(format, (unsigned)value);
}

void out_facts(const struct facts *facts)
{
    if (!out.is_json)
        return;
    json_addf(&out.object, "{");
    for (const struct report_line *line = facts->lines; line < facts->lines + facts->count; line++)
        json_insert(&out.object, line->name, line->value, line->length);
    json_addf(&out.object, "}");
}

void out_line(const char *text, size_t length)
{
    struct strbuf line = {0}, object = {0};
    if (length > 0 && text[length - 1] == '\n')
        length--;
    strbuf_add(&line, text, length);
    json_addf(&object, "{output:%s}", strbuf_text(&line));
    puts(strbuf_text(&object));
    strbuf_fini(&object);
    strbuf_fini(&line);
}
