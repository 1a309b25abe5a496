/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the command line of `pvm PROGRAM`, checks the program and spawns its tasks. */
#include "console/launch/launch.h"

#include "base/checkpoint.h"
#include "base/commit_digest.h"
#include "base/each.h"
#include "base/mem.h"
#include "base/names.h"
#include "base/owner.h"
#include "base/program.h"
#include "console/launch/allocations.h"
#include "console/launch/catch.h"
#include "console/commands/cmds.h"
#include "console/launch/detach.h"
#include "console/launch/folder_copies.h"
#include "console/launch/follow.h"
#include "console/launch/inherit.h"
#include "console/common/inquire.h"
#include "console/common/usage.h"
#include "console/launch/linked.h"
#include "console/launch/mpirun.h"
#include "console/launch/options.h"
#include "console/launch/shared_files.h"
#include "libpvm/private.h"
#include "run/util/text.h"
#include "settings/settings.h"
#include "system/allowance.h"
#include "system/file.h"
#include "system/machine.h"
#include "tracer/outfile.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#pragma weak pvmi_keep_arrived /* the original's library lacks these */
#pragma weak pvmi_spawn_with

/* ---- the command line ---- */

bool launch_parse(struct launch *launch, char **words)
{
    struct launch read = {.part_count = 1};
    struct launch_part part = {0};
    bool is_certain = false;
    words = launch_take_options(&read, words, &is_certain);
    if (!read.detaches)
        strbuf_fini(&read.job_options);
    if (!is_certain && !read.count && (**words == '-' || !getenv("SLURM_JOB_ID")))
        return false;
    /* A file here that is no program is a hostfile, whatever PATH holds. */
    const bool is_found = *words && paths_find(*words, part.program);
    const bool is_command = is_found && command_find(*words) &&
                            !(read.count && command_is_mpirun(*words));
    if (!is_certain &&
        (!is_found || is_command || (access(*words, F_OK) == 0 && !file_is_program(*words))))
        return false;
    part.argv = read.job_arguments = *words ? words + 1 : words;
    read.parts = allocate(1, sizeof(part));
    *read.parts = part;
    *launch = read;
    return true;
}

/* ---- checks ---- */

static bool is_mpi_program(const char *path)
{
    struct stat status;
    const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return false;
    const size_t size_bytes = fstat(fd, &status) == 0 ? (size_t)status.st_size : 0;
    void *bytes = mmap(NULL, size_bytes, PROT_READ, MAP_PRIVATE, fd, 0);
    close(fd);
    if (bytes == MAP_FAILED)
        return false;
    const bool is_mpi = linked_to_mpi_alone(bytes, size_bytes);
    munmap(bytes, size_bytes);
    return is_mpi;
}

/* Opens /dev/null in place of each closed standard stream, or a socket would take its number.
 * Reading then finds the end of the file, and writing still fails. */
static void fill_closed_streams(void)
{
    for (int fd = 0; fd <= STDERR_FILENO; fd++) {
        if (fcntl(fd, F_GETFD) < 0)
            (void)open("/dev/null", O_RDONLY);
    }
}

/* Makes the file of --input the standard input. Returns false with errno. */
static bool open_input(const struct launch *launch)
{
    if (!launch->input_path)
        return true;
    const int fd = open(launch->input_path, O_RDONLY | O_CLOEXEC);
    return fd >= 0 && (launch->detaches || dup2(fd, STDIN_FILENO) >= 0) && close(fd) == 0;
}

/* mpirun reads a colon as the start of a further program. */
static void warn_of_colon(const struct launch_part *part)
{
    for (char **word = part->argv; *word && word[1]; word++) {
        if (str_equal(*word, ":") &&
            (launch_count_in(word + 1) || (strchr(word[1], '/') && file_is_program(word[1])))) {
            out_explain("only %s is started, with \":\" and the rest as its arguments; let it "
                        "spawn the other program, or choose by PVM_INDEX in a script",
                        part->program);
            return;
        }
    }
}

static void explain_unfit(const char *path)
{
    out_explain("%s is not an executable file; compile it, or allow it with `chmod +x`%s", path,
                file_is_program(path) ? "" : "; if it is a hostfile, " LAUNCH_HOSTFILE_REMEDY);
}

void launch_explain_option(const char *word)
{
    if (usage_suggest(word))
        return;
    if (strstr(word, "host") || is_one_of(word, NAMES("-H", "-S")))
        out_explain("%s cannot take effect in this form; write `-H FILE` or `-S NAME,NAME` before "
                    "the program",
                    word);
    else
        out_explain("%s cannot take effect here; `-np N` starts N tasks, the options of `run` go "
                    "after its name, and options for the daemon go first: see `pvm help options`",
                    word);
}

bool launch_explain_inputs(char **words)
{
    while (*words && !is_one_of(*words, NAMES(":::", "::::", ":::+", "::::+")))
        words++;
    if (*words)
        out_explain("only `pvm run` reads inputs after :::; write `pvm run [-H HOSTFILE] PROGRAM "
                    "::: INPUTS`, with all options after `run`");
    return *words != NULL;
}

static void explain_late_command(const char *name)
{
    out_explain("the options of a command go after its name; begin with `pvm %s`", name);
}

static bool check_program(const struct launch *launch, const char *program)
{
    const bool has_path = strchr(program, '/');
    if (!*program)
        out_explain("the program is missing; name it after the options");
    else if (*program == '-')
        launch_explain_option(program);
    else if (!launch->count && !launch->has_ranks && command_find(program))
        explain_late_command(program);
    else if (has_path && *program != '/' && access(program, F_OK) != 0)
        out_explain("there is no such program: %s; check the path", program);
    else if (has_path && access(program, F_OK) == 0 && !file_is_executable(program))
        explain_unfit(program);
    else if (has_path && !launch->has_ranks && is_mpi_program(program))
        out_explain("%s is an MPI program, and each copy would run alone; start it with `pvm "
                    "mpirun`",
                    program);
    else
        return true;
    return false;
}

static bool check_programs(const struct launch *launch)
{
    ARRAY_EACH(part, launch->parts, launch->part_count) {
        if (!check_program(launch, part->program))
            return false;
    }
    return true;
}

bool launch_prepare(struct launch *launch)
{
    const bool has_count = launch->count || launch->has_ranks || getenv("SLURM_JOB_ID");
    fill_closed_streams();
    /* With a count the words are the program's, and the explanation is a warning. */
    if (!request_check(&launch->checkpoint, launch->policy.may_rerun) ||
        (launch_explain_inputs(launch->parts->argv) && !has_count) || !check_programs(launch))
        return false;
    if (!pvmi_spawn_with)
        out_explain("this command needs the library of this PVM; see `ldd` and LD_LIBRARY_PATH");
    else if (!open_input(launch))
        out_explain("--input \"%s\": %s; check the path", launch->input_path, strerror(errno));
    else if (launch->name && !launch->detaches)
        out_explain("only a detached program has a name; add --detach, or leave out --name");
    else if ((launch->check_commits || launch->check_ignored.length > 0) && !launch->checks_restart)
        out_explain("--check-%s belongs to a test; add --check-restart",
                    launch->check_commits ? "commits" : "ignore");
    else if ((job_hosts_are_named(&launch->hosts) || launch->checkpoint.folder) && !has_count)
        out_explain("the number of tasks is unknown; write `-np N` before %s",
                    launch->parts->program);
    else
        return job_hosts_open(&launch->hosts) && (!launch->mpirun || mpirun_take_hosts(launch));
    return false;
}

/* ---- the start ---- */

/* Returns 0 after printing why there is no count. */
static int count_tasks(const struct console *console, struct launch *launch)
{
    if (launch->mpirun)
        return launch->hosts.is_refused ? 0 : mpirun_place(launch);
    if (!job_hosts_check(&launch->hosts))
        return 0;
    const int host = pvm_tidtohost(console->tid);
    const char *report = launch->count ? NULL : inquire("pvm", "host", host, 0, "");
    int64_t count = 0;
    FACTS_EACH(facts, report)
        count = (int64_t)facts_number(&facts, "job_tasks", 0);
    if ((!launch->count || str_to_i64(launch->count, &count) == 0) && count >= 1 &&
        count <= SPAWN_COUNT_MAX) {
        launch->parts->count = (uint32_t)count;
        return (int)count;
    }
    out_explain("the number of tasks is unknown; write -np and a number from 1 to %d",
                SPAWN_COUNT_MAX);
    return 0;
}

/* The tasks get our affinity, but stay in the daemon's cgroup. */
static void warn_of_cgroup(const struct console *console)
{
    struct allowance own, daemon;
    struct strbuf warning = {0};
    allowance_read("", &own);
    if (own.quota_count == UINT32_MAX && own.memory_bytes >= machine_memory_use("").total_bytes)
        return;
    const char *report = inquire_quietly("host", pvm_tidtohost(console->tid));
    FACTS_EACH(facts, report) {
        allowance_parse(&daemon, facts_text(&facts, "allowance", ""));
        allowance_compare(&own, &daemon, &warning);
    }
    if (warning.length > 0)
        out_explain("%s", warning.text);
    strbuf_fini(&warning);
}

/* Makes |program| relative if it lies in |folder|. No venv is copied, so its Python stays. */
static void lead_into_copy(char *program, const char *folder)
{
    const char *rest = program + strlen(folder);
    if (str_has_prefix(program, folder) && *rest == '/' && !program_interpreter_folder(program)) {
        *program = '.';
        memmove(program + 1, rest, strlen(rest) + 1);
    }
}

static void explain_python(const struct launch *launch, const char *program)
{
    if (!program_interpreter_folder(program) ||
        !str_has_prefix(program_last_name(program), "python"))
        return;
    if (launch->has_ranks)
        out_explain("PVM does not send Python and its packages; install them on each host");
    else
        out_explain("PVM does not send Python and its venv; make that venv on each host, or start "
                    "the tasks from Python by pvm.spawn(\"script.py\", count=N), which brings the "
                    "script and the package pvm; pvm.Executor(ship=True) sends a whole venv");
}

static void explain_unstarted(const struct launch *launch, const struct launch_part *part,
                              int started, int error)
{
    out_explain("%s: %d of %u %s did not start, so none runs: %s", part->program,
                (int)part->count - started, part->count, launch->has_ranks ? "ranks" : "tasks",
                pvm_text(error));
    if (error == PvmNoFile && file_is_executable(part->program))
        explain_python(launch, part->program);
    if (started == 0 && !strchr(part->program, '/') && access(part->program, F_OK) == 0)
        explain_unfit(part->program);
}

/* As pvm_spawn(). |folder| is the console's, or "" if each daemon knows the folder. */
static int request_spawn(const struct launch *launch, struct launch_part *part, const char *folder,
                         struct wire_caller caller, int *tids)
{
    char where[2 * SPAWN_WHERE_BYTES_MAX], path[2 * SPAWN_WHERE_BYTES_MAX];
    const char *left_out = launch->has_ranks ? NULL : job_hosts_left_out(&launch->hosts);
    const int flags = PvmNoSpawnParent | (left_out ? PvmTaskHost | PvmHostCompl : 0);
    const char *directory = part->directory ? part->directory : "";
    const char *base = *directory == '/' ? "" : folder;
    str_format(where, sizeof(where), "%s:%s%s%s", left_out ? left_out : ".", base,
               *base && *directory ? "/" : "", directory);
    const bool is_relative = program_is_relative_path(part->program) && !launch->copies_folder;
    str_format(path, sizeof(path), "%s/%s", folder, part->program);
    char *file = is_relative ? path : part->program;
    struct strbuf words = {0};
    inherit_list_variables(&part->variables, &words);
    char **variables = words_array(&words), **nodes = words_array(&part->nodes);
    caller.slots = (struct wire_span_list){part->slots.count, part->slots.items};
    caller.nodes = (struct wire_texts){words_count(&part->nodes), (const char *const *)nodes};
    caller.command = paths_is_command(part->argv[-1], part->program) ? part->argv[-1] : NULL;
    const int started = pvmi_spawn_with(file, part->argv, flags, where, (int)part->count, tids,
                                        variables, &caller);
    mem_free((void *)variables);
    mem_free((void *)nodes);
    strbuf_fini(&words);
    return started;
}

/* Returns how many tasks have started. If some have not, their first error follows in |tids|. */
static int spawn_part(const struct launch *launch, struct launch_part *part, const char *folder,
                      const struct wire_caller *caller, int *tids)
{
    if (launch->copies_folder)
        lead_into_copy(part->program, folder);
    /* A program may have the name of a command, and only the daemons can find that out. */
    const bool is_command = !launch->has_ranks && command_find(part->program);
    pvm_setopt(PvmAutoErr, is_command ? 0 : 1);
    int started = request_spawn(launch, part, launch->copies_folder ? "" : folder, *caller, tids);
    if (started < 0) {
        *tids = started;
        started = 0;
    }
    if (is_command && started == 0 && *tids == PvmNoFile)
        explain_late_command(part->program);
    else if (is_command)
        reasons_explain();
    if (started < (int)part->count)
        explain_unstarted(launch, part, started, tids[started]);
    return started;
}

/* As spawn_part(), for each part in turn. */
static int spawn_tasks(const struct console *console, struct launch *launch, int *tids)
{
    char folder[SPAWN_WHERE_BYTES_MAX];
    int started = 0;
    if (!getcwd(folder, sizeof(folder)))
        *folder = '\0';
    if (launch->saver)
        inherit_set_resumed(saver_has_checkpoint(launch->saver));
    need_memory(!launch->always_copies || paths_copy_always() == 0);
    struct wire_owner owner = {.tid = (uint32_t)console->tid,
                               .ends_tasks = launch->policy.ends_with_console,
                               .directory = launch->copies_folder ? strbuf_text(&launch->folders)
                                                                  : folder};
    struct wire_caller caller = {.owner = {1, &owner},
                                 .is_first = true,
                                 .has_input = inherit_has_input(),
                                 .has_ranks = launch->has_ranks,
                                 .computers = {launch->computers.count, launch->computers.items}};
    inherit_describe_owner(&owner);
    if (launch->has_loss && launch->saver) {
        const struct strbuf *build = saver_build(launch->saver);
        caller.build = (struct wire_bytes){(const uint8_t *)build->text, build->length};
    }
    launch->has_loss = false;
    pvm_setopt(PvmOutputTid, console->tid);
    pvm_setopt(PvmOutputContext, 0);
    pvm_setopt(PvmOutputCode, OWNER_TAG);
    if (!launch->has_ranks)
        job_hosts_list_slots(&launch->hosts, &launch->parts->slots);
    for (; caller.part < launch->part_count && started == (int)caller.first_index; caller.part++) {
        struct launch_part *part = &launch->parts[caller.part];
        started += spawn_part(launch, part, folder, &caller, tids + started);
        caller.first_index += part->count;
    }
    return started;
}

static void ask_for_digests(int until)
{
    struct strbuf value = {0};
    text_addf(&value, "%s" DIGEST_UNTIL "%d", getenv(CHECKPOINT_VARIABLE), until);
    need_memory(setenv(CHECKPOINT_VARIABLE, value.text, 1) == 0);
    strbuf_fini(&value);
}

/* Returns false after printing why the tasks must not start. */
static bool open_saver(struct launch *launch, int count)
{
    unsetenv(CHECKPOINT_VARIABLE); /* this console may be a task of another */
    if (!launch->checkpoint.folder)
        return true;
    launch->checkpoint.program = launch->parts->program;
    launch->checkpoint.arguments = launch->parts->argv;
    launch->saver = saver_open(&launch->checkpoint, count);
    if (launch->policy.replaces_nobody)
        need_memory(setenv(setting_name(SETTING_PVM_RECOVERIES), "0", 1) == 0);
    if (!inherit_has_input())
        saver_take_input(launch->saver, "", 0);
    if (launch->saver && launch->trial.until)
        ask_for_digests(launch->trial.until);
    return launch->saver != NULL;
}

/* One start of the tasks, and their end. Returns the exit status. */
static int run_tasks(struct console *console, struct launch *launch, int count, int *tids)
{
    launch->taken = (struct taken){0};
    launch->ask_limits_ms = 0;
    catch_prepare();
    const int started = spawn_tasks(console, launch, tids);
    pvm_setopt(PvmAutoErr, 0); /* the daemon may get the same signal as we */
    if (started == count && launch->checkpoint.restarts)
        job_hosts_note_lost(&launch->hosts);
    if (started == count && (!launch->mpirun || mpirun_check_places(launch, tids)))
        return follow(console, launch, tids, count);
    const int error = started == count ? PvmHostFail : tids[started];
    launch->has_loss = launch->checkpoint.restarts && error == PvmHostFail;
    if (launch->has_loss && started > 0) /* or their messages would come to the next start */
        return follow(console, launch, tids, started);
    for (int i = 0; i < started; i++)
        pvm_kill(tids[i]);
    return 1;
}

/* Call when the files are back. Returns false if no restart is left. */
static bool begin_rerun(struct launch *launch)
{
    const int limit = (int)settings_get(SETTING_PVM_RECOVERIES).number;
    if (launch->rerun_count == limit) {
        out_explain("the command has used up its restarts (PVM_RECOVERIES=%d); to resume it, run "
                    "it again with PVM_RESUMED=1",
                    limit);
        return false;
    }
    out_explain("the command runs again, to resume from its own files (restart %d of %d)",
                ++launch->rerun_count, limit);
    inherit_set_resumed(true);
    return true;
}

/* Returns false after printing why the tasks must not start again. */
static bool begin_restart(struct launch *launch)
{
    if (!allocations_allow_restart(launch))
        return false;
    if (launch_reruns(launch))
        return begin_rerun(launch);
    return saver_restart(launch->saver, taken_is_routine(launch->taken.end.cause));
}

/* Under --restart it starts the tasks again after each loss. Returns the exit status. */
static int run_until_done(struct console *console, struct launch *launch, int count, int *tids)
{
    while (folder_copies_open(launch)) {
        int status = run_tasks(console, launch, count, tids);
        /* A wrapping script such as `program | tee log` hides the signal. */
        if (status == 0 && !launch->end_signal && launch->saver &&
            saver_misses_end(launch->saver)) {
            out_explain("the members were killed, or have not ended by pvm_exit() or exit()");
            status = 1;
            launch->has_loss = true;
        }
        if (launch->trial.until)
            launch->has_loss = false;
        if (!folder_copies_close(launch, status))
            return status ? status : 1;
        if (!launch->has_loss || !begin_restart(launch))
            return status;
        job_hosts_readd(&launch->hosts);
        if (launch->saver)
            saver_roll_back(launch->saver);
        if (launch->mpirun && !mpirun_place_again(launch))
            return 1;
    }
    return 1;
}

int launch_run(struct console *console, struct launch *launch)
{
    detach_enter(launch);
    const int count = count_tasks(console, launch);
    shared_files_begin(launch, count);
    if (!count)
        return 1;
    /* The tasks of a test must not change the hosts' real files. */
    launch->copies_folder |= launch->checks_restart;
    folder_copies_prepare(launch);
    if (!open_saver(launch, count))
        return 1;
    warn_of_cgroup(console);
    if (!launch->has_ranks) {
        warn_of_colon(launch->parts);
        paths_warn_of_hidden(launch->parts->argv[-1]);
    }
    int *tids = allocate((size_t)count, sizeof(*tids));
    pvmi_keep_arrived(true);
    const int status = run_until_done(console, launch, count, tids);
    saver_close(launch->saver, status == 0 && !launch->end_signal,
                launch->has_lost_daemon || launch->is_cut_off);
    pvmi_keep_arrived(false);
    mem_free(tids);
    return status;
}

void launch_fini(struct launch *launch)
{
    strbuf_fini(&launch->input);
    strbuf_fini(&launch->check_ignored);
    map_fini(&launch->used_hosts);
    strbuf_fini(&launch->job_options);
    strbuf_fini(&launch->rank_hosts);
    ARRAY_EACH(part, launch->parts, launch->part_count) {
        strbuf_fini(&part->variables);
        strbuf_fini(&part->nodes);
        mem_free(part->slots.items);
    }
    mem_free(launch->parts);
    mem_free(launch->computers.items);
    mpirun_destroy(launch->mpirun);
}
