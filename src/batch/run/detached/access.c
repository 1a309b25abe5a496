/* SPDX-License-Identifier: BSD-3-Clause */
/* Looks for a run, and sends it requests. */
#include "run/detached/access.h"

#include "base/mem.h"
#include "run/detached/attendant.h"
#include "run/journal/registry.h"
#include "run/detached/visit.h"

#include <stdio.h>
#include <string.h>

enum { PATIENCE_MS = 2000, END_PAUSE_MS = 100, END_TRIES = 30 };

static bool exchange(struct access *access, const struct access_point *point,
                     const struct strbuf *request, struct record *answer)
{
    struct record record;
    record_put(&point->line->channel.out, RECORD_BATCH, point->number, request->text,
               request->length);
    while (line_next(point->line, &record, access->error)) {
        if (record.number != point->number)
            continue;
        if (record.type != RECORD_BATCH)
            return false;
        text_cut(&access->answer, 0);
        text_add(&access->answer, record.body.at, rd_left(&record.body));
        struct rd rest = rd_init(access->answer.text, access->answer.length);
        return record_next(&rest, answer);
    }
    return false;
}

/* ---- finding ---- */

static bool is_better(const struct found *a, const struct found *b)
{
    if (a->finding != b->finding)
        return a->finding > b->finding;
    if (a->term != b->term)
        return a->term > b->term;
    return a->length > b->length || !b->card.id;
}

static void probe(struct access *access, size_t index)
{
    struct strbuf request = {0};
    struct record answer;
    struct found found = {0};
    request_put(&request, REQUEST_FIND, access->wants_stored ? FIND_STORED : 0, NULL, 0);
    if (exchange(access, &access->points[index], &request, &answer))
        found_read(&answer, &found);
    text_add(&access->sources, found.sources.text, found.sources.length);
    if (found.card.id && is_better(&found, &access->found)) {
        const struct found worse = access->found;
        access->found = found;
        access->best = index;
        found = worse;
    }
    found_fini(&found);
    strbuf_fini(&request);
}

static void add_point(struct access *access, struct line *line, uint64_t number, struct rd host)
{
    void *points = access->points;
    need_memory(mem_grow(&points, &access->capacity, access->count + 1, sizeof(*access->points)) ==
                0);
    access->points = points;
    struct access_point *point = &access->points[access->count++];
    *point = (struct access_point){.line = line, .number = number};
    str_format(point->host, sizeof(point->host), "%.*s", (int)rd_left(&host),
               (const char *)host.at);
}

static void visit_all(struct access *access)
{
    struct options options = {0};
    struct record record;
    visit_hosts(&access->found.card, false, &options);
    if (options.roster.count > 0)
        line_open(&access->far, visit, &access->found.card, access->error);
    options_fini(&options);
    while (line_next(&access->far, &record, access->error) && record.type != RECORD_SETTLED)
        if (record.type == RECORD_WORKER_NEW)
            add_point(access, &access->far, record.number, record.body);
    for (size_t i = 1; i < access->count && access->found.finding != FOUND_LIVE; i++)
        probe(access, i);
}

static void forget(struct access *access)
{
    line_close(&access->near, true);
    line_close(&access->far, false);
    found_fini(&access->found);
    strbuf_fini(&access->sources);
    access->count = access->best = 0;
}

static void search(struct access *access)
{
    struct errand errand = {access->name, access->id, NULL};
    forget(access);
    if (line_open(&access->near, attend, &errand, access->error) < 0)
        return;
    add_point(access, &access->near, 0, rd_init("", 0));
    probe(access, 0);
    access->id = access->found.card.id ? access->found.card.id : access->id;
    if (access->found.card.id && access->found.finding < FOUND_LEADERLESS && !access->is_local)
        visit_all(access);
}

static void explain(const struct access *access, struct strbuf *text)
{
    const struct found *found = &access->found;
    const char *first = found->card.holders[0], *second = found->card.holders[1];
    if (signal_to_end())
        text_fail(text, "interrupted; `pvm runs` shows whether %s goes on", access->name);
    else if (found->finding == FOUND_LEADERLESS)
        text_fail(text,
                  "%s has no controller, because its journal is on %s%s%s, where none can start; "
                  "`pvm add %s` brings the host back, and `pvm runs %s resume --force` goes on "
                  "from an older journal",
                  access->name, first, *second ? " and " : "", second, first, access->name);
    else if (found->remark.length > 0)
        text_fail(text, "%s", found->remark.text);
    else if (found->card.id)
        text_fail(text,
                  "no journal of %s is within reach; it was last on %s%s%s, so check that host, or "
                  "forget the run by `pvm runs %s remove --force`",
                  access->name, first, *second ? " and " : "", second, access->name);
    else
        text_fail(text, "there is no detached run \"%s\"; `pvm runs` lists them", access->name);
}

int access_find(struct access *access)
{
    struct strbuf text = {0};
    for (search(access); access->found.finding == FOUND_LEADERLESS && access->is_patient &&
                         access->error->length == 0;
         search(access)) {
        if (text.length == 0) {
            explain(access, &text);
            fprintf(stderr, "pvm run: %s; waiting\n", text.text);
        }
        poll(NULL, 0, PATIENCE_MS);
    }
    strbuf_fini(&text);
    if (access->found.finding == FOUND_NOTHING || access->found.finding == FOUND_LEADERLESS)
        explain(access, access->error);
    else
        registry_save(&access->found.card);
    return access->error->length > 0 ? -1 : 0;
}

int access_refresh(struct access *access)
{
    found_fini(&access->found);
    probe(access, access->best);
    return access->found.finding == FOUND_LIVE ? 0 : access_find(access);
}

void access_close(struct access *access)
{
    forget(access);
    mem_free(access->points);
    strbuf_fini(&access->answer);
    access->points = NULL;
    access->capacity = 0;
}

const char *access_host(const struct access *access)
{
    const char *host = access->points[access->best].host;
    return *host && access->found.finding != FOUND_LIVE ? host : access->found.source;
}

const char *access_missing(const struct access *access)
{
    const struct card *card = &access->found.card;
    for (size_t i = 0; i < ARRAY_LEN(card->holders) && access->found.finding != FOUND_LIVE; i++)
        if (*card->holders[i] && !words_have(&access->sources, card->holders[i]))
            return card->holders[i];
    return NULL;
}

static bool has_reached(const struct access *access, const char *host)
{
    for (size_t i = 0; i < access->count; i++)
        if (str_equal(access->points[i].host, host))
            return true;
    return words_have(&access->sources, host);
}

const char *access_missing_copy(const struct access *access, const struct catalog *catalog)
{
    WORDS_EACH(host, &catalog->holders)
        if (card_burden(&access->found.card, host) == 0 && !has_reached(access, host))
            return host;
    return NULL;
}

/* ---- requests ---- */

int access_ask(struct access *access, struct strbuf *request, struct record *answer)
{
    const bool needs_controller = (uint8_t)request->text[0] == REQUEST_APPEND;
    while (access->error->length == 0 &&
           (!exchange(access, &access->points[access->best], request, answer) ||
            request_is(answer, ANSWER_GONE))) {
        if (access_find(access) == 0 && needs_controller && access->found.finding != FOUND_LIVE)
            text_fail(access->error, "%s has ended meanwhile; repeat the command", access->name);
    }
    strbuf_fini(request);
    if (access->error->length == 0 && request_is(answer, ANSWER_FAILED))
        text_fail(access->error, "%s: %.*s", access_host(access), (int)rd_left(&answer->body),
                  (const char *)answer->body.at);
    return access->error->length > 0 ? -1 : 0;
}

int access_append(void *context, struct rd records)
{
    struct strbuf request = {0};
    struct record answer;
    request_put(&request, REQUEST_APPEND, 0, records.at, rd_left(&records));
    return access_ask(context, &request, &answer);
}

int access_order(struct access *access, enum journal_type type, uint64_t number, const char *text)
{
    struct wr record = {0};
    journal_put(&record, type, number, text, strlen(text));
    need_memory(!record.bad);
    const int status = access_append(access, rd_init(record.bytes, record.length));
    wr_fini(&record);
    return status;
}

static void ask_all(struct access *access, enum request_type type)
{
    struct strbuf request = {0};
    struct record answer;
    request_put(&request, type, 0, NULL, 0);
    for (size_t i = access->count; i-- > 0;)
        exchange(access, &access->points[i], &request, &answer);
    strbuf_fini(&request);
}

void access_erase(struct access *access)
{
    ask_all(access, REQUEST_ERASE);
}

/* A standby also has its journal for a moment after the end of the run. */
int access_outwait(struct access *access, bool halts)
{
    if (halts && access->found.finding == FOUND_BUSY)
        ask_all(access, REQUEST_HALT);
    for (int tries = 0; access->found.finding == FOUND_BUSY && tries < END_TRIES; tries++) {
        poll(NULL, 0, END_PAUSE_MS);
        found_fini(&access->found);
        for (size_t i = 0; i < access->count && access->found.finding != FOUND_LIVE; i++)
            probe(access, i);
    }
    return access->found.finding == FOUND_NOTHING ? access_find(access) : 0;
}
