/* SPDX-License-Identifier: BSD-3-Clause */
/* Numbers are varints, and a text has its length before it and a NUL behind it. */
#include "run/verdict/facts.h"

#include "base/each.h"
#include "system/file.h"

#include <string.h>

constexpr uint8_t BRIEF_FORMAT = 1;

#define BRIEF_TEXTS(brief)                                                                         \
    {&(brief)->directory, &(brief)->home, &(brief)->venv,   &(brief)->python,                      \
     &(brief)->per_host,  &(brief)->tops, &(brief)->entries}

static void put_text(struct wr *out, const char *text, size_t length)
{
    wr_varint(out, length);
    wr_bytes(out, text, length);
    wr_u8(out, 0);
}

/* Returns "" if it is damaged. */
static const char *take_text(struct rd *in, size_t *length)
{
    const uint64_t given = rd_varint(in);
    const uint8_t *text = given < rd_left(in) ? rd_bytes(in, (size_t)given + 1) : nullptr;
    in->bad |= !text || text[given] != '\0';
    *length = in->bad ? 0 : (size_t)given;
    return in->bad ? "" : (const char *)text;
}

static void finish(struct wr *out, struct strbuf *bytes)
{
    text_add_rest(bytes, written_reader(out));
    wr_fini(out);
}

void brief_write(const struct brief *brief, struct strbuf *bytes)
{
    const struct strbuf *const texts[] = BRIEF_TEXTS(brief);
    struct wr out;
    wr_init(&out);
    wr_u8(&out, BRIEF_FORMAT);
    wr_u8(&out, (uint8_t)brief->work);
    wr_u8(&out, brief->keeps_own_packages);
    wr_u8(&out, brief->allows_unwatched);
    wr_u8(&out, brief->has_all_entries);
    wr_u64(&out, brief->began_us);
    ARRAY_EACH(text, texts, ARRAY_LEN(texts))
        put_text(&out, strbuf_text(*text), (*text)->length);
    finish(&out, bytes);
}

bool brief_read(struct brief *brief, struct rd bytes)
{
    *brief = (struct brief){0};
    struct strbuf *const texts[] = BRIEF_TEXTS(brief);
    const uint8_t format = rd_u8(&bytes), work = rd_u8(&bytes);
    if (format != BRIEF_FORMAT || work > WORK_CALLS)
        return false;
    brief->work = (enum work_kind)work;
    brief->keeps_own_packages = rd_u8(&bytes) != 0;
    brief->allows_unwatched = rd_u8(&bytes) != 0;
    brief->has_all_entries = rd_u8(&bytes) != 0;
    brief->began_us = rd_u64(&bytes);
    ARRAY_EACH(text, texts, ARRAY_LEN(texts)) {
        size_t length;
        const char *start = take_text(&bytes, &length);
        text_add(*text, start, length);
    }
    return rd_done(&bytes) && *strbuf_text(&brief->directory) == '/';
}

bool brief_has_in_project(const struct brief *brief, const char *path)
{
    return path_lies_in(path, brief->directory.text) &&
           !(brief->home.length > 0 && path_lies_in(brief->home.text, brief->directory.text));
}

void brief_fini(struct brief *brief)
{
    struct strbuf *const texts[] = BRIEF_TEXTS(brief);
    ARRAY_EACH(text, texts, ARRAY_LEN(texts))
        strbuf_fini(*text);
}

static bool has_digest(enum fact_kind kind)
{
    return kind == FACT_READ || kind == FACT_WRITE;
}

void fact_write(const struct fact *fact, struct strbuf *evidence)
{
    const char *detail = fact->detail ? fact->detail : "";
    struct wr out;
    wr_init(&out);
    wr_u8(&out, (uint8_t)fact->kind);
    wr_varint(&out, fact->flags);
    put_text(&out, fact->path, strlen(fact->path));
    put_text(&out, detail, strlen(detail));
    wr_varint(&out, fact->time_us);
    wr_varint(&out, fact->size_bytes);
    wr_u64(&out, fact->identity.inode);
    wr_u64(&out, fact->identity.disk);
    if (has_digest(fact->kind)) {
        wr_u64(&out, fact->digest.high);
        wr_u64(&out, fact->digest.low);
    }
    finish(&out, evidence);
}

bool fact_read(struct rd *evidence, struct fact *fact)
{
    size_t length;
    if (rd_left(evidence) == 0)
        return false;
    const uint8_t kind = rd_u8(evidence);
    evidence->bad |= kind >= FACT_KINDS;
    *fact = (struct fact){.kind = evidence->bad ? FACT_GAP : (enum fact_kind)kind};
    fact->flags = (unsigned)rd_varint(evidence);
    fact->path = take_text(evidence, &length);
    fact->detail = take_text(evidence, &length);
    fact->time_us = rd_varint(evidence);
    fact->size_bytes = rd_varint(evidence);
    fact->identity.inode = rd_u64(evidence);
    fact->identity.disk = rd_u64(evidence);
    if (has_digest(fact->kind)) {
        fact->digest.high = rd_u64(evidence);
        fact->digest.low = rd_u64(evidence);
    }
    evidence->bad |= *fact->path != '/';
    return rd_ok(evidence);
}

bool fact_find(struct rd evidence, enum fact_kind kind, struct fact *fact)
{
    while (fact_read(&evidence, fact)) {
        if (fact->kind == kind)
            return true;
    }
    return false;
}
