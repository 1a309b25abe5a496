/* SPDX-License-Identifier: BSD-3-Clause */
/* A message is the version (1 byte) and a record. A record is a length (4) and its fields, and a
 * text a length (2) and its bytes. */
#include "jobs/run_report.h"

#include "base/each.h"
#include "base/str.h"
#include "base/utf8.h"

#include <string.h>

#define RATE_UNITS 1e9 /* in one job a second */

enum { JOB_BYTES_MIN = 4 + 5 * 8 + 1 + 4 * 2 };

/* ---- writing ---- */

static size_t record_begin(struct wr *out)
{
    wr_u32(out, 0);
    return out->length;
}

static void record_end(struct wr *out, size_t begin)
{
    struct wr head;
    if (out->bad)
        return;
    wr_init_fixed(&head, out->bytes + begin - sizeof(uint32_t), sizeof(uint32_t));
    wr_u32(&head, (uint32_t)(out->length - begin));
}

static size_t message_begin(struct wr *out)
{
    wr_u8(out, RUNS_VERSION);
    return record_begin(out);
}

static void write_cut(struct wr *out, const char *text, size_t bytes_max)
{
    static const char dots[] = "...";
    size_t length = text ? strlen(text) : 0;
    const size_t dots_length = length > bytes_max ? strlen(dots) : 0;
    if (dots_length > 0)
        length = utf8_cut(text, bytes_max - dots_length);
    wr_u16(out, (uint16_t)(length + dots_length));
    wr_bytes(out, text, length);
    wr_bytes(out, dots, dots_length);
}

static void write_text(struct wr *out, const char *text)
{
    write_cut(out, text, RUN_TEXT_BYTES_MAX);
}

static void write_jobs(struct wr *out, const struct run_jobs *jobs)
{
    wr_u32(out, (uint32_t)jobs->count);
    ARRAY_EACH(job, jobs->items, jobs->count) {
        const size_t begin = record_begin(out);
        wr_u64(out, job->id);
        wr_u64(out, job->serial);
        wr_u64(out, job->count);
        wr_u8(out, (uint8_t)job->outcome);
        wr_u64(out, job->start_us);
        wr_u64(out, job->run_us);
        write_text(out, job->host);
        write_text(out, job->command);
        write_text(out, job->status);
        write_cut(out, job->last_lines, RUN_LINES_BYTES_MAX);
        record_end(out, begin);
    }
}

void run_entry_write(struct wr *out, const struct run_entry *entry)
{
    const size_t begin = message_begin(out);
    wr_u64(out, entry->id);
    wr_u32(out, (uint32_t)entry->tid);
    wr_u32(out, (uint32_t)entry->context);
    wr_u32(out, (uint32_t)entry->tag);
    write_cut(out, entry->name, RUN_NAME_BYTES_MAX);
    write_cut(out, entry->kind, RUN_NAME_BYTES_MAX);
    record_end(out, begin);
}

void run_question_write(struct wr *out, const struct run_question *question)
{
    const size_t begin = message_begin(out);
    wr_u32(out, (uint32_t)question->context);
    wr_u32(out, (uint32_t)question->tag);
    wr_u32(out, question->number);
    wr_u8(out, question->wants_jobs);
    wr_u8(out, (uint8_t)question->order);
    wr_u64(out, question->job);
    wr_u32(out, (uint32_t)question->drainer);
    if (question->order == ORDER_SET)
        write_text(out, question->words);
    record_end(out, begin);
}

void run_report_write(struct wr *out, const struct run_report *report)
{
    const size_t begin = message_begin(out);
    wr_u64(out, report->id);
    wr_u32(out, report->number);
    wr_u8(out, report->is_refused);
    write_text(out, report->reply);
    write_text(out, report->command);
    wr_u8(out, (uint8_t)report->phase);
    write_text(out, report->remark);
    wr_u32(out, report->orders);
    wr_u8(out, report->home.is_detached);
    write_text(out, report->home.standby);
    write_text(out, report->home.results);
    wr_u64(out, report->done);
    wr_u64(out, report->failed);
    wr_u64(out, report->running);
    wr_u64(out, report->total);
    wr_u8(out, report->is_total_final);
    wr_u32(out, report->slots);
    wr_u64(out, report->elapsed_us);
    wr_u64(out, report->left_us);
    wr_u64(out, (uint64_t)MIN_OF(report->rate * RATE_UNITS, 1e19));
    write_jobs(out, &report->running_jobs);
    write_jobs(out, &report->recent);
    write_jobs(out, &report->failures);
    if (report->resting.count + report->excluded.count > 0)
        write_jobs(out, &report->resting);
    if (report->excluded.count > 0)
        write_jobs(out, &report->excluded);
    record_end(out, begin);
}

/* ---- reading ---- */

static struct rd read_record(struct rd *in)
{
    const uint32_t length = rd_u32(in);
    const uint8_t *bytes = rd_bytes(in, length);
    return rd_ok(in) ? rd_init(bytes, length) : *in;
}

/* A number below |count|. */
static uint8_t read_choice(struct rd *in, unsigned count)
{
    const uint8_t choice = rd_u8(in);
    in->bad |= choice >= count;
    return rd_ok(in) ? choice : 0;
}

/* The length of the character |at|; 0 if it is invalid or would steer a terminal. */
static size_t printable_length(const char *at)
{
    const unsigned char *bytes = (const unsigned char *)at;
    const bool is_control = bytes[0] < 0x20 || bytes[0] == 0x7f ||
                            (bytes[0] == 0xc2 && bytes[1] < 0xa0);
    return is_control ? 0 : str_utf8_length(at);
}

/* A NUL follows |end|. In lines a carriage return starts the line again, as on a terminal. */
static void add_safely(struct strbuf *safe, const char *at, const char *end, bool has_lines)
{
    for (size_t line = 0, length; at < end; at += MAX_OF(length, 1)) {
        length = has_lines && (*at == '\n' || *at == '\t') ? 1 : printable_length(at);
        if (has_lines && *at == '\r')
            safe->length = at + 1 == end || at[1] == '\n' || at[1] == '\r' ? safe->length : line;
        else if (length > 0)
            strbuf_add(safe, at, length);
        else
            strbuf_addf(safe, "\\x%02x", (unsigned char)*at);
        line = *at == '\n' ? safe->length : line;
    }
}

void run_text_escape(struct strbuf *safe, const char *text, bool has_lines)
{
    add_safely(safe, text, text + strlen(text), has_lines);
}

static const char *read_safely(struct rd *in, struct arena *arena, size_t bytes_max, bool has_lines)
{
    char raw[RUN_LINES_BYTES_MAX + 1];
    struct strbuf safe = {0};
    const size_t sent = rd_u16(in), length = MIN_OF(sent, bytes_max);
    const uint8_t *bytes = rd_bytes(in, sent);
    if (!rd_ok(in) || length == 0)
        return "";
    memcpy(raw, bytes, length);
    raw[length] = '\0';
    add_safely(&safe, raw, raw + length, has_lines);
    const char *text = safe.failed ? NULL : arena_strndup(arena, strbuf_text(&safe), safe.length);
    strbuf_fini(&safe);
    in->bad |= !text;
    return text ? text : "";
}

static const char *read_text(struct rd *in, struct arena *arena)
{
    return read_safely(in, arena, RUN_TEXT_BYTES_MAX, false);
}

static struct run_jobs read_jobs(struct rd *list, struct arena *arena)
{
    const size_t count = rd_count(list, JOB_BYTES_MIN);
    struct run_job *jobs = count ? arena_calloc(arena, count, sizeof(*jobs)) : NULL;
    list->bad |= count && !jobs;
    for (size_t i = 0; jobs && i < count && rd_ok(list); i++) {
        struct rd in = read_record(list);
        struct run_job *job = &jobs[i];
        job->id = rd_u64(&in);
        job->serial = rd_u64(&in);
        job->count = rd_u64(&in);
        job->outcome = read_choice(&in, JOB_OUTCOME_COUNT);
        job->start_us = rd_u64(&in);
        job->run_us = rd_u64(&in);
        job->host = read_text(&in, arena);
        job->command = read_text(&in, arena);
        job->status = read_text(&in, arena);
        job->last_lines = read_safely(&in, arena, RUN_LINES_BYTES_MAX, true);
        list->bad |= !rd_ok(&in);
    }
    return (struct run_jobs){jobs, count};
}

/* Leaves |in| with the fields of the message. */
static enum run_reading read_head(struct rd *in)
{
    if (rd_u8(in) != RUNS_VERSION)
        return rd_ok(in) ? READ_OTHER_VERSION : READ_INVALID;
    *in = read_record(in);
    return READ_OK;
}

static enum run_reading reading_of(enum run_reading head, const struct rd *in)
{
    return head == READ_OK && !rd_ok(in) ? READ_INVALID : head;
}

enum run_reading run_entry_read(struct rd in, struct arena *arena, struct run_entry *entry)
{
    const enum run_reading head = read_head(&in);
    entry->id = rd_u64(&in);
    entry->tid = (int32_t)rd_u32(&in);
    entry->context = (int32_t)rd_u32(&in);
    entry->tag = (int32_t)rd_u32(&in);
    entry->name = read_safely(&in, arena, RUN_NAME_BYTES_MAX, false);
    entry->kind = read_safely(&in, arena, RUN_NAME_BYTES_MAX, false);
    in.bad |= entry->tid <= 0 || entry->context < 0 || entry->tag < 0;
    return reading_of(head, &in);
}

enum run_reading run_question_read(struct rd in, struct run_question *question)
{
    const enum run_reading head = read_head(&in);
    question->context = (int32_t)rd_u32(&in);
    question->tag = (int32_t)rd_u32(&in);
    question->number = rd_u32(&in);
    question->wants_jobs = read_choice(&in, 2);
    const uint8_t order = rd_u8(&in);
    question->order = MIN_OF(order, ORDER_COUNT);
    question->job = rd_u64(&in);
    question->drainer = (int32_t)rd_u32(&in);
    const int length = order == ORDER_SET ? rd_u16(&in) : 0;
    const char *words = (const char *)rd_bytes(&in, (size_t)length);
    str_format(question->words, sizeof(question->words), "%.*s", length, words ? words : "");
    in.bad |= question->context < 0 || question->tag < 0;
    return reading_of(head, &in);
}

enum run_reading run_report_read(struct rd in, struct arena *arena, struct run_report *report)
{
    const enum run_reading head = read_head(&in);
    report->id = rd_u64(&in);
    report->number = rd_u32(&in);
    report->is_refused = read_choice(&in, 2);
    report->reply = read_text(&in, arena);
    report->command = read_text(&in, arena);
    report->phase = read_choice(&in, PHASE_COUNT);
    report->remark = read_text(&in, arena);
    report->orders = rd_u32(&in);
    report->home.is_detached = read_choice(&in, 2);
    report->home.standby = read_text(&in, arena);
    report->home.results = read_text(&in, arena);
    report->done = rd_u64(&in);
    report->failed = rd_u64(&in);
    report->running = rd_u64(&in);
    report->total = rd_u64(&in);
    report->is_total_final = read_choice(&in, 2);
    report->slots = rd_u32(&in);
    report->elapsed_us = rd_u64(&in);
    report->left_us = rd_u64(&in);
    report->rate = (double)rd_u64(&in) / RATE_UNITS;
    report->running_jobs = read_jobs(&in, arena);
    report->recent = read_jobs(&in, arena);
    report->failures = read_jobs(&in, arena);
    report->resting = rd_left(&in) > 0 ? read_jobs(&in, arena) : (struct run_jobs){0};
    report->excluded = rd_left(&in) > 0 ? read_jobs(&in, arena) : (struct run_jobs){0};
    return reading_of(head, &in);
}
