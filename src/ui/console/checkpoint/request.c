/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks the options for checkpoints, and compares a job with a stored one. */
#include "console/checkpoint/request.h"

#include "base/arena.h"
#include "base/checkpoint.h"
#include "base/command_words.h"
#include "base/environment.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/ranks.h"
#include "console/common/console.h"
#include "console/common/inquire.h"
#include "console/common/out.h"
#include "libpvm/private.h"
#include "run/util/quantity.h"
#include "system/file.h"
#include "wire/records.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#pragma weak pvmi_program /* the original's library lacks it */

extern char **environ;

#define OTHER_FOLDER "name another directory"
#define FORCE "add --checkpoint-force if its state has the same meaning"

/* ---- options ---- */

bool request_check(struct checkpoint_request *request, bool may_rerun)
{
    request->every_s = request->every ? quantity_seconds(request->every) : -1;
    const bool wants_checkpoints = request->folder || request->every || request->is_forced ||
                                   (request->restarts && !may_rerun);
    if (wants_checkpoints && (!request->folder || !*request->folder))
        out_explain("the name of a directory for checkpoints is missing; write `--checkpoint DIR`");
    else if (request->every && request->every_s < 0)
        out_explain("--checkpoint-every \"%s\": must be " QUANTITY_TIME, request->every);
    else
        return true;
    return false;
}

/* ---- the job ---- */

static const char *make_absolute(struct arena *arena, const char *folder, const char *path)
{
    const char *whole = *path == '/' ? path : arena_format(arena, "%s/%s", folder, path);
    need_memory(whole != NULL);
    return whole;
}

/* Returns the variable that begins with |prefix|, as the program gets it. */
static char *find_variable(struct arena *arena, const struct checkpoint_request *request,
                           size_t count, const char *prefix)
{
    const char *assignment = command_find_assignment(
        request->program, (const char *const *)request->arguments, count, prefix);
    const char *value = assignment ? assignment + strlen(prefix)
                                   : environment_value((const char *const *)environ, prefix);
    return arena_format(arena, "%s%s", prefix, value ? value : "");
}

static bool is_own_mpi(const struct program_file *file)
{
    static const char *const names[] = {
#define MAIN(name) name,
#define COMPANION MAIN
#define STUB MAIN
#include "base/rank_libraries.def"
#undef MAIN
#undef COMPANION
#undef STUB
        nullptr};
    return str_has_any_prefix(file->name, names) && strstr(file->source, "/" RANKS_LIBRARIES "/");
}

/* A checkpoint must outlast an upgrade of PVM. */
static void leave_out_mpi(struct program *program)
{
    size_t count = 1;
    for (size_t i = 1; i < program->count; i++)
        if (!is_own_mpi(&program->files[i]))
            program->files[count++] = program->files[i];
    program->count = count;
}

/* Returns the program_id() of the command's program or script, or 0 if there is no description. The
 * system's programs have none, or the job could not go on from another host. */
static uint64_t identify_program(const struct checkpoint_request *request, struct strbuf *build)
{
    char folder[PATH_BYTES] = "";
    struct arena arena = {0};
    struct pvmi_program answer = {0};
    struct program program;
    const char *const *arguments = (const char *const *)request->arguments;
    const size_t count = str_list_length(arguments);
    const char *file = request->program;
    const char *script = arguments[command_find_code(file, arguments, count)];
    (void)!getcwd(folder, sizeof(folder));
    char *variables[] = {find_variable(&arena, request, count, LOADER_PATH),
                         find_variable(&arena, request, count, LOADER_PRELOAD), NULL};
    const struct wire_caller caller = {
        .directory = folder, .script = script ? make_absolute(&arena, folder, script) : NULL};
    if (strchr(file, '/'))
        file = make_absolute(&arena, folder, file);
    const bool is_described = (script || !program_is_in_system(file)) &&
                              pvmi_program(&answer, file, 0, variables, &caller) == 0 &&
                              program_read(&program, answer.description, answer.length);
    arena_fini(&arena);
    if (!is_described)
        return 0;
    text_add(build, answer.description, answer.length);
    leave_out_mpi(&program);
    return program_id(&program);
}

/* PVM 4.0.0 has stored the hash of the program's file in place of its id. */
static bool is_same_build(uint64_t stored, uint64_t id, const char *program)
{
    struct strbuf bytes = {0};
    const bool is_same = !stored || stored == id ||
                         (file_read(program, SIZE_MAX, &bytes) == 0 &&
                          stored == hash_bytes(HASH_BEGIN, bytes.text, bytes.length));
    strbuf_fini(&bytes);
    return is_same;
}

/* Writes the job's command to |text| as a user would type it, and returns the text. */
static const char *format_command(const struct checkpoint_job *job, struct strbuf *text)
{
    WORDS_EACH(word, &job->words) {
        const char *quote = *word && !strchr(word, ' ') ? "" : "'";
        text_addf(text, "%s%s%s%s", text->length ? " " : "", quote, word, quote);
    }
    return strbuf_text(text);
}

static bool fits_checkpoint(const struct checkpoint_request *request,
                            const struct checkpoint_job *job, const struct checkpoint_store *store)
{
    const struct checkpoint_job *found = &store->found.job;
    struct strbuf found_command = {0}, own_command = {0};
    bool fits = false;
    if (!request->is_forced && (found->words.length != job->words.length ||
                                memcmp(found->words.text, job->words.text, job->words.length) != 0))
        out_explain(
            "%s was made by `%s`, not by `%s`; give that command, " OTHER_FOLDER ", or " FORCE,
            store->path, format_command(found, &found_command), format_command(job, &own_command));
    else if (found->size != job->size)
        out_explain("%s was made by %u tasks of %s, not by %u; write -np %u, or " OTHER_FOLDER,
                    store->path, (unsigned)found->size, found->words.text, (unsigned)job->size,
                    (unsigned)found->size);
    else if (!request->is_forced && !is_same_build(found->digest, job->digest, request->program))
        out_explain("%s was made by another program or build of `%s`: its file, script or "
                    "libraries differ; " OTHER_FOLDER ", or " FORCE,
                    store->path, format_command(job, &own_command));
    else
        fits = true;
    strbuf_fini(&found_command);
    strbuf_fini(&own_command);
    return fits;
}

/* A team outlives the loss of its pvm, perhaps in another virtual machine than this one. So each
 * host looks for a process with the earlier job's variable. */
bool request_find_earlier_team(const struct checkpoint_store *store)
{
    char topic[2 * STORE_MARK_BYTES];
    str_format(topic, sizeof(topic), "marked " CHECKPOINT_VARIABLE "=%s", store->mark);
    const char *report = *store->mark ? inquire_quietly(topic, 0) : "";
    bool is_found = false;
    FACTS_EACH(facts, report) {
        char remedy[32] = "`pvm ps -a` and `pvm kill`";
        const int owner = facts_tid(&facts, "owner"); /* known only in the job's virtual machine */
        if (owner)
            str_format(remedy, sizeof(remedy), "`pvm kill -c t%x`", (unsigned)owner);
        out_explain("the last job in %s still runs without its pvm, so no second one is started; "
                    "on host \"%s\", follow it with `pvm status` and `pvm log`, or end it with %s",
                    store->folder, facts_text(&facts, "host", ""), remedy);
        is_found = true;
        break;
    }
    return is_found;
}

bool request_describe(const struct checkpoint_request *request, int size,
                      const struct checkpoint_store *store, struct checkpoint_job *job,
                      struct strbuf *build)
{
    *job = (struct checkpoint_job){.size = (uint32_t)size,
                                   .digest = identify_program(request, build)};
    words_add(&job->words, program_last_name(request->program));
    for (char **word = request->arguments; *word; word++)
        words_add(&job->words, *word);
    return !store->found.version || fits_checkpoint(request, job, store);
}
