/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds a program, compares it with a description, and writes the messages for the user. */
#include "pvmd/tasks/program_search.h"

#include "base/command_words.h"
#include "base/copies.h"
#include "base/folder_service.h"
#include "base/program.h"
#include "os/child_find.h"
#include "os/fitted.h"
#include "os/revalidate.h"
#include "os/spawn.h"
#include "pvmd/tasks/other_build.h"
#include "pvmd/tasks/program_cache.h"
#include "pvmd/tasks/program_fit.h"
#include "pvmd/tasks/program_lend.h"
#include "pvmd/tasks/users_software.h"
#include "system/load_hook.h"
#include "system/file.h"
#include "wire/status.h"

#include <errno.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static bool find_from(const char *folder, const char *file, char path[CHILD_PATH_BYTES])
{
    char whole[CHILD_PATH_BYTES];
    if (!folder || !program_is_relative_path(file))
        return false;
    str_format(whole, sizeof(whole), "%s/%s", folder, file + (str_has_prefix(file, "./") ? 2 : 0));
    return spawn_find(whole, "", path, CHILD_PATH_BYTES) == 0;
}

/* Finds the program as a start without a description does: by its path, or in the search path. */
static bool find_as_named(const struct program_question *question, char path[CHILD_PATH_BYTES],
                          char error[CHILD_ERROR_BYTES])
{
    char whole[CHILD_PATH_BYTES];
    const char *file = question->query.file;
    if (question->owner_folder && program_is_relative_path(file)) {
        str_format(whole, sizeof(whole), "%s/%s", question->owner_folder, file);
        file = whole;
    }
    const struct child_request request = {.file = file, .search = question->search};
    return child_find(&request, path, CHILD_PATH_BYTES, error) == CHILD_STARTED;
}

/* A script need not be executable. */
static bool find_script(const char *folder, const char *script, char path[CHILD_PATH_BYTES])
{
    char whole[CHILD_PATH_BYTES];
    struct stat status;
    str_format(whole, sizeof(whole), "%s/%s", folder ? folder : ".", script);
    return spawn_find_any(*script == '/' ? script : whole, "", path, CHILD_PATH_BYTES) == 0 &&
           stat(path, &status) == 0 && S_ISREG(status.st_mode);
}

/* Copies the program from its sources into the cache. Returns false if it may not be copied. */
static bool keep_copy(const struct program_question *question, const struct program *program)
{
    if (!program_question_may_copy(question, program))
        return false;
    program_question_keep(question, program);
    return true;
}

/* ---- the origin ---- */

/* True if a running copy asks for its own program. It may use the path that the program has on its
 * origin, and that need not exist here. */
static bool is_own_program(const struct program_question *question, const struct program *program)
{
    const char *file = question->query.file, *name = program->files[0].name;
    return str_equal(program_last_name(file), program_last_name(name)) &&
           (*file != '/' || program_is_copy(file) || str_equal(file, name) ||
            access(file, F_OK) < 0);
}

/* If a copy spawns itself, answers with its stored description. The new tasks must run the same
 * build, whatever other hosts have, so the description says PROGRAM_COPY_ALWAYS. */
static bool describe_copy(const struct program_question *question, struct program_answer *answer)
{
    const char *file = question->query.file;
    const char *path = program_is_copy(file) ? file : question->caller_copy;
    char folder[PLACE_PATH_BYTES];
    struct strbuf stored = {0};
    struct program program;
    const bool is_copy = path && program_cache_describe(path, &stored) &&
                         program_read(&program, stored.text, stored.length) &&
                         is_own_program(question, &program) && program_cache_take(&program, folder);
    if (is_copy) {
        program.copy = question->copy == PROGRAM_COPY_OFF ? question->copy : PROGRAM_COPY_ALWAYS;
        program_write(&program, &answer->description);
        if (!fitted_is_program(path)) /* else this host provides it as the others do */
            program_answer_with_copy(question, &program, folder, answer);
    }
    strbuf_fini(&stored);
    return is_copy;
}

/* A program of the system is not copied. Other hosts need only its absolute path, if the caller has
 * named it by a relative one. */
static void describe_system_program(const struct program_question *question, const char *path,
                                    struct program_answer *answer)
{
    const struct program program = {
        .copy = PROGRAM_OF_SYSTEM, .kind = "", .count = 1, .files = {{.name = path, .source = ""}}};
    if (program_is_relative_path(question->query.file) && question->query.is_compared)
        program_write(&program, &answer->description);
    program_answer_with(answer, path, "", NULL);
}

static const char *explain_unread(int failure)
{
    if (failure == ESTALE)
        return "it is being written; start it again";
    return failure == E2BIG ? "it has too many libraries; link some statically, or set PVM_COPY=0"
                            : strerror(failure);
}

static void describe_user_program(const struct program_question *question, const char *path,
                                  struct program_answer *answer)
{
    struct program program;
    int failure = program_question_list(question, path, "", &program, answer);
    program.copy = question->copy;
    for (size_t i = 0; !failure && question->query.is_compared && i < program.count; i++)
        failure = program_cache_digest(&program.files[i]);
    if (failure == EACCES || (failure == E2BIG && question->copy == PROGRAM_COPY_OFF) ||
        (failure && failure != ESTALE && !question->query.is_for_others)) {
        describe_system_program(question, path, answer); /* it may run, but not be compared */
    } else if (failure) {
        answer->status = STATUS_NO_FILE;
        strbuf_addf(&answer->text, "%s cannot be read for other hosts: %s", path,
                    explain_unread(failure));
    } else {
        if (question->query.is_compared)
            program_write(&program, &answer->description);
        if (question->query.is_for_others)
            program_lend_remember(question, &program);
        if (question->query.is_for_task && !question->only_asks)
            keep_copy(question, &program);
        /* A file that the loader refuses is provided as on another host. */
        if (question->query.is_for_task || !question->query.is_for_others ||
            answer->report.verdict < LOADER_LACKS_LIBRARY)
            program_answer_with(answer, path, "", &program);
    }
}

/* Ranks also get an installed program, if it is compiled and no interpreter. One that uses MPI must
 * be the same build on all hosts. Any other is sent only to a host that lacks it. Returns false if
 * each host must have its own. */
static bool describe_installed(const struct program_question *question, const char *path,
                               struct program_answer *answer)
{
    struct program_question adapted = *question;
    struct program program;
    if (!question->is_for_rank || !question->query.is_for_others || program_is_of_pvm(path) ||
        program_interpreter_folder(path) ||
        command_read(&(struct command_reader){0}, path) == WORD_RUNNER ||
        program_question_list(question, path, "", &program, answer) != 0 || !*program.kind ||
        (!answer->uses_mpi && question->copy == PROGRAM_COPY_OFF))
        return false;
    if (!answer->uses_mpi)
        adapted.copy = PROGRAM_COPY_ON;
    describe_user_program(&adapted, path, answer);
    return true;
}

static void describe_program(const struct program_question *question, struct program_answer *answer)
{
    char path[CHILD_PATH_BYTES], error[CHILD_ERROR_BYTES];
    if (describe_copy(question, answer) ||
        (!find_from(question->caller_folder, question->query.file, path) &&
         !find_as_named(question, path, error) &&
         !(question->query.is_for_others && other_build_find(question, path))))
        return;
    if (program_files_belong_to_user(path, question->home))
        describe_user_program(question, path, answer);
    else if (!describe_installed(question, path, answer))
        describe_system_program(question, path, answer);
}

/* The tasks of this host read the script as it is named. */
static void describe_script(const struct program_question *question, struct program_answer *answer)
{
    char path[CHILD_PATH_BYTES];
    if (!find_script(question->owner_folder, question->script, path) || access(path, R_OK) < 0)
        return;
    if (program_files_belong_to_user(path, question->home))
        describe_user_program(question, path, answer);
    else if (!describe_installed(question, path, answer))
        return;
    answer->found = (struct program_found){0};
}

void program_search_describe(const struct program_question *question, struct program_answer *answer)
{
    if (question->query.is_for_task && *question->query.file == '/' && !question->script)
        describe_user_program(question, question->query.file, answer);
    else
        describe_program(question, answer);
    if (question->script && answer->status == 0 && answer->description.length == 0)
        describe_script(question, answer);
}

/* ---- a host that is to run it ---- */

struct comparison {
    enum program_match match;
    char path[CHILD_PATH_BYTES];   /* of this host's own program */
    char error[CHILD_ERROR_BYTES]; /* if there is none */
    struct program own;
    const char *copy; /* the entry of the cache in which |path| lies, or NULL */
    const struct program_file *theirs, *ours; /* that differ */
    const struct program_file *of_other;      /* a file of another account, or NULL */
};

static bool is_same(const struct program_file *theirs, struct program_file *ours)
{
    if (ours->stamp == theirs->stamp && ours->changed_ns == theirs->changed_ns)
        return true; /* both see one file */
    return ours->size_bytes == theirs->size_bytes && program_cache_digest(ours) == 0 &&
           memcmp(ours->digest, theirs->digest, sizeof(ours->digest)) == 0;
}

/* A file of another account that is not the origin's makes the program count as absent. */
static enum program_match compare_files(const struct program *program, struct comparison *result)
{
    size_t same_count = 0;
    result->ours = result->of_other = NULL;
    for (size_t k = 0; k < result->own.count; k++) {
        struct program_file *ours = &result->own.files[k];
        const size_t i = k > 0 ? program_find_library(program, ours->name) : 0;
        const bool is_described = k == 0 || i > 0;
        if ((result->copy && str_has_prefix(ours->source, result->copy)) ||
            (is_described && is_same(&program->files[i], ours))) {
            same_count++;
            continue;
        }
        if (program->copy != PROGRAM_OF_SYSTEM && (is_described || program->is_complete) &&
            !program_files_are_of_host(ours->source)) {
            result->of_other = ours;
            return PROGRAM_ABSENT;
        }
        if (is_described && !result->ours) {
            result->ours = ours;
            result->theirs = &program->files[i];
        }
    }
    if (result->ours)
        return PROGRAM_DIFFERS;
    return same_count < program->count ? PROGRAM_LACKS_LIBRARY : PROGRAM_SAME;
}

/* A file that cannot be read differs. The loader sees no program of another account, because it
 * runs the auditors that a program names. */
static void compare_at(const struct program_question *question, const struct program *program,
                       const char *libraries, struct comparison *result,
                       struct program_answer *answer)
{
    struct program_file first = {.source = result->path};
    answer->report.verdict = LOADER_ACCEPTS;
    program_file_stat(&first);
    result->own.files[0] = first;
    result->own.count = 1;
    result->match = compare_files(program, result);
    if (result->of_other || !*program->kind)
        return;
    if (program_question_list(question, result->path, libraries, &result->own, answer) == 0) {
        result->match = compare_files(program, result);
    } else {
        result->own.files[0] = first;
        result->own.count = 1;
    }
}

static bool find_own(const struct program_question *question, const struct program *program,
                     struct comparison *result)
{
    const char *file = question->query.file, *name = program->files[0].name;
    const bool tries_name = !question->query.is_for_task && strchr(file, '/');
    if (question->script)
        return find_script(question->owner_folder, question->script, result->path);
    if (question->query.is_for_task && *file == '/')
        return find_script(NULL, file, result->path);
    if (tries_name && !question->has_directory &&
        spawn_find(name, "", result->path, sizeof(result->path)) == 0)
        return true;
    return find_as_named(question, result->path, result->error) ||
           (tries_name && spawn_find(name, "", result->path, sizeof(result->path)) == 0);
}

/* A shared folder has the file for the user's processor. That file is the last resort of a host
 * with an emulator, or with compute nodes, whose processor is not known here. */
static bool suits_processor(const struct program_question *question, const char *path)
{
    const struct processor *foreign = program_file_foreign(path);
    return !foreign || str_equal(foreign->kind, question->kind) ||
           (question->query.is_for_nodes && !question->query.is_other_build);
}

static void compare_with_own(const struct program_question *question, const struct program *program,
                             struct comparison *result, struct program_answer *answer)
{
    result->match = PROGRAM_ABSENT;
    result->of_other = NULL;
    if (find_own(question, program, result) && suits_processor(question, result->path))
        compare_at(question, program, "", result, answer);
}

/* An NFS client may have cached an earlier state of files that it shares with the origin. */
static void revalidate_files(const struct program_question *question, const struct program *program)
{
    if (*question->query.file && !strchr(question->query.file, '/'))
        revalidate_program(question->query.file, question->search);
    revalidate_path(program->files[0].name);
    for (size_t i = 1; i < program->count; i++)
        revalidate_path(program->files[i].source);
}

static const char *date_of(const struct program_file *file, char date[64])
{
    const time_t written = (time_t)file->written_s;
    struct tm parts;
    const bool is_known = localtime_r(&written, &parts) &&
                          strftime(date, 64, "%Y-%m-%d %H:%M:%S %Z", &parts) > 0;
    return is_known ? date : "an unknown day";
}

static void warn_of_difference(const struct comparison *result, const char *remedy,
                               struct program_answer *answer)
{
    char dates[2][64];
    strbuf_addf(&answer->text, "it uses its own %s of %s, which differs from yours of %s; %s",
                result->ours->source, date_of(result->ours, dates[0]),
                date_of(result->theirs, dates[1]), remedy);
}

static void refuse_file(const struct program_question *question, const struct program_file *file,
                        struct program_answer *answer)
{
    answer->status = question->query.is_for_task ? STATUS_DENIED : STATUS_NO_FILE;
    strbuf_addf(&answer->text,
                "its %s is not yours: another account owns it or a directory above it; "
                "work in a directory of your own",
                file->source);
}

/* Asks the loader about the copy too. The system's libraries know no private names, and the copy's
 * run path or LD_PRELOAD may lead to files of this host. A replacement must not load another build
 * that way. */
static void provide_entry(const struct program_question *question, const struct program *program,
                          const char *folder, struct comparison *result,
                          struct program_answer *answer)
{
    const char *remedy =
        question->preload && *question->preload
            ? "copy the files of LD_PRELOAD there, or link the program itself with your libraries"
            : "link the program itself with each library of yours that it needs";
    program_answer_with_copy(question, program, folder, answer);
    if (answer->status < 0)
        return;
    str_copy(result->path, sizeof(result->path), answer->found.path);
    result->copy = folder;
    compare_at(question, program, answer->found.libraries, result, answer);
    result->copy = NULL;
    if (result->of_other)
        refuse_file(question, result->of_other, answer);
    else if (result->match == PROGRAM_DIFFERS)
        warn_of_difference(result, remedy, answer);
    else if (result->match == PROGRAM_LACKS_LIBRARY)
        strbuf_addf(&answer->text, "its loader leaves out a library that was sent with %s; %s",
                    program->files->name, remedy);
    if (question->query.is_for_team && answer->status == 0 && result->match == PROGRAM_DIFFERS)
        answer->status = STATUS_NO_FILE;
}

static void provide_copy(const struct program_question *question, const struct program *program,
                         struct comparison *result, struct program_answer *answer)
{
    char folder[PLACE_PATH_BYTES];
    if (program_cache_take(program, folder))
        provide_entry(question, program, folder, result, answer);
    else
        answer->status = PROGRAM_MUST_BE_FETCHED;
}

/* The host's own build stays if it can start at all. Its own file of the user's build runs in
 * place, and only the libraries of the answer tell of the fitted copy. */
static void heed_loader(const struct program_question *question, const struct program *program,
                        struct comparison *result, struct program_answer *answer)
{
    char folder[PLACE_PATH_BYTES];
    if (answer->status != 0 || !str_equal(program->kind, question->kind) ||
        (result->match == PROGRAM_DIFFERS && answer->report.verdict < LOADER_LACKS_LIBRARY) ||
        !program_fit(question, program, folder, answer))
        return;
    if (!program_is_copy(answer->found.path) && result->match == PROGRAM_SAME &&
        load_hook_length > 0) {
        program_answer_with_copy(question, program, folder, answer);
        program_answer_with(answer, result->path, answer->found.libraries, &result->own);
        return;
    }
    struct strbuf note = answer->text;
    answer->text = (struct strbuf){0};
    if (!program_is_copy(answer->found.path))
        strbuf_addf(&note, "%s%s" LOADER_MOVED_WARNING, note.length > 0 ? "; " : "",
                    answer->found.path);
    provide_entry(question, program, folder, result, answer);
    if (note.length > 0 && answer->status == 0)
        strbuf_addf(&answer->text, "%s%s", answer->text.length > 0 ? "; " : "", note.text);
    strbuf_fini(&note);
}

static void refuse_program(const struct program_question *question, const struct program *program,
                           enum program_verdict verdict, const struct comparison *result,
                           struct program_answer *answer)
{
    struct strbuf *text = &answer->text;
    answer->status = question->script ? 0 : STATUS_NO_FILE; /* the task may do without */
    if (result->of_other) {
        refuse_file(question, result->of_other, answer);
        return;
    }
    if (program && result->match == PROGRAM_DIFFERS)
        strbuf_addf(text, "it has another build of %s", program->files[0].name);
    else if (program && (question->query.is_for_task || question->script || !*result->error))
        strbuf_addf(text, "there is no program %s", program->files[0].name);
    else
        strbuf_addf(text, "%s", result->error);
    if (verdict == PROGRAM_FOREIGN)
        strbuf_addf(text, "; yours is for %s, so compile one for this %s host", program->kind,
                    question->kind);
    else if (verdict == PROGRAM_FORBIDDEN)
        strbuf_addf(text, "; yours is not sent, because of PVM_COPY=0");
    else if (verdict == PROGRAM_TOO_LARGE)
        strbuf_addf(text, "; yours is not sent, because with its libraries it exceeds 1 GiB");
    if (program && result->match == PROGRAM_DIFFERS)
        strbuf_addf(text, "; copy yours there, or accept that build with PVM_COPY=on");
}

/* A program in a copy of the user's folder was built on another host, like one in the cache, so its
 * run path may not lead to PVM. The links lie above that copy. NULL without memory. */
static const char *libraries_of_own(const struct program_question *question,
                                    const struct program *program, const char *path,
                                    struct program_answer *answer)
{
    char folder[PLACE_PATH_BYTES], links[PLACE_PATH_BYTES];
    const char *top = strstr(path, FOLDER_COPY_TOP "/");
    if (!top || !*program->kind || !question->own_libraries)
        return "";
    str_format(folder, sizeof(folder), "%.*s", (int)(top - path), path);
    if (!file_exists_in(folder, "../" COPY_MARK))
        return "";
    return arena_strdup(&answer->arena,
                        program_cache_link_pvm(folder, question->own_libraries, links));
}

static void provide_described(const struct program_question *question, struct program *program,
                              struct program_answer *answer)
{
    const bool may_copy = question->copy != PROGRAM_COPY_OFF;
    struct comparison result = {0};
    const bool may_differ = question->is_for_rank && !question->query.is_for_task &&
                            program->copy == PROGRAM_COPY_ON; /* describe_installed() */
    if ((question->copy == PROGRAM_COPY_ALWAYS || question->query.is_for_team) &&
        program->copy == PROGRAM_COPY_ON && !may_differ)
        program->copy = PROGRAM_COPY_ALWAYS;
    compare_with_own(question, program, &result, answer);
    if (result.match != PROGRAM_SAME) {
        revalidate_files(question, program);
        if (result.match == PROGRAM_DIFFERS)
            revalidate_path(result.ours->source);
        compare_with_own(question, program, &result, answer);
    }
    const enum program_verdict verdict = program_decide(program, result.match, question->kind,
                                                        may_copy);
    if (verdict == PROGRAM_RUN_OWN_AND_WARN && question->query.is_for_team) {
        answer->status = STATUS_NO_FILE;
        strbuf_addf(&answer->text,
                    "its %s is not the build with which the team has started, and PVM_COPY=0 or "
                    "its size forbids a copy; leave the file as it is while a team runs",
                    result.ours->source);
        return;
    }
    if (verdict == PROGRAM_RUN_OWN_AND_WARN && result.ours && !may_differ)
        warn_of_difference(&result,
                           program_decide(program, PROGRAM_ABSENT, question->kind, may_copy) ==
                                   PROGRAM_RUN_COPY
                               ? "to run yours, unset PVM_COPY"
                               : "to run yours, copy it there",
                           answer);
    if (verdict == PROGRAM_RUN_COPY)
        provide_copy(question, program, &result, answer);
    else if (verdict == PROGRAM_RUN_OWN || verdict == PROGRAM_RUN_OWN_AND_WARN)
        program_answer_with(answer, result.path,
                            libraries_of_own(question, program, result.path, answer), &result.own);
    else
        refuse_program(question, program, verdict, &result, answer);
    if (answer->found.path)
        heed_loader(question, program, &result, answer);
    if (answer->status == 0 && question->query.is_other_build &&
        verdict != PROGRAM_RUN_OWN_AND_WARN)
        other_build_tell(program, &answer->text);
}

/* Without a fitting build, a file of the host's own runs, or else an emulator runs the user's. */
static void provide_foreign(const struct program_question *question, struct program *program,
                            struct program_answer *answer)
{
    struct program_question adapted = *question;
    struct comparison result = {0};
    other_build_seek(question, program, answer);
    if (answer->status != PROGRAM_LACKS_BUILD)
        return;
    if (!find_own(question, program, &result) || !suits_processor(question, result.path)) {
        if (!program_files_are_emulated(processor_of_kind(program->kind)))
            return;
        adapted.kind = program->kind;
    }
    answer->status = 0;
    strbuf_fini(&answer->text);
    provide_described(&adapted, program, answer);
}

void program_search_provide(const struct program_question *question, struct program_answer *answer)
{
    const struct wire_bytes description = question->query.description;
    struct comparison result = {0};
    struct program program;
    if (!program_read(&program, description.data, description.length)) {
        revalidate_program(question->query.file, question->search);
        if (find_as_named(question, result.path, result.error))
            program_answer_with(answer, result.path, "", NULL);
        else
            refuse_program(question, NULL, PROGRAM_NOT_USERS, &result, answer);
        return;
    }
    if (question->query.is_for_team && question->query.is_for_task) {
        if (keep_copy(question, &program) && !program_cache_take(&program, result.path))
            answer->status = PROGRAM_MUST_BE_FETCHED;
        return;
    }
    if (!question->query.is_for_task &&
        users_software_find(question->address, program.files[0].name, question->query.is_for_nodes,
                            result.path, sizeof(result.path)))
        program_answer_with(answer, result.path, "", NULL);
    else if (other_build_is_needed(question, &program))
        provide_foreign(question, &program, answer);
    else
        provide_described(question, &program, answer);
}
