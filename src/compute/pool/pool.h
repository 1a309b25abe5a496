/* SPDX-License-Identifier: BSD-3-Clause */
/* The compute nodes of one host and the placement of tasks on them (pvm-mpp(7)).
 *
 * A pool has numbered nodes. A node is "away" until the scheduler grants it as part of an
 * allocation. A task occupies a place on a node. A node has one for each processor, at least eight.
 * A policy (policy.c) decides which nodes to request, where tasks go and when to return nodes.
 *
 * This layer is pure and never blocks. Its caller, the core, has nodes allocated and freed, with
 * one request to the scheduler at a time. */
#ifndef POOL_POOL_H
#define POOL_POOL_H

#include "base/each.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    POOL_NODE_BITS = 14,
    POOL_NODES_MAX = 1 << POOL_NODE_BITS,
    POOL_TID_PLACES = 8,     /* a tid has three bits for the place */
    POOL_PLACES_MAX = 1024,  /* of one node */
    POOL_CUBES_MAX = 10,     /* at a time, as in Intel's NX */
    POOL_PARTITION_MIN = 16, /* nodes, as on the CM-5 */
    POOL_ERROR_BYTES = 256
};

#define POOL_ANY UINT32_MAX

enum pool_node_state {
    POOL_NODE_AWAY,  /* not allocated to us */
    POOL_NODE_ASKED, /* by a demand; it waits in the scheduler's queue */
    POOL_NODE_HELD,
    POOL_NODE_LOST /* allocated, but dead */
};

struct pool_node {
    enum pool_node_state state;
    uint64_t allocation; /* 0 = away */
    uint32_t demand;     /* the key of the run that it is reserved for (wire/demand.h), or 0 */
    uint32_t jobs, cpus, places; /* that it has for that run; places are for its tasks */
    uint32_t shares;             /* the jobs that really run at a time, under the run's -j */
    bool is_single_use;          /* its time might not do for later tasks */
    bool is_submitted;           /* Slurm has its request, so |jobs| is its size */
    bool is_draining;            /* it takes no new jobs */
    uint32_t slots;              /* all nodes get this many tasks before any gets more */
    uint32_t limit;              /* of its tasks */
    uint32_t tasks;
    uint8_t taken[POOL_PLACES_MAX / 8]; /* a bit for each place in use */
};

struct pool_capacity {
    uint32_t cpus;
    uint32_t tasks;  /* that the scheduler plans for the node; 0 = one for each processor */
    uint32_t life_s; /* until the time limit */
};

struct pool_place {
    uint32_t node;
    uint32_t place;
    uint32_t together; /* tasks of this spawn on the node; 0 = the node has other tasks too */
};

/* A request to the scheduler: |count| nodes starting at |first|, which may be POOL_ANY. */
struct pool_want {
    uint32_t first;
    uint32_t count;
    uint32_t cpus; /* on all of them together; 0 = whole nodes */
};

struct pool;

enum pool_answer {
    POOL_PLACED, /* all tasks are placed; the policy `nodes` may place fewer */
    POOL_ASKS,   /* request |want| from the scheduler, then call again */
    POOL_FULL    /* no room, or too many groups or cubes */
};

enum pool_return { POOL_KEEPS, POOL_RETURNS_IDLE, POOL_RETURNS_AT_ONCE };

struct pool_policy {
    const char *name;
    const char *rule;         /* explains a refusal to the user */
    bool takes_at_start;      /* allocates all nodes at the start */
    enum pool_return returns; /* when it frees an allocation without tasks */
    bool has_proxy;           /* each group talks to the daemon through a proxy */
    /* Chooses places for |count| tasks and counts them in *placed, without reserving them. */
    enum pool_answer (*place)(const struct pool *pool, uint32_t count, bool may_ask,
                              struct pool_place *places, uint32_t *placed, struct pool_want *want);
    bool takes_parts; /* of nodes, as large as the work needs */
};

struct pool_config {
    const struct pool_policy *policy;
    uint32_t cubes_max;     /* 0 = POOL_CUBES_MAX */
    uint32_t partition_min; /* 0 = POOL_PARTITION_MIN */
    uint32_t cpus;          /* of a node, unless pool_set_capacity() is called */
    uint32_t node_tasks;    /* the user's number of tasks for each node; 0 = by its processors */
};

struct pool {
    struct pool_config config;
    struct pool_node *nodes;
    uint32_t count;
    struct pool_node *extra; /* the last one, beyond the user's number (pool/coverage.h); or NULL */
    uint32_t round_shift;    /* bits that a node's number needs */
};

#define POOL_NODES_EACH(each, pool) ARRAY_EACH(each, (pool)->nodes, (pool)->count)

/* Finds partition, cube, default, nodes or parts. Returns NULL for any other name. */
const struct pool_policy *pool_policy_find(const char *name);

/* Creates |count| nodes, all away. Returns 0, or -1 with a message in |error| if the count is
 * invalid or memory runs out. Copies |config|. The policy `parts` gets one more node. */
int pool_init(struct pool *pool, const struct pool_config *config, uint32_t count,
              char error[POOL_ERROR_BYTES]);
void pool_fini(struct pool *pool);

/* Reserves places for |count| tasks and writes them to |places|, which needs room for |count|. Pass
 * |may_ask| false after a refusal of the scheduler, to use only the nodes already held. */
enum pool_answer pool_place(struct pool *pool, uint32_t count, bool may_ask,
                            struct pool_place *places, uint32_t *placed, struct pool_want *want);
/* Reserves up to |count| free places of |demand|, and returns how many. */
uint32_t pool_place_demanded(struct pool *pool, uint32_t demand, uint32_t count,
                             struct pool_place *places);
/* Moves the |count| reserved |places| to the held nodes with these |numbers|. Returns false, and
 * leaves them as they are, if a node would exceed its limit. */
bool pool_move(struct pool *pool, const uint32_t *numbers, uint32_t count,
               struct pool_place *places);
/* Returns the node's first free place after skipping |skipped| free ones. */
uint32_t pool_free_place(const struct pool_node *node, uint32_t skipped);
/* Returns true if the nodes already held have room for |count| tasks. Overwrites |places|. */
bool pool_has_room(const struct pool *pool, uint32_t count, struct pool_place *places);
/* Frees |place| after the task and its process have ended. */
void pool_leave(struct pool *pool, struct pool_place place);

/* Records that |allocation| (not 0) granted |count| nodes, at most those in |want|. Writes their
 * |numbers| and returns how many the pool could use. */
uint32_t pool_granted(struct pool *pool, const struct pool_want *want, uint64_t allocation,
                      uint32_t count, uint32_t *numbers);
void pool_set_capacity(struct pool *pool, uint32_t number, struct pool_capacity capacity);
/* Returns the lowest allocation above |after| that has no task and no demand, or 0. */
uint64_t pool_idle(const struct pool *pool, uint64_t after);
/* Marks the nodes of a freed or revoked allocation as away. Their tasks must have left. */
void pool_freed(struct pool *pool, uint64_t allocation);
/* Marks a node as dead, so that it gets no more tasks. */
void pool_lost(struct pool *pool, uint32_t number);
/* Marks dead nodes without tasks as away, so that others can take their numbers. Dead allocations
 * must have been freed. A cube keeps its dead nodes until it is freed. */
void pool_forget_lost(struct pool *pool);
/* Returns the number of nodes that the user allows. */
uint32_t pool_size(const struct pool *pool);
uint32_t pool_held(const struct pool *pool);
uint32_t pool_tasks(const struct pool *pool);

/* Returns the part of a tid that locates its task: three bits of place, then 14 bits. The lower
 * ones of these hold the node's number. The upper ones hold |round|, which counts reuses of the
 * place modulo pool_rounds(), so that a tid does not recur soon. Places that are equal modulo
 * eight share their rounds. */
uint32_t pool_address(const struct pool *pool, struct pool_place place, uint32_t round);
uint32_t pool_rounds(const struct pool *pool);

#endif
