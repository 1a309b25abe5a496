/* SPDX-License-Identifier: BSD-3-Clause */
/* Looks for the build, and writes the command that compiles one. */
#include "pvmd/tasks/other_build.h"

#include "base/each.h"
#include "os/starter_ssh.h"
#include "pvmd/tasks/offers.h"
#include "pvmd/tasks/program_cache.h"
#include "system/file.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct search {
    const struct program_question *question;
    const struct program *program;
    const struct processor *wanted;
    struct program_file original; /* this host's file with the described bytes, or as described */
    bool has_original;
    char path[PLACE_PATH_BYTES]; /* where the build lies, or belongs */
};

/* If |path| is ROOT/bin/ARCH/NAME, returns the length of ROOT/bin/. Otherwise 0. */
static int length_before_arch(const char *path, const struct processor *processor)
{
    char ending[PLACE_PATH_BYTES];
    str_format(ending, sizeof(ending), "/bin/%s/%s", processor->arch, program_last_name(path));
    const char *found = strstr(path, ending);
    return found && str_equal(found, ending) ? (int)(found + strlen("/bin/") - path) : 0;
}

static const char *path_in_home(const struct program_question *question,
                                const struct processor *processor, const char *file,
                                char path[PLACE_PATH_BYTES])
{
    str_format(path, PLACE_PATH_BYTES, "%s/pvm3/bin/%s/%s", question->home ? question->home : "",
               processor->arch, program_last_name(file));
    return path;
}

/* ---- the remedy ---- */

static bool needs_library(const struct strbuf *file, const char *prefix)
{
    struct elf elf;
    if (!elf_open(&elf, file->text, file->length))
        return false;
    for (struct elf_name name = {0}; elf_next_name(&elf, &name);)
        if (name.tag == ELF_NEEDED && str_has_prefix(name.text, prefix))
            return true;
    return false;
}

/* The host may lack the compiler's runtime, and no other host could lend it. By default, gcc for
 * aarch64 rounds a * b + c otherwise than for x86_64, and its char has no sign. */
static void add_compiler(const struct search *search, const struct strbuf *file,
                         struct strbuf *text)
{
    const char *compiler = "gcc", *ending = "c -fsigned-char -lm";
    if (needs_library(file, "libgfortran.")) {
        compiler = "gfortran";
        ending = "f90 -static-libgfortran";
    } else if (needs_library(file, "libstdc++.")) {
        compiler = "g++";
        ending = "cpp -fsigned-char -static-libstdc++";
    }
    strbuf_addf(text, "%s-linux-gnu-%s -O2 -ffp-contract=off -o ", search->wanted->kind, compiler);
    shell_quote(text, search->path);
    strbuf_addf(text, " ");
    shell_quote(text, program_last_name(search->path));
    strbuf_addf(text, ".%s%s", ending, needs_library(file, "libgomp.") ? " -fopenmp" : "");
}

/* Returns false if this installation lacks the libraries. */
static bool add_pvm_libraries(const struct search *search, const struct strbuf *file,
                              struct strbuf *text)
{
    char path[PLACE_PATH_BYTES], prefix[PLACE_PATH_BYTES];
    const char *self = search->question->own_path;
    const bool is_fortran = needs_library(file, "libfpvm3.");
    if (!is_fortran && !needs_library(file, "libpvm3.") && !needs_library(file, "libgpvm3."))
        return true;
    str_format(path, sizeof(path), "%.*s..", (int)(program_last_name(self) - self), self);
    if (!realpath(path, prefix))
        return false;
    str_format(path, sizeof(path), "%s/lib/pvm3/agent/lib-%s", prefix, search->wanted->kind);
    strbuf_addf(text, " -I");
    shell_quote(text, prefix);
    strbuf_addf(text, "/include -L");
    shell_quote(text, path);
    strbuf_addf(text, "%s -l:libgpvm3.so.3 -l:libpvm3.so.3", is_fortran ? " -l:libfpvm3.so.3" : "");
    return access(path, F_OK) == 0;
}

static void write_refusal(const struct search *search, const char *fault, struct strbuf *text)
{
    char folder[PLACE_PATH_BYTES];
    struct strbuf file = {0};
    file_read(search->original.source, PROGRAM_BYTES_MAX, &file);
    str_copy(folder, (size_t)(program_last_name(search->path) - search->path), search->path);
    strbuf_addf(
        text,
        OFFER_REFUSAL
        "%s is for %s, and its build for %s, %s, %s; compile it with your own flags, as by `",
        search->program->files->name, search->program->kind, search->wanted->kind, search->path,
        fault);
    if (access(folder, F_OK) < 0) {
        strbuf_addf(text, "mkdir -p ");
        shell_quote(text, folder);
        strbuf_addf(text, " && ");
    }
    add_compiler(search, &file, text);
    const bool can_link = add_pvm_libraries(search, &file, text);
    strbuf_addf(text, "`%s", can_link ? "" : " after `make agents` in PVM's source directory");
    strbuf_fini(&file);
}

/* ---- this host's files ---- */

static void try_as_original(struct search *search, const char *path)
{
    const struct program_file *described = search->program->files;
    struct program_file own = {.source = path};
    program_file_stat(&own);
    search->has_original = own.size_bytes == described->size_bytes &&
                           program_cache_digest(&own) == 0 &&
                           memcmp(own.digest, described->digest, sizeof(own.digest)) == 0;
    if (search->has_original)
        search->original = own;
}

/* A source outside bin/ARCH may be the copy of a detached run, on a host without the builds. */
static void search_begin(struct search *search, const struct program_question *question,
                         const struct program *program)
{
    const struct processor *described = processor_of_kind(program->kind);
    *search = (struct search){.question = question,
                              .program = program,
                              .wanted = processor_other(described),
                              .original = *program->files};
    try_as_original(search, program->files->name);
    if (!search->has_original && length_before_arch(program->files->source, described) > 0)
        try_as_original(search, program->files->source);
}

/* Lists the file at the search's path. Returns false if that is no fitting build. */
static bool list_build(const struct search *search, struct program *build,
                       struct program_answer *room)
{
    if (!file_is_executable(search->path) || !program_files_are_of_host(search->path) ||
        program_question_list(search->question, search->path, "", build, room) != 0 ||
        !str_equal(build->kind, search->wanted->kind))
        return false;
    ARRAY_EACH(file, build->files, build->count)
        if (program_cache_digest(file) != 0)
            return false;
    return true;
}

/* If an other build has spawned itself, the program's name leads to the wanted file. */
static bool find_build(struct search *search, struct program *build, struct program_answer *room)
{
    const char *name = search->program->files->name;
    const int length = length_before_arch(name, processor_other(search->wanted));
    if (length > 0)
        str_format(search->path, sizeof(search->path), "%.*s%s/%s", length, name,
                   search->wanted->arch, program_last_name(name));
    else
        str_copy(search->path, sizeof(search->path), name);
    if (search->has_original && list_build(search, build, room))
        return true;
    path_in_home(search->question, search->wanted, name, search->path);
    return list_build(search, build, room);
}

/* Two projects may both have a ./sim. So a build belongs to the first program for which it runs,
 * until it is compiled again. Returns false if that was another program. */
static bool claim_build(const struct search *search, const struct program *build)
{
    char entry[PLACE_PATH_BYTES], path[PLACE_PATH_BYTES];
    const uint8_t *digest = search->original.digest;
    struct strbuf first = {0};
    bool is_ours = true;
    if (!program_cache_take(build, entry))
        return true;
    str_format(path, sizeof(path), "%s/serves.%" PRIx64, entry, build->files->stamp);
    if (file_read(path, PROGRAM_DIGEST_BYTES, &first) == 0 && first.length == PROGRAM_DIGEST_BYTES)
        is_ours = memcmp(first.text, digest, first.length) == 0;
    else
        file_replace(path, digest, PROGRAM_DIGEST_BYTES, 0);
    strbuf_fini(&first);
    return is_ours;
}

/* Returns NULL, or why no build can run. The build is kept in the cache, because the user may
 * compile again before a host fetches it. */
static const char *prepare_build(struct search *search, struct program *build,
                                 struct program_answer *room)
{
    const struct program_file *original = &search->original;
    const bool are_equals = length_before_arch(original->source, processor_other(search->wanted)) >
                            0;
    if (!find_build(search, build, room))
        return access(search->path, F_OK) < 0 ? "is missing" : "is no such program of yours";
    if (!are_equals && build->files->written_s < original->written_s)
        return "is older";
    build->files->name = search->program->files->name;
    build->copy = search->program->copy;
    if (program_question_may_copy(search->question, build))
        program_question_keep(search->question, build);
    return are_equals || claim_build(search, build) ? NULL
                                                    : "has run for another program of that name";
}

static void write_offer(struct search *search, struct strbuf *offer)
{
    struct program build;
    struct program_answer room = {0};
    const char *fault = prepare_build(search, &build, &room);
    if (fault) {
        write_refusal(search, fault, offer);
    } else {
        offers_remember(search->program, &build);
        program_write(&build, offer);
    }
    program_answer_fini(&room);
}

void other_build_offer(const struct program_question *question, const struct program *program,
                       bool takes_borrowed, struct strbuf *offer)
{
    struct search search;
    if (!processor_of_kind(program->kind))
        return;
    search_begin(&search, question, program);
    if (search.has_original)
        write_offer(&search, offer);
    else if (takes_borrowed)
        offers_recall(program, offer);
}

bool other_build_find(const struct program_question *question, char path[PLACE_PATH_BYTES])
{
    const struct processor *own = processor_of_kind(question->kind);
    const char *file = question->query.file;
    return own && !strchr(file, '/') &&
           program_file_foreign(path_in_home(question, processor_other(own), file, path));
}

/* ---- the host that needs the build ---- */

bool other_build_is_needed(const struct program_question *question, const struct program *program)
{
    const struct processor *own = processor_of_kind(question->kind);
    return own && processor_of_kind(program->kind) == processor_other(own);
}

/* Frees |offer|. The first refusal stays. */
static void take_offer(const struct program_question *question, const struct program *program,
                       struct strbuf *offer, struct program_answer *answer)
{
    struct program build;
    if (program_read(&build, offer->text, offer->length) && str_equal(build.kind, question->kind)) {
        build.copy = program->copy;
        offers_remember(program, &build);
        program_write(&build, &answer->description);
        answer->status = PROGRAM_HAS_BUILD;
    } else if (answer->text.length == 0 && str_has_prefix(strbuf_text(offer), OFFER_REFUSAL)) {
        strbuf_addf(&answer->text, "%s", strbuf_text(offer) + strlen(OFFER_REFUSAL));
    }
    strbuf_fini(offer);
}

/* A team keeps the build with which it has started. Otherwise the lenders come first, and then this
 * host's own files. An earlier offer serves only if no host has the user's file any more. */
void other_build_seek(const struct program_question *question, const struct program *program,
                      struct program_answer *answer)
{
    const struct program_query *query = &question->query;
    struct strbuf offer = {0};
    struct search search;
    answer->status = query->has_asked_lenders ? PROGRAM_LACKS_BUILD : PROGRAM_NEEDS_BUILD;
    if (query->is_for_team)
        offers_recall(program, &offer);
    if (offer.length == 0 && query->offer.length > 0)
        strbuf_add(&offer, (const char *)query->offer.data, query->offer.length);
    take_offer(question, program, &offer, answer);
    if (answer->status != PROGRAM_LACKS_BUILD)
        return;
    search_begin(&search, question, program);
    if (search.has_original || query->offer.length > 0 || !offers_recall(program, &offer))
        write_offer(&search, &offer);
    take_offer(question, program, &offer, answer);
}

void other_build_tell(const struct program *build, struct strbuf *text)
{
    const struct program_file *file = build->files;
    const struct processor *described = processor_other(processor_of_kind(build->kind));
    if (!str_equal(file->name, file->source) && length_before_arch(file->name, described) == 0)
        strbuf_addf(text, "%s%s is for %s, so %s runs in its place", text->length > 0 ? "; " : "",
                    file->name, described->kind, file->source);
}
