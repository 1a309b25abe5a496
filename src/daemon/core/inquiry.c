/* SPDX-License-Identifier: BSD-3-Clause */
/* Routes inquiries to the hosts concerned and writes the report for each topic. */
#include "core/inquiry.h"

#include "base/each.h"
#include "base/report.h"
#include "core/add/addjob.h"
#include "core/add/identify.h"
#include "core/hosts/alive.h"
#include "core/hosts/losses.h"
#include "core/tasks/child.h"
#include "core/tasks/life.h"
#include "core/tasks/notify.h"
#include "core/tasks/owner.h"
#include "core/teams/report.h"
#include "wire/demand.h"
#include "wire/reserved.h"

#include <string.h>

/* A blocked task replies at once. One that has not replied after this time is running. */
#define ASK_NS (NS_PER_S / 2)

#define SILENCE_NS (2 * NS_PER_S) /* for "versions", and for all topics without a majority */
#define FOLDER_NS (5 * NS_PER_S)

enum { MISSING_SHOWN = 16 }; /* missing members listed for one barrier */

struct question {
    const char *topic;
    uint32_t tid;
    uint32_t limit;
};

/* ---- answers ---- */

/* Completes |part| with |text|, which may be NULL. */
static void answer_part(struct node *node, struct wait *wait, struct wait_part *part,
                        int32_t status, const char *text)
{
    part->text = text ? arena_strdup(&wait->arena, text) : "";
    if (!part->text)
        status = STATUS_NO_MEM;
    if (status < 0)
        wait->status = status;
    wait_answered(node, wait, part);
}

static void answer_report(struct node *node, struct wait *wait, struct wait_part *part,
                          struct strbuf *report)
{
    answer_part(node, wait, part, report->failed ? STATUS_NO_MEM : STATUS_OK, strbuf_text(report));
    strbuf_fini(report);
}

static void answer_asker(struct node *node, const struct asker *asker, int32_t status,
                         const char *text)
{
    struct message answer = {.type = asker->peer ? DM_REPORT : TM_REPORT};
    if (asker->peer)
        answer.dm_report = (struct wire_dm_report){
            .wait = asker->wait, .status = status, .text = text};
    else
        answer.tm_report = (struct wire_tm_report){
            .wait = asker->wait, .status = status, .text = text};
    asker_answer(node, asker, &answer);
}

void inquiry_finish(struct node *node, struct wait *wait)
{
    struct strbuf text = {0};
    ARRAY_EACH(part, wait->parts, wait->part_count)
        strbuf_addf(&text, "%s", part->text ? part->text : "");
    if (text.failed || text.length > WIRE_TEXT_BYTES_MAX)
        answer_asker(node, &wait->asker, STATUS_NO_MEM, "");
    else
        answer_asker(node, &wait->asker, wait->status, strbuf_text(&text));
    strbuf_fini(&text);
}

/* ---- this host ---- */

static const char *role_name(const struct node *node)
{
    if (node->suspension.is_on)
        return "waits";
    if (node_is_master(node))
        return "master";
    return log_is_voter(node->log, node->config.epoch) ? "voter" : "member";
}

static void report_host(const struct node *node, const char *seen, struct strbuf *report)
{
    report_text(report, "host", node->config.name);
    report_tid(report, "tid", tid_of_host(node->config.number));
    report_text(report, "role", role_name(node));
    report_us(report, "up", (node->now_ns - node->started_ns) / 1000);
    report_number(report, "tasks", (int64_t)node->tasks.count);
    report_number(report, "ended", (int64_t)node->ended.total);
    report_number(report, "requests", (int64_t)(node->waits.by_number.count - 1));
    report_number(report, "queued_bytes", (int64_t)node->queued_bytes);
    report_text(report, "version", version_own().release);
    report_number(report, "level", PROTOCOL_VERSION);
    holders_report(node, report);
    mpp_report(node, report);
    strbuf_addf(report, "%s", seen);
    report_end(report);
}

/* inquiry_looked() gets the answer. */
static struct effect *ask_shell(struct node *node, const struct wait *wait,
                                const struct question *question, uint64_t count)
{
    struct effect *effect = node_effect(node, EFFECT_LOOK);

    effect->ticket = wait->number;
    effect->text = node_text(node, question->topic);
    effect->count = count;
    return effect;
}

static void look_in_shell(struct node *node, struct wait *wait, struct wait_part *part,
                          const struct question *question)
{
    const struct task *task = task_find(&node->tasks, part->first);

    ask_shell(node, wait, question, question->limit)->pid = task ? task->pid : 0;
}

void inquiry_looked(struct node *node, const struct event *event)
{
    struct wait_part *part;
    struct strbuf report = {0};
    struct wait *wait = wait_find(node, (uint32_t)event->ticket, WAIT_INQUIRY, node->config.epoch,
                                  &part);
    const char *text = event->text ? event->text : "";
    if (!wait)
        return; /* the requester is gone */
    if (!part->wants_host) {
        answer_part(node, wait, part, event->status, text);
        return;
    }
    report_host(node, text, &report);
    answer_report(node, wait, part, &report);
}

static void host_look(struct node *node, struct wait *wait, struct wait_part *part,
                      const struct question *question)
{
    part->wants_host = true;
    look_in_shell(node, wait, part, question);
}

/* Passes majority_wait_ns along, because it comes from the master and the shell does not know
 * it. */
static void settings_look(struct node *node, struct wait *wait, struct wait_part *part,
                          const struct question *question)
{
    ask_shell(node, wait, question, node->config.majority_wait_ns);
}

static void report_absent(const struct node *node, struct strbuf *report)
{
    struct strbuf adding = {0}, deleted = {0}, runs = {0};
    addjob_list_open(node, &adding);
    for (uint32_t number = 1; number <= HOST_NUMBER_MAX; number++)
        if (node->was_deleted[number])
            strbuf_addf(&deleted, "%st%x", deleted.length ? " " : "", tid_of_host(number));
    report_and_free(report, "adding", &adding);
    report_and_free(report, "deleted", &deleted);
    report_number(report, "waits", node->suspension.is_on);
    holders_list_runs(node, &runs);
    report_and_free(report, "runs", &runs);
    report_end(report);
}

static void report_losses(const struct node *node, struct strbuf *report)
{
    losses_report(&node->losses, node->now_ns, report);
}

static void report_teams(const struct node *node, struct strbuf *report)
{
    teams_report(&node->teams, node->now_ns, report);
}

/* pvm_inquire(3) promises this topic. */
static void report_mixed(const struct node *node, struct strbuf *report)
{
    report_number(report, "mixed", 0);
    report_end(report);
}

static void versions_look(struct node *node, struct wait *wait, struct wait_part *part,
                          const struct question *question)
{
    if (timer_set(node, &wait->timer, node->now_ns + SILENCE_NS) < 0)
        answer_part(node, wait, part, STATUS_NO_MEM, NULL);
    else
        host_look(node, wait, part, question);
}

/* ---- tasks that ended ---- */

static void report_ended(const struct node *node, const struct ended *ended, struct strbuf *report)
{
    char how[32];
    ended_how(ended->wait_status, how, sizeof(how));
    report_tid(report, "task", ended->tid);
    report_text(report, "host", node->config.name);
    if (ended->parent > 0)
        report_tid(report, "parent", (uint32_t)ended->parent);
    report_text(report, "name", ended->name ? ended->name : "");
    report_text(report, "how", how);
    if (ended->was_killed)
        report_number(report, "killed", 1);
    report_us(report, "ago", (node->now_ns - ended->at_ns) / 1000);
    report_us(report, "ran", ended->ran_ns / 1000);
    report_us(report, "user", ended->usage.user_us);
    report_us(report, "system", ended->usage.system_us);
    report_number(report, "memory_kib", (int64_t)ended->usage.memory_kib);
}

static void ended_look(struct node *node, struct wait *wait, struct wait_part *part,
                       const struct question *question)
{
    struct strbuf report = {0};
    uint32_t left = question->limit ? question->limit : ENDED_KEPT;
    /* The answers of all hosts must fit into one text, unless a task's tid names this host. */
    size_t output_bytes = tid_is_task(question->tid) ? WIRE_TEXT_BYTES_MAX / 2
                                                     : WIRE_TEXT_BYTES_MAX / 16 / node->hosts.count;
    LIST_EACH_ENTRY(const struct ended, ended, &node->ended.all, link) {
        if (left-- == 0)
            break;
        report_ended(node, ended, &report);
        const size_t before = report.length;
        if (ended->output && strlen(ended->output) <= output_bytes)
            report_text(&report, "output", ended->output);
        output_bytes -= MIN_OF(output_bytes, report.length - before);
        report_end(&report);
    }
    answer_report(node, wait, part, &report);
}

/* A file system that hangs must not hold up the asker. */
static void folder_look(struct node *node, struct wait *wait, struct wait_part *part,
                        const struct question *question)
{
    if (timer_set(node, &wait->timer, node->now_ns + FOLDER_NS) < 0)
        answer_part(node, wait, part, STATUS_NO_MEM, NULL);
    else
        ask_shell(node, wait, question, 0);
}

/* The shell sees the processes of other virtual machines, but not those on compute nodes. */
static void marked_look(struct node *node, struct wait *wait, struct wait_part *part,
                        const struct question *question)
{
    struct strbuf report = {0};
    const uint32_t owner = owner_of_marked_child(node, question->topic + strlen("marked "));
    if (!owner) {
        ask_shell(node, wait, question, 0);
        return;
    }
    report_text(&report, "host", node->config.name);
    report_tid(&report, "owner", owner);
    report_end(&report);
    answer_report(node, wait, part, &report);
}

static void owner_look(struct node *node, struct wait *wait, struct wait_part *part,
                       const struct question *question)
{
    struct strbuf report = {0};
    report_number(&report, "killed", owner_was_killed(node, question->tid) ? 1 : 0);
    report_end(&report);
    answer_report(node, wait, part, &report);
}

/* The topic "unqueue": the spawns of the task stop waiting for compute nodes. */
static void unqueue_look(struct node *node, struct wait *wait, struct wait_part *part,
                         const struct question *question)
{
    const struct conn *conn = task_find(&node->tasks, question->tid)->conn;
    if (conn)
        mpp_abandon(node, conn);
    answer_part(node, wait, part, STATUS_OK, NULL);
}

static void demand_look(struct node *node, struct wait *wait, struct wait_part *part,
                        const struct question *question)
{
    struct strbuf report = {0};
    mpp_state_demand(node, question->topic + strlen(DEMAND_TOPIC), question->limit, &report);
    answer_report(node, wait, part, &report);
}

static void line_look(struct node *node, struct wait *wait, struct wait_part *part,
                      const struct question *question)
{
    struct strbuf report = {0};
    identify_report(node, question->topic + strlen("line "), &report);
    answer_report(node, wait, part, &report);
}

/* ---- blocked tasks ---- */

static void report_state(const struct node *node, const struct task *task, const char *state,
                         struct strbuf *report)
{
    report_tid(report, "task", task->tid);
    report_text(report, "name", task->name);
    report_text(report, "host", node->config.name);
    report_text(report, "state", state);
}

/* Reports TM_SPAWN as "spawn". */
static void report_call(struct strbuf *report, enum message_type type)
{
    char name[REPORT_NAME_BYTES_MAX];
    const char *full = message_name(type);
    str_copy(name, sizeof(name), strchr(full, '_') ? strchr(full, '_') + 1 : full);
    for (char *at = name; *at; at++)
        *at |= 0x20; /* lower case; see MSG_TABLE for the names */
    report_text(report, "call", name);
}

/* The first host that has not answered a request of |conn|. */
static const struct host *first_awaited_host(const struct node *node, const struct conn *conn)
{
    LIST_EACH_ENTRY(const struct wait, wait, &node->waits.all, link) {
        for (size_t i = 0; wait->asker.conn == conn && i < wait->part_count; i++)
            if (!wait->parts[i].is_done)
                return host_by_epoch(&node->hosts, wait->parts[i].host);
    }
    return NULL;
}

/* The entry that |tid| waits for, or NULL. */
static const struct mbox_waiter *mailbox_of(const struct node *node, uint32_t tid)
{
    LIST_EACH_ENTRY(struct mbox_waiter, waiter, &node->mboxes.waiters, link) {
        if (waiter->asker.tid == tid)
            return waiter;
    }
    return NULL;
}

static const char *group_call_name(enum group_call_kind kind)
{
    if (kind == GROUP_CALL_AGREE)
        return "allreduce";
    return kind == GROUP_CALL_FREEZE ? "freezegroup" : "barrier";
}

static void report_request(const struct node *node, const struct conn *conn,
                           enum message_type request, struct strbuf *report)
{
    const struct host *host = first_awaited_host(node, conn);
    const struct mbox_waiter *waiter = mailbox_of(node, conn->task->tid);
    enum group_call_kind kind = GROUP_CALL_BARRIER;
    const struct group *group = group_call_of(node, conn->task->tid, &kind);
    if (request == TM_BARRIER || request == TM_VIEW)
        report_text(report, "call", group_call_name(kind));
    else
        report_call(report, request);
    if (host)
        report_text(report, "owes", host->info.name);
    if (waiter)
        report_text(report, "mailbox", waiter->name);
    if (group)
        report_text(report, "group", group->name);
}

/* Names the group if |want| is for a message of a collective call without a root. */
static void report_collective(const struct node *node, const struct wire_want *want,
                              struct strbuf *report)
{
    const int64_t id = (int64_t)want->tag - TAG_VIEW_FIRST;
    const struct group *group = want->context == TID_CONTEXT_GROUPS && id >= 0 && id < TAG_VIEW_IDS
                                    ? group_by_id(&node->groups, (uint64_t)id)
                                    : NULL;
    if (group)
        report_text(report, "collective", group->name);
}

static void report_member(const struct node *node, const struct task *task,
                          const struct wire_want *want, struct strbuf *report)
{
    uint32_t seat;
    const struct team *team = team_of_task(&node->teams, task->tid, &seat);
    if (!team)
        return;
    report_text(report, "team", team->name);
    report_number(report, "member", seat);
    if (task->child && task->child->flush.is_open)
        report_number(report, "flushes", 1);
    else if (want->request == TM_TEAM && team_awaited(team, seat))
        report_tid(report, "from", team_awaited(team, seat));
}

static void report_want(const struct node *node, const struct conn *conn,
                        const struct wire_want *want, struct strbuf *report)
{
    report_state(node, conn->task, "waits", report);
    report_member(node, conn->task, want, report);
    if (want->request) {
        report_request(node, conn, want->request, report);
        if (want->tag == TAG_CONTROL_RECEIPT && want->tid > 0)
            report_tid(report, "receiver", (uint32_t)want->tid);
    } else if (want->tid) {
        if (want->tid > 0)
            report_tid(report, "from", (uint32_t)want->tid);
        if (want->tag >= 0)
            report_number(report, "tag", want->tag);
        report_number(report, "context", want->context);
        report_collective(node, want, report);
    }
    const size_t notices = notify_count(node, conn->task->tid);
    if (notices)
        report_number(report, "notices", (int64_t)notices);
    report_us(report, "for", want->waited_ns / 1000);
    if (want->left_ns && want->request != TM_BARRIER) /* a barrier has no timeout */
        report_us(report, "left", want->left_ns / 1000);
}

/* The inquiry that sent |question| to the task of |conn|, or NULL. */
static struct wait *find_inquiry(struct node *node, const struct conn *conn, uint32_t question,
                                 struct wait_part **part)
{
    const uint64_t self = node->config.epoch;
    struct wait *wait = wait_find(node, question, WAIT_INQUIRY, self, part);
    return wait && (*part)->first == conn->task->tid ? wait : NULL;
}

/* "4 messages with tag 2, 1 message of t40002 with tag 3 and 7 more". */
static void describe_unread(const struct wire_tm_unread *unread, struct strbuf *text)
{
    uint32_t rest = unread->total;
    for (size_t i = 0; i < unread->kinds.count; i++) {
        const struct wire_unread *kind = &unread->kinds.items[i];
        strbuf_addf(text, "%s%u message%s", i ? ", " : "", kind->count,
                    kind->count == 1 ? "" : "s");
        if (kind->tid > 0)
            strbuf_addf(text, " of t%x", (unsigned)kind->tid);
        strbuf_addf(text, " with tag %d", kind->tag);
        if (kind->context)
            strbuf_addf(text, " in context %u", kind->context);
        rest -= MIN_OF(rest, kind->count);
    }
    if (rest)
        strbuf_addf(text, " and %u more", rest);
}

/* Stores the lines in the part until TM_WANTS arrives. */
void unread_request(struct node *node, struct conn *conn, const struct message *message)
{
    struct wait_part *part;
    struct strbuf kinds = {0}, report = {0};
    struct wait *wait = find_inquiry(node, conn, message->tm_unread.question, &part);
    if (!wait || part->text)
        return;
    describe_unread(&message->tm_unread, &kinds);
    report_number(&report, "unread", message->tm_unread.total);
    report_and_free(&report, "unread_kinds", &kinds);
    if (!report.failed)
        part->text = arena_strndup(&wait->arena, report.text, report.length);
    strbuf_fini(&report);
}

/* Adds its line to those of unread_request(). */
void tallies_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tally_list *tallies = &message->tm_tallies.tallies;
    struct wait_part *part;
    struct strbuf words = {0}, report = {0};
    struct wait *wait = find_inquiry(node, conn, message->tm_tallies.question, &part);
    if (!wait || (part->text && strstr(part->text, "tallies")))
        return;
    ARRAY_EACH(at, tallies->items, tallies->count) {
        strbuf_addf(&words, "%st%x:%llu:%llu:%u", words.length ? " " : "", at->tid,
                    (unsigned long long)at->sent, (unsigned long long)at->got, at->input);
    }
    strbuf_addf(&report, "%s", part->text ? part->text : "");
    report_and_free(&report, "tallies", &words);
    part->text = report.failed ? NULL : arena_strndup(&wait->arena, report.text, report.length);
    strbuf_fini(&report);
    if (!part->text)
        answer_part(node, wait, part, STATUS_NO_MEM, NULL);
}

void wants_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_wants *wants = &message->tm_wants;
    struct wait_part *part;
    struct strbuf report = {0};
    struct wait *wait = find_inquiry(node, conn, wants->question, &part);
    if (!wait)
        return;
    for (size_t i = 0; i < wants->wants.count; i++) {
        report_want(node, conn, &wants->wants.items[i], &report);
        if (part->text && i + 1 == wants->wants.count)
            strbuf_addf(&report, "%s", part->text);
        report_end(&report);
    }
    answer_report(node, wait, part, &report);
}

static void answer_state(struct node *node, struct wait *wait, struct wait_part *part,
                         const struct task *task, const char *state)
{
    struct strbuf report = {0};
    report_state(node, task, state, &report);
    report_end(&report);
    answer_report(node, wait, part, &report);
}

static void wait_look(struct node *node, struct wait *wait, struct wait_part *part,
                      const struct question *question)
{
    static const char *const states[TASK_STATES] = {[TASK_STARTING] = "starts",
                                                    [TASK_STARTED] = "not enrolled",
                                                    [TASK_CLOSING] = "ends",
                                                    [TASK_LEFT] = "left"};
    const struct task *task = task_find(&node->tasks, question->tid);
    if (task->state != TASK_CONNECTED) {
        answer_state(node, wait, part, task, states[task->state]);
    } else if (timer_set(node, &wait->timer, node->now_ns + ASK_NS) < 0) {
        answer_part(node, wait, part, STATUS_NO_MEM, NULL);
    } else {
        struct message ask = {.type = TM_ASK, .tm_ask = {.question = wait->number}};
        node_answer(node, task->conn, &ask);
    }
}

/* ---- pending barriers ---- */

static bool has_arrived(const struct pending_barrier *pending, size_t seat)
{
    ARRAY_EACH(call, pending->calls, pending->call_count)
        if (call->seat == seat)
            return true;
    return false;
}

static void report_pending(const struct pending_barrier *pending, const struct group *group,
                           struct strbuf *report)
{
    struct strbuf missing = {0};
    size_t shown = 0;
    for (size_t i = 0; i < group->seat_count && shown < MISSING_SHOWN; i++) {
        if (group->seats[i].tid && !has_arrived(pending, i))
            strbuf_addf(&missing, "%st%x", shown++ ? " " : "", group->seats[i].tid);
    }
    report_text(report, "group", group->name);
    report_text(report, "call", group_call_name(pending->kind));
    report_number(report, "count",
                  pending->kind == GROUP_CALL_AGREE ? (int64_t)group->size : pending->count);
    report_number(report, "came", (int64_t)pending->call_count);
    report_number(report, "members", (int64_t)group->size);
    report_and_free(report, "missing", &missing);
    report_end(report);
}

static void report_barriers(const struct node *node, struct strbuf *report)
{
    LIST_EACH_ENTRY(const struct pending_barrier, pending, &node->group_calls.pending_barriers,
                    link) {
        const struct group *group = group_by_id(&node->groups, pending->group);
        if (group && pending->state == PENDING_COUNTING)
            report_pending(pending, group, report);
    }
}

/* A host was removed, or a local task did not reply in time. Such a task is running, or blocked in
 * a send because its connection is paused. */
void inquiry_part_lost(struct node *node, struct wait *wait, struct wait_part *part)
{
    const struct task *task = task_find(&node->tasks, part->first);
    struct strbuf report = {0};
    if (part->host != node->config.epoch) {
        wait->status = wait->part_count > 1 ? wait->status : STATUS_HOST_FAIL;
        return;
    }
    if (!task) {
        wait->status = STATUS_NO_TASK;
        return;
    }
    report_state(node, task, task->conn && task->conn->is_paused ? "sends" : "runs", &report);
    report_end(&report);
    wait->parts[0].text = arena_strndup(&wait->arena, strbuf_text(&report), report.length);
    strbuf_fini(&report);
}

/* ---- questions ---- */

/* A topic has one of the two functions. */
static const struct topic {
    const char *name;
    enum { OF_HOST, OF_TASK, OF_MASTER } scope;
    /* Writes the whole answer from the node's tables. */
    void (*write)(const struct node *node, struct strbuf *report);
    /* Completes |part|, now or when the shell or a task has answered. */
    void (*look)(struct node *node, struct wait *wait, struct wait_part *part,
                 const struct question *question);
} topics[] = {
    {"host", OF_HOST, NULL, host_look},          {"changes", OF_HOST, NULL, host_look},
    {"versions", OF_HOST, NULL, versions_look},  {"settings", OF_HOST, NULL, settings_look},
    {"log", OF_HOST, NULL, look_in_shell},       {"tasks", OF_HOST, NULL, look_in_shell},
    {"addresses", OF_HOST, NULL, look_in_shell}, {"paths", OF_HOST, NULL, look_in_shell},
    {"stack", OF_TASK, NULL, look_in_shell},     {"ended", OF_HOST, NULL, ended_look},
    {"folder ", OF_HOST, NULL, folder_look},     {"wait", OF_TASK, NULL, wait_look},
    {"unqueue", OF_TASK, NULL, unqueue_look},    {"nodes", OF_HOST, mpp_report_nodes, NULL},
    {"mixed", OF_HOST, report_mixed, NULL},      {"lost", OF_HOST, report_losses, NULL},
    {"teams", OF_HOST, report_teams, NULL},      {"absent", OF_MASTER, report_absent, NULL},
    {"added", OF_MASTER, addjobs_report, NULL},  {"gates", OF_MASTER, report_barriers, NULL},
    {"marked ", OF_HOST, NULL, marked_look},     {"leaving", OF_HOST, life_report_leaving, NULL},
    {DEMAND_TOPIC, OF_HOST, NULL, demand_look},
    {"owner", OF_HOST, NULL, owner_look},        {"owned", OF_HOST, owner_report_tasks, NULL},
    {"voters", OF_MASTER, alive_report_voters, NULL},
    {"line ", OF_MASTER, NULL, line_look},
};

static const struct topic *topic_find(const char *name)
{
    ARRAY_EACH(topic, topics, ARRAY_LEN(topics))
        if (strchr(topic->name, ' ') ? str_has_prefix(name, topic->name)
                                     : str_equal(name, topic->name))
            return topic;
    return NULL;
}

/* 0, or the error for this question. */
static int32_t check_question(const struct node *node, const struct topic *topic, uint32_t tid)
{
    if (!topic)
        return STATUS_NOT_FOUND;
    if (topic->scope == OF_TASK && !tid_is_task(tid))
        return STATUS_BAD_PARAM;
    if (tid && !host_by_tid(&node->hosts, tid))
        return topic->scope == OF_TASK ? STATUS_NO_TASK : STATUS_NO_HOST;
    if (topic->scope == OF_TASK && node_is_own_tid(node, tid) && !task_find(&node->tasks, tid))
        return STATUS_NO_TASK;
    return STATUS_OK;
}

static bool is_addressed(const struct node *node, const struct topic *topic, uint32_t tid,
                         const struct host *host)
{
    if (tid)
        return host->info.number == tid_host_number(tid);
    if (node->suspension.is_on) /* the others may not answer for hours */
        return host->info.epoch == node->config.epoch;
    return topic->scope != OF_MASTER || host->info.epoch == node_master(node);
}

static int ask_host(struct node *node, struct wait *wait, const struct topic *topic,
                    const struct host *host, const struct question *question)
{
    struct wait_part *part = wait_expect(wait, host->info.epoch, question->tid, 0);
    /* "versions" is "host" with a timeout at the asker. */
    const struct question as_host = {"host", question->tid, question->limit};
    if (!part)
        return -1;
    if (topic->look == versions_look)
        question = &as_host;
    if (host->info.epoch == node->config.epoch && topic->write) {
        struct strbuf report = {0};

        topic->write(node, &report);
        answer_report(node, wait, part, &report);
        return 0;
    }
    if (host->info.epoch == node->config.epoch) {
        topic->look(node, wait, part, question);
        return 0;
    }
    if (node->suspension.is_on && timer_set(node, &wait->timer, node->now_ns + SILENCE_NS) < 0)
        return -1;
    struct message message = {
        .type = DM_INQUIRE,
        .dm_inquire = {.wait = wait->number,
                       .topic = question->topic,
                       .tid = question->tid ? question->tid : tid_of_host(host->info.number),
                       .limit = question->limit}};
    node_send(node, host->info.epoch, &message);
    return 0;
}

static void start_inquiry(struct node *node, struct asker asker, const struct question *question)
{
    const struct topic *topic = topic_find(question->topic);
    const int32_t status = check_question(node, topic, question->tid);
    struct wait *wait = status < 0 ? NULL : wait_create(node, WAIT_INQUIRY, asker);
    int failed = !wait;
    HOSTS_EACH(host, &node->hosts) {
        if (!failed && is_addressed(node, topic, question->tid, host))
            failed = ask_host(node, wait, topic, host, question);
    }
    if (!failed) {
        wait_start(node, wait);
        return;
    }
    wait_destroy(node, wait);
    answer_asker(node, &asker, status < 0 ? status : STATUS_NO_MEM, "");
}

void inquire_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_inquire *inquiry = &message->tm_inquire;
    const struct question question = {inquiry->topic, inquiry->tid, inquiry->limit};
    start_inquiry(node, (struct asker){.conn = conn, .wait = inquiry->wait}, &question);
}

/* Answers only about this host; a question is never forwarded. */
void inquire_question(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_inquire *inquiry = &message->dm_inquire;
    const struct question question = {inquiry->topic, inquiry->tid, inquiry->limit};
    const struct asker asker = {.peer = peer, .wait = inquiry->wait};
    if (node_is_own_tid(node, inquiry->tid))
        start_inquiry(node, asker, &question);
    else
        answer_asker(node, &asker, STATUS_NO_HOST, "");
}

void report_answer(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_report *report = &message->dm_report;
    struct wait_part *part;
    struct wait *wait = wait_find(node, report->wait, WAIT_INQUIRY, peer, &part);
    if (wait)
        answer_part(node, wait, part, MIN_OF(report->status, 0), report->text);
    else if (report->wait == 0) /* identify_tell_master() */
        identify_keep_record(host_by_epoch(&node->hosts, peer), report->text, true);
}
