/* SPDX-License-Identifier: BSD-3-Clause */
/* Merges what several computers know of a run. */
#include "runs/journal/known_runs.h"

#include "runs/journal/registry.h"

static bool is_older(const struct locator *a, const struct locator *b)
{
    if (a->term != b->term)
        return a->term < b->term;
    return a->results != b->results ? a->results < b->results : a->total < b->total;
}

/* Frees |seen|. */
static void merge_run(struct map *runs, struct found *seen)
{
    struct found *run = entry_make(runs, seen->locator.id, sizeof(*run));
    const uint64_t fetched = MAX_OF(run->locator.fetched, seen->locator.fetched);
    if (!is_older(&seen->locator, &run->locator)) {
        const struct locator older = run->locator;
        run->locator = seen->locator;
        seen->locator = older;
    }
    run->locator.fetched = MIN_OF(fetched, run->locator.results);
    run->finding = MAX_OF(run->finding, seen->finding);
    text_append(&run->sources, &seen->sources);
    if (seen->remark.length > 0)
        text_fail(&run->remark, "%s", seen->remark.text);
    found_fini(seen);
}

static void add_folder(void *runs, const struct locator *named)
{
    struct found seen = {.finding = FOUND_STORED};
    if (!registry_load(named->name, named->id, &seen.locator))
        return;
    registry_list_journals(named, &seen.sources);
    merge_run(runs, &seen);
}

void known_runs_add_stored(struct map *runs)
{
    registry_each_folder(add_folder, runs);
}

void known_runs_add_live(struct map *runs)
{
    struct strbuf names = {0};
    live_run_list(&names);
    WORDS_EACH(name, &names) {
        struct found seen = {.finding = FOUND_LIVE};
        if (live_run_get(name, 0, &seen.locator))
            merge_run(runs, &seen);
    }
    strbuf_fini(&names);
}

void known_runs_put(struct strbuf *batch, int type, uint64_t number, const struct map *runs)
{
    struct strbuf body = {0};

    MAP_EACH(const struct found, run, runs)
        found_put(&body, run);
    request_put(batch, type, number, body.text, body.length);
    strbuf_fini(&body);
}

void known_runs_read(struct rd batch, struct map *runs)
{
    struct found seen = {0};
    for (struct record record; record_next(&batch, &record);) {
        found_read(&record, &seen);
        if (seen.finding != FOUND_NOTHING && seen.locator.id)
            merge_run(runs, &seen);
    }
    found_fini(&seen);
}

void known_runs_fini(struct map *runs)
{
    MAP_EACH(struct found, run, runs)
        found_fini(run);
    map_free_values(runs);
}

bool known_runs_is_named(const struct map *runs, const struct found *run)
{
    MAP_EACH(const struct found, other, runs) {
        const bool prevails = other->finding != run->finding ? other->finding > run->finding
                                                             : other->locator.id > run->locator.id;
        if (prevails && str_equal(other->locator.name, run->locator.name))
            return false;
    }
    return true;
}
