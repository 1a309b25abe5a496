/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs the functions of scheduler.sh, with their arguments and their environment. */
#include "pvmd/nodes/scheduler.h"

#include "base/mem.h"
#include "os/spawn.h"
#include "pool/slurm_end.h"
#include "pvmd/scheduler_text.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

extern char **environ;

/* The shell gets its text in a variable, so that `ps` on a login host shows one short line. */
__extension__ static const char script_variable[] = "pvm_script=" SCHEDULER_TEXT;
#define SHELL_WORDS "/bin/sh", "-c", "eval \"$pvm_script\"", "pvm-nodes"

static const struct {
    const char *function, *columns;
} questions[] = {
    [SCHEDULER_NODES] = {"ask_nodes", NULL},
    [SCHEDULER_ROOM] = {"ask_room", SLURM_SITE_COLUMNS},
    [SCHEDULER_SITE] = {"ask_site", SLURM_SITE_COLUMNS},
    [SCHEDULER_GRANT] = {"ask_grant", NULL},
    [SCHEDULER_JOBS] = {"ask_jobs", SLURM_QUEUE_FORMAT},
    [SCHEDULER_OWN_JOBS] = {"ask_own_jobs", SLURM_QUEUE_FORMAT},
    [SCHEDULER_END] = {"ask_end", SLURM_END_COLUMNS},
    [SCHEDULER_KILL] = {"ask_kill", SLURM_END_COLUMNS},
    [SCHEDULER_QUEUE] = {"ask_queue", SLURM_QUEUE_FORMAT},
    [SCHEDULER_REVOKED] = {"ask_revoked", NULL},
};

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

/* Slurm sets these for a job or a step, and srun takes most of them as options. */
static bool describes_resources(const char *variable)
{
    static const char *const names[] = {
        "SLURM_CORE_SPEC", "SLURM_CPU",     "SLURM_DIST",       "SLURM_EXACT",  "SLURM_EXCLUSIVE",
        "SLURM_GPU",       "SLURM_GRES",    "SLURM_HET_",       "SLURM_HINT",   "SLURM_JOB",
        "SLURM_MEM_",      "SLURM_NNODES",  "SLURM_NODE",       "SLURM_NPROCS", "SLURM_NTASKS",
        "SLURM_OVER",      "SLURM_SHARDS_", "SLURM_STEP_",      "SLURM_TASKS_", "SLURM_THREAD",
        "SLURM_TRES_",     "SRUN_CPUS_",    "SLURM_RESV_PORTS", NULL};
    return str_has_any_prefix(variable, names);
}

const char **scheduler_hidden_variables(const struct daemon *daemon)
{
    char **variables = keep_if_hidden(spawn_environment(environ, NULL, 0, NULL), true);
    size_t count = 0;
    if (!variables || daemon->config->pool.is_given || !getenv("SLURM_JOB_ID") ||
        !scheduler_is_slurm(daemon))
        return (const char **)variables;
    for (char **at = variables; *at; at++) {
        if (!describes_resources(*at))
            variables[count++] = *at;
    }
    variables[count] = NULL;
    return (const char **)variables;
}

struct script {
    const char *function;
    const char *arguments[9];
    const char *const *variables;
    int *input;        /* gets a pipe to it; NULL = none */
    uint64_t limit_ns; /* 0 = none */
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
                                        (const char *[]){partition, script_variable, NULL}};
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
                                script->limit_ns, handler, &failure);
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

static void start_query(struct daemon *daemon, struct scheduler_query *query,
                        const struct script *script)
{
    const struct command_handler handler = {query, query_printed, query_ended};
    query->command = run(daemon, script, &handler, query->error);
    if (!query->command)
        query_ended(query, -1, false);
}

void scheduler_ask(struct daemon *daemon, struct scheduler_query *query,
                   enum scheduler_question question, const char *about)
{
    const char *argument = question == SCHEDULER_NODES ? cluster_variables() : about;
    const struct script script = {.function = questions[question].function,
                                  .arguments = {argument, questions[question].columns},
                                  .limit_ns = SCHEDULER_LIMIT_NS};
    start_query(daemon, query, &script);
}

void scheduler_cancel(struct scheduler_query *query)
{
    command_destroy(query->command);
    query->command = NULL;
    strbuf_fini(&query->output);
}

/* An order as the scripts take it. */
struct order_words {
    char count[16], minimum[32], range[32], last[128], size[SLURM_OPTIONS_BYTES], comment[32];
};

static struct order_words words_of(const struct scheduler_order *order)
{
    const struct slurm_request *request = &order->request;
    const uint32_t most = request->tasks ? MIN_OF(order->count, request->count) : order->count;
    const uint32_t least = order->takes_fewer ? 1 : most;
    struct order_words words = {0};
    str_format(words.count, sizeof(words.count), "%u", most);
    str_format(words.minimum, sizeof(words.minimum), "PVM_MIN_NODES=%u", least);
    str_format(words.range, sizeof(words.range), "%u-%u", least, most);
    str_format(words.comment, sizeof(words.comment), "pvm-%llx", (unsigned long long)order->mark);
    size_t used = 0;
    if (request->cut_minutes)
        used = str_format(words.last, sizeof(words.last), "-t %u ", request->cut_minutes);
    if (*request->choices.warning)
        str_format(words.last + used, sizeof(words.last) - used, "--signal=%s",
                   request->choices.warning);
    slurm_request_options(request, words.size);
    return words;
}

void scheduler_try(struct daemon *daemon, struct scheduler_query *query,
                   const struct scheduler_order *order)
{
    const struct order_words words = words_of(order);
    const struct script script = {
        .function = "try_order",
        .arguments = {words.count, "", words.size, words.range, words.last},
        .limit_ns = SCHEDULER_LIMIT_NS};
    start_query(daemon, query, &script);
}

struct command *scheduler_hold(struct daemon *daemon, const struct scheduler_order *order,
                               const char *batch_script, int *input,
                               const struct command_handler *handler,
                               char error[SCHEDULER_ERROR_BYTES])
{
    const struct order_words words = words_of(order);
    const char *of_slurm = batch_script ? "sbatch" : "salloc";
    const struct script script = {
        .function = "hold_order",
        .arguments = {scheduler_is_slurm(daemon) ? of_slurm : "command", words.count, order->names,
                      words.size, words.range, words.last, cluster_variables(), words.comment,
                      order->is_retry ? "1" : ""},
        .variables = (const char *const[]){words.minimum, batch_script, NULL},
        .input = input};
    return run(daemon, &script, handler, error);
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
    const char *const words[] = {"-uPVMSOCK", script_variable, SHELL_WORDS, "load_daemon",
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
