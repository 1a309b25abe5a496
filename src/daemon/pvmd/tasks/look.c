/* SPDX-License-Identifier: BSD-3-Clause */
/* Answers inquiries about the load, the settings, the log file and the stack of a task. */
#include "pvmd/tasks/look.h"

#include "base/each.h"
#include "base/mem.h"
#include "base/report.h"
#include "base/time_units.h"
#include "os/clock.h"
#include "os/command.h"
#include "os/spawn.h"
#include "pvmd/carry/paths.h"
#include "pvmd/nodes/pool_check.h"
#include "pvmd/nodes/remote_node.h"
#include "pvmd/state/own_scope.h"
#include "pvmd/state/path_errand.h"
#include "pvmd/tasks/rank_libraries.h"
#include "pvmd/tasks/samples.h"
#include "settings/settings.h"
#include "system/folder_mark.h"
#include "system/gpus.h"
#include "system/machine.h"
#include "system/paths.h"
#include "system/proctable.h"
#include "accounting/measure.h"
#include "wire/status.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

extern char **environ;

static void report_result(struct daemon *daemon, uint64_t ticket, int32_t status, const char *text)
{
    struct event event = {.kind = EVENT_LOOKED, .ticket = ticket, .status = status, .text = text};
    daemon_event(daemon, &event);
}

/* Frees |text|. */
static void report_lines(struct daemon *daemon, uint64_t ticket, struct strbuf *text)
{
    report_result(daemon, ticket, text->failed ? STATUS_NO_MEM : STATUS_OK, strbuf_text(text));
    strbuf_fini(text);
}

static void submit_errand(struct daemon *daemon, struct path_errand *errand, const char *path)
{
    if (!path_errand_submit(daemon, errand, path))
        report_result(daemon, errand->ticket, STATUS_NO_MEM, NULL);
}

/* ---- this computer ---- */

/* The console compares these settings with its options (console/commands/daemon_options.h). */
static void report_settings(const struct config *config, struct strbuf *text)
{
    const struct pool_settings *pool = &config->pool;
    report_text(text, "pool", pool->provider ? pool->provider : "none");
    if (pool->size)
        report_number(text, "size", pool->size);
    if (pool->partition)
        report_text(text, "partition", pool->partition);
    if (config->ports_text)
        report_text(text, "ports", config->ports_text);
    if (config->is_mobile)
        report_text(text, "mobile", "on");
    report_text(text, "vmid", config->vmid ? config->vmid : "default");
    report_text(text, "seal", config->seal_name ? config->seal_name : "encrypt");
    report_us(text, "dead_after", config->dead_after_ns / 1000);
    report_number(text, "debug", config->debug_mask);
}

static int32_t size_in_force(const char *variable, enum setting setting)
{
    return *variable ? (int32_t)strtol(strchr(variable, '=') + 1, NULL, 10)
                     : settings_number_or(setting, -1);
}

struct chips {
    uint32_t sockets, cores; /* 0 = unknown */
};

/* The list of processors has those of one socket, and of one core, together. */
static struct chips count_chips(const struct hardware *hardware)
{
    struct chips chips = {0};
    uint16_t socket = 0, core = 0;
    for (uint32_t i = 0; i < hardware->cpu_count; i++) {
        const uint16_t last_socket = socket, last_core = core;
        affinity_locate(hardware->cpus[i], &socket, &core);
        if (i == 0 || socket != last_socket)
            chips.sockets++;
        if (i == 0 || core != last_core)
            chips.cores++;
    }
    return chips;
}

/* `pvm web` asks every second, so the hardware is measured only once. GPUs are left out until their
 * driver has answered. */
static void report_capacity(const struct host_size *size, struct strbuf *text)
{
    static struct hardware hardware;
    static struct chips chips;
    static struct allowance allowance;
    static struct gpus_search search;
    struct capacity capacity;
    struct strbuf limits = {0};
    const struct overrides overrides = {size_in_force(size->slots, SETTING_PVM_HOST_SLOTS),
                                        size_in_force(size->gpus, SETTING_PVM_HOST_GPUS)};
    if (!hardware.online_count) {
        measure_hardware(&hardware);
        chips = count_chips(&hardware);
        allowance_read("", &allowance);
        *allowance.cgroup = '\0';
    }
    const bool has_gpus = gpus_look("", &search);
    if (has_gpus)
        hardware.gpus = search.list;
    capacity_make(&capacity, &hardware, overrides, &(struct needs){0},
                  (const char *const *)environ);
    report_number(text, "slots", capacity.slots);
    if (overrides.slots > 0)
        report_number(text, "slots_given", overrides.slots);
    report_number(text, "sockets", MAX_OF(chips.sockets, 1u));
    report_number(text, "cores", MIN_OF(chips.cores ? chips.cores : UINT32_MAX, capacity.slots));
    report_number(text, "memory_bytes", (int64_t)capacity.memory_bytes);
    if (has_gpus)
        report_number(text, "gpus", capacity.gpus.count);
    allowance_format(&allowance, &limits);
    report_text(text, "allowance", strbuf_text(&limits));
    strbuf_fini(&limits);
}

static void report_logout(struct strbuf *text)
{
    struct strbuf warning = {0};
    own_scope_explain_logout(&warning);
    if (warning.length > 0)
        report_text(text, "logout", warning.text);
    strbuf_fini(&warning);
}

static void report_stall(struct errands *errands, struct strbuf *text)
{
    const struct errand_stall stall = errands_stalled(errands);
    if (stall.count == 0)
        return;
    report_number(text, "stalled", (int64_t)stall.count);
    report_text(text, "stalled_path", stall.path ? stall.path : "");
    report_us(text, "stalled_for", stall.for_ns / 1000);
}

static void look_at_host(struct daemon *daemon, uint64_t ticket)
{
    struct strbuf text = {0};
    double load;
    report_number(&text, "cpus", machine_cpus_online());
    report_capacity(&daemon->size, &text);
    if (getloadavg(&load, 1) == 1)
        strbuf_addf(&text, "load %.2f\n", load);
    const struct memory_use ram = machine_memory_use("");
    if (ram.total_bytes) {
        report_number(&text, "ram_bytes", (int64_t)ram.total_bytes);
        report_number(&text, "ram_used_bytes", (int64_t)ram.used_bytes);
    }
    report_number(&text, "pid", getpid());
    report_text(&text, "program", daemon->own_path);
    report_text(&text, "socket", daemon->dir->sock_path);
    if (daemon->config->python)
        report_text(&text, "python", daemon->config->python);
    if (daemon->config->site.setup)
        report_number(&text, "setup", 1);
    if (daemon->tasks.has_directory)
        report_number(&text, "has_wd", 1);
    if (rank_libraries_exist())
        report_number(&text, "mpi", 1);
    report_settings(daemon->config, &text);
    report_logout(&text);
    paths_report_unreached(daemon, &text);
    report_stall(daemon->errands, &text);
    if (pool_report(daemon, ticket, &text, look_at_host))
        report_lines(daemon, ticket, &text);
    strbuf_fini(&text);
}

static void begin_host(struct daemon *daemon, const struct effect *effect)
{
    look_at_host(daemon, effect->ticket);
}

static void look_at_tasks(struct daemon *daemon, const struct effect *effect)
{
    struct strbuf text = {0};
    if (str_equal(effect->text, "changes"))
        samples_report_changes(daemon, effect->count, &text);
    else
        samples_report(daemon, effect->count, &text);
    report_lines(daemon, effect->ticket, &text);
}

static void look_at_paths(struct daemon *daemon, const struct effect *effect)
{
    struct strbuf text = {0};
    (str_equal(effect->text, "paths") ? paths_report : paths_report_addresses)(daemon, &text);
    report_lines(daemon, effect->ticket, &text);
}

/* ---- settings ---- */

/* Returns the value in force, or NULL. Options go before the environment, and the variables of a
 * pool have left it. |number| is scratch space. */
static const char *setting_in_force(const struct config *config, enum setting setting,
                                    uint64_t majority_wait_ns, char number[SETTING_WORD_BYTES])
{
    const struct pool_settings *pool = &config->pool;
    const struct {
        enum setting setting;
        const char *text;
        double number;
    } known[] = {
        {SETTING_PVM_VMID, config->vmid, 0},
        {SETTING_PVMHOSTFILE, config->hostfile_name, 0},
        {SETTING_PVM_SEAL, config->seal_name, 0},
        {SETTING_PVM_PORTS, config->ports_text, 0},
        {SETTING_PVM_POOL, pool->provider, 0},
        {SETTING_PVM_POLICY, pool->policy ? pool->policy->name : NULL, 0},
        {SETTING_PVM_PARTITION, pool->partition, 0},
        {SETTING_PVM_FABRIC, *pool->fabric ? pool->fabric : NULL, 0},
        {SETTING_PVM_SIZE, NULL, pool->size},
        {SETTING_PVMDDEBUG, NULL, config->debug_mask},
        {SETTING_PVM_DEAD_AFTER, NULL, (double)config->dead_after_ns / 1e9},
        {SETTING_PVM_MAJORITY_WAIT, NULL, (double)majority_wait_ns / 1e9},
    };
    ARRAY_EACH(row, known, ARRAY_LEN(known)) {
        if (row->setting != setting || (!row->text && row->number == 0))
            continue;
        str_format(number, SETTING_WORD_BYTES, "%.15g", row->number);
        return row->text ? row->text : number;
    }
    return setting_has(setting, SETTING_GIVEN) ? NULL : settings_text(setting);
}

static void look_at_settings(struct daemon *daemon, const struct effect *effect)
{
    struct strbuf text = {0};
    for (enum setting setting = 0; setting < SETTING_COUNT; setting++) {
        char number[SETTING_WORD_BYTES];
        struct setting_value value = setting_parse(
            setting, setting_in_force(daemon->config, setting, effect->count, number));
        if (value.is_set)
            report_text(&text, setting_name(setting), setting_text(setting, &value));
    }
    report_end(&text);
    report_lines(daemon, effect->ticket, &text);
}

/* ---- the log ---- */

static void read_log(struct path_errand *errand)
{
    if (logfile_tail(errand->path, errand->count, LOOK_BYTES_MAX, &errand->text) < 0)
        errand->failure = errno;
}

static void log_was_read(struct path_errand *errand)
{
    struct strbuf *text = &errand->text;
    if (errand->failure) {
        strbuf_fini(text);
        strbuf_addf(text, "%s: %s\n", errand->path, strerror(errand->failure));
    }
    report_lines(errand->daemon, errand->ticket, text);
}

static void look_at_log(struct daemon *daemon, const struct effect *effect)
{
    char path[DIR_PATH_BYTES_MAX + 8];
    struct path_errand errand = {.errand.lane = LOGFILE_LANE,
                                 .work = read_log,
                                 .finish = log_was_read,
                                 .ticket = effect->ticket,
                                 .count = effect->count};
    str_format(path, sizeof(path), "%s/log", daemon->dir->path);
    submit_errand(daemon, &errand, path);
}

/* ---- a host's own folder ---- */

static void read_mark(struct path_errand *errand)
{
    char mark[FOLDER_MARK_BYTES];
    folder_mark(errand->path, mark);
    strbuf_addf(&errand->text, "%s", mark);
}

static void report_errand(struct path_errand *errand)
{
    report_lines(errand->daemon, errand->ticket, &errand->text);
}

/* The topic goes on with a path, and the answer is its mark. */
static void look_at_folder(struct daemon *daemon, const struct effect *effect)
{
    struct path_errand errand = {
        .work = read_mark, .finish = report_errand, .ticket = effect->ticket};
    submit_errand(daemon, &errand, effect->text + strlen("folder "));
}

/* ---- the processes of an earlier job ---- */

static void note_marked(void *report, pid_t pid)
{
    if (((struct strbuf *)report)->length == 0)
        report_number(report, "pid", pid);
}

/* The errand's |path| is the variable. */
static void find_marked(struct path_errand *errand)
{
    proctable_find((const char *const[]){errand->path, errand->path}, note_marked, &errand->text);
}

/* Names this host in a report that is not empty. */
static void report_finding(struct path_errand *errand)
{
    if (errand->text.length > 0) {
        report_text(&errand->text, "host", errand->daemon->name);
        report_end(&errand->text);
    }
    report_errand(errand);
}

static void look_at_marked(struct daemon *daemon, const struct effect *effect)
{
    struct path_errand errand = {
        .work = find_marked, .finish = report_finding, .ticket = effect->ticket};
    submit_errand(daemon, &errand, effect->text + strlen("marked "));
}

/* ---- the stack of a task ---- */

/* A running debugger, in daemon->looks. */
struct look {
    struct list link;
    struct daemon *daemon;
    uint64_t epoch; /* of the request; a rejoin discards the result */
    uint64_t ticket;
    struct command *command;
    struct strbuf text;
};

static void look_free(struct look *look)
{
    list_remove(&look->link);
    strbuf_fini(&look->text);
    mem_free(look);
}

static void debugger_line(void *context, enum command_stream stream, const char *line)
{
    struct look *look = context;
    if (look->text.length + strlen(line) < LOOK_BYTES_MAX)
        strbuf_addf(&look->text, "%s\n", line);
}

static void debugger_ended(void *context, int wait_status, bool timed_out)
{
    struct look *look = context;
    struct daemon *daemon = look->daemon;
    if (timed_out)
        strbuf_addf(&look->text, "gdb took more than %d s and was ended\n", LOOK_LIMIT_S);
    if (strstr(strbuf_text(&look->text), "Operation not permitted"))
        strbuf_addf(&look->text,
                    "The system allows no debugger here: see ptrace(2), " PATH_DEBUGGER_RULE "\n");
    const bool is_missing = str_has_prefix(strbuf_text(&look->text), SPAWN_NOT_STARTED);
    if (look->epoch == daemon->epoch && is_missing)
        report_result(daemon, look->ticket, STATUS_NO_FILE,
                      "gdb: is not on this host; install it to see stacks\n");
    else if (look->epoch == daemon->epoch)
        report_lines(daemon, look->ticket, &look->text);
    look_free(look);
}

static int debugger_start(struct look *look, uint32_t pid)
{
    static const char *const without[] = {"DEBUGINFOD_URLS", NULL}; /* gdb would use the network */
    static char gdb[] = "gdb", batch[] = "-batch", no_init[] = "-nx", at[] = "-p", ex[] = "-ex";
    static char trace[] = "thread apply all backtrace";
    const struct command_handler handler = {look, debugger_line, debugger_ended};
    char number[16];
    char *argv[] = {gdb, batch, no_init, at, number, ex, trace, NULL};
    int failure = ENOMEM;
    str_format(number, sizeof(number), "%u", pid);
    char **environment = spawn_environment(environ, NULL, 0, without);
    if (environment)
        look->command = command_start(look->daemon->loop, look->daemon->pids, argv, environment, -1,
                                      LOOK_LIMIT_S * NS_PER_S, &handler, &failure);
    mem_free(environment);
    return look->command ? 0 : failure;
}

static void look_at_stack(struct daemon *daemon, const struct effect *effect)
{
    char words[256];
    uint32_t pid = effect->pid;
    const char *node = remotes_locate(daemon->remotes, &pid);
    if (node) {
        str_format(words, sizeof(words), "it runs on compute node %s; run `gdb -p %u` there\n",
                   node, pid);
        report_result(daemon, effect->ticket, STATUS_NOT_IMPL, words);
        return;
    }
    if (pid <= 1) {
        report_result(daemon, effect->ticket, STATUS_NO_TASK, NULL);
        return;
    }
    struct look *look = mem_calloc(1, sizeof(*look));
    if (!look) {
        report_result(daemon, effect->ticket, STATUS_NO_MEM, NULL);
        return;
    }
    look->daemon = daemon;
    look->epoch = daemon->epoch;
    look->ticket = effect->ticket;
    list_push_back(&daemon->looks, &look->link);
    const int failure = debugger_start(look, effect->pid);
    if (failure == 0)
        return;
    look_free(look);
    str_format(words, sizeof(words), "gdb: %s\n", strerror(failure));
    report_result(daemon, effect->ticket, STATUS_NO_FILE, words);
}

/* ---- dispatch ---- */

void perform_look(struct daemon *daemon, struct effect *effect)
{
    static const struct {
        const char *topic;
        void (*look)(struct daemon *daemon, const struct effect *effect);
    } looks[] = {{"host", begin_host},
                 {"log", look_at_log},
                 {"stack", look_at_stack},
                 {"tasks", look_at_tasks},
                 {"changes", look_at_tasks},
                 {"paths", look_at_paths},
                 {"addresses", look_at_paths},
                 {"folder ", look_at_folder},
                 {"settings", look_at_settings},
                 {"marked ", look_at_marked}};
    ARRAY_EACH(row, looks, ARRAY_LEN(looks)) {
        if (str_has_prefix(effect->text, row->topic)) {
            row->look(daemon, effect);
            return;
        }
    }
    report_result(daemon, effect->ticket, STATUS_NOT_FOUND, NULL);
}

void looks_end(struct daemon *daemon)
{
    samples_free(daemon);
    LIST_EACH_ENTRY(struct look, look, &daemon->looks, link) {
        command_destroy(look->command);
        look_free(look);
    }
}
