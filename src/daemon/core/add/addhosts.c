/* SPDX-License-Identifier: BSD-3-Clause */
/* Carries pvm_addhosts() to the master and builds its answer. */
#include "core/add/addhosts.h"

#include "base/each.h"
#include "core/add/add.h"
#include "core/add/addjob.h"
#include "core/replicated/all_applied.h"

/* ---- at the requester's daemon ---- */

static bool has_success(const struct wire_added_list *results)
{
    ARRAY_EACH(result, results->items, results->count) {
        if (result->result > 0)
            return true;
    }
    return false;
}

static void added_finish(struct node *node, struct command *command, struct message *answer)
{
    all_applied_answer(node, command, answer,
                       has_success(&answer->tm_added.hosts) ? ADD_ANSWER_NS : 0);
}

/* The master may be out of reach for lack of the very login that the user has just repaired. */
static void tell_wanted(struct node *node, const struct wire_texts *lines)
{
    for (size_t i = 0; i < lines->count; i++) {
        struct host_spec spec;
        char error[LOG_LINE_BYTES_MAX];
        if (host_spec_parse(lines->items[i], &spec, error, sizeof(error)) < 0)
            continue;
        if (spec.name)
            node_effect(node, EFFECT_HOST_WANTED)->text = node_text(node, spec.name);
        host_spec_fini(&spec);
    }
}

/* Queues the request of the task or resource manager |requester|, or refuses it. */
static void ask_master(struct node *node, struct asker asker, uint32_t requester,
                       struct wire_texts names)
{
    const struct command_ask ask = {.conn = asker.conn,
                                    .service = asker.service,
                                    .wait = asker.wait,
                                    .lane = COMMAND_LONG,
                                    .finish = added_finish};
    const struct message passed = {.type = DM_ADDHOSTS,
                                   .dm_addhosts = {.requester = requester, .hosts = names}};
    struct message refusal = {.type = TM_ADDED, .tm_added.wait = asker.wait};

    if (names.count < 1 || names.count > HOST_NUMBER_MAX)
        refusal.tm_added.status = STATUS_BAD_PARAM;
    else if (command_ask(node, &ask, &passed) < 0)
        refusal.tm_added.status = STATUS_NO_MEM;
    if (refusal.tm_added.status < 0)
        asker_answer(node, &asker, &refusal);
}

void addhosts_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_addhosts *request = &message->tm_addhosts;
    const struct asker asker = {.conn = conn, .wait = request->wait};

    tell_wanted(node, &request->hosts);
    ask_master(node, asker, conn->task->tid, request->hosts);
}

/* The agent of a task on a compute node is out of reach. */
void agent_request(struct node *node, struct conn *conn, const struct message *message)
{
    if (!tid_is_node(conn->task->tid))
        node_effect(node, EFFECT_AGENT)->text = node_text(node, message->tm_agent.socket);
}

void addhosts_for_manager(struct node *node, struct service_msg *service_msg)
{
    const struct wire_texts names = unpack_texts(&service_msg->body, &node->scratch);
    const struct asker asker = {.service = service_msg->source, .wait = service_msg->wait_id};

    if (rd_ok(&service_msg->body))
        ask_master(node, asker, asker.service, names);
}

/* ---- on every host ---- */

int added_answer(struct node *node, struct command_origin *origin,
                 const struct wire_cmd_hosts_add *add)
{
    struct message answer = {.type = TM_ADDED};
    struct wire_added *results =
        arena_calloc(&node->scratch, add->results.count, sizeof(*results));
    if (!origin->id.asker)
        return 0;
    for (size_t i = 0; results && i < add->results.count; i++) {
        results[i] = add->results.items[i];
        const struct host *host = host_by_name(&node->hosts, results[i].name);
        if (results[i].result > 0)
            results[i].result = host ? (int32_t)tid_of_host(host->info.number) : STATUS_DUP_HOST;
    }
    answer.tm_added.hosts =
        (struct wire_added_list){.count = results ? add->results.count : 0, .items = results};
    return results ? command_answer(node, origin, &answer) : -1;
}

/* ---- at the master ---- */

static bool is_asked_for(const struct node *node, const char *line)
{
    struct host_spec spec;
    char error[LOG_LINE_BYTES_MAX];
    bool is_open = false;
    if (host_spec_parse(line, &spec, error, sizeof(error)) < 0)
        return false;
    ADD_ITEMS_EACH(item, node)
    {
        is_open |= item->job->kind == ADD_ASKED && !add_item_is_over(item) &&
                   (host_spec_is_bare(&spec) ? str_equal(item->name, spec.name)
                                             : item->login.key == host_spec_key(&spec));
    }
    host_spec_fini(&spec);
    return is_open;
}

/* A run may try a computer that is off for hours, so only a request for the same host must wait.
 * PvmDupHost would tell its caller that the host is there. */
static bool is_repeated(const struct node *node, const struct wire_texts *names)
{
    for (size_t i = 0; i < names->count; i++)
        if (is_asked_for(node, names->items[i]))
            return true;
    return false;
}

static void answer_status(struct node *node, const struct command_id *id, int32_t status)
{
    struct message answer = {.type = TM_ADDED, .tm_added = {.status = status}};
    command_append(node, id, NULL, &answer);
}

void addhosts_work(struct node *node, const struct command_id *id, const struct message *request)
{
    const struct wire_texts *names = &request->dm_addhosts.hosts;
    if (is_repeated(node, names)) {
        answer_status(node, id, STATUS_ALREADY);
        return;
    }
    struct add_job *job = addjob_create(node, ADD_ASKED, id);
    int failed = !job;
    for (size_t i = 0; !failed && i < names->count; i++)
        failed = addjob_add_name(node, job, names->items[i]);
    if (!failed) {
        add_begin(node, job);
        return;
    }
    if (job)
        addjob_destroy(node, job);
    answer_status(node, id, STATUS_NO_MEM);
}
