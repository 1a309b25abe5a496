/* SPDX-License-Identifier: BSD-3-Clause */
/* Takes the daemons' messages about the owner's tasks, and sends them input and signals. */
#include "console/launch/owned.h"

#include "base/commit_digest.h"
#include "base/each.h"
#include "base/mem.h"
#include "base/owner.h"
#include "console/tasks/ends.h"
#include "console/launch/allocations.h"
#include "console/launch/inherit.h"
#include "console/launch/recoveries.h"
#include "console/common/inquire.h"
#include "console/common/out.h"
#include "publish/host_table.h"
#include "run/protocol/ask.h"
#include "system/clock.h"
#include "wire/reason.h"
#include "wire/tid.h"

#include <signal.h>
#include <string.h>
#include <sys/wait.h>

enum { LABEL_BYTES = 32, NODE_BYTES = 256, GROUP_SHOWN_BYTES = 256 };

static int daemon_of(int tid)
{
    return pvm_tidtohost(tid) | (int)TID_DAEMON;
}

/* ---- the table ---- */

/* Returns the entry of |tid|, which is added if it is new. NULL without memory. */
static struct owned_task *task_of(struct owned *owned, int tid)
{
    struct owned_task *task = map_make(&owned->tasks, (uint32_t)tid, sizeof(*task));
    owned->has_lost |= !task;
    if (task && !task->tid) {
        *task = (struct owned_task){.tid = tid, .index = -1};
        owned->living++;
        owned->launch->started_count++;
        map_put_flags(&owned->launch->used_hosts, (uint32_t)pvm_tidtohost(tid), 1);
        if (tid_is_node((uint32_t)tid))
            map_put_flags(&owned->launch->node_hosts, (uint32_t)pvm_tidtohost(tid), 1);
    }
    return task;
}

static void await_task(struct owned *owned, struct owned_task *task)
{
    if (!task->is_awaited && !task->has_ended)
        owned->awaited++;
    task->is_awaited = true;
}

static void forget_task(struct owned *owned, struct owned_task *task)
{
    mem_free(task->node);
    mem_free(map_remove(&owned->tasks, (uint32_t)task->tid));
}

void owned_init(struct owned *owned, struct console *console, struct launch *launch, int *tids,
                int count)
{
    *owned = (struct owned){.console = console,
                            .launch = launch,
                            .count = count,
                            .first_tids = tids,
                            .first_tid = tids[0]};
    owned_add(owned, 0, tids, count);
}

void owned_add(struct owned *owned, int world, const int *tids, int count)
{
    for (int i = 0; i < count; i++) {
        struct owned_task *task = task_of(owned, tids[i]);
        if (task) {
            task->index = i;
            task->world = world;
            await_task(owned, task);
        }
    }
}

void owned_withdraw(struct owned *owned, const int *tids, int count)
{
    ARRAY_EACH(tid, tids, count) {
        struct owned_task *task = task_of(owned, *tid);
        if (task)
            task->is_replaced = true;
        pvm_sendsig(*tid, SIGKILL);
    }
}

const char *owned_name(const struct owned *owned, const struct owned_task *task,
                       char name[OWNED_NAME_BYTES])
{
    const char *place = task->node ? task->node : notice_host_name(owned->console, task->tid);
    if (task->world > 0) {
        str_format(name, OWNED_NAME_BYTES, "rank %d of spawn %d%s%s", task->index, task->world,
                   *place ? " on " : "", place);
        return name;
    }
    if (owned->launch->has_ranks && task->index >= 0) {
        str_format(name, OWNED_NAME_BYTES, "rank %d%s%s", task->index, *place ? " on " : "", place);
        return name;
    }
    const size_t used = str_format(name, OWNED_NAME_BYTES, "task t%x%s%s", (unsigned)task->tid,
                                   *place ? " on " : "", place);
    if (task->index >= 0 && owned->count > 1)
        str_format(name + used, OWNED_NAME_BYTES - used, " (%s %d)",
                   task->is_member || task->is_candidate ? "member" : "number", task->index);
    return name;
}

void owned_name_member(const struct owned *owned, struct owned_task task,
                       char name[OWNED_NAME_BYTES])
{
    task.is_member = true;
    owned_name(owned, &task, name);
}

/* ---- output ---- */

/* The prefix of the task's lines with --label. Numbers are aligned, as srun does. */
static const char *label_of(const struct owned *owned, const struct owned_task *task, bool is_error,
                            char label[LABEL_BYTES])
{
    if (!owned->launch->has_labels)
        return "";
    if (owned->launch->has_tags && task->index >= 0) {
        str_format(label, LABEL_BYTES, "[%d,%d]<%s>:", task->world + 1, task->index,
                   is_error ? "stderr" : "stdout");
        return label;
    }
    const int width = (int)str_format(label, LABEL_BYTES, "%d", owned->count - 1);
    if (task->world > 0)
        str_format(label, LABEL_BYTES, "%d.%d: ", task->world, task->index);
    else if (task->index >= 0)
        str_format(label, LABEL_BYTES, "%*d: ", width, task->index);
    else
        str_format(label, LABEL_BYTES, "t%x: ", (unsigned)task->tid);
    return label;
}

static bool is_behind(const char *text, const char *at, const char *word)
{
    return (size_t)(at - text) >= strlen(word) && str_has_prefix(at - strlen(word), word);
}

/* A script may report a missing module that it does not need, and fail later for another reason.
 * An ImportError is no other reason: libraries wrap a missing module in it. */
static void note_last_error(struct owned_task *task, const char *text)
{
    for (const char *at = text; (at = strstr(at, "Error")); at++)
        if (!is_behind(text, at, "Import"))
            task->lacks_module = is_behind(text, at, "ModuleNotFound");
}

static void got_output(struct owned *owned, struct owned_task *task, int length)
{
    static char bytes[OWNER_PIECE_BYTES + 1];
    char label[LABEL_BYTES];
    int number = 1;
    if (length > OWNER_PIECE_BYTES || pvm_upkbyte(bytes, length, 1) < 0) {
        owned->has_lost = true;
        return;
    }
    const bool is_error = pvm_upkint(&number, 1, 1) == 0 && number == 2;
    const int stream = is_error ? 1 : 0;
    struct held *held = &task->held[stream];
    bytes[length] = '\0';
    if (is_error)
        note_last_error(task, bytes);
    if (owned->on_output)
        owned->on_output(owned->output_context, task, bytes, (size_t)length);
    await_task(owned, task);
    lines_add(&owned->lines[stream], held, label_of(owned, task, is_error, label), bytes,
              (size_t)length);
    const bool may_be_cut = owned->launch->saver && !is_error && !owned->lines[0].is_terminal;
    if (owned->awaited == 1 && !owned->launch->has_labels && !may_be_cut &&
        (owned->is_live[stream] || held_bytes(held) >= LINES_MEMORY_BYTES))
        lines_show(&owned->lines[stream], held);
}

/* A member's line may have been cut by a full buffer, and must then be dropped if the member is
 * replaced. So only a terminal shows such a line early. */
void owned_show_prompt(struct owned *owned)
{
    struct owned_task *first = map_get(&owned->tasks, (uint32_t)owned->first_tid);
    for (int i = 0; first && !first->has_ended && i < OWNED_STREAMS; i++) {
        const bool may_be_cut = i == 0 && first->is_member && !first->held[i].is_lasting;
        if (may_be_cut ? owned->lines[i].is_terminal : owned->is_live[i])
            lines_show(&owned->lines[i], &first->held[i]);
    }
}

static void end_stream(struct owned *owned, struct owned_task *task, int stream, bool adds_newline)
{
    lines_end(&owned->lines[stream], &task->held[stream],
              adds_newline || owned->launch->has_labels);
}

/* The unfinished line of a member stays held, since a replacement would print the line again. Only
 * the recovery tells: a wrapping script may end with any status after its program was killed. */
static void end_output(struct owned *owned, struct owned_task *task)
{
    const bool was_killed = task->how == JOB_END_HOST_LOST || job_exit_status(task->how) > 128;
    const bool adds_newline = was_killed && (task->is_member || owned->count > 1);
    struct held *held = &task->held[0];
    if (held->is_lasting && was_killed && task->is_member && owned->launch->saver)
        lines_drop_uncommitted(held);
    if (held->is_lasting || !(task->is_member || task->is_candidate || task->is_replaced))
        end_stream(owned, task, 0, adds_newline);
    else if (task->is_replaced || task->is_candidate)
        lines_drop(held);
    end_stream(owned, task, 1, adds_newline);
}

void owned_explain_losses(struct owned *owned, int64_t age_ms)
{
    ARRAY_EACH(failure, owned->verdict.failures, owned->verdict.count) {
        if (failure->is_told || clock_monotonic_ms() - failure->noted_ms < age_ms)
            continue;
        ends_explain(failure->name, failure->how);
        failure->is_told = true;
    }
}

/* True if the job restarts, or if the same command will resume it. */
static bool is_interrupted(const struct owned *owned)
{
    const struct launch *launch = owned->launch;
    if (launch->has_loss || !launch->saver)
        return launch->has_loss;
    return launch->end_signal || owned->verdict.status || owned->awaited > 0 || owned->is_ending ||
           *owned->stop_reason || saver_misses_end(launch->saver);
}

/* A full buffer may have cut the line within a number, and the next start prints the line again.
 * But a member that exits by itself may have said why, so its line goes to standard error. */
static void withdraw_line(struct owned *owned, struct owned_task *task)
{
    const int status = task->has_ended && task->how >= 0 ? job_exit_status(task->how) : 0;
    if (status > 0 && status < 128 && !owned->launch->has_loss && !owned->launch->end_signal)
        lines_end(&owned->lines[1], &task->held[0], true);
    else
        lines_drop_uncommitted(&task->held[0]);
}

void owned_fini(struct owned *owned)
{
    MAP_EACH(struct owned_task, task, &owned->tasks) {
        if (is_interrupted(owned))
            withdraw_line(owned, task);
        for (int stream = 0; stream < OWNED_STREAMS; stream++)
            end_stream(owned, task, stream,
                       task->is_member && (!task->has_ended || owned->verdict.status));
        mem_free(task->node);
    }
    owned_explain_losses(owned, 0);
    for (size_t i = 0; owned->teams.count > 0 && !owned->awaited && i < owned->hosts.count; i++)
        if (pvm_initsend(PvmDataDefault) >= 0)
            pvm_send(daemon_of((int)owned->hosts.entries[i].key), OWNER_TAG_DONE);
    verdict_fini(&owned->verdict);
    map_free_values(&owned->teams);
    map_free_values(&owned->tasks);
    map_fini(&owned->hosts);
    map_fini(&owned->replacing);
    map_fini(&owned->met);
    map_fini(&owned->launch->node_hosts);
}

/* ---- starts and ends ---- */

/* A tasker has started the task, so the start has none of the fields of base/owner.h. */
static void got_plain_start(struct owned *owned, struct owned_task *task)
{
    task->is_plain = true;
    await_task(owned, task);
    if (task->index < 0 || owned->has_told_plain)
        return;
    owned->has_told_plain = true;
    out_explain("host \"%s\" has a tasker, so its tasks get no standard input, PVM_INDEX or limits "
                "of yours, and their errors come with their output",
                notice_host_name(owned->console, task->tid));
}

static void got_start(struct owned *owned, struct owned_task *task)
{
    enum { PARENT, IS_HEARD, TICKET_HIGH, TICKET_LOW, NODE_LENGTH, WORDS };
    unsigned words[WORDS];
    char node[NODE_BYTES] = "";
    const bool is_plain = pvm_upkuint(words, WORDS, 1) < 0;
    if (!is_plain && words[NODE_LENGTH] < sizeof(node))
        (void)pvm_upkbyte(node, (int)words[NODE_LENGTH], 1);
    int seat[2]; /* whether it is a replacement, and its index */
    if (!is_plain && pvm_upkint(seat, 2, 1) == 0 && seat[0] && !task->is_member) {
        task->is_candidate = true;
        task->index = seat[1] < owned->count ? seat[1] : -1;
    }
    notice_watch_host(owned->console, task->tid);
    if (is_plain) {
        got_plain_start(owned, task);
        return;
    }
    owned->has_lost |= map_put_flags(&owned->hosts, (uint32_t)task->tid & TID_HOST, 1) < 0;
    if (*node && !task->node)
        task->node = mem_strdup(node);
    if (words[IS_HEARD])
        await_task(owned, task);
    if (task->tid == owned->first_tid && inherit_has_input()) {
        owned->input_ticket = (uint64_t)words[TICKET_HIGH] << 32 | words[TICKET_LOW];
        owned->input_room = OWNER_PIECES_MAX;
    }
}

static bool is_by_signal(int how, int number)
{
    return how >= 0 && WIFSIGNALED(how) && WTERMSIG(how) == number;
}

/* True unless the task has ended of its own or the user's will (pvm_recover(3)). A wrapping shell
 * reports its child's signal as a status above 128. */
static bool was_lost(const struct owned_task *task)
{
    const int number = job_exit_status(task->how) - 128;
    return task->how < 0 || (number > SIGQUIT && number < NSIG && number != SIGTERM);
}

static bool calls_for_restart(const struct owned *owned, const struct owned_task *task)
{
    if (!owned->launch->checkpoint.restarts || task->index < 0)
        return false;
    if (!launch_reruns(owned->launch))
        return task->is_cut || was_lost(task);
    return !owned->verdict.culprit_status &&
           (task->is_cut || task->how == JOB_END_HOST_LOST || task->how == JOB_END_NODE_LOST);
}

/* Masters kill their workers. A task that has called pvm_exit() has done its part, so its status
 * ends the others only where the user has asked for that. */
static bool may_end_others(const struct owned *owned, const struct owned_task *task)
{
    if (task->has_left && owned->launch->policy.ending != LAUNCH_END_AT_ONCE)
        return false;
    return task->index >= 0 || !is_by_signal(task->how, SIGTERM);
}

/* Programs and their libraries travel, so a user expects that of Python's modules too. */
static void explain_missing_module(struct owned *owned, const struct owned_task *task)
{
    if (!task->lacks_module || owned->has_told_module ||
        pvm_tidtohost(task->tid) == pvm_tidtohost(pvm_mytid()))
        return;
    owned->has_told_module = true;
    out_explain("Python's packages do not travel with this command; install the missing one on "
                "each host%s. In a script, pvm.spawn() sends the package pvm and your own modules",
                owned->launch->copies_folder ? "" : ", or use --copy-folder for a local module");
}

static void note_failure(struct owned *owned, const struct owned_task *task)
{
    const bool is_ours = is_by_signal(task->how, owned->sent_signal);
    struct failure failure = {.tid = task->tid,
                              .how = task->how,
                              .noted_ms = clock_monotonic_ms(),
                              .is_first = task->index >= 0,
                              .is_member = task->is_member,
                              .is_culprit = !is_ours && may_end_others(owned, task),
                              .is_told = is_ours || !task->is_member || !was_lost(task)};
    owned->launch->has_loss |= calls_for_restart(owned, task);
    if (task->is_cut) /* Slurm's cause has said it all */
        failure.is_told = true;
    /* A master that has collected the output of its worker may not know of the end. */
    const bool is_news = task->is_awaited || (failure.is_culprit && !owned->verdict.culprit_status);
    owned_name(owned, task, failure.name);
    owned_name_member(owned, *task, failure.member_name);
    if (failure.is_told && !is_ours && is_news && !task->is_cut) {
        if (!task->is_candidate)
            owned_explain_losses(owned, 0);
        ends_explain(failure.name, task->how);
        explain_missing_module(owned, task);
    }
    if (!task->is_candidate)
        owned->has_lost |= verdict_note(&owned->verdict, &failure) < 0;
}

static bool has_failed(const struct owned *owned, const struct owned_task *task)
{
    const bool is_effect = owned->launch->policy.blames_first && owned->verdict.culprit_status != 0;
    return task->has_ended && job_exit_status(task->how) != 0 && !task->is_replaced &&
           !owned->is_ending && !is_effect;
}

static void note_end(struct owned *owned, struct owned_task *task, int how)
{
    if (task->has_ended)
        return;
    task->has_ended = owned->has_seen_end = true;
    task->how = how;
    end_output(owned, task);
    owned->living--;
    if (task->is_awaited)
        owned->awaited--;
    if (task->tid == owned->first_tid)
        owned->input_room = 0;
    if (has_failed(owned, task))
        note_failure(owned, task);
}

struct owned_task *owned_replace(struct owned *owned, int lost, int tid, int index)
{
    struct owned_task *former = map_get(&owned->tasks, (uint32_t)lost), *task = task_of(owned, tid);
    if (former && former->has_ended)
        lines_drop(&former->held[0]);
    if (former)
        former->is_replaced = true;
    if (!task)
        return NULL;
    task->is_member = task->is_announced = true;
    task->is_candidate = false;
    task->index = index;
    notice_watch_host(owned->console, tid);
    if (index >= 0) {
        owned->first_tids[index] = tid;
        await_task(owned, task);
    }
    if (has_failed(owned, task)) /* its end was reported before the recovery */
        note_failure(owned, task);
    return task;
}

/* A member may have stopped at the end of another one, so that its own end is no failure. */
static void got_end(struct owned *owned, struct owned_task *task)
{
    struct launch *launch = owned->launch;
    const int how = ends_unpack();
    (void)pvm_upkint(&task->has_left, 1, 1);
    task->is_cut = allocations_take_end(launch, job_exit_status(how));
    launch->has_loss |= task->is_cut && calls_for_restart(owned, task);
    note_end(owned, task, task->is_cut && job_exit_status(how) == 0 ? JOB_END_NODE_LOST : how);
}

static void got_message(struct owned *owned, int tid, int operation)
{
    struct owned_task *task = task_of(owned, tid);
    if (!task)
        return;
    if (operation > 0) {
        got_output(owned, task, operation);
    } else if (operation == TO_NEW) {
        got_start(owned, task);
    } else if (operation == TO_EOF) {
        got_end(owned, task);
    } else if (operation == TO_SPAWN) {
        task->is_announced = true;
        await_task(owned, task);
        notice_watch_host(owned->console, tid);
    } else if (operation == OWNER_FLUSHED) {
        task->held[0].is_lasting |= held_bytes(&task->held[0]) > 0;
        task->held[0].committed_bytes = held_bytes(&task->held[0]);
    } else if (operation == OWNER_TAKEN) {
        owned->input_room++;
    } else if (operation == OWNER_HALTS) {
        owned->is_halted = true;
        owned->sent_signal = SIGTERM;
    }
    if (task->has_ended && !task->is_candidate && (task->is_announced || !task->is_awaited) &&
        held_bytes(&task->held[0]) == 0)
        forget_task(owned, task);
}

static void got_host_gone(struct owned *owned, int host)
{
    MAP_EACH(struct owned_task, task, &owned->tasks) {
        if (tid_host_number(task->tid) == tid_host_number(host))
            note_end(owned, task, JOB_END_HOST_LOST);
    }
    map_remove(&owned->hosts, (uint32_t)host & TID_HOST);
    map_remove(&owned->replacing, (uint32_t)host & TID_HOST);
    notice_host_deleted(owned->console, notice_host_name(owned->console, host));
}

static void got_replacing(struct owned *owned, int daemon, int change)
{
    const uint32_t host = (uint32_t)daemon & TID_HOST;
    const int count = (int)map_get_flags(&owned->replacing, host) + change;
    if (count > 0 && map_get(&owned->hosts, host))
        owned->has_lost |= map_put_flags(&owned->replacing, host, (unsigned)count) < 0;
    else
        map_remove(&owned->replacing, host);
}

/* True if the owner |tid|, which has ended, was killed, or if its host was lost. The owners on a
 * host that is deleted get SIGTERM, and end their tasks. */
static bool was_owner_killed(int tid)
{
    char host[LABEL_BYTES];
    if (*host_table_name(tid))
        return strstr(inquire_quietly("owner", tid), "killed 1") != NULL;
    str_format(host, sizeof(host), "t%x", (unsigned)pvm_tidtohost(tid));
    return !machine_lists("absent", "deleted", host, false);
}

static void explain_orphan(const char *group, int orphan, int owner)
{
    out_explain("group \"%s\" still has task t%x of a `pvm` that was killed or lost, so this run "
                "fails; end the old tasks by `pvm kill -c t%x`, and start again",
                group, (unsigned)orphan, (unsigned)owner);
}

/* A group has tasks of two owners. Its operations then mix the values of both, so both fail. */
static void got_met(struct owned *owned)
{
    enum { TASK, OWNER, GROUP_LENGTH, WORDS };
    int words[WORDS];
    char group[GROUP_SHOWN_BYTES] = "";
    if (pvm_upkint(words, WORDS, 1) < 0 || map_get(&owned->met, (uint32_t)words[OWNER]))
        return;
    (void)map_put_flags(&owned->met, (uint32_t)words[OWNER], 1);
    (void)pvm_upkbyte(group, MIN_OF(words[GROUP_LENGTH], GROUP_SHOWN_BYTES - 1), 1);
    const int state = pvm_pstat(words[OWNER]);
    const bool is_left = state == PvmNoTask || state == PvmNoHost;
    owned->has_met_stranger = true;
    if (is_left && was_owner_killed(words[OWNER])) {
        explain_orphan(group, words[TASK], words[OWNER]);
        return;
    }
    out_explain("group \"%s\" also has task t%x of %s, so this run fails; %sgive each run its own "
                "PVM_VMID. If the programs should meet, start one of them without `pvm -np`",
                group, (unsigned)words[TASK], is_left ? "a `pvm` that has ended" : "another `pvm`",
                is_left ? "end such tasks by `pvm kill`, or " : "");
}

/* Without a culprit, as after pvm_revoke(), the first reason tells why the job ends. */
static void got_stopped(struct owned *owned, int tid)
{
    char reason[OWNER_REASON_BYTES];
    struct owned_task *task = map_get(&owned->tasks, (uint32_t)tid);
    if (!task || owned->is_ending || pvm_upkbyte(reason, sizeof(reason), 1) < 0)
        return;
    task->is_replaced = true;
    reason[sizeof(reason) - 1] = '\0';
    int code = REASON_OTHER;
    (void)pvm_upkint(&code, 1, 1);
    const bool is_at_loss = code == REASON_TEAM_AT_LOSS;
    if (is_at_loss)
        owned->launch->has_loss = true;
    if (is_at_loss || !*owned->stop_reason)
        str_copy(owned->stop_reason, sizeof(owned->stop_reason), reason);
}

static void got_digest(const struct owned *owned, int tid)
{
    const struct launch_trial *trial = &owned->launch->trial;
    const struct owned_task *task = map_get(&owned->tasks, (uint32_t)tid);
    if (trial->until && task && trial->take_digest(trial->context, task->index, owned->count))
        owned->launch->has_loss = true;
}

void owned_handle(struct owned *owned, int tag, int source)
{
    int words[2];
    if (tag == OWNER_TAG_STOPPED)
        got_stopped(owned, source);
    if (tag == DIGEST_TAG)
        got_digest(owned, source);
    if (source > 0) /* only daemons send the others */
        return;
    const bool is_of_task = tag == OWNER_TAG && pvm_upkint(words, 2, 1) == 0;
    if (is_of_task && words[1] == OWNER_MET)
        got_met(owned);
    else if (is_of_task && words[1] == OWNER_WHOLE)
        recoveries_take(owned);
    else if (is_of_task)
        got_message(owned, words[0], words[1]);
    else if (tag == OWNER_TAG_REPLACING && pvm_upkint(words, 1, 1) == 0)
        got_replacing(owned, source, words[0]);
    else if (tag == CONSOLE_TAG_HOST_GONE && pvm_upkint(words, 1, 1) == 0)
        got_host_gone(owned, words[0]);
}

/* ---- to the daemons ---- */

void owned_send_input(struct owned *owned, char *bytes, int length)
{
    unsigned words[] = {(unsigned)(owned->input_ticket >> 32), (unsigned)owned->input_ticket,
                        owned->input_pieces++, (unsigned)length};
    owned->input_room--;
    owned->has_sent_input |= length > 0;
    if (pvm_initsend(PvmDataDefault) < 0 || pvm_pkuint(words, ARRAY_LEN(words), 1) < 0 ||
        pvm_pkbyte(bytes, length, 1) < 0 ||
        pvm_send(daemon_of(owned->first_tid), OWNER_TAG_INPUT) == PvmNoMem)
        owned->has_lost = true;
}

void owned_signal(struct owned *owned, int number)
{
    pvm_initsend(PvmDataDefault);
    pvm_pkint(&number, 1, 1);
    for (size_t i = 0; i < owned->hosts.count; i++)
        pvm_send(daemon_of((int)owned->hosts.entries[i].key), OWNER_TAG_SIGNAL);
    MAP_EACH(const struct owned_task, task, &owned->tasks) {
        if (!task->has_ended &&
            (task->is_plain || !map_get(&owned->hosts, (uint32_t)task->tid & TID_HOST)))
            pvm_sendsig(task->tid, number);
    }
}
