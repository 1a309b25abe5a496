/* SPDX-License-Identifier: BSD-3-Clause */
/* The loader is asked with PVM's libraries first in its path. Those that a DT_RPATH still overrides
 * are preloaded for a second question. */
#include "os/rank_files.h"

#include "base/ranks.h"
#include "system/file.h"

#include <errno.h>
#include <string.h>

const char *rank_files_join(struct arena *arena, const char *first, const char *second)
{
    if (!first || !*first || !second || !*second)
        return arena_format(arena, "%s%s", first ? first : "", second ? second : "");
    return arena_format(arena, "%s:%s", first, second);
}

static bool is_ours(const char *directory, const char *path)
{
    return str_has_prefix(path, directory) && path[strlen(directory)] == '/';
}

/* Takes our libraries out of the |report|. Appends to |missed| those that another MPI's have
 * overridden, each after a colon. Returns true if the program uses MPI. */
static bool sift_report(const char *directory, struct loader_report *report, struct strbuf *missed)
{
    struct strbuf kept = {0};
    bool uses_mpi = false;
    char *rest;
    for (char *text = report->libraries; report->libraries; text = NULL) {
        const char *name = strtok_r(text, "\n", &rest);
        const char *source = name ? strtok_r(NULL, "\n", &rest) : NULL;
        if (!source)
            break;
        uses_mpi |= ranks_replace_library(program_last_name(name)) &&
                    str_has_prefix(program_last_name(name), "libmpi");
        if (is_ours(directory, source))
            continue;
        strbuf_addf(&kept, "%s\n%s\n", name, source);
        if (ranks_replace_library(name))
            strbuf_addf(missed, ":%s/%s%s", directory,
                        file_exists_in(directory, name) ? "" : RANKS_STUBS "/", name);
    }
    if (report->libraries)
        str_copy(report->libraries, kept.length + 1, strbuf_text(&kept));
    missed->failed |= kept.failed;
    strbuf_fini(&kept);
    return uses_mpi;
}

static void drop_ours(const char *directory, struct program *program)
{
    size_t kept = 1;
    for (size_t i = 1; i < program->count; i++) {
        if (!is_ours(directory, program->files[i].source))
            program->files[kept++] = program->files[i];
    }
    program->count = kept;
}

int rank_files_list(const char *directory, struct program *program, struct arena *arena,
                    const char *path, const struct program_search *search, bool *uses_mpi)
{
    struct strbuf missed = {0};
    struct program_search own = *search;
    const char *both = arena_format(arena, "%s:%s/" RANKS_STUBS, directory, directory);
    own.library_path = rank_files_join(arena, both, search->library_path);
    int failure = both && own.library_path ? program_files_list(program, arena, path, &own)
                                           : ENOMEM;
    *uses_mpi = !failure && sift_report(directory, own.report, &missed);
    if (missed.length > 0) {
        own.preload = rank_files_join(arena, search->preload, missed.text + 1);
        failure = own.preload ? program_files_list(program, arena, path, &own) : ENOMEM;
        if (!failure)
            sift_report(directory, own.report, &missed);
    }
    if (!failure && missed.failed)
        failure = ENOMEM;
    if (!failure)
        drop_ours(directory, program);
    strbuf_fini(&missed);
    return failure;
}
