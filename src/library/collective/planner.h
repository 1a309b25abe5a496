/* SPDX-License-Identifier: BSD-3-Clause */
/* All algorithms share the steps of a plan, and the meeting. That leads up a tree in each
 * station, across the core in rounds, and down again. Members are named by position. */
#ifndef COLLECTIVE_PLANNER_H
#define COLLECTIVE_PLANNER_H

#include "collective/plan.h"

enum {
    /* A message in shared memory costs less than a round, in which a member may lose its processor.
     * So there four members exchange at once, and up to SPREAD_MEMBERS_MAX need no leader. */
    NEAR_RADIX = 4,
    SPREAD_MEMBERS_MAX = 64,
    ROUNDS_MAX = 32,
    HOP_BYTES = 16 * 1024 /* take about as long on a link as one message takes to cross it */
};

/* This member's place in a tree. Each subtree is a range of positions that begins with its root. */
struct family {
    int parent; /* -1 = none */
    int count;
    int children[NEAR_RADIX + 2]; /* ascending, and then the end of this member's subtree */
};

/* A *station* is a site, or else one member of the only site. Its first member is its leader. */
struct planner {
    struct plan *plan;
    struct plan_task task;
    int members; /* of its line */
    bool has_failed;
    bool is_spread;               /* each member is a station */
    bool is_flat;                 /* positions follow the instances, whatever the sites */
    size_t *starts[PLAN_BUFFERS]; /* of uneven parts, and then their end; else NULL */
    int stations;
    int station; /* of this member */
    int core;    /* so many stations exchange; each other one is a child of its neighbour */
    struct family family;
    struct span {
        size_t first, end;
    } sent[PLAN_BUFFERS]; /* covers the items sent since the last step that reclaims */
};

/* In a round, |radix| stations of the core exchange with each other. They are |span| apart. */
struct round {
    int first;
    int span;
    int radix;
    int own; /* this station's number among them */
};

/* One message of the meeting. Up and across, its sender has heard of the positions [first, end).
 * Down, these are the receiver's subtree. */
struct edge {
    enum { EDGE_UP, EDGE_ACROSS, EDGE_DOWN } way;
    enum plan_kind kind;
    int peer;
    int first, end;
};

struct edges {
    size_t count;
    struct edge items[2 * (NEAR_RADIX + 2 + ROUNDS_MAX)];
};

/* As mem_calloc(). With NULL the plan has failed. */
void *planner_allocate(struct planner *planner, int count, size_t size);
/* Call it where a lean plan is the better one. Returns true if the task allows it. */
bool planner_choose_lean(struct planner *planner);

static inline bool is_power_of_two(int number)
{
    return (number & (number - 1)) == 0;
}

/* ---- places ---- */

static inline struct plan_place place_at(enum plan_buffer buffer, size_t first)
{
    return (struct plan_place){buffer, first};
}

static inline struct plan_place place_behind(struct plan_place place, size_t count)
{
    return place_at(place.buffer, place.first + count);
}

/* Room for |count| items in PLAN_WORK that no step has used. */
struct plan_place planner_reserve(struct planner *planner, size_t count);
/* The place of part number |part|, and the items in the parts [first, end). */
struct plan_place planner_part(const struct planner *planner, enum plan_buffer buffer, int part);
size_t planner_items(const struct planner *planner, enum plan_buffer buffer, int first, int end);
/* Lays out parts of |counts|, unless NULL: by instance, but in PLAN_WORK by position. */
void planner_lay_out(struct planner *planner, enum plan_buffer buffer, const int *counts);
int planner_instance(const struct planner *planner, int position);
/* True if a part has more than |bytes|. */
bool planner_is_longer(const struct planner *planner, size_t bytes);

/* ---- steps ---- */

/* Appends |step|, as several if its message would be too long. */
void planner_add(struct planner *planner, struct plan_step step);
/* Sends from or receives to |place|. */
void planner_message(struct planner *planner, enum plan_kind kind, int position,
                     struct plan_place place, size_t count);
void planner_send(struct planner *planner, int position, struct plan_place from, size_t count);
/* The same for items that later steps change without waiting for an answer to this message. */
void planner_send_reused(struct planner *planner, int position, struct plan_place from,
                         size_t count);
void planner_receive(struct planner *planner, int position, struct plan_place to, size_t count);
void planner_copy(struct planner *planner, struct plan_place to, struct plan_place from,
                  size_t count);
/* to = to op from */
void planner_combine(struct planner *planner, struct plan_place to, struct plan_place from,
                     size_t count);

/* ---- the meeting ---- */

/* The size of a full subtree below the root of [first, end), within a station. */
int planner_share_of_child(int first, int end);
bool planner_is_one_small_site(const struct planner *planner);
/* Finds this member's family, and its |rounds| if it has no parent. Returns their number. */
int planner_join_core(struct planner *planner, struct round *rounds);
/* The first position of station |index| of the core, or for |core| the end of the line. */
int planner_core_position(const struct planner *planner, int index);
/* The position of station |number| of the round. */
int planner_partner(const struct planner *planner, const struct round *round, int number);

/* The number of the |turn|th partner. Each station begins with a different partner. */
static inline int number_in_turn(const struct round *round, int turn)
{
    return (round->own + turn) % round->radix;
}

/* Joins the core, and lists this member's messages in their order. */
void planner_list_edges(struct planner *planner, struct edges *edges);
/* The same for the tree of this member's site alone, whose leader then has no parent. */
void planner_list_site_edges(struct planner *planner, struct edges *edges);
/* As planner_list_edges(), with the shortcut if the task allows it. A site outside the core then
 * sends both to its parent and to the parent's first partner, so the first round does not wait for
 * that site. This saves one hop, and leaves as many as a barrier has. */
void planner_list_shortcut_edges(struct planner *planner, struct edges *edges);
/* Adds a message without items for each of the |edges|. */
void planner_meet_along(struct planner *planner, const struct edges *edges);
/* Adds a meeting without items. */
void planner_meet(struct planner *planner);
/* Passes the |count| items of |buffer| down the tree that this member has joined last. */
void planner_hand_down(struct planner *planner, enum plan_buffer buffer, size_t count);

#endif
