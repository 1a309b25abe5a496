/* SPDX-License-Identifier: BSD-3-Clause */
/* Requests trace windows and stores their events. */
#include "web/recorder.h"

#include "base/json.h"
#include "os/clock.h"
#include "tracer/hosts.h"
#include "tracer/mask.h"
#include "web/model.h"
#include "wire/reserved.h"
#include "wire/trace_window.h"
#include "pvm3.h"

#include <string.h>

enum {
    TASK_BYTES_MIN = 64 * 1024, /* of events in a second; 2 MiB for CHOSEN_MAX tasks */
    SHARED_BYTES = 192 * 1024,  /* fewer tasks divide this */
    LABEL_BYTES_MAX = 1 << 20,
    STEP_MESSAGE = 3 /* for the page, besides enum trc_step */
};

static struct trc_reader *reader;
static struct trc_writer *writer;
static struct strbuf brief;   /* the events of the present message */
static struct map labelled;   /* the set of tids of tasks and hosts */
static struct map open_calls; /* the set of tids that are inside a recorded call */
static int traced[CHOSEN_MAX], traced_count;

/* Writes [tid, step, name, microseconds, peer, sequence, ...]. The peer of a receive is negated. */
static void write_brief(const struct trc_event *event)
{
    const struct trc_field *sequences = event_numbers(event, "WID");
    const struct trc_field *source = event_numbers(event, "SRC"), *peers = source;
    if (!peers && !(peers = event_numbers(event, "DST")))
        peers = event_numbers(event, "MDL");
    json_addf(&brief, "[%d %d %s %lld", event->tid, (int)event->step, event->name, event->time_us);
    for (int i = 0; peers && sequences && i < MIN_OF(peers->count, sequences->count); i++)
        if (peers->ints[i] > 0)
            json_addf(&brief, "%lld %lld", (source ? -1 : 1) * peers->ints[i], sequences->ints[i]);
    json_addf(&brief, "]");
}

/* Gives the sequence numbers the name that the timeline knows. */
static void write_call(struct trc_event event)
{
    struct trc_field fields[WINDOW_FIELDS_MAX];
    if (event.field_count < 1 || event.field_count > WINDOW_FIELDS_MAX) {
        trc_write(writer, &event);
        return;
    }
    event.fields = memcpy(fields, event.fields, (size_t)event.field_count * sizeof(*fields));
    struct trc_field *last = &fields[event.field_count - 1];
    last->name = "SEQ";
    last->text = "Message Sequence";
    if (last->count == 0)
        event.field_count--;
    trc_write(writer, &event);
}

/* One end of a message of MPI. A call may have many, so each is an event of its own. */
static void write_mpi_message(struct trc_event event)
{
    const struct trc_field *source = event_numbers(&event, "SRC");
    const struct trc_field *destination = event_numbers(&event, "DST");
    const struct trc_field *sequence = event_numbers(&event, "WID");
    if (!source || !destination || !sequence || !source->count || !destination->count ||
        !sequence->count)
        return;
    json_addf(&brief, "[%d %d '' %lld %lld %lld]", event.tid, STEP_MESSAGE, event.time_us,
              *destination->ints - *source->ints, *sequence->ints);
    event.name = "message";
    write_call(event);
}

/* A call that begins inside another one ends that, so that a row has one call at a time. */
static void take_call(const struct trc_event *event)
{
    struct trc_event gap = {.name = "not recorded", .time_us = event->time_us, .tid = event->tid};
    struct trc_event end = gap;
    end.step = TRC_LEFT;
    const bool was_open = map_remove(&open_calls, (uint64_t)event->tid);
    if (was_open && event->step == TRC_ENTERED)
        trc_write(writer, &end);
    if (event->number == TEV_SETTMASK) {
        write_brief(&gap);
        trc_write(writer, &gap);
    } else if (event->step == TRC_ENTERED || was_open) {
        if (event->step == TRC_ENTERED && event->number != TEV_EXIT)
            map_put(&open_calls, (uint64_t)event->tid, &open_calls);
        write_brief(event);
        write_call(*event);
    }
}

static void take_mpi_call(struct trc_event event)
{
    if (event.field_count != 1 || event.fields->type != TRC_TEXT || event.fields->count != 1)
        return;
    event.name = *event.fields->texts;
    event.field_count = 0;
    take_call(&event);
}

static void on_event(void *unused, const struct trc_event *event)
{
    const bool is_of_mpi = event->number == TEV_USER_DEFINED;
    if (is_of_mpi && event->step == TRC_HAPPENED)
        write_mpi_message(*event);
    else if (is_of_mpi)
        take_mpi_call(*event);
    else if (event->step == TRC_HAPPENED)
        trc_write(writer, event);
    else
        take_call(event);
}

void recorder_read(int source, const void *body, size_t length)
{
    trc_read_message(reader, source, body, length);
    const char *text = need((char *)trc_writer_take(writer, &length));
    model_lock();
    journal_add(&model.timeline, text, length);
    journal_add(&model.events, strbuf_text(&brief), brief.length);
    model_unlock();
    strbuf_fini(&brief);
}

/* Labels stay when the events around them are dropped. */
static void store_labels(void)
{
    size_t length;
    const char *text = need((char *)trc_writer_take(writer, &length));
    model_lock();
    if (model.labels.length < LABEL_BYTES_MAX)
        strbuf_add(&model.labels, text, length);
    model_unlock();
}

static bool is_new(int tid)
{
    return !map_get(&labelled, (uint64_t)tid) && map_put(&labelled, (uint64_t)tid, &labelled) == 0;
}

static void label_host(int tid)
{
    const int host = tid & (int)TID_HOST;
    if (is_new(host))
        hosts_record(reader, &host, 1);
    store_labels();
}

static void label_task(const struct task *task)
{
    char text[256];
    const char *name = task->seen.is_rank ? text : task->seen.name;
    str_format(text, sizeof(text), "rank %d %s", task->rank.number, task->seen.name);
    const struct trc_field field = {
        .name = "TN", .text = "Task Name", .type = TRC_TEXT, .count = 1, .texts = &name};
    if (is_new(task->seen.tid))
        trc_write(writer, &(struct trc_event){.name = "newtask",
                                              .time_us = (long long)clock_wall_us(),
                                              .tid = task->seen.tid,
                                              .field_count = 1,
                                              .fields = &field});
}

void recorder_init(void)
{
    if (!reader) {
        reader = need(trc_reader_create(on_event, NULL));
        writer = need(trc_writer_create(TRC_TIMELINE, "", ""));
    }
    map_fini(&labelled); /* another machine uses the same tids */
    map_fini(&open_calls);
    traced_count = 0;
    label_host(model.tid);
}

static void request_windows(int *tids, int count, int budget_bytes)
{
    int numbers[] = {WINDOW_MAGIC, TAG_TRACE, budget_bytes};
    Pvmtmask mask;
    mask_for_timeline(mask);
    TEV_MASK_UNSET(mask, TEV_MHF_INVOKE); /* these two are no calls */
    TEV_MASK_UNSET(mask, TEV_USER_DEFINED);
    pvm_initsend(PvmDataDefault);
    pvm_pkint(numbers, ARRAY_LEN(numbers), 1);
    pvm_pkstr(mask);
    const int context = pvm_setcontext(TID_CONTEXT_CONTROL);
    pvm_mcast(tids, count, TAG_CONTROL_NOOP);
    pvm_setcontext(context);
}

static int list_chosen(int *tids)
{
    int count = 0;
    model_lock();
    for (int i = 0; i < model.chosen_count && now_s() < model.time_s + 1.5; i++) {
        const struct task *task = map_get(&model.tasks, (uint64_t)model.chosen[i]);
        if (!task || !task->host || !task->is_enrolled || host_is_silent(task->host))
            continue;
        label_task(task);
        tids[count++] = task->seen.tid;
    }
    model_unlock();
    return count;
}

void recorder_renew(void)
{
    int tids[CHOSEN_MAX], dropped = 0;
    const int count = list_chosen(tids);
    for (int i = 0; i < traced_count; i++) {
        bool stays = false;
        for (int j = 0; j < count; j++)
            stays |= tids[j] == traced[i];
        if (!stays)
            traced[dropped++] = traced[i];
    }
    if (dropped)
        request_windows(traced, dropped, 0);
    for (int i = 0; i < count; i++) {
        traced[i] = tids[i];
        label_host(tids[i]);
    }
    traced_count = count;
    if (count)
        request_windows(tids, count, MAX_OF(SHARED_BYTES / count, TASK_BYTES_MIN));
}
