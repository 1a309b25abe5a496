/* SPDX-License-Identifier: BSD-3-Clause */
/* Lists a program's files, and fills in answers. */
#include "pvmd/tasks/program_question.h"

#include "pvmd/tasks/program_cache.h"
#include "pvmd/tasks/rank_libraries.h"
#include "system/file.h"
#include "wire/status.h"

#include <string.h>

void program_answer_fini(struct program_answer *answer)
{
    strbuf_fini(&answer->description);
    strbuf_fini(&answer->text);
    strbuf_fini(&answer->files);
    arena_fini(&answer->arena);
}

int program_question_list(const struct program_question *question, const char *path,
                          const char *libraries, struct program *program,
                          struct program_answer *answer)
{
    const char *others = question->library_path ? question->library_path : "";
    const struct program_search search = {
        .library_path = arena_format(&answer->arena, "%s%s%s", libraries,
                                     *libraries && *others ? ":" : "", others),
        .preload = question->preload,
        .folder = question->caller_folder ? question->caller_folder : question->owner_folder,
        .home = question->home,
        .root = question->root,
        .view = question->view,
        .report = &answer->report};
    program->kind = question->kind;
    if (question->is_for_rank)
        return rank_libraries_list(program, &answer->arena, path, &search, &answer->uses_mpi);
    return program_files_list(program, &answer->arena, path, &search);
}

void program_answer_with(struct program_answer *answer, const char *path, const char *libraries,
                         const struct program *files)
{
    uint64_t stamp = 0;
    strbuf_fini(&answer->files);
    for (size_t i = 0; files && i < files->count; i++) {
        if (strchr(files->files[i].source, '\n'))
            continue;
        strbuf_addf(&answer->files, "%s\n", files->files[i].source);
        stamp += files->files[i].stamp;
    }
    answer->found = (struct program_found){arena_strdup(&answer->arena, path), libraries,
                                           strbuf_text(&answer->files), stamp};
    if (!answer->found.path || !libraries || answer->files.failed)
        answer->status = STATUS_NO_MEM;
}

void program_answer_with_copy(const struct program_question *question,
                              const struct program *program, const char *folder,
                              struct program_answer *answer)
{
    char path[PLACE_PATH_BYTES];
    const char *pvm = *program->kind && question->own_libraries
                          ? program_cache_link_pvm(folder, question->own_libraries, path)
                          : "";
    const char *libraries = arena_strdup(&answer->arena, pvm);
    if (program->count > 1 || file_exists_in(folder, PROGRAM_BORROWED))
        libraries = arena_format(&answer->arena, "%s/lib%s%s", folder, *pvm ? ":" : "", pvm);
    program_answer_with(answer, program_cache_path(program, folder, path), libraries, NULL);
}

bool program_question_may_copy(const struct program_question *question,
                               const struct program *program)
{
    return program_decide(program, PROGRAM_ABSENT, program->kind,
                          question->copy != PROGRAM_COPY_OFF) == PROGRAM_RUN_COPY;
}

void program_question_keep(const struct program_question *question, const struct program *program)
{
    struct strbuf ignored = {0};
    program_cache_keep(
        &(struct program_draft){.program = program, .writer = question->writer, .cause = &ignored});
    strbuf_fini(&ignored);
}
