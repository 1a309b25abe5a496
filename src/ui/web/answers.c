/* SPDX-License-Identifier: BSD-3-Clause */
/* Answers GET /now, /task and /run.json. */
#include "web/answers.h"

#include "base/json.h"
#include "os/clock.h"
#include "web/findings.h"
#include "web/model.h"
#include "web/runs.h"
#include "web/waits.h"
#include "pvm3.h"

#include <string.h>

enum { CHAIN_MAX = 8, JOURNAL_BYTES_MAX = 1 << 20 };
#define FIRST_ANSWER_S 0.4

static void add_host(const struct host *host, bool wants_log, struct strbuf *json)
{
    const char *living_state = host_is_silent(host) ? "silent" : "well";
    json_addf(json, "{");
    json_insert(json, NULL, host->facts.text, host->facts.length);
    json_insert(json, NULL, host->use.text, host->use.length);
    if (host->is_dismissed)
        json_addf(json, "dismissed:1");
    json_addf(json, "name:%s path:%s log:%s id:%d cpus:%d at:%.3f interval:%.3f state:%s}",
              host->name, host->path, wants_log ? host->log : NULL, host->tid, host->cpus,
              host->heard_s, host->interval_s, host->end ? host->end : living_state);
}

static void add_task(const char *name, const struct task *task, struct strbuf *json)
{
    json_addf(json, "%s:{", name);
    json_insert(json, NULL, task->facts.text, task->facts.length);
    json_addf(json, "id:%d", task->seen.tid);
    if (task->seen.is_rank)
        json_addf(json, "run:'%016llx' rank:%d world:%d world_size:%d",
                  (unsigned long long)task->rank.run, task->rank.number, task->rank.world,
                  task->rank.world_size);
    if (task->end)
        json_addf(json, "end:%s ended:%.3f serial:%llu", task->end, task->seen.ended_s,
                  (unsigned long long)task->serial);
    json_addf(json, task->seen.is_dismissed ? "dismissed:1}" : "}");
}

/* The waits of the tasks in the view Time, which may have begun before its recording. */
static void add_waits(bool are_wanted, struct strbuf *json)
{
    json_addf(json, "waits:[");
    for (int i = 0; are_wanted && i < model.chosen_count; i++) {
        struct task *task = map_get(&model.tasks, (uint64_t)model.chosen[i]);
        if (!task || task->activity != ACTIVITY_WAITS)
            continue;
        task->seen.wait.is_urgent |= task->seen.wait.asked_s == 0;
        json_insert(json, NULL, task->wait.text, task->wait.length);
    }
    json_addf(json, "]");
}

static bool all_answered_since(double since_s)
{
    LIST_EACH_ENTRY(struct host, host, &model.hosts, link)
        if (!host->end && host->heard_s < since_s)
            return false;
    return true;
}

/* Tells the polling threads what the page shows. If no page has looked lately, the model is stale,
 * so this waits a moment for fresh answers of all hosts. */
static void note_request(const char *view, const char *chosen)
{
    const double begin_s = now_s();
    const bool is_stale = !model_is_watched() && !model.is_over;
    model_watch();
    if (str_equal(view, "log"))
        model.log_s = begin_s;
    if (str_equal(view, "time")) {
        model.time_s = begin_s;
        model.chosen_count = 0;
        for (int tid; model.chosen_count < CHOSEN_MAX && (tid = facts_next_tid(&chosen));)
            model.chosen[model.chosen_count++] = tid;
    }
    while (is_stale && !all_answered_since(begin_s) && now_s() < begin_s + FIRST_ANSWER_S)
        model_sleep(0.005);
}

void answer_now(uint64_t serial, const char *view, const char *chosen, struct strbuf *json)
{
    model_lock();
    note_request(view, chosen);
    json_addf(json, "{serial:%llu forgotten:%llu now:%.3f wall_us:%llu over:%.3f name:%s hosts:[",
              (unsigned long long)model.serial, (unsigned long long)model.forgotten, now_s(),
              (unsigned long long)clock_wall_us(), model.over_s, model.name);
    LIST_EACH_ENTRY(struct host, host, &model.hosts, link)
        add_host(host, str_equal(view, "log"), json);
    json_addf(json, "] joined:%c tasks:[", (int)(model.tid > 0));
    for (struct list *pos = model.changed.prev; pos != &model.changed; pos = pos->prev) {
        const struct task *task = LIST_ENTRY(pos, struct task, change_link);
        if (task->serial <= serial)
            break;
        add_task(NULL, task, json);
    }
    json_addf(json, "]");
    findings_add(json);
    runs_add(serial, json);
    add_waits(str_equal(view, "time"), json);
    journal_list(&model.counts, "counts", serial, JOURNAL_BYTES_MAX, json);
    journal_list(&model.lines, "lines", serial, JOURNAL_BYTES_MAX, json);
    journal_list(&model.events, "events", serial, JOURNAL_BYTES_MAX, json);
    json_addf(json, "}");
    model_unlock();
}

/* A task without an output sink prints into the master's log, as "[t40002] line". */
static void find_logged_output(int tid, struct strbuf *output)
{
    char label[16];
    const size_t length = str_format(label, sizeof(label), " [t%x] ", (unsigned)tid);
    model.log_s = now_s();
    LIST_EACH_ENTRY(struct host, host, &model.hosts, link) {
        for (const char *at = host->log; (at = strstr(at, label));) {
            const size_t line = strcspn(at += length, "\n");
            strbuf_addf(output, "%.*s\n", (int)line, at);
            at += line;
        }
    }
}

static bool may_ask(int tid)
{
    model_lock();
    const struct task *task = map_get(&model.tasks, (uint64_t)tid);
    const bool may = !model.is_over && task && task->host && !host_is_silent(task->host);
    model_unlock();
    return may;
}

/* Follows the waits from |tid| on, as the command why does. */
static void add_chain(int tid, struct strbuf *json)
{
    struct map seen = {0};
    char *report;
    while (seen.count < CHAIN_MAX && !map_get(&seen, (uint64_t)tid) && may_ask(tid) &&
           map_put(&seen, (uint64_t)tid, &seen) == 0 && pvm_inquire("wait", tid, 0, &report) == 0) {
        FACTS_EACH(facts, report) {
            tid = facts_tid(&facts, "from");
            json_addf(json, "{");
            waits_add_members(json, &facts);
            json_addf(json, "}");
        }
    }
    map_fini(&seen);
}

bool answer_task(int tid, struct strbuf *json)
{
    struct strbuf output = {0};
    model_lock();
    const struct task *task = map_get(&model.tasks, (uint64_t)tid);
    if (!task) {
        model_unlock();
        return false;
    }
    strbuf_addf(&output, "%s", task_output(task));
    if (!output.length)
        find_logged_output(tid, &output);
    json_addf(json, "{");
    add_task("task", task, json);
    model_unlock();
    json_addf(json, "output:%s chain:[", strbuf_text(&output));
    strbuf_fini(&output);
    add_chain(tid, json);
    json_addf(json, "]}");
    return true;
}

void answer_timeline(struct strbuf *json)
{
    model_lock();
    strbuf_add(json, strbuf_text(&model.labels), model.labels.length);
    journal_read(&model.timeline, json);
    model_unlock();
    strbuf_addf(json, "\n]}\n");
}
