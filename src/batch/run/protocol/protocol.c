/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes and reads the records of a run. */
#include "run/protocol/protocol.h"

#include "accounting/admission.h"
#include "run/options/options.h"

#include <string.h>

enum { HEADER_BYTES = 13 };

#define SETUP_TEXTS(setup)                                                                         \
    {&(setup)->template.words, &(setup)->template.names, &(setup)->template.mark,                  \
     &(setup)->program, &(setup)->variables, &(setup)->named_variables, &(setup)->returns,         \
     &(setup)->workdir, &(setup)->term_seq}
#define SETUP_FLAGS(setup)                                                                         \
    {&(setup)->template.is_shell, &(setup)->template.hides_braces,                                 \
     &(setup)->template.keeps_words, &(setup)->template.repeats, &(setup)->template.has_plus,      \
     &(setup)->is_same_computer, &(setup)->has_environment, &(setup)->shares_folder,               \
     &(setup)->makes_folder, &(setup)->uses_scratch, &(setup)->returns_new_files,                 \
     &(setup)->has_blocks, &(setup)->has_private_tmp}

void record_put_header(struct strbuf *batch, enum record_type type, uint64_t number, size_t length)
{
    uint8_t header[HEADER_BYTES];
    struct wr wr;
    wr_init_fixed(&wr, header, sizeof(header));
    wr_u8(&wr, (uint8_t)type);
    wr_u64(&wr, number);
    wr_u32(&wr, (uint32_t)length);
    text_add(batch, header, sizeof(header));
}

void record_put(struct strbuf *batch, enum record_type type, uint64_t number, const void *body,
                size_t length)
{
    record_put_header(batch, type, number, length);
    text_add(batch, body, length);
}

void record_put_written(struct strbuf *batch, enum record_type type, uint64_t number,
                        struct wr *body)
{
    need_memory(!body->bad);
    record_put(batch, type, number, body->bytes, body->length);
    wr_fini(body);
}

void record_put_note(struct strbuf *batch, const char *format, ...)
{
    struct strbuf text = {0};
    va_list args;
    va_start(args, format);
    strbuf_addf_args(&text, format, args);
    va_end(args);
    need_memory(!text.failed);
    if (text.length > 0)
        record_put(batch, RECORD_NOTE, 0, text.text, text.length);
    strbuf_fini(&text);
}

bool record_next(struct rd *batch, struct record *record)
{
    struct rd rd = *batch;
    record->type = rd_u8(&rd);
    record->number = rd_u64(&rd);
    const uint32_t length = rd_u32(&rd);
    const uint8_t *body = rd_bytes(&rd, length);
    if (!rd_ok(&rd))
        return false;
    record->body = rd_init(body, length);
    *batch = rd;
    return true;
}

struct strbuf record_text(const struct record *record)
{
    struct strbuf text = {0};
    text_add_rest(&text, record->body);
    return text;
}

static void write_text(struct wr *wr, const struct strbuf *text)
{
    wr_u32(wr, (uint32_t)text->length);
    wr_bytes(wr, strbuf_text(text), text->length);
}

static void read_text(struct rd *rd, struct strbuf *text)
{
    const uint32_t length = rd_count(rd, 1);
    text_cut(text, 0);
    if (length > 0)
        text_add(text, rd_bytes(rd, length), length);
}

void hello_put(struct strbuf *batch, enum record_type type, uint64_t number,
               const struct hello *hello)
{
    struct wr wr = {0};
    wr_u64(&wr, hello->computer);
    wr_u64(&wr, hello->folder);
    wr_u32(&wr, hello->processors);
    wr_u32(&wr, hello->node);
    wr_u8(&wr, hello->is_allocated);
    wr_bytes(&wr, hello->folder_mark, FOLDER_MARK_BYTES - 1);
    wr_bytes(&wr, hello->name, strlen(hello->name));
    record_put_written(batch, type, number, &wr);
}

bool hello_read(struct rd body, struct hello *hello)
{
    *hello = (struct hello){.computer = rd_u64(&body)};
    hello->folder = rd_u64(&body);
    hello->processors = rd_u32(&body);
    hello->node = rd_u32(&body);
    hello->is_allocated = rd_u8(&body);
    const uint8_t *mark = rd_bytes(&body, FOLDER_MARK_BYTES - 1);
    if (mark)
        memcpy(hello->folder_mark, mark, FOLDER_MARK_BYTES - 1);
    memcpy(hello->name, body.at, MIN_OF(rd_left(&body), sizeof(hello->name) - 1));
    return rd_ok(&body);
}

void setup_put(struct strbuf *batch, const struct setup *setup)
{
    const struct strbuf *texts[] = SETUP_TEXTS(setup);
    const bool *flags[] = SETUP_FLAGS(setup);
    struct wr wr = {0};
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        write_text(&wr, texts[i]);
    wr_u64(&wr, setup->timeout_us);
    wr_u64(&wr, setup->memory_bytes);
    wr_u64(&wr, setup->linger_us);
    wr_u64(&wr, setup->needed_us);
    wr_u32(&wr, setup->slots);
    wr_u32(&wr, setup->umask);
    wr_u32(&wr, setup->needs.cpus);
    wr_u32(&wr, setup->needs.gpu_parts);
    wr_u64(&wr, setup->needs.memory_bytes);
    wr_u64(&wr, setup->run);
    wr_u32(&wr, setup->processors);
    for (size_t i = 0; i < ARRAY_LEN(flags); i++)
        wr_u8(&wr, *flags[i]);
    wr_u64(&wr, setup->needs.gpu_kind.memory_bytes);
    wr_bytes(&wr, setup->needs.gpu_kind.models, GPU_MODEL_BYTES - 1);
#define PUT(type, member) wr_##type(&wr, setup->member);
    SETUP_ADDITIONS(PUT)
    record_put_written(batch, RECORD_SETUP, 0, &wr);
}

/* The setup of an older controller ends before these fields. */
static void read_gpu_kind(struct rd *rd, struct gpu_kind *kind)
{
    *kind = (struct gpu_kind){0};
    if (rd_left(rd) == 0)
        return;
    kind->memory_bytes = rd_u64(rd);
    const uint8_t *models = rd_bytes(rd, GPU_MODEL_BYTES - 1);
    if (models)
        memcpy(kind->models, models, GPU_MODEL_BYTES - 1);
}

bool setup_read(struct rd body, struct setup *setup)
{
    struct strbuf *texts[] = SETUP_TEXTS(setup);
    bool *flags[] = SETUP_FLAGS(setup);
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        read_text(&body, texts[i]);
    setup->timeout_us = rd_u64(&body);
    setup->memory_bytes = rd_u64(&body);
    setup->linger_us = rd_u64(&body);
    setup->needed_us = rd_u64(&body);
    setup->slots = rd_u32(&body);
    setup->umask = rd_u32(&body);
    setup->needs.cpus = rd_u32(&body);
    setup->needs.gpu_parts = rd_u32(&body);
    setup->needs.memory_bytes = rd_u64(&body);
    setup->run = rd_u64(&body);
    setup->processors = rd_u32(&body);
    for (size_t i = 0; i < ARRAY_LEN(flags); i++)
        *flags[i] = rd_u8(&body);
    read_gpu_kind(&body, &setup->needs.gpu_kind);
#define READ(type, member) setup->member = rd_left(&body) > 0 ? rd_##type(&body) : 0;
    SETUP_ADDITIONS(READ)
    return rd_ok(&body) && setup->slots > 0 && setup->slots <= SLOTS_MAX &&
           needs_are_valid(&setup->needs) &&
           (setup->template.is_shell || setup->template.words.length > 0);
}

void worker_limits_put(struct strbuf *batch, const struct worker_limits *limits)
{
    struct wr wr = {0};
    wr_u32(&wr, (uint32_t)limits->priority);
    wr_u8(&wr, limits->shares);
    wr_u8(&wr, limits->has_loan);
    record_put_written(batch, RECORD_LIMITS, limits->slots, &wr);
}

bool worker_limits_read(const struct record *record, struct worker_limits *limits)
{
    struct rd body = record->body;
    limits->slots = (uint32_t)record->number;
    limits->priority = (int32_t)rd_u32(&body);
    limits->shares = rd_u8(&body);
    limits->has_loan = rd_u8(&body);
    return rd_ok(&body) && record->number > 0 && record->number <= SLOTS_MAX;
}

void admission_report_put(struct strbuf *batch, const struct admission_report *report)
{
    struct wr wr = {0};
    wr_u32(&wr, report->allowed);
    wr_u32(&wr, report->advised);
    wr_u32(&wr, (uint32_t)strlen(report->delay));
    wr_bytes(&wr, report->delay, strlen(report->delay));
    wr_bytes(&wr, report->shortage, strlen(report->shortage));
    record_put_written(batch, RECORD_ADMISSION, 0, &wr);
}

bool admission_report_read(struct rd body, struct admission_report *report)
{
    struct strbuf delay = {0};
    report->allowed = rd_u32(&body);
    report->advised = rd_u32(&body);
    read_text(&body, &delay);
    str_copy(report->delay, sizeof(report->delay), strbuf_text(&delay));
    string_of_rest(report->shortage, sizeof(report->shortage), body);
    strbuf_fini(&delay);
    return rd_ok(&body);
}

void result_put(struct strbuf *batch, uint64_t job, const struct result *result)
{
    struct wr wr = {0};
    wr_u64(&wr, result->start_us);
    wr_u64(&wr, result->run_us);
    wr_u32(&wr, (uint32_t)result->exit_status);
    wr_u32(&wr, result->signal);
    wr_u32(&wr, result->slot);
    write_text(&wr, &result->reason);
    const bool tells_traces = result->is_traceless || result->has_written_outside;
    if (result->reason.length > 0 || tells_traces)
        wr_u8(&wr, result_code(result));
    if (result->is_cut || tells_traces)
        wr_u8(&wr, result->is_cut ? 1 : 0);
    if (tells_traces) {
        wr_u8(&wr, result->is_traceless ? 1 : 0);
        wr_u8(&wr, result->has_written_outside ? 1 : 0);
    }
    record_put_written(batch, RECORD_RESULT, job, &wr);
}

bool result_read(struct rd body, struct result *result)
{
    result->start_us = rd_u64(&body);
    result->run_us = rd_u64(&body);
    result->exit_status = (int32_t)rd_u32(&body);
    result->signal = rd_u32(&body);
    result->slot = rd_u32(&body);
    read_text(&body, &result->reason);
    result_take_code(result, rd_left(&body) > 0 ? rd_u8(&body) : REASON_UNCODED);
    result->is_cut = rd_left(&body) > 0 && rd_u8(&body);
    result->is_traceless = rd_left(&body) > 0 && rd_u8(&body);
    result->has_written_outside = rd_left(&body) > 0 && rd_u8(&body);
    return rd_ok(&body);
}

enum reason_code result_code(const struct result *result)
{
    return result->is_cancelled ? REASON_JOB_CANCELLED : REASON_OTHER;
}

void result_take_code(struct result *result, uint8_t code)
{
    result->is_cancelled = result->reason.length > 0 &&
                           reason_code_of(code, result->reason.text) == REASON_JOB_CANCELLED;
}

bool result_is_success(const struct result *result)
{
    return result->exit_status == 0 && result->signal == 0;
}

bool result_lacks_program(const struct result *result)
{
    return result->exit_status == 126 || result->exit_status == 127;
}

void result_describe(const struct result *result, struct strbuf *text)
{
    if (result->reason.length > 0)
        text_addf(text, "%s", result->reason.text);
    else if (result->signal)
        text_addf(text, "signal %u, %s", result->signal, strsignal((int)result->signal));
    else
        text_addf(text, "exit status %d", result->exit_status);
}

void digest_write(struct wr *out, struct digest digest)
{
    wr_u64(out, digest.high);
    wr_u64(out, digest.low);
}

struct digest digest_read(struct rd *in)
{
    const uint64_t high = rd_u64(in);
    return (struct digest){high, rd_u64(in)};
}

void file_note_put(struct strbuf *batch, uint64_t job, const struct file_note *note)
{
    struct wr wr = {0};
    wr_u8(&wr, (uint8_t)note->role);
    wr_u32(&wr, note->mode);
    wr_u64(&wr, note->mtime_ns);
    wr_u64(&wr, note->inode);
    wr_u64(&wr, note->source);
    wr_u64(&wr, note->sent_mtime_ns);
    wr_u8(&wr, note->is_common);
    write_text(&wr, &note->name);
    wr_u8(&wr, note->is_in_place);
    if (note->sent_mode || note->linked.length > 0 || digest_is_known(note->start_digest)) {
        wr_u32(&wr, note->sent_mode);
        write_text(&wr, &note->linked);
    }
    if (digest_is_known(note->start_digest)) {
        wr_u64(&wr, note->start_bytes);
        digest_write(&wr, note->start_digest);
    }
    record_put_written(batch, RECORD_FILE_BEGIN, job, &wr);
}

bool file_note_read(struct rd body, struct file_note *note)
{
    note->role = rd_u8(&body);
    note->mode = rd_u32(&body);
    note->mtime_ns = rd_u64(&body);
    note->inode = rd_u64(&body);
    note->source = rd_u64(&body);
    note->sent_mtime_ns = rd_u64(&body);
    note->is_common = rd_u8(&body);
    read_text(&body, &note->name);
    note->is_in_place = rd_left(&body) > 0 && rd_u8(&body);
    note->sent_mode = rd_left(&body) > 0 ? rd_u32(&body) : 0;
    if (rd_left(&body) > 0)
        read_text(&body, &note->linked);
    note->start_bytes = rd_left(&body) > 0 ? rd_u64(&body) : 0;
    note->start_digest = rd_left(&body) > 0 ? digest_read(&body) : (struct digest){0};
    return rd_ok(&body) && note->role <= FILE_REMOVED && note->name.length > 0;
}
