/* SPDX-License-Identifier: BSD-3-Clause */
/* Both sides of DM_MOBILE and DM_CLAIM. */
#include "core/hosts/laptop.h"

#include "base/mem.h"
#include "core/add/addfile.h"
#include "core/add/addhosts.h"
#include "core/add/identify.h"
#include "hostfile/hostline.h"
#include "core/hosts/leave.h"
#include "core/tables/voters.h"

enum { HELD_MAX = 64, ERROR_BYTES = 256 };

struct held_add {
    struct list link;
    uint64_t conn;
    struct slice request;
};

static void held_destroy(struct laptop *laptop, struct held_add *held)
{
    list_remove(&held->link);
    laptop->held_count--;
    slice_drop(&held->request);
    mem_free(held);
}

void laptop_init(struct node *node)
{
    list_init(&node->laptop.held);
    timer_init(&node->laptop.timer, TIMER_CLAIM);
}

void laptop_fini(struct node *node)
{
    LIST_EACH_ENTRY(struct held_add, add, &node->laptop.held, link)
        held_destroy(&node->laptop, add);
    timer_stop(node, &node->laptop.timer);
}

/* ---- which requests need the founder ---- */

static bool needs_login(const struct node *node, const struct host_spec *spec)
{
    return host_spec_starter(spec) == HOST_STARTER_SSH && !spec->deferred &&
           !identify_surely(node, spec);
}

static bool names_need_login(const struct node *node, const struct wire_texts *names)
{
    bool needs = false;
    for (size_t i = 0; i < names->count && !needs; i++) {
        struct host_spec spec;
        char error[ERROR_BYTES];
        if (host_spec_parse(names->items[i], &spec, error, sizeof(error)) < 0)
            continue;
        needs = needs_login(node, &spec);
        host_spec_fini(&spec);
    }
    return needs;
}

static bool file_needs_login(struct node *node, const struct wire_tm_hostfile *file)
{
    if (!file->text.length || hostfile_fault(file->text.data, file->text.length))
        return false;
    const char *text = arena_strndup(&node->scratch, (const char *)file->text.data,
                                     file->text.length);
    struct hostfile hostfile;
    bool needs = false;
    hostfile_init(&hostfile);
    if (text && hostfile_read(&hostfile, file->name, text, NULL) == 0) {
        for (size_t i = 0; i < hostfile.count; i++)
            needs |= needs_login(node, &hostfile.specs[i]);
    }
    hostfile_fini(&hostfile);
    return needs;
}

static bool may_claim(const struct node *node)
{
    return (node->config.is_founder || node->config.was_founder) && node->state == NODE_RUNNING &&
           !node_is_master(node) && !service_tid(node, SERVICE_HOSTER);
}

/* ---- at the laptop ---- */

static void serve_request(struct node *node, struct conn *conn, const struct message *message)
{
    if (message->type == TM_ADDHOSTS)
        addhosts_request(node, conn, message);
    else
        addfile_request(node, conn, message);
}

static bool hold_request(struct node *node, const struct conn *conn)
{
    struct laptop *laptop = &node->laptop;
    struct held_add *held = laptop->held_count < HELD_MAX ? mem_calloc(1, sizeof(*held)) : NULL;
    if (!held || (laptop->held_count == 0 &&
                  timer_set(node, &laptop->timer, node->now_ns + node->config.dead_after_ns) < 0)) {
        mem_free(held);
        return false;
    }
    *held = (struct held_add){.conn = conn->id, .request = slice_hold(node->current)};
    list_push_back(&laptop->held, &held->link);
    laptop->held_count++;
    return true;
}

void laptop_add_request(struct node *node, struct conn *conn, const struct message *message)
{
    const bool claims = may_claim(node) &&
                        (message->type == TM_ADDHOSTS
                             ? names_need_login(node, &message->tm_addhosts.hosts)
                             : file_needs_login(node, &message->tm_hostfile));
    if (!claims || !hold_request(node, conn))
        serve_request(node, conn, message);
}

static void serve_held(struct node *node)
{
    struct laptop *laptop = &node->laptop;
    laptop->claimed_term = 0;
    timer_stop(node, &laptop->timer);
    LIST_EACH_ENTRY(struct held_add, held, &laptop->held, link) {
        struct conn *conn = conn_find(node, held->conn);
        struct message message;
        if (message_decode(held->request.data, held->request.length, &node->scratch, &message) < 0)
            node_fatal(node, "no memory for a request");
        else if (conn && conn->task)
            serve_request(node, conn, &message);
        held_destroy(laptop, held);
    }
}

void laptop_timer(struct node *node, struct timer *timer)
{
    node_log(node, LOG_LEVEL_WARN,
             "this host did not become the master in time, so the master logs in to the new hosts");
    serve_held(node);
}

/* Sends |message| once to the master of each term. */
static void tell_master_once(struct node *node, uint64_t *told_term, const struct message *message)
{
    if (*told_term == node->master_term || !node_master(node))
        return;
    *told_term = node->master_term;
    node_send(node, node_master(node), message);
}

void laptop_run(struct node *node)
{
    struct laptop *laptop = &node->laptop;
    if (node->config.is_mobile)
        tell_master_once(node, &laptop->told_term,
                         &(struct message){.type = DM_MOBILE, .dm_mobile = {true}});
    if (laptop->held_count && may_claim(node))
        tell_master_once(node, &laptop->claimed_term,
                         &(struct message){.type = DM_CLAIM, .dm_claim = {node->master_term}});
    else if (laptop->held_count)
        serve_held(node);
}

void laptop_claim(struct node *node)
{
    const struct message claim = {.type = DM_CLAIM, .dm_claim = {node->master_term}};
    node_send(node, node_master(node), &claim);
}

void laptop_tell_again(struct node *node)
{
    node->laptop.told_term = 0;
    node->laptop.claimed_term = 0;
}

/* ---- at the master ---- */

void mobile_message(struct node *node, uint64_t peer, const struct message *message)
{
    peer_find(node, peer)->is_mobile = message->dm_mobile.is_mobile;
}

void claim_message(struct node *node, uint64_t peer, const struct message *message)
{
    node->laptop.claimant = peer;
    node->laptop.claim_term = message->dm_claim.term;
    node->laptop.claim_until_ns = node->now_ns + node->config.dead_after_ns;
}

uint64_t laptop_claimant(const struct node *node)
{
    const struct laptop *laptop = &node->laptop;
    if (laptop->claim_term != node->master_term || node->now_ns >= laptop->claim_until_ns)
        return 0;
    const struct peer *peer = peer_find(node, laptop->claimant);
    const bool is_well = peer && peer->role == PEER_HOST && !peer->is_silent && !peer->is_dead &&
                         !peer->is_marked_for_removal;
    return is_well ? laptop->claimant : 0;
}

void laptop_yield(struct node *node)
{
    const uint64_t claimant = laptop_claimant(node);
    if (!claimant || !log_voters_settled(node->log) ||
        !voters_have(log_voters(node->log), claimant) || !addjobs_are_idle(node) ||
        !leave_is_idle(node) || !leave_transfer(node, claimant))
        return;
    node->laptop.claimant = 0;
    node_log(node, LOG_LEVEL_INFO, "host \"%s\": has hosts to add, and becomes master",
             host_by_epoch(&node->hosts, claimant)->info.name);
}
