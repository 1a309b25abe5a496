/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps one cached record for each task, in the order of their last changes. */
#include "pvmd/tasks/samples.h"

#include "base/mem.h"
#include "base/report.h"
#include "core/tasks/task_view.h"
#include "os/clock.h"
#include "pvmd/conns/share.h"
#include "shm/layout.h"
#include "system/proctable.h"

enum {
    IN_PVM_MESSAGES_MIN = 100, /* a task is "in PVM" if it sent so many since the last sample, */
    IN_PVM_NS_MAX = 50000,     /* with less processor time than this for each */
    CHANGES_BYTES_MAX = WIRE_TEXT_BYTES_MAX / 4 * 3
};

struct sample {
    struct list link;
    uint64_t round;  /* in which the task was last seen */
    uint64_t serial; /* of its last change */
    uint64_t cpu_ns;
    uint64_t messages;
    bool is_idle;
    bool is_enrolled;
    bool is_traced;
    struct strbuf record;
};

struct samples {
    struct map by_tid;
    struct list by_serial;
    uint64_t round;
    uint64_t serial;
    uint64_t removal_serial; /* of the last task that vanished */
    uint64_t at_ns;
    uint64_t interval_ns; /* between the last two rounds */
};

static uint64_t read_cpu_ns(const struct sample *sample, uint32_t pid)
{
    uint64_t cpu_ns;
    return pid && proctable_cpu_ns((pid_t)pid, &cpu_ns) ? cpu_ns : sample->cpu_ns;
}

static void report_sent_to_ranks(const struct sent_counters *sent, struct strbuf *record)
{
    struct strbuf words = {0};
    for (int counter = 0; counter <= SENT_RANKS; counter++) {
        const uint64_t bytes = sent->bytes_to_ranks[counter];
        if (bytes > 0)
            strbuf_addf(&words, "%s%d:%llu", words.length > 0 ? " " : "", counter,
                        (unsigned long long)bytes);
    }
    if (words.length > 0 || words.failed)
        report_and_free(record, "bytes_to_ranks", &words);
}

/* Returns the number of messages. */
static uint64_t report_sent(const struct sent_counters *sent, struct strbuf *record)
{
    struct sent_counter total = {0};
    for (int host = 0; host < SENT_HOSTS; host++) {
        const struct sent_counter to = sent->to[host];
        if (!to.messages)
            continue;
        strbuf_addf(record, "%s%d:%llu", total.messages ? " " : "bytes_to \"", host,
                    (unsigned long long)to.bytes);
        total.messages += to.messages;
        total.bytes += to.bytes;
    }
    if (total.messages) {
        strbuf_addf(record, "\"\n");
        report_number(record, "messages", (int64_t)total.messages);
        report_number(record, "bytes", (int64_t)total.bytes);
        report_sent_to_ranks(sent, record);
    }
    return total.messages;
}

/* The process state is that of the main thread, so processor time decides too. */
static const char *state_of(char process_state, uint64_t messages, uint64_t cpu_ns,
                            uint64_t interval_ns)
{
    if (!process_state)
        return "unknown";
    if (process_state == 'T' || process_state == 't')
        return "stopped";
    if (messages >= IN_PVM_MESSAGES_MIN && cpu_ns / messages < IN_PVM_NS_MAX)
        return "in PVM";
    return process_state == 'R' || cpu_ns > interval_ns / 2 ? "computes" : "waits";
}

static void renew(struct daemon *daemon, struct sample *sample, const struct task_view *task,
                  uint64_t cpu_ns)
{
    const struct conn *conn = task->is_enrolled ? map_get(&daemon->conns, task->conn) : NULL;
    const struct shm_header *header = conn ? share_header(conn) : NULL;
    struct strbuf *record = &sample->record;
    struct process process = {0};
    if (task->pid)
        proctable_read((pid_t)task->pid, &process);
    strbuf_fini(record);
    report_tid(record, "task", task->tid);
    report_text(record, "name", *task->name ? task->name : process.name);
    if (task->parent > 0)
        report_tid(record, "parent", (uint32_t)task->parent);
    report_us(record, "cpu", cpu_ns / 1000);
    report_number(record, "memory_kib", (int64_t)(process.resident_bytes / 1024));
    if (!task->is_enrolled)
        report_number(record, "enrolled", 0);
    if (task->is_traced)
        report_number(record, "traced", 1);
    const uint64_t messages = header ? report_sent(&header->sent, record) : 0;
    const char *state = state_of(process.state, messages - MIN_OF(messages, sample->messages),
                                 cpu_ns - MIN_OF(cpu_ns, sample->cpu_ns),
                                 daemon->samples->interval_ns);
    report_text(record, "state", task->is_starting ? "starting" : state);
    report_end(record);
    sample->is_idle = !task->is_starting && !record->failed &&
                      (str_equal(state, "waits") || !task->pid);
    sample->cpu_ns = cpu_ns;
    sample->messages = messages;
    sample->is_enrolled = task->is_enrolled;
    sample->is_traced = task->is_traced;
}

static void visit(void *context, const struct task_view *task)
{
    struct daemon *daemon = context;
    struct samples *samples = daemon->samples;
    struct sample *sample = map_make(&samples->by_tid, task->tid, sizeof(*sample));
    if (!sample)
        return;
    const uint64_t cpu_ns = read_cpu_ns(sample, task->pid);
    sample->round = samples->round;
    if (sample->is_idle && cpu_ns == sample->cpu_ns && sample->is_enrolled == task->is_enrolled &&
        sample->is_traced == task->is_traced)
        return;
    renew(daemon, sample, task, cpu_ns);
    if (sample->serial)
        list_remove(&sample->link);
    list_push_back(&samples->by_serial, &sample->link);
    sample->serial = ++samples->serial;
}

static void remove_unseen(struct samples *samples)
{
    for (size_t i = samples->by_tid.count; i-- > 0;) {
        struct sample *sample = samples->by_tid.entries[i].value;
        if (sample->round == samples->round)
            continue;
        map_remove(&samples->by_tid, samples->by_tid.entries[i].key);
        list_remove(&sample->link);
        strbuf_fini(&sample->record);
        mem_free(sample);
        samples->removal_serial = ++samples->serial;
    }
}

/* Returns NULL without memory, and marks |report| as failed. */
static struct samples *take_samples(struct daemon *daemon, struct strbuf *report)
{
    if (!daemon->samples && (daemon->samples = mem_calloc(1, sizeof(*daemon->samples))))
        list_init(&daemon->samples->by_serial);
    struct samples *samples = daemon->samples;
    report->failed |= !samples;
    if (!samples)
        return NULL;
    samples->round++;
    samples->interval_ns = clock_now_ns() - samples->at_ns;
    samples->at_ns += samples->interval_ns;
    task_view_each(daemon->node, visit, daemon);
    remove_unseen(samples);
    return samples;
}

static void add_record(struct strbuf *report, const struct sample *sample)
{
    strbuf_add(report, strbuf_text(&sample->record), sample->record.length);
    report->failed |= sample->record.failed;
}

void samples_report(struct daemon *daemon, uint64_t limit, struct strbuf *report)
{
    const struct samples *samples = take_samples(daemon, report);
    for (size_t i = 0; samples && i < samples->by_tid.count && (!limit || i < limit); i++)
        add_record(report, samples->by_tid.entries[i].value);
}

void samples_report_changes(struct daemon *daemon, uint64_t serial, struct strbuf *report)
{
    const struct samples *samples = take_samples(daemon, report);
    if (!samples)
        return;
    serial = samples->serial - ((samples->serial - serial) & INT32_MAX); /* it travels as an int */
    uint64_t reached = samples->serial;
    report_end(report);
    LIST_EACH_ENTRY(const struct sample, sample, &samples->by_serial, link) {
        if (report->length > CHANGES_BYTES_MAX) {
            reached = sample->serial - 1;
            break;
        }
        if (sample->serial > serial)
            add_record(report, sample);
    }
    report_number(report, "serial", (int64_t)(reached & INT32_MAX));
    if (samples->removal_serial <= serial)
        return;
    strbuf_addf(report, "alive \"");
    for (size_t i = 0; i < samples->by_tid.count; i++)
        strbuf_addf(report, "%st%x", i ? " " : "", (unsigned)samples->by_tid.entries[i].key);
    strbuf_addf(report, "\"\n");
}

void samples_free(struct daemon *daemon)
{
    if (!daemon->samples)
        return;
    daemon->samples->round++;
    remove_unseen(daemon->samples);
    map_fini(&daemon->samples->by_tid);
    mem_free(daemon->samples);
    daemon->samples = NULL;
}
