/* SPDX-License-Identifier: BSD-3-Clause */
/* Each further question tells the daemon what the node has lacked. */
#include "run/loader/ask_program.h"

#include "base/command_words.h"
#include "os/fitted.h"
#include "settings/settings.h"
#include "wire/caller.h"
#include "wire/tid.h"

#include <pvm3.h>
#include <string.h>

/* A fitted copy stands for the file that runs in place with its libraries. */
static enum loader_verdict ask_own_loader(const struct program_asking *asking,
                                          const struct pvmi_program *answer)
{
    char entry[PATH_BYTES], path[PATH_BYTES];
    struct strbuf folders = {0};
    const char *own = answer->libraries, *given = asking->library_path + strlen(LOADER_PATH);
    text_addf(&folders, "%s%s%s", own, *own && *given ? ":" : "", given);
    const enum loader_verdict verdict = program_files_judge(
        fitted_find_entry(own, entry) ? fitted_program_in(entry, path) : answer->path,
        strbuf_text(&folders), asking->folder);
    strbuf_fini(&folders);
    return verdict;
}

int ask_program(const struct program_asking *asking, struct pvmi_program *program)
{
    const struct pvmi_program question = *program;
    const bool is_on_node = tid_is_node((uint32_t)pvm_mytid()) || settings_text(SETTING_PVMAGENT);
    const char *variables[] = {asking->library_path, asking->preload, asking->copy, NULL};
    struct wire_caller caller = {.directory = asking->folder,
                                 .has_ranks = asking->is_for_ranks,
                                 .is_direct = asking->is_direct && !is_on_node};
    for (enum loader_verdict lacked = LOADER_ACCEPTS, verdict;; lacked = verdict) {
        caller.lacks = (uint8_t)lacked;
        *program = question;
        /* NOLINTNEXTLINE(performance-no-int-to-ptr): only drops the const, as for execve() */
        const int status = pvmi_program(program, asking->own, asking->origin, (char **)variables,
                                        &caller);
        if (status < 0)
            return status;
        if (*program->text)
            words_add(asking->warnings, program->text);
        if (!is_on_node || (verdict = ask_own_loader(asking, program)) <= lacked)
            return 0;
    }
}
