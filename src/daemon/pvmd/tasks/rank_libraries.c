/* SPDX-License-Identifier: BSD-3-Clause */
/* The stubs would break Open MPI's compiler wrappers in a rank that starts one. So ranks get them
 * only on a host that lacks the real libraries. */
#include "pvmd/tasks/rank_libraries.h"

#include "base/each.h"
#include "base/ranks.h"
#include "pvmd/hosts/bundle_make.h"
#include "pvmd/root.h"
#include "system/file.h"
#include "system/rank_hook.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

static char directory[PATH_MAX]; /* "" = there is none */
static bool has_hook;

void rank_libraries_locate(const char *own_path)
{
    /* The second is also the place for a bundle's daemon that has its own C library. */
    static const char *const places[] = {PVM_LIBDIR_FROM_BIN "/" RANKS_LIBRARIES,
                                         "../lib/" RANKS_LIBRARIES, "lib/" RANKS_LIBRARIES};
    char path[PATH_MAX];
    ARRAY_EACH(place, places, ARRAY_LEN(places)) {
        if (realpath(bundle_beside(own_path, *place, path), directory) &&
            file_exists_in(directory, RANK_HOOK_MPI)) {
            has_hook = file_exists_in(directory, RANK_HOOK);
            return;
        }
    }
    *directory = '\0';
}

bool rank_libraries_exist(void)
{
    return *directory != '\0';
}

/* ---- the variables of a rank ---- */

static const char *join_lists(struct arena *arena, const char *first, const char *second)
{
    if (!first || !*first || !second || !*second)
        return arena_format(arena, "%s%s", first ? first : "", second ? second : "");
    return arena_format(arena, "%s:%s", first, second);
}

static bool needs_stubs(void)
{
    static bool is_known, is_needed;
    if (!is_known)
        is_needed = !program_files_loader_has("libopen-pal.so.40");
    is_known = true;
    return is_needed;
}

const char *rank_libraries_path(struct arena *arena, const char *given)
{
    const char *path = join_lists(arena, directory, given);
    return path && needs_stubs() ? arena_format(arena, "%s:%s/" RANKS_STUBS, path, directory)
                                 : path;
}

/* LD_PRELOAD cannot name a path with a blank, but the loader searches for a bare name. */
const char *rank_libraries_preload(struct arena *arena, const char *given)
{
    char hook[PATH_MAX] = RANK_HOOK;
    if (!strchr(directory, ' '))
        str_format(hook, sizeof(hook), "%s/" RANK_HOOK, directory);
    const bool is_needed = has_hook && !(given && strstr(given, RANK_HOOK));
    return join_lists(arena, given, is_needed ? hook : "");
}

/* ---- the files of its program ---- */

static bool is_ours(const char *path)
{
    return str_has_prefix(path, directory) && path[strlen(directory)] == '/';
}

/* Takes our libraries out of the |report|. Appends to |missed| those that Open MPI's have
 * overridden, each after a colon. Returns true if the program uses MPI. */
static bool sift_report(struct loader_report *report, struct strbuf *missed)
{
    struct strbuf kept = {0};
    bool uses_mpi = false;
    char *rest;
    for (char *text = report->libraries; report->libraries; text = NULL) {
        const char *name = strtok_r(text, "\n", &rest);
        const char *source = name ? strtok_r(NULL, "\n", &rest) : NULL;
        if (!source)
            break;
        uses_mpi |= str_equal(program_last_name(name), RANK_HOOK_MPI);
        if (is_ours(source))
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

static void drop_ours(struct program *program)
{
    size_t kept = 1;
    for (size_t i = 1; i < program->count; i++) {
        if (!is_ours(program->files[i].source))
            program->files[kept++] = program->files[i];
    }
    program->count = kept;
}

int rank_libraries_list(struct program *program, struct arena *arena, const char *path,
                        const struct program_search *search, bool *uses_mpi)
{
    struct strbuf missed = {0};
    struct program_search own = *search;
    const char *both = arena_format(arena, "%s:%s/" RANKS_STUBS, directory, directory);
    own.library_path = join_lists(arena, both, search->library_path);
    int failure = both && own.library_path ? program_files_list(program, arena, path, &own)
                                           : ENOMEM;
    *uses_mpi = !failure && sift_report(own.report, &missed);
    if (missed.length > 0) {
        own.preload = join_lists(arena, search->preload, missed.text + 1);
        failure = own.preload ? program_files_list(program, arena, path, &own) : ENOMEM;
        if (!failure)
            sift_report(own.report, &missed);
    }
    if (!failure && missed.failed)
        failure = ENOMEM;
    if (!failure)
        drop_ours(program);
    strbuf_fini(&missed);
    return failure;
}
