/* SPDX-License-Identifier: BSD-3-Clause */
/* The rules by which a stream is cut into blocks. */
#include "run/input/cutter.h"

#include <string.h>

/* ---- separators ---- */

const char *separator_find(const struct strbuf *separator, const char *bytes, size_t length)
{
    if (separator->length == 0)
        return bytes;
    for (const char *at = bytes, *end = bytes + length; (size_t)(end - at) >= separator->length;
         at++) {
        at = memchr(at, *separator->text, (size_t)(end - at) - separator->length + 1);
        if (!at || memcmp(at, separator->text, separator->length) == 0)
            return at;
    }
    return NULL;
}

static const char *find_last(const struct strbuf *separator, const char *bytes, size_t length)
{
    if (separator->length == 0)
        return bytes + length;
    for (size_t end = length; end >= separator->length; end--) {
        const char *at = bytes + end - separator->length;
        if (*at == *separator->text && memcmp(at, separator->text, separator->length) == 0)
            return at;
    }
    return NULL;
}

void separator_parse(struct strbuf *separator, const char *text)
{
    static const char letters[] = "nrt0\\'\"", meanings[] = "\n\r\t\0\\'\"";
    for (; *text; text++) {
        const char *letter = *text == '\\' && text[1] ? strchr(letters, text[1]) : NULL;
        text_add(separator, letter ? &meanings[letter - letters] : text, 1);
        text += letter != NULL;
    }
}

/* ---- looking for records ---- */

static const char *bytes_at(const struct cutter *cutter, uint64_t place)
{
    return strbuf_text(&cutter->buffer) + (place - cutter->buffer_at);
}

static uint64_t place_of(const struct cutter *cutter, const char *at)
{
    return cutter->buffer_at + (uint64_t)(at - strbuf_text(&cutter->buffer));
}

static bool counts_lines(const struct cutter_rules *rules)
{
    return !rules->records && (rules->lines || rules->is_csv);
}

/* A separator may begin in the last bytes before |limit|, so those are looked at again. */
static void scanned_until(struct cutter *cutter, uint64_t limit)
{
    const uint64_t overlap = MIN_OF(MAX_OF(cutter->separator.length, 1) - 1, limit);
    cutter->scanned_at = MAX_OF(cutter->scanned_at, limit - overlap);
}

/* Each of the three moves |record_at| to the end of the last record before |limit|. */
static void scan_separators(struct cutter *cutter, uint64_t limit)
{
    const char *found = find_last(&cutter->separator, bytes_at(cutter, cutter->scanned_at),
                                  (size_t)(limit - cutter->scanned_at));
    if (found)
        cutter->record_at = place_of(cutter, found) + cutter->rules->end.length;
    scanned_until(cutter, limit);
}

static void scan_lines(struct cutter *cutter, uint64_t limit)
{
    const char *at = bytes_at(cutter, cutter->scanned_at), *end = bytes_at(cutter, limit);
    for (; (at = memchr(at, '\n', (size_t)(end - at))); at++)
        if (++cutter->count % cutter->rules->lines == 0)
            cutter->record_at = place_of(cutter, at) + 1;
    cutter->scanned_at = limit;
}

static void scan_rows(struct cutter *cutter, uint64_t limit)
{
    for (const char *at = bytes_at(cutter, cutter->scanned_at); cutter->scanned_at < limit; at++) {
        cutter->scanned_at++;
        cutter->is_quoted ^= *at == '"';
        if (*at == '\n' && !cutter->is_quoted)
            cutter->record_at = cutter->scanned_at;
    }
}

/* True if the block has its number of records. A separator at its first byte does not count. */
static bool scan_records(struct cutter *cutter, uint64_t limit)
{
    const uint64_t wanted = cutter->rules->records * MAX_OF(cutter->rules->lines, 1);
    if (cutter->separator.length == 0) {
        cutter->scanned_at = cutter->record_at = MIN_OF(cutter->block_at + wanted, limit);
        return cutter->record_at == cutter->block_at + wanted;
    }
    cutter->scanned_at = MAX_OF(cutter->scanned_at, cutter->block_at + 1);
    while (cutter->count < wanted && cutter->scanned_at < limit) {
        const char *found = separator_find(&cutter->separator, bytes_at(cutter, cutter->scanned_at),
                                           (size_t)(limit - cutter->scanned_at));
        if (!found)
            break;
        cutter->count++;
        cutter->scanned_at = place_of(cutter, found) + 1;
        cutter->record_at = place_of(cutter, found) + cutter->rules->end.length;
    }
    if (cutter->count < wanted)
        scanned_until(cutter, limit);
    return cutter->count == wanted;
}

/* ---- cutting ---- */

static void begin_step(struct cutter *cutter)
{
    const uint64_t held = cutter->step_at - cutter->block_at;
    cutter->step_at += cutter->step_bytes - held % cutter->step_bytes;
}

/* True if the step ends the block at |record_at|. */
static bool end_step(struct cutter *cutter)
{
    if (cutter->record_at > cutter->block_at)
        return true;
    const double longer = (double)cutter->step_bytes * 1.3 + 1;
    cutter->step_bytes = (uint64_t)longer + ((double)(uint64_t)longer < longer);
    begin_step(cutter);
    return false;
}

/* True if the block ends at |record_at|. */
static bool scan(struct cutter *cutter, uint64_t added_at)
{
    const struct cutter_rules *rules = cutter->rules;
    const bool has_steps = !rules->records || cutter->separator.length == 0;
    if (!has_steps)
        return scan_records(cutter, added_at);
    for (;;) {
        const uint64_t limit = MIN_OF(cutter->step_at, added_at);
        if (rules->records && scan_records(cutter, limit))
            return true;
        if (counts_lines(rules))
            (rules->lines ? scan_lines : scan_rows)(cutter, limit);
        else if (!rules->records)
            scan_separators(cutter, limit);
        if (limit < cutter->step_at)
            return false;
        if (end_step(cutter))
            return true;
    }
}

static void begin_block(struct cutter *cutter)
{
    const struct cutter_rules *rules = cutter->rules;
    cutter->block_at = cutter->record_at;
    if (rules->records)
        cutter->count = 0;
    if (!counts_lines(rules))
        cutter->scanned_at = MAX_OF(cutter->scanned_at, cutter->block_at);
    if (!rules->records || cutter->block_at == cutter->step_at)
        begin_step(cutter);
}

bool cutter_next(struct cutter *cutter, struct piece *piece)
{
    const uint64_t added_at = cutter->buffer_at + cutter->buffer.length;
    if (cutter->block_at == added_at)
        return false;
    const bool is_cut = scan(cutter, added_at);
    /* At the end, a record that lacks some of its lines is a block of its own. */
    if (!is_cut && cutter->has_ended &&
        (!counts_lines(cutter->rules) || cutter->record_at == cutter->block_at))
        cutter->record_at = added_at;
    *piece = (struct piece){.bytes = bytes_at(cutter, cutter->given_at),
                            .length = (size_t)(cutter->record_at - cutter->given_at),
                            .ends_block = is_cut || cutter->has_ended};
    cutter->given_at = cutter->record_at;
    if (piece->ends_block)
        begin_block(cutter);
    return piece->length > 0 || piece->ends_block;
}

void cutter_add(struct cutter *cutter, const void *bytes, size_t length)
{
    const uint64_t needed_at = MIN_OF(cutter->given_at, cutter->scanned_at);
    text_drop(&cutter->buffer, (size_t)(needed_at - cutter->buffer_at));
    cutter->buffer_at = needed_at;
    text_add(&cutter->buffer, bytes, length);
}

void cutter_init(struct cutter *cutter, const struct cutter_rules *rules)
{
    *cutter = (struct cutter){.rules = rules, .step_bytes = rules->block_bytes};
    text_append(&cutter->separator, &rules->end);
    text_append(&cutter->separator, &rules->start);
    begin_step(cutter);
}

void cutter_fini(struct cutter *cutter)
{
    strbuf_fini(&cutter->separator);
    strbuf_fini(&cutter->buffer);
}
