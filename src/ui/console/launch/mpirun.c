/* SPDX-License-Identifier: BSD-3-Clause */
/* Translates the options for the launcher, and the mapping for the daemons (wire/caller.h). */
#include "console/launch/mpirun.h"

#include "base/each.h"
#include "base/mem.h"
#include "base/version.h"
#include "console/commands/cmds.h"
#include "console/commands/syntax.h"
#include "console/launch/detach.h"
#include "console/launch/inherit.h"
#include "console/launch/options.h"
#include "console/mpirun/parameter_files.h"
#include "console/mpirun/parameters.h"
#include "publish/host_table.h"
#include "settings/settings.h"
#include "system/file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

extern char **environ;

/* ---- the command line ---- */

static int take_launch_option(void *launch, char **words)
{
    return launch_take_option(launch, words);
}

static bool is_on(const char *variable)
{
    const char *value = getenv(variable);
    return value && str_equal(value, "1");
}

static void set_variable(const char *name, const char *value)
{
    need_memory(setenv(name, value, 1) == 0);
}

static void apply_options(struct launch *launch)
{
    const struct mpirun_command *command = &launch->mpirun->command;
    if (command->allows_root ||
        (is_on("OMPI_ALLOW_RUN_AS_ROOT") && is_on("OMPI_ALLOW_RUN_AS_ROOT_CONFIRM")))
        set_variable(setting_name(SETTING_PVM_ALLOW_ROOT), "1");
    if (command->binding && str_has_prefix(command->binding, "none"))
        set_variable(setting_name(SETTING_PVM_BIND), "0");
    if (command->has_no_input && !launch->detaches)
        launch->input_path = "/dev/null";
    if (command->merges_errors)
        dup2(STDOUT_FILENO, STDERR_FILENO);
    /* Python does not use the C library's buffer, and has no variable for line buffering. */
    need_memory(setenv("PYTHONUNBUFFERED", "1", 0) == 0);
    unsetenv("OMPI_COMMAND"); /* this console may be a rank of Open MPI */
    if (command->limits_variables)
        inherit_only_named();
    launch->has_labels |= command->tags_output || command->labels_output;
    launch->has_tags = command->tags_output;
    launch->has_ranks = launch->always_copies = true;
    launch->policy = (struct launch_policy){.ending = LAUNCH_END_AT_ONCE,
                                            .blames_first = true,
                                            .replaces_nobody = true,
                                            .may_rerun = true,
                                            .ends_with_console = !launch->hosts.users_host};
}

static const char *find_conflict(const struct launch *launch)
{
    if (launch->policy.ending == LAUNCH_END_NEVER)
        return "-K0 is not supported, because the ranks cannot go on without one of them; leave "
               "it out";
    if (launch->mpirun->command.count > 1 && (launch->checkpoint.folder || launch->checks_restart))
        return "checkpoints need one program for all ranks; choose by OMPI_COMM_WORLD_RANK in a "
               "script instead of using a colon";
    return NULL;
}

void mpirun_find_program(const struct mpirun_program *program, char path[SPAWN_WHERE_BYTES_MAX])
{
    const char *word = *program->argv.words;
    const bool has_slash = strchr(word, '/') != NULL;
    if (!has_slash && (paths_find_along(program->search_path, word, path) ||
                       paths_find_along(getenv("PATH"), word, path)))
        return;
    if (*word == '/' || (has_slash && !program->directory))
        str_copy(path, SPAWN_WHERE_BYTES_MAX, word);
    else
        str_format(path, SPAWN_WHERE_BYTES_MAX, "%s/%s",
                   program->directory ? program->directory : ".",
                   word + (str_has_prefix(word, "./") ? 2 : 0));
    if (!has_slash && !file_is_executable(path))
        str_copy(path, SPAWN_WHERE_BYTES_MAX, word);
}

/* Only the hosts can tell a count that the command line lacks. */
static void make_parts(struct launch *launch, struct mpirun *mpirun)
{
    uint64_t count = 0;
    launch->parts = allocate(mpirun->command.count, sizeof(*launch->parts));
    ARRAY_EACH(program, mpirun->command.programs, mpirun->command.count) {
        struct launch_part *part = &launch->parts[launch->part_count++];
        mpirun_find_program(program, part->program);
        part->argv = program->argv.words + 1;
        part->directory = program->directory;
        part->count = program->count;
        text_append(&part->variables, &mpirun->command.variables);
        text_append(&part->variables, &program->variables);
        count += program->count;
    }
    str_format(mpirun->count, sizeof(mpirun->count), "%u", (unsigned)MIN_OF(count, INT32_MAX));
    launch->count = count > 0 ? mpirun->count : NULL;
}

/* The job of --detach runs on a host whose files are not the user's, so it gets their parameters as
 * options, and reads none. Returns false with |error|. */
static bool take_parameters(struct launch *launch, struct mpirun *mpirun, struct strbuf *error)
{
    struct strbuf given = {0}, forced = {0}, *all = &mpirun->parameters;
    parameters_add_environment(&given, environ);
    text_append(&given, &mpirun->command.parameters);
    if (!launch->hosts.users_host)
        parameter_files_read(&given, all, &forced, error);
    parameters_add_environment(all, environ);
    text_cut(&launch->job_options, 0);
    parameters_list_options(all, &launch->job_options);
    text_append(all, &mpirun->command.parameters);
    text_append(all, &forced);
    parameters_list_options(&forced, &launch->job_options);
    strbuf_fini(&given);
    strbuf_fini(&forced);
    return parameters_apply(all, environ, &mpirun->command, error) == 0;
}

/* That job gets all options too, because its hosts decide where each rank runs. */
static void describe_job(struct launch *launch, const struct mpirun_command *command, char **words)
{
    while (words < command->first_argv)
        words_add(&launch->job_options, *words++);
    launch->job_arguments = words + 1;
}

static bool sets_variable(const struct mpirun_program *program, const char *assignment)
{
    WORDS_EACH(variable, &program->variables)
        if (strncmp(variable, assignment, strcspn(assignment, "=") + 1) == 0)
            return true;
    return false;
}

/* The same words mean different things to the two versions, so neither reading is silent. */
static void warn_of_variables(const struct mpirun_command *command)
{
    ARRAY_EACH(program, command->programs, command->count) {
        WORDS_EACH(variable, &command->first_exports) {
            if (strchr(variable, '=') && !sets_variable(program, variable))
                out_explain("warning: as in Open MPI 4, -x %.*s is only for the first program; "
                            "repeat it before %s if you mean all, as Open MPI 5 does",
                            (int)strcspn(variable, "="), variable, *program->argv.words);
        }
    }
}

enum mpirun_outcome mpirun_read(struct launch *launch, char **words)
{
    const struct command *row = command_find(*words);
    struct strbuf error = {0};
    struct mpirun *mpirun = launch->mpirun = allocate(1, sizeof(*mpirun));
    struct mpirun_command *command = &mpirun->command;
    if (!words[1]) {
        syntax_explain_missing(row);
        return MPIRUN_REFUSED;
    }
    if (mpirun_parse(command, words + 1, take_launch_option, launch, &error) < 0 ||
        (!command->wants_help && !command->wants_version &&
         !take_parameters(launch, mpirun, &error))) {
        out_explain("%s", error.text);
        strbuf_fini(&error);
        return MPIRUN_REFUSED;
    }
    if (command->wants_help)
        help_print(row);
    else if (command->wants_version)
        printf("mpirun (" PVM_VERSION_WORDS ")\n");
    if (command->wants_help || command->wants_version)
        return MPIRUN_ANSWERED;
    if (find_conflict(launch)) {
        out_explain("%s", find_conflict(launch));
        return MPIRUN_REFUSED;
    }
    if (launch->hosts.users_host) { /* this console is the job of --detach */
        launch->detaches = false;
        launch->name = NULL;
    } else {
        warn_of_variables(command);
    }
    apply_options(launch);
    make_parts(launch, mpirun);
    describe_job(launch, command, words + 1);
    return rank_hosts_read(&mpirun->hosts, command, &launch->hosts) ? MPIRUN_READ : MPIRUN_REFUSED;
}

/* The job reads the command line again, on the first host. */
static const char *find_detach_problem(const struct mpirun *mpirun, const struct job_hosts *hosts)
{
    if (mpirun->hosts.names_own && job_hosts_name_others(hosts))
        return "this computer may be closed, so it can have no rank; leave it out of the hosts";
    ARRAY_EACH(program, mpirun->command.programs, mpirun->command.count) {
        if (program->hostfiles.length + program->lines.length == 0 &&
            detach_leaves_folder(mpirun->command.default_hostfile))
            return "only this directory is copied; copy the default hostfile into it, and name it "
                   "by --hostfile with a relative path";
        WORDS_EACH(path, &program->hostfiles)
            if (detach_leaves_folder(path))
                return "only this directory is copied; move the hostfile into it, and use a "
                       "relative path";
    }
    return NULL;
}

bool mpirun_take_hosts(struct launch *launch)
{
    const struct strbuf *refusal = &launch->mpirun->command.login_refusal;
    if (refusal->length > 0 && job_hosts_name_others(&launch->hosts) && !launch->hosts.users_host) {
        out_explain("%s", refusal->text);
        return false;
    }
    rank_hosts_link(&launch->mpirun->hosts, &launch->hosts.list);
    launch->detach_problem = find_detach_problem(launch->mpirun, &launch->hosts);
    return true;
}

/* ---- places ---- */

static bool is_remote(const struct computer *computer)
{
    return !computer->is_local || computer->is_cluster;
}

/* Ranks may be spawned on the slots that the first ones leave free. */
static bool has_remote_slots(const struct rank_hosts *hosts)
{
    for (size_t i = 0; i < hosts->count; i++) {
        if (hosts->slots[i] > 0 && is_remote(&hosts->computers[i]))
            return true;
    }
    return false;
}

/* With copies, the entry of each rank checks its directory, which only its host may have. */
static bool check_directories(const struct mpirun_command *command)
{
    ARRAY_EACH(program, command->programs, command->count) {
        if (program->directory && !file_exists_in(program->directory, ".")) {
            out_explain("--wdir %s: there is no such directory; create it first",
                        program->directory);
            return false;
        }
    }
    return true;
}

static void show_map(const struct rank_hosts *hosts)
{
    for (uint32_t rank = 0; rank < hosts->mapping.size; rank++)
        printf("rank %u on %s\n", rank, rank_computer(hosts, rank)->name);
    fflush(stdout);
}

void mpirun_note_rank(const struct launch *launch, struct launch_part *part,
                      struct spans *computers, size_t index)
{
    const struct rank_hosts *hosts = &launch->mpirun->hosts;
    const struct computer *computer = &hosts->computers[index];
    spans_add(&part->slots, (uint32_t)computer->host_tid, 1);
    spans_add(computers, computer->is_cluster ? 0 : (uint32_t)index + 1, 1);
    if (hosts->job.count > 0)
        words_add(&part->nodes, computer->is_node ? computer->name : "");
}

static void note_places(struct launch *launch, const struct rank_hosts *hosts)
{
    struct map used = {0};
    uint32_t rank = 0;
    launch->computer_count = hosts->count;
    launch->computers.count = 0;
    for (size_t i = 0; i < launch->part_count; i++) {
        struct launch_part *part = &launch->parts[i];
        part->count = hosts->requests[i].count;
        part->slots.count = part->nodes.length = 0;
        text_addf(&part->variables, "OMPI_UNIVERSE_SIZE=%u%c", rank_hosts_universe(hosts), 0);
        for (const uint32_t end = rank + part->count; rank < end; rank++) {
            mpirun_note_rank(launch, part, &launch->computers, hosts->mapping.computers[rank]);
            if (rank_computer(hosts, rank)->is_cluster) /* Slurm may give it a node of its own */
                launch->computer_count++;
            set_add(&used, (uint32_t)rank_computer(hosts, rank)->host_tid);
        }
    }
    const int own = pvm_tidtohost(pvm_mytid());
    const bool has_ranks_at_home = map_get_flags(&used, (uint32_t)own) &&
                                   !launch->is_in_detached_copy;
    launch->serving_host = has_ranks_at_home ? own : rank_computer(hosts, 0)->host_tid;
    text_cut(&launch->rank_hosts, 0);
    HOST_TABLE_EACH(host) {
        if (map_get_flags(&used, (uint32_t)host->hi_tid) || host->hi_tid == own)
            text_addf(&launch->rank_hosts, " %s", host->hi_name);
    }
    map_fini(&used);
}

int mpirun_place(struct launch *launch)
{
    struct mpirun *mpirun = launch->mpirun;
    struct map_request *requests = mpirun->hosts.requests;
    if (launch->hosts.users_host) /* --nolocal meant the user's computer */
        mpirun->command.policy.skips_local = false;
    mpirun->hosts.may_lack_hosts = launch->may_lack_hosts;
    for (size_t i = 0; i < launch->part_count; i++)
        requests[i].count = launch->parts[i].count;
    if (!rank_hosts_place(&mpirun->hosts, &mpirun->command.policy, &launch->hosts.list))
        return 0;
    note_places(launch, &mpirun->hosts);
    detach_register(launch);
    if (!launch->copies_folder && has_remote_slots(&mpirun->hosts))
        launch->copies_folder = launch->is_copy_implied = true;
    if (!launch->copies_folder && !check_directories(&mpirun->command))
        return 0;
    if (mpirun->command.shows_map)
        show_map(&mpirun->hosts);
    return (int)mpirun->hosts.mapping.size;
}

bool mpirun_place_again(struct launch *launch)
{
    struct mpirun *mpirun = launch->mpirun;
    if (!rank_hosts_place_again(&mpirun->hosts, &mpirun->command.policy))
        return false;
    note_places(launch, &mpirun->hosts);
    return true;
}

bool mpirun_check_places(const struct launch *launch, const struct mapping *mapping,
                         const int *tids)
{
    for (uint32_t rank = 0; rank < mapping->size; rank++) {
        const struct computer *computer =
            &launch->mpirun->hosts.computers[mapping->computers[rank]];
        if (pvm_tidtohost(tids[rank]) != computer->host_tid) {
            out_explain("%s did not start rank %u, so none runs; %stest it with `pvm check %s`",
                        computer->name, rank,
                        launch->checkpoint.restarts ? "" : "leave that host out, or ",
                        computer->name);
            return false;
        }
    }
    return true;
}

void mpirun_destroy(struct mpirun *mpirun)
{
    if (!mpirun)
        return;
    mpirun_command_fini(&mpirun->command);
    strbuf_fini(&mpirun->parameters);
    rank_hosts_fini(&mpirun->hosts);
    mem_free(mpirun);
}
