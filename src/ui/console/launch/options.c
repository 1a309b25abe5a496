/* SPDX-License-Identifier: BSD-3-Clause */
/* Expands the table of options into a parser. */
#include "console/launch/options.h"

#include "base/each.h"
#include "run/util/text.h"

#include <stddef.h>
#include <string.h>

static bool is_digits(const char *text)
{
    return !text[strspn(text, "0123456789")];
}

const char *launch_count_in(char **words)
{
    if (!str_has_prefix(*words, "-n") || !words[1])
        return NULL;
    const char *attached = *words + strlen(str_has_prefix(*words, "-np") ? "-np" : "-n");
    const char *count = *attached ? attached : words[1];
    return is_digits(count) && (*attached || words[2] || str_equal(*words, "-np")) ? count : NULL;
}

bool launch_looks_like_count(char **words)
{
    if (!str_has_prefix(*words, "-n"))
        return false;
    const char *name = (*words)[2] ? *words + 2 : words[1];
    if (!name)
        return false;
    return is_digits(*name == 'p' ? name + 1 : name) || strpbrk(name, "=,+/") || *name == '-';
}

/* Reads "NAME VALUE", "--NAME=VALUE" or "-XVALUE". A missing value becomes "". */
static int take_value(const char *name, const char **value, char **words)
{
    if (!str_has_prefix(*words, name))
        return 0;
    const char *rest = *words + strlen(name);
    const bool is_letter = strlen(name) == 2;
    if (*rest && (*rest == '=' || is_letter)) {
        *value = is_letter ? rest : rest + 1;
        return 1;
    }
    if (*rest)
        return 0;
    const bool has_value = words[1] && *words[1] != '-';
    *value = has_value ? words[1] : "";
    return has_value ? 2 : 1;
}

/* ---- parsers ---- */

/* Returns the number of words taken, or 0 unless they begin with the option |name|. */
typedef int option_parser(const char *name, void *member, char **words);

static int parse_flag(const char *name, void *member, char **words)
{
    if (!str_equal(*words, name))
        return 0;
    *(bool *)member = true;
    return 1;
}

static int parse_at_once(const char *name, void *member, char **words)
{
    if (!str_equal(*words, name))
        return 0;
    *(enum launch_ending *)member = LAUNCH_END_AT_ONCE;
    return 1;
}

static int parse_never(const char *name, void *member, char **words)
{
    if (!str_equal(*words, name))
        return 0;
    *(enum launch_ending *)member = LAUNCH_END_NEVER;
    return 1;
}

static int parse_text(const char *name, void *member, char **words)
{
    return take_value(name, member, words);
}

/* Appends to a word list. */
static int parse_word(const char *name, void *member, char **words)
{
    const char *value = "";
    const int taken = take_value(name, &value, words);
    if (!*value)
        return 0;
    words_add(member, value);
    return taken;
}

static int parse_count(const char *name, void *member, char **words)
{
    const char *count = launch_count_in(words);
    if (!count)
        return 0;
    *(const char **)member = count;
    return count == words[1] ? 2 : 1;
}

/* ---- the table ---- */

static const struct launch_option {
    const char *names[2];
    option_parser *parse;
    size_t offset;
} options[] = {
#define OPTION(short_name, long_name, parser, member, value, help)                                 \
    {{short_name, long_name}, parse_##parser, offsetof(struct launch, member)},
#include "console/common/launch_options.def"
#undef OPTION
};

/* --detach gives these options to its run, and all others to its job. */
static bool is_for_run(const struct launch *launch, const void *member)
{
    return member == &launch->detaches || member == &launch->name ||
           member == &launch->hosts.paths || member == &launch->hosts.names;
}

int launch_take_option(struct launch *launch, char **words)
{
    ARRAY_EACH(option, options, ARRAY_LEN(options)) {
        for (size_t i = 0; i < ARRAY_LEN(option->names); i++) {
            const char *name = option->names[i];
            void *member = (char *)launch + option->offset;
            const int taken = *name ? option->parse(name, member, words) : 0;
            for (int k = 0; k < taken && !is_for_run(launch, member); k++)
                words_add(&launch->job_options, words[k]);
            launch->copies_folder |= launch->has_same_path || launch->shares_folder ||
                                     launch->read_only.length > 0;
            if (taken > 0)
                return taken;
        }
    }
    return 0;
}

char **launch_take_options(struct launch *launch, char **words, bool *is_certain)
{
    for (int taken; *words && (taken = launch_take_option(launch, words)) > 0; words += taken) {
        const bool may_name_host = launch_count_in(words) && !str_equal(*words, "-np");
        *is_certain |= !may_name_host;
    }
    return words;
}
