/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes and reads the two records, and lists them. durable/catalog.c applies them to jobs. */
#include "durable/rejection.h"

#include "base/each.h"
#include "base/hash.h"
#include "base/mem.h"

/* ---- records ---- */

static void put_suspect(struct wr *out, const struct suspect *suspect)
{
    wr_u64(out, suspect->job);
    wr_u64(out, suspect->result_count);
    wr_u32(out, suspect->worker);
    wr_u8(out, suspect->is_in_place ? 1 : 0);
    journal_put_text(out, suspect->host.at, rd_left(&suspect->host));
}

static struct suspect read_suspect(struct rd *in)
{
    struct suspect suspect = {.job = rd_u64(in)};
    suspect.result_count = rd_u64(in);
    suspect.worker = rd_u32(in);
    suspect.is_in_place = rd_u8(in) != 0;
    suspect.host = journal_read_text(in);
    return suspect;
}

void journal_put_evidence(struct wr *out, const struct journal_evidence *evidence)
{
    struct wr body = {};
    put_suspect(&body, &evidence->suspect);
    journal_put_text(&body, evidence->bytes.at, rd_left(&evidence->bytes));
    journal_put_written(out, JOURNAL_EVIDENCE, 0, &body);
}

bool journal_read_evidence(struct rd body, struct journal_evidence *evidence)
{
    evidence->suspect = read_suspect(&body);
    evidence->bytes = journal_read_text(&body);
    return rd_ok(&body);
}

void journal_put_verdict(struct wr *out, uint64_t number, const struct journal_verdict *verdict)
{
    struct wr body = {};
    wr_u8(&body, (uint8_t)verdict->kind);
    if (verdict->kind != REJECTS_NOTHING) {
        put_suspect(&body, &verdict->suspect);
        journal_put_text(&body, verdict->text.at, rd_left(&verdict->text));
    }
    journal_put_written(out, JOURNAL_VERDICT, number, &body);
}

bool journal_read_verdict(struct rd body, struct journal_verdict *verdict)
{
    const uint8_t kind = rd_u8(&body);
    if (kind > REJECTS_HOST_IN_PLACE)
        return false;
    *verdict = (struct journal_verdict){.kind = kind};
    if (kind != REJECTS_NOTHING) {
        verdict->suspect = read_suspect(&body);
        verdict->text = journal_read_text(&body);
    }
    return rd_ok(&body);
}

/* ---- the lists ---- */

static uint64_t key_of(struct rd host)
{
    return hash_bytes(HASH_BEGIN, host.at, rd_left(&host));
}

static struct rd unjudged_of(const struct rejections *rejections)
{
    return rd_init(rejections->unjudged.bytes + rejections->unjudged_start,
                   rejections->unjudged.length - rejections->unjudged_start);
}

int rejections_add_evidence(struct rejections *rejections, struct rd body)
{
    journal_put_text(&rejections->unjudged, body.at, rd_left(&body));
    rejections->evidence_count++;
    return rejections->unjudged.bad ? -1 : 0;
}

static void drop_judged(struct rejections *rejections, uint64_t number)
{
    for (; rejections->judged_count < number; rejections->judged_count++) {
        struct rd rest = unjudged_of(rejections);
        journal_read_text(&rest);
        rejections->unjudged_start = rejections->unjudged.length - rd_left(&rest);
    }
    if (rejections->judged_count == rejections->evidence_count)
        rejections->unjudged.length = rejections->unjudged_start = 0;
}

int rejections_add(struct rejections *rejections, uint64_t number,
                   const struct journal_verdict *verdict)
{
    const struct suspect *suspect = &verdict->suspect;
    if (verdict->kind == REJECTS_NOTHING) {
        drop_judged(rejections, number);
        return 0;
    }
    if (MEM_GROW(&rejections->items, &rejections->capacity, rejections->count + 1) < 0)
        return -1;
    struct rejection *item = &rejections->items[rejections->count++];
    *item = (struct rejection){.evidence = number,
                               .kind = verdict->kind,
                               .job = suspect->job,
                               .result_count = suspect->result_count,
                               .worker = suspect->worker};
    strbuf_add(&item->host, (const char *)suspect->host.at, rd_left(&suspect->host));
    strbuf_add(&item->text, (const char *)verdict->text.at, rd_left(&verdict->text));
    drop_judged(rejections, number);
    if (item->host.failed || item->text.failed)
        return -1;
    if (item->kind == REJECTS_JOB || rejections_find_host(rejections, suspect->host))
        return 0;
    return map_put_flags(&rejections->lost_hosts, key_of(suspect->host),
                         (unsigned)rejections->count);
}

bool rejections_next_evidence(const struct rejections *rejections,
                              struct journal_evidence *evidence)
{
    if (rejections->judged_count == rejections->evidence_count)
        return false;
    struct rd rest = unjudged_of(rejections);
    return journal_read_evidence(journal_read_text(&rest), evidence);
}

uint32_t rejections_find_host(const struct rejections *rejections, struct rd host)
{
    return map_get_flags(&rejections->lost_hosts, key_of(host));
}

const struct rejection *rejections_find_evidence(const struct rejections *rejections,
                                                 uint64_t number)
{
    ARRAY_EACH(item, rejections->items, rejections->count)
        if (item->evidence == number)
            return item;
    return nullptr;
}

void rejections_lift(struct rejections *rejections)
{
    ARRAY_EACH(item, rejections->items, rejections->count)
        item->is_lifted = true;
    map_fini(&rejections->lost_hosts);
}

void rejections_fini(struct rejections *rejections)
{
    ARRAY_EACH(item, rejections->items, rejections->count) {
        strbuf_fini(&item->host);
        strbuf_fini(&item->text);
    }
    mem_free(rejections->items);
    wr_fini(&rejections->unjudged);
    map_fini(&rejections->lost_hosts);
    map_fini(&rejections->discarded);
}
