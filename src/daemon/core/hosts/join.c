/* SPDX-License-Identifier: BSD-3-Clause */
/* Joins a virtual machine, or founds one. */
#include "core/hosts/join.h"

#include "base/mem.h"
#include "core/add/addfile.h"
#include "core/hosts/alive.h"
#include "core/hosts/halt.h"
#include "core/hosts/member.h"
#include "core/hosts/rejoin.h"
#include "core/tasks/start.h"

#include <string.h>

/* In percent of dead_after; docs/dev/elections.md explains the values. */
enum { ELECTION_PERCENT = 68, ELECTION_SPREAD_PERCENT = 8, RESEND_PERCENT = 60 };
enum { HELD_BYTES_MAX = 16 * 1024 * 1024 };
#define READY_SELDOM_NS (4 * NS_PER_S) /* at most a fifth of dead_after */

struct held_message {
    struct list link;
    uint64_t peer;
    struct slice bytes;
};

static int create_log(struct node *node)
{
    const uint64_t dead_after_ns = node->config.dead_after_ns;
    const uint64_t pace_ns = detect_pace_ns(dead_after_ns);
    struct log_config config = {.self = node->config.epoch,
                                .resend_ns = MIN_OF(LOG_RESEND_NS,
                                                    dead_after_ns / 100 * RESEND_PERCENT),
                                .election_ns = dead_after_ns / 100 * ELECTION_PERCENT,
                                .election_spread_ns = pace_ns / 100 * ELECTION_SPREAD_PERCENT,
                                .seed = node_random(node),
                                .entries_max = node->config.log_entries_max,
                                .part_bytes = node->config.log_part_bytes};
    node->log = log_create(&config);
    return node->log ? 0 : -1;
}

static int32_t number_or(const char *text, int32_t otherwise)
{
    int64_t number;
    const bool is_given = text && str_to_i64(text, &number) == 0;
    return is_given && number >= 0 && number <= HOST_SLOTS_MAX ? (int32_t)number : otherwise;
}

static struct effect *configure_shell(struct node *node, const char *path, const char *directory,
                                      const char *debugger, const char *slots, const char *gpus)
{
    struct effect *effect = node_effect(node, EFFECT_CONFIGURE);
    effect->text = node_text(node, path);
    effect->text2 = node_text(node, directory);
    effect->text3 = node_text(node, debugger);
    effect->count = (uint64_t)number_or(slots, 0);
    effect->status = number_or(gpus, -1);
    return effect;
}

/* ---- a new host ---- */

/* Has join_timer() called after |pause_ns|, or when the time to join is over. */
static void set_timer(struct node *node, uint64_t pause_ns)
{
    timer_require(node, &node->timer, MIN_OF(node->now_ns + pause_ns, node->joining.until_ns));
}

void join_begin(struct node *node)
{
    const struct node_config *config = &node->config;
    struct wire_host master = {.epoch = config->master_epoch};
    master.addresses = (struct wire_address_list){.count = config->master_address_count,
                                                  .items = config->master_addresses};
    memcpy(master.public_key.bytes, config->master_key, WIRE_KEY_BYTES);
    node_move(node, NODE_JOINING);
    timer_init(&node->timer, TIMER_JOIN);
    if (create_log(node) < 0) {
        node_fatal(node, "no memory to join");
    } else if (node->rejoin) {
        rejoin_begin(node);
    } else {
        node->joining.until_ns = node->now_ns + config->join_timeout_ns;
        set_timer(node, CALL_AFTER_NS);
        if (!peer_add_as(node, PEER_WELCOMER, &master, 0))
            node_fatal(node, "no memory to join");
    }
}

static void give_up(struct node *node, const char *why)
{
    node_log(node, LOG_LEVEL_ERROR, "%s: giving up", why);
    node_stop(node, EXIT_STATUS_FAILED);
}

/* All new hosts wait for the slowest, so they repeat DM_READY seldom until they are added. */
static void plan_ready(struct node *node)
{
    const uint64_t seldom_ns = MIN_OF(node->config.dead_after_ns / 5, READY_SELDOM_NS);
    set_timer(node, MAX_OF(READY_AGAIN_NS, node->joining.has_parent ? 0 : seldom_ns));
}

/* Repeating DM_READY keeps the link busy, so the link notices if the welcomer dies. */
static void send_ready(struct node *node)
{
    struct message ready = {.type = DM_READY};
    node_send(node, node->joining.welcomer, &ready);
    plan_ready(node);
}

/* A control message would take the link down while the master still waits for our answer line. A
 * note only starts a handshake, and no master acts on this probe. */
void join_call(struct node *node, uint64_t master)
{
    const struct message probe = {.type = DM_PROBE,
                                  .dm_probe = {.about = master, .origin = node->config.epoch}};
    struct slice bytes = node_encode(&probe);
    if (bytes.buf) { /* else join_timer() calls again */
        struct effect *effect = node_effect(node, EFFECT_PEER_NOTE);
        effect->peer = master;
        effect->bytes = bytes;
    }
}

static void await_welcome(struct node *node)
{
    const uint64_t limit_ns = node->config.welcome_timeout_ns;
    if (limit_ns && node->now_ns - node->started_ns >= limit_ns) {
        give_up(node, "the master did not contact this host");
        return;
    }
    join_call(node, node->config.master_epoch);
    set_timer(node, READY_AGAIN_NS);
}

void join_timer(struct node *node, struct timer *timer)
{
    struct joining *joining = &node->joining;

    if (!joining->welcomer && node->rejoin) {
        rejoin_timer(node);
        return;
    }
    if (node->now_ns >= joining->until_ns) {
        give_up(node, joining->welcomer ? "the master did not add this host in time"
                                        : "the master did not contact this host");
        return;
    }
    if (joining->welcomer)
        send_ready(node);
    else
        await_welcome(node);
}

void join_peer_down(struct node *node, uint64_t peer)
{
    struct joining *joining = &node->joining;
    if (node->rejoin && !joining->welcomer) {
        rejoin_peer_down(node, peer);
    } else if (peer == (joining->welcomer ? joining->welcomer : node->config.master_epoch)) {
        if (!joining->has_members)
            give_up(node, "the master is gone");
        else /* its last command may have added us; then another host sends us the log soon */
            joining->until_ns = MIN_OF(joining->until_ns,
                                       node->now_ns + node->config.dead_after_ns / 2);
    }
}

static void refuse_welcome(struct node *node, uint64_t peer, int32_t status, const char *why)
{
    struct message ready = {.type = DM_READY, .dm_ready = {.status = status, .error = why}};
    node_log(node, LOG_LEVEL_ERROR, "cannot join: %s", why);
    node_send(node, peer, &ready);
    node_stop(node, EXIT_STATUS_FAILED);
}

void join_welcome(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_welcome *welcome = &message->dm_welcome;
    if (node->state != NODE_JOINING || node->joining.welcomer)
        return;
    if (welcome->epoch != node->config.epoch) {
        refuse_welcome(node, peer, STATUS_CANT_START, "the welcome is for another host");
    } else {
        node->joining.welcomer = peer;
        if (node->rejoin)
            node->joining.until_ns = node->rejoin->until_ns;
        if (welcome->majority_wait_ns)
            node->config.majority_wait_ns = welcome->majority_wait_ns;
        configure_shell(node, welcome->path, welcome->directory, welcome->debugger, welcome->slots,
                        welcome->gpus);
        send_ready(node);
    }
}

void join_members(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_members *members = &message->dm_members;
    if (node->state != NODE_JOINING || peer != node->joining.welcomer)
        return;
    for (size_t i = 0; i < members->hosts.count; i++)
        member_expect(node, &members->hosts.items[i], members->psk.bytes, members->psk_epoch);
    if (node->joining.has_members && !node->joining.has_parent) {
        node->joining.has_parent = true;
        plan_ready(node);
    }
    node->joining.has_members = true;
}

bool join_hold(struct node *node, uint64_t peer, struct slice bytes)
{
    struct joining *joining = &node->joining;
    const struct peer *known = peer_find(node, peer);
    if (node->state != NODE_JOINING || !joining->welcomer || !known || known->role != PEER_WELCOMER)
        return false;
    struct held_message *held = mem_calloc(1, sizeof(*held));
    if (!held || joining->held_bytes + bytes.length > HELD_BYTES_MAX) {
        mem_free(held);
        node_fatal(node, "no room for messages that arrived before the join");
        return true;
    }
    *held = (struct held_message){.peer = peer, .bytes = slice_hold(bytes)};
    list_push_back(&joining->held, &held->link);
    joining->held_bytes += bytes.length;
    return true;
}

static struct held_message *take_held(struct joining *joining)
{
    struct held_message *held = LIST_FIRST_ENTRY(struct held_message, &joining->held, link);
    list_remove(&held->link);
    joining->held_bytes -= held->bytes.length;
    return held;
}

bool join_next_held(struct node *node, uint64_t *peer, struct slice *bytes)
{
    if (node->state != NODE_RUNNING || list_is_empty(&node->joining.held))
        return false;
    struct held_message *held = take_held(&node->joining);
    *peer = held->peer;
    *bytes = held->bytes;
    mem_free(held);
    return true;
}

void join_fini(struct node *node)
{
    while (!list_is_empty(&node->joining.held)) {
        struct held_message *held = take_held(&node->joining);
        slice_drop(&held->bytes);
        mem_free(held);
    }
}

/* Adopts the host number from the table. */
static int take_number(struct node *node, uint32_t number)
{
    struct sender *own = sender_create(tid_of_daemon(number));
    if (!own)
        return -1;
    CHECK(node->tasks.count == 0);
    task_table_fini(&node->tasks);
    node->tasks.host_number = number;
    sender_destroy(node->own);
    node->own = own;
    node->config.number = number;
    node->placement_next = number + 1;
    return 0;
}

void join_done(struct node *node, const struct wire_host *info)
{
    if (!node_move(node, NODE_RUNNING))
        return;
    timer_stop(node, &node->timer);
    if (take_number(node, info->number) < 0 || alive_begin(node) < 0)
        node_fatal(node, "no memory to complete the join");
    node_log(node, LOG_LEVEL_INFO, "host \"%s\": ready", info->name);
    member_drop_welcomers(node);
    mpp_begin(node);
    start_services(node);
}

/* ---- the founder ---- */

/* Applies the founder's own options (HF-6). */
static void read_hostfile(struct node *node)
{
    const struct node_config *config = &node->config;
    master_read_hostfile(node, config->log);
    const struct host_spec *own = hostfile_own(&node->hostfile, config->name);
    /* Hostfiles of MPI call this computer "localhost". Its options for jobs apply unless a line has
     * this host's own name. */
    const struct host_spec *local = hostfile_find(&node->hostfile, "localhost");
    const bool has_own_line = hostfile_find(&node->hostfile, config->name) != NULL;
    const bool is_elsewhere = local && !local->is_plain &&
                              (local->port || local->via || local->ssh);
    const struct host_spec *sized = local && !is_elsewhere && !has_own_line ? local : own;
    struct effect *effect = configure_shell(node, own->path, own->directory, own->debugger,
                                            sized->slots, sized->gpus);
    const struct host_spec limited = {.name = "", .load = sized->load, .memfree = sized->memfree};
    if (limited.load || limited.memfree)
        effect->start.spec = host_spec_keep(&node->effects->arena, &limited);
    if (own->speed_given)
        node->config.speed = own->speed;
}

static void propose_self(struct node *node)
{
    const struct node_config *config = &node->config;
    struct wire_host self = {
        .number = config->number,
        .epoch = config->epoch,
        .name = config->name,
        .arch = config->arch,
        .speed = config->speed,
        .signature = config->signature,
        .addresses = {.count = config->address_count, .items = config->addresses},
    };
    memcpy(self.public_key.bytes, config->public_key, WIRE_KEY_BYTES);
    struct message add = {.type = CMD_HOSTS_ADD, .cmd_hosts_add = {.hosts = {1, &self}}};
    if (!command_propose(node, &add))
        node_fatal(node, "no memory to start the virtual machine");
}

/* The key and the hostfile are not set by commands; other hosts get them in the first snapshot. */
void join_begin_founder(struct node *node)
{
    node->config.random_bytes(node->config.random_context, node->hosts.psk, WIRE_KEY_BYTES);
    node->hosts.psk_epoch = 1;
    if (create_log(node) < 0 || log_found(node->log, node->now_ns) < 0) {
        node_fatal(node, "no memory to start the virtual machine");
        return;
    }
    read_hostfile(node);
    propose_self(node);
    member_run_log(node);
    if (!node->is_broken && member_compact(node) < 0)
        node_fatal(node, "no memory to start the virtual machine");
    holders_found(node);
    if (!node->is_broken)
        add_hostfile(node);
}
