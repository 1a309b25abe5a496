/* SPDX-License-Identifier: BSD-3-Clause */
/* The functions of pvm_tickle(). */
#include "core/tickle.h"

#include "base/each.h"
#include "core/state/wait.h"

enum {
    TICKLE_HEAP = 0,
    TICKLE_HOSTS = 1,
    TICKLE_TASKS = 2,
    TICKLE_WAITS = 3,
    TICKLE_MAILBOXES = 4,
    TICKLE_GET_MASK = 5,
    TICKLE_SET_MASK = 6,
    TICKLE_FAIL_HOST = 8,
    TICKLE_COUNTERS = 9,
    TICKLE_GROUPS = 10, /* not in PVM 3.4 */
    TICKLE_SHARING = 100,
    TICKLE_RESULTS_MAX = 10
};

struct results {
    int32_t items[TICKLE_RESULTS_MAX];
    size_t count;
};

static void result(struct results *results, uint64_t value)
{
    if (results->count < TICKLE_RESULTS_MAX)
        results->items[results->count++] = (int32_t)(value & INT32_MAX);
}

static void log_hosts(const struct node *node)
{
    HOSTS_EACH(host, &node->hosts) {
        const struct wire_host *info = &host->info;
        node_log(node, LOG_LEVEL_INFO, "host %u \"%s\" %s speed %d dsig 0x%x%s%s", info->number,
                 info->name, info->arch, info->speed, info->signature,
                 log_is_voter(node->log, info->epoch) ? ", votes" : "",
                 info->epoch == node_master(node) ? ", master" : "");
    }
}

static void log_tasks(const struct node *node)
{
    TASKS_EACH(task, &node->tasks)
        node_log(node, LOG_LEVEL_INFO, "task t%x \"%s\" pid %u parent t%x %s", task->tid,
                 task->name, task->pid, (uint32_t)task->parent, task_state_name(task->state));
}

static void log_waits(const struct node *node)
{
    LIST_EACH_ENTRY(const struct wait, wait, &node->waits.all, link) {
        node_log(node, LOG_LEVEL_INFO, "wait %u kind %d, %zu of %zu owe an answer", wait->number,
                 (int)wait->kind, wait->parts_open, wait->part_count);
    }
}

static void log_commands(const struct node *node, const struct list *commands, const char *state)
{
    LIST_EACH_ENTRY(const struct command, command, commands, link) {
        node_log(node, LOG_LEVEL_INFO, "request %llu for the log, of t%x, %zu bytes: %s",
                 (unsigned long long)command->id.number, command->order, command->body.length,
                 state);
    }
}

static void log_mailboxes(const struct node *node)
{
    const struct mboxes *mboxes = &node->mboxes;
    LIST_EACH_ENTRY(const struct mbox_class, class, &mboxes->classes, link) {
        ARRAY_EACH(entry, class->entries, class->count)
            node_log(node, LOG_LEVEL_INFO, "mailbox \"%s\" %d owner t%x flags 0x%x %zu bytes",
                     class->name, entry->index, entry->owner, entry->flags, entry->body->length);
    }
    LIST_EACH_ENTRY(const struct mbox_waiter, waiter, &mboxes->waiters, link) {
        node_log(node, LOG_LEVEL_INFO, "mailbox \"%s\" %d: t%x waits, flags 0x%x", waiter->name,
                 waiter->index, waiter->asker.tid, waiter->flags);
    }
    node_log(node, LOG_LEVEL_INFO, "mailboxes: %zu entries, %llu bytes counted",
             mboxes->entry_count, (unsigned long long)(mboxes->table_bytes + mboxes->body_bytes));
}

static void log_groups(const struct node *node)
{
    static const char *const states[] = {
        [GROUP_OPEN] = "open", [GROUP_FROZEN] = "frozen", [GROUP_BROKEN] = "broken"};
    LIST_EACH_ENTRY(const struct group, group, &node->groups.all, link) {
        node_log(node, LOG_LEVEL_INFO, "group \"%s\": %zu members, %zu lost, %s", group->name,
                 group->size, group->lost, states[group->state]);
        for (size_t i = 0; i < group->seat_count; i++) {
            if (group->seats[i].tid)
                node_log(node, LOG_LEVEL_INFO, "group \"%s\" %zu: t%x", group->name, i,
                         group->seats[i].tid);
        }
    }
}

static void fail_host(struct node *node, uint32_t tid)
{
    const struct host *host = host_by_tid(&node->hosts, tid);
    if (!host || host->info.epoch == node->config.epoch)
        return;
    master_mark_for_removal(node, host->info.epoch, true);
}

static void log_counters(const struct node *node)
{
    const struct node_counters *counters = &node->counters;
    node_log(node, LOG_LEVEL_INFO,
             "counted: %llu messages of tasks (%llu bad), %llu of hosts (%llu bad), %llu requests, "
             "%llu frames dropped",
             (unsigned long long)counters->task_messages,
             (unsigned long long)counters->task_malformed,
             (unsigned long long)counters->peer_messages,
             (unsigned long long)counters->peer_malformed, (unsigned long long)counters->requests,
             (unsigned long long)counters->frames_dropped);
    node_log(node, LOG_LEVEL_INFO,
             "now: %zu tasks, %zu requests, %zu watches, %llu bytes wait in our memory",
             node->tasks.count, node->waits.by_number.count, node->watches.count,
             (unsigned long long)node->queued_bytes);
}

static void log_sharing(const struct node *node)
{
    MAP_EACH(const struct conn, conn, &node->conns) {
        if (conn->task)
            node_log(node, LOG_LEVEL_INFO, "task t%x: place %u in inboxes, shares with %zu tasks%s",
                     conn->task->tid, conn->share_index, conn->sharing.count,
                     conn->asked_daemon ? " and with us" : "");
    }
}

static void perform(struct node *node, const struct wire_i32s *args, struct results *results)
{
    int32_t argument = args->count > 1 ? args->items[1] : 0;
    switch (args->items[0]) {
    case TICKLE_HEAP:
        node_log(node, LOG_LEVEL_INFO, "%llu buffers live",
                 (unsigned long long)buf_live_count());
        break;
    case TICKLE_HOSTS:
        log_hosts(node);
        break;
    case TICKLE_TASKS:
        log_tasks(node);
        break;
    case TICKLE_WAITS:
        log_waits(node);
        for (size_t lane = 0; lane < COMMAND_LANES; lane++)
            log_commands(node, &node->commands.queued[lane], "not proposed yet");
        log_commands(node, &node->commands.open, "proposed");
        log_commands(node, &node->commands.waiting, "waits for a mailbox");
        break;
    case TICKLE_MAILBOXES:
        log_mailboxes(node);
        break;
    case TICKLE_GET_MASK:
        result(results, node->debug_mask);
        break;
    case TICKLE_SET_MASK:
        node->debug_mask = (uint32_t)argument;
        break;
    case TICKLE_FAIL_HOST:
        fail_host(node, (uint32_t)argument);
        break;
    case TICKLE_COUNTERS:
        log_counters(node);
        if (argument)
            node->counters = (struct node_counters){.requests = 0};
        break;
    case TICKLE_GROUPS:
        log_groups(node);
        break;
    case TICKLE_SHARING:
        log_sharing(node);
        break;
    default: /* includes 7 and 20: links tune their windows and probes themselves */
        break;
    }
}

void tickle_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_tickle *request = &message->tm_tickle;
    struct message answer = {.type = TM_TICKLED, .tm_tickled = {.wait = request->wait}};
    struct results results = {.count = 0};
    if (request->args.count < 1 || request->args.count > TICKLE_RESULTS_MAX)
        answer.tm_tickled.status = STATUS_BAD_PARAM;
    else
        perform(node, &request->args, &results);
    answer.tm_tickled.results = (struct wire_i32s){.count = results.count, .items = results.items};
    node_answer(node, conn, &answer);
}
