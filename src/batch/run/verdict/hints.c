/* SPDX-License-Identifier: BSD-3-Clause */
/* A hint names only what --software mine or --ship would bring. */
#include "run/verdict/hints.h"

#include "base/names.h"
#include "run/options/per_host.h"
#include "run/util/tree.h"
#include "run/verdict/ownership.h"
#include "run/verdict/packages.h"
#include "run/verdict/plugins.h"
#include "run/verdict/sentences.h"

#include <stdlib.h>
#include <unistd.h>

constexpr size_t HINTS_MAX = 3;
constexpr size_t NAMES_MAX = 3;

/* Her files and packages that one host lacks. */
struct shortage {
    struct hints *hints;
    const struct brief *brief;
    struct strbuf names;    /* word list */
    bool is_of_environment; /* one of them is */
};

static bool is_in_active_environment(const char *path)
{
    for (const char *const *name = NAMES("VIRTUAL_ENV", "CONDA_PREFIX"); *name; name++) {
        if (getenv(*name) && path_below(path, getenv(*name)))
            return true;
    }
    return false;
}

static void add_name(struct shortage *shortage, const char *name, bool is_of_environment)
{
    if (map_get_flags(&shortage->hints->named, path_key(name)) ||
        words_have(&shortage->names, name))
        return;
    words_add(&shortage->names, name);
    shortage->is_of_environment |= is_of_environment;
}

static void consider_file(struct shortage *shortage, const char *path, bool is_offered)
{
    const bool is_system = ownership_is_software(path);
    const bool is_active = is_in_active_environment(path);
    if ((is_system || is_active || is_offered) && access(path, F_OK) == 0 &&
        !per_host_matches(&shortage->brief->per_host, path))
        add_name(shortage, path, is_active || !is_system);
}

static void consider_module(struct shortage *shortage, const struct fact *fact)
{
    char version[PACKAGE_WORD_BYTES], name[PATH_BYTES];
    const struct brief *brief = shortage->brief;
    struct strbuf *sites = &shortage->hints->sites;
    const char *site = fact->path;
    if (!(fact->flags & FACT_IS_OFFERED)) {
        if (sites->length == 0 && brief->python.length > 0)
            packages_list_sites(brief->python.text, sites);
        site = packages_find_among(sites, fact->detail, version);
    }
    if (site && !per_host_matches(&brief->per_host, fact->detail))
        add_name(shortage, path_format(name, "Python package %s", fact->detail),
                 is_in_active_environment(site));
}

static void consider_lack(struct shortage *shortage, const struct fact *fact)
{
    char path[PATH_BYTES];
    if (fact->flags & FACT_IS_MODULE)
        consider_module(shortage, fact);
    else if (!(fact->flags & FACT_IS_LIBRARY))
        consider_file(shortage, fact->path, (fact->flags & FACT_IS_OFFERED) != 0);
    else if (plugins_find(fact, path) != LIBRARY_NONE)
        consider_file(shortage, path, false);
}

/* The likeliest cause comes last in the evidence, and first in the |list|. */
static void list_names(const struct shortage *shortage, struct strbuf *list)
{
    const size_t all = words_count(&shortage->names), count = MIN_OF(all, NAMES_MAX);
    for (size_t i = 1; i <= count; i++) {
        const char *name = words_at(&shortage->names, all - i);
        if (i > 1)
            text_addf(list, i == count ? " and " : ", ");
        text_addf(list, "%s", name);
    }
    WORDS_EACH(name, &shortage->names)
        set_add(&shortage->hints->named, path_key(name));
}

static void add_sentence(const struct brief *brief, const struct accusation *accusation,
                         struct strbuf *messages)
{
    sentence_write(brief, accusation, messages);
    text_add(messages, "", 1);
}

void hints_gather(struct hints *hints, const struct brief *brief, const char *host,
                  struct rd evidence, struct strbuf *messages)
{
    struct shortage shortage = {.hints = hints, .brief = brief};
    struct strbuf list = {};
    struct fact software;
    if (!fact_find(evidence, FACT_SOFTWARE, &software))
        return;
    for (struct fact fact; hints->count < HINTS_MAX && fact_read(&evidence, &fact);) {
        if (fact.kind == FACT_LACK)
            consider_lack(&shortage, &fact);
    }
    list_names(&shortage, &list);
    struct accusation accusation = {.fault = FAULT_MAY_LACK,
                                    .fact = &software,
                                    .host = host,
                                    .detail = list.text,
                                    .software = &software,
                                    .is_of_environment = shortage.is_of_environment};
    if (list.length > 0) {
        add_sentence(brief, &accusation, messages);
        hints->count++;
    }
    if (software.flags & FACT_MAY_MISS_OWN && !hints->has_told_of_system) {
        accusation.fault = FAULT_MAY_MISS_OWN;
        add_sentence(brief, &accusation, messages);
        hints->has_told_of_system = true;
    }
    strbuf_fini(&shortage.names);
    strbuf_fini(&list);
}

void hints_fini(struct hints *hints)
{
    map_fini(&hints->named);
    strbuf_fini(&hints->sites);
}
