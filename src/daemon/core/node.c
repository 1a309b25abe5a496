/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates and destroys a node, and dispatches events, messages and timers by tables. */
#include "core/node.h"

#include "base/mem.h"
#include "base/owner.h"
#include "core/messages/fences.h"
#include "core/state/download.h"
#include "core/add/add.h"
#include "core/add/addfile.h"
#include "core/add/addhosts.h"
#include "core/hosts/alive.h"
#include "core/hosts/delete.h"
#include "core/hosts/halt.h"
#include "core/add/hoster.h"
#include "core/hosts/join.h"
#include "core/hosts/leave.h"
#include "core/hosts/master.h"
#include "core/hosts/member.h"
#include "core/hosts/rejoin.h"
#include "core/hosts/suspend.h"
#include "core/info.h"
#include "core/inquiry.h"
#include "core/messages/contact.h"
#include "core/messages/flow.h"
#include "core/messages/mcast.h"
#include "core/messages/mcast_tree.h"
#include "core/messages/rescue.h"
#include "core/messages/route.h"
#include "core/messages/service_msg.h"
#include "core/tasks/share.h"
#include "core/messages/unknown_host.h"
#include "core/state/reason.h"
#include "core/replicated/all_applied.h"
#include "core/replicated/command.h"
#include "core/groups/group_request.h"
#include "core/groups/team_call.h"
#include "core/replicated/mbox_request.h"
#include "core/hosts/replica.h"
#include "core/tasks/child.h"
#include "core/messages/context.h"
#include "core/tasks/copy.h"
#include "core/tasks/enrol.h"
#include "core/tasks/life.h"
#include "core/tasks/manager.h"
#include "core/tasks/notify.h"
#include "core/tasks/owner.h"
#include "core/tasks/programs.h"
#include "core/tasks/spawn.h"
#include "core/tasks/start.h"
#include "core/tasks/terminal.h"
#include "core/tickle.h"
#include "core/state/wait.h"

#include <string.h>

/* ---- messages of tasks ---- */

enum { MESSAGE_NUMBERS = 256 };

/* Before a task is enrolled it may send only TM_ENROL. */
static const task_handler_f task_handlers[MESSAGE_NUMBERS] = {
    [TM_ENROL] = enrol_request,       [TM_EXIT] = exit_request,
    [TM_CONFIG] = config_request,     [TM_ADDHOSTS] = laptop_add_request,
    [TM_DELHOSTS] = delhosts_request, [TM_SPAWN] = spawn_request,
    [TM_TASKS] = tasks_request,       [TM_PSTAT] = pstat_request,
    [TM_MSTAT] = mstat_request,       [TM_SIGNAL] = signal_request,
    [TM_NOTIFY] = notify_request,     [TM_HALT] = halt_request,
    [TM_HOSTSYNC] = hostsync_request, [TM_SETSINKS] = setsinks_request,
    [TM_TICKLE] = tickle_request,     [TM_STARTING] = starting_request,
    [TM_ATTACH] = attach_request,     [TM_WAKE] = wake_request,
    [TM_PUTINFO] = putinfo_request,   [TM_RECVINFO] = recvinfo_request,
    [TM_DELINFO] = delinfo_request,   [TM_LISTINFO] = listinfo_request,
    [TM_RESETINFO] = resetinfo_request, [TM_JOINGROUP] = joingroup_request,
    [TM_LVGROUP] = lvgroup_request,   [TM_GROUP] = group_request,
    [TM_ROLL] = roll_request,         [TM_ROLL_SETTLED] = roll_settled_request,
    [TM_GIVER_LEAVES] = giver_leaves_request,
    [TM_VIEW] = view_request,
    [TM_SPLIT] = split_request,
    [TM_BARRIER] = barrier_request,         [TM_CONTEXT] = context_request,
    [TM_ALL_HERE] = all_here_request, [TM_REGISTER] = register_request,
    [TM_ROUNDS_READY] = rounds_ready_request,
    [TM_INQUIRE] = inquire_request,   [TM_WANTS] = wants_request,
    [TM_UNREAD] = unread_request,     [TM_PROGRAM] = program_request,
    [TM_REACH] = reach_request,       [TM_FORGOT] = forgot_request,
    [TM_HOSTFILE] = laptop_add_request, [TM_AGENT] = agent_request,
    [TM_BROKER] = broker_request,     [TM_AWAIT_HALT] = await_halt_request,
    [TM_PUTPIECE] = putpiece_request, [TM_MORE] = more_request,
    [TM_TEAM] = team_request,         [TM_TALLIES] = tallies_request,
    [TM_CAUSE] = cause_request,
};

static void task_message(struct node *node, struct conn *conn, const struct frame *frame)
{
    struct message message;
    task_handler_f handler = NULL;
    if (message_decode(frame->body.data, frame->body.length, &node->scratch, &message) == 0)
        handler = task_handlers[message.type];
    if (handler && !conn->task && conn->has_left && message.type != TM_ENROL) {
        /* While it waits in pvm_exit(), a library still answers what it was sent before. */
        conn_dismiss(node, conn, "its task has left");
        return;
    }
    if (!handler || (!conn->task && message.type != TM_ENROL)) {
        node->counters.task_malformed++;
        conn_close(node, conn,
                   handler ? "it sent a request before it enrolled" : "it sent an invalid message");
        return;
    }
    node->counters.task_messages++;
    node->current = frame->body;
    handler(node, conn, &message);
    node->current = (struct slice){0};
    node->fds_came = 0;
}

static void conn_frame(struct node *node, const struct event *event)
{
    struct conn *conn = conn_find(node, event->conn);
    if (!conn)
        return;
    if (conn->task && conn->task->state == TASK_CLOSING)
        timer_set(node, &conn->task->linger, node->now_ns + LINGER_NS);
    if (!conn->pid)
        conn->pid = event->pid;
    node->fds_came = event->fds;
    if (event->frame.kind == FRAME_CONTROL) {
        task_message(node, conn, &event->frame);
    } else if (!conn->task && conn->has_left) {
        conn_dismiss(node, conn, "its task has left"); /* such as the answer to an invitation */
    } else {
        const char *fault = route_from_task(node, conn, &event->frame);

        if (fault)
            conn_close(node, conn, fault);
    }
}

/* ---- messages of daemons ---- */

/* The peer roles (core/messages/peer.h) from which a message is accepted. The log makes further
 * checks on its own messages. */
enum {
    FROM_HOST = 1u << PEER_HOST,
    FROM_JOINER = 1u << PEER_JOINER,
    FROM_WELCOMER = 1u << PEER_WELCOMER,
    FROM_PARTING = 1u << PEER_PARTING,
    FROM_TOKEN = 1u << PEER_TOKEN,
    FROM_LOST = 1u << PEER_LOST
};

static const struct peer_rule {
    peer_handler_f handle;
    unsigned from;
} peer_rules[MESSAGE_NUMBERS] = {
    [DM_WELCOME] = {join_welcome, FROM_WELCOMER},
    [DM_MEMBERS] = {join_members, FROM_WELCOMER | FROM_HOST}, /* may arrive after the join */
    [DM_READY] = {ready_message, FROM_JOINER | FROM_HOST},
    [DM_REJOIN] = {rejoin_message, FROM_LOST | FROM_HOST | FROM_WELCOMER},
    [DM_VERSION] = {version_message, FROM_TOKEN},
    [DM_ARRIVED] = {arrived_message, FROM_TOKEN},
    [DM_REJOINED] = {rejoined_message, FROM_WELCOMER},
    [DM_REMOVED] = {removed_message, FROM_HOST | FROM_WELCOMER},
    [DM_APPEND] = {member_log_message, FROM_HOST | FROM_WELCOMER},
    [DM_APPENDED] = {member_log_message, FROM_HOST},
    [DM_SNAPSHOT] = {member_log_message, FROM_HOST | FROM_WELCOMER},
    [DM_SNAPSHOT_MORE] = {member_log_message, FROM_HOST},
    [DM_VOTE] = {member_log_message, FROM_HOST},
    [DM_VOTED] = {member_log_message, FROM_HOST},
    [DM_TAKE_OVER] = {member_log_message, FROM_HOST},
    [DM_REPLICATE] = {member_log_message, FROM_HOST},
    [DM_PROPOSE] = {propose_message, FROM_HOST},
    [DM_PROPOSE_AGAIN] = {propose_again_message, FROM_HOST},
    [DM_ALL_APPLIED] = {all_applied_message, FROM_HOST},
    [DM_ASK_ALL_APPLIED] = {all_applied_question, FROM_HOST},
    [DM_SPAWN] = {start_request, FROM_HOST},
    [DM_SPAWNED] = {spawn_answer, FROM_HOST},
    [DM_OWNER] = {owner_message, FROM_HOST},
    [DM_SPAWNED_TRACED] = {spawn_traced_answer, FROM_HOST},
    [DM_TASKS] = {tasks_question, FROM_HOST},
    [DM_TASKLIST] = {tasks_answer, FROM_HOST},
    [DM_PSTAT] = {pstat_question, FROM_HOST},
    [DM_MSTAT] = {mstat_question, FROM_HOST},
    [DM_STATUS] = {status_answer, FROM_HOST},
    [DM_SIGNAL] = {signal_message, FROM_HOST},
    [DM_WATCH] = {notify_watch, FROM_HOST},
    [DM_ENDED] = {notify_ended, FROM_HOST},
    [DM_RETIRE] = {retire_question, FROM_HOST},
    [DM_RETIRED] = {retire_answer, FROM_HOST},
    [DM_CLOCK] = {clock_question, FROM_HOST},
    [DM_CLOCKED] = {clock_answer, FROM_HOST},
    [DM_HALT] = {halt_message, FROM_HOST | FROM_WELCOMER},
    [DM_GOODBYE] = {member_goodbye, FROM_HOST | FROM_JOINER | FROM_PARTING | FROM_WELCOMER},
    [DM_OUTPUT] = {output_for_log, FROM_HOST},
    [DM_MCAST] = {mcast_message, FROM_HOST},
    [DM_BARRIER] = {barrier_message, FROM_HOST},
    [DM_ROUND] = {round_message, FROM_HOST},
    [DM_STOPPED] = {stopped_message, FROM_HOST},
    [DM_GROUPS] = {groups_question, FROM_HOST},
    [DM_GROUPLIST] = {groups_answer, FROM_HOST},
    [DM_SERVICE_MSG] = {service_msg_message, FROM_HOST},
    [DM_HOSTFILE] = {addfile_question, FROM_HOST},
    [DM_HOSTFILE_DONE] = {addfile_done, FROM_HOST},
    [DM_MOBILE] = {mobile_message, FROM_HOST},
    [DM_CLAIM] = {claim_message, FROM_HOST},
    [DM_REASON] = {reason_message, FROM_HOST},
    [DM_SPAWN_CANCEL] = {mpp_cancel_message, FROM_HOST},
    [DM_NOTE] = {note_message, FROM_HOST},
    [DM_COPY_STATE] = {copy_state_message, FROM_HOST},
    [DM_COPY_SOURCE] = {copy_source_message, FROM_HOST},
    [DM_COPY_READ] = {copy_read_message, FROM_HOST},
    [DM_COPY_PIECE] = {copy_piece_message, FROM_HOST},
    [DM_INQUIRE] = {inquire_question, FROM_HOST},
    [DM_REPORT] = {report_answer, FROM_HOST},
};

static bool has_role(const struct node *node, uint64_t peer, unsigned from)
{
    const struct peer *known = peer_find(node, peer);
    return known && (from & 1u << known->role);
}

/* Counts and logs an invalid message but keeps the link, which the peer's tasks still need. */
static void dispatch_peer_message(struct node *node, uint64_t peer, struct slice bytes)
{
    struct message message;
    const struct peer_rule *rule = NULL;
    const int status = message_decode(bytes.data, bytes.length, &node->scratch, &message);
    if (status == MESSAGE_NO_MEMORY) { /* the host would wait for ever for an answer */
        node_fatal(node, "no memory for a message from another host");
        return;
    }
    if (status == 0)
        rule = &peer_rules[message.type];
    if (!rule || !rule->handle) {
        node->counters.peer_malformed++;
        node_log(node, LOG_LEVEL_WARN, "a host sent an invalid message: %zu bytes", bytes.length);
        return;
    }
    if (!has_role(node, peer, rule->from)) {
        if ((rule->from & FROM_HOST) && join_hold(node, peer, bytes))
            return;
        node->counters.peer_malformed++;
        node_log(node, LOG_LEVEL_DEBUG, "%s ignored: its sender's role does not allow it",
                 message_name(message.type));
        return;
    }
    node->counters.peer_messages++;
    node->current = bytes;
    rule->handle(node, peer, &message);
    node->current = (struct slice){0};
}

static void peer_message(struct node *node, const struct event *event)
{
    dispatch_peer_message(node, event->peer, event->bytes);
}

static void peer_frame(struct node *node, const struct event *event)
{
    route_from_peer(node, event);
    if (tid_is_daemon(event->frame.source))
        spawn_frame_routed(node, event->peer, &event->frame);
}

/* Handles the messages that arrived before this host had joined. */
static void dispatch_held(struct node *node)
{
    uint64_t peer;
    struct slice bytes;
    while (join_next_held(node, &peer, &bytes)) {
        dispatch_peer_message(node, peer, bytes);
        slice_drop(&bytes);
        member_run_log(node);
    }
}

/* ---- messages of services, requests for the log, and open requests ---- */

static const struct service_rule service_rules[] = {
    {SM_EXEC, SERVICE_MANAGER, manager_exec},
    {SM_ADD, SERVICE_MANAGER, addhosts_for_manager},
    {SM_HANDOFF, SERVICE_MANAGER, manager_handoff},
    {SM_STHOSTACK, SERVICE_HOSTER, hoster_answer},
    {SM_TASKX, SERVICE_COUNT, tasker_task_exited},
    {OWNER_TAG_INPUT, SERVICE_COUNT, owner_input},
    {OWNER_TAG_SIGNAL, SERVICE_COUNT, owner_signal},
    {OWNER_TAG_DONE, SERVICE_COUNT, rescue_done},
    {OWNER_TAG_STORED, SERVICE_COUNT, team_stored},
    {OWNER_TAG_MEET, SERVICE_COUNT, owner_meet},
    {0},
};

static const struct command_rule command_rules[] = {
    {CMD_MBOX_PUT, NULL},
    {CMD_MBOX_RECV, NULL},
    {CMD_MBOX_DEL, NULL},
    {CMD_MBOX_LIST, NULL},
    {CMD_MBOX_RESET, NULL},
    {CMD_MBOX_CONFIRM, NULL},
    {CMD_TASKS_ENDED, NULL},
    {CMD_BARRIER, NULL},
    {CMD_SERVICE, NULL},
    {CMD_GROUP_JOIN, NULL},
    {CMD_GROUP_SPLIT, NULL},
    {CMD_GROUP_LEAVE, NULL},
    {CMD_TEAM, NULL},
    {CMD_VACANCY, NULL},
    {DM_ADDHOSTS, addhosts_work},
    {DM_DELHOSTS, delhosts_work},
    {CMD_RETURN, return_work},
    {0},
};

static const struct wait_rule wait_rules[WAIT_KINDS] = {
    [WAIT_SPAWN] = {spawn_part_lost, spawn_finish},
    [WAIT_TASKS] = {NULL, tasklist_finish},
    [WAIT_PSTAT] = {status_part_lost, status_finish},
    [WAIT_MSTAT] = {status_part_lost, status_finish},
    [WAIT_CLOCK] = {status_part_lost, clock_finish},
    [WAIT_ALL_APPLIED] = {NULL, all_applied_finish},
    [WAIT_GROUPS] = {status_part_lost, groups_finish},
    [WAIT_INQUIRY] = {inquiry_part_lost, inquiry_finish},
    [WAIT_HOSTFILE] = {status_part_lost, addfile_finish},
    [WAIT_START] = {NULL, start_finish},
    [WAIT_RETIRE] = {NULL, retire_finish},
};

/* ---- deadlines ---- */

static void (*const timer_handlers[TIMER_KINDS])(struct node *node, struct timer *timer) = {
    [TIMER_COMMANDS] = NULL, /* commands_run() follows in the same step */
    [TIMER_WAIT] = wait_timer,            [TIMER_JOIN] = join_timer,
    [TIMER_HALT] = halt_timer,            [TIMER_ADD] = add_timer,
    [TIMER_PEER] = member_peer_timer,     [TIMER_TRANSFER] = leave_timer,
    [TIMER_LINGER] = life_linger_timer,   [TIMER_MCAST] = mcast_timer,
    [TIMER_BARRIERS] = group_calls_timer, [TIMER_PATIENCE] = view_barriers_timer,
    [TIMER_RETIRE] = retire_timer,        [TIMER_MPP] = mpp_timer,
    [TIMER_SUSPEND] = suspend_timer,      [TIMER_LAUNCH] = launch_timer,
    [TIMER_HOLDERS] = holders_timer,      [TIMER_CLAIM] = laptop_timer,
    [TIMER_TRACED] = spawn_traced_timer,  [TIMER_CANCELLED] = mpp_cancelled_timer,
};

static void fire_timers(struct node *node, const struct event *event)
{
    struct heap_node *first;
    while ((first = heap_first(&node->timers)) && first->key + node->stalled_ns <= node->now_ns) {
        struct timer *timer = CONTAINER_OF(first, struct timer, heap);
        heap_remove(&node->timers, first);
        if (timer_handlers[timer->kind])
            timer_handlers[timer->kind](node, timer);
    }
}

/* ---- events ---- */

static void start_node(struct node *node, const struct event *event)
{
    if (node->state != NODE_CREATED)
        return;
    node->started_ns = node->now_ns;
    if (node->config.is_founder)
        join_begin_founder(node);
    else
        join_begin(node);
}

static void (*const event_handlers[EVENT_KINDS])(struct node *node, const struct event *event) = {
    [EVENT_START] = start_node,
    [EVENT_PEER_UP] = member_peer_up,
    [EVENT_PEER_DOWN] = member_peer_down,
    [EVENT_PEER_MESSAGE] = peer_message,
    [EVENT_PEER_FRAME] = peer_frame,
    [EVENT_PEER_ACKED] = flow_acked,
    [EVENT_PEER_RESET] = flow_reset,
    [EVENT_PEER_NOTE] = alive_note,
    [EVENT_PEER_DEATH_NOTICE] = alive_death_notice,
    [EVENT_CONN_OPENED] = conn_opened,
    [EVENT_CONN_FRAME] = conn_frame,
    [EVENT_CONN_TAKEN] = conn_taken,
    [EVENT_CONN_CLOSED] = conn_closed,
    [EVENT_SHARE_ATTACHED] = share_attached,
    [EVENT_SHM_BARRIER_CLOSED] = group_calls_take_back,
    [EVENT_CHILD_STARTED] = child_started,
    [EVENT_CHILD_OUTPUT] = child_output,
    [EVENT_CHILD_EXITED] = child_exited,
    [EVENT_RESOLVED] = add_resolved,
    [EVENT_HOST_STARTED] = add_started,
    [EVENT_HOST_TOKEN] = add_token_made,
    [EVENT_DEADLINE] = fire_timers,
    [EVENT_STOP] = halt_signal,
    [EVENT_SWEPT] = halt_swept,
    [EVENT_CHILD_DRAINED] = child_drained,
    [EVENT_CHILD_FED] = owner_tell_fed,
    [EVENT_CHILD_FOUND] = tasker_found,
    [EVENT_HOST_PROGRESS] = add_progressed,
    [EVENT_HOST_COMMAND] = hoster_command,
    [EVENT_LOOKED] = inquiry_looked,
    [EVENT_POOL_OPENED] = mpp_opened,
    [EVENT_POOL_ALLOCATED] = mpp_allocated,
    [EVENT_POOL_LOST] = mpp_lost,
    [EVENT_POOL_ENDED] = mpp_ended,
    [EVENT_POOL_QUEUED] = mpp_queued,
    [EVENT_POOL_LIMITED] = mpp_limited,
    [EVENT_JOB_ENDED] = halt_job_ended,
    [EVENT_JOB_ENDING] = halt_job_ending,
    [EVENT_DISOWNED] = holders_disowned,
    [EVENT_PROGRAM_FOUND] = programs_found,
    [EVENT_PROGRAM_READ] = copy_read,
    [EVENT_PROGRAM_STORED] = copy_stored,
};

/* A step long after the deadline means that the daemon was not running in between. */
static void advance_time(struct node *node, uint64_t now_ns)
{
    const uint64_t due_ns = node_deadline(node);
    if (due_ns != UINT64_MAX && now_ns > due_ns && now_ns - due_ns > STALL_NS)
        node->stalled_ns += now_ns - due_ns;
    node->now_ns = now_ns;
}

void node_step(struct node *node, const struct event *event, struct effects *effects)
{
    CHECK(event->kind < EVENT_KINDS && event->now_ns >= node->now_ns);
    if (node->state == NODE_STOPPED || node->state == NODE_LOST)
        return;
    advance_time(node, event->now_ns);
    node->monotonic_ns = event->monotonic_ns;
    node->wall_clock_us = event->wall_clock_us;
    node->effects = effects;
    if (event->kind <= EVENT_PEER_NOTE && event->kind >= EVENT_PEER_MESSAGE)
        alive_heard(node, event->peer);
    if (event_handlers[event->kind])
        event_handlers[event->kind](node, event);
    member_run_log(node);
    dispatch_held(node);
    launch_run(node);
    halt_check(node);
    if (node->state == NODE_HALTING)
        member_run_log(node); /* it may have transferred leadership */
    if (node->suspension.must_rejoin)
        rejoin_lost(node);
    node_drop_lost(node);
    arena_reset(&node->scratch);
    if (node->is_broken) {
        struct effect *stop = effects_add(effects, EFFECT_STOP);
        if (stop) {
            stop->status = EXIT_STATUS_FAILED;
            node_move(node, NODE_STOPPED);
        }
    }
    node->effects = NULL;
}

uint64_t node_deadline(const struct node *node)
{
    const struct heap_node *first = heap_first(&node->timers);
    uint64_t at = first ? first->key + node->stalled_ns : UINT64_MAX;
    if (node->state == NODE_STOPPED || node->state == NODE_LOST)
        return UINT64_MAX;
    if (node->is_broken)
        return node->now_ns;
    if (node->log)
        at = MIN_OF(at, log_deadline(node->log));
    at = MIN_OF(at, alive_deadline(node));
    return MAX_OF(at, node->now_ns);
}

/* ---- life of the node ---- */

static int copy_services(struct node *node, const struct node_config *config)
{
    const char **services = arena_calloc(&node->keep, config->service_count, sizeof(*services));
    const char *socket = config->task_socket ? config->task_socket : "";
    node->config.services = services;
    node->config.task_socket = arena_strdup(&node->keep, socket);
    for (size_t i = 0; services && i < config->service_count; i++) {
        services[i] = arena_strdup(&node->keep, config->services[i]);
        if (!services[i])
            return -1;
    }
    return services && node->config.task_socket ? 0 : -1;
}

static int copy_config(struct node *node, const struct node_config *config)
{
    struct arena *keep = &node->keep;
    struct wire_address_list own;
    struct wire_address_list master;
    node->config = *config;
    node->config.name = arena_strdup(keep, config->name);
    node->config.arch = arena_strdup(keep, config->arch);
    node->config.hostfile_name = arena_strdup(keep,
                                              config->hostfile_name ? config->hostfile_name : "");
    const char *text = config->hostfile_text ? config->hostfile_text : "";
    node->config.hostfile_text = arena_strdup(keep, text);
    if (!node->config.name || !node->config.arch || !node->config.hostfile_name ||
        !node->config.hostfile_text ||
        wire_addresses_copy(keep, &own, config->addresses, config->address_count) < 0 ||
        wire_addresses_copy(keep, &master, config->master_addresses,
                            config->master_address_count) < 0)
        return -1;
    node->config.addresses = own.items;
    node->config.master_addresses = master.items;
    if (copy_services(node, config) < 0)
        return -1;
    if (config->mpp.fabric) {
        node->config.mpp.fabric = arena_strdup(keep, config->mpp.fabric);
        if (!node->config.mpp.fabric)
            return -1;
    }
    if (config->is_founder) {
        node->config.number = config->numbers_left ? HOST_NUMBER_MAX - config->numbers_left % 4 : 1;
        node->hostfile_name = node->config.hostfile_name;
        node->hostfile_text = slice_copy(text, strlen(text));
        if (*text && !node->hostfile_text.buf)
            return -1;
    }
    if (node->config.dead_after_ns == 0)
        node->config.dead_after_ns = DEAD_AFTER_NS;
    if (node->config.majority_wait_ns == 0)
        node->config.majority_wait_ns = MAJORITY_WAIT_NS;
    return 0;
}

static const char *config_fault(const struct node_config *config)
{
    if (!config->name || !*config->name || strlen(config->name) > HOST_NAME_BYTES_MAX)
        return "a host needs a name of 1 to 255 bytes";
    if (!config->arch || !config->random_bytes)
        return "a host needs an architecture and a source of randomness";
    if (config->epoch == 0)
        return "an epoch is 0";
    if (config->hostfile_text && strlen(config->hostfile_text) > HOSTFILE_BYTES_MAX)
        return "a hostfile has at most 4 MiB";
    return NULL;
}

static void start_counters(struct node *node, const struct node_config *config)
{
    const uint32_t left = config->numbers_left;
    if (config->tid_count)
        node->tasks.tid_count = MIN_OF(config->tid_count, TID_PROCESS_MASK);
    if (left == 0)
        return;
    node->tasks.last_local = node->tasks.tid_count - left % node->tasks.tid_count;
    node->groups.first_call = UINT32_MAX - left % 3;
    node->contexts.last = TID_LOCAL - left % TID_LOCAL;
    node->waits.last_number = (left % 2 ? UINT32_MAX : INT32_MAX) - left; /* some pass as int */
}

struct node *node_create(const struct node_config *config)
{
    const char *fault = config_fault(config);
    if (fault) {
        log_line(config->log, LOG_LEVEL_ERROR, "invalid configuration: %s", fault);
        return NULL;
    }
    struct node *node = mem_calloc(1, sizeof(*node));
    if (!node)
        return NULL;
    node->service_rules = service_rules;
    node->command_rules = command_rules;
    node->waits.rules = wait_rules;
    list_init(&node->ended_senders);
    list_init(&node->unknown_host_frames);
    list_init(&node->joining.held);
    list_init(&node->waits.all);
    ended_init(&node->ended);
    commands_init(&node->commands);
    mboxes_init(&node->mboxes);
    groups_init(&node->groups);
    teams_init(&node->teams, &node->groups, &node->hosts);
    group_calls_init(&node->group_calls);
    list_init(&node->shm_barriers);
    holders_init(&node->holders);
    list_init(&node->watches.all);
    host_table_init(&node->hosts);
    master_init(node);
    timer_init(&node->timer, TIMER_JOIN);
    timer_init(&node->mcast_timer, TIMER_MCAST);
    timer_init(&node->mpp.idle, TIMER_MPP);
    retiring_init(&node->retiring);
    launches_init(&node->launches);
    suspension_init(&node->suspension);
    /* Host number 1 is a placeholder: there are no tasks before join_done() sets the real one. */
    task_table_init(&node->tasks, 1, config->tasks_max);
    start_counters(node, config);
    node->own = sender_create(tid_of_daemon(1));
    if (!node->own || copy_config(node, config) < 0) {
        node_destroy(node);
        return NULL;
    }
    return node;
}

static void destroy_conns_and_children(struct node *node)
{
    MAP_EACH_BACKWARDS(struct conn, conn, &node->conns) {
        share_forget(node, conn);
        conn_destroy(node, conn);
    }
    map_fini(&node->conns);
    MAP_EACH_BACKWARDS(struct child, child, &node->children)
        child_destroy(node, child);
    map_fini(&node->children);
    ended_fini(&node->ended);
    rescues_fini(node);
}

void node_destroy(struct node *node)
{
    if (!node)
        return;
    master_fini(node);
    commands_fini(node);
    mboxes_fini(&node->mboxes);
    group_calls_fini(node);
    shm_barriers_close_all(node);
    teams_fini(&node->teams);
    groups_fini(&node->groups);
    map_fini(&node->contexts.owners);
    alive_fini(node);
    LIST_EACH_ENTRY(struct wait, wait, &node->waits.all, link)
        wait_destroy(node, wait);
    map_fini(&node->waits.by_number);
    destroy_conns_and_children(node);
    mpp_fini(node);
    copies_fini(node);
    notify_fini(node);
    life_fini(node);
    retiring_fini(node);
    task_table_fini(&node->tasks);
    mcasts_fini(node);
    unknown_host_fini(node);
    join_fini(node);
    flows_fini(node);
    MAP_EACH_BACKWARDS(struct peer, peer, &node->peers)
        peer_destroy(node, peer);
    map_fini(&node->peers);
    map_free_values(&node->losses);
    sender_destroy(node->own);
    log_destroy(node->log);
    host_table_fini(&node->hosts);
    slice_drop(&node->hostfile_text);
    heap_fini(&node->timers);
    arena_fini(&node->scratch);
    arena_fini(&node->keep);
    mem_free(node);
}

struct node *node_rejoin(struct node *old)
{
    struct node_config config = old->config;
    CHECK(old->state == NODE_LOST);
    const struct host *own = host_by_epoch(&old->hosts, old->config.epoch);
    if (own) { /* with the address by which the others know it */
        config.addresses = own->info.addresses.items;
        config.address_count = own->info.addresses.count;
    }
    config.was_founder |= config.is_founder;
    config.is_founder = false;
    config.hostfile_text = NULL;
    config.number = 0;
    config.epoch = node_random(old);
    struct node *node = node_create(&config);
    if (node && rejoin_remember_hosts(node, old) < 0) {
        node_destroy(node);
        node = NULL;
    }
    if (node)
        node_destroy(old);
    return node;
}

/* ---- views ---- */

bool node_is_halting(const struct node *node)
{
    return node->state == NODE_HALTING || node->state == NODE_STOPPED;
}

bool node_is_member(const struct node *node)
{
    return node->state == NODE_RUNNING || node->state == NODE_HALTING;
}

uint64_t node_epoch(const struct node *node)
{
    return node->config.epoch;
}

const char *node_host_name(const struct node *node, uint64_t epoch)
{
    const struct host *host = host_by_epoch(&node->hosts, epoch);
    return host ? host->info.name : NULL;
}

uint64_t node_queued_bytes(const struct node *node)
{
    return node->queued_bytes;
}

uint32_t node_conn_tid(const struct node *node, uint64_t conn)
{
    const struct conn *found = conn_find(node, conn);
    return found && found->task ? found->task->tid : 0;
}

uint64_t node_conn_backlog_time(const struct node *node, uint64_t conn)
{
    const struct conn *found = conn_find(node, conn);
    return found ? found->backlog_time : 0;
}

uint64_t node_child_conn(const struct node *node, uint64_t ticket)
{
    const struct child *child = map_get(&node->children, ticket);
    return child && child->task && child->task->conn ? child->task->conn->id : 0;
}
