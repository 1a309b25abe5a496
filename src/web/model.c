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

void members_add(struct strbuf *json, const struct facts *facts)
{
    for (const struct report_line *line = facts->lines; line < facts->lines + facts->count; line++)
        if (!str_equal(line->name, "output"))
            strbuf_addf(json, "\"%s\":%.*s,", line->name, (int)line->length, line->value);
}

void list_close(struct strbuf *json, const char *end)
{
    json->length -= json->length && json->text[json->length - 1] == ',';
    strbuf_add(json, end, strlen(end));
}

/* ---- journals ---- */

static void journal_init(struct journal *journal, size_t count_max, size_t bytes_max)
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

void journal_read(const struct journal *journal, uint64_t serial, size_t bytes_max,
                  struct strbuf *text)
{
    const struct list *head = &journal->entries;
    struct list *pos = head->prev;
    for (size_t bytes = 0; pos != head && ENTRY_OF(pos)->serial > serial && bytes < bytes_max;
         pos = pos->prev)
        bytes += ENTRY_OF(pos)->length;
    for (pos = pos->next; pos != head; pos = pos->next)
        strbuf_add(text, ENTRY_OF(pos)->text, ENTRY_OF(pos)->length);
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

/* ---- tasks ---- */

static void drop_output(struct task *task)
{
    model.output_bytes -= task->output.bytes;
    journal_trim(&task->output, 0);
    list_remove(&task->output_link);
}

static void forget(struct task *task)
{
    model.forgotten = MAX_OF(model.forgotten, task->serial);
    model.ended_count--;
    drop_output(task);
    map_remove(&model.tasks, (uint64_t)task->tid);
    list_remove(&task->link);
    list_remove(&task->change_link);
    strbuf_fini(&task->facts);
    strbuf_fini(&task->partial);
    mem_free(task->name);
    mem_free(task->bytes_to);
    mem_free(task);
}

static void move_to_history(struct task *task)
{
    list_remove(&task->link);
    list_push_back(&model.ended, &task->link);
    if (model.ended_count > ENDED_TASKS_MAX)
        forget(TASK_OF(model.ended.next));
}

/* A new task counts as history until a host reports it, since that may never happen. */
struct task *task_get(int tid)
{
    struct task *task = need(map_make(&model.tasks, (uint64_t)tid, sizeof(*task)));
    if (task->link.next)
        return task;
    task->tid = tid;
    list_init(&task->link);
    list_init(&task->change_link);
    list_init(&task->output_link);
    journal_init(&task->output, LINES_MAX, SIZE_MAX);
    model.ended_count++;
    move_to_history(task);
    return task;
}

void task_changed(struct task *task)
{
    task->serial = ++model.serial;
    list_remove(&task->change_link);
    list_push_back(&model.changed, &task->change_link);
}

void task_place(struct task *task, struct host *host)
{
    if (task->end)
        drop_output(task);
    model.ended_count -= !task->host;
    task->end = NULL;
    task->has_exit_status = false;
    task->host = host;
    list_remove(&task->link);
    list_push_back(&host->tasks, &task->link);
}

void task_end(struct task *task, const char *end, double at_s)
{
    model.ended_count += task->host != NULL;
    task->host = NULL;
    task->end = end;
    task->ended_s = at_s;
    task->activity = ACTIVITY_OTHER;
    memset(&task->wait, 0, sizeof(task->wait));
    task_changed(task);
    move_to_history(task);
}

static void end_line(struct task *task)
{
    struct strbuf json = {0};
    strbuf_addf(&json, "[\"t%x\",", (unsigned)task->tid);
    json_add_text(&json, strbuf_text(&task->partial));
    strbuf_addf(&json, "],");
    journal_add(&model.lines, need(json.text), json.length);
    strbuf_fini(&json);
    strbuf_add(&task->partial, "\n", 1);
    model.output_bytes -= task->output.bytes;
    journal_add(&task->output, need(task->partial.text), task->partial.length);
    model.output_bytes += task->output.bytes;
    strbuf_fini(&task->partial);
    list_remove(&task->output_link);
    list_push_back(&model.printers, &task->output_link);
    while (model.output_bytes > OUTPUT_BYTES_MAX)
        drop_output(LIST_ENTRY(model.printers.next, struct task, output_link));
}

void task_print(struct task *task, const char *bytes, size_t length)
{
    if (length == 0 && task->partial.length)
        end_line(task);
    for (size_t i = 0; i < length; i++) {
        if (bytes[i] == '\n')
            end_line(task);
        else if (task->partial.length < KEPT_LINE_BYTES_MAX)
            strbuf_add(&task->partial, bytes[i] ? &bytes[i] : "\u2400", bytes[i] ? 1 : 3);
    }
}
