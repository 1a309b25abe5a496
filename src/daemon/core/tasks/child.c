/* SPDX-License-Identifier: BSD-3-Clause */
/* Handles the start, output and exit of child processes. */
#include "core/tasks/child.h"

#include "base/mem.h"
#include "base/owner.h"
#include "core/messages/flow.h"
#include "core/messages/rescue.h"
#include "core/messages/route.h"
#include "core/state/reason.h"
#include "core/tasks/enrol.h"
#include "core/tasks/life.h"
#include "core/tasks/owner.h"
#include "pool/taken.h"
#include "core/tasks/start.h"
#include "core/tasks/terminal.h"
#include "wire/packed.h"

#include <string.h>

struct child *child_create(struct node *node, struct task *task)
{
    const uint64_t ticket = node_ticket(node);
    struct child *child = map_make(&node->children, ticket, sizeof(*child));
    if (!child)
        return NULL;
    child->ticket = ticket;
    list_init(&child->launch_link);
    child->tid = task->tid;
    child->parent = task->parent;
    child->sink = task->sinks[SINK_OUTPUT];
    child->task = task;
    task->child = child;
    return child;
}

void child_send_signal(struct node *node, struct child *child, int32_t signal)
{
    if (!child->is_running)
        child->pending_signal = signal;
    else
        node_signal(node, child->pid, signal);
}

/* Ends a proxy when its last user is gone. */
static void leave_proxy(struct node *node, const struct child *child)
{
    struct child *proxy = child->proxy ? map_get(&node->children, child->proxy) : NULL;
    if (proxy && --proxy->proxied == 0 && node->effects)
        child_send_signal(node, proxy, SIGNAL_TERM);
}

/* Kills the children that use the proxy |child|, which has ended. */
static void kill_proxied(struct node *node, const struct child *child)
{
    if (!child->proxied)
        return;
    MAP_EACH(const struct child, other, &node->children) {
        if (other->proxy == child->ticket)
            node_signal(node, other->pid, SIGNAL_KILL);
    }
}

static void end_flush(struct node *node, struct child *child)
{
    if (child->flush.is_open && child->task && child->task->conn && node->effects)
        node_answer_done(node, child->task->conn, child->flush.wait, STATUS_OK);
    child->flush = (struct child_flush){0};
}

void child_destroy(struct node *node, struct child *child)
{
    end_flush(node, child);
    map_remove(&node->children, child->ticket);
    list_remove(&child->launch_link);
    if (child->tasker)
        node->taskers.child_count--;
    if (child->is_on_node)
        mpp_leave(node, child->place);
    leave_proxy(node, child);
    if (child->task)
        child->task->child = NULL;
    strbuf_fini(&child->tail);
    mem_free(child->line);
    mem_free(child);
}

static struct child *child_find(const struct node *node, uint64_t ticket)
{
    return map_get(&node->children, ticket);
}

/* ---- start and end ---- */

/* The task may have enrolled before the event that tells us its process. */
static void note_pid(struct task *task, uint32_t pid)
{
    if (task->conn)
        task->is_wrapped = pid && task->pid && task->pid != pid;
    else
        task->pid = pid;
}

static void start_failed(struct node *node, struct child *child, const struct event *event)
{
    int32_t status = event->status < 0 ? event->status : STATUS_OUT_OF_RES;
    struct task *task = child->task;
    node_log(node, LOG_LEVEL_INFO, "task t%x \"%s\": not started, %s", child->tid,
             task ? task->name : "", event->text ? event->text : "no reason given");
    if (event->text)
        reason_tell_wait(node, child->wait, "host \"%s\": %s", node->config.name, event->text);
    child->task = NULL;
    if (task) {
        task->child = NULL;
        task->how = TEAM_END_UNSTARTED;
        life_discard(node, task);
    }
    start_resolved(node, child->wait, child->part, status);
    enrol_resume(node, child);
    child_destroy(node, child);
}

void child_started(struct node *node, const struct event *event)
{
    struct child *child = child_find(node, event->ticket);
    if (!child || child->is_running)
        return;
    if (event->status < 0) {
        start_failed(node, child, event);
        return;
    }
    child->pid = event->pid;
    child->is_far = event->is_far;
    child->started_ns = node->now_ns;
    child->is_running = true;
    if (child->task) {
        note_pid(child->task, event->pid);
        life_advance(node, child->task, TASK_GETS_PROCESS);
    }
    if (child->task)
        tracing_began(node, child->task);
    if (child->tasker) /* its pipes and its process group are not ours */
        child->owned = (struct owned){0};
    if (child->owned.owner)
        owner_tell_started(node, child);
    if (!owner_hears(child))
        output_tell(node, &child->sink, child->tid, OUTPUT_NEW, child->parent);
    if (start_is_for_service(node, child->wait)) /* normally the spawner's daemon sends this */
        output_tell(node, &child->sink, child->tid, OUTPUT_SPAWNED, child->parent);
    start_resolved(node, child->wait, child->part, (int32_t)child->tid);
    enrol_resume(node, child);
    if (child->pending_signal)
        node_signal(node, child->pid, child->pending_signal);
    if (node->state == NODE_HALTING)
        node_signal(node, child->pid, node->halting.tasks_are_killed ? SIGNAL_KILL : SIGNAL_TERM);
}

static void output_eof(struct node *node, struct child *child, const struct event *exit_event);

int32_t child_early_end(int32_t wait_status)
{
    const int32_t signal = (wait_status >> 8 & 0xff) - 128;
    return team_end_of(signal > 0 && signal < 32 ? signal : wait_status);
}

void child_exited(struct node *node, const struct event *event)
{
    struct child *child = child_find(node, event->ticket);
    if (!child)
        return;
    if (!child->is_at_eof)
        output_eof(node, child, event);
    if (child->owned.owner && !owner_hears(child)) /* else the end of the output tells the owner */
        owner_tell_ended(node, child, event);
    char how[32];
    ended_how(event->wait_status, how, sizeof(how));
    rescue_exited(node, child->ticket, how);
    ended_note(node, child, event);
    terminal_tell_end(node, child, event->wait_status);
    kill_proxied(node, child);
    if (child->task) {
        if (event->is_node_lost)
            route_node_gone(node, child->task);
        child->task->wait_status = event->wait_status;
        if (child->task->state == TASK_STARTED)
            child->task->how = child_early_end(event->wait_status);
        else if (!child->task->is_wrapped)
            child->task->how = team_end_of(event->wait_status);
        child->task->user_us = event->usage.user_us;
        child->task->system_us = event->usage.system_us;
        life_advance(node, child->task, TASK_LOSES_PROCESS);
    }
    child_destroy(node, child);
}

void child_forget(struct node *node, struct child *child)
{
    if (!child->is_at_eof)
        output_eof(node, child, NULL);
    child_destroy(node, child);
}

/* ---- output ---- */

void output_send(struct node *node, const struct wire_sink *sink, struct wr *body)
{
    if (route_own_message(node, sink, 0, body) < 0)
        node_fatal(node, "no memory for output of a task");
}

static bool has_sink(const struct wire_sink *sink)
{
    return sink->tid > 0 && tid_is_task((uint32_t)sink->tid);
}

static bool wants_status(const struct wire_sink *sink)
{
    return has_sink(sink) && sink->tag >= OUTPUT_STATUS_TAG_FIRST &&
           sink->tag <= OUTPUT_STATUS_TAG_LAST;
}

void output_tell(struct node *node, const struct wire_sink *sink, uint32_t tid, int32_t operation,
                 int32_t parent)
{
    struct wr body = {0};
    if (!has_sink(sink))
        return;
    wr_u32(&body, tid);
    wr_u32(&body, (uint32_t)operation);
    if (operation != OUTPUT_EOF)
        wr_u32(&body, (uint32_t)parent);
    output_send(node, sink, &body);
}

void output_tell_exit(struct node *node, const struct wire_sink *sink, const struct child *child,
                      const struct event *exit_event)
{
    struct wr body = {0};
    wr_u32(&body, child->tid);
    wr_u32(&body, OUTPUT_EOF);
    wr_u32(&body, (uint32_t)exit_event->wait_status);
    const struct taken *taken = exit_event->taken;
    if (exit_event->is_node_lost || sink->tag == OWNER_TAG || taken)
        wr_u32(&body, exit_event->is_node_lost);
    if (sink->tag == OWNER_TAG || taken)
        wr_u32(&body, child->has_left);
    if (taken) {
        wr_u32(&body, taken->end.cause);
        wr_u32(&body, taken->is_warning);
        wr_u32(&body, taken->is_first);
        pack_text(&body, taken->end.text);
    }
    output_send(node, sink, &body);
}

static void send_piece(struct node *node, const struct child *child, const uint8_t *bytes,
                       size_t length)
{
    struct wr body = {0};

    wr_u32(&body, child->tid);
    pack_bytes(&body, bytes, length);
    output_send(node, &child->sink, &body);
}

/* One whole line to the master's log: `[t<hex>] line` (DMN-10). */
static void log_output(const struct node *node, uint32_t tid, const uint8_t *bytes, size_t length)
{
    node_log(node, LOG_LEVEL_INFO, "[t%x] %.*s", tid, (int)length, (const char *)bytes);
}

static void flush_line(struct node *node, struct child *child)
{
    struct message output = {.type = DM_OUTPUT, .dm_output = {.tid = child->tid}};
    uint64_t master = node_master(node);
    if (!master || master == node->config.epoch) {
        log_output(node, child->tid, (const uint8_t *)child->line, child->line_length);
    } else {
        output.dm_output.text =
            (struct wire_bytes){(const uint8_t *)child->line, child->line_length};
        flow_send_output(node, master, &output);
    }
    child->line_length = 0;
}

/* Logs each complete line. An unfinished line waits in child->line, so that lines stay whole. */
static void collect_lines(struct node *node, struct child *child, const uint8_t *bytes,
                          size_t length)
{
    if (!child->line && !(child->line = mem_alloc(OUTPUT_LINE_BYTES_MAX))) {
        node_log(node, LOG_LEVEL_WARN, "task t%x: %zu bytes of output lost, no memory", child->tid,
                 length);
        return;
    }
    for (size_t i = 0; i < length; i++) {
        if (bytes[i] == '\n' || child->line_length == OUTPUT_LINE_BYTES_MAX)
            flush_line(node, child);
        if (bytes[i] != '\n' && bytes[i] != '\0')
            child->line[child->line_length++] = (char)bytes[i];
    }
    if (child->line_length == 0) { /* a thousand idle buffers would use up the spare memory */
        mem_free(child->line);
        child->line = NULL;
    }
}

/* |exit_event| may be NULL. */
static void output_eof(struct node *node, struct child *child, const struct event *exit_event)
{
    child->is_at_eof = true;
    if (child->line_length)
        flush_line(node, child);
    if (exit_event && (wants_status(&child->sink) || (exit_event->taken && has_sink(&child->sink))))
        output_tell_exit(node, &child->sink, child, exit_event);
    else
        output_tell(node, &child->sink, child->tid, OUTPUT_EOF, 0);
}

static uint32_t sink_of(const struct child *child)
{
    return has_sink(&child->sink) ? (uint32_t)child->sink.tid : 0;
}

/* The flow to the task |sink|, or with 0 to the master's log. NULL if nothing is under way. */
static struct flow *flow_to_sink(const struct node *node, uint32_t sink)
{
    if (sink == 0)
        return flow_find(node, node_master(node), 0, 0);
    const struct host *host = host_by_tid(&node->hosts, sink);
    return host ? flow_find(node, host->info.epoch, node_daemon_tid(node), sink) : NULL;
}

bool sink_is_slow(const struct node *node, uint32_t sink)
{
    if (sink && node_is_own_tid(node, sink)) {
        const struct task *task = task_find(&node->tasks, sink);
        if (task && task->conn)
            return task->conn->is_slow;
        return task && backlog_own_bytes(&task->pending) > node->config.flow_window_bytes;
    }
    const struct flow *flow = flow_to_sink(node, sink);
    return flow && flow->is_over;
}

/* Keeps at least the last ENDED_OUTPUT_BYTES, and less than twice as many. */
static void keep_tail(struct strbuf *tail, const uint8_t *bytes, size_t length)
{
    const size_t added = MIN_OF(length, ENDED_OUTPUT_BYTES);
    if (tail->length + added >= 2 * ENDED_OUTPUT_BYTES) {
        const size_t kept = ENDED_OUTPUT_BYTES - added;
        memmove(tail->text, tail->text + tail->length - kept, kept);
        tail->length = kept;
    }
    if (added)
        strbuf_add(tail, (const char *)bytes + length - added, added);
}

static void set_paused(struct node *node, struct child *child, bool is_paused)
{
    if (child->is_paused == is_paused)
        return;
    child->is_paused = is_paused;
    struct effect *effect = node_effect(node, EFFECT_CHILD_PAUSE);
    effect->ticket = child->ticket;
    effect->flag = is_paused;
}

void child_output(struct node *node, const struct event *event)
{
    struct child *child = child_find(node, event->ticket);
    const uint8_t *bytes = event->bytes.data;
    size_t length = event->bytes.length;
    if (!child || child->is_at_eof)
        return;
    keep_tail(&child->tail, bytes, length);
    rescue_output(node, child->ticket, bytes, length);
    if (length == 0) {
        if (!wants_status(&child->sink))
            output_eof(node, child, NULL);
    } else if (owner_hears(child)) {
        owner_tell_output(node, child, event);
    } else if (has_sink(&child->sink)) {
        for (size_t done = 0; done < length;) {
            size_t piece = MIN_OF(length - done, OUTPUT_PIECE_BYTES_MAX);
            send_piece(node, child, bytes + done, piece);
            done += piece;
        }
    } else {
        collect_lines(node, child, bytes, length);
    }
    if (length > 0)
        set_paused(node, child, sink_is_slow(node, sink_of(child)));
}

void output_for_log(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_output *output = &message->dm_output;
    log_output(node, output->tid, output->text.data,
               MIN_OF(output->text.length, OUTPUT_LINE_BYTES_MAX));
}

/* ---- flushing ---- */

void child_flush(struct node *node, struct child *child, uint32_t wait)
{
    child->flush = (struct child_flush){.is_open = true, .wait = wait};
    if (child->tasker) /* its pipes are not ours */
        end_flush(node, child);
    else
        node_effect(node, EFFECT_CHILD_DRAIN)->ticket = child->ticket;
}

void child_drained(struct node *node, const struct event *event)
{
    struct child *child = child_find(node, event->ticket);
    if (!child)
        return;
    if (owner_hears(child))
        owner_tell(node, child, OWNER_FLUSHED);
    struct flow *flow = flow_to_sink(node, sink_of(child));
    if (!flow) {
        end_flush(node, child);
        return;
    }
    flow->is_awaited = true;
    child->flush.flow = flow;
    child->flush.unacked_bytes = flow_unacked(flow);
}

bool children_note_acked(struct node *node, const struct flow *flow, uint64_t bytes)
{
    bool is_awaited = false;
    MAP_EACH(struct child, child, &node->children) {
        if (child->flush.flow != flow)
            continue;
        if (child->flush.unacked_bytes <= bytes) {
            end_flush(node, child);
        } else {
            child->flush.unacked_bytes -= bytes;
            is_awaited = true;
        }
    }
    return is_awaited;
}

/* ---- a slow sink ---- */

/* The daemon does not see the end of a paused child, so a child that has printed nothing yet is not
 * paused. */
void children_update_pause(struct node *node, uint32_t sink)
{
    const bool is_slow = sink_is_slow(node, sink);
    MAP_EACH(struct child, child, &node->children) {
        if (sink_of(child) == sink)
            set_paused(node, child, is_slow && child->tail.length > 0);
    }
}
