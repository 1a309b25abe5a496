/* SPDX-License-Identifier: BSD-3-Clause */
/* Translates between the messages of node agents and the core's events.
 *
 * The scheduler starts an agent (pvmd/agent/node_agent.c), which connects with its node's token. We
 * send NM_WELCOME and a lease, and NM_READY brings the node up. For each task we send NM_START with
 * a token of the task's own, and get NM_STARTED, NM_OUTPUT and NM_EXIT. The task's connection comes
 * by that token on another TCP connection, and may overtake NM_STARTED. The lease is renewed by a
 * timer; when it runs out the agent stops its tasks, so none still runs when we report its node as
 * lost. */
#include "pvmd/nodes/remote_node.h"

#include "base/mem.h"
#include "base/time_units.h"
#include "os/clock.h"
#include "os/process_attributes.h"
#include "os/spawn.h"
#include "pvmd/common/node_listener.h"
#include "pvmd/common/proxy.h"
#include "pvmd/common/tunnel.h"
#include "pvmd/conns/conns.h"
#include "pvmd/nodes/scheduler.h"
#include "pvmd/state/program_holds.h"
#include "settings/settings.h"
#include "wire/status.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { STAND_IN_FIRST = 5000000 /* above Linux's pids */, STAND_INS = 5000000 };
/* In percent of dead_after, after which a silent node is lost. */
enum { LEASE_PERCENT = 90, RENEWAL_PERCENT = 15 };
#define FIRST_TASKS_NS (3 * NS_PER_S) /* within which they all begin */

struct remotes {
    struct daemon *daemon;
    struct loop_timer *changed;
    struct loop_timer *renewal; /* of the agents' leases */
    struct node_listener *listener;
    struct launchers *launchers;
    struct map nodes; /* by address */
    struct map by_ticket, by_pid, by_tid;
    uint32_t stand_ins; /* used so far */
};

struct remote_task {
    struct remote_node *node;
    uint64_t ticket;
    uint64_t proxy; /* ticket of the proxy that it connects to; 0 = none */
    uint32_t pid;   /* the stand-in, by which the core knows the task */
    uint32_t real_pid, tid;
    bool has_started; /* as far as the core knows */
    bool is_first;    /* pool/taken.h */
    bool is_signalled; /* it ran when its agent got a signal */
    bool is_owned, has_checkpoints;
    struct node_token token;
};

/* ---- tasks ---- */

static void task_destroy(struct remote_task *task)
{
    struct remotes *remotes = task->node->remotes;
    program_holds_end_task(task->ticket);
    node_listener_forget(remotes->listener, &task->token);
    map_remove(&remotes->by_pid, task->pid);
    if (map_get(&remotes->by_tid, task->tid) == task)
        map_remove(&remotes->by_tid, task->tid);
    mem_free(map_remove(&remotes->by_ticket, task->ticket));
}

static void task_started(struct remote_task *task)
{
    const struct event event = {
        .kind = EVENT_CHILD_STARTED, .ticket = task->ticket, .pid = task->pid, .is_far = true};
    if (task->has_started)
        return;
    task->has_started = true;
    daemon_event(task->node->remotes->daemon, &event);
}

static void task_failed(struct remote_task *task, int32_t status, const char *why)
{
    char text[CHILD_ERROR_BYTES];
    struct daemon *daemon = task->node->remotes->daemon;
    const struct event event = {
        .kind = EVENT_CHILD_STARTED, .ticket = task->ticket, .status = status, .text = text};
    str_format(text, sizeof(text), "compute node %s: %s", task->node->plan.name, why);
    task_destroy(task);
    daemon_event(daemon, &event);
}

/* The daemon's own job ends with those who could draw a conclusion. */
static bool is_taken(const struct remote_node *node)
{
    return !node->remotes->daemon->config->pool.is_given &&
           node->end.cause > (node->signal ? SLURM_END_NONE : SLURM_END_UNKNOWN);
}

static void task_exited(struct remote_task *task, const struct wire_nm_exit *end, bool is_node_gone)
{
    struct daemon *daemon = task->node->remotes->daemon;
    const bool is_cut = is_taken(task->node) && (is_node_gone || task->is_signalled);
    const struct taken taken = {task->node->end, !is_node_gone, task->is_first};
    const struct event event = {.kind = EVENT_CHILD_EXITED,
                                .taken = is_cut ? &taken : NULL,
                                .ticket = task->ticket,
                                .pid = task->pid,
                                .wait_status = end->wait_status,
                                .is_node_lost = is_node_gone && end->wait_status == SIGKILL,
                                .usage = {end->user_us, end->system_us, end->memory_kib}};
    task_destroy(task);
    daemon_event(daemon, &event);
}

/* The end of a worker's output waits for its exit, so that it can tell whether Slurm has cut it. */
static void task_printed(const struct remote_task *task, struct wire_bytes text, bool is_errors)
{
    struct event event = {
        .kind = EVENT_CHILD_OUTPUT, .ticket = task->ticket, .is_errors = is_errors};
    if (text.length)
        event.bytes = slice_copy(text.data, text.length);
    if (event.bytes.buf || (!text.length && !task->node->is_of_demand))
        daemon_event(task->node->remotes->daemon, &event);
    slice_drop(&event.bytes);
}

/* Adds a line to the task's output that explains its end, unless its starter does that. */
static void task_explain(const struct remote_task *task, const char *event)
{
    char line[512];
    const struct remote_node *node = task->node;
    if (is_taken(node) && (node->is_of_demand || task->is_owned))
        return;
    const size_t length = str_format(line, sizeof(line), "pvmd: compute node %s %s%s%s\n",
                                     node->plan.name, event, *node->end.text ? "; " : "",
                                     node->end.text);
    task_printed(task, (struct wire_bytes){(const uint8_t *)line, length}, true);
}

static void task_lost(struct remote_task *task)
{
    if (!task->has_started) {
        task_failed(task, STATUS_HOST_FAIL,
                    "it was lost before it answered, and may have started the task; spawn it again "
                    "if it may run twice");
        return;
    }
    task_explain(task, "was lost");
    task_exited(task, &(struct wire_nm_exit){.wait_status = SIGKILL}, true);
}

/* The connection may overtake NM_STARTED. */
static int task_connected(void *context, int remote)
{
    struct remote_task *task = context;
    struct daemon *daemon = task->node->remotes->daemon;
    int ends[2];
    task_started(task);
    if (task->proxy)
        return proxy_connect(daemon->dir, task->proxy);
    if (tunnel_socketpair(ends) < 0)
        return -1;
    conns_take(daemon, ends[1], task->pid);
    return ends[0];
}

static struct remote_task *task_create(struct remote_node *node, const struct effect *effect)
{
    struct remotes *remotes = node->remotes;
    struct remote_task *task = map_make(&remotes->by_ticket, effect->ticket, sizeof(*task));
    if (!task)
        return NULL;
    if (!node->first_task_ns)
        node->first_task_ns = clock_now_ns();
    *task = (struct remote_task){
        .node = node,
        .ticket = effect->ticket,
        .tid = effect->child.tid,
        .proxy = effect->child.proxy,
        .is_first = clock_now_ns() < node->first_task_ns + FIRST_TASKS_NS,
        .is_owned = effect->child.owned.owner != 0,
        .has_checkpoints = effect->child.owned.checkpoint != 0,
        .token = {.connected = task_connected, .context = task, .node = node}};
    do
        task->pid = STAND_IN_FIRST + remotes->stand_ins++ % STAND_INS;
    while (map_get(&remotes->by_pid, task->pid));
    const struct direct_secret secret = node_listener_secret(remotes->listener);
    if (map_put(&remotes->by_pid, task->pid, task) == 0 &&
        map_put(&remotes->by_tid, task->tid, task) == 0 &&
        node_listener_expect(remotes->listener, &task->token, &secret) == 0)
        return task;
    task_destroy(task);
    return NULL;
}

static struct wire_texts texts_of(const char *const *items)
{
    return (struct wire_texts){str_list_length(items), items};
}

/* The agent may have started before the daemon entered its working directory. */
static const char *make_absolute(const char *directory, char path[CHILD_PATH_BYTES])
{
    if (*directory == '/' || !getcwd(path, CHILD_PATH_BYTES))
        return directory;
    const size_t length = strlen(path);
    str_format(path + length, CHILD_PATH_BYTES - length, "/%s", directory);
    return path;
}

int remote_node_start(struct remote_node *node, const struct effect *effect, const char *path,
                      const char *debugger)
{
    const struct child_start *child = &effect->child;
    const struct remote_task *task = task_create(node, effect);
    if (!task)
        return -1;
    char directory[CHILD_PATH_BYTES];
    struct message start = {.type = NM_START,
                            .nm_start = {.ticket = task->ticket,
                                         .id = task->token.secret.id,
                                         .file = path,
                                         .debugger = debugger,
                                         .directory = make_absolute(child->directory, directory),
                                         .argv = texts_of(child->argv),
                                         .environment = texts_of(child->environment),
                                         .place = child->place.place,
                                         .together = child->place.together}};
    memcpy(start.nm_start.key.bytes, task->token.secret.key, WIRE_KEY_BYTES);
    node_channel_send(node->channel, &start);
    return 0;
}

bool remotes_signal(struct remotes *remotes, uint32_t pid, int number)
{
    const struct remote_task *task = remotes ? map_get(&remotes->by_pid, pid) : NULL;
    if (task) {
        const struct message signal = {.type = NM_SIGNAL, .nm_signal = {task->ticket, number}};
        node_channel_send(task->node->channel, &signal);
    }
    return remotes && pid >= STAND_IN_FIRST;
}

void remotes_steer_output(struct remotes *remotes, uint64_t ticket, enum node_output order)
{
    const struct remote_task *task = remotes ? map_get(&remotes->by_ticket, ticket) : NULL;
    const struct message pause = {.type = NM_PAUSE, .nm_pause = {ticket, (uint8_t)order}};
    if (task)
        node_channel_send(task->node->channel, &pause);
}

void remotes_send_input(struct remotes *remotes, uint64_t ticket, struct slice bytes)
{
    const struct remote_task *task = remotes ? map_get(&remotes->by_ticket, ticket) : NULL;
    const struct message input = {.type = NM_OUTPUT,
                                  .nm_output = {ticket, {bytes.data, bytes.length}}};
    if (task)
        node_channel_send(task->node->channel, &input);
}

const char *remotes_locate(const struct remotes *remotes, uint32_t *pid)
{
    const struct remote_task *task = remotes ? map_get(&remotes->by_pid, *pid) : NULL;
    if (!task)
        return NULL;
    *pid = task->real_pid;
    return task->node->plan.name;
}

/* ---- how agents find each other ---- */

static void note_addresses(struct remote_node *node, int remote)
{
    struct sockaddr_storage storage;
    struct sockaddr *end = (struct sockaddr *)&storage;
    if (getpeername(remote, end, &(socklen_t){sizeof(storage)}) == 0)
        net_address_from_socket(&node->address, end);
    if (getsockname(remote, end, &(socklen_t){sizeof(storage)}) == 0)
        net_address_from_socket(&node->dialed, end);
}

static void pass_locate_on(const struct remote_node *asker, uint32_t tid)
{
    const struct remote_task *task = map_get(&asker->remotes->by_tid, tid);
    if (task && task->node->channel) {
        const struct message question = {.type = NM_LOCATE,
                                         .nm_locate = {tid, asker->token.secret.id, task->ticket}};
        node_channel_send(task->node->channel, &question);
    } else {
        const struct message none = {.type = NM_LOCATED, .nm_located = {.tid = tid, .address = ""}};
        node_channel_send(asker->channel, &none);
    }
}

/* An agent on this computer is best reached where the asker has reached us. */
static void pass_located_on(const struct remote_node *node, struct message answer)
{
    const bool is_here = memcmp(node->address.ip, node->dialed.ip, sizeof(node->dialed.ip)) == 0;
    char address[64];
    answer.nm_located.address = address;
    MAP_EACH(const struct remote_node, asker, &node->remotes->nodes) {
        if (asker->token.secret.id != answer.nm_located.asker)
            continue;
        net_address_text(is_here ? &asker->dialed : &node->address, address, sizeof(address));
        node_channel_send(asker->channel, &answer);
    }
}

/* ---- the control connection ---- */

/* States only advance here. Only channel_broken() sets one back, for a second launch. */
static void set_state(struct remote_node *node, enum remote_state state)
{
    node->state = MAX_OF(node->state, state);
    loop_timer_set(node->remotes->changed, 0);
}

/* Returns 0 for a message that concerns no task. */
static uint64_t ticket_of(const struct message *message)
{
    switch (message->type) {
    case NM_STARTED:
        return message->nm_started.ticket;
    case NM_OUTPUT:
        return message->nm_output.ticket & ~NODE_TICKET_ERRORS;
    case NM_PAUSE:
        return message->nm_pause.ticket;
    case NM_EXIT:
        return message->nm_exit.ticket;
    default:
        return 0;
    }
}

static struct remote_task *task_of(const struct remote_node *node, const struct message *message)
{
    struct remote_task *task = map_get(&node->remotes->by_ticket, ticket_of(message));
    return task && task->node == node ? task : NULL;
}

static void send_notice(const struct remote_node *node, int signal, enum slurm_end_cause cause)
{
    node_channel_send(node->channel,
                      &(struct message){.type = NM_NOTICE, .nm_notice = {signal, (uint8_t)cause}});
}

/* Other programs may still spawn after a warning, and so need their node. */
static bool has_work_that_moves(const struct remote_node *node)
{
    MAP_EACH(const struct remote_task, task, &node->remotes->by_ticket)
        if (task->node == node && task->has_checkpoints)
            return !node->remotes->daemon->config->pool.is_given;
    return node->is_of_demand;
}

/* The agent holds the ends of its tasks back until it has the cause. */
static void got_signal(struct remote_node *node, int number)
{
    if (node->signal == SIGTERM)
        return;
    node->signal = number;
    MAP_EACH(struct remote_task, task, &node->remotes->by_ticket)
        task->is_signalled |= task->node == node;
    if (number != SIGTERM && !has_work_that_moves(node)) {
        remote_node_take_end(node, &(struct slurm_end){.cause = SLURM_END_UNKNOWN});
        return;
    }
    node->end = (struct slurm_end){0};
    set_state(node, REMOTE_ENDING);
    if (node->remotes->daemon->config->pool.is_given)
        daemon_event(node->remotes->daemon, &(struct event){.kind = EVENT_JOB_ENDING});
}

static void refuse_agent(struct remote_node *node)
{
    char ours[VERSION_WORDS_BYTES], theirs[VERSION_WORDS_BYTES] = "a PVM before 5.0.0";
    if (node->version.protocol)
        version_words(node->version, theirs);
    str_format(node->launch.why, sizeof(node->launch.why),
               "its agent is %s, and this daemon %s; install this release on the nodes", theirs,
               version_words(version_own(), ours));
    set_state(node, REMOTE_GONE);
}

static void got_message(void *context, const struct message *message)
{
    struct remote_node *node = context;
    struct remote_task *task = task_of(node, message);
    if (message->type == DM_VERSION)
        node->version = version_of_message(message);
    if (node->version.protocol != PROTOCOL_VERSION) {
        refuse_agent(node);
    } else if (message->type == NM_READY && message->nm_ready.cpus) {
        node->cpus = message->nm_ready.cpus;
        set_state(node, REMOTE_UP);
    } else if (message->type == NM_READY) {
        got_signal(node, SIGTERM);
    } else if (message->type == NM_NOTICE) {
        got_signal(node, message->nm_notice.signal);
    } else if (message->type == NM_LOCATE) {
        pass_locate_on(node, message->nm_locate.tid);
    } else if (message->type == NM_LOCATED) {
        pass_located_on(node, *message);
    } else if (!task) {
        return;
    } else if (message->type == NM_OUTPUT) {
        task_printed(task, message->nm_output.text, message->nm_output.ticket != task->ticket);
    } else if (message->type == NM_PAUSE) {
        const bool is_drained = message->nm_pause.is_on == NODE_OUTPUT_DRAIN;
        daemon_event(node->remotes->daemon,
                     &(struct event){.kind = is_drained ? EVENT_CHILD_DRAINED : EVENT_CHILD_FED,
                                     .ticket = task->ticket});
    } else if (message->type == NM_EXIT) {
        if (node->signal == SIGTERM && message->nm_exit.wait_status != 0)
            task_explain(task, "was taken back: its job was cancelled or ran out of time");
        task_exited(task, &message->nm_exit, node->signal == SIGTERM);
    } else if (message->nm_started.status < 0) {
        task_failed(task, message->nm_started.status, message->nm_started.text);
    } else {
        task->real_pid = message->nm_started.pid;
        task_started(task);
    }
}

static void channel_broken(void *context)
{
    struct remote_node *node = context;
    node_channel_close(node->channel);
    node->channel = NULL;
    if (node->signal != SIGTERM) { /* a warning does not explain this */
        node->signal = 0;
        node->end = (struct slurm_end){0};
    }
    const bool is_unused = node->state <= REMOTE_UP && !node->is_offered;
    if (is_unused)
        node->state = REMOTE_STARTING;
    if (!is_unused || !launch_retry(&node->launch))
        set_state(node, REMOTE_GONE);
}

/* The lease is short even if this host's is endless: a lost node's tasks must have stopped. */
static void send_lease(const struct remote_node *node)
{
    const struct daemon *daemon = node->remotes->daemon;
    const uint64_t percent_ns = daemon->config->dead_after_ns / 100, now_ns = clock_now_ns();
    const uint64_t left_ns =
        MIN_OF(MAX_OF(daemon->lease_until_ns, now_ns) - now_ns, LEASE_PERCENT * percent_ns);
    node_channel_send(node->channel, &(struct message){.type = NM_LEASE, .nm_lease = {left_ns}});
}

void remotes_send_lease(struct remotes *remotes)
{
    if (!remotes || remotes->nodes.count == 0)
        return;
    const uint64_t percent_ns = remotes->daemon->config->dead_after_ns / 100;
    MAP_EACH(const struct remote_node, node, &remotes->nodes)
        send_lease(node);
    loop_timer_set(remotes->renewal, clock_now_ns() + RENEWAL_PERCENT * percent_ns);
}

static void renew_leases(void *context)
{
    remotes_send_lease(context);
}

static void send_welcome(const struct remote_node *node)
{
    struct strbuf digests = {0};
    attributes_format_digests(&digests);
    const char **hidden = scheduler_hidden_variables(node->remotes->daemon);
    const char *const own[] = {digests.failed ? NULL : digests.text, NULL};
    const char *const memory[] = {*node->plan.memory ? node->plan.memory : NULL, NULL};
    const char *const *const lists[] = {hidden, own, memory};
    char **defaults = spawn_environment(NULL, lists, ARRAY_LEN(lists), NULL);
    const struct message welcome = {.type = NM_WELCOME,
                                    .nm_welcome = {texts_of((const char *const *)defaults),
                                                   node->plan.cpus_per_task,
                                                   node->plan.gpus_per_task}};
    node_channel_send(node->channel, &welcome);
    mem_free(defaults);
    mem_free(hidden);
    strbuf_fini(&digests);
}

static int agent_connected(void *context, int remote)
{
    struct remote_node *node = context;
    const struct daemon *daemon = node->remotes->daemon;
    const struct node_channel_handler handler = {
        .context = node, .message = got_message, .broken = channel_broken};
    int fd = -1;
    node_listener_forget(node->remotes->listener, &node->token);
    launch_connected(&node->launch);
    note_addresses(node, remote);
    tunnel_keep_alive(remote, daemon->config->dead_after_ns);
    tunnel_limit_unacked(remote, daemon->config->dead_after_ns);
    node->channel = node_channel_open(daemon->loop, &handler, &fd);
    const struct message version = version_own_message();
    node_channel_send(node->channel, &version);
    send_welcome(node);
    send_lease(node);
    return fd;
}

/* ---- start and end of a node ---- */

static void launch_failed(void *context)
{
    set_state(context, REMOTE_GONE);
}

struct remote_node *remote_node_create(struct remotes *remotes, const struct slurm_node *plan)
{
    struct remote_node *node = mem_alloc(sizeof(*node));
    if (!node || map_put(&remotes->nodes, (uintptr_t)node, node) < 0) {
        mem_free(node);
        return NULL;
    }
    *node = (struct remote_node){
        .plan = *plan,
        .launch = {&node->plan, &node->token, launch_failed, .context = node},
        .remotes = remotes,
        .token = {.connected = agent_connected, .context = node, .node = node}};
    list_init(&node->link);
    launchers_add(remotes->launchers, &node->launch);
    return node;
}

void remotes_launch(struct remotes *remotes, const char *id)
{
    loop_timer_set(remotes->renewal, 0);
    launchers_start(remotes->launchers, id);
}

static bool has_ordered_warning(void)
{
    const char *options = settings_text(SETTING_PVM_SALLOC);
    return (options && strstr(options, "--sig")) || getenv("SALLOC_SIGNAL");
}

/* At the signal of --signal, Slurm knows of no end yet. */
void remote_node_take_end(struct remote_node *node, const struct slurm_end *end)
{
    node->end = *end;
    if (end->cause == SLURM_END_UNKNOWN && node->signal && has_ordered_warning())
        node->end = (struct slurm_end){SLURM_END_TIME_LIMIT, "Slurm has warned of the time limit"};
    send_notice(node, 0, node->end.cause);
}

void remote_node_terminate(struct remote_node *node, const struct slurm_end *end)
{
    if (node->signal == SIGTERM)
        return;
    node->signal = SIGTERM;
    node->end = *end;
    set_state(node, REMOTE_ENDING);
    send_notice(node, SIGTERM, end->cause);
}

void remote_node_close(struct remote_node *node)
{
    struct remotes *remotes = node->remotes;
    list_remove(&node->link);
    map_remove(&remotes->nodes, (uintptr_t)node);
    node_listener_forget(remotes->listener, &node->token);
    node_listener_cut(remotes->listener, node);
    node_channel_close(node->channel);
    node->channel = NULL;
    MAP_EACH_BACKWARDS(struct remote_task, task, &remotes->by_ticket) {
        if (task->node == node)
            task_lost(task);
    }
    launch_end(&node->launch, node->state == REMOTE_STARTING || node->state == REMOTE_GONE);
    mem_free(node);
}

/* ---- all nodes ---- */

struct remotes *remotes_open(struct daemon *daemon, struct loop_timer *changed)
{
    struct remotes *remotes = mem_calloc(1, sizeof(*remotes));
    struct loop_timer *renewal =
        remotes ? loop_timer_open(daemon->loop, renew_leases, remotes) : NULL;
    const struct node_listener_config config = {.loop = daemon->loop,
                                                .log = daemon->log,
                                                .ports = daemon->config->ports,
                                                .seal = daemon->config->seal,
                                                .dead_after_ns = daemon->config->dead_after_ns};
    struct node_listener *listener = renewal ? node_listener_open(&config) : NULL;
    struct launchers *launchers = listener ? launchers_open(daemon, listener) : NULL;
    if (!launchers) {
        node_listener_close(listener);
        loop_timer_close(renewal);
        mem_free(remotes);
        return NULL;
    }
    *remotes = (struct remotes){.daemon = daemon,
                                .changed = changed,
                                .renewal = renewal,
                                .listener = listener,
                                .launchers = launchers};
    return remotes;
}

struct node_listener *remotes_listener(const struct remotes *remotes)
{
    return remotes->listener;
}

void remotes_close(struct remotes *remotes)
{
    if (!remotes)
        return;
    while (remotes->by_ticket.count > 0)
        task_destroy(remotes->by_ticket.entries[0].value);
    while (remotes->nodes.count > 0)
        remote_node_close(remotes->nodes.entries[0].value);
    launchers_close(remotes->launchers);
    node_listener_close(remotes->listener);
    loop_timer_close(remotes->renewal);
    map_fini(&remotes->nodes);
    map_fini(&remotes->by_ticket);
    map_fini(&remotes->by_pid);
    map_fini(&remotes->by_tid);
    mem_free(remotes);
}
