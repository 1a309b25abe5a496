/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the command line of `pvm PROGRAM`, checks the program and runs its tasks. */
#include "console/launch/launch.h"

#include "base/checkpoint.h"
#include "base/commit_digest.h"
#include "base/each.h"
#include "base/mem.h"
#include "base/names.h"
#include "base/owner.h"
#include "base/program.h"
#include "base/software.h"
#include "console/launch/allocations.h"
#include "console/launch/catch.h"
#include "console/commands/cmds.h"
#include "console/launch/detach.h"
#include "console/launch/folder_copies.h"
#include "console/launch/follow.h"
#include "console/launch/inherit.h"
#include "console/common/inquire.h"
#include "console/common/usage.h"
#include "console/tasks/linked.h"
#include "console/launch/mpirun.h"
#include "console/launch/options.h"
#include "console/launch/shared_files.h"
#include "console/launch/start.h"
#include "console/launch/web_report.h"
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
    read.has_plain_arguments = is_certain && *words && str_equal(*words, "--");
    if (read.has_plain_arguments)
        words++;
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

/* mpirun reads a colon as the start of a further program. The user's computer has checked the job
 * of --detach. */
static bool check_colons(const struct launch *launch)
{
    if (launch->has_ranks || launch->has_plain_arguments || launch->hosts.users_host)
        return true;
    for (char **word = launch->parts->argv; *word && word[1]; word++) {
        if (str_equal(*word, ":") &&
            (launch_count_in(word + 1) || (strchr(word[1], '/') && file_is_program(word[1])))) {
            out_explain("only `pvm mpirun` starts a further program after \":\"; let %s spawn it, "
                        "or choose by PVM_INDEX in a script. If these words are its arguments, "
                        "write -- before the program",
                        launch->parts->program);
            return false;
        }
    }
    return true;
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

static bool check_program(const struct launch *launch, const char *program)
{
    const bool has_path = strchr(program, '/');
    if (!*program)
        out_explain("the program is missing; name it after the options");
    else if (*program == '-')
        launch_explain_option(program);
    else if (!launch->count && !launch->has_ranks && command_find(program))
        start_explain_late_command(program);
    else if (has_path && *program != '/' && access(program, F_OK) != 0)
        out_explain("there is no such program: %s; check the path", program);
    else if (has_path && access(program, F_OK) == 0 && !file_is_executable(program))
        start_explain_unfit(program);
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
        (launch_explain_inputs(launch->parts->argv) && !has_count) || !check_programs(launch) ||
        !check_colons(launch))
        return false;
    if (!pvmi_spawn_with)
        out_explain("this command needs the library of this PVM; see `ldd` and LD_LIBRARY_PATH");
    else if (!open_input(launch))
        out_explain("--input \"%s\": %s; check the path", launch->input_path, strerror(errno));
    else if (launch->software && software_read_choice(launch->software) == SOFTWARE_AUTOMATIC)
        out_explain("--software takes mine or host, not \"%s\"", launch->software);
    else if (launch->detaches && software_read_choice(launch->software) == SOFTWARE_MINE)
        out_explain(SOFTWARE_DETACHED_REFUSAL);
    else if (launch->detaches && launch->ships)
        out_explain(SOFTWARE_DETACHED_SHIP_REFUSAL);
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
    if (!inherit_has_input() && !job_files_take_input(saver_files(launch->saver), "", 0)) {
        saver_close(launch->saver, false, false);
        return false;
    }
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
    const int started = start_first_tasks(console, launch, tids);
    if (started == count && launch->checkpoint.restarts)
        job_hosts_note_lost(&launch->hosts);
    if (started == count &&
        (!launch->mpirun || mpirun_check_places(launch, &launch->mpirun->hosts.mapping, tids)))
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
        if (!folder_copies_pause(launch) && !folder_copies_close(launch, status))
            return status ? status : 1;
        if (!launch->has_loss || !begin_restart(launch))
            return status;
        job_hosts_readd(&launch->hosts);
        if (launch->saver &&
            !job_files_restart(saver_files(launch->saver), saver_build(launch->saver)))
            return 1;
        if (launch->mpirun && !mpirun_place_again(launch))
            return 1;
    }
    return 1;
}

static void tell_withheld(const struct launch *launch, int own_host)
{
    struct strbuf names = {0};
    const size_t own_count = map_get(&launch->used_hosts, (uint32_t)own_host) ? 1 : 0;
    inherit_list_withheld(&launch->parts->variables, launch->parts->argv, &names);
    if (names.length > 0 && launch->used_hosts.count > own_count)
        out_explain("other hosts have not got the secrets %s; if the program needs one, pass it by "
                    "%s NAME",
                    names.text, launch->has_ranks ? "-x" : "--env");
    strbuf_fini(&names);
}

int launch_run(struct console *console, struct launch *launch)
{
    detach_enter(launch);
    ARRAY_EACH(part, launch->parts, launch->part_count)
        text_append(&part->variables, &launch->variables);
    const int count = count_tasks(console, launch);
    shared_files_begin(launch);
    if (!count)
        return 1;
    /* The tasks of a test must not change the hosts' real files. */
    launch->copies_folder |= launch->checks_restart;
    folder_copies_prepare(launch);
    if (!open_saver(launch, count))
        return 1;
    warn_of_cgroup(console);
    if (!launch->has_ranks)
        paths_warn_of_hidden(launch->parts->argv[-1]);
    int *tids = allocate((size_t)count, sizeof(*tids));
    pvmi_keep_arrived(true);
    web_report_begin(launch);
    int status = run_until_done(console, launch, count, tids);
    folder_copies_end_pause();
    if (status != 0 && !launch->end_signal)
        tell_withheld(launch, pvm_tidtohost(console->tid));
    if (!saver_close(launch->saver, status == 0 && !launch->end_signal,
                     launch->has_lost_daemon || launch->is_cut_off) &&
        status == 0)
        status = 1;
    web_report_end(status);
    pvmi_keep_arrived(false);
    mem_free(tids);
    return status;
}

void launch_fini(struct launch *launch)
{
    strbuf_fini(&launch->input);
    strbuf_fini(&launch->variables);
    strbuf_fini(&launch->check_ignored);
    map_fini(&launch->used_hosts);
    strbuf_fini(&launch->job_options);
    strbuf_fini(&launch->rank_hosts);
    start_free_parts(launch->parts, launch->part_count);
    mem_free(launch->computers.items);
    mpirun_destroy(launch->mpirun);
}
