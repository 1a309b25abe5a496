/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs the functions of scheduler.sh, with their arguments and their environment. */
#include "pvmd/nodes/scheduler.h"

#include "base/mem.h"
#include "os/spawn.h"
#include "pool/slurm_end.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

extern char **environ;

#define SHELL_WORDS "/bin/sh", "-c", "eval \"$pvm_script\"", "pvm-nodes"

/* The shell gets its text in a variable, so that `ps` on a login host shows one short line. */
static const char *script_variable(void)
{
    static const char head[] =
        "pvm_script=QUEUE_FORMAT='" SLURM_QUEUE_FORMAT "' SITE_COLUMNS=" SLURM_SITE_COLUMNS
        " END_COLUMNS=" SLURM_END_COLUMNS "\n";
    static const char text[] = {
#embed "scheduler.sh" suffix(, 0)
    };
    static char variable[sizeof(head) + sizeof(text)];
    if (!*variable)
        str_format(variable, sizeof(variable), "%s%s", head, text);
    return variable;
}

bool scheduler_is_slurm(const struct daemon *daemon)
{
    const char *provider = daemon->config->pool.provider;
    return !provider || !str_equal(provider, "command");
}

void scheduler_note_error(char error[SCHEDULER_ERROR_BYTES], const char *line)
{
    const size_t used = strlen(error);
    if (strstr(line, "lacks support for cpu binding"))
        return; /* srun's harmless answer to --cpu-bind=none */
    str_format(error + used, SCHEDULER_ERROR_BYTES - used, "%s%s", used ? "; " : "", line);
}

static bool is_hidden(const char *variable)
{
    static const char *const hidden[] = {"SLURM_",   "SRUN_",            "SQUEUE_", "SINFO_",
                                         "SCANCEL_", "SALLOC_CLUSTERS=", NULL};
    /* These say how to reach the controller, or belong to the site's plugins. */
    static const char *const needed[] = {"SLURM_CONF",  "SLURM_JWT=",    "SLURM_WORKING_CLUSTER=",
                                         "SLURM_SACK_", "SLURM_STEPMGR", "SLURM_SPANK",
                                         "SLURM_NETWORK=", NULL};
    return str_has_any_prefix(variable, hidden) && !str_has_any_prefix(variable, needed);
}

/* Keeps only the variables that are hidden, or only the others. Accepts NULL. */
static char **keep_if_hidden(char **variables, bool wanted)
{
    size_t count = 0;
    if (!variables)
        return NULL;
    for (char **at = variables; *at; at++) {
        if (is_hidden(*at) == wanted)
            variables[count++] = *at;
    }
    variables[count] = NULL;
    return variables;
}

const char **scheduler_hidden_variables(const struct daemon *daemon)
{
    /* Slurm sets these for a job or a step, and srun takes most of them as options. */
    static const char *const resources[] = {
        "SLURM_CORE_SPEC", "SLURM_CPU",     "SLURM_DIST",       "SLURM_EXACT",  "SLURM_EXCLUSIVE",
        "SLURM_GPU",       "SLURM_GRES",    "SLURM_HET_",       "SLURM_HINT",   "SLURM_JOB",
        "SLURM_MEM_",      "SLURM_NNODES",  "SLURM_NODE",       "SLURM_NPROCS", "SLURM_NTASKS",
        "SLURM_OVER",      "SLURM_SHARDS_", "SLURM_STEP_",      "SLURM_TASKS_", "SLURM_THREAD",
        "SLURM_TRES_",     "SRUN_CPUS_",    "SLURM_RESV_PORTS"};
    char **variables = keep_if_hidden(spawn_environment(environ, NULL, 0, NULL), true);
    const bool is_in_other_job = getenv("SLURM_JOB_ID") && !daemon->config->pool.is_given &&
                                 scheduler_is_slurm(daemon);
    for (size_t i = 0; variables && is_in_other_job && i < ARRAY_LEN(resources); i++)
        spawn_environment_drop(variables, resources[i]);
    return (const char **)variables;
}

struct script {
    const char *function;
    const char *arguments[8];
    const char *const *variables;
    int *input; /* gets a pipe to it; NULL = none */
};

static struct command *run(struct daemon *daemon, const struct script *script,
                           const struct command_handler *handler, char error[SCHEDULER_ERROR_BYTES])
{
    /* The watchdog kills processes with our PVMSOCK, but these clean up after the daemon. */
    static const char *const without[] = {"PVMSOCK", NULL};
    const char *argv[ARRAY_LEN(script->arguments) + 6] = {SHELL_WORDS, script->function};
    const char *name = daemon->config->pool.partition;
    char partition[1024];
    str_format(partition, sizeof(partition), "PVM_PARTITION=%s", name ? name : "");
    const char *const *const lists[] = {script->variables,
                                        (const char *[]){partition, script_variable(), NULL}};
    char **environment = spawn_environment(environ, lists, 2, without);
    struct command *command = NULL;
    int failure = ENOMEM;
    memcpy(argv + 5, script->arguments, sizeof(script->arguments));
    if (scheduler_is_slurm(daemon))
        keep_if_hidden(environment, false);
    if (environment && script->input)
        command = command_start_fed(daemon->loop, daemon->pids, (char *const *)argv, environment,
                                    script->input, 0, handler, &failure);
    else if (environment)
        command = command_start(daemon->loop, daemon->pids, (char *const *)argv, environment, -1,
                                0, handler, &failure);
    if (!command)
        str_format(error, SCHEDULER_ERROR_BYTES, "cannot start /bin/sh: %s", strerror(failure));
    mem_free(environment);
    return command;
}

static void query_printed(void *context, enum command_stream stream, const char *line)
{
    struct scheduler_query *query = context;
    if (stream == COMMAND_ERRORS)
        scheduler_note_error(query->error, line);
    else
        strbuf_addf(&query->output, "%s\n", line);
}

static void query_ended(void *context, int wait_status, bool timed_out)
{
    struct scheduler_query *query = context;
    struct scheduler_query done = *query; /* the callback may ask again */
    *query = (struct scheduler_query){.answered = done.answered, .context = done.context};
    if (timed_out || !done.error[0])
        scheduler_note_error(done.error, "the scheduler did not answer");
    if (wait_status != 0 || done.output.failed)
        done.answered(done.context, NULL, done.error);
    else
        done.answered(done.context, strbuf_text(&done.output), NULL);
    strbuf_fini(&done.output);
}

/* Returns the variables that name clusters, between blanks, until the next call. */
static const char *cluster_variables(void)
{
    static const char *const names[] = {"SLURM_CLUSTERS", "SALLOC_CLUSTERS",
                                        "SLURM_WORKING_CLUSTER"};
    static char text[1024];
    size_t used = str_format(text, sizeof(text), "%s", "");
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        const char *value = getenv(names[i]);
        if (value && *value)
            used += str_format(text + used, sizeof(text) - used, "%s=%s ", names[i], value);
    }
    return text;
}

/* |command| is NULL if it could not start. */
static void await_answer(struct scheduler_query *query, struct command *command)
{
    query->command = command;
    if (command)
        command_set_limit(command, SCHEDULER_LIMIT_NS);
    else
        query_ended(query, -1, false);
}

void scheduler_ask(struct daemon *daemon, struct scheduler_query *query, const char *question,
                   const char *about)
{
    const struct script script = {.function = question, .arguments = {about, cluster_variables()}};
    const struct command_handler handler = {query, query_printed, query_ended};
    await_answer(query, run(daemon, &script, &handler, query->error));
}

void scheduler_cancel(struct scheduler_query *query)
{
    command_destroy(query->command);
    query->command = NULL;
    strbuf_fini(&query->output);
}

/* Without |input| the order is only tested. */
struct command *scheduler_hold(struct daemon *daemon, const struct scheduler_order *order,
                               const char *batch_script, int *input,
                               const struct command_handler *handler,
                               char error[SCHEDULER_ERROR_BYTES])
{
    const struct slurm_request *request = &order->request;
    const uint32_t most = request->tasks ? MIN_OF(order->count, request->count) : order->count;
    char count[16], minimum[32], size[SLURM_OPTIONS_BYTES], last[SLURM_OPTIONS_BYTES], comment[32];
    const char *of_slurm = batch_script ? "sbatch" : "salloc";
    const struct script script = {
        .function = input ? "hold_order" : "try_order",
        .arguments = {scheduler_is_slurm(daemon) ? of_slurm : "command", count, order->names, size,
                      last, cluster_variables(), comment, order->is_retry ? "1" : ""},
        .variables = (const char *const[]){minimum, batch_script, NULL},
        .input = input};
    str_format(count, sizeof(count), "%u", most);
    str_format(minimum, sizeof(minimum), "PVM_MIN_NODES=%u", order->takes_fewer ? 1 : most);
    str_format(comment, sizeof(comment), "pvm-%llx", (unsigned long long)order->mark);
    slurm_request_options(request, size);
    const size_t used = str_format(last, sizeof(last), "%s%s",
                                   *request->choices.warning ? "--signal=" : "",
                                   request->choices.warning);
    if (request->cut_minutes)
        str_format(last + used, sizeof(last) - used, " -t %u", request->cut_minutes);
    return run(daemon, &script, handler, error);
}

void scheduler_try(struct daemon *daemon, struct scheduler_query *query,
                   const struct scheduler_order *order)
{
    const struct command_handler handler = {query, query_printed, query_ended};
    await_answer(query, scheduler_hold(daemon, order, NULL, NULL, &handler, query->error));
}

/* Returns "" if the job cannot have asked for GPUs, which spares the controller a question. */
static const char *gpus_text(void)
{
    static const char *const signs[] = {"SLURM_GPUS", "SLURM_NTASKS_PER_GPU", "SALLOC_GPUS",
                                        "PVM_SALLOC=", NULL};
    char **at = environ;
    while (*at && !str_has_any_prefix(*at, signs))
        at++;
    return *at ? "gpus" : "";
}

static const char *component_text(int component, char text[16])
{
    str_format(text, 16, "%d", component);
    return component == SLURM_NOT_HETEROGENEOUS ? "" : text;
}

struct command *scheduler_load(struct daemon *daemon, const struct scheduler_step *step,
                               const struct command_handler *handler,
                               char error[SCHEDULER_ERROR_BYTES])
{
    char component[16], count[24];
    const struct script script = {
        .function = scheduler_is_slurm(daemon) ? "load_by_srun" : "load_by_command",
        .arguments = {step->id, step->names, component_text(step->component, component), count,
                      gpus_text(), daemon->own_path, step->needs_libraries ? "1" : ""},
        .variables = step->variables,
        .input = step->leash};
    str_format(count, sizeof(count), "%zu", step->count);
    return run(daemon, &script, handler, error);
}

char **scheduler_host_argv(const struct daemon *daemon, const struct slurm_node *node,
                           const char *command)
{
    char component[16], unset[256];
    const char *const words[] = {"-uPVMSOCK", script_variable(), SHELL_WORDS, "load_daemon",
                                 daemon->config->pool.job.id, node->name,
                                 component_text(node->component, component), "1", gpus_text(),
                                 command};
    struct word_list list = {0};
    int failed = word_list_add(&list, "env");
    for (char **at = environ; *at && !failed; at++) {
        str_format(unset, sizeof(unset), "-u%.*s", (int)strcspn(*at, "="), *at);
        failed = is_hidden(*at) ? word_list_add(&list, unset) : 0;
    }
    if (!failed && word_list_add_all(&list, (char *const *)words, ARRAY_LEN(words)) == 0)
        return list.words;
    word_list_free(list.words);
    return NULL;
}
