/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks for one piece of a journal after another. */
#include "runs/query/replay.h"

#include "runs/journal/registry.h"
#include "runs/journal/remarks.h"

#include <stdio.h>

enum { PAUSE_MS_MIN = 20, PAUSE_MS_MAX = 250 };
/* Each look at a run of another protocol reads its whole journal. */
enum { FOREIGN_PAUSE_MS = 1000 };

static int read_piece(struct replay *replay, struct strbuf *error)
{
    const struct reading reading = {catalog_last_term(&replay->catalog),
                                    MAX_OF(replay->brief_until, 1)};
    struct strbuf request = {0};
    struct record answer;
    replay->start = MAX_OF(replay->end, JOURNAL_HEADER_BYTES);
    reading_put(&request, replay->start, &reading);
    if (run_client_ask(replay->client, &request, &answer, error) < 0)
        return -1;
    if (!request_is(&answer, ANSWER_PIECE))
        return text_fail(error,
                         "%s has resumed from an older journal than was read; repeat the command",
                         replay->client->name);
    const uint64_t limit = rd_u64(&answer.body);
    replay->limit = replay->limit ? replay->limit : limit;
    replay->end = answer.number; /* the offset behind the piece */
    replay->limit = replay->end > replay->start ? replay->limit : replay->end;
    text_cut(&replay->piece, 0);
    text_add_rest(&replay->piece, answer.body);
    replay->rest = text_reader(&replay->piece);
    return 0;
}

enum replay_step replay_next(struct replay *replay, struct journal_record *record,
                             struct strbuf *error)
{
    if (replay->start == replay->end) {
        if (replay->limit && replay->end >= replay->limit) {
            replay->limit = 0;
            return REPLAY_CAUGHT_UP;
        }
        if (read_piece(replay, error) < 0)
            return REPLAY_FAILED;
    }
    while (journal_next(&replay->rest, record) == JOURNAL_WHOLE) {
        const enum catalog_effect effect = catalog_apply(&replay->catalog, record, replay->start);
        need_memory(effect != CATALOG_NO_MEMORY);
        replay->pause_ms = 0;
        if (effect == CATALOG_APPLIED)
            return REPLAY_RECORD;
    }
    replay->start = replay->end;
    return REPLAY_PIECE_END;
}

bool replay_notes_wait(const struct replay *replay)
{
    struct strbuf text = {0};
    predecessors_describe(&replay->catalog.predecessors, replay->client->name, &text);
    const bool is_same = str_equal(strbuf_text(&text), strbuf_text(&replay->catalog.note));
    strbuf_fini(&text);
    return is_same;
}

void replay_add_wait(const struct replay *replay, struct strbuf *notes)
{
    const size_t length = notes->length;
    if (!catalog_is_over(&replay->catalog))
        predecessors_describe(&replay->catalog.predecessors, replay->client->name, notes);
    if (notes->length > length)
        text_add(notes, "", 1);
}

void replay_tell_wait(const struct replay *replay)
{
    struct strbuf notes = {0};
    replay_add_wait(replay, &notes);
    WORDS_EACH(note, &notes)
        fprintf(stderr, "pvm run: %s\n", note);
    strbuf_fini(&notes);
}

int replay_catch_up(struct replay *replay, struct strbuf *error)
{
    struct journal_record record;
    enum replay_step step;
    bool has_waited = false;
    while ((step = replay_next(replay, &record, error)) < REPLAY_CAUGHT_UP) {
        if (step != REPLAY_RECORD || record.type != JOURNAL_NOTE || !replay->tells_notes)
            continue;
        if (replay_notes_wait(replay))
            has_waited = true;
        else if (record.number == 1)
            remarks_add(strbuf_text(&replay->catalog.note));
        else
            fprintf(stderr, "pvm run: %s\n", strbuf_text(&replay->catalog.note));
    }
    if (has_waited)
        replay_tell_wait(replay);
    return step == REPLAY_FAILED ? -1 : 0;
}

bool replay_goes_on(const struct replay *replay)
{
    return (run_client_is_live(replay->client) || run_client_is_foreign(replay->client)) &&
           !catalog_is_over(&replay->catalog);
}

void replay_explain(struct replay *replay, struct strbuf *error)
{
    struct run_client *client = replay->client;
    /* A run of another release may be waiting for an order that this one cannot give. */
    if (!replay->has_told_foreign && run_client_is_foreign(client) &&
        (replay->catalog.is_paused || replay->catalog.note.length > 0)) {
        struct strbuf text = {0};
        run_client_explain_foreign(client, &text);
        fprintf(stderr, "pvm run: %s\n", strbuf_text(&text));
        strbuf_fini(&text);
        replay->has_told_foreign = true;
    }
    if (replay->catalog.is_paused && !replay->has_told_pause)
        fprintf(stderr, "pvm run: %s is paused; waiting for `pvm runs %s resume`\n", client->name,
                client->name);
    replay->has_told_pause = replay->catalog.is_paused;
    const bool is_due = replay->pause_ms >= PAUSE_MS_MAX || run_client_is_foreign(client);
    if (!is_due || run_client_refresh(client, error) < 0)
        return;
    if (client->found.remark.length > 0 && !replay->has_told_remark)
        fprintf(stderr, "pvm run: %s\n", client->found.remark.text);
    replay->has_told_remark = client->found.remark.length > 0;
}

void replay_pause(struct replay *replay)
{
    replay->pause_ms = MIN_OF(replay->pause_ms + PAUSE_MS_MIN, PAUSE_MS_MAX);
    poll(NULL, 0, run_client_is_foreign(replay->client) ? FOREIGN_PAUSE_MS : replay->pause_ms);
}

bool replay_has(struct run_client *client, uint64_t term_id, uint64_t length, struct strbuf *error)
{
    struct strbuf request = {0};
    struct record answer;
    reading_put(&request, length, &(struct reading){{.id = term_id}, NEVER});
    return run_client_ask(client, &request, &answer, error) == 0 &&
           request_is(&answer, ANSWER_PIECE);
}

void replay_fini(struct replay *replay, bool has_failed)
{
    struct locator *locator = &replay->client->found.locator;
    if (locator->id && replay->catalog.result_count >= locator->results &&
        replay->catalog.count > 0 && !has_failed) {
        locator_update(locator, &replay->catalog);
        registry_save(locator);
    }
    catalog_fini(&replay->catalog);
    strbuf_fini(&replay->piece);
}
