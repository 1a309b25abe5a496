/* SPDX-License-Identifier: BSD-3-Clause */
/* It keeps no state: after each step of the core it begins again, and finds more in the cache. */
#include "pvmd/tasks/program_fit.h"

#include "base/each.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/ranks.h"
#include "os/fitted.h"
#include "pvmd/state/program_holds.h"
#include "pvmd/tasks/program_cache.h"
#include "pvmd/tasks/program_lend.h"
#include "system/file.h"
#include "system/mapped_file.h"
#include "system/paths.h"
#include "wire/status.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define RUN_PATH "$ORIGIN/../" PROGRAM_BORROWED ":$ORIGIN/../" LOADER_LIBC_FOLDER ":$ORIGIN/../lib"
/* A file in the entry of a program that has a sent C library, and the text PATH_OWN_PROGRAM. */
#define SEEKS_ITSELF "seeks-itself"

enum libc { LIBC_OF_HOST, LIBC_OF_DAEMON, LIBC_OF_LENDER, LIBC_CHOICES };
enum { NAMES_TOLD = 6 };

/* Files of the offer that are fetched together. */
struct library_set {
    struct program list;
    char folder[PLACE_PATH_BYTES];
};

struct fitting {
    const struct program_question *question;
    const struct program *program;
    struct program_answer *answer;
    struct loader_report report; /* the last refusal */
    bool yields; /* the job may name libraries of its own choice, as by `module load` */
    struct strbuf offer_text;
    struct program offer, listed;
    struct library_set libraries, libc;
    char plain[PLACE_PATH_BYTES]; /* the program's own entry */
    char *folder;                 /* that of the fitted copy */
};

static const char *path_in(const char *folder, const char *name, char path[PLACE_PATH_BYTES])
{
    str_format(path, PLACE_PATH_BYTES, "%s/%s", folder, name);
    return path;
}

/* ---- getting the files ---- */

/* The first name of a description is a path. */
static bool take_offer(struct fitting *fitting)
{
    const struct wire_bytes given = fitting->question->query.offer;
    struct strbuf *text = &fitting->offer_text;
    if (given.length > 0)
        strbuf_add(text, (const char *)given.data, given.length);
    else
        program_lend_offer(fitting->question, fitting->program, true, text);
    if (!program_read(&fitting->offer, text->text, text->length))
        return false;
    /* A lender that has not described the program does not know that it is for ranks. */
    if (fitting->question->is_for_rank)
        ranks_drop_replaced(&fitting->offer);
    ARRAY_EACH(file, fitting->offer.files, fitting->offer.count) {
        const bool is_of_libc = file == fitting->offer.files || loader_is_of_libc(file->name);
        struct program *list = is_of_libc ? &fitting->libc.list : &fitting->libraries.list;
        if (!*file->source)
            continue;
        struct program_file *kept = &list->files[list->count++];
        *kept = *file;
        kept->name = arena_format(&fitting->answer->arena, "/%s", program_last_name(file->name));
        if (!kept->name)
            return false;
    }
    return true;
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(((const struct program_file *)a)->name, ((const struct program_file *)b)->name);
}

/* This host may see the very files. Otherwise the answer has the core fetch them. */
static bool take_entry(const struct fitting *fitting, const struct program *list,
                       char folder[PLACE_PATH_BYTES])
{
    struct program_file first = {.source = list->files->source};
    program_file_stat(&first);
    if (first.stamp == list->files->stamp)
        program_question_keep(fitting->question, list);
    if (program_cache_take(list, folder))
        return true;
    fitting->answer->status = PROGRAM_MUST_BE_FETCHED;
    if (list != fitting->program)
        program_write(list, &fitting->answer->description);
    return false;
}

/* Sorted, the same files are one entry for all programs. */
static bool take_set(const struct fitting *fitting, struct library_set *set)
{
    struct program *list = &set->list;
    list->copy = PROGRAM_OF_SYSTEM;
    list->kind = "";
    qsort(list->files, list->count, sizeof(*list->files), compare_names);
    return list->count == 0 || take_entry(fitting, list, set->folder);
}

/* ---- the entry; these return 0 or an errno value ---- */

static int link_set(const struct library_set *set, const char *folder)
{
    char from[PLACE_PATH_BYTES], to[PLACE_PATH_BYTES];
    int failure = mkdir(folder, 0700) == 0 || errno == EEXIST ? 0 : errno;
    for (size_t i = 0; !failure && i < set->list.count; i++)
        failure = fitted_link(program_cache_original(&set->list, i, set->folder, from),
                              path_in(folder, program_last_name(set->list.files[i].name), to));
    return failure;
}

static int link_program(const struct fitting *fitting)
{
    char from[PLACE_PATH_BYTES], to[PLACE_PATH_BYTES];
    const char *plain = fitting->plain, *folder = fitting->folder;
    int failure = fitted_fill(path_in(folder, "lib", to), path_in(plain, "lib", from), fitted_link);
    for (size_t i = 0; !failure && i < fitting->program->count; i++) {
        str_format(to, sizeof(to), "%s/" PROGRAM_ORIGINALS "/%zu", folder, i);
        failure = fitted_link(program_cache_original(fitting->program, i, plain, from), to);
    }
    return failure ? failure
                   : fitted_link(path_in(plain, "description", from),
                                 path_in(folder, "description", to));
}

/* The offer has the parts of the C library that are not loaded after those that are. */
static int write_program(const struct fitting *fitting, const char *libc)
{
    char from[PLACE_PATH_BYTES], to[PLACE_PATH_BYTES];
    const char *order[PROGRAM_FILES_MAX] = {0};
    size_t end = fitting->offer.count;
    while (end > 1 && loader_is_of_libc(fitting->offer.files[end - 1].name))
        end--;
    for (size_t i = 1; i < end; i++)
        order[i - 1] = fitting->offer.files[i].name;
    return fitted_write(
        &(struct fitted_copy){program_cache_path(fitting->program, fitting->plain, from),
                              program_cache_path(fitting->program, fitting->folder, to), libc,
                              RUN_PATH, order, fitting->yields});
}

static bool has_text(const char *path, const char *text)
{
    struct mapped_file file = mapped_file_open(path);
    const size_t length = strlen(text);
    bool is_found = false;
    for (size_t at = 0; !is_found && at + length <= file.length; at++)
        is_found = file.bytes[at] == *text && memcmp(file.bytes + at, text, length) == 0;
    mapped_file_close(&file);
    return is_found;
}

/* Only the first start reads the whole program. A fitted copy is longer than its original. */
static int ensure_program(const struct fitting *fitting, const char *libc)
{
    char path[PLACE_PATH_BYTES];
    struct program_file copy = {
        .source = program_cache_path(fitting->program, fitting->folder, path)};
    program_file_stat(&copy);
    if (copy.size_bytes > fitting->program->files->size_bytes)
        return 0;
    int failure = 0;
    if (libc &&
        has_text(program_cache_path(fitting->program, fitting->plain, path), PATH_OWN_PROGRAM))
        failure = fitted_store(path_in(fitting->folder, SEEKS_ITSELF, path), "", 0);
    return failure ? failure : write_program(fitting, libc);
}

static int fill_entry(const struct fitting *fitting, enum libc choice)
{
    char borrowed[PLACE_PATH_BYTES], libc[PLACE_PATH_BYTES];
    if (mkdir(fitting->folder, 0700) < 0 && errno != EEXIST)
        return errno;
    program_holds_take(fitting->folder);
    path_in(fitting->folder, LOADER_LIBC_FOLDER, libc);
    int failure = link_set(&fitting->libraries,
                           path_in(fitting->folder, PROGRAM_BORROWED, borrowed));
    if (!failure && choice == LIBC_OF_DAEMON)
        failure = fitted_fill(libc, fitting->question->own_libc, fitted_link);
    if (!failure && choice == LIBC_OF_LENDER)
        failure = link_set(&fitting->libc, libc);
    if (!failure)
        failure = link_program(fitting);
    if (!failure)
        failure = ensure_program(fitting, choice == LIBC_OF_HOST ? NULL : libc);
    return failure;
}

static void name_entry(const struct fitting *fitting, enum libc choice)
{
    const char *plain = fitting->plain;
    uint64_t id = hash_number(hash_text(HASH_BEGIN, plain), program_id(&fitting->libraries.list));
    if (fitting->yields)
        id = hash_text(id, "yields");
    if (choice == LIBC_OF_DAEMON)
        id = hash_text(id, fitting->question->own_libc);
    if (choice == LIBC_OF_LENDER)
        id = hash_number(id, program_id(&fitting->libc.list));
    str_format(fitting->folder, PLACE_PATH_BYTES, "%.*s%016" PRIx64,
               (int)(program_last_name(plain) - plain), plain, id);
}

/* ---- words ---- */

static void tell_what_was_sent(const struct fitting *fitting, enum libc choice)
{
    const struct program *list = &fitting->libraries.list;
    struct strbuf *text = &fitting->answer->text;
    const uint64_t bytes = program_bytes(list) +
                           (choice == LIBC_OF_LENDER ? program_bytes(&fitting->libc.list) : 0);
    const char *name = program_last_name(fitting->program->files->name);
    /* `pvm check` tells of the daemon's C library once, for all programs. */
    const bool tells_libc = choice == LIBC_OF_DAEMON && !fitting->question->only_asks;
    if (bytes == 0 && tells_libc)
        strbuf_addf(text, "its C library does not suit %s, which gets the one that came with PVM",
                    name);
    if (bytes == 0)
        return;
    strbuf_addf(text, "its libraries do not suit %s, so yours %s sent too (%.1f MB):", name,
                fitting->question->only_asks ? "will be" : "were", (double)bytes / 1e6);
    for (size_t i = 0; i < list->count && i < NAMES_TOLD; i++)
        strbuf_addf(text, "%s %s", i > 0 ? "," : "", program_last_name(list->files[i].name));
    if (list->count > NAMES_TOLD)
        strbuf_addf(text, ", %zu more", list->count - NAMES_TOLD);
    if (choice == LIBC_OF_LENDER)
        strbuf_addf(text, "%s the C library", list->count > 0 ? " and" : "");
    if (tells_libc)
        strbuf_addf(text, "; it also gets the C library that came with PVM");
}

static void warn_of_own_path(const struct fitting *fitting)
{
    struct strbuf *text = &fitting->answer->text;
    if (file_exists_in(fitting->folder, SEEKS_ITSELF))
        strbuf_addf(text,
                    "%s%s needs a sent C library, so " PATH_OWN_PROGRAM
                    " names another file to stat() and to Go; if it finds its files that way, link "
                    "it statically, or compile it there",
                    text->length > 0 ? "; " : "", program_last_name(fitting->program->files->name));
}

/* The least C library with which the program may load. */
static enum libc first_choice(const struct fitting *fitting)
{
    if (fitting->report.verdict != LOADER_LACKS_LIBC)
        return LIBC_OF_HOST;
    return fitting->question->own_libc ? LIBC_OF_DAEMON : LIBC_OF_LENDER;
}

static void foretell(struct fitting *fitting)
{
    tell_what_was_sent(fitting, first_choice(fitting));
    fitting->report.verdict = LOADER_ACCEPTS;
}

/* Unless the start is direct, a script may still load a module, or a compute node have more. A
 * library that is missing everywhere is no fault of this host, so the tasks start and fail. */
static void refuse(const struct fitting *fitting, const char *obstacle)
{
    const struct program_query *query = &fitting->question->query;
    const struct loader_report *report = &fitting->report;
    struct program_answer *answer = fitting->answer;
    if (report->verdict <= LOADER_LACKS_SYMBOL ||
        (report->verdict < LOADER_LACKS_LIBC && !fitting->question->is_direct))
        return;
    if (fitting->question->is_direct && report->verdict != LOADER_LACKS_LIBRARY)
        answer->status = STATUS_NO_FILE;
    strbuf_fini(&answer->text);
    strbuf_addf(&answer->text, "%s cannot %s: %s%s%s; %s",
                query->is_for_task || fitting->question->script ? fitting->program->files->name
                                                                : query->file,
                program_is_library(fitting->program->files->name) ? "be loaded" : "start",
                report->complaint, *obstacle ? ", and " : "", obstacle,
                loader_explain(report->verdict));
}

/* ---- the choice ---- */

/* Returns 0 with the |report|, or an errno value. */
static int ask_loader(struct fitting *fitting)
{
    struct program_answer trial = {0};
    struct program_answer *answer = fitting->answer;
    program_answer_with_copy(fitting->question, fitting->program, fitting->folder, &trial);
    const int failure = trial.status < 0
                            ? ENOMEM
                            : program_question_list(fitting->question, trial.found.path,
                                                    trial.found.libraries, &fitting->listed,
                                                    answer);
    if (!failure)
        fitting->report = answer->report;
    program_answer_fini(&trial);
    return failure;
}

static bool is_accepted(const struct fitting *fitting)
{
    const enum loader_verdict verdict = fitting->report.verdict;
    return verdict == LOADER_LACKS_SYMBOL ? !fitting->offer.is_complete
                                          : verdict < LOADER_LACKS_LIBRARY;
}

/* Each of these returns true if the fitted copy can run. Otherwise it may set the |obstacle|. */
static bool choose_libc(struct fitting *fitting, const char **obstacle)
{
    for (enum libc choice = first_choice(fitting); choice < LIBC_CHOICES; choice++) {
        if (choice != LIBC_OF_HOST && program_is_library(fitting->program->files->name))
            break; /* the process that loads it has a C library already */
        if (choice == LIBC_OF_DAEMON && !fitting->question->own_libc)
            continue;
        if (choice == LIBC_OF_LENDER && !take_set(fitting, &fitting->libc))
            return false;
        name_entry(fitting, choice);
        const bool is_new = !file_exists_in(fitting->folder, "bin");
        int failure = fill_entry(fitting, choice);
        if (failure || (failure = ask_loader(fitting))) {
            *obstacle = arena_format(&fitting->answer->arena, "no copy can be made in %s (%s)",
                                     fitting->folder, strerror(failure));
            return false;
        }
        if (!is_accepted(fitting))
            continue;
        strbuf_fini(&fitting->answer->text);
        if (is_new)
            tell_what_was_sent(fitting, choice);
        warn_of_own_path(fitting);
        program_lend_store(fitting->plain, &fitting->offer_text);
        return true;
    }
    *obstacle = "your libraries do not help";
    return false;
}

static bool borrow(struct fitting *fitting, const char **obstacle)
{
    if (!program_question_may_copy(fitting->question, fitting->program))
        *obstacle = "PVM_COPY=0 or its size forbids a copy";
    else if (!fitting->question->query.has_asked_lenders)
        fitting->answer->status = PROGRAM_NEEDS_LENDER;
    else if (!take_offer(fitting))
        *obstacle = "no host of the virtual machine has all its libraries";
    else if (program_bytes(&fitting->offer) > PROGRAM_BYTES_MAX)
        *obstacle = "its libraries exceed 1 GiB";
    else if (fitting->question->only_asks)
        foretell(fitting);
    else if (!is_accepted(fitting))
        return take_entry(fitting, fitting->program, fitting->plain) &&
               take_set(fitting, &fitting->libraries) && choose_libc(fitting, obstacle);
    return false;
}

/* A worker forbids the copy of a file that the job may build. Its helper asks at the start. */
static bool is_left_to_job(const struct program_question *question, const struct program *program)
{
    return question->query.is_for_task && !question->is_direct &&
           question->copy == PROGRAM_COPY_OFF && program->copy != PROGRAM_COPY_OFF;
}

bool program_fit(const struct program_question *question, const struct program *program,
                 char folder[PLACE_PATH_BYTES], struct program_answer *answer)
{
    const enum loader_verdict verdict = MAX_OF(answer->report.verdict, question->of_node);
    const char *obstacle = "";
    if (verdict == LOADER_ACCEPTS || is_left_to_job(question, program))
        return false;
    struct fitting *fitting = mem_calloc(1, sizeof(*fitting));
    if (!fitting) {
        answer->status = STATUS_NO_MEM;
        return false;
    }
    fitting->question = question;
    fitting->program = program;
    fitting->answer = answer;
    fitting->folder = folder;
    fitting->yields = !question->is_direct && verdict < LOADER_LACKS_LIBC;
    fitting->report = answer->report;
    if (verdict > answer->report.verdict)
        fitting->report = (struct loader_report){.verdict = verdict,
                                                 .complaint = "on a compute node"};
    const bool is_fitted = verdict != LOADER_LACKS_DRIVER && verdict <= LOADER_LACKS_LIBC &&
                           borrow(fitting, &obstacle);
    if (answer->status == 0 && verdict != LOADER_LACKS_SYMBOL)
        refuse(fitting, obstacle ? obstacle : "");
    strbuf_fini(&fitting->offer_text);
    mem_free(fitting);
    return is_fitted && answer->status == 0;
}
