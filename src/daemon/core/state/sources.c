/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps for each program the hosts that wait for it, read it or hold it. */
#include "core/state/sources.h"

#include "base/mem.h"

struct member {
    enum { WAITS, READS, HOLDS } state;
    uint64_t source;  /* while it reads */
    unsigned readers; /* while it holds */
};

struct spread {
    struct map members;
    unsigned origin_readers;
};

/* Returns the index of the first member in |state|, or the number of members if there is none.
 * |needs_room| skips the members that serve SOURCE_READERS_MAX readers. */
static size_t first_in(const struct spread *spread, unsigned state, bool needs_room)
{
    size_t i = 0;
    for (; i < spread->members.count; i++) {
        const struct member *member = spread->members.entries[i].value;
        if (member->state == state && (!needs_room || member->readers < SOURCE_READERS_MAX))
            break;
    }
    return i;
}

static bool has_any(const struct spread *spread, unsigned state)
{
    return first_in(spread, state, false) < spread->members.count;
}

static void remove_program(struct sources *sources, uint64_t id)
{
    struct spread *spread = map_remove(&sources->programs, id);
    map_free_values(&spread->members);
    mem_free(spread);
}

void sources_fini(struct sources *sources)
{
    while (sources->programs.count > 0)
        remove_program(sources, sources->programs.entries[0].key);
    map_fini(&sources->programs);
}

/* Forgets programs that nobody is copying, while SOURCES_PROGRAMS_KEPT or more are known. */
static void make_room(struct sources *sources)
{
    for (size_t i = 0; i < sources->programs.count; i++) {
        const struct spread *spread = sources->programs.entries[i].value;
        if (sources->programs.count >= SOURCES_PROGRAMS_KEPT && !has_any(spread, WAITS) &&
            !has_any(spread, READS))
            remove_program(sources, sources->programs.entries[i].key);
    }
}

/* Returns the source from which |host| was reading; 0 for the origin, or if it was not reading. */
static uint64_t remove_member(struct spread *spread, uint64_t host)
{
    struct member *member = map_remove(&spread->members, host);
    const bool was_reading = member && member->state == READS;
    const uint64_t from = was_reading ? member->source : 0;
    struct member *source = from ? map_get(&spread->members, from) : NULL;
    if (source && source->readers > 0)
        source->readers--;
    if (was_reading && !from)
        spread->origin_readers--;
    mem_free(member);
    return from;
}

int sources_note(struct sources *sources, uint64_t id, uint64_t host, enum copy_state state)
{
    if (!map_get(&sources->programs, id))
        make_room(sources);
    struct spread *spread = map_make(&sources->programs, id, sizeof(*spread));
    if (!spread)
        return -1;
    const uint64_t from = remove_member(spread, host);
    const struct member *failed = map_get(&spread->members, from);
    if (state == COPY_WANTS_OTHER_SOURCE && failed && failed->state == HOLDS)
        remove_member(spread, from);
    if (state == COPY_GIVEN_UP)
        return 0;
    struct member *member = map_make(&spread->members, host, sizeof(*member));
    if (member)
        member->state = state == COPY_HELD ? HOLDS : WAITS;
    return member ? 0 : -1;
}

void sources_host_gone(struct sources *sources, uint64_t host)
{
    MAP_EACH(struct spread, spread, &sources->programs)
        remove_member(spread, host);
}

static bool choose_in(struct spread *spread, struct source_choice *choice)
{
    const struct map *members = &spread->members;
    const size_t waiting = first_in(spread, WAITS, false), holder = first_in(spread, HOLDS, true);
    if (waiting == members->count)
        return false;
    if (holder < members->count)
        ((struct member *)members->entries[holder].value)->readers++;
    else if (spread->origin_readers < SOURCE_READERS_MAX && !has_any(spread, HOLDS))
        spread->origin_readers++;
    else
        return false;
    choice->reader = members->entries[waiting].key;
    choice->source = holder < members->count ? members->entries[holder].key : 0;
    *(struct member *)members->entries[waiting].value = (struct member){READS, choice->source, 0};
    return true;
}

bool sources_choose(struct sources *sources, struct source_choice *choice)
{
    for (size_t i = 0; i < sources->programs.count; i++) {
        choice->id = sources->programs.entries[i].key;
        if (choose_in(sources->programs.entries[i].value, choice))
            return true;
    }
    return false;
}
