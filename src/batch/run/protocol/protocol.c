/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes and reads the records of a run. */
#include "run/protocol/protocol.h"

#include <string.h>

enum { HEADER_BYTES = 13 };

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

bool record_is_retained(const struct record *record)
{
    return record->type == RECORD_OUTPUT || record->type == RECORD_RESULT ||
           record->type == RECORD_EVIDENCE;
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

enum reason_code result_code(const struct result *result)
{
    return result->is_cancelled ? REASON_JOB_CANCELLED : REASON_OTHER;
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
    const bool has_start = digest_is_known(note->start_digest) || note->uses;
    if (note->sent_mode || note->linked.length > 0 || has_start) {
        wr_u32(&wr, note->sent_mode);
        write_text(&wr, &note->linked);
    }
    if (has_start) {
        wr_u64(&wr, note->start_bytes);
        digest_write(&wr, note->start_digest);
    }
    if (note->uses) {
        wr_u8(&wr, (uint8_t)note->uses);
        wr_u64(&wr, note->sent_bytes);
        wr_u8(&wr, (uint8_t)(note->uses >> 8));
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
    note->uses = rd_left(&body) > 0 ? rd_u8(&body) : 0;
    note->sent_bytes = rd_left(&body) > 0 ? rd_u64(&body) : 0;
    note->uses |= rd_left(&body) > 0 ? (unsigned)rd_u8(&body) << 8 : 0;
    return rd_ok(&body) && note->role <= FILE_USED && note->name.length > 0;
}
