/* SPDX-License-Identifier: BSD-3-Clause */
/* The worker looks for the locales itself, because its daemon may run on a cluster's login host. */
#include "run/worker/job_locales.h"

#include "libpvm/private.h"
#include "os/locale_files.h"

static struct locales find_missing(char *const *environment)
{
    const char *const *variables = (const char *const *)environment;
    const struct locales named = locales_named(variables, str_list_length(variables));
    struct locales missing = {.path = named.path};
    for (size_t i = 0; i < named.count; i++)
        if (!locale_files_exist(named.names[i], named.path))
            missing.names[missing.count++] = named.names[i];
    return missing;
}

void job_locales_provide(struct workplace *place)
{
    static struct strbuf variable;
    struct strbuf description = {0};
    const bool is_detached = place->setup.returns_in_place; /* any host may have its controller */
    if (place->setup.is_same_computer)
        return;
    const struct locales missing = find_missing(place->environment);
    if (missing.count == 0)
        return;
    locales_describe(&missing, !is_detached, &description);
    struct pvmi_program answer = {.description = description.text, .length = description.length};
    if (pvmi_program(&answer, "", *place->loading.gateway, place->environment, NULL) < 0) {
        text_fail(&place->problem,
                  "it lacks the locale %s, which cannot be copied there" LOCALES_REMEDY,
                  *missing.names);
    } else if (*answer.path) {
        text_addf(&variable, LOCALES_PATH "%s", answer.path);
        workplace_set_variable(place, variable.text);
    } else if (*answer.text) {
        text_fail(&place->problem, "%s", answer.text);
    }
    strbuf_fini(&description);
}
