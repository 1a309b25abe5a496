/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps tasks, their output and the journals within their limits of memory. */
#include "web/model.h"

#include "base/json.h"
#include "base/mem.h"
#include "os/clock.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { MIB = 1 << 20, OUTPUT_BYTES_MAX = 32 * MIB, COUNTS_MAX = 300, LOG_LINES_MAX = 5000 };

struct entry {
    struct list link;
    uint64_t serial;
    size_t length;
    char text[];
};
#define ENTRY_OF(pos) LIST_ENTRY(pos, struct entry, link)

struct model model;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t watcher = PTHREAD_COND_INITIALIZER;

double now_s(void)
{
    return (double)clock_now_ns() / 1e9;
}

void *need(void *memory)
{
    if (memory)
        return memory;
    fprintf(stderr, "pvm web: out of memory or threads; see `ulimit -a`\n");
    _exit(1);
}

void thread_start(void *(*function)(void *), void *argument)
{
    pthread_t thread;
    if (pthread_create(&thread, NULL, function, argument) != 0)
        need(NULL);
    pthread_detach(thread);
}

struct machine_thread {
    void *(*function)(void *);
    void *argument;
};

static atomic_int machine_thread_count;

static void *run_machine_thread(void *context)
{
    const struct machine_thread *thread = context;
    thread->function(thread->argument);
    mem_free(context);
    machine_thread_count--;
    return NULL;
}

void machine_thread_start(void *(*function)(void *), void *argument)
{
    struct machine_thread *thread = need(mem_alloc(sizeof(*thread)));
    *thread = (struct machine_thread){function, argument};
    machine_thread_count++;
    thread_start(run_machine_thread, thread);
}

bool machine_threads_have_ended(void)
{
    return machine_thread_count == 0;
}

void replace_text(char **text, const char *value)
{
    mem_free(*text);
    *text = value ? need(mem_strdup(value)) : NULL;
}

void members_add(struct strbuf *json, const struct facts *facts)
{
    for (const struct report_line *line = facts->lines; line < facts->lines + facts->count; line++)
        if (!str_equal(line->name, "output") && !str_equal(line->name, "tallies"))
            json_insert(json, line->name, line->value, line->length);
}

void record_add(struct strbuf *json, const struct facts *facts)
{
    json_addf(json, "{");
    members_add(json, facts);
    json_addf(json, "}");
}

/* ---- journals ---- */

void journal_init(struct journal *journal, size_t count_max, size_t bytes_max)
{
    *journal = (struct journal){.count_max = count_max, .bytes_max = bytes_max};
    list_init(&journal->entries);
}

static void journal_trim(struct journal *journal, size_t count_max)
{
    while (journal->count > count_max || journal->bytes > journal->bytes_max) {
        struct entry *entry = ENTRY_OF(journal->entries.next);
        list_remove(&entry->link);
        journal->count--;
        journal->bytes -= sizeof(*entry) + entry->length;
        mem_free(entry);
    }
}

void journal_add(struct journal *journal, const char *text, size_t length)
{
    struct entry *entry = need(mem_alloc(sizeof(*entry) + length));
    entry->serial = ++model.serial;
    entry->length = length;
    memcpy(entry->text, text, length);
    list_push_back(&journal->entries, &entry->link);
    journal->count++;
    journal->bytes += sizeof(*entry) + length;
    journal_trim(journal, journal->count_max);
}

void journal_fini(struct journal *journal)
{
    journal_trim(journal, 0);
}

void journal_read(const struct journal *journal, struct strbuf *text)
{
    LIST_EACH_ENTRY(struct entry, entry, &journal->entries, link)
        strbuf_add(text, entry->text, entry->length);
}

void journal_list(const struct journal *journal, const char *name, uint64_t serial,
                  size_t bytes_max, struct strbuf *json)
{
    const struct list *head = &journal->entries;
    struct list *pos = head->prev;
    for (size_t bytes = 0; pos != head && ENTRY_OF(pos)->serial > serial && bytes < bytes_max;
         pos = pos->prev)
        bytes += ENTRY_OF(pos)->length;
    json_addf(json, "%s:[", name);
    for (pos = pos->next; pos != head; pos = pos->next)
        json_insert(json, NULL, ENTRY_OF(pos)->text, ENTRY_OF(pos)->length);
    json_addf(json, "]");
}

/* ---- the lock ---- */

void model_init(void)
{
    model.request_s = model.log_s = model.time_s = -WATCHED_S;
    list_init(&model.hosts);
    list_init(&model.changed);
    list_init(&model.ended);
    list_init(&model.printers);
    journal_init(&model.counts, COUNTS_MAX, MIB);
    journal_init(&model.lines, LOG_LINES_MAX, 2 * MIB);
    journal_init(&model.events, SIZE_MAX, 2 * MIB);
    journal_init(&model.timeline, SIZE_MAX, 12 * MIB);
}

void model_lock(void)
{
    pthread_mutex_lock(&lock);
}

void model_unlock(void)
{
    pthread_mutex_unlock(&lock);
}

void model_sleep(double seconds)
{
    model_unlock();
    usleep((useconds_t)(seconds * 1e6));
    model_lock();
}

bool model_is_watched(void)
{
    return !model.is_over && now_s() < model.request_s + WATCHED_S;
}

bool model_is_large(void)
{
    return model.tasks.count - model.ended_count > 1000;
}

void model_watch(void)
{
    model.request_s = now_s();
    model_wake();
}

void model_await_watcher(void)
{
    pthread_cond_wait(&watcher, &lock);
}

void model_wake(void)
{
    pthread_cond_broadcast(&watcher);
}

bool host_is_silent(const struct host *host)
{
    return !host->end && host->asked_s > 0 && now_s() > host->asked_s + SILENT_S;
}

enum host_state host_state(const struct host *host)
{
    if (host->end)
        return str_equal(host->end, "lost") ? HOST_LOST : HOST_DELETED;
    return host_is_silent(host) ? HOST_SILENT : HOST_WELL;
}

/* ---- tasks ---- */

static void drop_output(struct task *task)
{
    model.output_bytes -= task->output.capacity;
    strbuf_fini(&task->output);
    task->trimmed_bytes = task->unlogged_bytes = 0;
    list_remove(&task->output_link);
}

static void forget_task(struct task *task)
{
    model.forgotten = MAX_OF(model.forgotten, task->serial);
    model.ended_count--;
    drop_output(task);
    map_remove(&model.tasks, (uint64_t)task->seen.tid);
    list_remove(&task->link);
    list_remove(&task->change_link);
    strbuf_fini(&task->facts);
    strbuf_fini(&task->wait);
    mem_free(task->seen.name);
    mem_free(task->seen.host);
    mem_free(task->seen.failure);
    mem_free(task->seen.tallies);
    mem_free(task->bytes_to);
    mem_free(task->bytes_to_ranks);
    mem_free(task);
}

static void move_to_history(struct task *task)
{
    list_move_back(&model.ended, &task->link);
    if (model.ended_count > ENDED_TASKS_MAX)
        forget_task(LIST_ENTRY(model.ended.next, struct task, link));
}

/* A new task counts as history until a host reports it, since that may never happen. */
struct task *task_get(int tid)
{
    struct task *task = need(map_make(&model.tasks, (uint64_t)tid, sizeof(*task)));
    if (task->link.next)
        return task;
    task->seen.tid = tid;
    list_init(&task->link);
    list_init(&task->change_link);
    list_init(&task->output_link);
    model.ended_count++;
    move_to_history(task);
    return task;
}

void task_changed(struct task *task)
{
    task->serial = ++model.serial;
    list_move_back(&model.changed, &task->change_link);
}

/* The launcher may have named the new task before its host has. */
void task_reuse(struct task *task)
{
    drop_output(task);
    task->seen.is_dismissed = false;
    task->seen.is_rank &= task->seen.ended_s < task->rank.since_s;
}

void task_place(struct task *task, struct host *host)
{
    if (task->end)
        task_reuse(task);
    if (!task->host)
        model.ended_count--;
    task->end = NULL;
    task->has_exit_status = false;
    replace_text(&task->seen.failure, NULL);
    task->host = host;
    list_move_back(&host->tasks, &task->link);
}

void task_end(struct task *task, const char *end, double at_s)
{
    if (task->host)
        model.ended_count++;
    task->host = NULL;
    task->end = end;
    task->seen.ended_s = at_s;
    task->activity = ACTIVITY_OTHER;
    memset(&task->seen.wait, 0, sizeof(task->seen.wait));
    strbuf_fini(&task->wait);
    task_changed(task);
    move_to_history(task);
}

/* ---- output ---- */

const char *task_output(const struct task *task)
{
    const size_t length = MIN_OF(task->output.length, (size_t)LINES_MAX * KEPT_LINE_BYTES_MAX);
    const char *first = strbuf_text(&task->output) + task->output.length - length;
    const char *at = length ? first + length - 1 : first;
    for (int lines = 0; at > first; at--)
        if (at[-1] == '\n' && ++lines == LINES_MAX)
            break;
    return at;
}

static size_t log_line(int tid, const char *line, size_t length)
{
    char text[KEPT_LINE_BYTES_MAX + 1];
    struct strbuf json = {0};
    str_format(text, sizeof(text), "%.*s", (int)length, line);
    json_addf(&json, "['t%x' %s]", (unsigned)tid, text);
    const size_t logged_bytes = json.length;
    journal_add(&model.lines, need(json.text), logged_bytes);
    strbuf_fini(&json);
    return logged_bytes;
}

/* The view Log gets only so much each second. We must take output faster than tasks can print it,
 * or the library's queue would grow without limit. */
static void log_lines(struct task *task)
{
    enum { BYTES_PER_S = 128 * 1024 };
    static const char notice[] = "(too much output: some lines are left out here)";
    static double second_s;
    static size_t bytes;
    const char *end = task->output.text + task->output.length, *at = end - task->unlogged_bytes;
    if (now_s() > second_s + 1) {
        second_s = now_s();
        bytes = 0;
    }
    for (const char *newline; bytes < BYTES_PER_S && (newline = strchr(at, '\n'));) {
        bytes += log_line(task->seen.tid, at, (size_t)(newline - at));
        if (bytes >= BYTES_PER_S)
            log_line(task->seen.tid, notice, strlen(notice));
        at = newline + 1;
    }
    const size_t rest = MIN_OF((size_t)(end - at), KEPT_LINE_BYTES_MAX);
    task->unlogged_bytes = bytes < BYTES_PER_S ? rest : 0;
}

static void trim_output(struct task *task)
{
    struct strbuf kept = {0};
    const char *lines = task_output(task);
    strbuf_add(&kept, lines, strlen(lines));
    need(kept.text);
    strbuf_fini(&task->output);
    task->output = kept;
    task->trimmed_bytes = kept.length;
}

void task_print(struct task *task, const char *bytes, size_t length)
{
    struct strbuf *output = &task->output;
    if (length == 0) {
        if (task->unlogged_bytes)
            task_print(task, "\n", 1);
        return;
    }
    model.output_bytes -= output->capacity;
    strbuf_add(output, bytes, length);
    char *end = (char *)need(output->failed ? NULL : output->text) + output->length;
    for (char *at = memchr(end - length, 0, length); at && at < end; at++)
        *at = *at ? *at : '\032'; /* the page shows this as a substitute character */
    task->unlogged_bytes += length;
    log_lines(task);
    if (output->length > 2 * task->trimmed_bytes)
        trim_output(task);
    model.output_bytes += output->capacity;
    list_move_back(&model.printers, &task->output_link);
    while (model.output_bytes > OUTPUT_BYTES_MAX)
        drop_output(LIST_ENTRY(model.printers.next, struct task, output_link));
}
