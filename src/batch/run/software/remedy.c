/* SPDX-License-Identifier: BSD-3-Clause */
/* A trial mount tells whether the system allows one. It is made only when a message may need it. */
#include "run/software/remedy.h"

#include "run/software/offer.h"
#include "run/software/versions.h"
#include "run/verdict/facts.h"
#include "settings/settings.h"
#include "system/file.h"

#include <stdlib.h>
#include <string.h>

static bool has_offer(const struct borrowed *borrowed)
{
    return borrowed->offer.words.length > 0 && !offer_is_of_this_computer(&borrowed->offer);
}

bool remedy_may_help(const struct borrowed *borrowed)
{
    return has_offer(borrowed) && borrowed->use != SOFTWARE_USES_SYSTEM;
}

/* ---- the obstacle ---- */

static const char *known_obstacle(const struct borrowed *borrowed)
{
    if (settings_text(SETTING_PVMAGENT) || getenv("SLURM_JOB_ID"))
        return "Slurm's nodes keep their own";
    if (software_read_choice(settings_text(SETTING_PVM_HOST_SOFTWARE)) == SOFTWARE_OF_HOST)
        return "it has the option software=host, setup= or python=";
    return strbuf_text(&borrowed->hindrance);
}

/* The first word of a kind counts. */
const char *remedy_find_obstacle(struct borrowed *borrowed)
{
    struct strbuf arguments = {};
    struct fs_child trial;
    if (!*known_obstacle(borrowed) && borrowed->use == SOFTWARE_USES_NONE && !borrowed->is_tried) {
        words_add(&arguments, SOFTWARE_CHECK_OPTION);
        text_addf(&arguments, "%cmine" SOFTWARE_SEPARATOR "%s%c", SOFTWARE_CHOICE,
                  strbuf_text(&borrowed->text), 0);
        fs_child_start(&trial, &arguments, &borrowed->hindrance);
        borrowed->is_tried = true;
        strbuf_fini(&arguments);
    }
    return known_obstacle(borrowed);
}

/* ---- evidence ---- */

static void tell_lack(const char *path, const char *module, struct strbuf *evidence)
{
    if (*path == '/')
        fact_write(&(struct fact){.kind = FACT_LACK,
                                  .flags = FACT_IS_OFFERED | (module ? FACT_IS_MODULE : 0),
                                  .path = path,
                                  .detail = module},
                   evidence);
}

static void tell_packages(const struct software_offer *offer, struct strbuf *evidence)
{
    char python[PATH_BYTES], module[PATH_BYTES];
    struct strbuf lacking = {};
    if (offer_find_own(software_word(offer, SOFTWARE_PYTHON), python))
        versions_list_lacking(offer, python, &lacking);
    WORDS_EACH(package, &lacking) {
        const size_t length = strcspn(package, " ");
        tell_lack(package + length + 1, path_format(module, "%.*s", (int)length, package),
                  evidence);
    }
    strbuf_fini(&lacking);
}

/* These need no record, and also explain a program that has not started. */
static void tell_offered(const struct borrowed *borrowed, struct strbuf *evidence)
{
    char path[PATH_BYTES];
    const struct software_offer *offer = &borrowed->offer;
    if (!*borrowed->shipped)
        tell_packages(offer, evidence);
    SOFTWARE_EACH(command, offer, SOFTWARE_COMMAND)
    {
        const bool is_of_environment = software_find_root(offer, SOFTWARE_USES_ENVIRONMENT,
                                                          command);
        if (is_of_environment ? !*borrowed->shipped && !file_is_executable(command)
                              : !offer_find_own(command, path))
            tell_lack(command, nullptr, evidence);
    }
}

static unsigned describe_use(const struct borrowed *borrowed, bool has_failed)
{
    const char *option = settings_text(SETTING_PVM_HOST_SOFTWARE);
    if (borrowed->use != SOFTWARE_USES_SYSTEM)
        return *borrowed->shipped ? FACT_HAS_SHIPMENT : 0;
    const bool is_unasked = software_choose(&borrowed->offer, option) == SOFTWARE_AUTOMATIC;
    return FACT_SEES_HER_SYSTEM | (has_failed && is_unasked ? FACT_MAY_MISS_OWN : 0);
}

void remedy_add(struct borrowed *borrowed, bool has_failed, struct strbuf *evidence)
{
    struct fact fact;
    if (!has_offer(borrowed))
        return;
    const bool is_first_failure = has_failed && !borrowed->has_failed;
    const unsigned flags = describe_use(borrowed, is_first_failure);
    borrowed->has_failed |= has_failed;
    if (is_first_failure && borrowed->use == SOFTWARE_USES_NONE)
        tell_offered(borrowed, evidence);
    if (evidence->length == 0 && !(flags & FACT_MAY_MISS_OWN))
        return;
    if (fact_find(text_reader(evidence), FACT_LACK, &fact) ||
        fact_find(text_reader(evidence), FACT_UNLOADED, &fact))
        remedy_find_obstacle(borrowed);
    fact_write(
        &(struct fact){
            .kind = FACT_SOFTWARE, .flags = flags, .path = "/", .detail = known_obstacle(borrowed)},
        evidence);
}
