/* SPDX-License-Identifier: BSD-3-Clause */
/* Three parties decide which file a job runs. The controller sends a description of each program,
 * made on the user's host. The worker finds this host's own file of that name, and passes both to
 * its daemon. The daemon compares them, fetches a copy into its cache if need be, and answers with
 * a path and the folders of the libraries.
 *
 * The worker then rewrites the jobs' command and LD_LIBRARY_PATH to match the answer. It also locks
 * a copy in the cache, or a cleanup could remove the copy between two jobs. */
#include "run/worker/job_program.h"

#include "base/command_words.h"
#include "base/each.h"
#include "libpvm/private.h"
#include "os/cache.h"
#include "os/fitted.h"
#include "os/spawn.h"
#include "run/options/script.h"
#include "run/software/shipping.h"
#include "run/util/tree.h"
#include "run/util/folder_programs.h"
#include "run/loader/ask_program.h"
#include "run/worker/job_loading.h"
#include "run/worker/starter.h"
#include "run/worker/way_out.h"
#include "system/descriptors.h"
#include "system/load_hook.h"
#include "system/target.h"

#include <pvm3.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NO_COPY "PVM_COPY=0"

/* A question to the daemon about one program, and its answer. */
struct request {
    struct job_program *program;
    struct workplace *place;
    struct provision *provision;
    struct program described;
    struct pvmi_program answer;
    struct starter starter;
    char fitted[PATH_BYTES];
    bool is_direct;      /* the worker itself starts it */
    bool is_other_build; /* |described| has become the build for this host's processor */
};

static void warn_once(struct job_program *program, const char *text)
{
    if (!*text || words_have(&program->told, text))
        return;
    words_add(&program->told, text);
    record_put_note(program->place->batch, "%s", text);
}

/* ---- the jobs' command and environment ---- */

static void hold_copy(struct provision *provision, const char *copy)
{
    char path[PATH_BYTES];
    path_format(path, "%.*s..", (int)(program_last_name(copy) - copy), copy);
    fd_close(&provision->used_fd);
    provision->used_fd = cache_hold(path, false);
}

/* The jobs' variable that begins with |prefix|, without our additions, as NAME=value. */
static const char *given_variable(const struct workplace *place, const char *prefix)
{
    const struct strbuf *lists[] = {&place->setup.named_variables, &place->variables};
    ARRAY_EACH(list, lists, ARRAY_LEN(lists))
        WORDS_EACH(variable, *list)
            if (str_has_prefix(variable, prefix))
                return variable;
    return prefix;
}

static void add_folders(struct strbuf *variable, const char *folders)
{
    text_addf(variable, "%s%s", *folders && variable->length > strlen(LOADER_PATH) ? ":" : "",
              folders);
}

/* Puts the library folders of all provisions at the front of the jobs' LD_LIBRARY_PATH. */
static void set_libraries(struct job_program *program)
{
    struct strbuf variable = {0};
    text_addf(&variable, LOADER_PATH);
    ARRAY_EACH(provision, program->provisions, ARRAY_LEN(program->provisions))
        add_folders(&variable, strbuf_text(&provision->folders));
    if (variable.length == strlen(LOADER_PATH) && program->libraries.length == 0) {
        strbuf_fini(&variable);
        return;
    }
    add_folders(&variable, given_variable(program->place, LOADER_PATH) + strlen(LOADER_PATH));
    workplace_set_variable(program->place, variable.text);
    strbuf_fini(&program->libraries);
    program->libraries = variable;
}

/* Builds the command anew from its original words, with the path of each provision in place of the
 * name. A name in a shell command, or in a part of a word such as the script of sh -c, is read by a
 * shell, so there the path is quoted. */
static void set_words(struct job_program *program, struct template *template)
{
    struct strbuf *words = &template->words;
    size_t done = 0;
    const char *text = program->words.text;
    text_cut(words, 0);
    ARRAY_EACH(each, program->provisions, ARRAY_LEN(program->provisions)) {
        if (each->path.length == 0 || each->offset < done ||
            each->offset >= program->words.length || each->length > strlen(text + each->offset))
            continue;
        text_add(words, text + done, each->offset - done);
        done = each->offset + each->length;
        if ((!template->is_shell || template->keeps_words) && !text[done] &&
            (!each->offset || !text[each->offset - 1]))
            text_addf(words, "%s", each->path.text);
        else
            script_quote(words, each->path.text);
    }
    text_add(words, text + done, program->words.length - done);
}

/* ---- the temporary folder ---- */

/* True if a job finds |name| in its tree of the scratch folder. */
static bool is_in_scratch(const struct workplace *place, const char *name)
{
    return place->setup.uses_scratch && program_is_relative_path(name) &&
           !str_has_prefix(name, "~/") && path_stays_below_root(place->folders.text, name);
}

/* True if |described| is a script that the copy of the folder has, and that can run there. The
 * scratch folder's lock is executable unless the folder is mounted noexec. */
static bool is_script_of_copy(struct workplace *place, const struct program *described,
                              char name[PATH_BYTES])
{
    char lock[PATH_BYTES];
    return !*described->kind && way_out_name_in_copy(place, described->files->name, name) &&
           access(path_format(lock, "%s/" SCRATCH_LOCK, scratch_top(&place->scratch)), X_OK) == 0;
}

/* True if the command has |tool| as a word or at the end of a path, also in a text for a shell. */
static bool names_tool(const struct workplace *place, const char *tool)
{
    WORDS_EACH(word, &place->setup.template.words)
        for (const char *at = word; (at = strstr(at, tool)); at++)
            if ((at == word || strchr(" \t\n;&|(`'\"/", at[-1])) &&
                strchr(" \t'\"", at[strlen(tool)]))
                return true;
    return false;
}

/* Returns the path of the script, or "". A tool that examines a program would get the script. */
static const char *lead_to_libraries(struct request *request)
{
    struct workplace *place = request->place;
    struct job_program *program = request->program;
    struct provision *provision = request->provision;
    struct starter *starter = &request->starter;
    char word[PATH_BYTES];
    path_format(starter->path, "%s/starter%td", scratch_top(&place->scratch),
                provision - program->provisions);
    const bool needs_script = starter_lead(starter, &provision->folders);
    set_libraries(program);
    if (!needs_script || provision->offset >= program->words.length ||
        names_tool(place, "valgrind") || names_tool(place, "strace") || names_tool(place, "ltrace"))
        return "";
    path_format(word, "%.*s", (int)provision->length, program->words.text + provision->offset);
    starter_write(starter, word, program->libraries.text);
    place->loading.has_starter = true;
    return starter->path;
}

/* The hook of system/load_hook.h does not get into a static shell, and valgrind loads a program
 * itself. */
static bool can_load_in_place(const struct request *request)
{
    char shell[PATH_BYTES];
    struct folder_programs dynamic = {0};
    if (load_hook_length == 0 || names_tool(request->place, "valgrind"))
        return false;
    folder_programs_add(&dynamic,
                        workplace_find(request->place, "", "bash", shell) == 0 ? shell : "/bin/sh");
    const bool has_hook = request->is_direct || dynamic.paths.length > 0;
    folder_programs_fini(&dynamic);
    return has_hook;
}

static void warn_of_move(const struct request *request, const char *name)
{
    char warning[PATH_BYTES];
    warn_once(request->program, path_format(warning, "%s" LOADER_MOVED_WARNING, name));
}

/* Makes the jobs find the cache's program of the answer under |name|. Returns the path by which
 * they start it, or "" for that name.
 *
 * In the cache a program with libraries is patched, as is a fitted one, and a copy of the folder
 * must not hold such a file. If the user's bytes could meet a library outside the copy, or cannot
 * be loaded in place, they run only if the job |may_build| them. */
static const char *put_program(struct request *request, const char *name, bool may_build)
{
    struct workplace *place = request->place;
    const char *path = request->answer.path;
    char original[PATH_BYTES];
    const bool is_fitted = fitted_is_program(path), is_alone = request->described.count == 1;
    if (!is_fitted && (!place->copy.scratch || is_alone))
        return folder_copy_put_program(&place->copy, path, name, &place->problem) ? "" : path;
    request->starter = (struct starter){place, &request->described, name, path, ""};
    if ((place->copy.scratch && !is_alone && !may_build && starter_may_leave(&request->starter)) ||
        !folder_copy_put_program(&place->copy, starter_original(&request->starter, 0, original),
                                 name, &place->problem) ||
        (is_fitted && !may_build && !can_load_in_place(request))) {
        warn_of_move(request, name);
        return path;
    }
    return is_alone ? "" : lead_to_libraries(request);
}

/* ---- the daemon ---- */

/* Writes the path of this host's own file, or "". */
static void find_own(const struct workplace *place, const char *name, char own[PATH_BYTES])
{
    char whole[PATH_BYTES];
    const char *folder = NULL;
    if (str_has_prefix(name, "~/"))
        folder = getenv("HOME");
    else if (str_has_prefix(name, "./"))
        folder = place->here;
    if (folder) {
        path_format(whole, "%s%s", folder, name + 1);
        name = whole;
    }
    if ((strchr(name, '/') ? spawn_find_any(name, "", own, PATH_BYTES)
                           : workplace_find(place, "", name, own)) < 0)
        *own = '\0';
}

/* Only the job's shell knows the value of an assignment, so the description cannot follow it. */
static void warn_of_assignment(struct job_program *program)
{
    WORDS_EACH(word, &program->place->setup.template.words)
        if (strstr(word, LOADER_PATH) || strstr(word, LOADER_PRELOAD))
            warn_once(program, "the command sets LD_LIBRARY_PATH or LD_PRELOAD, so its libraries "
                               "may be missing or stale; set the variable before `pvm run`");
}

/* Borrows |description|. False if it is none, or if the jobs find that very file among the user's
 * software. */
static bool set_description(struct request *request, struct rd description)
{
    request->answer.description = description.at;
    request->answer.length = rd_left(&description);
    return program_read(&request->described, description.at, rd_left(&description)) &&
           !borrowed_covers(&request->place->software, request->described.files->name);
}

static int ask_daemon(struct request *request, const char *own, const char *copy)
{
    const struct workplace *place = request->place;
    struct strbuf warnings = {0};
    const struct program_asking asking = {.own = own,
                                          .origin = *request->program->gateway,
                                          .folder = place->here,
                                          .library_path = given_variable(place, LOADER_PATH),
                                          .preload = given_variable(place, LOADER_PRELOAD),
                                          .copy = copy,
                                          .is_direct = request->is_direct,
                                          .is_for_ranks = place->launch.has_ranks,
                                          .warnings = &warnings};
    const int status = ask_program(&asking, &request->answer);
    WORDS_EACH(warning, &warnings)
        warn_once(request->program, warning);
    strbuf_fini(&warnings);
    return status;
}

/* The host's own file needs the libraries of the fitted copy in |entry|. */
static void take_fitted(struct request *request, const char *entry)
{
    hold_copy(request->provision, fitted_program_in(entry, request->fitted));
    if (can_load_in_place(request))
        return;
    warn_of_move(request, request->answer.path);
    request->answer.path = request->fitted;
}

/* Asks the daemon which file to run instead of |own|, and notes its libraries. |copy| is the
 * variable PVM_COPY, or NULL. Returns 0, or an error with the cause in the answer. */
static int provide_file(struct request *request, const char *own, const char *copy)
{
    struct workplace *place = request->place;
    struct provision *provision = request->provision;
    struct pvmi_program *answer = &request->answer;
    char entry[PATH_BYTES];
    const int status = ask_daemon(request, own, copy);
    if (status < 0)
        return status;
    request->is_other_build = answer->length > 0 &&
                              program_read(&request->described, answer->description,
                                           answer->length);
    if (copy && str_equal(copy, NO_COPY))
        words_add(&place->loading.unjudged, answer->path);
    else
        job_loading_take(place, request->described.files->name, answer->libraries);
    if (!program_is_copy(answer->path) && fitted_find_entry(answer->libraries, entry))
        take_fitted(request, entry);
    if (program_is_copy(answer->path))
        hold_copy(provision, answer->path);
    else
        words_add(&place->kept_paths, answer->path);
    if (!words_have(&place->programs, request->described.files->name))
        words_add(&place->programs, request->described.files->name);
    text_cut(&provision->path, 0);
    text_cut(&provision->folders, 0);
    text_addf(&provision->folders, "%s", answer->libraries);
    set_libraries(request->program);
    return 0;
}

static void rename_word(const struct request *request, const char *name)
{
    text_cut(&request->provision->path, 0);
    text_addf(&request->provision->path, "%s", name);
    set_words(request->program, &request->place->setup.template);
}

/* ---- the first word ---- */

/* A job that spawns itself must name the cache's |copy| to its daemon, which would not find the
 * libraries of the file in the scratch folder. */
static void export_copy(struct job_program *program, const char *copy)
{
    if (program->exports.length > 0)
        return;
    text_addf(&program->exports, PROGRAM_COPY_VARIABLE "=%s", copy);
    workplace_set_variable(program->place, program->exports.text);
}

/* Makes the jobs start the file of the answer. In the scratch folder it keeps the user's name, so
 * that it finds the files beside it. */
static void use_as_first_word(struct request *request)
{
    struct workplace *place = request->place;
    const char *name = place->setup.program.text, *path = request->answer.path;
    const bool is_copy = program_is_copy(path), is_shell = place->setup.template.is_shell;
    const bool keeps_name = is_in_scratch(place, name);
    if (is_copy && keeps_name && !is_shell &&
        (request->described.count > 1 || request->is_other_build))
        export_copy(request->program, path);
    if (is_copy && keeps_name)
        path = put_program(request, name, false);
    else if (!is_copy && (is_shell || keeps_name))
        path = "";
    if (!is_shell)
        str_copy(place->program, PATH_BYTES, *path ? path : name);
    rename_word(request, is_shell ? path : "");
}

/* With |insists| a copy takes the place of another build. Returns true if a copy runs. */
static bool provide_first(struct request *request, bool insists)
{
    struct job_program *program = request->program;
    struct workplace *place = request->place;
    const struct pvmi_program *answer = &request->answer;
    const char *name = place->setup.program.text;
    char own[PATH_BYTES];
    if (workplace_find(place, "", name, own) < 0)
        *own = '\0';
    text_cut(&program->files, 0);
    request->is_direct = !place->setup.template.is_shell;
    if (provide_file(request, own, insists ? "PVM_COPY=always" : NULL) < 0) {
        text_fail(&place->problem, "%s", answer->text);
        return false;
    }
    text_addf(&program->files, "%s", is_in_scratch(place, name) ? "" : answer->files);
    program->stamp = answer->stamp;
    use_as_first_word(request);
    return program_is_copy(answer->path);
}

/* The copy of the folder has the script as it was when this host came, but the run keeps the
 * script that it began with. */
static void provide_script(struct request *request, const char *name)
{
    struct workplace *place = request->place;
    if (provide_file(request, "", "PVM_COPY=always") < 0)
        text_fail(&place->problem, "%s", request->answer.text);
    else
        folder_copy_put_program(&place->copy, request->answer.path, name, &place->problem);
}

static void take_first(struct request *request, const struct record *record)
{
    struct workplace *place = request->place;
    const char *name = place->setup.program.text;
    const bool takes_any_build = record->number != 0;
    char own[PATH_BYTES];
    if (place->setup.program.length == 0 || !set_description(request, record->body) ||
        (takes_any_build && workplace_find(place, "", name, own) == 0))
        return;
    strbuf_fini(&request->program->description);
    request->program->description = record_text(record);
    request->provision->length = place->setup.program.length;
    place->has_program = true;
    if (!is_script_of_copy(place, &request->described, own)) {
        provide_first(request, is_in_scratch(place, name));
        return;
    }
    provide_script(request, own);
    if (!place->setup.template.is_shell)
        str_copy(place->program, PATH_BYTES, is_in_scratch(place, name) ? name : own);
    else if (!is_in_scratch(place, name))
        rename_word(request, own);
}

/* ---- named code ---- */

static bool is_foreign(const struct program *program)
{
    const struct processor *processor = processor_of_kind(program->kind);
    return processor && !str_equal(processor->arch, ARCH_NAME);
}

/* A failure is only a warning and leaves the host fit, since the command may never run the code.
 * But the command must not meet the file of another account, or start one for another processor. */
static void provide_code(struct request *request, const struct named_code *code)
{
    struct workplace *place = request->place;
    const struct pvmi_program *answer = &request->answer;
    const bool is_wanted = request->described.copy == PROGRAM_COPY_ALWAYS &&
                           workplace_variable(place, "PVM_COPY="); /* not just by default */
    const bool is_binary = *request->described.kind;
    const bool keeps_name = is_in_scratch(place, code->name);
    const bool may_travel = keeps_name || is_wanted || code->use == CODE_RUN;
    const char *copy = may_travel ? NULL : NO_COPY;
    char own[PATH_BYTES];
    if (is_binary && (is_wanted || keeps_name || !place->setup.is_same_computer))
        warn_of_assignment(request->program);
    find_own(place, code->name, own);
    const int status = provide_file(request, own, keeps_name ? "PVM_COPY=always" : copy);
    if (status < 0) {
        if (status == PvmDenied || (code->use == CODE_RUN && is_foreign(&request->described)))
            text_fail(&place->problem, "%s", answer->text);
        else if (may_travel)
            warn_once(request->program, answer->text);
        return;
    }
    if (!program_is_copy(answer->path))
        return;
    const char *path = keeps_name ? put_program(request, code->name, code->use == CODE_RUN_LATER)
                                  : answer->path;
    rename_word(request, is_binary || !keeps_name ? path : "");
}

/* In a copy of the folder, a script and a program that the job may make again must be the copy's
 * files. So an absolute path to such a file becomes relative. */
static void place_code(struct request *request, struct named_code code)
{
    struct workplace *place = request->place;
    struct provision *provision = request->provision;
    char name[PATH_BYTES];
    const bool is_script = is_script_of_copy(place, &request->described, name);
    const bool is_moved = !is_in_scratch(place, code.name) &&
                          (is_script ||
                           (code.use == CODE_RUN_LATER &&
                            way_out_name_in_copy(place, request->described.files->name, name)));
    provision->offset = code.offset;
    provision->length = code.length;
    if (is_moved)
        code.name = name;
    if (!is_script)
        provide_code(request, &code);
    if (is_moved && provision->path.length == 0)
        rename_word(request, name);
}

static void take_code(struct request *request, const struct record *record)
{
    struct strbuf body = record_text(record);
    const char *description = words_at(&body, 3); /* it follows the three words of the code */
    struct named_code code;
    if (description && record->number < NAMED_CODE_MAX && named_code_at(&body, 0, &code) &&
        code.use != CODE_NAMED &&
        set_description(request,
                        rd_init(description, body.length - (size_t)(description - body.text)))) {
        request->provision += 1 + record->number;
        place_code(request, code);
    }
    strbuf_fini(&body);
}

void job_program_init(struct job_program *program, struct workplace *place, const int *gateway)
{
    *program = (struct job_program){.place = place, .gateway = gateway};
    place->loading.gateway = gateway;
    ARRAY_EACH(provision, program->provisions, ARRAY_LEN(program->provisions))
        provision->used_fd = -1;
}

/* Python finds its venv by the first word. A name without a slash is found through PATH. */
void job_program_borrow(struct job_program *program)
{
    char hers[PATH_BYTES];
    struct workplace *place = program->place;
    const struct borrowed *software = &place->software;
    const char *name = strbuf_text(&place->setup.program);
    struct strbuf path = {0};
    workplace_borrow(place, *program->gateway);
    path_reached(software_word(&software->offer, SOFTWARE_PROJECT),
                 str_has_prefix(name, "./") ? name + strlen("./") : name, hers);
    if (strchr(name, '/') && shipping_move(&software->offer, software->shipped, hers, &path)) {
        text_append(&program->words, &place->setup.template.words);
        program->provisions->length = place->setup.program.length;
        place->has_program = true;
        str_copy(place->program, PATH_BYTES, path.text);
        text_append(&program->provisions->path, &path);
        set_words(program, &place->setup.template);
    }
    strbuf_fini(&path);
}

void job_program_take(struct job_program *program, const struct record *record)
{
    struct request request = {
        .program = program, .place = program->place, .provision = program->provisions};
    if (!request.place->environment || request.place->problem.length > 0)
        return;
    if (program->words.length == 0)
        text_append(&program->words, &request.place->setup.template.words);
    if (record->type == RECORD_PROGRAM)
        take_first(&request, record);
    else
        take_code(&request, record);
}

/* ---- a change during the run ---- */

static bool has_changed(const struct job_program *program)
{
    const struct program_found found = {.files = program->files.text, .stamp = program->stamp};
    return program->files.length > 0 && program_files_have_changed(&found);
}

static void warn_of_change(struct job_program *program)
{
    char text[2 * PATH_BYTES];
    str_format(text, sizeof(text), "%s has changed; the remaining jobs keep the run's build",
               program->place->setup.program.text);
    warn_once(program, text);
}

bool job_program_check(struct job_program *program)
{
    if (!has_changed(program))
        return false;
    struct request request = {
        .program = program, .place = program->place, .provision = program->provisions};
    set_description(&request, text_reader(&program->description));
    if (provide_first(&request, true))
        warn_of_change(program);
    return true;
}

void job_program_review(struct job_program *program)
{
    struct strbuf notes = {0};
    job_loading_read_notes(program->place, &notes);
    WORDS_EACH(note, &notes)
        warn_once(program, note);
    strbuf_fini(&notes);
    if (has_changed(program))
        warn_of_change(program);
}
