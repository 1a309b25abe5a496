/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns a part of scripts.sh into one line. */
#include "deploy/scripts.h"

#include "base/copies.h"
#include "base/each.h"
#include "base/loader.h"
#include "base/ranks.h"
#include "wire/version.h"

#include <string.h>

#define PART_MARK "# ---- "

static const char script[] = {
#embed "scripts.sh" suffix(, 0)
};

#define COPIES(variable, otherwise, below)                                                         \
    " \"" otherwise ":${" variable ":-" otherwise "}:" below "\""
#define STATE(variable, otherwise, below)
#define WORK(variable, otherwise, below)
static const char places[] =
#include "base/places.def"
    ;

static const struct constant {
    const char *name, *value;
} constants[] = {
    {"@FITTED@", COPY_FITTED},      {"@MARK@", COPY_MARK},
    {"@LIBC@", LOADER_LIBC_FOLDER}, {"@LOADER@", LOADER_NAME},
    {"@PROTOCOL@", PROTOCOL_WORDS}, {"@STUBS@", RANKS_LIBRARIES "/" RANKS_STUBS},
    {"@PLACES@", places},
};

/* Appends the constant that |at| names, or else one character. Returns the bytes that it took. */
static size_t add_next(struct strbuf *text, const char *at)
{
    ARRAY_EACH(constant, constants, ARRAY_LEN(constants)) {
        if (str_has_prefix(at, constant->name)) {
            strbuf_addf(text, "%s", constant->value);
            return strlen(constant->name);
        }
    }
    strbuf_add(text, at, 1);
    return 1;
}

/* True if no semicolon may follow the |text|. */
static bool continues(const struct strbuf *text)
{
    static const char *const endings[] = {" {",  " (", " do", " then", " else",
                                          " in", "*)", ";;",  "&&",    "|"};
    ARRAY_EACH(ending, endings, ARRAY_LEN(endings)) {
        const size_t length = strlen(*ending);
        if (text->length >= length && str_equal(text->text + text->length - length, *ending))
            return true;
    }
    return false;
}

void deploy_script(struct strbuf *text, const char *part)
{
    bool is_wanted = true;
    for (const char *at = script, *end; (end = strchr(at, '\n')); at = end + 1) {
        at += strspn(at, " ");
        if (str_has_prefix(at, PART_MARK))
            is_wanted = str_has_prefix(at + strlen(PART_MARK), part);
        if (!is_wanted || at == end || *at == '#')
            continue;
        while (at < end)
            at += add_next(text, at);
        strbuf_addf(text, "%s", continues(text) ? " " : "; ");
    }
    strbuf_addf(text, "%s_daemon \"$@\"", part);
}
