/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts, watches and connects the tasks of a compute node.
 *
 * The agent dials its daemon (pvmd/nodes/remote_node.c), gets NM_WELCOME and answers NM_READY. For
 * each NM_START it opens a socket for the task, starts the process, and answers NM_STARTED. Output
 * follows as NM_OUTPUT. A connection to the task's socket gets a tunnel of its own to the daemon,
 * so the task's messages and the control messages are not ordered. NM_EXIT therefore waits until
 * the task's tunnels have closed: the daemon could otherwise free the node with messages still on
 * it. It also waits until the daemon knows whether Slurm has cut the task (notices.h). */
#include "pvmd/agent/node_agent.h"

#include "base/copies.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/str.h"
#include "base/vmname.h"
#include "os/clock.h"
#include "os/dirwatch.h"
#include "os/freezer.h"
#include "os/limits.h"
#include "os/process_attributes.h"
#include "os/signals.h"
#include "os/unixsock.h"
#include "pool/slurm_choices.h"
#include "pool/slurm_end.h"
#include "pvmd/agent/body_receiver.h"
#include "pvmd/agent/fd_broker.h"
#include "pvmd/agent/node_dial.h"
#include "pvmd/agent/notices.h"
#include "pvmd/agent/task_conns.h"
#include "pvmd/common/bound_child.h"
#include "pvmd/common/signal_probe.h"
#include "pvmd/common/node_channel.h"
#include "settings/settings.h"
#include "system/filesystem.h"
#include "system/self.h"
#include "wire/status.h"
#include "wire/version.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
    EXIT_CANNOT = 126,
    QUEUED_BYTES_MAX = 256 * 1024, /* above this, output of tasks is not read */
    VARIABLE_BYTES = DIR_PATH_BYTES_MAX + 64
};
#define DRAIN_NS UINT64_C(5000000000) /* for the daemon to read the last messages of a task */
#define DRAIN_CHECK_NS UINT64_C(500000000)
#define SAME_END_NS UINT64_C(2000000000) /* between the signs of one end of a job */

struct agent_task {
    uint64_t ticket;
    uint32_t pid; /* 0 = starting or reaped */
    bool is_starting;
    bool has_transfers; /* else its sockets go straight into tunnels, and it is not in the store */
    struct direct_secret token;
    uint32_t calls, tunnels; /* opened so far; still open */
    char socket_name[32];
    int listener;
    struct loop_watch *watch;
    bool is_paused;          /* by the daemon */
    struct wire_nm_exit end; /* is sent after the tunnels, at the latest after DRAIN_NS */
    uint64_t ended_ns;
    uint64_t sending_ns; /* DRAIN_NS counts from here */
};

/* Static, so that leak checkers see the memory that the exit frees as reachable. */
static struct {
    struct loop *loop;
    struct log_sink log;
    struct pid_watcher *pids;
    struct errands *errands;
    struct children *children;
    struct node_dialer dialer;
    struct node_channel *channel;
    struct host_dir dir;
    struct dir_watch dir_watch;
    char mark[VARIABLE_BYTES]; /* in the environment of all tasks and their descendants */
    struct broker *broker;     /* NULL = tasks of this node share no memory */
    struct map tasks;          /* by ticket */
    struct map tunnels;        /* tunnel -> its task */
    struct task_conns conns;
    struct body_store store;
    struct body_receiver receiver;
    struct loop_timer *report_timer, *lease_timer, *orphan_timer;
    struct signal_probe *signal_probe;
    struct notices *notices;
    struct freezer *freezer;
    uint64_t lease_until_ns;
    uint32_t cpus_per_task, gpus_per_task;
    uint64_t ending_since_ns;
    struct version daemon_version;
    bool is_refused, is_welcome, is_congested, is_ending;
    bool shares_job; /* with its daemon */
    bool is_orphan;  /* the daemon is gone */
} agent = {.dir = {.lock_fd = -1}};

/* ---- the connections of a task ---- */

static void task_tunnel_ended(void *context, struct tunnel *tunnel, int error)
{
    struct agent_task *task = map_remove(&agent.tunnels, (uintptr_t)tunnel);
    if (task && --task->tunnels == 0 && !task->pid)
        loop_timer_set(agent.report_timer, 0);
}

static void task_connects(void *context, int events)
{
    static const struct tunnel_handler handler = {.ended = task_tunnel_ended};
    struct agent_task *task = context;
    int fd;
    uint32_t pid, uid;
    while (unixsock_accept(task->listener, &fd, &pid, &uid) == UNIXSOCK_ACCEPTED) {
        if (task->has_transfers && (fd = task_conns_add(&agent.conns, fd, task->ticket)) < 0)
            continue;
        struct tunnel *tunnel =
            node_dial(&agent.dialer, agent.loop, fd, &task->token, task->calls++, &handler);
        if (tunnel && map_put(&agent.tunnels, (uintptr_t)tunnel, task) == 0)
            task->tunnels++;
    }
}

static void remove_socket(const char *name)
{
    char path[VARIABLE_BYTES];
    str_format(path, sizeof(path), "%s/%s", agent.dir.path, name);
    unlink(path);
}

static void task_stop_listening(struct agent_task *task)
{
    remove_socket(task->socket_name);
    loop_close_watched(&task->watch, &task->listener);
}

static int task_listen(struct agent_task *task, char error[DIR_ERROR_BYTES])
{
    task_stop_listening(task);
    task->listener = unixsock_listen(agent.dir.path, task->socket_name, error, DIR_ERROR_BYTES);
    if (task->listener >= 0)
        task->watch = loop_watch_open(agent.loop, task->listener, task_connects, task);
    if (!task->watch)
        return -1;
    /* The daemon takes a connection for the start, and may then send signals and input. */
    loop_watch_set(task->watch, task->is_starting ? 0 : LOOP_READABLE);
    return 0;
}

/* The callback of os/dirwatch.h. */
static int restore_names(void *context)
{
    char error[DIR_ERROR_BYTES];
    int result = dir_restore(&agent.dir, error);
    MAP_EACH(struct agent_task, task, &agent.tasks) {
        if (result >= 0 && dir_lacks(&agent.dir, task->socket_name))
            result = task_listen(task, error) < 0 ? -1 : 1;
    }
    if (result >= 0 && dir_lacks(&agent.dir, NODE_NOTICE_SOCKET))
        result = notices_listen(agent.notices, agent.dir.path) < 0 ? -1 : 1;
    if (result >= 0 && agent.broker && dir_lacks(&agent.dir, "shelf"))
        result = broker_listen(agent.broker, agent.dir.path) < 0 ? -1 : 1;
    return result;
}

/* ---- the life of a task ---- */

/* The task's open tunnels stay, because a descendant may use them. */
static void task_destroy(struct agent_task *task)
{
    for (size_t i = agent.tunnels.count; task->tunnels && i-- > 0;) {
        if (agent.tunnels.entries[i].value == task)
            map_remove(&agent.tunnels, agent.tunnels.entries[i].key);
    }
    task_stop_listening(task);
    body_store_release(&agent.store, task->ticket);
    mem_free(map_remove(&agent.tasks, task->ticket));
}

/* Returns a copy with |spare| free places and a NULL at its end; the caller frees it. */
static const char **copy_with_null(const struct wire_texts *texts, size_t spare)
{
    const char **items = mem_calloc(texts->count + spare + 1, sizeof(*items));
    for (size_t i = 0; items && i < texts->count; i++)
        items[i] = texts->items[i];
    return items;
}

/* If this node needs the fitted copy of the daemon (base/loader.h), so does the worker of a run. */
static const char *file_to_run(const char *file)
{
    static char path[CHILD_PATH_BYTES];
    if (!str_equal(program_last_name(file), "pvm-run") || !self_program(path, sizeof(path)) ||
        !strstr(path, "/" COPY_FITTED "/pvmd"))
        return file;
    const size_t length = (size_t)(program_last_name(path) - path);
    return str_copy(path + length, sizeof(path) - length, "pvm-run") == 0 ? path : file;
}

/* They take two more descriptors for each task, which a crowded node needs to run its tasks. */
static bool can_afford_transfers(const struct wire_nm_start *start)
{
    enum { FILES_PER_TASK = 16 };
    const uint64_t task_count = MAX_OF(agent.tasks.count, start->together);
    return agent.dialer.daemon_locates && task_count * FILES_PER_TASK <= limits_files();
}

static enum child_result task_launch(struct agent_task *task, const struct wire_nm_start *start,
                                     char error[CHILD_ERROR_BYTES])
{
    char socket[VARIABLE_BYTES];
    const char **argv = copy_with_null(&start->argv, 0);
    const char **environment = copy_with_null(&start->environment, 2);
    const struct bound_request request = {
        .child = {.file = file_to_run(start->file),
                  .directory = start->directory,
                  .debugger = *start->debugger ? file_to_run(start->debugger) : NULL,
                  .argv = argv,
                  .environment = environment,
                  .dies_with_us = true, /* the scheduler may kill the agent alone */
                  .errands = agent.errands,
                  .is_from_afar = true,
                  .is_on_node = true},
        .place = {.place = start->place, .together = start->together},
        .cpus_per_task = agent.cpus_per_task,
        .gpus_per_task = agent.gpus_per_task};
    enum child_result result = CHILD_NO_RESOURCES;
    *task = (struct agent_task){
        .ticket = start->ticket, .is_starting = true, .token = agent.dialer.secret, .listener = -1};
    task->token.id = start->id;
    memcpy(task->token.key, start->key.bytes, sizeof(task->token.key));
    str_format(task->socket_name, sizeof(task->socket_name), "sock-%llx",
               (unsigned long long)task->ticket);
    str_format(socket, sizeof(socket), "PVMSOCK=%s/%s", agent.dir.path, task->socket_name);
    if (can_afford_transfers(start))
        task->has_transfers = body_store_hold(&agent.store, task->ticket) == 0;
    if (argv && environment && task_listen(task, error) == 0) {
        environment[start->environment.count] = socket;
        environment[start->environment.count + 1] = agent.mark;
        result = bound_child_start(agent.children, task->ticket, &request, &task->pid, error);
    }
    mem_free(argv);
    mem_free(environment);
    return result;
}

/* If the lease has ended during the start, the lease timer fires again and stops the new task. */
static void task_started(void *context, uint64_t ticket, enum child_result result, uint32_t pid,
                         const char *error)
{
    struct message answer = {.type = NM_STARTED, .nm_started = {.ticket = ticket}};
    struct agent_task *task = map_get(&agent.tasks, ticket);
    if (result == CHILD_STARTED) {
        answer.nm_started.pid = task->pid = pid;
        task->is_starting = false;
        if (task->watch)
            loop_watch_set(task->watch, LOOP_READABLE);
        if (agent.lease_until_ns && clock_now_ns() >= agent.lease_until_ns)
            loop_timer_set(agent.lease_timer, 0);
    } else {
        loop_timer_set(agent.report_timer, 0);
        answer.nm_started.status = result == CHILD_NO_FILE ? STATUS_NO_FILE : STATUS_OUT_OF_RES;
        answer.nm_started.text = error;
        if (task)
            task_destroy(task);
    }
    node_channel_send(agent.channel, &answer);
}

static void task_start(const struct wire_nm_start *start)
{
    char error[CHILD_ERROR_BYTES] = "no memory for a task";
    struct agent_task *task = map_make(&agent.tasks, start->ticket, sizeof(*task));
    const enum child_result result = task ? task_launch(task, start, error) : CHILD_NO_RESOURCES;
    if (result != CHILD_STARTING)
        task_started(NULL, start->ticket, result, 0, error);
}

static void task_printed(void *context, uint64_t ticket, struct slice bytes)
{
    const struct message output = {.type = NM_OUTPUT,
                                   .nm_output = {ticket, {bytes.data, bytes.length}}};
    node_channel_send(agent.channel, &output);
    if (node_channel_queued_bytes(agent.channel) > QUEUED_BYTES_MAX) {
        agent.is_congested = true;
        child_pause(agent.children, ticket & ~NODE_TICKET_ERRORS, true);
    }
}

static void task_printed_errors(void *context, uint64_t ticket, struct slice bytes)
{
    task_printed(context, ticket | NODE_TICKET_ERRORS, bytes);
}

static void task_fed(void *context, uint64_t ticket)
{
    node_channel_send(agent.channel,
                      &(struct message){.type = NM_PAUSE, .nm_pause = {.ticket = ticket}});
}

static void task_drained(void *context, uint64_t ticket)
{
    node_channel_send(agent.channel,
                      &(struct message){.type = NM_PAUSE, .nm_pause = {ticket, NODE_OUTPUT_DRAIN}});
}

static void task_exited(void *context, uint64_t ticket, const struct child_end *end)
{
    struct agent_task *task = map_get(&agent.tasks, ticket);
    task->pid = 0;
    task->end = (struct wire_nm_exit){ticket, end->wait_status, end->usage.user_us,
                                      end->usage.system_us, end->usage.memory_kib};
    task->ended_ns = task->sending_ns = clock_now_ns();
    loop_timer_set(agent.report_timer, 0);
}

/* True while messages of the task wait for the network, as in an outage. */
static bool is_sending(const struct agent_task *task)
{
    for (size_t i = 0; i < agent.tunnels.count; i++) {
        const struct map_entry *entry = &agent.tunnels.entries[i];
        if (entry->value == task && tunnel_waits_for_link((struct tunnel *)(uintptr_t)entry->key))
            return true;
    }
    return task_conns_are_sending(&agent.conns, task->ticket);
}

/* The daemon may give the node back after a report, so the task's messages must go first. */
static void report_exits(void *context)
{
    uint64_t next_ns = UINT64_MAX;
    MAP_EACH_BACKWARDS(struct agent_task, task, &agent.tasks) {
        if (task->pid || task->is_starting || !notices_cover(agent.notices, task->ended_ns))
            continue;
        if (task->tunnels && agent.channel && is_sending(task))
            task->sending_ns = clock_now_ns();
        if (task->tunnels && task->sending_ns + DRAIN_NS > clock_now_ns()) {
            next_ns = clock_now_ns() + DRAIN_CHECK_NS;
            continue;
        }
        node_channel_send(agent.channel, &(struct message){.type = NM_EXIT, .nm_exit = task->end});
        task_destroy(task);
    }
    loop_timer_set(agent.report_timer, next_ns);
    if (agent.is_orphan && agent.tasks.count == 0)
        loop_stop(agent.loop);
}

/* ---- the control connection ---- */

static void enforce_lease(void *context)
{
    static _Atomic int32_t pids[POOL_PLACES_MAX];
    size_t count = 0;
    if (clock_now_ns() < agent.lease_until_ns) {
        freezer_release(agent.freezer, SIGCONT);
        loop_timer_set(agent.lease_timer, agent.lease_until_ns);
        return;
    }
    MAP_EACH(struct agent_task, task, &agent.tasks)
        if (count < ARRAY_LEN(pids))
            pids[count++] = (int32_t)task->pid;
    freezer_stop(agent.freezer, pids, count, (const char *const[]){agent.mark, "PVMEPID="});
}

static void got_lease(uint64_t left_ns)
{
    const uint64_t now_ns = clock_now_ns();
    agent.lease_until_ns = now_ns + MIN_OF(left_ns, UINT64_MAX - now_ns);
    enforce_lease(NULL);
}

static void got_welcome(const struct wire_nm_welcome *welcome)
{
    const uint32_t cpus = bound_child_cpus(); /* before the daemon's variables are added */
    for (size_t i = 0; i < welcome->defaults.count; i++) {
        const char *variable = welcome->defaults.items[i], *equals = strchr(variable, '=');
        char *name = equals ? mem_strndup(variable, (size_t)(equals - variable)) : NULL;
        agent.shares_job |= str_has_prefix(variable, "SLURM_JOB_ID=");
        if (name && !attributes_take_digests(variable))
            setenv(name, equals + 1, 0);
        mem_free(name);
    }
    agent.cpus_per_task = welcome->cpus_per_task;
    agent.gpus_per_task = welcome->gpus_per_task;
    agent.is_welcome = true;
    node_channel_send(agent.channel, &(struct message){.type = NM_READY, .nm_ready = {cpus}});
}

/* At the end of a job the scheduler sends SIGTERM to the daemon and to this agent. The daemon
 * passes its signal on to the tasks; dropping that copy spares them a second SIGTERM. */
static void got_signal(const struct wire_nm_signal *signal)
{
    const struct agent_task *task = map_get(&agent.tasks, signal->ticket);
    const bool is_repeated = signal->number == SIGTERM && agent.is_ending &&
                             clock_now_ns() < agent.ending_since_ns + SAME_END_NS;
    if (task && !is_repeated)
        child_signal(agent.children, task->pid, signal->number);
}

static void got_pause(const struct wire_nm_pause *pause)
{
    struct agent_task *task = map_get(&agent.tasks, pause->ticket);
    if (pause->is_on == NODE_OUTPUT_DRAIN) {
        child_drain(agent.children, pause->ticket);
        return;
    }
    if (task)
        task->is_paused = pause->is_on;
    child_pause(agent.children, pause->ticket, pause->is_on);
}

static void scheduler_signalled(void *context, int number);

static void got_notice(const struct wire_nm_notice *notice)
{
    if (notice->signal && !agent.is_ending)
        scheduler_signalled(NULL, SIGTERM);
    notices_take_cause(agent.notices, notice->cause);
}

static void got_locate(const struct wire_nm_locate *question)
{
    const struct message answer = body_receiver_answer(&agent.receiver, question);
    node_channel_send(agent.channel, &answer);
}

static void got_message(void *context, const struct message *message)
{
    if (message->type == DM_VERSION)
        agent.daemon_version = version_of_message(message);
    if (agent.daemon_version.protocol != PROTOCOL_VERSION) {
        agent.is_refused = true;
        loop_stop(agent.loop);
    } else if (message->type == NM_WELCOME) {
        got_welcome(&message->nm_welcome);
    } else if (message->type == NM_LEASE) {
        got_lease(message->nm_lease.left_ns);
    } else if (message->type == NM_START && !map_get(&agent.tasks, message->nm_start.ticket)) {
        task_start(&message->nm_start);
    } else if (message->type == NM_SIGNAL) {
        got_signal(&message->nm_signal);
    } else if (message->type == NM_NOTICE) {
        got_notice(&message->nm_notice);
    } else if (message->type == NM_LOCATE) {
        got_locate(&message->nm_locate);
    } else if (message->type == NM_LOCATED) {
        body_sender_take_location(agent.conns.sender, &message->nm_located);
    } else if (message->type == NM_PAUSE) {
        got_pause(&message->nm_pause);
    } else if (message->type == NM_OUTPUT) {
        child_send_input(agent.children, message->nm_output.ticket, message->nm_output.text.data,
                         message->nm_output.text.length);
    }
}

/* The tunnel passes the close on, and control_ended() follows when the daemon has closed too. */
static void close_channel(void *context)
{
    node_channel_close(agent.channel);
    agent.channel = NULL;
    notices_take_cause(agent.notices, SLURM_END_UNKNOWN);
}

static void channel_drained(void *context)
{
    if (agent.is_congested)
        MAP_EACH(struct agent_task, task, &agent.tasks)
            child_pause(agent.children, task->ticket, task->is_paused);
    agent.is_congested = false;
    if (agent.is_ending && agent.tasks.count == 0)
        close_channel(context);
}

static void stop_loop(void *context)
{
    loop_stop(agent.loop);
}

/* Slurm kills a daemon with its batch script, which may die of the SIGTERM that lets tasks save
 * their work. That signal may still be on its way to us, so the tasks wait for it, stopped. */
static void outlive_daemon(void)
{
    agent.is_orphan = true;
    close_channel(NULL);
    MAP_EACH(struct agent_task, task, &agent.tasks)
        child_pause(agent.children, task->ticket, false);
    got_lease(agent.is_ending ? UINT64_MAX : 0);
    loop_timer_set(agent.orphan_timer, agent.is_ending ? UINT64_MAX : clock_now_ns() + SAME_END_NS);
}

static void control_ended(void *context, struct tunnel *tunnel, int error)
{
    if (agent.shares_job && agent.tasks.count > 0 && clock_now_ns() < agent.lease_until_ns)
        outlive_daemon();
    else
        loop_stop(agent.loop);
}

static void scheduler_signalled(void *context, int number)
{
    children_note_signal(agent.children, number);
    signal_probe_ask(agent.signal_probe, number);
    notices_take_signal(agent.notices, number);
    if (!agent.channel)
        notices_take_cause(agent.notices, SLURM_END_UNKNOWN);
    if (number != SIGTERM) {
        node_channel_send(agent.channel,
                          &(struct message){.type = NM_NOTICE, .nm_notice.signal = number});
        return;
    }
    agent.is_ending = true;
    agent.ending_since_ns = clock_now_ns();
    node_channel_send(agent.channel, &(struct message){.type = NM_READY});
    if (agent.is_orphan)
        outlive_daemon();
}

/* With slurm= a signal also reaches the programs of a wrapping script or a Python call. In a job of
 * the user's own it goes where srun would have sent it. */
static void pass_signal_on(void *context, int number, bool is_missed)
{
    const bool is_for_group = getenv(NODE_FREES_JOB) != NULL;
    MAP_EACH(const struct agent_task, task, &agent.tasks) {
        const pid_t pid = (pid_t)task->pid;
        if (is_missed && children_have_pid(agent.children, task->pid))
            kill(is_for_group && getpgid(pid) == pid ? -pid : pid, number);
    }
    notices_take_reach(agent.notices, number, is_missed);
}

/* ---- start and end ---- */

static void log_to_stderr(void *context, enum log_level level, const char *line)
{
    fprintf(stderr, "pvmd: %s\n", line);
}

static void scheduler_warned(void *context, int sent_number)
{
    const int ordered = node_ordered_warning();
    const bool is_ordered = sent_number == slurm_choices_sent_signal(ordered);
    scheduler_signalled(NULL, is_ordered ? ordered : sent_number);
}

static int open_loop(void)
{
    agent.log = (struct log_sink){.write = log_to_stderr, .level = LOG_LEVEL_WARN};
    agent.loop = loop_create();
    agent.pids = agent.loop ? pid_watcher_create(agent.loop, &agent.log) : NULL;
    agent.errands = agent.pids ? errands_create(agent.loop) : NULL;
    if (!agent.errands || loop_signal(agent.loop, SIGTERM, scheduler_signalled, NULL) < 0)
        return -1;
    for (const int *number = node_warnings(); *number; number++) {
        if (loop_signal(agent.loop, slurm_choices_sent_signal(*number), scheduler_warned, NULL) < 0)
            return -1;
    }
    agent.report_timer = loop_timer_open(agent.loop, report_exits, NULL);
    agent.lease_timer = loop_timer_open(agent.loop, enforce_lease, NULL);
    agent.orphan_timer = loop_timer_open(agent.loop, stop_loop, NULL);
    agent.signal_probe = signal_probe_open(agent.loop, agent.pids, pass_signal_on, NULL);
    agent.notices = notices_open(agent.loop, agent.report_timer);
    agent.freezer = calloc(1, sizeof(*agent.freezer)); /* pages are touched only when used */
    const bool has_timers = agent.report_timer && agent.lease_timer && agent.orphan_timer;
    return has_timers && agent.signal_probe && agent.notices && agent.freezer ? 0 : -1;
}

/* A link takes four descriptors, so those of both directions take at most a quarter of all. The
 * listener has no log, because the daemon takes our stderr for the reason of a failure. */
static int open_transfers(void)
{
    enum { LINKS_MAX = 256, FILES_PER_LINK = 32 };
    const struct node_dialer *dialer = &agent.dialer;
    const size_t links_max = (size_t)MIN_OF(limits_files() / FILES_PER_LINK, LINKS_MAX);
    struct body_sender *sender = body_sender_open(
        &(struct body_sender_config){agent.loop, &agent.channel, dialer->secret, links_max});
    agent.receiver = (struct body_receiver){.config = {.loop = agent.loop,
                                                       .ports = dialer->own_ports,
                                                       .seal = dialer->secret.mode},
                                            .store = &agent.store,
                                            .links_max = links_max};
    task_conns_init(&agent.conns, agent.loop, &agent.store, sender);
    return sender ? 0 : -1;
}

/* Uses <vmid>.nodes, so that a program that looks for a daemon does not find a node agent. The job
 * follows, as in a daemon's name. */
static int open_directory(char error[DIR_ERROR_BYTES])
{
    char name[64], base[VM_NAME_BYTES], machine[VM_NAME_BYTES];
    const char *vmid = settings_text(SETTING_PVM_VMID);
    str_format(name, sizeof(name), "node-%llx", (unsigned long long)agent.dialer.secret.id);
    str_format(base, sizeof(base), "%.*s.nodes", VM_NAME_BASE_BYTES_MAX / 2,
               vmid && *vmid ? vmid : "default");
    vm_name(machine, base, getenv);
    if (dir_open(&agent.dir, settings_text(SETTING_PVM_TMP), machine, name, error) != DIR_OK)
        return -1;
    str_format(agent.mark, sizeof(agent.mark), "PVMAGENT=%s", name);
    agent.broker = broker_open(agent.loop, agent.dir.path, BROKER_CLIENTS_MAX);
    if (notices_listen(agent.notices, agent.dir.path) < 0)
        return -1;
    return dir_watch_start(&agent.dir_watch, agent.loop, agent.errands, &agent.dir, restore_names,
                           NULL);
}

static const char *explain_versions(char error[DIR_ERROR_BYTES])
{
    char ours[VERSION_WORDS_BYTES], theirs[VERSION_WORDS_BYTES] = "a PVM before 5.0.0";
    if (agent.daemon_version.protocol)
        version_words(agent.daemon_version, theirs);
    str_format(error, DIR_ERROR_BYTES,
               "this node has %s, and its daemon runs %s; install that release on the nodes, or "
               "collect your results and start the virtual machine again",
               version_words(version_own(), ours), theirs);
    return error;
}

/* Returns NULL or an error message. */
static const char *run_agent(char error[DIR_ERROR_BYTES])
{
    static const struct node_channel_handler channel = {
        .message = got_message, .drained = channel_drained, .broken = close_channel};
    static const struct tunnel_handler tunnel = {.ended = control_ended};
    static const struct child_handler handler = {.log = &agent.log,
                                                 .started = task_started,
                                                 .output = task_printed,
                                                 .errors = task_printed_errors,
                                                 .fed = task_fed,
                                                 .drained = task_drained,
                                                 .exited = task_exited};
    const char *why = node_dial_init(&agent.dialer);
    int fd;
    if (why)
        return why;
    limits_raise_files();
    filesystem_pin_code();
    if (open_loop() < 0 || open_transfers() < 0 || open_directory(error) < 0)
        return error;
    agent.channel = node_channel_open(agent.loop, &channel, &fd);
    if (!agent.channel)
        return error;
    const struct message version = version_own_message();
    node_channel_send(agent.channel, &version);
    if (!node_dial(&agent.dialer, agent.loop, fd, &agent.dialer.secret, 0, &tunnel))
        return "this node cannot reach the daemon by TCP; start PVM in a batch job, or set "
               "PVM_PORTS to ports that the firewall lets through";
    signals_release(); /* first, because children get the mask of this moment */
    agent.children = children_create(agent.loop, agent.pids, &handler);
    if (!agent.children)
        return error;
    loop_run(agent.loop);
    if (agent.is_refused)
        return explain_versions(error);
    return agent.is_welcome ? NULL : "the daemon did not accept this node";
}

int agent_main(void)
{
    char error[DIR_ERROR_BYTES] = "no memory or no descriptors";
    const char *why = run_agent(error);
    if (why)
        fprintf(stderr, "pvmd: %s\n", why);
    dir_watch_stop(&agent.dir_watch);
    if (agent.children)
        children_signal_all(agent.children, SIGKILL);
    MAP_EACH_BACKWARDS(struct agent_task, task, &agent.tasks) {
        if (children_have_pid(agent.children, task->pid))
            kill(-(pid_t)task->pid, SIGKILL);
        task_destroy(task);
    }
    if (agent.freezer)
        freezer_release(agent.freezer, SIGKILL);
    signal_probe_close(agent.signal_probe);
    broker_close(agent.broker);
    if (agent.dir.lock_fd >= 0) {
        remove_socket(NODE_NOTICE_SOCKET);
        dir_remove(&agent.dir, false);
        dir_close(&agent.dir);
    }
    /* The holder may have died with the daemon, as in a reboot. SIGTERM has ended the job. */
    if (agent.is_welcome && !agent.is_ending && getenv(NODE_FREES_JOB) && getenv("SLURM_JOB_ID"))
        execlp("scancel", "scancel", "-Q", getenv("SLURM_JOB_ID"), (char *)NULL);
    return why ? EXIT_CANNOT : 0;
}
