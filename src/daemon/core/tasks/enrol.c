/* SPDX-License-Identifier: BSD-3-Clause */
/* Enrols tasks, lets them leave, and changes their sinks. */
#include "core/tasks/enrol.h"

#include "core/messages/fences.h"
#include "core/tasks/share.h"
#include "core/tasks/child.h"
#include "core/tasks/life.h"
#include "core/tasks/manager.h"
#include "core/tasks/notify.h"
#include "wire/version.h"

enum { PROTOCOL_WITH_NOTES = 6, PROTOCOL_OF_5_0 = 15 };

static enum reason_code code_of_refusal(const struct node *node)
{
    if (node->state == NODE_HALTING)
        return REASON_DAEMON_HALTS;
    if (node->state != NODE_RUNNING && (node->rejoin || node->state == NODE_LOST))
        return REASON_DAEMON_REJOINS;
    return REASON_DAEMON_REFUSES;
}

static void refuse_enrolment(struct node *node, struct conn *conn, int32_t status, const char *why)
{
    struct message answer = {
        .type = TM_ENROLLED,
        .tm_enrolled = {.status = status, .error = why, .version = PROTOCOL_VERSION,
                        .share_index = code_of_refusal(node)}};
    node_answer(node, conn, &answer);
    if (node->state == NODE_RUNNING)
        conn_close(node, conn, why);
    else
        conn_dismiss(node, conn, why); /* the log has the cause already */
}

/* A library explains the refusal itself, except one from before 5.0.0. That shows our words only
 * if PvmAutoErr is on, but it always prints a note. */
static void refuse_version(struct node *node, struct conn *conn, uint32_t protocol)
{
    char own[VERSION_WORDS_BYTES], advice[LOG_LINE_BYTES_MAX];
    version_words(version_own(), own);
    str_format(advice, sizeof(advice),
               "this program has the library of a PVM before 5.0.0, and the daemon is %s; link the "
               "program again, or install the daemon's release of `pvm` or the Python package",
               own);
    const bool is_before_5_0 = protocol < PROTOCOL_OF_5_0;
    if (is_before_5_0 && protocol >= PROTOCOL_WITH_NOTES)
        node_answer(node, conn, &(struct message){.type = TM_NOTE, .tm_note = {advice}});
    const struct message answer = {.type = TM_ENROLLED,
                                   .tm_enrolled = {.status = STATUS_BAD_VERSION,
                                                   .error = is_before_5_0 ? advice : own,
                                                   .version = PROTOCOL_VERSION,
                                                   .share_index = REASON_DAEMON_DIFFERS}};
    node_answer(node, conn, &answer);
    conn_close(node, conn, "its library is of another release of PVM");
}

static void answer_enrolled(struct node *node, struct conn *conn, const struct task *task)
{
    struct message answer = {
        .type = TM_ENROLLED,
        .tm_enrolled = {.version = PROTOCOL_VERSION,
                        .tid = task->tid,
                        .parent = task->parent ? task->parent : STATUS_NO_PARENT,
                        .sinks = {.count = ARRAY_LEN(task->sinks), .items = task->sinks},
                        .signature = node->config.signature,
                        .host_name = node->config.name,
                        .daemon_tid = node_daemon_tid(node),
                        .share_index = conn->share_index}};
    node_answer(node, conn, &answer);
}

void enrol_tell_suspension(struct node *node, const struct task *task)
{
    const bool is_on = node->suspension.is_on;
    const char *text = is_on ? "this host reaches no majority of the virtual machine: its tasks "
                               "are stopped, and calls that need other hosts wait; check the "
                               "network, or end this host with `pvm halt`"
                             : "this host reaches the virtual machine again and resumes";
    const struct message message = {
        .type = TM_SUSPENDED,
        .tm_suspended = {.is_on = is_on, .text = task->was_forked ? "" : text}};

    node_answer(node, task->conn, &message);
}

/* The task that waits for this process, or else a new task. A process on a compute node gets a tid
 * of that node. */
static struct task *find_or_begin(struct node *node, const struct wire_tm_enrol *enrol,
                                  uint32_t pid, int32_t *status)
{
    struct task *task = task_find_cookie(&node->tasks, enrol->cookie);
    const struct child *child = task ? NULL : mpp_child(node, pid);
    uint32_t tid = child ? mpp_tid(node, child->place) : 0;
    return task ? task : life_begin(node, tid, TASK_STARTED, enrol->name, status);
}

static const char *describe_state(const struct node *node)
{
    if (code_of_refusal(node) == REASON_DAEMON_HALTS)
        return "the virtual machine is halting";
    if (code_of_refusal(node) == REASON_DAEMON_REJOINS)
        return "this host was removed from the virtual machine and asks to join it again; try "
               "again in a moment";
    return "this host is not yet part of a virtual machine";
}

/* A child may enrol before the shell reports EVENT_CHILD_STARTED. Its owner, sink and tracer must
 * hear of its start first, so the request then waits for enrol_resume(). True if it waits. */
static bool defer_enrolment(struct node *node, const struct conn *conn,
                            const struct wire_tm_enrol *enrol)
{
    const struct task *task = task_find_cookie(&node->tasks, enrol->cookie);
    struct child *child = task ? task->child : NULL;
    if (!child || child->is_running || child->is_on_node || child->early_conn)
        return false;
    child->early_conn = conn->id;
    child->early_enrol = *enrol;
    child->early_enrol.name = "";
    return true;
}

void enrol_resume(struct node *node, const struct child *child)
{
    struct conn *conn = child->early_conn ? conn_find(node, child->early_conn) : NULL;
    if (conn && !conn->task)
        enrol_request(node, conn, &(struct message){.tm_enrol = child->early_enrol});
}

void enrol_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_enrol *enrol = &message->tm_enrol;
    int32_t status = STATUS_OK;
    if (conn->task) {
        conn_close(node, conn, "it enrolled twice");
        return;
    }
    if (enrol->version != PROTOCOL_VERSION) {
        refuse_version(node, conn, enrol->version);
        return;
    }
    if (node->state != NODE_RUNNING) {
        refuse_enrolment(node, conn, STATUS_SYS_ERR, describe_state(node));
        return;
    }
    if (tasker_gave_up(node, enrol->cookie)) {
        refuse_enrolment(node, conn, STATUS_SYS_ERR,
                         "the tasker that started it ended too early, and "
                         "its task was given up");
        return;
    }
    if (defer_enrolment(node, conn, enrol))
        return;
    struct task *task = find_or_begin(node, enrol, conn->pid, &status);
    if (!task) {
        refuse_enrolment(node, conn, status,
                         status == STATUS_NO_MEM ? "no memory" : "no room for a task");
        return;
    }
    if (task->child && task->child->proxy) { /* the connection comes from the proxy */
        conn->pid = task->child->pid;
        conn->is_far = task->child->is_far;
    }
    task_set_cookie(&node->tasks, task, 0);
    task->is_wrapped = task->child && task->child->pid && conn->pid != task->child->pid;
    if (conn->pid) /* else signals go to the child, if there is one */
        task->pid = conn->pid;
    task->conn = conn;
    conn->task = task;
    conn->is_timed =
        node->monotonic_ns && !conn->is_far && enrol->signature == node->config.signature;
    life_advance(node, task, TASK_ENROLS);
    node_log(node, LOG_LEVEL_DEBUG, "task t%x: enrolled, pid %u", task->tid, task->pid);
    share_begin(node, conn, enrol->signature);
    services_tell(node, conn);
    holders_task_enrolled(node, task);
    answer_enrolled(node, conn, task);
    if (node->suspension.is_on)
        enrol_tell_suspension(node, task);
    conn_send_backlog(node, conn, &task->pending);
    fences_task_enrolled(node, conn);
    share_task_enrolled(node, task);
    if (!task->was_forked)
        manager_task_enrolled(node, task);
}

void exit_request(struct node *node, struct conn *conn, const struct message *message)
{
    conn->has_left = true;
    if (conn->task->child)
        conn->task->child->has_left = true;
    share_end(node, conn);
    notify_own_exit(node, conn->task);
    life_advance(node, conn->task, TASK_LEAVES);
    node_answer_done(node, conn, message->tm_exit.wait, STATUS_OK);
}

static void redirect_output(struct node *node, struct child *child, const struct wire_sink *sink)
{
    child->sink = *sink;
    if (child->is_paused) {
        child->is_paused = false;
        node_effect(node, EFFECT_CHILD_PAUSE)->ticket = child->ticket;
    }
    if (sink->tid > 0)
        children_update_pause(node, (uint32_t)sink->tid);
}

void setsinks_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_setsinks *request = &message->tm_setsinks;
    struct task *task = conn->task;
    const struct wire_sink trace = task->sinks[SINK_TRACE];
    for (size_t i = 0; i < request->sinks.count && i < ARRAY_LEN(task->sinks); i++)
        task->sinks[i] = request->sinks.items[i];
    if (task->child && request->sinks.count)
        redirect_output(node, task->child, &task->sinks[SINK_OUTPUT]);
    tracing_moved(node, task, &trace);
    node_answer_done(node, conn, request->wait, STATUS_OK);
}
