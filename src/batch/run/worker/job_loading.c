/* SPDX-License-Identifier: BSD-3-Clause */
/* The memo of the helpers is the top of the scratch folder. */
#include "run/worker/job_loading.h"

#include "base/command_words.h"
#include "base/environment.h"
#include "os/fitted.h"
#include "run/util/folder_programs.h"
#include "run/loader/load.h"
#include "system/self.h"

#include <stdlib.h>
#include <string.h>

void job_loading_take(struct workplace *place, const char *name, const char *libraries)
{
    char entry[PATH_BYTES];
    words_add(&place->loading.judged, program_last_name(name));
    if (!fitted_find_entry(libraries, entry))
        return;
    place->loading.is_on = load_hook_length > 0;
    load_note(scratch_top(&place->scratch), MEMO_LIBRARIES, libraries);
}

/* If the folder is too large for a search, PVM's own program stands for the rest. */
static bool has_refused_program(const struct workplace *place, const struct spawn_plan *plan)
{
    const char *folder = plan->directory && *plan->directory ? plan->directory : place->here;
    const char *library_path = environment_value((const char *const *)plan->environment,
                                                 LOADER_PATH);
    char path[PATH_BYTES];
    struct folder_programs programs = {0};
    bool is_refused = false;
    WORDS_EACH(named, &place->loading.unjudged)
        folder_programs_add(&programs, named);
    if (place->copy.scratch) {
        INVENTORY_EACH(entry, &place->copy.inventory)
            if (entry.kind == INVENTORY_FILE &&
                ((entry.permissions & S_IXUSR) || program_is_library(entry.name)))
                folder_programs_add(&programs, path_format(path, "%s/%s", folder, entry.name));
    } else {
        is_refused = !folder_programs_search(&programs, folder) && fitted_is_self();
    }
    WORDS_EACH(program, &programs.paths)
        if (!is_refused && !words_have(&place->loading.judged, program_last_name(program)))
            is_refused = load_is_refused(program, library_path, folder);
    folder_programs_fini(&programs);
    return is_refused;
}

bool job_loading_look(struct workplace *place, const struct spawn_plan *plan)
{
    struct job_loading *loading = &place->loading;
    if (loading->has_looked || loading->is_on || place->setup.is_same_computer)
        return false;
    loading->has_looked = true;
    loading->is_on = load_hook_length > 0 && has_refused_program(place, plan);
    return true;
}

int job_loading_spawn(struct workplace *place, const struct spawn_plan *plan, pid_t *pid)
{
    const struct job_loading *loading = &place->loading;
    char helper[PATH_BYTES], here[PATH_BYTES];
    const char *folder = place->setup.uses_scratch ? plan->directory : place->here;
    struct strbuf settings = {0};
    /* The daemons provide for ranks, and would carry the hook's path to hosts that lack it. */
    if (!loading->is_on || place->launch.has_ranks || place->software.use == SOFTWARE_USES_SYSTEM ||
        !self_program(helper, sizeof(helper)))
        return spawn_process(plan, pid);
    text_addf(&settings, "%s\t%s\t%d\t%s\t%s", helper, scratch_top(&place->scratch),
              *loading->gateway, strbuf_text(&place->folders),
              realpath(folder, here) ? here : folder);
    const int failure = fitted_spawn(plan, helper, settings.text, pid);
    strbuf_fini(&settings);
    return failure;
}

void job_loading_read_notes(const struct workplace *place, struct strbuf *notes)
{
    char path[PATH_BYTES];
    if (place->loading.is_on || place->loading.has_starter)
        read_file(path_format(path, "%s/" MEMO_NOTES, place->scratch.path), notes);
}
