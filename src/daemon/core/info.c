/* SPDX-License-Identifier: BSD-3-Clause */
/* Answers queries about hosts and tasks, and forwards signals. */
#include "core/info.h"

#include "core/tables/addresses.h"
#include "core/messages/unknown_host.h"
#include "core/tasks/child.h"

/* Sends |question| to |host|, after storing the number of a new wait in its field |number|. Returns
 * 0, or -1 without memory. */
static int ask_one(struct node *node, enum wait_kind kind, struct asker asker,
                   const struct host *host, const struct message *question, uint32_t *number)
{
    struct wait *wait = wait_create(node, kind, asker);

    if (!wait || !wait_expect(wait, host->info.epoch, 0, 1)) {
        wait_destroy(node, wait);
        return -1;
    }
    *number = wait->number;
    node_send(node, host->info.epoch, question);
    wait_start(node, wait);
    return 0;
}

/* ---- the table ---- */

void config_request(struct node *node, struct conn *conn, const struct message *message)
{
    struct message answer = {.type = TM_HOSTS, .tm_hosts = {.wait = message->tm_config.wait}};
    struct wire_host *hosts = arena_calloc(&node->scratch, node->hosts.count, sizeof(*hosts));
    size_t count = 0;
    if (!hosts)
        answer.tm_hosts.status = STATUS_NO_MEM;
    HOSTS_EACH(host, &node->hosts) {
        if (hosts)
            hosts[count++] = host->info;
    }
    answer.tm_hosts.hosts = (struct wire_host_list){.count = count, .items = hosts};
    node_answer(node, conn, &answer);
}

/* Tasks connect to the first address. Nobody has named that of the founder, so it takes the one in
 * the network of the next host. */
static struct wire_address_list addresses_for_tasks(struct node *node, const struct host *own)
{
    const struct wire_address_list list = own->info.addresses;
    struct wire_address *items = arena_calloc(&node->scratch, list.count, sizeof(*items));
    if (!items)
        return (struct wire_address_list){0};
    for (size_t i = 0; i < list.count; i++)
        items[i] = list.items[i];
    HOSTS_EACH(host, &node->hosts) {
        const struct wire_address_list other = host->info.addresses;
        if (node->config.is_founder && other.count &&
            !addresses_overlap(list, (struct wire_address_list){1, other.items})) {
            addresses_prefer(items, list.count, other.items);
            break;
        }
    }
    return (struct wire_address_list){list.count, items};
}

void reach_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct host *own = host_by_number(&node->hosts, node->config.number);
    struct message answer = {.type = TM_REACHED,
                             .tm_reached = {.wait = message->tm_reach.wait,
                                            .status = own ? 0 : STATUS_SYS_ERR,
                                            .seal = node->config.seal}};
    if (node->config.ports.first != node->config.ports.last) {
        answer.tm_reached.first_port = node->config.ports.first;
        answer.tm_reached.last_port = node->config.ports.last;
    }
    if (own)
        answer.tm_reached.addresses = addresses_for_tasks(node, own);
    node_answer(node, conn, &answer);
}

/* ---- lists of tasks ---- */

static struct wire_task describe_task(const struct node *node, const struct task *task)
{
    return (struct wire_task){
        .tid = task->tid,
        .parent = task->parent,
        .host_tid = tid_of_host(node->config.number),
        .flags = task_flags(task) | service_flags(node, task->tid),
        .name = task->name,
        .pid = task->pid,
    };
}

/* Tasks of this host: all, or the one |where| names. -1 without memory. */
static int list_tasks(const struct node *node, uint32_t where, struct arena *arena,
                      struct wire_task_list *list)
{
    struct wire_task *items = arena_calloc(arena, node->tasks.count, sizeof(*items));
    size_t count = 0;
    if (!items)
        return -1;
    TASKS_EACH(task, &node->tasks) {
        if (!(where & TID_LOCAL) || task->tid == where)
            items[count++] = describe_task(node, task);
    }
    *list = (struct wire_task_list){.count = count, .items = items};
    return 0;
}

static void refuse_tasks(struct node *node, struct conn *conn, uint32_t number, int32_t status)
{
    struct message answer = {.type = TM_TASKLIST,
                             .tm_tasklist = {.wait = number, .status = status}};
    node_answer(node, conn, &answer);
}

/* Copies the names, because a task may end before the answer is sent. */
static int keep_own_tasks(struct node *node, struct wait *wait, struct wait_part *part,
                          uint32_t where)
{
    struct wire_task_list list;
    if (list_tasks(node, where, &wait->arena, &list) < 0)
        return -1;
    for (size_t i = 0; i < list.count; i++) {
        struct wire_task *task = (struct wire_task *)&list.items[i];
        task->name = arena_strdup(&wait->arena, task->name);
        if (!task->name)
            return -1;
    }
    part->tasks = list;
    part->is_done = true;
    wait->parts_open--;
    return 0;
}

static int ask_for_tasks(struct node *node, struct wait *wait, const struct host *host,
                         uint32_t where)
{
    struct wait_part *part = wait_expect(wait, host->info.epoch, 0, 0);
    if (!part)
        return -1;
    if (host->info.epoch == node->config.epoch)
        return keep_own_tasks(node, wait, part, where);
    struct message question = {.type = DM_TASKS,
                               .dm_tasks = {.wait = wait->number, .where = where}};
    node_send(node, host->info.epoch, &question);
    return 0;
}

void tasks_request(struct node *node, struct conn *conn, const struct message *message)
{
    uint32_t where = message->tm_tasks.where;
    struct asker asker = {.conn = conn, .wait = message->tm_tasks.wait};
    if (where && !host_by_tid(&node->hosts, where)) {
        refuse_tasks(node, conn, asker.wait, STATUS_NO_HOST);
        return;
    }
    struct wait *wait = wait_create(node, WAIT_TASKS, asker);
    int failed = !wait;
    HOSTS_EACH(host, &node->hosts) {
        if (!failed && (!where || host->info.number == tid_host_number(where)))
            failed = ask_for_tasks(node, wait, host, where);
    }
    if (!failed) {
        wait_start(node, wait);
        return;
    }
    wait_destroy(node, wait);
    refuse_tasks(node, conn, asker.wait, STATUS_NO_MEM);
}

void tasks_question(struct node *node, uint64_t peer, const struct message *message)
{
    struct message answer = {.type = DM_TASKLIST};
    struct wire_dm_tasklist *list = &answer.dm_tasklist;
    list->wait = message->dm_tasks.wait;
    if (list_tasks(node, message->dm_tasks.where, &node->scratch, &list->tasks) < 0)
        list->status = STATUS_NO_MEM;
    node_send(node, peer, &answer);
}

void tasks_answer(struct node *node, uint64_t peer, const struct message *message)
{
    struct wait_part *part;
    struct message kept;
    struct wait *wait = wait_find(node, message->dm_tasklist.wait, WAIT_TASKS, peer, &part);
    if (!wait)
        return;
    if (message_decode(node->current.data, node->current.length, &wait->arena, &kept) < 0)
        wait->status = STATUS_NO_MEM;
    else if (kept.dm_tasklist.status < 0)
        wait->status = kept.dm_tasklist.status;
    else
        part->tasks = kept.dm_tasklist.tasks;
    wait_answered(node, wait, part);
}

/* The tasks of a host that was removed meanwhile are left out (API-13). */
void tasklist_finish(struct node *node, struct wait *wait)
{
    struct message answer = {.type = TM_TASKLIST};
    size_t total = 0;
    size_t at = 0;
    for (size_t i = 0; i < wait->part_count; i++)
        total += wait->parts[i].tasks.count;
    struct wire_task *items = arena_calloc(&wait->arena, total, sizeof(*items));
    for (size_t i = 0; items && i < wait->part_count; i++) {
        for (size_t j = 0; j < wait->parts[i].tasks.count; j++)
            items[at++] = wait->parts[i].tasks.items[j];
    }
    answer.tm_tasklist.wait = wait->asker.wait;
    answer.tm_tasklist.status = items ? wait->status : STATUS_NO_MEM;
    answer.tm_tasklist.tasks = (struct wire_task_list){.count = at, .items = items};
    node_answer(node, wait->asker.conn, &answer);
}

/* ---- status of a task or host ---- */

void status_part_lost(struct node *node, struct wait *wait, struct wait_part *part)
{
    wait->status = STATUS_HOST_FAIL;
}

void status_finish(struct node *node, struct wait *wait)
{
    node_answer_done(node, wait->asker.conn, wait->asker.wait, wait->status);
}

static int32_t own_pstat(const struct node *node, uint32_t tid)
{
    return task_find(&node->tasks, tid) ? STATUS_OK : STATUS_NO_TASK;
}

static void ask_pstat(struct node *node, struct conn *conn, uint32_t number, uint32_t tid)
{
    const struct host *host = host_by_tid(&node->hosts, tid);
    const struct asker asker = {.conn = conn, .wait = number};
    struct message question = {.type = DM_PSTAT, .dm_pstat.tid = tid};

    if (!host || host->info.epoch == node->config.epoch)
        node_answer_done(node, conn, number, host ? own_pstat(node, tid) : STATUS_NO_TASK);
    else if (ask_one(node, WAIT_PSTAT, asker, host, &question, &question.dm_pstat.wait) < 0)
        node_answer_done(node, conn, number, STATUS_NO_MEM);
}

/* The log has caught up: if the host exists, it is in the table now. */
static void pstat_again(struct node *node, struct command *command, struct message *answer)
{
    struct message barrier;
    if (!command->conn)
        return;
    if (message_decode(command->body.data, command->body.length, &node->scratch, &barrier) < 0)
        node_answer_done(node, command->conn, command->wait, STATUS_NO_MEM);
    else
        ask_pstat(node, command->conn, command->wait, barrier.cmd_barrier.subject);
}

void pstat_request(struct node *node, struct conn *conn, const struct message *message)
{
    uint32_t tid = message->tm_pstat.tid;
    uint32_t number = message->tm_pstat.wait;
    struct command_ask ask = {
        .conn = conn, .wait = number, .lane = COMMAND_SHORT, .finish = pstat_again};
    if (!tid_is_task(tid))
        node_answer_done(node, conn, number, STATUS_BAD_PARAM);
    else if (!unknown_host_may_join(node, tid) || unknown_host_ask(node, &ask, tid) < 0)
        ask_pstat(node, conn, number, tid);
}

static void answer_status(struct node *node, uint64_t peer, uint32_t number, int32_t status)
{
    struct message answer = {.type = DM_STATUS, .dm_status = {.wait = number, .status = status}};
    node_send(node, peer, &answer);
}

void pstat_question(struct node *node, uint64_t peer, const struct message *message)
{
    answer_status(node, peer, message->dm_pstat.wait, own_pstat(node, message->dm_pstat.tid));
}

void mstat_question(struct node *node, uint64_t peer, const struct message *message)
{
    answer_status(node, peer, message->dm_mstat.wait, STATUS_OK);
}

void status_answer(struct node *node, uint64_t peer, const struct message *message)
{
    struct wait_part *part;
    uint32_t number = message->dm_status.wait;
    struct wait *wait = wait_find(node, number, WAIT_PSTAT, peer, &part);
    if (!wait)
        wait = wait_find(node, number, WAIT_MSTAT, peer, &part);
    if (!wait)
        return;
    wait->status = MIN_OF(message->dm_status.status, 0);
    wait_answered(node, wait, part);
}

void mstat_request(struct node *node, struct conn *conn, const struct message *message)
{
    const char *name = message->tm_mstat.host;
    const struct asker asker = {.conn = conn, .wait = message->tm_mstat.wait};
    const struct host *host = host_by_name(&node->hosts, name);
    struct message question = {.type = DM_MSTAT};
    int32_t status = STATUS_NO_MEM;

    if (!*name)
        status = STATUS_BAD_PARAM;
    else if (str_equal(name, ".") || str_equal(name, node->config.name))
        status = STATUS_OK;
    else if (!host)
        status = STATUS_NO_HOST;
    else if (ask_one(node, WAIT_MSTAT, asker, host, &question, &question.dm_mstat.wait) == 0)
        return;
    node_answer_done(node, conn, asker.wait, status);
}

/* ---- clocks ---- */

static void tell_clock(struct node *node, struct conn *conn, uint32_t number, int32_t status,
                       uint64_t clock_us)
{
    struct message answer = {.type = TM_CLOCK,
                             .tm_clock = {.wait = number,
                                          .status = status,
                                          .seconds = clock_us / US_PER_S,
                                          .microseconds = (uint32_t)(clock_us % US_PER_S)}};
    node_answer(node, conn, &answer);
}

void hostsync_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct asker asker = {.conn = conn, .wait = message->tm_hostsync.wait};
    const struct host *host = host_by_tid(&node->hosts, message->tm_hostsync.host_tid);
    struct message question = {.type = DM_CLOCK};

    if (!host)
        tell_clock(node, conn, asker.wait, STATUS_NO_HOST, 0);
    else if (host->info.epoch == node->config.epoch)
        tell_clock(node, conn, asker.wait, STATUS_OK, node->wall_clock_us);
    else if (ask_one(node, WAIT_CLOCK, asker, host, &question, &question.dm_clock.wait) < 0)
        tell_clock(node, conn, asker.wait, STATUS_NO_MEM, 0);
}

void clock_question(struct node *node, uint64_t peer, const struct message *message)
{
    struct message answer = {
        .type = DM_CLOCKED,
        .dm_clocked = {.wait = message->dm_clock.wait,
                       .seconds = node->wall_clock_us / US_PER_S,
                       .microseconds = (uint32_t)(node->wall_clock_us % US_PER_S)}};
    node_send(node, peer, &answer);
}

void clock_answer(struct node *node, uint64_t peer, const struct message *message)
{
    struct wait_part *part;
    struct wait *wait = wait_find(node, message->dm_clocked.wait, WAIT_CLOCK, peer, &part);
    if (!wait)
        return;
    wait->answer = *message;
    wait_answered(node, wait, part);
}

void clock_finish(struct node *node, struct wait *wait)
{
    const struct wire_dm_clocked *clock = &wait->answer.dm_clocked;
    tell_clock(node, wait->asker.conn, wait->asker.wait, wait->status,
               clock->seconds * US_PER_S + clock->microseconds);
}

/* ---- signals ---- */

static void signal_own(struct node *node, uint32_t tid, int32_t number)
{
    /* To the shell a negative number means the process group. */
    struct task *task = number < 0 ? NULL : task_find(&node->tasks, tid);
    if (!task)
        return;
    if (task->is_wrapped && number == SIGNAL_TERM) /* nobody will report its status */
        task->how = team_end_of(SIGNAL_TERM);
    if (task->child && number == SIGNAL_KILL)
        task->child->is_killed = true;
    if (task->child && !task->pid)
        task->child->pending_signal = number;
    else if (task->conn && !task->pid)
        node_log(node, LOG_LEVEL_WARN,
                 "task t%x: gets no signal %d, because this daemon cannot see its process, as in "
                 "another container; signal it from there",
                 tid, number);
    node_signal(node, task->pid, number);
}

/* A signal to a task that does not exist is dropped silently (API-34). */
void signal_request(struct node *node, struct conn *conn, const struct message *message)
{
    uint32_t tid = message->tm_signal.tid;
    const struct host *host = host_by_tid(&node->hosts, tid);
    if (!tid_is_task(tid) || !host)
        return;
    if (host->info.epoch == node->config.epoch) {
        signal_own(node, tid, message->tm_signal.signal);
        return;
    }
    struct message passed = {.type = DM_SIGNAL,
                             .dm_signal = {.tid = tid, .signal = message->tm_signal.signal}};
    node_send(node, host->info.epoch, &passed);
}

void signal_message(struct node *node, uint64_t peer, const struct message *message)
{
    signal_own(node, message->dm_signal.tid, message->dm_signal.signal);
}
