/* SPDX-License-Identifier: BSD-3-Clause */
/* Delays answers until the master reports that all hosts have applied an entry. */
#include "core/replicated/all_applied.h"

#include "base/mem.h"

/* ---- at the requester's daemon ---- */

/* If there is no master now, all_applied_resend() asks later. */
static void ask_master(struct node *node, const struct wait *wait)
{
    const uint64_t master = node_master(node);
    struct message question = {.type = DM_ASK_ALL_APPLIED,
                               .dm_ask_all_applied = {.index = wait->index}};
    if (master == node->config.epoch)
        all_applied_question(node, master, &question);
    else if (master)
        node_send(node, master, &question);
}

void all_applied_answer(struct node *node, struct command *command, struct message *answer,
                        uint64_t patience_ns)
{
    struct asker asker = {
        .conn = command->conn, .wait = command->wait, .service = command->service};
    if (!command->conn && !command->service)
        return;
    command_set_wait(answer, command->wait);
    struct wait *wait = patience_ns ? wait_create(node, WAIT_ALL_APPLIED, asker) : NULL;
    if (!wait || node_copy_message(&wait->arena, &wait->answer, answer) < 0 ||
        !wait_expect(wait, 0, 0, 0) ||
        (patience_ns != ALL_APPLIED_NO_TIMEOUT &&
         timer_set(node, &wait->timer, node->now_ns + patience_ns) < 0)) {
        wait_destroy(node, wait);
        asker_answer(node, &asker, answer);
        return;
    }
    wait->index = node->applying;
    wait->is_started = true;
    ask_master(node, wait);
}

static void all_have(struct node *node, uint64_t index)
{
    LIST_EACH_ENTRY(struct wait, wait, &node->waits.all, link) {
        if (wait->kind != WAIT_ALL_APPLIED)
            continue;
        if (wait->index > index)
            return; /* these waits are in the order of the log */
        wait_answered(node, wait, &wait->parts[0]);
    }
}

void all_applied_message(struct node *node, uint64_t peer, const struct message *message)
{
    all_have(node, message->dm_all_applied.index);
}

void all_applied_resend(struct node *node)
{
    LIST_EACH_ENTRY(const struct wait, wait, &node->waits.all, link) {
        if (wait->kind == WAIT_ALL_APPLIED)
            ask_master(node, wait);
    }
}

void all_applied_finish(struct node *node, struct wait *wait)
{
    asker_answer(node, &wait->asker, &wait->answer);
}

/* ---- at the master ---- */

struct query {
    struct list link; /* in node->all_applied.queries, oldest first */
    uint64_t asker;
    uint64_t index;
};

void all_applied_init(struct node *node)
{
    list_init(&node->all_applied.queries);
}

void all_applied_master_began(struct node *node)
{
    node->all_applied.removal_index = log_applied_index(node->log);
}

void all_applied_note_removal(struct node *node, uint64_t index)
{
    node->all_applied.removal_index = MAX_OF(node->all_applied.removal_index, index);
}

/* A former leader need not answer, because the sender asks the next one. An index beyond our log is
 * invalid, and its answer might wait for ever. */
void all_applied_question(struct node *node, uint64_t peer, const struct message *message)
{
    if (!log_is_leader(node->log))
        return;
    if (message->dm_ask_all_applied.index > log_last_index(node->log)) {
        node->counters.peer_malformed++;
        return;
    }
    struct query *query = mem_calloc(1, sizeof(*query));
    if (!query) {
        node_fatal(node, "no memory for a DM_ASK_ALL_APPLIED");
        return;
    }
    *query = (struct query){.asker = peer, .index = message->dm_ask_all_applied.index};
    list_push_back(&node->all_applied.queries, &query->link);
}

static void query_destroy(struct query *query)
{
    list_remove(&query->link);
    mem_free(query);
}

static bool all_have_applied(const struct node *node, uint64_t index)
{
    const uint64_t tree_index =
        MAX_OF(node->all_applied.removal_index, log_voters_index(node->log));
    return log_applied_by_all(node->log, MAX_OF(index, tree_index));
}

void all_applied_run(struct node *node)
{
    LIST_EACH_ENTRY(struct query, query, &node->all_applied.queries, link) {
        struct message message = {.type = DM_ALL_APPLIED,
                                  .dm_all_applied = {.index = query->index}};
        if (!all_have_applied(node, query->index))
            return;
        if (query->asker == node->config.epoch)
            all_have(node, query->index);
        else
            node_send(node, query->asker, &message);
        query_destroy(query);
    }
}

void all_applied_fini(struct node *node)
{
    LIST_EACH_ENTRY(struct query, query, &node->all_applied.queries, link)
        query_destroy(query);
}
