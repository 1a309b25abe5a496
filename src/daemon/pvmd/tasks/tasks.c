/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the settings of tasks, and performs the effects for children.
 *
 * The core sends EFFECT_CHILD_START. The process is started here by os/child.h, in an errand, or by
 * the agent of a compute node (pvmd/nodes/pool.h). The core then gets EVENT_CHILD_STARTED, the
 * child's output, and last EVENT_CHILD_EXITED. The watchdog learns of a process of this host before
 * the core does, and ends it if the daemon is killed. */
#include "pvmd/tasks/tasks.h"

#include "base/command_words.h"
#include "base/environment.h"
#include "base/mem.h"
#include "base/ranks.h"
#include "base/str.h"
#include "os/expand.h"
#include "os/spawn.h"
#include "pvmd/common/arch.h"
#include "pvmd/common/bound_child.h"
#include "pvmd/common/proxy.h"
#include "pvmd/conns/conns.h"
#include "pvmd/conns/share.h"
#include "pvmd/hosts/bundle_cache.h"
#include "pvmd/nodes/pool.h"
#include "pvmd/nodes/remote_node.h"
#include "pvmd/root.h"
#include "pvmd/state/path_errand.h"
#include "pvmd/state/program_holds.h"
#include "pvmd/state/supervise.h"
#include "pvmd/tasks/folder_entry.h"
#include "pvmd/tasks/own_library.h"
#include "pvmd/tasks/owned.h"
#include "pvmd/tasks/rank_libraries.h"
#include "pvmd/tasks/users_software.h"
#include "settings/settings.h"
#include "wire/status.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* ---- events ---- */

static void got_started(void *context, uint64_t ticket, enum child_result result, uint32_t pid,
                        const char *error)
{
    static const int32_t codes[] = {[CHILD_STARTED] = STATUS_OK,
                                    [CHILD_NO_FILE] = STATUS_NO_FILE,
                                    [CHILD_NO_RESOURCES] = STATUS_OUT_OF_RES};
    struct daemon *daemon = context;
    struct event event = {.kind = EVENT_CHILD_STARTED, .ticket = ticket, .status = codes[result]};
    if (result == CHILD_STARTED) {
        event.pid = pid;
        supervise_task(daemon, (pid_t)pid, true);
    } else {
        event.text = error;
        program_holds_end_task(ticket);
        log_line(daemon->log, LOG_LEVEL_INFO, "%s", error);
    }
    daemon_event(daemon, &event);
}

static void got_output(void *context, uint64_t ticket, struct slice bytes)
{
    struct event event = {.kind = EVENT_CHILD_OUTPUT, .ticket = ticket, .bytes = bytes};
    daemon_event(context, &event);
}

static void got_errors(void *context, uint64_t ticket, struct slice bytes)
{
    struct event event = {
        .kind = EVENT_CHILD_OUTPUT, .ticket = ticket, .bytes = bytes, .is_errors = true};
    daemon_event(context, &event);
}

static void got_fed(void *context, uint64_t ticket)
{
    daemon_event(context, &(struct event){.kind = EVENT_CHILD_FED, .ticket = ticket});
}

static void got_drained(void *context, uint64_t ticket)
{
    daemon_event(context, &(struct event){.kind = EVENT_CHILD_DRAINED, .ticket = ticket});
}

static void got_exited(void *context, uint64_t ticket, const struct child_end *end)
{
    struct daemon *daemon = context;
    supervise_task(daemon, (pid_t)end->pid, false);
    program_holds_end_task(ticket);
    struct event event = {
        .kind = EVENT_CHILD_EXITED, .ticket = ticket, .wait_status = end->wait_status};
    event.pid = end->pid;
    event.usage = (struct usage){end->usage.user_us, end->usage.system_us, end->usage.memory_kib};
    if (daemon->config->pool.provider && daemon->config->pool.policy->has_proxy)
        dir_remove_token(daemon->dir, ticket);
    share_look(daemon, ticket);
    daemon_event(daemon, &event);
}

/* ---- settings ---- */

static char default_root[PATH_MAX]; /* stands in for PVM_ROOT; empty if there is no such folder */

static void find_default_root(const char *own_path)
{
    char path[PATH_MAX] = PVM_ROOT_DEFAULT;
    const char *slash = strrchr(own_path, '/');
    if (*path && *path != '/' && slash)
        str_format(path, sizeof(path), "%.*s/../%s", (int)(slash - own_path), own_path,
                   PVM_ROOT_DEFAULT);
    if (*path != '/' || !realpath(path, default_root))
        *default_root = '\0';
}

static char *get_variable(const char *name)
{
    char *value = getenv(name);
    return !value && *default_root && str_equal(name, "PVM_ROOT") ? default_root : value;
}

/* The defaults for the hostfile options ep=, wd= and bx= (HF-7). */
static const char *default_search(void)
{
    const char *path = settings_text(SETTING_PVM_PATH);
    if (path)
        return path;
    return settings_text(SETTING_PVM_ROOT) || *default_root
               ? "$HOME/pvm3/bin/$PVM_ARCH:$PVM_ROOT/bin/$PVM_ARCH"
               : "$HOME/pvm3/bin/$PVM_ARCH";
}

static const char *default_directory(void)
{
    const char *directory = settings_text(SETTING_PVM_WD);
    if (directory)
        return directory;
    directory = getenv("HOME");
    return directory && *directory ? directory : "/";
}

static const char *default_debugger(void)
{
    return settings_text(SETTING_PVM_ROOT) ? "$PVM_ROOT/lib/debugger" : "";
}

static const char *given_or(const char *given, const char *standard)
{
    return given && *given ? given : standard;
}

static char last_directory[PATH_MAX]; /* the last that was asked for; "" if entering it failed */

static void warn_of_directory(const struct daemon *daemon, const char *directory, int failure)
{
    if (!failure)
        return;
    *last_directory = '\0';
    log_line(daemon->log, LOG_LEVEL_WARN, "working directory \"%s\": %s; staying where we are",
             directory, strerror(failure));
}

static void change_directory(struct path_errand *errand)
{
    errand->failure = chdir(errand->path) < 0 ? errno : 0;
}

static void directory_changed(struct path_errand *errand)
{
    warn_of_directory(errand->daemon, errand->path, errand->failure);
}

/* Tasks inherit the daemon's directory, so later starts wait for this errand. The first call comes
 * before the loop runs, and may block. */
static void enter_directory(struct daemon *daemon, const char *directory, bool is_first)
{
    struct path_errand errand = {
        .errand.holds_others = true, .work = change_directory, .finish = directory_changed};
    if (*directory && str_equal(directory, last_directory))
        return;
    str_copy(last_directory, sizeof(last_directory), directory);
    if (is_first)
        warn_of_directory(daemon, directory, chdir(directory) < 0 ? errno : 0);
    else if (!path_errand_submit(daemon, &errand, directory))
        warn_of_directory(daemon, directory, ENOMEM);
}

static char *variable_of_node(const char *name)
{
    return str_equal(name, "PVM_ARCH") ? (char *)arch_name_of_nodes() : get_variable(name);
}

/* Returns |search| expanded for compute nodes, followed by |here|. */
static char *search_of_nodes(const char *search, const char *here)
{
    char *nodes = expand_variables(search, variable_of_node);
    struct strbuf both = {0};
    strbuf_addf(&both, "%s:%s", nodes ? nodes : "", here ? here : "");
    mem_free(nodes);
    char *result = both.failed || !nodes || !here ? NULL : mem_strdup(strbuf_text(&both));
    strbuf_fini(&both);
    return result;
}

static void apply_settings(struct daemon *daemon, const char *search, const char *directory,
                           const char *debugger)
{
    const bool is_first = !daemon->tasks.search;
    char *new_search = expand_variables(given_or(search, default_search()), get_variable);
    char *node_search = search_of_nodes(given_or(search, default_search()), new_search);
    char *new_debugger = expand_variables(given_or(debugger, default_debugger()), get_variable);
    char *new_directory = expand_variables(given_or(directory, default_directory()), get_variable);
    if (new_search && node_search && new_debugger && new_directory) {
        mem_free(daemon->tasks.search);
        mem_free(daemon->tasks.node_search);
        mem_free(daemon->tasks.debugger);
        daemon->tasks = (struct task_settings){
            .search = new_search, .node_search = node_search, .debugger = new_debugger};
        daemon->tasks.has_directory = *given_or(directory, "") || settings_text(SETTING_PVM_WD);
        enter_directory(daemon, new_directory, is_first);
    } else {
        log_line(daemon->log, LOG_LEVEL_ERROR, "no memory for the settings of tasks");
        mem_free(new_search);
        mem_free(node_search);
        mem_free(new_debugger);
    }
    mem_free(new_directory);
}

void perform_configure(struct daemon *daemon, struct effect *effect)
{
    struct host_size *size = &daemon->size;
    const struct host_spec *own = effect->start.spec;
    const char *load = own ? own->load : daemon->config->load;
    const char *memfree = own ? own->memfree : daemon->config->memfree;
    apply_settings(daemon, effect->text, effect->text2, effect->text3);
    if (effect->count > 0)
        str_format(size->slots, sizeof(size->slots), "PVM_HOST_SLOTS=%d", (int)effect->count);
    if (effect->status >= 0)
        str_format(size->gpus, sizeof(size->gpus), "PVM_HOST_GPUS=%d", (int)effect->status);
    if (load)
        str_format(size->load, sizeof(size->load), "PVM_HOST_LOAD=%s", load);
    if (memfree)
        str_format(size->memfree, sizeof(size->memfree), "PVM_HOST_MEMFREE=%s", memfree);
}

static int children_open(struct daemon *daemon)
{
    const struct child_handler handler = {.context = daemon,
                                          .log = daemon->log,
                                          .started = got_started,
                                          .output = got_output,
                                          .errors = got_errors,
                                          .fed = got_fed,
                                          .drained = got_drained,
                                          .exited = got_exited};
    daemon->children = children_create(daemon->loop, daemon->pids, &handler);
    return daemon->children ? 0 : -1;
}

int tasks_start(struct daemon *daemon)
{
    if (children_open(daemon) < 0)
        return -1;
    find_default_root(daemon->own_path);
    rank_libraries_locate(daemon->own_path);
    users_software_locate(daemon->own_path);
    own_library_locate(daemon->own_path, daemon->dir);
    apply_settings(daemon, NULL, NULL, NULL);
    return 0;
}

int tasks_restart(struct daemon *daemon)
{
    children_destroy(daemon->children);
    return children_open(daemon);
}

void tasks_destroy(struct daemon *daemon)
{
    children_destroy(daemon->children);
    daemon->children = NULL;
    mem_free(daemon->tasks.search);
    mem_free(daemon->tasks.node_search);
    mem_free(daemon->tasks.debugger);
    daemon->tasks = (struct task_settings){0};
}

/* ---- effects ---- */

/* The child's PVM_DEBUGGER overrides the daemon's, and that the hostfile's (API-32). */
static const char *debugger_of(const struct daemon *daemon, const struct child_start *child)
{
    static const char name[] = "PVM_DEBUGGER=";
    for (const char *const *entry = child->environment; entry && *entry; entry++)
        if (str_has_prefix(*entry, name) && (*entry)[strlen(name)])
            return *entry + strlen(name);
    const char *ours = settings_text(SETTING_PVM_DEBUGGER);
    return ours ? ours : daemon->tasks.debugger;
}

/* Runs this program as a proxy, with the listening socket for its group as stdin. */
static void start_proxy(struct daemon *daemon, const struct effect *effect)
{
    static const char *const argv[] = {"-relay", NULL};
    const struct child_request request = {.file = daemon->own_path,
                                          .argv = argv,
                                          .environment = effect->child.environment,
                                          .input = proxy_listen(daemon->dir, effect->ticket),
                                          .errands = daemon->errands};
    char error[CHILD_ERROR_BYTES] = "no socket for the proxy of a group";
    enum child_result result = CHILD_NO_RESOURCES;
    uint32_t pid = 0;
    if (request.input >= 0) {
        result = child_start(daemon->children, effect->ticket, &request, &pid, error);
        close(request.input);
    }
    if (result != CHILD_STARTING)
        got_started(daemon, effect->ticket, result, pid, error);
}

/* Returns the environment with the proxy's socket in place of ours, a bundle's libraries and the
 * host's size, or NULL if it needs none. Free it with mem_free(); the strings last as long as the
 * effect. */
static char **adapt_environment(struct daemon *daemon, const struct child_start *child)
{
    struct arena *arena = &daemon->effects.arena;
    char path[DIR_PATH_BYTES_MAX];
    struct strbuf text = {0};
    const char *libraries = bundle_cache_library_path(child->environment, &text);
    if (child->proxy)
        proxy_path(daemon->dir, child->proxy, path);
    const char *const proxy[] = {child->proxy ? arena_format(arena, "PVMSOCK=%s", path) : NULL,
                                 NULL};
    const char *const search[] = {libraries ? arena_strdup(arena, libraries) : NULL, NULL};
    const struct host_size *size = &daemon->size;
    const char *const options[] = {size->slots, size->gpus, size->load, size->memfree};
    const char *given[ARRAY_LEN(options) + 1] = {0};
    for (size_t i = 0, count = 0; i < ARRAY_LEN(options); i++)
        if (*options[i])
            given[count++] = options[i];
    const char *const *const lists[] = {child->environment, proxy, search, given};
    strbuf_fini(&text);
    const bool differs = *proxy || *search || *given;
    return differs ? spawn_environment(NULL, lists, ARRAY_LEN(lists), NULL) : NULL;
}

static enum child_result start_bound(struct daemon *daemon, const struct effect *effect,
                                     const struct child_request *request, uint32_t *pid,
                                     char error[CHILD_ERROR_BYTES])
{
    const struct slurm_node *node = daemon->config->pool.job.nodes;
    const struct bound_request bound = {*request, effect->child.place, node->cpus_per_task,
                                        node->gpus_per_task};
    return bound_child_start(daemon->children, effect->ticket, &bound, pid, error);
}

static void start_here(struct daemon *daemon, const struct effect *effect,
                       struct child_request request)
{
    char **environment = adapt_environment(daemon, &effect->child);
    if (environment)
        request.environment = (const char *const *)environment;
    request.errands = daemon->errands;
    request.prepare = bundle_cache_mend;
    request.library_path = own_library_variable;
    char error[CHILD_ERROR_BYTES];
    uint32_t pid = 0;
    const enum child_result result = daemon->config->pool.is_only_node &&
                                             effect->child.place.together
                                         ? start_bound(daemon, effect, &request, &pid, error)
                                         : child_start(daemon->children, effect->ticket, &request,
                                                       &pid, error);
    mem_free(environment);
    if (result != CHILD_STARTING)
        got_started(daemon, effect->ticket, result, pid, error);
}

/* After a success the node's agent answers. */
static void start_far(struct daemon *daemon, struct effect *effect,
                      const struct child_request *request)
{
    char error[CHILD_ERROR_BYTES];
    const enum child_result result = pool_load(daemon, effect, request, error);
    if (result != CHILD_STARTED)
        got_started(daemon, effect->ticket, result, 0, error);
}

/* Returns a copy of |list| with |word| in place of |old|, or at its end if |old| is NULL. Returns
 * NULL without memory, or if |word| is NULL. */
static const char *const *replace_word(struct arena *arena, const char *const *list,
                                       const char *old, const char *word)
{
    const size_t count = str_list_length(list);
    const char **copy = word ? arena_calloc(arena, count + 2, sizeof(*copy)) : NULL;
    for (size_t i = 0; copy && i <= count; i++)
        copy[i] = list[i] == old ? word : list[i];
    return copy;
}

/* Returns LD_LIBRARY_PATH with the libraries of a copy before |others|. NULL without memory. */
static const char *prepend_libraries(struct arena *arena, const struct child_start *child,
                                     const char *others)
{
    const char *own = child->found ? child->found->libraries : "";
    return arena_format(arena, LOADER_PATH "%s%s%s", own, *own && others && *others ? ":" : "",
                        others ? others : "");
}

/* Of two variables with one name the later counts. Returns NULL if there is none. */
static const char *find_variable(const struct child_start *child, const char *prefix)
{
    const char *found = NULL;
    for (const char *const *at = child->environment; *at; at++)
        if (str_has_prefix(*at, prefix))
            found = *at;
    return found;
}

static bool is_rank(const struct child_start *child)
{
    return child->owned.is_first && rank_libraries_exist() &&
           environment_value(child->environment, RANKS_VARIABLE "=");
}

/* Returns |variable|, which sets LD_LIBRARY_PATH, with the libraries of a bundle and those for MPI.
 * Returns NULL without memory. */
static const char *extend_for_rank(struct arena *arena, const char *variable)
{
    struct strbuf text = {0};
    const char *whole = bundle_cache_library_path((const char *const[]){variable, NULL}, &text);
    const char *path = rank_libraries_path(arena, (whole ? whole : variable) + strlen(LOADER_PATH));
    strbuf_fini(&text);
    return path ? arena_format(arena, LOADER_PATH "%s", path) : NULL;
}

/* Returns 0, or -1 without memory. */
static int add_mpi_libraries(struct arena *arena, struct child_start *child)
{
    if (!is_rank(child))
        return 0;
    const char *path = find_variable(child, LOADER_PATH);
    const char *preload = find_variable(child, LOADER_PRELOAD);
    const char *hooked = rank_libraries_preload(arena,
                                                preload ? preload + strlen(LOADER_PRELOAD) : NULL);
    const char *const *list = replace_word(arena, child->environment, path,
                                           extend_for_rank(arena, path ? path : LOADER_PATH));
    if (!list || !hooked)
        return -1;
    child->environment = replace_word(arena, list, preload,
                                      arena_format(arena, LOADER_PRELOAD "%s", hooked));
    return child->environment ? 0 : -1;
}

/* Puts the libraries of a copy before the task's others. Returns 0, or -1 without memory. */
static int add_libraries(struct arena *arena, struct child_start *child)
{
    if (!child->found || !*child->found->libraries || child->is_proxy)
        return 0;
    const char *old = find_variable(child, LOADER_PATH);
    const char *others = old ? old + strlen(LOADER_PATH) : getenv("LD_LIBRARY_PATH");
    child->environment = replace_word(arena, child->environment, old,
                                      prepend_libraries(arena, child, others));
    return child->environment ? 0 : -1;
}

/* `env LD_LIBRARY_PATH=...` overwrites the variable, so the assignment gets the libraries of a copy
 * and of a bundle too. Returns 0, or -1 without memory. */
static int extend_assignment(struct arena *arena, struct child_start *child)
{
    struct strbuf text = {0};
    const char *old = child->is_proxy
                          ? NULL
                          : command_find_assignment(child->file, child->argv,
                                                    str_list_length(child->argv), LOADER_PATH);
    if (!old)
        return 0;
    const char *given = is_rank(child) ? extend_for_rank(arena, old) : old;
    const char *word = given ? prepend_libraries(arena, child, given + strlen(LOADER_PATH)) : NULL;
    if (bundle_cache_library_path((const char *const[]){word, NULL}, &text))
        word = arena_strdup(arena, text.text);
    strbuf_fini(&text);
    child->argv = replace_word(arena, child->argv, old, word);
    return child->argv ? 0 : -1;
}

void perform_child_start(struct daemon *daemon, struct effect *effect)
{
    const struct child_start *child = &effect->child;
    struct arena *arena = &daemon->effects.arena;
    if (owned_prepare(daemon, &effect->child) < 0 || add_mpi_libraries(arena, &effect->child) < 0 ||
        add_libraries(arena, &effect->child) < 0 || extend_assignment(arena, &effect->child) < 0) {
        got_started(daemon, effect->ticket, CHILD_NO_RESOURCES, 0, "no memory for a task");
        return;
    }
    const struct daemon_search search = daemon_search(daemon, child->file, child->caller,
                                                      child->compute_node);
    struct child_request request = {
        .file = search.file,
        .search = search.folders,
        .directory = child->directory,
        .host_name = child->compute_node ? NULL : daemon->name,
        .debugger = child->debug ? debugger_of(daemon, child) : NULL,
        .argv = child->argv,
        .environment = child->environment,
        .found = child->found ? *child->found : (struct program_found){0},
        .is_from_afar = effect->flag,
    };
    program_holds_begin_task(daemon, effect->ticket, &request.found);
    if (folder_entry_prepare(daemon, &effect->child, &request) < 0)
        got_started(daemon, effect->ticket, CHILD_NO_RESOURCES, 0, "no memory for a task");
    else if (child->is_proxy)
        start_proxy(daemon, effect);
    else if (child->compute_node && pool_is_far(daemon))
        start_far(daemon, effect, &request);
    else
        start_here(daemon, effect, request);
}

void perform_child_signal(struct daemon *daemon, struct effect *effect)
{
    if (remotes_signal(daemon->remotes, effect->pid, effect->signal))
        return;
    if (effect->pid <= 1 || child_signal(daemon->children, effect->pid, effect->signal))
        return;
    /* The process is not our child, so only its connection vouches for the pid. */
    if (effect->signal >= 0 && conns_have_pid(daemon, effect->pid))
        kill((pid_t)effect->pid, effect->signal);
}

void perform_child_input(struct daemon *daemon, struct effect *effect)
{
    child_send_input(daemon->children, effect->ticket, effect->bytes.data, effect->bytes.length);
    remotes_send_input(daemon->remotes, effect->ticket, effect->bytes);
}

void perform_child_pause(struct daemon *daemon, struct effect *effect)
{
    child_pause(daemon->children, effect->ticket, effect->flag);
    remotes_steer_output(daemon->remotes, effect->ticket,
                         effect->flag ? NODE_OUTPUT_PAUSE : NODE_OUTPUT_RESUME);
}

void perform_child_drain(struct daemon *daemon, struct effect *effect)
{
    child_drain(daemon->children, effect->ticket);
    remotes_steer_output(daemon->remotes, effect->ticket, NODE_OUTPUT_DRAIN);
}
