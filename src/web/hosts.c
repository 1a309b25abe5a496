/* SPDX-License-Identifier: BSD-3-Clause */
/* Brings the answers to the inquiries "changes", "ended" and "log" into the model. */
#include "web/hosts.h"

#include "base/json.h"
#include "base/mem.h"
#include "web/model.h"
#include "web/request.h"
#include "wire/tid.h"
#include "pvm3.h"

#include <string.h>

enum {
    LOG_LINES = 300,
    GONE_HOSTS_MAX = 64,
    ENDED_MARGIN = 16,      /* more tasks may end between two inquiries */
    CHANGES_PER_S_MAX = 250, /* of all hosts; beyond that they are polled less often */
    INTERVAL_S_MAX = 5
};
#define ANSWER_CPU_S 0.0015 /* a task uses less than this to answer the inquiry "wait" */

struct poller {
    struct host *host;
    int serial;
    double ended;         /* the number of ended tasks that the host has reported, */
    double ended_fetched; /* and of those whose records were asked for */
    int changes;          /* of known tasks, in the last answer */
};

static int all_changes; /* the sum over all pollers */

static int tid_of(struct facts *facts)
{
    const char *text = facts_text(facts, "task", "");
    return request_next_tid(&text);
}

static void replace_text(char **text, const char *value)
{
    mem_free(*text);
    *text = need(mem_strdup(value));
}

/* Releases the lock meanwhile. Returns "" after a failure. */
static const char *ask(struct host *host, const char *topic, int limit)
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

/* Forgets the known wait of a task that has worked since. If it has only woken briefly, perhaps
 * for a panel or a trace window, the wait is confirmed instead. */
static void take_activity(struct task *task, struct facts *facts)
{
    const char *state = facts_text(facts, "state", "");
    const double cpu_s = facts_number(facts, "cpu", 0);
    const double messages = facts_number(facts, "messages", 0);
    const bool was_waiting = task->activity == ACTIVITY_WAITS;
    task->activity = str_equal(state, "computes") ? ACTIVITY_COMPUTES
                     : str_equal(state, "in PVM") ? ACTIVITY_IN_PVM
                     : str_equal(state, "waits")  ? ACTIVITY_WAITS
                                                  : ACTIVITY_OTHER;
    const bool has_worked = cpu_s >= task->cpu_s + ANSWER_CPU_S || messages != task->messages;
    const bool was_asked = now_s() < task->wait.asked_s + task->host->interval_s + 1;
    if (has_worked || !(was_asked || task->wait.from || task->wait.group)) {
        memset(&task->wait, 0, sizeof(task->wait));
        task->active_s = now_s();
    } else if (!was_waiting || !was_asked) {
        task->wait.is_urgent = true;
    }
    task->cpu_s = cpu_s;
    task->messages = messages;
}

static void take_task(struct poller *poller, struct facts *facts)
{
    struct host *host = poller->host;
    const int tid = tid_of(facts);
    if (tid == model.tid)
        return;
    struct task *task = task_get(tid);
    if (task->has_exit_status && now_s() < task->ended_s + SILENT_S)
        return; /* its daemon still reads its last messages */
    const char *before = task->host ? task->bytes_to : "";
    poller->changes += task->host != NULL;
    task_place(task, host);
    take_activity(task, facts);
    task->is_enrolled = facts_number(facts, "enrolled", 1) > 0;
    strbuf_fini(&task->facts);
    members_add(&task->facts, facts);
    strbuf_addf(&task->facts, "\"at\":%.3f,\"host\":", host->heard_s);
    json_add_text(&task->facts, host->name);
    if (*before) {
        strbuf_addf(&task->facts, ",\"bytes_before\":");
        json_add_text(&task->facts, before);
    }
    strbuf_addf(&task->facts, ",");
    replace_text(&task->name, facts_text(facts, "name", ""));
    replace_text(&task->bytes_to, facts_text(facts, "bytes_to", ""));
    task_changed(task);
}

static void end_all_but(struct host *host, const char *alive, const char *end)
{
    struct list missing;
    list_init(&missing);
    list_splice_back(&missing, &host->tasks);
    for (int tid; (tid = request_next_tid(&alive));) {
        struct task *task = map_get(&model.tasks, (uint64_t)tid);
        if (task && task->host == host)
            task_place(task, host);
    }
    LIST_EACH(pos, following, &missing)
        task_end(TASK_OF(pos), end, now_s());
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
    struct task *task = task_get(tid_of(facts));
    const char *output = facts_text(facts, "output", "");
    const double at_s = now_s() - facts_number(facts, "ago", 0);
    if (task->has_exit_status && at_s < task->ended_s + SILENT_S)
        return;
    task->has_exit_status = true;
    strbuf_fini(&task->facts);
    members_add(&task->facts, facts);
    if (!task->output.length)
        task_print(task, output, strlen(output));
    task_print(task, "", 0);
    task_end(task, str_equal(facts_text(facts, "how", ""), "exit 0") ? "ended" : "failed", at_s);
}

static void take_cpus(struct poller *poller, struct facts *facts)
{
    poller->host->cpus = (int)facts_number(facts, "cpus", 1);
}

static void ask_records(struct poller *poller, const char *topic, int limit,
                        void (*take)(struct poller *poller, struct facts *facts))
{
    struct facts facts;
    facts_init(&facts);
    for (const char *at = ask(poller->host, topic, limit); facts_next(&facts, &at);)
        take(poller, &facts);
    facts_fini(&facts);
}

static void poll_once(struct poller *poller)
{
    struct host *host = poller->host;
    poller->changes = 0;
    if (!host->cpus)
        ask_records(poller, "host", 0, take_cpus);
    ask_records(poller, "changes", poller->serial, take_change);
    const int fresh = (int)MIN_OF(poller->ended - poller->ended_fetched, ENDED_TASKS_MAX);
    if (fresh > 0)
        ask_records(poller, "ended", fresh + ENDED_MARGIN, take_ended);
    poller->ended_fetched = poller->ended;
    const char *log = now_s() < model.log_s + WATCHED_S ? ask(host, "log", LOG_LINES) : "";
    if (*log) {
        strbuf_fini(&host->log);
        strbuf_add(&host->log, log, strlen(log));
    }
}

static void *poll_host(void *argument)
{
    struct poller poller = {.host = argument};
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

static struct host *find(int tid)
{
    LIST_EACH(pos, following, &model.hosts)
        if (HOST_OF(pos)->tid == tid && !HOST_OF(pos)->end)
            return HOST_OF(pos);
    return NULL;
}

static void add(const struct pvmhostinfo *info)
{
    struct host *host = need(mem_calloc(1, sizeof(*host)));
    host->tid = info->hi_tid;
    host->name = need(mem_strdup(info->hi_name));
    host->heard_s = now_s();
    host->has_thread = true;
    list_init(&host->tasks);
    pvm_notify(PvmHostDelete, TAG_HOST_GONE, 1, &host->tid);
    model_lock();
    list_push_back(&model.hosts, &host->link);
    model_unlock();
    thread_start(poll_host, host);
}

void hosts_discover(void)
{
    struct pvmhostinfo *infos;
    int count = 0;
    pvm_config(&count, NULL, &infos);
    for (int i = 0; i < count; i++)
        if (!find(infos[i].hi_tid))
            add(&infos[i]);
}

/* A notice gives no reason, but every daemon logs one (core/hosts/member.c). */
static bool was_deleted(const struct host *host)
{
    char subject[300], *log;
    bool is_deleted = false;
    const size_t length = str_format(subject, sizeof(subject), "host \"%s\": ", host->name);
    if (pvm_inquire((char *)"log", model.tid, 0, &log) < 0)
        return false;
    for (const char *at = log; (at = strstr(at, subject));) {
        at += length;
        if (str_has_prefix(at, "deleted\n") || str_has_prefix(at, "failed\n") ||
            str_has_prefix(at, "left\n"))
            is_deleted = *at == 'd';
    }
    return is_deleted;
}

static void forget_old_hosts(void)
{
    int gone = 0;
    for (struct list *pos = model.hosts.prev; pos != &model.hosts;) {
        struct host *host = HOST_OF(pos);
        pos = pos->prev;
        if (host->has_thread || ++gone <= GONE_HOSTS_MAX)
            continue;
        list_remove(&host->link);
        strbuf_fini(&host->facts);
        strbuf_fini(&host->log);
        mem_free(host->name);
        mem_free(host);
    }
}

void hosts_remove(int tid)
{
    struct host *host = find(tid & (int)TID_HOST);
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
