/* SPDX-License-Identifier: BSD-3-Clause */
/* Gathers the facts for software_decide(). */
#include "fs/software/choice.h"

#include "base/environment.h"
#include "base/program.h"
#include "run/software/offer.h"
#include "run/software/versions.h"
#include "run/util/system.h"
#include "settings/settings.h"
#include "system/file.h"
#include "system/gpus.h"

#include <stdlib.h>

extern char **environ;

/* A venv's link leads to python3, which must be her version here too. */
static bool has_base(const struct software_offer *offer)
{
    char link[PATH_BYTES], real[PATH_BYTES];
    const char *base = software_word(offer, SOFTWARE_BASE);
    path_format(link, "%.*spython3", (int)(program_last_name(base) - base), base);
    return software_find_root(offer, SOFTWARE_USES_ENVIRONMENT, base) ||
           (realpath(link, real) && str_equal(real, base));
}

static bool has_gpu(void)
{
    static struct gpu_list list;
    const int given = settings_number_or(SETTING_PVM_HOST_GPUS, -1);
    if (given >= 0)
        return given > 0;
    gpus_find("", GPUS_WAIT_MS, &list);
    return list.count > 0 || *list.trouble;
}

static void look_at_commands(const struct software_offer *offer, struct software_facts *facts)
{
    char path[PATH_BYTES];
    SOFTWARE_EACH(command, offer, SOFTWARE_COMMAND)
    {
        if (software_find_root(offer, SOFTWARE_USES_ENVIRONMENT, command)) {
            facts->runs_from_environment = true;
            facts->lacks_environment |= !file_is_executable(command);
        } else {
            facts->lacks_command |= !offer_find_own(command, path);
        }
    }
}

static struct software_facts gather_facts(const struct software_offer *offer)
{
    char python[PATH_BYTES];
    const char *environment = software_word(offer, SOFTWARE_ENVIRONMENT_ROOT);
    const char *profile = environment_value((const char *const *)environ,
                                            ENVIRONMENT_PROFILE_PATH "=");
    struct software_facts facts = {
        .choice = software_choose(offer, settings_text(SETTING_PVM_HOST_SOFTWARE)),
        .has_profile = profile && *profile,
        .is_environment_active = *environment != '\0',
        .lacks_environment = *environment && !file_exists_in(environment, "bin"),
        .is_venv = *software_word(offer, SOFTWARE_BASE) != '\0',
        .has_base = has_base(offer)};
    look_at_commands(offer, &facts);
    facts.has_other_packages = !facts.lacks_environment && !facts.lacks_command &&
                               offer_find_own(software_word(offer, SOFTWARE_PYTHON), python) &&
                               versions_differ(offer, python);
    return facts;
}

/* Programs must be able to write there. */
static const char *find_covered(const struct software_offer *offer, enum software_use use)
{
    static char machines[PATH_BYTES];
    const char *home = getenv("HOME"), *project = software_word(offer, SOFTWARE_PROJECT);
    if (home && software_find_root(offer, use, home))
        return home;
    if (machines_folder(machines) && software_find_root(offer, use, machines))
        return machines;
    return software_find_root(offer, use, project) && file_exists_in(project, ".") ? project
                                                                                   : nullptr;
}

enum software_use choice_make(const struct software_offer *offer, struct strbuf *hindrance)
{
    char kind[PATH_BYTES];
    if (!offer_concerns_host(offer))
        return SOFTWARE_USES_NONE;
    struct software_facts facts = gather_facts(offer);
    const enum software_use needed = software_decide(&facts);
    if (needed == SOFTWARE_USES_NONE)
        return needed;
    facts.has_gpu = needed == SOFTWARE_USES_SYSTEM && facts.choice != SOFTWARE_MINE && has_gpu();
    const enum software_use use = software_decide(&facts);
    if (!str_equal(offer_own_kind(kind), software_word(offer, SOFTWARE_KIND)))
        text_fail(hindrance, "it is %s, and your software is for %s", kind,
                  software_word(offer, SOFTWARE_KIND));
    else if (find_covered(offer, use))
        text_fail(hindrance, "your software would hide its %s", find_covered(offer, use));
    else if (use == SOFTWARE_USES_NONE)
        text_fail(hindrance, "your /usr would hide the driver of its GPU; pass --software mine if "
                             "the program needs no GPU");
    return hindrance->length > 0 ? SOFTWARE_USES_NONE : use;
}
