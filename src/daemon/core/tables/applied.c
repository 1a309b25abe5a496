/* SPDX-License-Identifier: BSD-3-Clause */
/* Remembers applied requests and their answers. */
#include "core/tables/applied.h"

#include "base/check.h"
#include "base/each.h"
#include "base/mem.h"

#include <string.h>

void applied_init(struct applied *applied)
{
    list_init(&applied->askers);
    map_init(&applied->by_asker);
}

static void forget_first(struct applied_lane *lane, size_t count)
{
    ARRAY_EACH(known, lane->known, count)
        mem_free(known->answer);
    lane->count -= count;
    if (count)
        memmove(lane->known, lane->known + count, lane->count * sizeof(*lane->known));
}

static void asker_destroy(struct applied_asker *asker)
{
    ARRAY_EACH(lane, asker->lanes, COMMAND_LANES) {
        forget_first(lane, lane->count);
        mem_free(lane->known);
    }
    list_remove(&asker->link);
    mem_free(asker);
}

void applied_fini(struct applied *applied)
{
    LIST_EACH_ENTRY(struct applied_asker, asker, &applied->askers, link)
        asker_destroy(asker);
    map_fini(&applied->by_asker);
    applied_init(applied);
}

static struct applied_lane *lane_of(const struct applied *applied, const struct command_id *id)
{
    struct applied_asker *asker = map_get(&applied->by_asker, id->asker);
    return asker ? &asker->lanes[id->lane] : NULL;
}

static bool is_valid(const struct command_id *id)
{
    return id->asker != 0 && id->lane < COMMAND_LANES && id->floor >= 1 &&
           id->number >= id->floor && id->number - id->floor < COMMANDS_OPEN_MAX;
}

/* Where |number| is, or belongs. */
static size_t place_of(const struct applied_lane *lane, uint64_t number)
{
    size_t at = lane->count;
    while (at > 0 && lane->known[at - 1].number >= number)
        at--;
    return at;
}

static struct applied_request *known_find(struct applied_lane *lane, uint64_t number)
{
    size_t at = place_of(lane, number);
    return at < lane->count && lane->known[at].number == number ? &lane->known[at] : NULL;
}

bool applied_knows(const struct applied *applied, const struct command_id *id)
{
    if (!is_valid(id))
        return true;
    struct applied_lane *lane = lane_of(applied, id);
    return lane && (id->number < lane->floor || known_find(lane, id->number));
}

/* Finds the asker, or adds it. NULL without memory. */
static struct applied_asker *asker_get(struct applied *applied, uint64_t id)
{
    struct applied_asker *asker = map_make(&applied->by_asker, id, sizeof(*asker));
    if (!asker || asker->asker)
        return asker;
    asker->asker = id;
    ARRAY_EACH(each, asker->lanes, COMMAND_LANES)
        each->floor = 1;
    list_push_back(&applied->askers, &asker->link);
    return asker;
}

/* There is always room: each number was within COMMANDS_OPEN_MAX of its own floor, and floors only
 * rise. */
int applied_note(struct applied *applied, const struct command_id *id)
{
    CHECK(!applied_knows(applied, id));
    if (!asker_get(applied, id->asker))
        return -1;
    struct applied_lane *lane = lane_of(applied, id);
    if (id->floor > lane->floor) {
        lane->floor = id->floor;
        forget_first(lane, place_of(lane, lane->floor));
    }
    CHECK(lane->count < COMMANDS_OPEN_MAX);
    if (MEM_GROW(&lane->known, &lane->capacity, lane->count + 1) < 0)
        return -1;
    size_t at = place_of(lane, id->number);
    memmove(lane->known + at + 1, lane->known + at, (lane->count - at) * sizeof(*lane->known));
    lane->known[at] = (struct applied_request){.number = id->number};
    lane->count++;
    return 0;
}

int applied_keep_answer(struct applied *applied, const struct command_id *id, const void *answer,
                        size_t length)
{
    struct applied_lane *lane = lane_of(applied, id);
    struct applied_request *known = lane ? known_find(lane, id->number) : NULL;
    CHECK(known && !known->answer);
    known->answer = mem_dup(answer, length);
    known->length = length;
    return known->answer ? 0 : -1;
}

struct wire_bytes applied_answer(const struct applied *applied, const struct command_id *id)
{
    struct applied_lane *lane = lane_of(applied, id);
    const struct applied_request *known = lane ? known_find(lane, id->number) : NULL;
    return known && known->answer ? (struct wire_bytes){known->answer, known->length}
                                  : (struct wire_bytes){0};
}

void applied_forget(struct applied *applied, uint64_t id)
{
    struct applied_asker *asker = map_remove(&applied->by_asker, id);
    if (asker)
        asker_destroy(asker);
}

/* ---- snapshots ---- */

static int save_lane(const struct applied_lane *lane, struct arena *arena,
                     struct wire_applied *record)
{
    struct wire_answer *answers = arena_calloc(arena, lane->count, sizeof(*answers));
    if (!answers)
        return -1;
    for (size_t i = 0; i < lane->count; i++) {
        const struct applied_request *known = &lane->known[i];
        answers[i] = (struct wire_answer){known->number, {known->answer, known->length}};
    }
    record->floor = lane->floor;
    record->answers = (struct wire_answer_list){lane->count, answers};
    return 0;
}

int applied_save(const struct applied *applied, struct arena *arena,
                 struct wire_applied_list *askers)
{
    struct wire_applied *records =
        arena_calloc(arena, applied->by_asker.count * COMMAND_LANES, sizeof(*records));
    size_t count = 0;
    if (!records)
        return -1;
    LIST_EACH_ENTRY(struct applied_asker, asker, &applied->askers, link) {
        for (size_t i = 0; i < COMMAND_LANES; i++, count++) {
            records[count].asker = asker->asker;
            records[count].lane = (uint8_t)i;
            if (save_lane(&asker->lanes[i], arena, &records[count]) < 0)
                return -1;
        }
    }
    *askers = (struct wire_applied_list){count, records};
    return 0;
}

/* Answers are never empty: so no bytes mean that none is kept. */
static int restore_lane(struct applied *applied, const struct wire_applied *record)
{
    struct applied_asker *asker = asker_get(applied, record->asker);
    if (!asker)
        return -1;
    asker->lanes[record->lane].floor = record->floor;
    ARRAY_EACH(answer, record->answers.items, record->answers.count) {
        struct command_id id = {record->asker, record->lane, answer->number, record->floor};
        if (applied_knows(applied, &id) || applied_note(applied, &id) < 0)
            return -1;
        if (answer->answer.length && applied_keep_answer(applied, &id, answer->answer.data,
                                                         answer->answer.length) < 0)
            return -1;
    }
    return 0;
}

int applied_restore(struct applied *applied, const struct wire_applied_list *askers)
{
    applied_fini(applied);
    ARRAY_EACH(record, askers->items, askers->count) {
        if (record->asker == 0 || record->lane >= COMMAND_LANES || record->floor < 1 ||
            restore_lane(applied, record) < 0)
            return -1;
    }
    return 0;
}
