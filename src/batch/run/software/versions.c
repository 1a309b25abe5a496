/* SPDX-License-Identifier: BSD-3-Clause */
/* Python is started only to tell its directories. */
#include "run/software/versions.h"

#include "run/verdict/packages.h"

#include <string.h>

void versions_offer(const char *python, const struct map *modules, struct strbuf *text,
                    struct strbuf *sites)
{
    char version[PACKAGE_WORD_BYTES], word[PATH_BYTES];
    struct strbuf all = {};
    if (modules->count > 0)
        packages_list_sites(python, &all);
    MAP_EACH(const char, module, modules) {
        const char *site = packages_find_among(&all, module, version);
        if (!site || strchr(version, ' '))
            continue;
        software_offer_add(text, SOFTWARE_PACKAGE,
                           path_format(word, "%s %s %s", module, version, site));
        words_add(sites, site);
    }
    strbuf_fini(&all);
}

/* Writes the first word of |text|, and returns the rest. */
static const char *take_word(const char *text, char word[PACKAGE_WORD_BYTES])
{
    const size_t length = strcspn(text, " ");
    str_format(word, PACKAGE_WORD_BYTES, "%.*s", (int)length, text);
    return text + length + (text[length] ? 1 : 0);
}

/* Stops at the first difference, unless it has a list of the |lacking| ones to fill. */
static bool compare_packages(const struct software_offer *offer, const char *python,
                             struct strbuf *lacking)
{
    char module[PACKAGE_WORD_BYTES], hers[PACKAGE_WORD_BYTES], own[PACKAGE_WORD_BYTES];
    struct strbuf sites = {};
    bool differs = false;
    SOFTWARE_EACH(package, offer, SOFTWARE_PACKAGE)
    {
        const char *site = take_word(take_word(package, module), hers);
        const bool is_there = packages_find_version(site, module, own);
        if (!is_there && python && sites.length == 0)
            packages_list_sites(python, &sites);
        const bool is_lacking = !is_there && !packages_find_among(&sites, module, own);
        differs = differs || is_lacking || !packages_agree(hers, own);
        if (is_lacking && lacking)
            text_addf(lacking, "%s %s%c", module, site, 0);
        if (differs && !lacking)
            break;
    }
    strbuf_fini(&sites);
    return differs;
}

bool versions_differ(const struct software_offer *offer, const char *python)
{
    return compare_packages(offer, python, nullptr);
}

void versions_list_lacking(const struct software_offer *offer, const char *python,
                           struct strbuf *lacking)
{
    compare_packages(offer, python, lacking);
}
