/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares the name of a host with the list of a run, and with the marks. */
#include "run/options/host_choice.h"

#include "base/each.h"

#include <string.h>

/* The daemon calls the further hosts of a computer NAME-1, NAME-2 and so on. */
static bool is_numbered(const char *name, const char *stem)
{
    if (!str_has_prefix(name, stem))
        return false;
    const char *rest = name + strlen(stem);
    return rest[0] == '-' && rest[1] && !rest[1 + strspn(rest + 1, "0123456789")];
}

static bool host_word_means(const char *word, const char *name, const char *origin)
{
    if (str_equal(word, "local"))
        return is_numbered(name, origin);
    if (str_equal(word, "slurm") && is_numbered(name, word))
        return true;
    return str_equal(word, name);
}

static bool is_named(const struct host_choice *choice, const char *name)
{
    ARRAY_EACH(host, choice->list->hosts, choice->list->count) {
        if (host_word_means(strbuf_text(&host->name), name, choice->origin) ||
            (str_equal(name, choice->origin) && host_list_is_here(host)))
            return true;
    }
    return choice->added && words_have(choice->added, name);
}

bool host_choice_needs_marks(const struct host_choice *choice, const char *name)
{
    return !choice->is_only && !str_equal(name, choice->origin) && !is_named(choice, name);
}

bool host_choice_uses(const struct host_choice *choice, const char *name)
{
    if (!host_choice_needs_marks(choice, name))
        return !choice->is_only || is_named(choice, name);
    WORDS_EACH(mark, &choice->marks)
        if (host_word_means(mark, name, choice->origin))
            return false;
    return !choice->lacks_marks;
}
