/* SPDX-License-Identifier: BSD-3-Clause */
/* The controller brings a new worker into service in this order:
 *
 *   1. plan_send_probe() sends the names of the run's folder. The worker answers with its hello,
 *      which tells whether it is on this computer, and whether it has that very folder.
 *   2. plan_send() sends the setup, the files for all jobs, the programs, and RECORD_CHECK.
 *      A host that gets an inventory first answers that: run/controller/host_folders.h.
 *   3. After the worker's RECORD_READY, plan_send_job() sends each job behind its files.
 *
 * Records are queued behind the files that precede them (run/files/sender.h). Otherwise a job could
 * start before its input is whole. */
#include "run/plan/plan.h"

#include "base/each.h"
#include "base/mounted.h"
#include "base/names.h"
#include "base/program.h"
#include "os/clock.h"
#include "os/inventory.h"
#include "os/spawn.h"
#include "run/options/secrets.h"
#include "run/plan/apart.h"
#include "run/plan/run_software.h"
#include "run/protocol/launch_job.h"
#include "run/util/folder.h"
#include "run/util/termseq.h"
#include "run/util/tree.h"
#include "settings/settings.h"
#include "system/rand.h"
#include "wire/caller.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const char shell_characters[] = " \t\n|;&<>";

/* NULL unless --workdir names a folder. */
static const char *named_workdir(const struct options *options)
{
    const char *workdir = options->workdir;
    return workdir && !str_equal(workdir, ".") && !str_equal(workdir, "...") ? workdir : NULL;
}

/* True if --copy concerns the first word. */
static bool copies_first(const struct plan *plan)
{
    return plan->options->copies_program && *plan->program_path &&
           (!plan->options->template.is_shell || strchr(strbuf_text(&plan->program), '/'));
}

static void find_named_code(struct plan *plan)
{
    const struct named_code_search search = {&plan->options->template, plan->folders.text,
                                             plan->program_path, &plan->runs,
                                             named_workdir(plan->options) != NULL};
    if (*plan->program_path)
        words_add(&plan->runs, plan->program_path);
    if (!named_code_find(&search, &plan->named_code))
        text_addf(&plan->warnings,
                  "only the first %d scripts and programs of the command are "
                  "compared with those of the hosts; send the others with --basefile%c",
                  NAMED_CODE_MAX, 0);
}

/* The first word of a script counts as a program only if it is one here. */
static void find_program(struct plan *plan, struct strbuf *error)
{
    const struct template *template = &plan->options->template;
    const char *word = strbuf_text(&template->words), *search = getenv("PATH");
    const size_t plain_length = strcspn(word, shell_characters);
    text_add(&plan->program, word, template->is_shell ? plain_length : strlen(word));
    const struct template_use use = template_use_of(template, plan->program.text);
    const bool is_here = !use.any && spawn_find(plan->program.text, search ? search : "",
                                                plan->program_path, PATH_BYTES) == 0;
    const bool is_missing = !is_here && !template->is_shell && !use.any;
    if (is_missing && plan->options->slurm_nodes)
        text_fail(error,
                  "there is no executable file \"%.200s\" here, so Slurm is not asked for "
                  "nodes; check its path, or add --shell if only the nodes have it",
                  word);
    if (!is_here)
        *plan->program_path = '\0';
    find_named_code(plan);
    if (copies_first(plan))
        sender_check(plan->program_path, error);
    else if (is_missing && plan->options->copies_program && plan->named_code.length == 0)
        text_fail(error,
                  "--copy finds no executable file \"%s\" here; begin the command with "
                  "its path, as in ./program, or send files with --basefile",
                  plan->program.text);
    if (use.any || (template->is_shell && !is_here))
        text_cut(&plan->program, 0);
}

/* ---- checks before the first job ---- */

static const char *source_of(const struct plan *plan, const char *path, char source[PATH_BYTES])
{
    return path_format(source, "%s%s", *path == '/' && plan->root ? plan->root : "", path);
}

/* Sets |error| if the file or folder cannot be sent. Returns its size in bytes. */
static uint64_t check_input(const struct plan *plan, const char *path, struct strbuf *error)
{
    char source[PATH_BYTES];
    if (*path != '/' && !path_stays_below_root(plan->folders.text, path))
        text_fail(error, "cannot send %s: its \"..\" lead above the root; leave some out", path);
    return sender_check(source_of(plan, path, source), error);
}

static void find_basefiles(struct plan *plan, struct strbuf *error)
{
    WORDS_EACH(name, &plan->options->basefiles)
        if (access(name, F_OK) == 0 || tree_match(name, &plan->basefiles) == 0)
            words_add(&plan->basefiles, name);
    WORDS_EACH(path, &plan->basefiles) {
        struct stat status;
        plan->basefile_bytes += check_input(plan, path, error);
        if (*path != '/' && stat(path, &status) == 0 && S_ISDIR(status.st_mode))
            set_add(&plan->base_folders, inode_key(&status));
    }
}

static bool has_inputs(const struct plan *plan)
{
    const struct options *options = plan->options;
    return options->basefiles.length > 0 || options->transfers.length > 0 ||
           (copies_first(plan) && options->template.is_shell);
}

static const char *copying_option(const struct options *options)
{
    if (options->read_only.length > 0)
        return "--read-only";
    return options->has_same_path ? "--same-path" : "--copy-folder";
}

static void check_options(const struct plan *plan, struct strbuf *error)
{
    const struct options *options = plan->options;
    if (!termseq_parse(options->term_seq, &(struct termseq){0}))
        text_fail(error,
                  "--term-seq takes signals and the milliseconds after each, such as "
                  "TERM,5000,KILL, not \"%s\"",
                  options->term_seq);
    if ((options->needs.cpus && settings_text(SETTING_PVM_CPUS)) ||
        (options->needs.gpu_parts && settings_text(SETTING_PVM_GPUS)))
        text_fail(error, "this is a job with processors or GPUs of its own, and would wait for "
                         "itself; leave out --cpus and --gpus here or in the outer run");
    if (plan->view && options->detaches)
        text_fail(error, "a detached run would outlive the copy of --same-path in which this "
                         "command runs; leave out --detach here");
    if (options->copies_folder && options->workdir)
        text_fail(error,
                  "with %s, jobs run in this directory or its copy; leave out --workdir, and write "
                  "`cd DIR && ...` in the command",
                  copying_option(options));
    if (has_inputs(plan) && template_use_of(&options->template, named_workdir(options)).slot)
        text_fail(error, "files are sent before a job has its slot; write {#} for {%%} in "
                         "--workdir");
}

/* Sets TMPDIR, so that the jobs on this computer use --tmpdir too, as in GNU parallel. */
static void take_tmpdir(const char *folder, struct strbuf *error)
{
    char path[PATH_BYTES];
    if (!realpath(folder, path) || access(path, W_OK | X_OK) < 0)
        text_fail(error, "--tmpdir %s: %s; name a directory that you can write", folder,
                  strerror(errno));
    else
        need_memory(setenv("TMPDIR", path, 1) == 0);
}

int plan_init(struct plan *plan, const struct options *options, struct strbuf *error)
{
    *plan = (struct plan){
        .options = options, .computer = computer_identity(), .folder = folder_identity()};
    folder_mark(".", plan->folder_mark);
    folder_mark(plan_home(plan), plan->home_mark);
    plan->view = getenv(MOUNTED_VARIABLE);
    plan->run = rand_u64();
    plan->is_nested = settings_text(SETTING_PVM_WORKER) != NULL;
    plan->umask = umask(0);
    umask(plan->umask);
    allowance_read("", &plan->allowance);
    if (options->detaches)
        *plan->allowance.cgroup = '\0'; /* it may end with the caller */
    if (folder_list(&plan->folders) < 0)
        return text_fail(error, "no working directory: %s; cd to a directory", strerror(errno));
    if (options->tmpdir)
        take_tmpdir(options->tmpdir, error);
    if (options->host_list.warning.length > 0)
        words_add(&plan->warnings, options->host_list.warning.text);
    variables_init(&plan->variables, options, &plan->warnings, error);
    secrets_prepare(options, plan_wants_copy(plan), error);
    plan->began_us = clock_wall_us();
    find_basefiles(plan, error);
    read_only_find(&plan->read_only, &options->read_only,
                   options->after.length + options->after_any.length > 0, error);
    apart_find(plan->options, plan->folders.text, &plan->basefiles, &plan->apart);
    find_program(plan, error);
    check_options(plan, error);
    run_software_check(options, &plan->runs, error);
    return text_status(error);
}

void plan_fini(struct plan *plan)
{
    strbuf_fini(&plan->folders);
    strbuf_fini(&plan->program);
    strbuf_fini(&plan->named_code);
    strbuf_fini(&plan->runs);
    strbuf_fini(&plan->basefiles);
    map_fini(&plan->base_folders);
    read_only_fini(&plan->read_only);
    map_fini(&plan->apart);
    strbuf_fini(&plan->warnings);
    variables_fini(&plan->variables);
}

/* ---- the program ---- */

/* The value that |name| had for the command, which a detached run has stored; or NULL. */
static const char *variable_of(const struct plan *plan, const char *name)
{
    const struct strbuf *lists[] = {&plan->variables.named, &plan->variables.here};
    ARRAY_EACH(list, lists, ARRAY_LEN(lists))
        WORDS_EACH(variable, *list)
            if (str_has_prefix(variable, name) && variable[strlen(name)] == '=')
                return variable + strlen(name) + 1;
    return getenv(name);
}

const char *plan_home(const struct plan *plan)
{
    const char *home = variable_of(plan, "HOME");
    return home ? home : "";
}

static const char *copy_setting(const struct plan *plan)
{
    const char *given = variable_of(plan, "PVM_COPY");
    return plan->options->copies_program && settings_take(SETTING_PVM_COPY, given).number ? "always"
                                                                                          : given;
}

bool plan_may_send(const struct plan *plan)
{
    return settings_take(SETTING_PVM_COPY, variable_of(plan, "PVM_COPY")).number != 0;
}

bool plan_wants_copy(const struct plan *plan)
{
    return plan->options->copies_folder || (!plan->options->workdir && plan_may_send(plan));
}

struct inventory_size plan_limit(const struct plan *plan)
{
    return plan->options->copies_folder ? INVENTORY_SMALL : INVENTORY_LIMIT;
}

/* Below a named --workdir a relative path means another file than here. */
static bool is_program_ours(const struct plan *plan)
{
    char source[PATH_BYTES];
    if (copies_first(plan))
        return true;
    if (plan->program.length == 0 || !*plan->program_path ||
        (named_workdir(plan->options) && program_is_relative_path(plan->program.text)))
        return false;
    return plan->root ? access(source_of(plan, plan->program_path, source), X_OK) == 0
                      : program_files_belong_to_user(plan->program_path, getenv("HOME"));
}

/* Returns the path of one of the PLAN_PROGRAMS, or NULL if it is each host's own. */
static const char *program_at(const struct plan *plan, size_t index)
{
    struct named_code code;
    if (index == 0)
        return is_program_ours(plan) ? plan->program_path : NULL;
    return named_code_at(&plan->named_code, index - 1, &code) && code.use != CODE_NAMED ? code.path
                                                                                        : NULL;
}

bool plan_list_libraries(const struct plan *plan, size_t index, struct program *program,
                         struct arena *arena)
{
    const struct program_search search = {.library_path = variable_of(plan, "LD_LIBRARY_PATH"),
                                          .preload = variable_of(plan, "LD_PRELOAD"),
                                          .folder = plan->folders.text,
                                          .home = getenv("HOME")};
    const char *path = program_at(plan, index);
    if (path && launch_list_files(&plan->options->description, program, arena, path, search) != 0) {
        program->count = 1;
        program->files->source = path;
    }
    return path != NULL;
}

void plan_list_program(const struct plan *plan, struct strbuf *files)
{
    struct program program;
    struct arena arena = {0};
    for (size_t index = 0; index < PLAN_PROGRAMS; index++) {
        if (!plan_list_libraries(plan, index, &program, &arena))
            continue;
        ARRAY_EACH(file, program.files, program.count)
            if (!words_have(files, file->source))
                words_add(files, file->source);
    }
    arena_fini(&arena);
}

bool plan_describe(const struct plan *plan, size_t index, struct strbuf *words)
{
    const char *path = program_at(plan, index);
    if (!path)
        return false;
    const char *libraries = variable_of(plan, "LD_LIBRARY_PATH"), *dot = strstr(path, "/./");
    const char *copy = copy_setting(plan), *preload = variable_of(plan, "LD_PRELOAD");
    caller_format(words, &(struct wire_caller){.directory = plan->folders.text,
                                               .view = plan->view,
                                               .root = plan->root,
                                               .has_ranks = plan->options->description.has_ranks});
    text_add(words, "", 1);
    text_addf(words, "%.*s%s%c", dot ? (int)(dot - path) : 0, path, dot ? dot + 2 : path, 0);
    text_addf(words, "LD_LIBRARY_PATH=%s%c", libraries ? libraries : "", 0);
    if (preload)
        text_addf(words, "LD_PRELOAD=%s%c", preload, 0);
    if (copy)
        text_addf(words, "PVM_COPY=%s%c", copy, 0);
    return true;
}

/* True if the daemons would copy program |index| of the PLAN_PROGRAMS to a host that lacks it. */
static bool is_brought(const struct site *site, size_t index)
{
    const struct strbuf *description = &site->descriptions[index];
    struct program program;
    return program_read(&program, description->text, description->length) &&
           program_decide(&program, PROGRAM_ABSENT, program.kind, true) == PROGRAM_RUN_COPY;
}

static bool is_any_brought(const struct site *site)
{
    for (size_t i = 0; i < PLAN_PROGRAMS; i++)
        if (is_brought(site, i))
            return true;
    return false;
}

/* ---- files ---- */

static bool is_here(const struct plan *plan, const struct site *site)
{
    return site->hello.computer == plan->computer;
}

/* True if the jobs there run in the very folder of the controller. */
static bool shares_folder(const struct plan *plan, const struct site *site)
{
    const char *workdir = plan->options->workdir;
    return site->hello.folder == plan->folder && (!workdir || str_equal(workdir, "."));
}

/* The marks of the user's own computer change when that boots again. */
static bool is_users_host(const struct site *site)
{
    return site->is_own && !site->hello.node;
}

bool plan_is_at_home(const struct plan *plan, const struct site *site)
{
    return is_users_host(site) || is_here(plan, site);
}

static bool marks_match(const char *ours, const char *theirs)
{
    return *ours && *theirs && !folder_marks_differ(ours, theirs);
}

static bool is_folder_certain(const struct plan *plan, const struct site *site)
{
    return site->hello.folder == plan->folder || (is_users_host(site) && !plan->view);
}

bool plan_sees_folder(const struct plan *plan, const struct site *site)
{
    return site->hello.folder && (is_folder_certain(plan, site) ||
                                  marks_match(plan->folder_mark, site->hello.folder_mark));
}

bool plan_shares_home(const struct plan *plan, const struct site *site)
{
    return is_users_host(site) || marks_match(plan->home_mark, site->hello.home_mark);
}

static bool needs_proof(const char *ours, const char *theirs)
{
    return marks_match(ours, theirs) &&
           (folder_mark_needs_proof(ours) || folder_mark_needs_proof(theirs));
}

unsigned plan_doubts(const struct plan *plan, const struct site *site)
{
    unsigned doubts = 0;
    if (!is_folder_certain(plan, site) && needs_proof(plan->folder_mark, site->hello.folder_mark))
        doubts |= DOUBTS_FOLDER;
    if (!plan_is_at_home(plan, site) && needs_proof(plan->home_mark, site->hello.home_mark))
        doubts |= DOUBTS_HOME;
    return doubts;
}

bool plan_concerns_folder(const struct plan *plan, const struct site *site)
{
    const struct options *options = plan->options;
    if (options->copies_folder)
        return !plan_sees_folder(plan, site);
    if (options->is_nonall || options->workdir ||
        options->basefiles.length + options->transfers.length > 0 || plan_sees_folder(plan, site))
        return false;
    return options->returns.length == 0 || site->hello.folder;
}

bool plan_uses_scratch(const struct plan *plan, const struct site *site)
{
    const struct options *options = plan->options;
    if (options->workdir)
        return str_equal(options->workdir, "...");
    if (options->copies_folder)
        return site->has_copy;
    if (site->has_copy || (!site->hello.folder && !options->is_nonall))
        return true;
    if (options->basefiles.length + options->transfers.length > 0)
        return !shares_folder(plan, site);
    return has_inputs(plan) && !plan_sees_folder(plan, site);
}

bool plan_is_log(const struct plan *plan, const char *name)
{
    const char *log = plan->options->log ? program_last_name(plan->options->log) : NULL;
    const char *last = program_last_name(name);
    return log && str_has_prefix(last, log) &&
           is_one_of(last + strlen(log), NAMES("", ".pending", ".removed", ".appends"));
}

/* Where the inputs of a job go, or those of all jobs. */
struct delivery {
    const struct plan *plan;
    struct site *site;
    const struct binding *job; /* NULL for all */
    struct strbuf *error;
};

static bool is_there(const struct delivery *to, const char *path)
{
    if (*path == '/')
        return is_here(to->plan, to->site);
    return to->plan->options->copies_folder ? !to->site->has_copy
                                            : shares_folder(to->plan, to->site);
}

static bool must_travel(const struct delivery *to, const char *path)
{
    return !is_there(to, path) || path_after_dot(path);
}

static void send_as(const struct delivery *to, const char *path, const char *name,
                    enum file_role role)
{
    const struct options *options = to->plan->options;
    struct strbuf place = {0};
    char source[PATH_BYTES];
    if (*name != '/' && named_workdir(options)) {
        template_expand(&options->template, options->workdir, to->job, &place);
        if (place.length > 0)
            text_add(&place, "/", 1);
    }
    text_addf(&place, "%s", name);
    sender_add_tree(&to->site->sender, source_of(to->plan, path, source),
                    to->job ? to->job->number : 0, place.text, role, to->error);
    strbuf_fini(&place);
}

/* A command may name a path with /./ whole, as it works here, or by the rest, as for rsync. */
static void send_input(const struct delivery *to, const char *path)
{
    const char *rest = path_after_dot(path);
    if (rest)
        send_as(to, path, rest, FILE_INPUT);
    if (!is_there(to, path))
        send_as(to, path, path, rest ? FILE_SPARE : FILE_INPUT);
}

/* A script expects the program under its own name, and a program may look for files beside it. */
static bool is_program_an_input(const struct plan *plan, const struct site *site)
{
    if (plan_uses_scratch(plan, site) && program_is_relative_path(strbuf_text(&plan->program)))
        return !is_brought(site, 0); /* then the worker puts it there */
    return plan->options->template.is_shell && !(site->has_copy && is_brought(site, 0));
}

static void send_common_inputs(const struct delivery *to)
{
    const struct plan *plan = to->plan;
    if (copies_first(plan) && is_program_an_input(plan, to->site))
        send_input(to, strbuf_text(&plan->program));
    WORDS_EACH(path, &plan->basefiles)
        send_input(to, path);
}

/* True if each job has another --workdir, and so needs the common inputs again. */
static bool has_many_workdirs(const struct options *options)
{
    return template_use_of(&options->template, named_workdir(options)).any;
}

/* ---- workers and jobs ---- */

static void add_named_variables(const struct plan *plan, const struct site *site,
                                struct strbuf *list)
{
    const char *host = is_users_host(site) ? ":" : site->name;
    const bool is_named = site->entry && site->entry->kind == LISTED_NAMED && !site->hello.node;
    text_addf(list, "PARALLEL_PID=%ld%c", (long)getpid(), 0);
    text_addf(list, "PARALLEL_SSHLOGIN=%s%c", is_named ? site->entry->login.text : host, 0);
    text_addf(list, "PARALLEL_SSHHOST=%s%c", host, 0);
    text_append(list, &plan->variables.named);
    if (plan->options->launch)
        launch_add_variable(plan->options->locator, plan->options->launch, list);
    if (copy_setting(plan)) /* for the tasks that a job spawns */
        text_addf(list, "PVM_COPY=%s%c", copy_setting(plan), 0);
    if (plan->options->copies) {
        text_addf(list, "PVM_INDEX=%u%c", site->index, 0);
        text_addf(list, "PVM_COUNT=%u%c", plan->options->copies, 0);
    }
}

void plan_send_probe(const struct plan *plan, struct site *site)
{
    struct strbuf text = {0};
    allowance_format(&plan->allowance, &text);
    record_put(&site->sender.batch, RECORD_ALLOWANCE, 0, text.text, text.length);
    record_put(&site->sender.batch, RECORD_PROBE, 0, plan->folders.text, plan->folders.length);
    strbuf_fini(&text);
}

static void measure_trees(const struct plan *plan, const struct site *site, struct setup *setup)
{
    setup->basefile_bytes = plan->basefile_bytes;
    if (!site->has_copy)
        return;
    INVENTORY_EACH(entry, site->inventory) {
        setup->tree_entries++;
        if (read_only_has(&plan->read_only, &entry))
            setup->read_only_bytes += entry.size_bytes;
        else
            setup->tree_bytes += entry.size_bytes;
    }
}

static void send_host_thresholds(struct site *site)
{
    struct strbuf words = {0};
    words_add(&words, site->entry ? site->entry->load : "");
    words_add(&words, site->entry ? site->entry->memfree : "");
    record_put(sender_tail(&site->sender), RECORD_HOST_THRESHOLDS, 0, words.text, words.length);
    strbuf_fini(&words);
}

/* A mount on the home would hide the host's software. */
static bool may_mount_folder(const struct plan *plan, const struct site *site)
{
    const struct options *options = plan->options;
    const bool is_in_place = plan_sees_folder(plan, site) && !plan_uses_scratch(plan, site);
    return (site->has_copy || is_in_place) && !options->has_same_path && !options->workdir &&
           !options->launch && !options->is_nonall && !folder_holds_home(&plan->folders);
}

static void send_setup(const struct plan *plan, struct site *site)
{
    const struct options *options = plan->options;
    const bool is_same_computer = is_here(plan, site) && !site->hello.node;
    struct setup setup = {
        .template = options->template,
        .program = plan->program,
        .variables = is_same_computer ? plan->variables.here : plan->variables.elsewhere,
        .returns = options->returns,
        .software = run_software_offer(options, &plan->runs, is_same_computer),
        .timeout_us = options->timeout.us,
        .memory_bytes = options->memory_bytes,
        .linger_us = options->linger_us,
        .needed_us = options->needed_us,
        .slots = site->slots,
        .umask = plan->umask,
        .needs = options->needs,
        .thresholds = options->thresholds,
        .tries = options->tries,
        .run = plan->run,
        .processors = site->entry ? site->entry->processors : 0,
        .is_same_computer = is_same_computer,
        .has_blocks = options_have_blocks(options),
        .has_private_tmp = options->has_private_tmp,
        .has_environment = !options->no_env,
        .shares_folder = shares_folder(plan, site),
        .sees_folder = plan_sees_folder(plan, site),
        .shares_home = plan_shares_home(plan, site),
        .has_workdir = options->workdir != NULL,
        .makes_folder = options->workdir && str_equal(options->workdir, "."),
        .uses_scratch = plan_uses_scratch(plan, site),
        .returns_in_place = options->locator != NULL,
        .has_same_path = options->has_same_path,
        .may_mount_folder = may_mount_folder(plan, site),
        .has_tmpdir = options->tmpdir && site->hello.computer == plan->computer,
        .keeps_results = !options->locator,
        .offers_folder = options->copies_folder,
        .is_launch = options->launch != NULL,
        .has_retries = options->tries > 1,
        .returns_new_files = !options->workdir &&
                             (options->copies_folder || !options->returns.length)};
    measure_trees(plan, site, &setup);
    add_named_variables(plan, site, &setup.named_variables);
    text_addf(&setup.workdir, "%s", named_workdir(options) ? options->workdir : "");
    text_addf(&setup.term_seq, "%s", options->term_seq ? options->term_seq : "");
    setup_put(sender_tail(&site->sender), RECORD_SETUP, 0, &setup);
    if (!options_pin_jobs(options) && !options->launch)
        send_host_thresholds(site);
    record_put(sender_tail(&site->sender), RECORD_READ_ONLY, 0, plan->read_only.names.text,
               plan->read_only.names.length);
    strbuf_fini(&setup.named_variables);
    strbuf_fini(&setup.workdir);
    strbuf_fini(&setup.term_seq);
}

static void send_named_code(const struct plan *plan, struct site *site)
{
    struct named_code code;
    for (size_t i = 0; named_code_at(&plan->named_code, i, &code); i++) {
        struct strbuf body = {0};
        named_code_put(&body, &code);
        text_append(&body, &site->descriptions[1 + i]);
        record_put(sender_tail(&site->sender), RECORD_NAMED_CODE, i, body.text, body.length);
        strbuf_fini(&body);
    }
}

void plan_send_inventory(struct site *site)
{
    if (site->inventory)
        mirror_upload_begin(&site->upload, site->inventory, sender_tail(&site->sender));
}

/* The folder of a detached run may since have got files that its own jobs have added. */
static void send_staged_read_only(const struct plan *plan, struct site *site)
{
    char path[PATH_BYTES];
    struct strbuf names = {0};
    if (plan->root && plan->options->read_only.length > 0)
        read_file(path_format(path, "%s" PLAN_STAGED_READ_ONLY, plan->root), &names);
    if (names.length > 0)
        record_put(sender_tail(&site->sender), RECORD_READ_ONLY, 0, names.text, names.length);
    strbuf_fini(&names);
}

int plan_send_files(const struct plan *plan, struct site *site, struct strbuf *problem)
{
    char source[PATH_BYTES];
    const bool sends_itself = copies_first(plan) && !is_brought(site, 0);
    send_staged_read_only(plan, site);
    plan_send_inventory(site);
    if (sends_itself && !shares_folder(plan, site) && !is_program_an_input(plan, site))
        sender_add_tree(&site->sender, source_of(plan, plan->program_path, source), 0,
                        program_last_name(strbuf_text(&plan->program)), FILE_PROGRAM, problem);
    if (!has_many_workdirs(plan->options))
        send_common_inputs(&(struct delivery){plan, site, NULL, problem});
    /* `--copy python3 s.py` is meant for the script, so the host's own python3 will do. */
    const char *path = plan->program_path;
    const bool takes_any_build = plan->named_code.length > 0 &&
                                 (program_is_in_system(path) || program_interpreter_folder(path)) &&
                                 !program_files_belong_to_user(path, getenv("HOME"));
    if (!sends_itself)
        record_put(sender_tail(&site->sender), RECORD_PROGRAM, takes_any_build,
                   site->descriptions->text, site->descriptions->length);
    send_named_code(plan, site);
    return text_status(problem);
}

int plan_send(const struct plan *plan, struct site *site, struct strbuf *problem)
{
    const struct options *options = plan->options;
    const bool lacks_copy = plan_concerns_folder(plan, site) && !site->has_copy;
    if (site->is_refused)
        return text_fail(problem, "%s", strbuf_text(&site->remark));
    if (lacks_copy && !site->hello.folder && !options->copies_program && !is_any_brought(site))
        return text_fail(problem, "there is no directory %s, and %s", plan->folders.text,
                         strbuf_text(&site->remark));
    send_setup(plan, site);
    site->has_setup = true;
    plan_send_files(plan, site, problem);
    if (!site->inventory)
        record_put(sender_tail(&site->sender), RECORD_CHECK, 0, NULL, 0);
    return text_status(problem);
}

/* Appends to the word list a name for each value, unless a file has them all in its name. */
static void add_names(const struct plan *plan, const char *pattern, const struct binding *job,
                      struct strbuf *files)
{
    const struct template *template = &plan->options->template;
    char source[PATH_BYTES];
    const size_t start = files->length;
    template_expand_for(template, pattern, job, NULL, files);
    text_add(files, "", 1);
    if (!template_names_many(template, pattern, job) ||
        access(source_of(plan, files->text + start, source), F_OK) == 0)
        return;
    text_cut(files, start);
    WORDS_EACH(value, &job->values) {
        template_expand_for(template, pattern, job, value, files);
        text_add(files, "", 1);
    }
}

void plan_list_files(const struct plan *plan, const struct binding *job, struct strbuf *files)
{
    WORDS_EACH(pattern, &plan->options->transfers)
        add_names(plan, pattern, job, files);
}

int64_t plan_send_job(const struct plan *plan, struct site *site, const struct binding *job,
                      struct strbuf *problem)
{
    const struct delivery to = {plan, site, job, problem};
    struct strbuf files = {0};
    uint64_t total_bytes = 0;
    plan_list_files(plan, job, &files);
    WORDS_EACH(file, &files)
        total_bytes += must_travel(&to, file) ? check_input(plan, file, problem) : 0;
    if (problem->length == 0 && has_many_workdirs(plan->options))
        send_common_inputs(&to);
    WORDS_EACH(file, &files)
        if (problem->length == 0)
            send_input(&to, file);
    if (problem->length == 0 && job->attempt > 1)
        record_put(sender_tail(&site->sender), RECORD_ATTEMPT, job->attempt, NULL, 0);
    if (problem->length == 0)
        record_put(sender_tail(&site->sender), RECORD_JOB, job->number, job->values.text,
                   job->values.length);
    strbuf_fini(&files);
    return problem->length > 0 ? -1 : (int64_t)total_bytes;
}
