/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs the scheduler's commands for the core and reports their results as events. */
#include "pvmd/pool.h"

#include "base/mem.h"
#include "base/str.h"
#include "wire/status.h"
#include "os/clock.h"
#include "os/command.h"
#include "os/spawn.h"
#include "pvmd/node_listener.h"
#include "pvmd/scheduler.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

extern char **environ;

enum { LOCAL_NODES = 4 /* the default size of a local pool */, ARGUMENTS_MAX = POOL_NODES_MAX / 8 };
#define SCHEDULER_LIMIT_NS UINT64_C(30000000000)
#define NODES_READY_LIMIT_NS UINT64_C(1800000000000) /* granted nodes boot and run a prolog */
#define CHECKS_APART_NS UINT64_C(10000000000)        /* at least, however many tasks fail */

/* NULL = the nodes are processes of this machine. */
static const struct scheduler *scheduler_of(const struct daemon *daemon)
{
    return scheduler_find(daemon->config->pool.provider);
}

bool pool_is_far(const struct daemon *daemon)
{
    return scheduler_of(daemon) != NULL;
}

/* ---- a running command ---- */

enum job_state {
    JOB_QUERY, /* a list of nodes or a check; all others hold an allocation */
    JOB_ASKING,
    JOB_GRANTED,
    JOB_RELEASED /* the core no longer tracks it */
};

/* Lives until its command ends. No effect frees it: effects also come from inside its callbacks. */
struct job {
    struct list link;
    struct daemon *daemon;
    enum job_state state;
    uint64_t ticket;
    uint64_t limit_at_ns; /* deadline in JOB_ASKING */
    struct command *command;
    int hold; /* the command's stdin */
    bool is_checked; /* the last check asked about it */
    char id[128]; /* the scheduler's id of the allocation */
    struct strbuf names;
    uint32_t count;
    char why[256];
};

/* Closes the script's input. The script then frees the allocation, even one granted later. */
static void job_release(struct job *job)
{
    if (job->hold >= 0)
        close(job->hold);
    job->hold = -1;
    job->state = JOB_RELEASED;
}

static void job_destroy(struct job *job)
{
    list_remove(&job->link);
    job_release(job);
    strbuf_fini(&job->names);
    mem_free(job);
}

static struct job *job_find(const struct daemon *daemon, uint64_t ticket)
{
    LIST_EACH(pos, following, &daemon->pool.jobs) {
        struct job *job = LIST_ENTRY(pos, struct job, link);
        if (job->state != JOB_QUERY && job->ticket == ticket)
            return job;
    }
    return NULL;
}

static char **environment_of(const struct daemon *daemon, const struct scheduler *scheduler,
                             uint64_t count_min)
{
    const struct pool_settings *settings = &daemon->config->pool;
    char least[24];
    str_format(least, sizeof(least), "%llu", (unsigned long long)count_min);
    const char *texts[] = {least, scheduler->allocate, scheduler->free,
                           settings->partition, settings->is_given ? "1" : NULL};
    static const char *const names[] = {"PVM_MIN_NODES", "PVM_ALLOC", "PVM_FREE",
                                        "PVM_PARTITION", "PVM_POOL_GIVEN"};
    static char words[ARRAY_LEN(names)][2048]; /* valid until the next call */
    const char *added[ARRAY_LEN(names) + 1];
    size_t count = 0;
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        if (!texts[i])
            continue;
        str_format(words[i], sizeof(words[i]), "%s=%s", names[i], texts[i]);
        added[count++] = words[i];
    }
    added[count] = NULL;
    const char *const *const lists[] = {added};
    /* The watchdog kills processes that have PVMSOCK. This one must survive to free the nodes. */
    static const char *const without[] = {"PVMSOCK", NULL};
    return spawn_environment(environ, lists, 1, without);
}

/* Runs |script| with the NULL-terminated |arguments|. It is a query if |count_min| is 0, else it
 * holds at least that many nodes. On failure returns NULL with the reason in |why|. */
static struct job *job_start(struct daemon *daemon, struct command_handler handler,
                             const char *script, const char *const *arguments, uint64_t count_min,
                             char why[CHILD_ERROR_BYTES])
{
    const char *argv[ARGUMENTS_MAX + 5] = {"sh", "-c", script, "pvm-nodes"};
    size_t count = 4;
    while (*arguments && count < ARRAY_LEN(argv) - 1)
        argv[count++] = *arguments++;
    struct job *job = *arguments ? NULL : mem_calloc(1, sizeof(*job));
    char **environment = environment_of(daemon, scheduler_of(daemon), count_min);
    int pipe_ends[2] = {-1, -1};
    int failure = !job || !environment ? ENOMEM : spawn_pipe(&pipe_ends[0], &pipe_ends[1]);
    if (!failure) {
        handler.context = job;
        fcntl(pipe_ends[0], F_SETFL, 0);
        *job = (struct job){.daemon = daemon, .hold = pipe_ends[1]};
        strbuf_init(&job->names);
        list_push_back(&daemon->pool.jobs, &job->link);
        job->command =
            command_start(daemon->loop, daemon->pids, (char *const *)(uintptr_t)argv, environment,
                          pipe_ends[0], count_min ? 0 : SCHEDULER_LIMIT_NS, &handler, &failure);
        close(pipe_ends[0]);
        if (failure)
            job_destroy(job);
    } else {
        mem_free(job);
    }
    mem_free(environment);
    if (!failure)
        return job;
    str_copy(why, CHILD_ERROR_BYTES, strerror(failure));
    return NULL;
}

static void set_timer(struct daemon *daemon)
{
    uint64_t at_ns = UINT64_MAX;
    LIST_EACH(pos, following, &daemon->pool.jobs) {
        const struct job *job = LIST_ENTRY(pos, struct job, link);
        if (job->state == JOB_ASKING)
            at_ns = MIN_OF(at_ns, job->limit_at_ns);
        else if (job->state == JOB_GRANTED && !daemon->pool.is_checking)
            at_ns = MIN_OF(at_ns, daemon->pool.check_at_ns);
    }
    loop_timer_set(daemon->pool.timer, at_ns);
}

/* ---- the list of nodes ---- */

static void list_line(void *context, enum command_stream stream, const char *line)
{
    struct job *job = context;
    if (stream == COMMAND_ERRORS)
        str_copy(job->why, sizeof(job->why), line);
    else
        strbuf_addf(&job->names, "%s%s", job->count++ ? " " : "", line);
}

static void list_ended(void *context, int wait_status, bool timed_out)
{
    struct job *job = context;
    const uint32_t size = job->daemon->config->pool.size;
    struct event event = {.kind = EVENT_POOL_OPENED,
                          .count = size ? MIN_OF(size, job->count) : job->count,
                          .text = strbuf_text(&job->names)};
    if (timed_out)
        str_copy(job->why, sizeof(job->why), "the scheduler did not answer in time");
    if (wait_status != 0 || job->count == 0) {
        event.status = STATUS_OUT_OF_RES;
        event.text = job->why[0] ? job->why : "the scheduler lists no nodes";
    }
    daemon_event(job->daemon, &event);
    job_destroy(job);
}

/* ---- an allocation ---- */

static void grant(struct job *job)
{
    struct event event = {.kind = EVENT_POOL_ALLOCATED,
                          .ticket = job->ticket,
                          .count = job->count,
                          .text = strbuf_text(&job->names)};
    job->state = JOB_GRANTED;
    daemon_event(job->daemon, &event);
    set_timer(job->daemon);
}

static void refuse(struct job *job, const char *why)
{
    struct event event = {.kind = EVENT_POOL_ALLOCATED,
                          .ticket = job->ticket,
                          .status = STATUS_OUT_OF_RES,
                          .text = why};
    job_release(job);
    daemon_event(job->daemon, &event);
}

static void holder_line(void *context, enum command_stream stream, const char *line)
{
    struct job *job = context;
    if (job->state != JOB_ASKING)
        return;
    if (stream == COMMAND_OUTPUT && !job->id[0]) {
        str_copy(job->id, sizeof(job->id), line);
        job->limit_at_ns = clock_now_ns() + NODES_READY_LIMIT_NS;
        log_line(job->daemon->log, LOG_LEVEL_INFO, "allocation %s: waiting for its nodes", job->id);
    } else if (stream == COMMAND_OUTPUT && str_equal(line, SCHEDULER_GRANTED)) {
        grant(job);
    } else {
        list_line(job, stream, line);
    }
}

static void holder_ended(void *context, int wait_status, bool timed_out)
{
    struct job *job = context;
    (void)wait_status;
    (void)timed_out;
    if (job->state == JOB_ASKING)
        refuse(job, job->why[0] ? job->why : "the scheduler gave no reason");
    else if (job->state == JOB_GRANTED)
        daemon_event(job->daemon, &(struct event){.kind = EVENT_POOL_LOST, .ticket = job->ticket});
    job_destroy(job);
}

/* ---- one check for all allocations ---- */

static void check_line(void *context, enum command_stream stream, const char *line)
{
    static const char lost[] = SCHEDULER_LOST "\n";
    const struct job *check = context;
    LIST_EACH(pos, following, &check->daemon->pool.jobs) {
        const struct job *job = LIST_ENTRY(pos, struct job, link);
        if (stream == COMMAND_OUTPUT && job->state == JOB_GRANTED && job->is_checked &&
            str_equal(job->id, line))
            (void)!write(job->hold, lost, strlen(lost)); /* holder_ended() follows */
    }
}

static void check_ended(void *context, int wait_status, bool timed_out)
{
    struct job *check = context;
    (void)wait_status; /* if the scheduler does not answer, assume that no allocation is lost */
    (void)timed_out;
    check->daemon->pool.is_checking = false;
    set_timer(check->daemon);
    job_destroy(check);
}

static void check_start(struct daemon *daemon, uint64_t now_ns)
{
    static const struct command_handler handler = {.line = check_line, .ended = check_ended};
    const struct scheduler *scheduler = scheduler_of(daemon);
    const char *ids[ARGUMENTS_MAX + 1] = {NULL};
    char why[CHILD_ERROR_BYTES];
    size_t count = 0;
    LIST_EACH(pos, following, &daemon->pool.jobs) {
        struct job *job = LIST_ENTRY(pos, struct job, link);
        job->is_checked = job->state == JOB_GRANTED && count < ARGUMENTS_MAX;
        if (job->is_checked)
            ids[count++] = job->id;
    }
    daemon->pool.checked_at_ns = now_ns;
    daemon->pool.check_at_ns = now_ns + scheduler->check_every_ns;
    daemon->pool.is_checking = count && job_start(daemon, handler, scheduler->check, ids, 0, why);
}

void pool_check_soon(struct daemon *daemon)
{
    if (!daemon->pool.timer)
        return;
    daemon->pool.check_at_ns = daemon->pool.checked_at_ns + CHECKS_APART_NS;
    set_timer(daemon);
}

static void timer_ready(void *context)
{
    struct daemon *daemon = context;
    const uint64_t now_ns = clock_now_ns();
    LIST_EACH(pos, following, &daemon->pool.jobs) {
        struct job *job = LIST_ENTRY(pos, struct job, link);
        if (job->state == JOB_ASKING && job->limit_at_ns <= now_ns)
            refuse(job, job->id[0] ? "they were granted, but did not get ready in time"
                                   : "the scheduler did not answer in time");
    }
    if (!daemon->pool.is_checking && daemon->pool.check_at_ns <= now_ns)
        check_start(daemon, now_ns);
    set_timer(daemon);
}

/* ---- effects ---- */

void perform_pool_open(struct daemon *daemon, struct effect *effect)
{
    (void)effect;
    const struct scheduler *scheduler = scheduler_of(daemon);
    const uint32_t size = daemon->config->pool.size;
    struct event event = {.kind = EVENT_POOL_OPENED, .count = size ? size : LOCAL_NODES};
    char why[CHILD_ERROR_BYTES];
    if (scheduler) {
        daemon->pool.timer = loop_timer_open(daemon->loop, timer_ready, daemon);
        daemon->pool.check_at_ns = clock_now_ns() + scheduler->check_every_ns;
    }
    if (scheduler && (!daemon->pool.timer || node_listener_open(daemon) < 0)) {
        event.status = STATUS_OUT_OF_RES;
        event.text = "this daemon cannot listen for compute nodes; see its log";
    } else if (scheduler && scheduler->list) {
        static const char *const nothing[] = {NULL};
        static const struct command_handler handler = {.line = list_line, .ended = list_ended};
        if (job_start(daemon, handler, scheduler->list, nothing, 0, why))
            return;
        event.status = STATUS_OUT_OF_RES;
        event.text = why;
    }
    daemon_event(daemon, &event);
}

/* Returns |first|, the words of |text| and NULL. Modifies |text|; the caller frees the array. */
static const char **split(const char *first, char *text)
{
    size_t count = 3, at = 0;
    for (const char *c = text; *c; c++)
        count += *c == ' ';
    const char **words = mem_calloc(count, sizeof(*words));
    char *rest = NULL;
    if (!words)
        return NULL;
    words[at++] = first;
    for (char *word = strtok_r(text, " ", &rest); word; word = strtok_r(NULL, " ", &rest))
        words[at++] = word;
    return words;
}

/* Returns 0, or -1 with the reason in |why|. */
static int request_allocation(struct daemon *daemon, const struct effect *effect,
                              char why[CHILD_ERROR_BYTES])
{
    static const struct command_handler handler = {.line = holder_line, .ended = holder_ended};
    char count[24];
    char *names = mem_strdup(effect->text);
    str_format(count, sizeof(count), "%llu", (unsigned long long)effect->count);
    str_copy(why, CHILD_ERROR_BYTES, "no memory");
    const char **arguments = names ? split(count, names) : NULL;
    struct job *job = arguments ? job_start(daemon, handler, scheduler_hold_script, arguments,
                                            effect->flag ? 1 : effect->count, why)
                                : NULL;
    mem_free(arguments);
    mem_free(names);
    if (!job)
        return -1;
    job->state = JOB_ASKING;
    job->ticket = effect->ticket;
    job->limit_at_ns = clock_now_ns() + SCHEDULER_LIMIT_NS;
    set_timer(daemon);
    return 0;
}

void perform_pool_allocate(struct daemon *daemon, struct effect *effect)
{
    char why[CHILD_ERROR_BYTES];
    struct event event = {
        .kind = EVENT_POOL_ALLOCATED, .ticket = effect->ticket, .count = effect->count};
    if (pool_is_far(daemon) && !daemon->config->pool.is_given) {
        if (request_allocation(daemon, effect, why) == 0)
            return;
        event.status = STATUS_OUT_OF_RES;
        event.text = why;
    }
    daemon_event(daemon, &event);
}

void perform_pool_free(struct daemon *daemon, struct effect *effect)
{
    struct job *job = job_find(daemon, effect->ticket);
    if (job)
        job_release(job);
}

void pool_destroy(struct daemon *daemon)
{
    LIST_EACH(pos, following, &daemon->pool.jobs) {
        struct job *job = LIST_ENTRY(pos, struct job, link);
        if (job->state == JOB_QUERY)
            command_destroy(job->command);
        else
            command_release(job->command);
        job_destroy(job);
    }
    loop_timer_close(daemon->pool.timer);
    daemon->pool.timer = NULL;
    daemon->pool.is_checking = false;
    node_listener_close(daemon);
}

/* ---- loading ---- */

static const char *allocation_name(const struct daemon *daemon, uint64_t ticket)
{
    const struct job *job = job_find(daemon, ticket);
    const char *given = getenv("SLURM_JOB_ID");
    return job ? job->id : given ? given : "0";
}

enum child_result pool_load(struct daemon *daemon, const struct effect *effect, const char *path,
                            const char *debugger, uint32_t *pid, char error[CHILD_ERROR_BYTES])
{
    const struct child_start *child = &effect->child;
    const char *load_command = scheduler_of(daemon)->load;
    char variables[LISTENER_VARIABLES][LISTENER_VARIABLE_BYTES], script[2048];
    size_t count = 0, variable_count = 0;
    while (child->argv[count])
        count++;
    while (child->environment[variable_count])
        variable_count++;
    load_command = load_command ? load_command : getenv("PVM_LOAD");
    str_format(script, sizeof(script), "%s \"$@\"", load_command ? load_command : "false");
    const char **argv = mem_calloc(count + 10, sizeof(*argv));
    const char **environment =
        mem_calloc(variable_count + LISTENER_VARIABLES + 2, sizeof(*environment));
    struct load *load = argv && environment
                            ? node_listener_expect(daemon, effect->ticket, child, variables)
                            : NULL;
    enum child_result result = CHILD_NO_RESOURCES;
    str_copy(error, CHILD_ERROR_BYTES, "no memory to load a task on a compute node");
    if (load) {
        const char *const first[] = {"-c", script, "pvm-load",
                                     allocation_name(daemon, child->allocation),
                                     child->compute_node, daemon->own_path, "-node"};
        size_t at = ARRAY_LEN(first);
        memcpy(argv, first, sizeof(first));
        if (debugger)
            argv[at++] = debugger;
        argv[at++] = path;
        memcpy(argv + at, child->argv, count * sizeof(*argv));
        memcpy(environment, child->environment, variable_count * sizeof(*environment));
        for (size_t i = 0; i < LISTENER_VARIABLES; i++)
            environment[variable_count + i] = variables[i];
        /* Hide the node agent from our watchdog: it needs time to remove its own socket. */
        environment[variable_count + LISTENER_VARIABLES] = "PVMSOCK=";
        const struct child_request request = {.file = "/bin/sh",
                                              .directory = child->directory,
                                              .argv = argv,
                                              .environment = environment};
        result = child_start(daemon->children, effect->ticket, &request, pid, error);
        if (result == CHILD_STARTED)
            node_listener_started(load, *pid);
        else
            node_listener_ended(daemon, effect->ticket, &(struct event){0});
    }
    mem_free(argv);
    mem_free(environment);
    return result;
}
