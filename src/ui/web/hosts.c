/* SPDX-License-Identifier: BSD-3-Clause */
/* Each host has a thread that polls its daemon while a page looks, and brings the answers into the
 * model. One thread for all would stop at the first host that does not answer. The thread that
 * receives messages adds and removes hosts; a removed host is freed only after its thread has
 * ended. */
#include "web/hosts.h"

#include "base/json.h"
#include "base/mem.h"
#include "health/words.h"
#include "publish/host_table.h"
#include "web/model.h"
#include "web/mpi_runs.h"
#include "wire/tid.h"
#include "pvm3.h"

#include <string.h>

enum {
    LOG_LINES = 300,
    GONE_HOSTS_MAX = 64,
    ENDED_MARGIN = 16,      /* more tasks may end between two inquiries */
    CHANGES_PER_S_MAX = 250, /* of all hosts; beyond that they are polled less often */
    INTERVAL_S_MAX = 5,
    USE_EVERY_S = 5 /* as often as Linux renews the load */
};
#define ANSWER_CPU_S 0.0015 /* a task uses less than this to answer the inquiry "wait" */

struct poller {
    struct host *host;
    int serial;
    double ended;         /* the number of ended tasks that the host has reported, */
    double ended_fetched; /* and of those whose records were asked for */
    int changes;          /* of known tasks, in the last answer */
    double use_due_s;
};

static int all_changes; /* the sum over all pollers */

/* Releases the lock meanwhile. Returns "" after a failure. */
static const char *ask_host(struct host *host, const char *topic, int limit)
{
    char *text = NULL;
    host->asked_s = now_s();
    model_unlock();
    /* With the tid of a task, "ended" has more room for output. */
    const int status = model.is_over ? -1 : pvm_inquire((char *)topic, host->tid | 1, limit, &text);
    model_lock();
    host->asked_s = 0;
    return status < 0 || host->end ? "" : text;
}

static enum activity activity_of(const char *state)
{
    if (str_equal(state, "computes"))
        return ACTIVITY_COMPUTES;
    if (str_equal(state, "in PVM"))
        return ACTIVITY_IN_PVM;
    return str_equal(state, "waits") ? ACTIVITY_WAITS : ACTIVITY_OTHER;
}

/* Forgets the known wait of a task that has worked since. If it has only woken briefly, perhaps
 * for a panel or a trace window, the wait is confirmed instead. */
static void take_activity(struct task *task, struct facts *facts)
{
    const double cpu_s = facts_number(facts, "cpu", 0);
    const double messages = facts_number(facts, "messages", 0);
    const bool was_waiting = task->activity == ACTIVITY_WAITS;
    task->activity = activity_of(facts_text(facts, "state", ""));
    const bool has_worked = cpu_s >= task->cpu_s + ANSWER_CPU_S || messages != task->messages;
    struct seen_wait *wait = &task->seen.wait;
    const bool was_asked = now_s() < wait->asked_s + task->host->interval_s + 1;
    if (has_worked || !(was_asked || wait->from || wait->group)) {
        memset(wait, 0, sizeof(*wait));
        task->active_s = now_s();
    } else if (!was_waiting || !was_asked) {
        wait->is_urgent = true;
    }
    task->cpu_s = cpu_s;
    task->messages = messages;
}

static void take_task(struct poller *poller, struct facts *facts)
{
    struct host *host = poller->host;
    const int tid = facts_tid(facts, "task");
    if (tid == model.tid)
        return;
    struct task *task = task_get(tid);
    if (task->has_exit_status && now_s() < task->seen.ended_s + SILENT_S)
        return; /* its daemon still reads its last messages */
    const char *before = task->host ? task->bytes_to : "";
    const char *ranks_before = task->host ? task->bytes_to_ranks : "";
    if (task->host)
        poller->changes++;
    task_place(task, host);
    take_activity(task, facts);
    task->is_enrolled = facts_number(facts, "enrolled", 1) > 0;
    strbuf_fini(&task->facts);
    members_add(&task->facts, facts);
    json_addf(&task->facts, "at:%.3f host:%s bytes_before:%s", host->heard_s, host->name,
              *before ? before : NULL);
    json_addf(&task->facts, "ranks_before:%s", *ranks_before ? ranks_before : NULL);
    replace_text(&task->seen.name, facts_text(facts, "name", ""));
    replace_text(&task->seen.host, host->name);
    replace_text(&task->bytes_to, facts_text(facts, "bytes_to", ""));
    replace_text(&task->bytes_to_ranks, facts_text(facts, "bytes_to_ranks", ""));
    task_changed(task);
}

/* Ends the tasks of |host| whose tids are not in the list |alive|. */
static void end_all_but(struct host *host, const char *alive, const char *end)
{
    struct list missing;
    list_init(&missing);
    list_splice_back(&missing, &host->tasks);
    for (int tid; (tid = facts_next_tid(&alive));) {
        struct task *task = map_get(&model.tasks, (uint64_t)tid);
        if (task && task->host == host)
            task_place(task, host);
    }
    LIST_EACH_ENTRY(struct task, each, &missing, link) {
        if (str_equal(end, "lost"))
            host->lost_tasks++;
        task_end(each, end, now_s());
    }
}

static void take_change(struct poller *poller, struct facts *facts)
{
    struct host *host = poller->host;
    if (str_equal(facts->lines[0].name, "task")) {
        take_task(poller, facts);
    } else if (str_equal(facts->lines[0].name, "host")) {
        host->interval_s = host->facts.length ? now_s() - host->heard_s : 0;
        host->heard_s = now_s();
        strbuf_fini(&host->facts);
        members_add(&host->facts, facts);
        host->queued_bytes = facts_number(facts, "queued_bytes", 0);
        replace_text(&host->stalled_path, facts_text(facts, "stalled_path", ""));
        host->stalled_s = facts_number(facts, "stalled_for", 0);
        poller->ended = facts_number(facts, "ended", 0);
    } else {
        const char *alive = facts_text(facts, "alive", NULL);
        poller->serial = (int)facts_number(facts, "serial", 0);
        if (alive)
            end_all_but(host, alive, "ended");
    }
}

static void take_ended(struct poller *poller, struct facts *facts)
{
    struct task *task = task_get(facts_tid(facts, "task"));
    const char *output = facts_text(facts, "output", "");
    const double at_s = now_s() - facts_number(facts, "ago", 0);
    if (task->has_exit_status && at_s < task->seen.ended_s + SILENT_S)
        return;
    if (task->has_exit_status)
        task_reuse(task);
    task->has_exit_status = true;
    strbuf_fini(&task->facts);
    members_add(&task->facts, facts);
    if (!task->output.length)
        task_print(task, output, strlen(output));
    task_print(task, "", 0);
    replace_text(&task->seen.name, facts_text(facts, "name", ""));
    replace_text(&task->seen.host, poller->host->name);
    replace_text(&task->seen.failure, failure_words(facts));
    task_end(task, task->seen.failure ? "failed" : "ended", at_s);
}

static void take_use(struct poller *poller, struct facts *facts)
{
    static const char *const names[] = {"load", "ram_bytes", "ram_used_bytes", "gpus"};
    struct host *host = poller->host;
    host->cpus = (int)facts_number(facts, "cpus", 1);
    strbuf_fini(&host->use);
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        if (facts_number(facts, names[i], -1) >= 0)
            json_addf(&host->use, "%s:%.15g", names[i], facts_number(facts, names[i], 0));
}

/* The report names the hosts that plain UDP does not reach. */
static void take_paths(struct host *own, const char *report)
{
    char path[PATH_TEXT_BYTES];
    LIST_EACH_ENTRY(struct host, host, &model.hosts, link)
        replace_text(&host->path, host == own ? "this host" : "udp");
    FACTS_EACH(facts, report) {
        path_describe(&facts, path);
        LIST_EACH_ENTRY(struct host, host, &model.hosts, link)
            if (str_equal(host->name, facts_text(&facts, "host", "")))
                replace_text(&host->path, path);
    }
}

static void ask_records(struct poller *poller, const char *topic, int limit,
                        void (*take)(struct poller *poller, struct facts *facts))
{
    FACTS_EACH(facts, ask_host(poller->host, topic, limit))
        take(poller, &facts);
}

static void poll_once(struct poller *poller)
{
    struct host *host = poller->host;
    poller->changes = 0;
    if (now_s() >= poller->use_due_s) {
        poller->use_due_s = now_s() + USE_EVERY_S;
        ask_records(poller, "host", 0, take_use);
        if (host->tid == (model.tid & (int)TID_HOST))
            take_paths(host, ask_host(host, "paths", 0));
    }
    ask_records(poller, "changes", poller->serial, take_change);
    const int fresh = (int)MIN_OF(poller->ended - poller->ended_fetched, ENDED_TASKS_MAX);
    if (fresh > 0)
        ask_records(poller, "ended", fresh + ENDED_MARGIN, take_ended);
    poller->ended_fetched = poller->ended;
    const char *log = now_s() < model.log_s + WATCHED_S ? ask_host(host, "log", LOG_LINES) : "";
    if (*log)
        replace_text(&host->log, log);
}

static void *poll_host(void *argument)
{
    struct poller poller = {.host = argument};
    mpi_runs_ask(poller.host->tid);
    model_lock();
    while (!poller.host->end && !model.is_over) {
        if (!model_is_watched()) {
            model_await_watcher();
            continue;
        }
        poll_once(&poller);
        all_changes += poller.changes;
        const double least_s = model_is_large() ? 1.6 : 1;
        model_sleep(MIN_OF(MAX_OF(all_changes / CHANGES_PER_S_MAX, least_s), INTERVAL_S_MAX));
        all_changes -= poller.changes;
    }
    poller.host->has_thread = false;
    model_unlock();
    return NULL;
}

static struct host *find_host(int tid)
{
    LIST_EACH_ENTRY(struct host, host, &model.hosts, link)
        if (host->tid == tid && !host->end)
            return host;
    return NULL;
}

static struct host *create_host(const char *name)
{
    struct host *host = need(mem_calloc(1, sizeof(*host)));
    replace_text(&host->name, name);
    replace_text(&host->log, "");
    host->heard_s = now_s();
    list_init(&host->tasks);
    return host;
}

void hosts_recall_lost(void)
{
    char *report;
    if (pvm_inquire("lost", model.tid, 0, &report) < 0)
        return;
    FACTS_EACH(facts, report) {
        struct host *host = create_host(facts_text(&facts, "host", ""));
        host->end = "lost";
        host->heard_s -= facts_number(&facts, "ago", 0);
        model_lock();
        list_push_back(&model.hosts, &host->link);
        model_unlock();
    }
}

static void add_host(const struct pvmhostinfo *info)
{
    struct host *host = create_host(info->hi_name);
    host->tid = info->hi_tid;
    host->has_thread = true;
    pvm_notify(PvmHostDelete, TAG_HOST_GONE, 1, &host->tid);
    model_lock();
    list_push_back(&model.hosts, &host->link);
    model_unlock();
    machine_thread_start(poll_host, host);
}

void hosts_discover(void)
{
    HOST_TABLE_EACH(info)
        if (!find_host(info->hi_tid))
            add_host(info);
}

/* For the daemons of early releases, which lack the inquiry "absent". */
static bool old_log_says_deleted(const struct host *host)
{
    char subject[300], *log;
    bool is_deleted = false;
    const size_t length = str_format(subject, sizeof(subject), "host \"%s\": ", host->name);
    if (pvm_inquire("log", model.tid, 0, &log) < 0)
        return false;
    for (const char *at = log; (at = strstr(at, subject));) {
        at += length;
        if (str_has_prefix(at, "deleted\n") || str_has_prefix(at, "failed\n") ||
            str_has_prefix(at, "left\n"))
            is_deleted = *at == 'd';
    }
    return is_deleted;
}

/* A notice gives no reason, so this asks the daemon that has sent it. */
static bool was_deleted(const struct host *host)
{
    char *report;
    bool is_deleted = false;
    if (pvm_inquire("absent", pvm_tidtohost(model.tid), 0, &report) < 0)
        return old_log_says_deleted(host);
    FACTS_EACH(facts, report) {
        const char *tids = facts_text(&facts, "deleted", "");
        for (int tid; (tid = facts_next_tid(&tids));)
            is_deleted |= tid == host->tid;
    }
    return is_deleted;
}

static void forget_old_hosts(void)
{
    int gone = 0;
    for (struct list *pos = model.hosts.prev; pos != &model.hosts;) {
        struct host *host = LIST_ENTRY(pos, struct host, link);
        pos = pos->prev;
        if (host->has_thread || ++gone <= GONE_HOSTS_MAX)
            continue;
        list_remove(&host->link);
        strbuf_fini(&host->facts);
        strbuf_fini(&host->use);
        mem_free(host->log);
        mem_free(host->stalled_path);
        mem_free(host->path);
        mem_free(host->name);
        mem_free(host);
    }
}

void hosts_end_all(void)
{
    LIST_EACH_ENTRY(struct host, host, &model.hosts, link) {
        if (!host->end)
            end_all_but(host, "", "ended");
        host->end = "deleted";
    }
    forget_old_hosts();
}

void hosts_remove(int tid)
{
    struct host *host = find_host(tid & (int)TID_HOST);
    if (!host)
        return;
    const bool is_deleted = was_deleted(host);
    model_lock();
    host->end = is_deleted ? "deleted" : "lost";
    host->heard_s = now_s();
    end_all_but(host, "", is_deleted ? "ended" : "lost");
    forget_old_hosts();
    model_wake();
    model_unlock();
}
