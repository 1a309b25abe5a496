/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The compute nodes of one host, and which tasks go to which: docs/mpp.md.
 *
 * A pool has numbered nodes. A node is away until the machine's scheduler gave it to us, together
 * with others, as one allocation. A task has a place on a node: one of eight, so that node and
 * place fit in its tid. What a policy decides is in policy.c, a row for each: which nodes are asked
 * for, which tasks go where, when nodes are given back. Asking and giving back is done by others;
 * one request to the scheduler is under way at a time.
 */
#ifndef POOL_POOL_H
#define POOL_POOL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    POOL_NODE_BITS = 14,
    POOL_NODES_MAX = 1 << POOL_NODE_BITS,
    POOL_PLACES_MAX = 8,     /* of one node: three bits */
    POOL_CUBES_MAX = 10,     /* at once, as NX had it */
    POOL_PARTITION_MIN = 16, /* nodes, as the CM-5 had it */
    POOL_ERROR_BYTES = 256
};

#define POOL_ANY UINT32_MAX

enum pool_node_state {
    POOL_NODE_AWAY, /* not ours */
    POOL_NODE_HELD,
    POOL_NODE_LOST  /* ours, and dead */
};

struct pool_node {
    enum pool_node_state state;
    uint64_t allocation; /* that it came with; 0 = away */
    uint8_t taken;       /* a bit for each place */
};

struct pool_place {
    uint32_t node;
    uint32_t place;
};

/* What is asked of the scheduler: |count| nodes, those from |first| on, or any. */
struct pool_want {
    uint32_t first;
    uint32_t count;
};

struct pool;

enum pool_answer {
    POOL_PLACED, /* |places| has all, or, where the policy shares nodes out, as many as there are */
    POOL_ASKS,   /* |want| first, then ask again */
    POOL_FULL    /* no room, or more than there may be at once */
};

enum pool_return { POOL_KEEPS, POOL_RETURNS_IDLE, POOL_RETURNS_AT_ONCE };

struct pool_policy {
    const char *name;
    bool takes_at_start;      /* all its nodes, and keeps them */
    enum pool_return returns; /* an allocation without tasks */
    bool has_proxy;           /* a process of the service node carries what each group says */
    /* Chooses places for |count| tasks and counts them at *placed; takes none. */
    enum pool_answer (*place)(const struct pool *pool, uint32_t count, bool may_ask,
                              struct pool_place *places, uint32_t *placed, struct pool_want *want);
};

struct pool_config {
    const struct pool_policy *policy;
    uint32_t cubes_max;     /* 0 = POOL_CUBES_MAX */
    uint32_t partition_min; /* 0 = POOL_PARTITION_MIN */
};

struct pool {
    struct pool_config config;
    struct pool_node *nodes;
    uint32_t count;
    uint32_t round_shift; /* bits that a node's number needs */
};

/* partition, cube, default, nodes; NULL = there is none of that name. */
const struct pool_policy *pool_policy_find(const char *name);

/* |count| nodes, all away. 0; -1 with words when that cannot be, or without memory. */
int pool_init(struct pool *pool, const struct pool_config *config, uint32_t count,
              char error[POOL_ERROR_BYTES]);
void pool_fini(struct pool *pool);

/* Finds places for |count| tasks (room for as many at |places|) and takes them. |may_ask| false:
 * with what is held, for the scheduler has just refused. */
enum pool_answer pool_place(struct pool *pool, uint32_t count, bool may_ask,
                            struct pool_place *places, uint32_t *placed, struct pool_want *want);
/* The task is gone, and its process. */
void pool_leave(struct pool *pool, struct pool_place place);

/* |allocation| (not 0) came with |count| nodes, as |want| said or fewer; their numbers go to
 * |numbers|. Returns how many the pool could use. */
uint32_t pool_granted(struct pool *pool, const struct pool_want *want, uint64_t allocation,
                      uint32_t count, uint32_t *numbers);
/* An allocation with no task on it, after |after|: 0 = there is none. */
uint64_t pool_idle(const struct pool *pool, uint64_t after);
/* It was given back, or taken: its nodes are away. Tasks on them have left before. */
void pool_freed(struct pool *pool, uint64_t allocation);
/* No task goes there any more. */
void pool_lost(struct pool *pool, uint32_t number);
uint32_t pool_held(const struct pool *pool);

/* What of a tid says where its task is: three bits of place, then 14 whose lower ones are the
 * node's number and whose upper ones count how often tids of that place went round, so that none
 * comes again soon. */
uint32_t pool_address(const struct pool *pool, struct pool_place place, uint32_t round);
uint32_t pool_rounds(const struct pool *pool);
struct pool_place pool_place_of(const struct pool *pool, uint32_t address);

#endif
