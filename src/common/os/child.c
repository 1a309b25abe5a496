/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Starts the processes of tasks, reads their output and reaps them.
 *
 * A start has three parts. child_start() makes the pipes in the loop. starting_work() finds the
 * program and waits for its exec; if the request names errands, it does so in a thread, since a
 * file server may block it. starting_finish() then lets the loop watch the pipes and the pid.
 *
 * The system may report the exit while output is still in the pipes. So child_ended() only notes
 * the exit, and child_finish() reports it after the last output. Otherwise the handler would learn
 * of a task's end before its last lines.
 */
#include "os/child.h"

#include "base/arena.h"
#include "base/check.h"
#include "base/command_words.h"
#include "base/environment.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/str.h"
#include "os/clock.h"
#include "os/child_find.h"
#include "os/child_input.h"
#include "os/child_request.h"
#include "os/fds.h"
#include "os/fitted.h"
#include "os/limits.h"
#include "os/linger.h"
#include "os/program_files.h"
#include "os/session.h"
#include "os/spawn.h"
#include "os/spill.h"
#include "system/descriptors.h"
#include "system/proctable.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

extern char **environ;

enum {
    PEAK_ERROR_KIB = 1024, /* the kernel counts resident pages only roughly */
    OUTPUT_PIECE_BYTES = 16 * 1024,
    OUTPUT_BYTES_PER_TURN = 64 * 1024,
    OUTPUT_BYTES_AFTER_END = 1024 * 1024 /* a full pipe, pipe(7); more is from other writers */
};

#define ECHO_NS UINT64_C(10000000000) /* see children_note_signal() */
#define STARVED_NS UINT64_C(200000000) /* until the next look at the memory */

enum { OUTPUT, ERRORS, STREAMS };

struct child_stream {
    int fd; /* -1 after end of file */
    bool is_marked; /* as idle */
    size_t owed_bytes; /* child_drain() waits for at most so many more */
    struct loop_watch *watch;
};

struct child {
    struct children *children;
    uint64_t ticket;
    pid_t pid;
    uint64_t inherited_kib; /* our peak memory at its start */
    struct child_stream streams[STREAMS];
    struct child_input *input; /* NULL = its input is not ours */
    struct pid_watch *end_watch; /* NULL once reaped */
    bool paused;
    bool is_draining;
    bool is_starved; /* its output waits for memory */
    bool ended; /* reaped, |end| is known */
    bool awaits_output; /* after its end */
    struct lingering linger;
    struct loop_timer *round; /* of |linger|; NULL before the first */
    struct child_end end;
};

/* A child from its request to its exec. */
struct starting {
    struct errand errand;
    struct list link; /* in children->starting, until children_destroy() */
    struct child *child;
    struct arena arena; /* with the strings of |request| */
    struct child_request request;
    struct spawn_plan plan;
    int input_copy; /* of the request's input; -1 = none */
    sigset_t mask;
    atomic_bool is_killed;
    pid_t noted_pid; /* while it is between clone and exec */
    enum child_result result;
    char path[CHILD_PATH_BYTES], error[CHILD_ERROR_BYTES];
};

struct children {
    struct loop *loop;
    struct pid_watcher *watcher;
    struct child_handler handler;
    struct map by_ticket;
    struct map by_pid;       /* those not reaped */
    struct list starting;    /* struct starting */
    sigset_t mask;           /* of the loop's thread */
    struct loop_timer *kick; /* goes on with children that starve, or ended while paused */
    bool is_retry_due, has_told_starving;
    /* our session has a terminal or is the starter's: children get their own */
    bool needs_sessions;
    bool needs_groups; /* the watchdog finds the descendants of a child by its process group */
    uint64_t echo_until_ns[32]; /* by signal */
};

static void finish_resumed(void *context);

struct children *children_create(struct loop *loop, struct pid_watcher *watcher,
                                 const struct child_handler *handler)
{
    struct children *children = mem_calloc(1, sizeof(*children));
    if (!children)
        return NULL;
    children->loop = loop;
    children->watcher = watcher;
    children->needs_sessions = !session_is_own();
    children->needs_groups = !proctable_is_direct();
    children->handler = *handler;
    list_init(&children->starting);
    pthread_sigmask(SIG_BLOCK, NULL, &children->mask);
    children->kick = loop_timer_open(loop, finish_resumed, children);
    if (!children->kick) {
        mem_free(children);
        return NULL;
    }
    return children;
}

static void stream_close(struct child_stream *stream)
{
    loop_watch_close(stream->watch);
    if (stream->fd >= 0)
        spill_close(stream->fd);
    *stream = (struct child_stream){.fd = -1};
}

static void stream_mark(struct child_stream *stream, bool is_idle)
{
    stream->is_marked = is_idle;
    descriptors_mark_idle(stream->fd, is_idle);
}

static void child_close_pipes(struct child *child)
{
    for (int i = 0; i < STREAMS; i++)
        stream_close(&child->streams[i]);
    child_input_close(child->input);
}

static bool child_has_output(const struct child *child)
{
    return child->streams[OUTPUT].fd >= 0 || child->streams[ERRORS].fd >= 0;
}

static void child_free(struct child *child)
{
    struct children *children = child->children;
    child_close_pipes(child);
    pid_watch_close(child->end_watch);
    loop_timer_close(child->round);
    map_remove(&children->by_ticket, child->ticket);
    if (!child->ended)
        map_remove(&children->by_pid, (uint64_t)child->pid);
    mem_free(child);
}

/* SIGKILL also ends the wait for a file server. */
static void starting_kill(struct starting *starting)
{
    const pid_t pid = *(volatile pid_t *)&starting->noted_pid;
    starting->is_killed = true;
    if (pid > 0)
        kill(pid, SIGKILL);
}

void children_destroy(struct children *children)
{
    if (!children)
        return;
    LIST_EACH_ENTRY(struct starting, starting, &children->starting, link) {
        starting_kill(starting);
        child_input_close(starting->child->input);
        starting->child->input = NULL;
        starting->child->children = NULL;
        list_remove(&starting->link);
    }
    MAP_EACH_BACKWARDS(struct child, child, &children->by_ticket)
        child_free(child);
    map_fini(&children->by_ticket);
    map_fini(&children->by_pid);
    loop_timer_close(children->kick);
    mem_free(children);
}

/* ---- output and end ---- */

static void child_set_watch(struct child *child)
{
    const int events = child->paused || child->is_starved ? 0 : LOOP_READABLE;
    for (int i = 0; i < STREAMS; i++)
        if (child->streams[i].watch)
            loop_watch_set(child->streams[i].watch, events);
}

static void child_end_stream(struct child *child, int stream)
{
    struct children *children = child->children;
    stream_close(&child->streams[stream]);
    if (!child_has_output(child))
        children->handler.output(children->handler.context, child->ticket, (struct slice){0});
}

static void child_deliver(struct child *child, int stream, struct slice piece)
{
    const struct child_handler *handler = &child->children->handler;
    (stream == ERRORS ? handler->errors : handler->output)(handler->context, child->ticket, piece);
    slice_drop(&piece);
}

enum read_result { READ_SOME, READ_NOTHING_NOW, READ_END };

static enum read_result child_starve(struct child *child)
{
    struct children *children = child->children;
    if (!children->has_told_starving)
        log_line(children->handler.log, LOG_LEVEL_WARN,
                 "memory is short, so the output of tasks waits: end some, or raise `ulimit -v`");
    if (!children->is_retry_due)
        loop_timer_set(children->kick, clock_now_ns() + STARVED_NS);
    children->has_told_starving = children->is_retry_due = true;
    child->is_starved = true;
    child_set_watch(child);
    return READ_NOTHING_NOW;
}

static enum read_result child_give_up_output(struct child *child, int stream, const char *why)
{
    char line[CHILD_ERROR_BYTES];
    const struct slice piece = slice_copy(
        line, str_format(line, sizeof(line), "\npvmd: the rest of this output is lost: %s\n", why));
    if (piece.buf)
        child_deliver(child, stream, piece);
    return READ_END;
}

static enum read_result child_read(struct child *child, int stream, size_t *total)
{
    const bool has_room =
        child->ended ? limits_can_spare(OUTPUT_PIECE_BYTES) : limits_can_take_output();
    if (!has_room && spill_has_unread(child->streams[stream].fd))
        return child->ended ? child_give_up_output(child, stream, "no memory")
                            : child_starve(child);
    struct child_stream *source = &child->streams[stream];
    if (source->is_marked)
        stream_mark(source, false);
    uint8_t bytes[OUTPUT_PIECE_BYTES];
    ssize_t got = spill_read(source->fd, bytes, sizeof(bytes));
    if (got < 0 && errno == EINTR)
        return READ_SOME;
    if (got < 0 && (errno == EAGAIN || errno == EWOULDBLOCK))
        return READ_NOTHING_NOW;
    if (got < 0 && errno == EPIPE)
        return child_give_up_output(child, stream, "the process that held it was killed");
    if (got <= 0)
        return READ_END;
    struct slice piece = slice_copy(bytes, (size_t)got);
    if (!piece.buf)
        return READ_NOTHING_NOW; /* out of memory: lose this piece, keep the child */
    *total += (size_t)got;
    source->owed_bytes -= MIN_OF(source->owed_bytes, (size_t)got);
    child->linger.read_bytes += (size_t)got;
    child_deliver(child, stream, piece);
    return READ_SOME;
}

/* Reads until the pipe is empty or closed, the child is paused, or |bytes_max| is reached. */
static enum read_result child_read_turn(struct child *child, int stream, size_t bytes_max)
{
    size_t total = 0;
    enum read_result result = READ_SOME;
    while (!child->paused && total < bytes_max && result == READ_SOME)
        result = child_read(child, stream, &total);
    if (result == READ_END)
        child_end_stream(child, stream);
    return result;
}

/* Another writer may keep a pipe from ever being empty, so only one full pipe is owed. */
static void child_check_drain(struct child *child)
{
    if (!child->is_draining)
        return;
    for (int i = 0; i < STREAMS; i++) {
        struct child_stream *stream = &child->streams[i];
        if (stream->fd >= 0 && stream->owed_bytes > 0 && spill_has_unread(stream->fd))
            return;
        stream->owed_bytes = 0;
    }
    for (int i = 0; i < STREAMS; i++)
        stream_mark(&child->streams[i], true);
    child->is_draining = false;
    child->children->handler.drained(child->children->handler.context, child->ticket);
}

void child_drain(struct children *children, uint64_t ticket)
{
    struct child *child = map_get(&children->by_ticket, ticket);
    if (!child)
        return;
    child->is_draining = true;
    child->streams[OUTPUT].owed_bytes = child->streams[ERRORS].owed_bytes = OUTPUT_BYTES_AFTER_END;
    child_check_drain(child);
}

/* Reports the exit once all output is delivered, and frees the child. */
static void child_finish(struct child *child)
{
    for (int i = 0; i < STREAMS; i++) {
        if (child->streams[i].fd < 0 || child->paused)
            continue;
        enum read_result result = child_read_turn(child, i, OUTPUT_BYTES_AFTER_END);
        if (child->streams[i].fd >= 0 && !child->awaits_output &&
            (!child->paused || result == READ_NOTHING_NOW))
            child_end_stream(child, i);
    }
    child_check_drain(child);
    if (child_has_output(child))
        return; /* finish_resumed(), more output or round_ended() continues */
    struct children *children = child->children;
    uint64_t ticket = child->ticket;
    const struct child_end end = child->end;
    child_free(child);
    children->handler.exited(children->handler.context, ticket, &end);
}

static void stream_ready(struct child *child, int stream)
{
    if (child->ended) {
        child_finish(child);
        return;
    }
    child_read_turn(child, stream, OUTPUT_BYTES_PER_TURN);
    child_check_drain(child);
}

static void output_ready(void *context, int events)
{
    stream_ready(context, OUTPUT);
}

static void errors_ready(void *context, int events)
{
    stream_ready(context, ERRORS);
}

static void input_taken(void *context)
{
    const struct child *child = context;
    child->children->handler.fed(child->children->handler.context, child->ticket);
}

void child_send_input(struct children *children, uint64_t ticket, const void *bytes, size_t length)
{
    const struct child *child = map_get(&children->by_ticket, ticket);
    if (child && child->input && !child->ended &&
        child_input_add(child->input, bytes, length) < 0)
        kill(-child->pid, SIGKILL);
}

static void child_explain_lingering(struct child *child)
{
    char line[CHILD_ERROR_BYTES];
    const struct slice piece = slice_copy(line, linger_explain(child->pid, line, sizeof(line)));
    if (piece.buf)
        child_deliver(child, child->streams[ERRORS].fd >= 0 ? ERRORS : OUTPUT, piece);
}

static void round_begin(struct child *child)
{
    child->linger.was_paused = child->paused;
    loop_timer_set(child->round, clock_now_ns() + LINGER_ROUND_NS);
}

static void round_ended(void *context)
{
    struct child *child = context;
    if (child->awaits_output && linger_goes_on(&child->linger, child->pid)) {
        round_begin(child);
        return;
    }
    if (child->awaits_output)
        child_explain_lingering(child);
    child->awaits_output = false;
    child_finish(child);
}

static void child_ended(void *context, int wait_status)
{
    struct child *child = context;
    child->ended = true;
    child->end = (struct child_end){.pid = (uint32_t)child->pid,
                                    .wait_status = wait_status,
                                    .usage = *pid_watch_usage(child->end_watch)};
    if (child->end.usage.memory_kib <= child->inherited_kib + PEAK_ERROR_KIB)
        child->end.usage.memory_kib = 0;
    pid_watch_close(child->end_watch);
    child->end_watch = NULL;
    map_remove(&child->children->by_pid, (uint64_t)child->pid);
    if (child->awaits_output)
        child->round = loop_timer_open(child->children->loop, round_ended, child);
    child->awaits_output = child->round != NULL;
    child->linger.read_bytes = 0;
    if (child->round)
        round_begin(child);
    child_finish(child);
}

void child_pause(struct children *children, uint64_t ticket, bool paused)
{
    struct child *child = map_get(&children->by_ticket, ticket);
    if (!child)
        return;
    child->paused = paused;
    child->linger.was_paused |= paused;
    child_set_watch(child);
    if (child->ended && !paused)
        loop_timer_set(children->kick, 0);
}

static void finish_resumed(void *context)
{
    struct children *children = context;
    children->is_retry_due = false;
    for (size_t i = children->by_ticket.count; i > 0; i--) {
        if (i > children->by_ticket.count)
            continue; /* a callback removed others */
        struct child *child = children->by_ticket.entries[i - 1].value;
        if (child->is_starved) {
            child->is_starved = false;
            child_set_watch(child);
        }
        if (child->ended && !child->paused)
            child_finish(child);
    }
}

/* ---- start ---- */

/* A child's peak memory starts at ours, because exec keeps it. getrusage() is the second choice:
 * it includes what we inherited ourselves, which children do not get. */
static uint64_t own_peak_kib(void)
{
    struct rusage usage = {0};
    const int64_t kib = proctable_own_peak_kib();
    if (kib >= 0)
        return (uint64_t)kib;
    getrusage(RUSAGE_SELF, &usage);
    return proctable_peak_kib(&usage);
}

/* Returns 0 or an errno value. */
static int plan_open_pipes(struct spawn_plan *plan, struct child *child)
{
    const unsigned flags = plan->attributes ? plan->attributes->flags : 0;
    int failure = spawn_pipe(&child->streams[OUTPUT].fd, &plan->stdout_fd);
    plan->stderr_fd = plan->stdout_fd;
    if (!failure && flags & ATTRIBUTES_ERRORS)
        failure = spawn_pipe(&child->streams[ERRORS].fd, &plan->stderr_fd);
    for (int i = 0; i < STREAMS && !failure && child->streams[i].fd >= 0; i++)
        failure = spill_if_crowded(&child->streams[i].fd);
    if (!failure && flags & ATTRIBUTES_INPUT) {
        child->input = child_input_open(child->children->loop, &plan->stdin_fd, input_taken,
                                        child);
        failure = child->input ? 0 : errno;
    }
    return failure;
}

/* Returns 0 or an errno value. In both cases the caller frees |plan| with plan_fini(). */
static int plan_init(struct spawn_plan *plan, struct child *child,
                     const struct child_request *request, const char *path)
{
    const char *const *lists[] = {request->environment};
    const char *variable = attributes_find(request->environment);
    struct process_attributes *attributes = variable ? mem_alloc(sizeof(*attributes)) : NULL;
    if (attributes)
        attributes_parse(attributes, variable);
    child->awaits_output = attributes != NULL;
    *plan = (struct spawn_plan){
        .argv = child_request_argv(request, path),
        .environment = attributes ? attributes_environment(attributes, request->environment)
                                  : spawn_environment(environ, lists, 1, NULL),
        .attributes = attributes,
        .directory = request->directory,
        .host_name = request->host_name,
        .stdin_fd = request->input ? request->input : -1,
        .stdout_fd = -1,
        .stderr_fd = -1,
        .new_session = child->children->needs_sessions || request->dies_with_us,
        .new_group = child->children->needs_groups,
        .dies_with_us = request->dies_with_us,
        .exec_failure_is_exit = true,
        .cpus = request->cpus,
        .cpu_count = request->cpu_count};
    if (!plan->argv || !plan->environment || (variable && !attributes))
        return ENOMEM;
    plan->path = plan->argv[0];
    return plan_open_pipes(plan, child);
}

static void plan_fini(const struct spawn_plan *plan)
{
    if (plan->stdout_fd >= 0)
        close(plan->stdout_fd);
    if (plan->stderr_fd != plan->stdout_fd)
        close(plan->stderr_fd);
    if (plan->attributes && plan->stdin_fd >= 0)
        close(plan->stdin_fd);
    mem_free((void *)plan->attributes);
    mem_free((void *)plan->argv);
    mem_free((void *)plan->environment);
}

/* Starts watching the process. Returns 0, or -1 after killing it and freeing |child|. */
static int child_adopt(struct child *child)
{
    struct children *children = child->children;
    struct child_stream *output = &child->streams[OUTPUT], *errors = &child->streams[ERRORS];
    output->watch = loop_watch_open(children->loop, output->fd, output_ready, child);
    if (errors->fd >= 0)
        errors->watch = loop_watch_open(children->loop, errors->fd, errors_ready, child);
    child->end_watch = pid_watch_open(children->watcher, child->pid, child_ended, child);
    if (output->watch && (errors->watch || errors->fd < 0) && child->end_watch &&
        map_put(&children->by_ticket, child->ticket, child) == 0 &&
        map_put(&children->by_pid, (uint64_t)child->pid, child) == 0) {
        child_set_watch(child);
        return 0;
    }
    kill(child->pid, SIGKILL);
    child_free(child);
    return -1;
}

static enum child_result explain_failure(const char *path, int failure,
                                         char error[CHILD_ERROR_BYTES])
{
    str_format(error, CHILD_ERROR_BYTES, "%s: cannot start: %s%s", path, strerror(failure),
               spawn_limit_hint(failure));
    return CHILD_NO_RESOURCES;
}

/* A task of `pvm PROGRAM` without its directory warns, and has no PWD. Returns false if it must
 * not start. */
static bool check_directory(const struct spawn_plan *plan, const struct child_request *request)
{
    if (!plan->directory || !*plan->directory || access(plan->directory, X_OK) == 0 ||
        !plan->attributes)
        return true;
    attributes_tell_once((struct process_attributes *)plan->attributes, request->environment,
                         plan->directory);
    spawn_environment_drop((char **)plan->environment, "PWD=");
    return !(plan->attributes->flags & ATTRIBUTES_NEEDS_DIRECTORY);
}

static enum child_result starting_find(struct starting *starting)
{
    const struct child_request *request = &starting->request;
    if (!request->found.files || !*request->found.files)
        return child_find(request, starting->path, sizeof(starting->path), starting->error);
    str_copy(starting->path, sizeof(starting->path), request->file);
    if (!program_files_have_changed(&request->found))
        return CHILD_STARTED;
    str_format(starting->error, sizeof(starting->error),
               "%s or a library of it has changed during the spawn, whose tasks must all run one "
               "build; spawn again",
               request->file);
    return CHILD_NO_FILE;
}

static void starting_adapt_libraries(struct starting *starting)
{
    char *const *old = starting->plan.environment;
    const char *given = environment_value((const char *const *)old, LOADER_PATH);
    const char *const variable[] = {
        starting->request.library_path(&starting->arena, starting->path, given), NULL};
    const char *const *const lists[] = {variable};
    char **environment = *variable ? spawn_environment(old, lists, 1, NULL) : NULL;
    if (!environment)
        return;
    starting->plan.environment = environment;
    mem_free((void *)old);
}

/* The part of a start that may block. */
static void starting_work(struct errand *errand)
{
    struct starting *starting = CONTAINER_OF(errand, struct starting, errand);
    const struct child_request *request = &starting->request;
    const char *place = strchr(request->file, '/') ? request->file : request->search;
    errand->path = place;
    if (request->prepare)
        request->prepare();
    if (request->is_from_afar)
        child_revalidate(request, errand);
    errand->path = place;
    starting->result = starting_find(starting);
    if (starting->result != CHILD_STARTED)
        return;
    if (request->library_path)
        starting_adapt_libraries(starting);
    errand->path = request->directory;
    if (!check_directory(&starting->plan, request)) {
        starting->result = CHILD_NO_FILE;
        str_copy(
            starting->error, sizeof(starting->error),
            "it lacks the task's directory: --copy-folder serves only the hosts that are there at "
            "the start, so name them all with -H or -S");
        return;
    }
    errand->path = starting->plan.path;
    const int failure = starting->is_killed
                            ? ECANCELED
                            : fitted_spawn_task(&starting->plan, request->is_on_node,
                                                &starting->child->pid);
    if (failure) {
        starting->noted_pid = 0;
        starting->result = explain_failure(starting->path, failure, starting->error);
    }
}

/* Frees |starting|, and returns as child_start(). */
static enum child_result starting_finish(struct starting *starting, uint32_t *pid,
                                         char error[CHILD_ERROR_BYTES])
{
    struct child *child = starting->child;
    enum child_result result = starting->result;
    str_copy(error, CHILD_ERROR_BYTES, starting->error);
    if (result == CHILD_STARTED && starting->is_killed)
        kill(child->pid, SIGKILL);
    list_remove(&starting->link);
    plan_fini(&starting->plan);
    fd_close(&starting->input_copy);
    arena_fini(&starting->arena);
    mem_free(starting);
    if (result != CHILD_STARTED || !child->children) {
        child_close_pipes(child);
        mem_free(child);
        return result;
    }
    spawn_tell_refusal(child->children->handler.log);
    *pid = (uint32_t)child->pid;
    child->inherited_kib = own_peak_kib();
    if (child_adopt(child) == 0)
        return CHILD_STARTED;
    str_copy(error, CHILD_ERROR_BYTES, "no memory or descriptors to watch the process");
    return CHILD_NO_RESOURCES;
}

static void starting_done(struct errand *errand)
{
    struct starting *starting = CONTAINER_OF(errand, struct starting, errand);
    const struct children *children = starting->child->children;
    const uint64_t ticket = starting->child->ticket;
    char error[CHILD_ERROR_BYTES];
    uint32_t pid = 0;
    const enum child_result result = starting_finish(starting, &pid, error);
    if (children)
        children->handler.started(children->handler.context, ticket, result, pid, error);
}

/* Copies the request for the errand. Returns 0 or an errno value. The tasks of one spawn follow
 * each other in one lane, so only the first revalidates the paths. */
static int starting_keep_request(struct starting *starting, const struct children *children)
{
    struct child_request *request = &starting->request;
    const struct list *last = children->starting.prev;
    if (last != &children->starting &&
        LIST_ENTRY(last, struct starting, link)->errand.lane == starting->errand.lane)
        request->is_from_afar = false;
    if (!child_request_copy(&starting->arena, request))
        return ENOMEM;
    if (request->input)
        request->input = starting->input_copy = fcntl(request->input, F_DUPFD_CLOEXEC, 3);
    return request->input < 0 ? errno : 0;
}

enum child_result child_start(struct children *children, uint64_t ticket,
                              const struct child_request *request, uint32_t *pid,
                              char error[CHILD_ERROR_BYTES])
{
    struct child *child = limits_can_take_task() ? mem_calloc(1, sizeof(*child)) : NULL;
    struct starting *starting = child ? mem_calloc(1, sizeof(*starting)) : NULL;
    if (!starting) {
        mem_free(child);
        return explain_failure(request->file, ENOMEM, error);
    }
    *child = (struct child){
        .children = children, .ticket = ticket, .streams = {{.fd = -1}, {.fd = -1}}};
    starting->errand = (struct errand){
        .work = starting_work, .done = starting_done, .lane = child_request_lane(request)};
    starting->child = child;
    starting->input_copy = -1;
    starting->request = *request;
    starting->mask = children->mask;
    starting->plan = (struct spawn_plan){.stdout_fd = -1, .stderr_fd = -1};
    list_init(&starting->link);
    int failure = request->errands ? starting_keep_request(starting, children) : 0;
    if (!failure)
        failure = plan_init(&starting->plan, child, &starting->request, starting->path);
    if (failure) {
        starting->result = explain_failure(request->file, failure, starting->error);
    } else if (request->errands) {
        starting->plan.mask = &starting->mask;
        starting->plan.noted_pid = &starting->noted_pid;
        list_push_back(&children->starting, &starting->link);
        errand_submit(request->errands, &starting->errand);
        return CHILD_STARTING;
    } else {
        starting_work(&starting->errand);
    }
    return starting_finish(starting, pid, error);
}

/* ---- signals ---- */

void children_note_signal(struct children *children, int number)
{
    if ((size_t)number < ARRAY_LEN(children->echo_until_ns))
        children->echo_until_ns[number] = clock_now_ns() + ECHO_NS;
}

static bool is_echo(const struct children *children, unsigned number)
{
    return number < ARRAY_LEN(children->echo_until_ns) &&
           clock_now_ns() < children->echo_until_ns[number];
}

/* Signals the process group of the reaped child that had |pid|, if its output is still awaited.
 * SIGKILL ends that wait. */
static void signal_lingering(struct children *children, pid_t pid, int number)
{
    MAP_EACH(struct child, child, &children->by_ticket) {
        if (child->pid != pid || !child->awaits_output)
            continue;
        /* If a process has that pid again, the group is not the child's. */
        if (number < 0 && !is_echo(children, -(unsigned)number) && kill(pid, 0) < 0)
            kill(-pid, -number);
        if (number == SIGKILL || number == -SIGKILL) {
            child->awaits_output = false;
            loop_timer_set(child->round, 0);
        }
    }
}

bool children_have_pid(const struct children *children, uint32_t pid)
{
    return map_get(&children->by_pid, pid) != NULL;
}

bool child_signal(struct children *children, uint32_t pid, int number)
{
    struct child *child = map_get(&children->by_pid, pid);
    if (!child) {
        signal_lingering(children, (pid_t)pid, number);
        return false;
    }
    if (number == SIGKILL || number == -SIGKILL)
        child->awaits_output = false;
    /* It is not reaped yet, so the pid cannot have been reused. */
    if (number >= 0)
        kill(child->pid, number);
    else if (!is_echo(children, -(unsigned)number) && kill(-child->pid, -number) < 0)
        kill(child->pid, -number); /* it has left its group */
    return true;
}

size_t children_signal_all(struct children *children, int number)
{
    for (size_t i = 0; i < children->by_pid.count; i++)
        kill((pid_t)children->by_pid.entries[i].key, number);
    size_t count = children->by_pid.count;
    LIST_EACH_ENTRY(struct starting, starting, &children->starting, link) {
        if (number == SIGKILL)
            starting_kill(starting);
        count++;
    }
    return count;
}
