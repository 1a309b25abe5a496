/* SPDX-License-Identifier: BSD-3-Clause */
/* Collects the versions of the hosts at the master, and proposes changes of the level. */
#include "core/replicated/negotiate.h"

#include "core/state/reason.h"
#include "core/tables/mbox_state.h"

/* ---- on every host ---- */

bool negotiate_state_fits(const struct node *node, uint32_t level)
{
    return (level_has(level, RULE_LARGE_MAILBOXES) || mboxes_fit_small(&node->mboxes)) &&
           (level_has(level, RULE_VIEWS) || !groups_have_views(&node->groups)) &&
           (level_has(level, RULE_NAMESAKES) || !teams_have_namesakes(&node->teams)) &&
           (level_has(level, RULE_TEAMS) || list_is_empty(&node->teams.all));
}

void negotiate_tell(struct node *node, uint64_t peer)
{
    const struct message message = version_to_message(&node->config.version);
    if (level_has(node->config.version.newest, RULE_NEGOTIATION))
        node_send(node, peer, &message);
}

void negotiate_tell_master(struct node *node)
{
    if (!node->is_mixed || node->negotiation.told_term == node->master_term || !node_master(node))
        return;
    node->negotiation.told_term = node->master_term;
    negotiate_tell(node, node_master(node));
}

void version_message(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_version *told = &message->dm_version;
    peer_find(node, peer)->version = version_make(told->oldest, told->newest, told->release);
    node->negotiation.is_due = true;
}

void negotiate_explain(struct node *node, const struct asker *asker, const char *feature)
{
    reason_tell(node, asker,
                "%s needs a newer PVM on all hosts, but some speak only protocol %u; update the "
                "older hosts in `pvm conf` to %s, then delete and add them",
                feature, node->level, node->config.version.release);
}

/* ---- at the master ---- */

static bool is_changing(const struct node *node)
{
    const struct negotiation *negotiation = &node->negotiation;
    return negotiation->proposed_index > log_applied_index(node->log) &&
           negotiation->proposed_term == log_term(node->log);
}

uint8_t negotiate_log_level(const struct node *node)
{
    return is_changing(node) ? MIN_OF(node->level, node->negotiation.proposed_level) : node->level;
}

static void propose_level(struct node *node, uint32_t level, bool is_mixed)
{
    const struct message command = {.type = CMD_LEVEL, .cmd_level = {(uint8_t)level, is_mixed}};
    struct negotiation *negotiation = &node->negotiation;
    negotiation->proposed_index = command_propose(node, &command);
    negotiation->proposed_term = log_term(node->log);
    negotiation->proposed_level = (uint8_t)level;
    negotiation->is_due = true;
}

/* A deleted host may receive entries until its goodbye. A used token parts too, without a key. */
static bool reads_log(const struct peer *peer)
{
    return peer->role == PEER_HOST || peer->role == PEER_JOINER ||
           (peer->role == PEER_PARTING && peer->psk_epoch);
}

static struct version version_of(const struct node *node, const struct peer *peer)
{
    return node->is_mixed ? version_or_protocol(&peer->version, node->level) : node->config.version;
}

/* A daemon that is not known to speak |level|, or NULL. */
static const struct peer *find_obstacle(const struct node *node, uint32_t level)
{
    MAP_EACH(const struct peer, peer, &node->peers) {
        const struct version version = version_of(node, peer);
        if (reads_log(peer) && !version_speaks(&version, level))
            return peer;
    }
    return NULL;
}

static void explain_conflict(const char *name, const struct version *version,
                             const char *other_name, const struct version *other, char *why)
{
    char words[2][VERSION_WORDS_BYTES];
    str_format(why, LOG_LINE_BYTES_MAX,
               "it runs %s and host \"%s\" runs %s, which cannot work together; update PVM on "
               "\"%s\"",
               version_words(version, words[0]), other_name, version_words(other, words[1]),
               version->newest < other->newest ? name : other_name);
}

static enum admission change_level(struct node *node, const char *name,
                                   const struct version *version, uint32_t level, char *why)
{
    const struct peer *obstacle = find_obstacle(node, level);
    char words[2][VERSION_WORDS_BYTES];
    if (obstacle) {
        const struct host *host = host_by_epoch(&node->hosts, obstacle->epoch);
        const struct version other = version_of(node, obstacle);
        explain_conflict(name, version, host ? host->info.name : "(joining or leaving)", &other,
                         why);
        return host && obstacle->version.newest ? ADMISSION_REFUSED : ADMISSION_PENDING;
    }
    if (!level_has(level, RULE_TEAMS) && !list_is_empty(&node->teams.all)) {
        str_format(why, LOG_LINE_BYTES_MAX,
                   "it runs %s, which knows no teams, and one is at work; update PVM on \"%s\"",
                   version_words(version, words[0]), name);
        return ADMISSION_REFUSED;
    }
    if (!level_has(level, RULE_NAMESAKES) && teams_have_namesakes(&node->teams)) {
        str_format(why, LOG_LINE_BYTES_MAX,
                   "it runs %s, which allows no two teams of one name; update PVM on \"%s\"",
                   version_words(version, words[0]), name);
        return ADMISSION_REFUSED;
    }
    if (!level_has(level, RULE_VIEWS) && !views_end_all(node))
        return ADMISSION_PENDING;
    if (!negotiate_state_fits(node, level)) {
        str_format(why, LOG_LINE_BYTES_MAX,
                   "it runs %s, whose mailboxes are too small for those of this %s; update PVM on "
                   "\"%s\"",
                   version_words(version, words[0]), version_words(&node->config.version, words[1]),
                   name);
        return ADMISSION_REFUSED;
    }
    propose_level(node, level, true);
    return ADMISSION_PENDING;
}

enum admission negotiate_admit(struct node *node, const char *name, const struct version *version,
                               char why[LOG_LINE_BYTES_MAX])
{
    const struct version *own = &node->config.version;
    const uint32_t common = version_common(own, version);
    if (version_equal(own, version))
        return ADMISSION_GRANTED;
    if (!common) {
        explain_conflict(name, version, node->config.name, own, why);
        return ADMISSION_REFUSED;
    }
    str_copy(why, LOG_LINE_BYTES_MAX, "the hosts did not agree on a protocol in time; try again");
    if (is_changing(node))
        return ADMISSION_PENDING;
    if (node->is_mixed && version_speaks(version, node->level))
        return ADMISSION_GRANTED;
    return change_level(node, name, version, common, why);
}

void negotiate_raise(struct node *node)
{
    const struct version *own = &node->config.version;
    /* A halting master has dropped the daemons that it was adding, but they may still join. */
    if (!node->is_mixed || !node->negotiation.is_due || is_changing(node) ||
        node->state != NODE_RUNNING)
        return;
    node->negotiation.is_due = false;
    uint32_t level = own->newest;
    bool is_mixed = !level_has(level, RULE_NEGOTIATION);
    MAP_EACH(const struct peer, peer, &node->peers) {
        const struct version version = version_of(node, peer);
        if (!reads_log(peer))
            continue;
        level = MIN_OF(level, version.newest);
        is_mixed |= !version_equal(own, &version);
    }
    if (level > node->level || !is_mixed)
        propose_level(node, level, is_mixed);
}
