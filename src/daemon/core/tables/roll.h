/* SPDX-License-Identifier: BSD-3-Clause */
/* The departures from the seats of a group. The root of a collective operation asks for this roll
 * and decides by it whether its result is whole (client/roll.h).
 *
 * The rolls are not replicated. Each daemon writes its own while it applies commands, and they
 * outlast a snapshot. A member hears of a departure that came after its join, until the member has
 * settled that departure or the seat is taken again. */
#ifndef CORE_TABLES_ROLL_H
#define CORE_TABLES_ROLL_H

#include "base/map.h"
#include "wire/msgs.h"

struct group;
struct groups;

/* A part of struct groups, initially zero. */
struct rolls {
    struct map notes; /* (group, instance) -> struct note */
    uint64_t clock;   /* counts departures */
};

/* The member of seat |instance| has just joined. Returns 0, or -1 without memory. */
int roll_joined(struct rolls *rolls, const struct group *group, size_t instance);
/* That member is about to leave, and has sent |gifts| to the roots of its operations. Returns 0 or
 * -1. */
int roll_gave(struct rolls *rolls, const struct group *group, size_t instance,
              const struct wire_gift_list *gifts);
/* That member has left, or was lost. */
void roll_departed(struct rolls *rolls, const struct group *group, size_t instance);
/* A barrier has told that member of all losses so far. */
void roll_told(struct rolls *rolls, const struct group *group, size_t instance);
/* That member has dealt with the departures up to |clock|. */
void roll_settled(struct rolls *rolls, const struct group *group, size_t instance, uint64_t clock);
/* The group has ended. */
void roll_drop(struct rolls *rolls, const struct group *group);
/* Nothing more comes from these tids. They may get new holders, so no root may wait for their
 * gifts. */
void rolls_retire(struct rolls *rolls, bool (*is_meant)(void *context, uint32_t tid),
                  void *context);
/* Notes what changed between the groups before a snapshot and |groups|. Returns 0 or -1. */
int rolls_restored(struct rolls *rolls, const struct groups *groups);

/* Seat |instance| as the member of seat |asker| is to see it. */
struct wire_roll_seat roll_seat(const struct rolls *rolls, const struct group *group,
                                size_t instance, size_t asker);
/* True if the last member of that seat has ended in order, but without pvm_lvgroup(). */
bool roll_has_exited(const struct rolls *rolls, const struct group *group, size_t instance);
/* True if a member has gone without pvm_lvgroup(), and the member of seat |asker| has neither
 * settled that nor been told by a barrier. */
bool roll_has_untold_loss(const struct rolls *rolls, const struct group *group, size_t asker);

#endif
