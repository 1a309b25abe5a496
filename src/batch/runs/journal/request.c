/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes, reads and answers requests. */
#include "runs/journal/request.h"

#include <errno.h>
#include <string.h>

void request_put(struct strbuf *batch, enum request_type type, uint64_t number, const void *body,
                 size_t length)
{
    record_put(batch, (enum record_type)type, number, body, length);
}

bool request_is(const struct record *record, enum request_type type)
{
    return (int)record->type == (int)type;
}

struct record request_read(struct rd batch)
{
    struct record record = {0};

    record_next(&batch, &record);
    return record;
}

void found_put(struct strbuf *batch, const struct found *found)
{
    struct wr body = {0};
    wr_u64(&body, found->term);
    wr_u64(&body, found->length);
    wr_u8(&body, found->is_settled);
    wr_u8(&body, found->is_bridged);
    wr_u8(&body, found->needs_origin);
    journal_put_string(&body, found->source);
    journal_put_text(&body, found->path.text, found->path.length);
    journal_put_text(&body, found->remark.text, found->remark.length);
    journal_put_text(&body, found->sources.text, found->sources.length);
    struct wr locator = {0};
    locator_put(&locator, &found->locator);
    need_memory(!locator.bad);
    journal_put_text(&body, locator.bytes, locator.length);
    wr_fini(&locator);
    wr_u8(&body, (uint8_t)found->daemon);
    journal_put_text(&body, found->table.text, found->table.length);
    wr_u8(&body, found->has_rebooted);
    journal_put_text(&body, found->progress.text, found->progress.length);
    journal_put_text(&body, found->voters.text, found->voters.length);
    journal_put_text(&body, found->elsewhere.text, found->elsewhere.length);
    wr_u64(&body, found->announced_bytes);
    record_put_written(batch, (enum record_type)ANSWER_FOUND, found->finding, &body);
}

void found_read(const struct record *record, struct found *found)
{
    const uint64_t finding = record->number;
    struct rd body = record->body;
    found_fini(found);
    found->term = rd_u64(&body);
    found->length = rd_u64(&body);
    found->is_settled = rd_u8(&body);
    found->is_bridged = rd_u8(&body);
    found->needs_origin = rd_u8(&body);
    journal_read_string(&body, found->source, sizeof(found->source));
    text_add_rest(&found->path, journal_read_text(&body));
    text_add_rest(&found->remark, journal_read_text(&body));
    text_add_rest(&found->sources, journal_read_text(&body));
    if (locator_read(journal_read_text(&body), &found->locator) &&
        request_is(record, ANSWER_FOUND) && finding <= FOUND_LIVE)
        found->finding = (enum finding)finding;
    const uint8_t daemon = rd_u8(&body);
    found->daemon = daemon <= DAEMON_WAITS ? (enum daemon_state)daemon : DAEMON_UNKNOWN;
    text_add_rest(&found->table, journal_read_text(&body));
    found->has_rebooted = rd_u8(&body);
    text_add_rest(&found->progress, journal_read_text(&body));
    text_add_rest(&found->voters, journal_read_text(&body));
    text_add_rest(&found->elsewhere, journal_read_text(&body));
    found->announced_bytes = rd_u64(&body);
}

void found_fini(struct found *found)
{
    strbuf_fini(&found->path);
    strbuf_fini(&found->remark);
    strbuf_fini(&found->progress);
    strbuf_fini(&found->sources);
    strbuf_fini(&found->table);
    strbuf_fini(&found->voters);
    strbuf_fini(&found->elsewhere);
    locator_fini(&found->locator);
    *found = (struct found){0};
}

void reading_put(struct strbuf *batch, uint64_t offset, const struct reading *reading)
{
    struct wr body = {0};
    wr_u64(&body, reading->term.id);
    wr_u64(&body, reading->term.offset);
    wr_u64(&body, reading->brief_until);
    record_put_written(batch, (enum record_type)REQUEST_READ, offset, &body);
}

/* Only a controller needs the input files. */
static void add_wanted(struct rd piece, uint64_t offset, uint64_t brief_until, struct wr *body)
{
    struct journal_record record;
    for (const uint8_t *first = piece.at, *start = first;
         journal_next(&piece, &record) == JOURNAL_WHOLE; start = piece.at) {
        const bool is_early = offset + (uint64_t)(start - first) < brief_until;
        if (record.type != JOURNAL_FILE && record.type != JOURNAL_FILLER &&
            !(record.type == JOURNAL_OUTPUT && is_early))
            wr_bytes(body, start, (size_t)(piece.at - start));
    }
}

/* Appends the records that are wanted, and moves |offset| on. 0, or -1 with errno. */
static int add_piece(const struct store *store, uint64_t *offset, uint64_t limit,
                     uint64_t brief_until, struct wr *body)
{
    struct strbuf piece = {0};
    int status = 0;
    for (size_t read_bytes = 0; *offset < limit && read_bytes < CHUNK_BYTES;) {
        const struct stretch *next = brief_until ? index_next(&store->index, *offset) : NULL;
        const bool skips = next && (next->type != JOURNAL_OUTPUT || next->end <= brief_until);
        if (skips && next->start <= *offset) {
            *offset = MIN_OF(next->end, limit);
            continue;
        }
        status = store_read(store, *offset, skips ? MIN_OF(next->start, limit) : limit, &piece);
        if (status < 0)
            break;
        if (brief_until)
            add_wanted(text_reader(&piece), *offset, brief_until, body);
        else
            wr_bytes(body, piece.text, piece.length);
        *offset += piece.length;
        read_bytes += piece.length;
    }
    const int failure = errno;
    strbuf_fini(&piece);
    errno = failure;
    return status;
}

uint64_t reading_answer(const struct record *record, const struct store *store, uint64_t limit,
                        struct strbuf *batch)
{
    struct rd in = record->body;
    struct catalog_term term = {.id = rd_u64(&in)};
    term.offset = rd_u64(&in);
    const uint64_t brief_until = rd_u64(&in);
    const uint64_t asked_offset = record->number;
    uint64_t offset = asked_offset;
    uint64_t common = catalog_common(&store->catalog, store->length, term, offset);
    struct wr body = {0};
    if (!brief_until) /* a standby's copy may end in output that is dropped here */
        common = store_align(store, common);
    if (common < offset) {
        request_put(batch, ANSWER_CUT, common, NULL, 0);
        return 0;
    }
    wr_u64(&body, limit);
    /* The records before damage are given out first. */
    if (add_piece(store, &offset, limit, brief_until, &body) < 0 && offset == asked_offset) {
        struct strbuf text = {0};
        text_addf(&text, "cannot read %s: %s; check that disk", store->path, strerror(errno));
        request_put(batch, ANSWER_FAILED, 0, text.text, text.length);
        index_spoil(store->path);
        strbuf_fini(&text);
        wr_fini(&body);
        return 0;
    }
    record_put_written(batch, (enum record_type)ANSWER_PIECE, offset, &body);
    return offset;
}
