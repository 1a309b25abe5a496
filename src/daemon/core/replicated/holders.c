/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the entries of holders, and halts a temporary virtual machine that has none. */
#include "core/replicated/holders.h"

#include "base/report.h"
#include "base/software.h"
#include "core/state/state.h"
#include "wire/holders.h"

#include <string.h>

#define STARTER_NS (5 * NS_PER_S)   /* for the starter of the machine */
#define SUCCESSOR_NS (2 * NS_PER_S) /* for the successor of a holder that was killed */
#define RETURN_NS (10 * NS_PER_S)   /* for a holder that has lost its daemon */

void holders_init(struct holders *holders)
{
    *holders = (struct holders){0};
    timer_init(&holders->grace, TIMER_HOLDERS);
    timer_init(&holders->away, TIMER_HOLDERS);
}

/* ---- entries ---- */

static size_t count_of(const struct node *node, const char *name)
{
    const struct mbox_class *class = mboxes_class(&node->mboxes, name);
    return class ? class->count : 0;
}

static bool is_temporary(const struct node *node)
{
    return count_of(node, HOLDERS_TEMPORARY) > 0;
}

/* An entry of |tid|, or for a daemon's tid one of any task of its host. NULL: there is none. */
static const struct mbox_entry *entry_of(const struct node *node, const char *name, uint32_t tid)
{
    const struct mbox_class *class = mboxes_class(&node->mboxes, name);
    for (size_t i = 0; class && i < class->count; i++) {
        const uint32_t owner = class->entries[i].owner;
        if (tid_is_task(tid) ? owner == tid : tid_host_number(owner) == tid_host_number(tid))
            return &class->entries[i];
    }
    return NULL;
}

static bool has_declared(const struct node *node, uint32_t tid)
{
    return entry_of(node, HOLDERS_USERS, tid) || entry_of(node, HOLDERS_SPAWNED, tid);
}

/* True if a class with the prefix HOLDERS_KEPT is not one of the three for tasks and silent hosts:
 * it then stands for a job of Python, a detached run or the output of a team. */
static bool has_kept_jobs(const struct node *node)
{
    LIST_EACH_ENTRY(struct mbox_class, class, &node->mboxes.classes, link) {
        const char *name = class->name;

        if (str_has_prefix(name, HOLDERS_KEPT) && !str_equal(name, HOLDERS_SPAWNED) &&
            !str_equal(name, HOLDERS_GUESTS) && !str_equal(name, HOLDERS_AWAY))
            return true;
    }
    return false;
}

/* Anybody may delete the entry. It ends with |owner|, or never if that is 0. */
static struct message put_command(const char *name, uint32_t owner)
{
    static const uint8_t body[1];
    return (struct message){.type = CMD_MBOX_PUT,
                            .cmd_mbox_put = {.tid = owner,
                                             .name = name,
                                             .index = -1,
                                             .flags = MBOX_MULTI_INSTANCE | MBOX_OVERWRITABLE,
                                             .message = {body, sizeof(body)}}};
}

static struct message delete_command(const char *name, uint32_t owner, int32_t index)
{
    return (struct message){.type = CMD_MBOX_DEL,
                            .cmd_mbox_del = {.tid = owner, .name = name, .index = index}};
}

static void finish_request(struct node *node, struct command *command, struct message *answer)
{
    node->holders.is_asking = false;
}

/* Only one such request is open at a time, so that holders_run() sees its result before it decides
 * again. */
static void ask_log(struct node *node, struct message command, command_finish_f finish)
{
    const struct command_ask request = {.lane = COMMAND_SHORT, .finish = finish};
    node->holders.is_asking = true;
    if (command_ask(node, &request, &command) < 0)
        node_fatal(node, "no memory for a command");
}

void holders_found(struct node *node)
{
    const struct message mark = put_command(HOLDERS_TEMPORARY, 0);
    if (node->config.is_temporary)
        command_submit(node, 0, &mark);
}

/* ---- holders that are expected ---- */

static void expect_holder(struct node *node, uint64_t wait_ns)
{
    struct holders *holders = &node->holders;
    holders->grace_until_ns = MAX_OF(holders->grace_until_ns, node->now_ns + wait_ns);
    timer_require(node, &holders->grace, holders->grace_until_ns);
}

static void expect_nobody(struct node *node)
{
    node->holders.grace_until_ns = 0;
    timer_stop(node, &node->holders.grace);
}

void holders_timer(struct node *node, struct timer *timer)
{
    if (timer == &node->holders.grace)
        expect_nobody(node);
    else
        node->holders.away_is_over = true;
}

/* ---- guests ---- */

/* Puts the entry for guest |tid|. The log applies it before the end of task |order|, or the machine
 * could halt in between. */
static void enter_guest(struct node *node, uint32_t tid, uint32_t order)
{
    const struct message put = put_command(HOLDERS_GUESTS, tid);
    command_submit(node, order, &put);
}

static void make_guest(struct node *node, struct task *task)
{
    if (task->was_forked || task->hold != TASK_HOLDS_NOT || str_equal(task->name, FS_PROGRAM))
        return;
    task->hold = TASK_IS_GUEST;
    enter_guest(node, task->tid, task->tid);
}

static void make_all_guests(struct node *node)
{
    TASKS_EACH(task, &node->tasks)
        make_guest(node, task);
}

void holders_task_enrolled(struct node *node, struct task *task)
{
    if (is_temporary(node))
        make_guest(node, task);
}

void holders_spawned(struct node *node, const struct task *parent, const struct wire_i32s *tids)
{
    if (!parent || parent->hold != TASK_IS_GUEST || !is_temporary(node))
        return;
    for (size_t i = 0; i < tids->count && tids->items[i] > 0; i++)
        enter_guest(node, (uint32_t)tids->items[i], parent->tid);
}

/* Makes sure that the entry of guest |tid| ends with it. It may have ended already. */
static void note_guest(struct node *node, uint32_t tid)
{
    struct task *task = task_find(&node->tasks, tid);
    if (task) {
        task->is_in_log = true;
        task->hold = MAX_OF(task->hold, TASK_IS_GUEST);
    } else if (node_is_own_tid(node, tid) || !host_by_number(&node->hosts, tid_host_number(tid))) {
        command_submit_end(node, tid, false, TEAM_END_UNKNOWN);
    }
}

static void note_user(struct node *node, uint32_t tid)
{
    struct task *task = task_find(&node->tasks, tid);
    if (task && task->hold == TASK_IS_GUEST)
        task->hold = TASK_STOPS_AS_GUEST;
    else if (task && task->hold == TASK_HOLDS_NOT)
        task->hold = TASK_HAS_DECLARED;
    node->holders.has_former_guests |= task != NULL;
}

/* A task that has declared itself decides alone how long it holds. */
static void dismiss_former_guests(struct node *node)
{
    node->holders.has_former_guests = false;
    TASKS_EACH(task, &node->tasks) {
        if (task->hold != TASK_STOPS_AS_GUEST)
            continue;
        const struct mbox_entry *entry = entry_of(node, HOLDERS_GUESTS, task->tid);
        node->holders.has_former_guests |= !entry; /* the log has not applied it yet */
        if (!entry)
            continue;
        const struct message dismiss = delete_command(HOLDERS_GUESTS, task->tid, entry->index);
        task->hold = TASK_HAS_DECLARED;
        command_submit(node, task->tid, &dismiss);
    }
}

void holders_keep_output(struct node *node)
{
    const struct message put = put_command(HOLDERS_OUTPUT, node_daemon_tid(node));
    if (!entry_of(node, HOLDERS_OUTPUT, node_daemon_tid(node)))
        command_submit(node, 0, &put);
}

/* ---- hosts that are away ---- */

void holders_host_silent(struct node *node, const struct host *host)
{
    struct message put = put_command(HOLDERS_AWAY, 0);
    if (!is_temporary(node) || !entry_of(node, HOLDERS_USERS, tid_of_daemon(host->info.number)))
        return;
    put.cmd_mbox_put.message = (struct wire_bytes){host->info.public_key.bytes, WIRE_KEY_BYTES};
    command_submit(node, 0, &put);
    node_log(node, LOG_LEVEL_INFO, "host \"%s\" still holds this temporary virtual machine",
             host->info.name);
}

static bool has_returned(const struct node *node, const struct mbox_entry *away)
{
    const struct slice *key = &away->body->pieces.items[0];
    HOSTS_EACH(host, &node->hosts) {
        const struct wire_host *info = &host->info;
        if (key->length == WIRE_KEY_BYTES &&
            memcmp(key->data, info->public_key.bytes, WIRE_KEY_BYTES) == 0) {
            const struct peer *peer = peer_find(node, info->epoch);
            return !peer || !peer->is_marked_for_removal;
        }
    }
    return false;
}

/* Each new entry, and each new master, begins the wait anew. */
static void start_away_timer(struct node *node, const struct mbox_entry *away)
{
    struct holders *holders = &node->holders;
    if (away->body->number <= holders->away_body)
        return;
    holders->away_body = away->body->number;
    holders->away_is_over = false;
    timer_require(node, &holders->away, node->now_ns + node->config.majority_wait_ns);
}

static void review_away(struct node *node)
{
    const struct mbox_class *class = mboxes_class(&node->mboxes, HOLDERS_AWAY);
    for (size_t i = 0; class && i < class->count && !node->holders.is_asking; i++) {
        const struct mbox_entry *away = &class->entries[i];
        start_away_timer(node, away);
        if (node->holders.away_is_over || has_returned(node, away))
            ask_log(node, delete_command(HOLDERS_AWAY, 0, away->index), finish_request);
    }
}

/* ---- applying ---- */

static void note_put(struct node *node, const struct wire_cmd_mbox_put *put)
{
    if (str_equal(put->name, HOLDERS_TEMPORARY)) {
        expect_holder(node, STARTER_NS);
        make_all_guests(node);
    } else if (str_equal(put->name, HOLDERS_GUESTS)) {
        note_guest(node, put->tid);
    } else if (str_equal(put->name, HOLDERS_USERS)) {
        expect_nobody(node);
        note_user(node, put->tid);
    } else if (str_equal(put->name, HOLDERS_SPAWNED)) {
        expect_nobody(node);
    }
}

static void note_losses(struct node *node, const struct message *command)
{
    const struct wire_cmd_tasks_ended *ended = &command->cmd_tasks_ended;
    const struct wire_cmd_hosts_remove *removal = &command->cmd_hosts_remove;
    if (command->type == CMD_TASKS_ENDED && ended->is_lost) {
        for (size_t i = 0; i < ended->tids.count; i++)
            if (has_declared(node, ended->tids.items[i]))
                expect_holder(node, SUCCESSOR_NS);
    } else if (command->type == CMD_HOSTS_REMOVE && removal->reason == REMOVAL_FAILED) {
        for (size_t i = 0; i < removal->numbers.count; i++)
            if (has_declared(node, tid_of_daemon(removal->numbers.items[i])))
                expect_holder(node, RETURN_NS);
    } else if (command->type == CMD_MBOX_DEL) {
        if (str_equal(command->cmd_mbox_del.name, HOLDERS_AWAY))
            expect_holder(node, RETURN_NS);
    }
}

void holders_note(struct node *node, const struct message *command)
{
    if (command->type == CMD_MBOX_PUT)
        note_put(node, &command->cmd_mbox_put);
    else if (is_temporary(node))
        note_losses(node, command);
}

static void note_owners(struct node *node, const char *name,
                        void (*note)(struct node *node, uint32_t tid))
{
    const struct mbox_class *class = mboxes_class(&node->mboxes, name);
    for (size_t i = 0; class && i < class->count; i++)
        note(node, class->entries[i].owner);
}

void holders_restored(struct node *node)
{
    if (node->state != NODE_RUNNING)
        return;
    note_owners(node, HOLDERS_GUESTS, note_guest);
    note_owners(node, HOLDERS_USERS, note_user);
}

/* ---- without the starter ---- */

void holders_disowned(struct node *node, const struct event *event)
{
    node->holders.is_disowned = true;
}

/* Without a majority nobody removes the entries of lost hosts. */
static bool may_live(const struct node *node, uint32_t tid)
{
    const struct host *host = host_by_number(&node->hosts, tid_host_number(tid));
    const struct peer *peer = host ? peer_find(node, host->info.epoch) : NULL;
    return node_is_own_tid(node, tid) || !(node->suspension.is_on || (peer && peer->is_dead));
}

static bool is_held_by_others(const struct node *node)
{
    static const char *const of_tasks[] = {HOLDERS_USERS, HOLDERS_SPAWNED, HOLDERS_GUESTS};
    for (size_t i = 0; i < ARRAY_LEN(of_tasks); i++) {
        const struct mbox_class *class = mboxes_class(&node->mboxes, of_tasks[i]);
        for (size_t j = 0; class && j < class->count; j++)
            if (may_live(node, class->entries[j].owner))
                return true;
    }
    /* One entry of AWAY is that of the starter's host. */
    return has_kept_jobs(node) || count_of(node, HOLDERS_AWAY) > 1;
}

/* ---- the rule ---- */

static bool is_abandoned(struct node *node)
{
    struct holders *holders = &node->holders;
    if (holders->seen != node->mboxes.changes) {
        holders->seen = node->mboxes.changes;
        holders->is_temporary = is_temporary(node);
        holders->is_held = !holders->is_temporary || count_of(node, HOLDERS_USERS) ||
                           count_of(node, HOLDERS_GUESTS) || count_of(node, HOLDERS_SPAWNED) ||
                           count_of(node, HOLDERS_AWAY) || has_kept_jobs(node);
        if (holders->has_former_guests)
            dismiss_former_guests(node);
    }
    /* Children hold the machine while they use the time that Slurm gives them. */
    const bool is_put_off = node->halting.is_job_ending && node->children.count > 0;

    return holders->is_temporary && !holders->is_held && !holders->grace_until_ns && !is_put_off;
}

static void closing_applied(struct node *node, struct command *command, struct message *answer)
{
    finish_request(node, command, answer);
    node->holders.is_closing = true;
    node->holders.closing_index = answer->tm_done.status;
}

static void answer_waiters(struct node *node)
{
    node->holders.has_waiters = false;
    TASKS_EACH(task, &node->tasks) {
        if (task->awaits_halt)
            node_answer_done(node, task->conn, task->halt_wait, STATUS_OK);
        task->awaits_halt = false;
    }
}

/* Our entry of CLOSING is applied. Returns as holders_run(). */
static const char *close_or_reopen(struct node *node, bool must_halt)
{
    const uint32_t self = node_daemon_tid(node);

    node->holders.is_closing = false;
    if (must_halt)
        return "the last holder has gone";
    ask_log(node, delete_command(HOLDERS_CLOSING, self, node->holders.closing_index),
            finish_request);
    return NULL;
}

const char *holders_run(struct node *node)
{
    struct holders *holders = &node->holders;

    if (node->state != NODE_RUNNING)
        return NULL;
    if (holders->is_disowned && is_temporary(node) && !is_held_by_others(node))
        return "its starter has started another one";
    const bool must_halt = is_abandoned(node);

    if (holders->has_waiters && !must_halt)
        answer_waiters(node);
    if (holders->is_closing)
        return close_or_reopen(node, must_halt);
    if (!holders->is_temporary || holders->is_asking || !node_is_master(node))
        return NULL;
    if (must_halt)
        ask_log(node, put_command(HOLDERS_CLOSING, node_daemon_tid(node)), closing_applied);
    else
        review_away(node);
    return NULL;
}

/* ---- for tasks ---- */

void await_halt_request(struct node *node, struct conn *conn, const struct message *message)
{
    conn->task->awaits_halt = true;
    conn->task->halt_wait = message->tm_await_halt.wait;
    node->holders.has_waiters = true;
}

void holders_list_runs(const struct node *node, struct strbuf *names)
{
    LIST_EACH_ENTRY(struct mbox_class, class, &node->mboxes.classes, link) {
        const char *name = class->name;
        if (str_has_prefix(name, HOLDERS_RUN))
            strbuf_addf(names, "%s%s", names->length ? " " : "", name + sizeof(HOLDERS_RUN) - 1);
    }
}

static void report_output(const struct node *node, struct strbuf *report)
{
    struct strbuf names = {0};
    HOSTS_EACH(host, &node->hosts) {
        const struct wire_host *info = &host->info;
        if (entry_of(node, HOLDERS_OUTPUT, tid_of_daemon(info->number)))
            strbuf_addf(&names, "%s%s", names.length ? " " : "", info->name);
    }
    report_and_free(report, "holds_output", &names);
}

void holders_report(const struct node *node, struct strbuf *report)
{
    const size_t tasks = count_of(node, HOLDERS_USERS) + count_of(node, HOLDERS_SPAWNED) +
                         count_of(node, HOLDERS_GUESTS);

    report_number(report, "holds_jobs", has_kept_jobs(node));
    if (count_of(node, HOLDERS_OUTPUT))
        report_output(node, report);
    if (!is_temporary(node))
        return;
    report_number(report, "holders", (int64_t)tasks);
    report_number(report, "holders_away", (int64_t)count_of(node, HOLDERS_AWAY));
}
