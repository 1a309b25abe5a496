/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps a note for each seat of each group: about its member, or about the last one. */
#include "core/tables/roll.h"

#include "base/each.h"
#include "base/mem.h"
#include "core/tables/group.h"
#include "wire/exits.h"

struct note {
    uint32_t tid;
    enum wire_seat_state state;
    uint64_t settled; /* a member: the clock of the last departure that does not concern it */
    uint64_t told;    /* a member: the clock of the last departure that a barrier has reported */
    uint64_t left;    /* a former member: the clock of its departure */
    bool is_retired;  /* its tid may have a new holder */
    bool has_asked;   /* to leave, by pvm_lvgroup() */
    struct wire_gift *gifts;
    size_t gift_count;
};

static struct note *note_of(const struct rolls *rolls, const struct group *group, size_t instance)
{
    return map_get2(&rolls->notes, group->id, instance);
}

static void note_remove(struct rolls *rolls, uint64_t group, uint64_t instance)
{
    struct note *note = map_remove2(&rolls->notes, group, instance);
    if (note)
        mem_free(note->gifts);
    mem_free(note);
    if (rolls->notes.count == 0)
        map_fini(&rolls->notes);
}

/* A tid that comes back into another seat must not be counted twice. */
static void drop_former_seats(struct rolls *rolls, const struct group *group, uint32_t tid)
{
    for (size_t i = 0; i < group->seat_count && group->size < group->seat_count; i++) {
        struct note *note = group->seats[i].tid ? NULL : note_of(rolls, group, i);
        if (!note || note->tid != tid)
            continue;
        if (note->state == WIRE_SEAT_LEFT || (note->state == WIRE_SEAT_GONE && !note->is_retired))
            note_remove(rolls, group->id, i);
        else
            *note = (struct note){.state = WIRE_SEAT_GONE, .left = note->left};
    }
}

int roll_joined(struct rolls *rolls, const struct group *group, size_t instance)
{
    drop_former_seats(rolls, group, group->seats[instance].tid);
    note_remove(rolls, group->id, instance);
    struct note *note = mem_calloc(1, sizeof(*note));
    if (!note || map_put2(&rolls->notes, group->id, instance, note) < 0) {
        mem_free(note);
        return -1;
    }
    note->tid = group->seats[instance].tid;
    note->state = WIRE_SEAT_TAKEN;
    note->settled = rolls->clock;
    return 0;
}

int roll_gave(struct rolls *rolls, const struct group *group, size_t instance,
              const struct wire_gift_list *gifts)
{
    struct note *note = note_of(rolls, group, instance);
    if (note)
        note->has_asked = gifts->count == 0 || gifts->items[0].root != WIRE_GIFT_EXITS;
    if (!note || gifts->count == 0)
        return 0;
    note->gifts = mem_dup(gifts->items, gifts->count * sizeof(*note->gifts));
    if (!note->gifts)
        return -1;
    note->gift_count = gifts->count;
    return 0;
}

static void note_departure(struct rolls *rolls, struct note *note, enum wire_seat_state state)
{
    note->state = state;
    note->left = ++rolls->clock;
}

void roll_departed(struct rolls *rolls, const struct group *group, size_t instance)
{
    struct note *note = note_of(rolls, group, instance);
    if (note)
        note_departure(rolls, note,
                       group->seats[instance].was_lost ? WIRE_SEAT_LOST : WIRE_SEAT_LEFT);
}

void roll_told(struct rolls *rolls, const struct group *group, size_t instance)
{
    struct note *note = note_of(rolls, group, instance);
    if (note)
        note->told = rolls->clock;
}

void roll_settled(struct rolls *rolls, const struct group *group, size_t instance, uint64_t clock)
{
    struct note *note = note_of(rolls, group, instance);
    if (note)
        note->settled = MAX_OF(note->settled, MIN_OF(clock, rolls->clock));
}

void roll_drop(struct rolls *rolls, const struct group *group)
{
    for (size_t i = 0; i < group->seat_count; i++)
        note_remove(rolls, group->id, i);
}

void rolls_retire(struct rolls *rolls, bool (*is_meant)(void *context, uint32_t tid), void *context)
{
    MAP_EACH(struct note, note, &rolls->notes) {
        if (note->state == WIRE_SEAT_TAKEN || !is_meant(context, note->tid))
            continue;
        note->is_retired = true;
        note->gift_count = 0;
        if (note->state == WIRE_SEAT_LOST)
            note->state = WIRE_SEAT_GONE;
    }
}

/* ---- snapshots ---- */

/* A task that both joined and left meanwhile sent no gifts, because its join waited for this
 * host. The seat's |was_lost| may be about such a task, so it is unknown whether the member that
 * we knew has left or was lost. */
static int restore_seat(struct rolls *rolls, const struct group *group, size_t instance)
{
    struct note *note = note_of(rolls, group, instance);
    const bool had_member = note && note->state == WIRE_SEAT_TAKEN;
    const uint32_t tid = group->seats[instance].tid;
    if (!tid && had_member)
        note_departure(rolls, note, WIRE_SEAT_GONE);
    return tid && !(had_member && note->tid == tid) ? roll_joined(rolls, group, instance) : 0;
}

int rolls_restored(struct rolls *rolls, const struct groups *groups)
{
    for (size_t i = rolls->notes.count; i > 0; i--) {
        const struct map_entry entry = rolls->notes.entries[i - 1];
        const struct group *group = group_by_id(groups, entry.key);
        if (!group || entry.key2 >= group->seat_count)
            note_remove(rolls, entry.key, entry.key2);
    }
    LIST_EACH_ENTRY(struct group, group, &groups->all, link) {
        for (size_t i = 0; i < group->seat_count; i++) {
            if (restore_seat(rolls, group, i) < 0)
                return -1;
        }
    }
    return 0;
}

/* ---- reading ---- */

struct wire_roll_seat roll_seat(const struct rolls *rolls, const struct group *group,
                                size_t instance, size_t asker)
{
    const struct note *note = note_of(rolls, group, instance), *own = note_of(rolls, group, asker);
    if (group->seats[instance].tid)
        return (struct wire_roll_seat){.tid = group->seats[instance].tid, .state = WIRE_SEAT_TAKEN};
    if (!note || !own || note->left <= own->settled)
        return (struct wire_roll_seat){.tid = note ? note->tid : 0, .state = WIRE_SEAT_FREE};
    struct wire_roll_seat seat = {
        .tid = note->tid, .state = (uint8_t)note->state, .is_told = note->left <= own->told};
    ARRAY_EACH(gift, note->gifts, note->gift_count) {
        if (gift->root == own->tid)
            seat.sequence = gift->sequence;
    }
    return seat;
}

bool roll_has_exited(const struct rolls *rolls, const struct group *group, size_t instance)
{
    const struct note *note = note_of(rolls, group, instance);
    return note && note->state == WIRE_SEAT_LEFT && !note->has_asked;
}

bool roll_has_untold_loss(const struct rolls *rolls, const struct group *group, size_t asker)
{
    const struct note *own = note_of(rolls, group, asker);
    for (size_t i = 0; own && group->size < group->seat_count && i < group->seat_count; i++) {
        const struct note *note = group->seats[i].tid ? NULL : note_of(rolls, group, i);
        if (note && !note->has_asked && note->left > MAX_OF(own->told, own->settled))
            return true;
    }
    return false;
}
