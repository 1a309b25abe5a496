/* SPDX-License-Identifier: BSD-3-Clause */
/* Parses the options of spawn, more strictly than the original: `-10.0.0.1` is not a count of 10,
 * and an unknown option is an error. A bare `-` or `--` is ignored, as in the original. */
#include "console/tasks/spawnopts.h"

#include "base/str.h"

#include <pvm3.h>
#include <string.h>

/* Writes the message to |error| and evaluates to -1. */
#define FAIL(...) (str_format(error, SPAWN_ERROR_BYTES_MAX, __VA_ARGS__), -1)

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

/* Directory and name come in any order and in one option or two: -host:wd, or -:wd and -host. */
struct place {
    const char *name;
    const char *directory;
    size_t name_length;
};

static int read_place(const char *text, struct place *place, char *error)
{
    const char *bracket = *text == '[' ? strchr(text, ']') : NULL; /* round an IPv6 address */
    const char *colon = strchr(bracket ? bracket : text, ':');
    const size_t length = colon ? (size_t)(colon - text) : strlen(text);
    if (length > 0) {
        if (place->name)
            return FAIL("two places: %.*s and %.*s", (int)place->name_length, place->name,
                        (int)length, text);
        place->name = text;
        place->name_length = length;
    }
    if (colon) {
        if (place->directory)
            return FAIL("two directories: %s and %s", place->directory, colon + 1);
        place->directory = colon + 1;
    }
    return 0;
}

static int read_count(const char *text, struct spawn_options *options, char *error)
{
    int64_t count;
    if (text[strspn(text, "0123456789")])
        return FAIL("-%s: not a number of tasks (a host of that name: --host=%s)", text, text);
    while (text[0] == '0' && text[1])
        text++; /* 010 is ten tasks, not eight */
    if (str_to_i64(text, &count) || count < 1 || count > SPAWN_COUNT_MAX)
        return FAIL("-%s: the number of tasks must be 1 to %d", text, SPAWN_COUNT_MAX);
    options->count = (int)count;
    return 0;
}

static int read_output(const char *text, struct spawn_options *options, char *error)
{
    const bool appends = text[0] == '>';
    const char *file = appends ? text + 1 : text;
    if (appends && !*file)
        return FAIL("->>: which file?");
    if (appends)
        options->output = SPAWN_OUTPUT_APPEND;
    else
        options->output = *file ? SPAWN_OUTPUT_FILE : SPAWN_OUTPUT_CONSOLE;
    options->output_file = *file ? file : NULL;
    return 0;
}

static int read_output_file(const char *text, enum spawn_output output,
                            struct spawn_options *options, char *error)
{
    options->output = output;
    options->output_file = strchr(text, '=') + 1;
    return *options->output_file ? 0 : FAIL("-%s: which file?", text);
}

static int read_option(const char *text, struct spawn_options *options, struct place *place,
                       char *error)
{
    const char first = text[0];
    if (first == '\0' || strcmp(text, "-") == 0)
        return 0;
    if (is_digit(first))
        return read_count(text, options, error);
    if (first == '>')
        return read_output(text + 1, options, error);
    if (str_equal(text, "-copy")) {
        options->always_copies = true;
        return 0;
    }
    if (str_equal(text, "-follow"))
        return read_output("", options, error);
    if (str_has_prefix(text, "-output="))
        return read_output_file(text, SPAWN_OUTPUT_FILE, options, error);
    if (str_has_prefix(text, "-append="))
        return read_output_file(text, SPAWN_OUTPUT_APPEND, options, error);
    if (first == '?' && !text[1]) {
        options->flags |= PvmTaskDebug;
        return 0;
    }
    if (first == '~') {
        options->flags |= PvmHostCompl;
        return read_option(text + 1, options, place, error);
    }
    if (first == '@') {
        options->traced = true;
        options->trace_file = text[1] ? text + 1 : NULL;
        return 0;
    }
    if (first == ':')
        return read_place(text, place, error);
    if (str_has_prefix(text, "-host=")) {
        options->flags |= PvmTaskHost;
        return read_place(text + strlen("-host="), place, error);
    }
    if (first == '.' || (first >= 'a' && first <= 'z')) {
        options->flags |= PvmTaskHost;
        return read_place(text, place, error);
    }
    if (first >= 'A' && first <= 'Z') {
        options->flags |= PvmTaskArch;
        return read_place(text, place, error);
    }
    return FAIL("-%s: unknown option", text);
}

int spawn_options_parse(int argc, char *const *argv, struct spawn_options *options, char *error)
{
    struct place place = {0};
    *options = (struct spawn_options){.count = 1, .first = argc};
    for (int i = 1; i < argc; i++) {
        if (argv[i][0] != '-') {
            options->first = i;
            break;
        }
        options->has_lone_dash |= str_equal(argv[i], "-");
        if (read_option(argv[i] + 1, options, &place, error))
            return -1;
    }
    const size_t directory_length = place.directory ? strlen(place.directory) : 0;
    if (place.name_length + directory_length + 2 > SPAWN_WHERE_BYTES_MAX)
        return FAIL("the name of the place is too long");
    options->place_length = (int)place.name_length;
    str_format(options->where, sizeof(options->where), "%.*s%s%s", (int)place.name_length,
               place.name ? place.name : "", place.directory ? ":" : "",
               place.directory ? place.directory : "");
    return 0;
}
