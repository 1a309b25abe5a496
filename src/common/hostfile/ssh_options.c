/* SPDX-License-Identifier: BSD-3-Clause */
/* Sorts the options of ssh(1) by what PVM does with them. */
#include "hostfile/ssh_options.h"

#include "base/mem.h"

#include <ctype.h>
#include <string.h>

static const char flags[] = "46AaCfgKkMNnqTtvXxYy";
static const char with_value[] = "BbcDEeFIiJLlmoPpRSw";
/* Terminals, forwardings, and ways of running that would keep the daemon from answering. */
static const char dropped[] = "AaDefgLMNnRTtwXxY";

enum ssh_option_kind ssh_option_kind(char letter)
{
    if (letter && strchr(flags, letter))
        return SSH_OPTION_FLAG;
    return letter && strchr(with_value, letter) ? SSH_OPTION_WITH_VALUE : SSH_OPTION_REFUSED;
}

bool ssh_word_needs_value(const char *word)
{
    const char *letter = word + strcspn(word, with_value);
    return *letter && !letter[1];
}

/* If |setting| is "KEYWORD=VALUE" or "KEYWORD VALUE" in any letter case, returns VALUE. */
static const char *value_of(const char *setting, const char *keyword)
{
    for (; *keyword; keyword++, setting++) {
        if (tolower((unsigned char)*setting) != *keyword)
            return NULL;
    }
    const size_t gap = strspn(setting, " \t=");
    return gap > 0 ? setting + gap : NULL;
}

/* Returns the part of |value| that names a file, or NULL. */
static const char *file_of(char letter, const char *value)
{
    static const char *const keywords[] = {"identityfile", "certificatefile", "userknownhostsfile"};
    const char *file = strchr("iFES", letter) ? value : NULL;
    for (size_t i = 0; letter == 'o' && !file && i < ARRAY_LEN(keywords); i++)
        file = value_of(value, keywords[i]);
    return file && *file && !str_equal(file, "none") ? file : NULL;
}

static void add_quoted(struct strbuf *words, const char *text, size_t length)
{
    for (size_t i = 0; i < length; i++) {
        if (strchr(" \t\\", text[i]))
            strbuf_add(words, "\\", 1);
        strbuf_add(words, &text[i], 1);
    }
}

static void add_file(struct ssh_options *options, const char *file, bool is_in_setting)
{
    const char *directory = "";
    if (str_has_prefix(file, "$HOME/")) { /* no shell has read the line */
        directory = "~";
        file += strlen("$HOME/");
    } else if (!strchr("/~%$\"", *file) && options->directory) {
        directory = options->directory;
        options->has_relative_file = true;
    }
    /* ssh splits the value of -o at blanks. */
    const char *quote = is_in_setting && strpbrk(directory, " \t") ? "\"" : "";
    strbuf_addf(&options->words, "%s", quote);
    add_quoted(&options->words, directory, strlen(directory));
    strbuf_addf(&options->words, "%s%s", quote, *directory ? "/" : "");
    add_quoted(&options->words, file, strlen(file));
}

static int keep_first(char **place, const char *value)
{
    if (!*place)
        *place = mem_strdup(value);
    return *place ? 0 : -1;
}

int ssh_option_take(struct ssh_options *options, struct host_spec *spec, char letter,
                    const char *value)
{
    if (letter == 'l')
        return keep_first(&spec->login, value);
    if (letter == 'p')
        return keep_first(&spec->port, value);
    if (letter == 'o' && value_of(value, "user"))
        return keep_first(&spec->login, value_of(value, "user"));
    if (letter == 'o' && value_of(value, "port"))
        return keep_first(&spec->port, value_of(value, "port"));
    if (strchr(dropped, letter))
        return 0;

    const char *file = file_of(letter, value);
    strbuf_addf(&options->words, "%s-%c", options->words.length > 0 ? " " : "", letter);
    add_quoted(&options->words, value, file ? (size_t)(file - value) : strlen(value));
    if (file)
        add_file(options, file, letter == 'o');
    return options->words.failed ? -1 : 0;
}

bool ssh_options_are_valid(const char *words)
{
    while (*(words += strspn(words, " \t"))) {
        if (*words != '-' || ssh_option_kind(words[1]) == SSH_OPTION_REFUSED)
            return false;
        const bool is_alone = !words[2] || strchr(" \t", words[2]);
        if (is_alone != (ssh_option_kind(words[1]) == SSH_OPTION_FLAG))
            return false;
        for (; *words && !strchr(" \t", *words); words++) {
            if (*words == '\\' && words[1])
                words++;
        }
    }
    return true;
}
