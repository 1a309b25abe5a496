/* SPDX-License-Identifier: BSD-3-Clause */
/* The replicated set of applied requests (Raft's client sessions). It makes a request that was
 * proposed twice act once, and keeps its answer for a requester that receives a snapshot instead of
 * the command.
 *
 * A request is identified by (asker, lane, number). Each daemon numbers its requests from 1 in each
 * lane. Every request also carries a floor: all lower numbers are answered and can be forgotten. At
 * most COMMANDS_OPEN_MAX numbers lie at or above the floor, which bounds the set. See
 * core/replicated/command.h. */
#ifndef CORE_TABLES_APPLIED_H
#define CORE_TABLES_APPLIED_H

#include "base/list.h"
#include "base/map.h"
#include "wire/msgs.h"

enum { COMMANDS_OPEN_MAX = 64 }; /* proposed and not yet applied, of one daemon in one lane */

/* Independent sequences of requests. A long request, such as adding hosts, may take the master a
 * minute; a short one is appended at once. */
enum command_lane { COMMAND_LONG, COMMAND_SHORT, COMMAND_LANES };

struct command_id {
    uint64_t asker;         /* epoch of the requesting daemon; 0 = none */
    enum command_lane lane;
    uint64_t number;
    uint64_t floor;
};

/* A request above the floor. */
struct applied_request {
    uint64_t number;
    uint8_t *answer; /* NULL = none is kept */
    size_t length;
};

struct applied_lane {
    uint64_t floor;
    struct applied_request *known; /* ascending number, fewer than COMMANDS_OPEN_MAX */
    size_t count;
    size_t capacity;
};

struct applied_asker {
    struct list link;
    uint64_t asker;
    struct applied_lane lanes[COMMAND_LANES];
};

struct applied {
    struct list askers;     /* struct applied_asker, in the order of their first request */
    struct map by_asker;
};

void applied_init(struct applied *applied);
void applied_fini(struct applied *applied);

/* True if |id| must not act: it was applied, lies below the floor, or is invalid. */
bool applied_knows(const struct applied *applied, const struct command_id *id);
/* Adds the unknown |id| and drops entries below its floor. Returns 0, or -1 without memory. */
int applied_note(struct applied *applied, const struct command_id *id);
/* Stores a copy of the answer, once, after applied_note(). Returns 0, or -1 without memory. */
int applied_keep_answer(struct applied *applied, const struct command_id *id, const void *answer,
                        size_t length);
/* The stored answer, valid until the next change; .data is NULL if there is none. */
struct wire_bytes applied_answer(const struct applied *applied, const struct command_id *id);
/* Drops all requests of the removed host |asker|. */
void applied_forget(struct applied *applied, uint64_t asker);

/* The whole set as records that point into |applied| and |arena|. 0, -1 without memory. */
int applied_save(const struct applied *applied, struct arena *arena,
                 struct wire_applied_list *askers);
/* Replaces the set. Returns 0, or -1 without memory or for invalid records. */
int applied_restore(struct applied *applied, const struct wire_applied_list *askers);

#endif
