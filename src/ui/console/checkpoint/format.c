/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes and checks the records of a checkpoint. */
#include "console/checkpoint/format.h"

#include "base/mem.h"
#include "durable/journal.h"

#include <string.h>

enum { MAGIC_BYTES = 8, HEADER_BYTES = 12, LENGTH_BYTES = 4 };
enum record_type { RECORD_HEAD = 1, RECORD_PIECE, RECORD_END };

static const char magic[] = "PVMCKPT\n";

void checkpoint_job_fini(struct checkpoint_job *job)
{
    strbuf_fini(&job->words);
    strbuf_fini(&job->team);
}

void checkpoint_fini(struct checkpoint *checkpoint)
{
    for (uint32_t i = 0; checkpoint->seats && i < checkpoint->job.size; i++)
        mem_free(checkpoint->seats[i].places);
    mem_free(checkpoint->seats);
    strbuf_fini(&checkpoint->files);
    checkpoint_job_fini(&checkpoint->job);
    *checkpoint = (struct checkpoint){0};
}

/* ---- the rules, for writer and reader ---- */

static enum checkpoint_result take_head(struct checkpoint *checkpoint, uint64_t version,
                                        struct rd body)
{
    struct checkpoint_job *job = &checkpoint->job;
    checkpoint->version = version;
    checkpoint->time_s = rd_u64(&body);
    job->size = rd_u32(&body);
    job->digest = rd_u64(&body);
    const struct rd team = journal_read_text(&body), words = journal_read_text(&body);
    if (!rd_ok(&body) || job->size < 1 || job->size > CHECKPOINT_SEATS_MAX || version < 1 ||
        version > INT32_MAX || rd_left(&words) == 0 || words.end[-1] != '\0')
        return CHECKPOINT_DAMAGED;
    strbuf_add(&job->team, (const char *)team.at, rd_left(&team));
    strbuf_add(&job->words, (const char *)words.at, rd_left(&words));
    checkpoint->seats = mem_calloc(job->size, sizeof(*checkpoint->seats));
    return checkpoint->seats && !job->team.failed && !job->words.failed ? CHECKPOINT_OK
                                                                        : CHECKPOINT_NO_MEMORY;
}

static enum checkpoint_result take_piece(struct checkpoint *checkpoint,
                                         const struct checkpoint_piece *piece)
{
    if (piece->seat >= checkpoint->job.size)
        return CHECKPOINT_DAMAGED;
    struct checkpoint_seat *seat = &checkpoint->seats[piece->seat];
    const size_t length = rd_left(&piece->bytes);
    if ((seat->count > 0 && (piece->total != seat->total || seat->filled == seat->total)) ||
        piece->offset != seat->filled || length > piece->total - piece->offset ||
        (length == 0 && piece->total > 0))
        return CHECKPOINT_DAMAGED;
    if (mem_grow((void **)&seat->places, &seat->capacity, seat->count + 1, sizeof(uint64_t)) < 0)
        return CHECKPOINT_NO_MEMORY;
    seat->places[seat->count++] = checkpoint->length;
    seat->total = piece->total;
    seat->filled += length;
    if (seat->filled == seat->total)
        checkpoint->whole_count++;
    return CHECKPOINT_OK;
}

bool checkpoint_is_whole(const struct checkpoint *checkpoint)
{
    return checkpoint->seats && checkpoint->whole_count == checkpoint->job.size;
}

/* ---- writing ---- */

static void put_record(struct wr *out, enum record_type type, uint64_t number, struct wr *body)
{
    journal_put_written(out, (enum journal_type)type, number, body);
}

enum checkpoint_result checkpoint_begin(struct checkpoint *checkpoint,
                                        const struct checkpoint_job *job, uint64_t version,
                                        uint64_t time_s, struct wr *out)
{
    struct wr body = {0};
    const size_t before = out->length;
    wr_u64(&body, time_s);
    wr_u32(&body, job->size);
    wr_u64(&body, job->digest);
    journal_put_text(&body, job->team.text, job->team.length);
    journal_put_text(&body, job->words.text, job->words.length);
    const enum checkpoint_result result = take_head(checkpoint, version,
                                                    rd_init(body.bytes, body.length));
    wr_bytes(out, magic, MAGIC_BYTES);
    wr_u32(out, CHECKPOINT_FORMAT);
    put_record(out, RECORD_HEAD, version, &body);
    checkpoint->format = CHECKPOINT_FORMAT;
    checkpoint->length = out->length - before;
    return out->bad ? CHECKPOINT_NO_MEMORY : result;
}

enum checkpoint_result checkpoint_add(struct checkpoint *checkpoint,
                                      const struct checkpoint_piece *piece, struct wr *out)
{
    struct wr body = {0};
    const size_t before = out->length;
    const enum checkpoint_result result = take_piece(checkpoint, piece);
    if (result != CHECKPOINT_OK)
        return result;
    wr_u32(&body, piece->seat);
    wr_u64(&body, piece->total);
    wr_u64(&body, piece->offset);
    journal_put_text(&body, piece->bytes.at, rd_left(&piece->bytes));
    put_record(out, RECORD_PIECE, checkpoint->version, &body);
    checkpoint->length += out->length - before;
    return out->bad ? CHECKPOINT_NO_MEMORY : CHECKPOINT_OK;
}

enum checkpoint_result checkpoint_end(struct checkpoint *checkpoint, struct rd files,
                                      struct wr *out)
{
    const size_t before = out->length;
    if (rd_left(&files) > JOURNAL_BODY_BYTES_MAX)
        return CHECKPOINT_NO_MEMORY;
    journal_put(out, (enum journal_type)RECORD_END, checkpoint->version, files.at, rd_left(&files));
    checkpoint->length += out->length - before;
    return out->bad ? CHECKPOINT_NO_MEMORY : CHECKPOINT_OK;
}

/* ---- reading ---- */

/* Appends the next |length| bytes of the file to |room|, whose first byte is the one at |place|. */
static enum checkpoint_result read_more(checkpoint_read_f read, void *context, uint64_t place,
                                        struct wr *room, size_t length)
{
    place += room->length;
    uint8_t *bytes = wr_space(room, length);
    if (!bytes)
        return CHECKPOINT_NO_MEMORY;
    for (size_t done = 0; done < length;) {
        const int64_t got = read(context, place + done, bytes + done, length - done);
        if (got <= 0)
            return got < 0 ? CHECKPOINT_UNREADABLE : CHECKPOINT_DAMAGED;
        done += (size_t)got;
    }
    return CHECKPOINT_OK;
}

static enum checkpoint_result read_record(checkpoint_read_f read, void *context, uint64_t place,
                                          struct wr *room, struct journal_record *record)
{
    room->length = 0;
    enum checkpoint_result result = read_more(read, context, place, room, LENGTH_BYTES);
    if (result != CHECKPOINT_OK)
        return result;
    struct rd in = rd_init(room->bytes, room->length);
    const size_t length = rd_u32(&in);
    if (length > JOURNAL_BODY_BYTES_MAX)
        return CHECKPOINT_DAMAGED;
    result = read_more(read, context, place, room, length + JOURNAL_FRAME_BYTES - LENGTH_BYTES);
    in = rd_init(room->bytes, room->length);
    if (result == CHECKPOINT_OK && journal_next(&in, record) != JOURNAL_WHOLE)
        return CHECKPOINT_DAMAGED;
    return result;
}

static bool read_piece(struct journal_record record, struct checkpoint_piece *piece)
{
    piece->seat = rd_u32(&record.body);
    piece->total = rd_u64(&record.body);
    piece->offset = rd_u64(&record.body);
    piece->bytes = journal_read_text(&record.body);
    return (int)record.type == RECORD_PIECE && rd_ok(&record.body);
}

static enum checkpoint_result read_header(struct checkpoint *checkpoint, checkpoint_read_f read,
                                          void *context, struct wr *room)
{
    const enum checkpoint_result result = read_more(read, context, 0, room, HEADER_BYTES);
    if (result != CHECKPOINT_OK)
        return result;
    struct rd in = rd_init(room->bytes, room->length);
    if (memcmp(rd_bytes(&in, MAGIC_BYTES), magic, MAGIC_BYTES) != 0)
        return CHECKPOINT_FOREIGN;
    checkpoint->format = rd_u32(&in);
    checkpoint->length = HEADER_BYTES;
    return checkpoint->format == CHECKPOINT_FORMAT ? CHECKPOINT_OK : CHECKPOINT_NEWER;
}

static enum checkpoint_result take_end(struct checkpoint *checkpoint, struct rd body)
{
    strbuf_add(&checkpoint->files, (const char *)body.at, rd_left(&body));
    return checkpoint->files.failed ? CHECKPOINT_NO_MEMORY : CHECKPOINT_OK;
}

static enum checkpoint_result take_record(struct checkpoint *checkpoint,
                                          const struct journal_record *record)
{
    struct checkpoint_piece piece;
    if (!checkpoint->seats)
        return (int)record->type == RECORD_HEAD
                   ? take_head(checkpoint, record->number, record->body)
                   : CHECKPOINT_DAMAGED;
    if (record->number != checkpoint->version)
        return CHECKPOINT_DAMAGED;
    if (checkpoint_is_whole(checkpoint))
        return (int)record->type == RECORD_END ? take_end(checkpoint, record->body)
                                               : CHECKPOINT_DAMAGED;
    return read_piece(*record, &piece) ? take_piece(checkpoint, &piece) : CHECKPOINT_DAMAGED;
}

enum checkpoint_result checkpoint_load(struct checkpoint *checkpoint, checkpoint_read_f read,
                                       void *context)
{
    struct wr room = {0};
    struct journal_record record;
    enum checkpoint_result result = read_header(checkpoint, read, context, &room);
    for (bool is_last = false; result == CHECKPOINT_OK && !is_last;) {
        is_last = checkpoint_is_whole(checkpoint);
        result = read_record(read, context, checkpoint->length, &room, &record);
        if (result == CHECKPOINT_OK && (result = take_record(checkpoint, &record)) == CHECKPOINT_OK)
            checkpoint->length += room.length;
    }
    wr_fini(&room);
    if (result == CHECKPOINT_OK && read(context, checkpoint->length, (uint8_t[1]){0}, 1) > 0)
        return CHECKPOINT_DAMAGED;
    return result;
}

enum checkpoint_result checkpoint_fetch(checkpoint_read_f read, void *context, uint64_t place,
                                        struct wr *room, struct checkpoint_piece *piece)
{
    struct journal_record record;
    const enum checkpoint_result result = read_record(read, context, place, room, &record);
    return result == CHECKPOINT_OK && !read_piece(record, piece) ? CHECKPOINT_DAMAGED : result;
}
