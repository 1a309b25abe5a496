/* SPDX-License-Identifier: BSD-3-Clause */
/* The rules of the virtual machine as one state machine: one event in, a list of effects out.
 *
 * A node holds all the state of one daemon: host table, tasks, open requests, watches and routes.
 * pvmd and the simulator run the same code. It never blocks or reads a clock, and calls back only
 * for random bytes and log lines. It is not reentrant. Read event.h and effect.h first, then
 * state.h. */
#ifndef CORE_NODE_H
#define CORE_NODE_H

#include "base/log.h"
#include "base/ports.h"
#include "core/state/node_role.h"
#include "core/tables/effect.h"
#include "core/tables/event.h"

struct node;

/* Compute nodes of this host: core/tasks/mpp.h. */
struct mpp_config {
    const struct pool_policy *policy; /* NULL = an ordinary host */
    uint32_t cubes_max;               /* 0 = the default of pool/pool.h; likewise partition_min */
    uint32_t partition_min;
    uint32_t cpus, node_tasks;        /* as in struct pool_config */
    const char *fabric;               /* PVM_FABRIC of tasks on nodes; NULL = none */
};

/* Up to this fraction of queue_bytes_max, messages from other hosts that wait for one task hold up
 * none for others. */
enum { NODE_SPARE_PARTS = 4 };

struct node_config {
    bool is_founder;             /* creates a new virtual machine; otherwise it joins one */
    bool was_founder;            /* before it joined again */
    bool is_mobile;              /* this computer may be closed: core/hosts/laptop.h */
    bool is_temporary;           /* that machine: core/replicated/holders.h */
    const char *name;            /* of this host in the table */
    const char *arch;            /* "LINUX64" */
    uint32_t signature;
    int32_t speed;
    uint32_t number;             /* 1 for a founder; otherwise provisional until it has joined */
    uint64_t epoch;              /* random id of this incarnation; the master picks a new host's */
    uint8_t public_key[WIRE_KEY_BYTES];
    const struct wire_address *addresses; /* of our own socket, best first */
    size_t address_count;
    /* joining: the master that started us */
    uint64_t master_epoch;
    uint8_t master_key[WIRE_KEY_BYTES];
    const struct wire_address *master_addresses;
    size_t master_address_count;
    uint64_t join_timeout_ns;    /* longest wait for the master; 300 s (DMN-4) */
    uint64_t welcome_timeout_ns; /* a shorter one for its first message; 0 = none */
    uint64_t dead_after_ns;      /* a silent host is removed within this; 0 = 20 s */
    uint64_t majority_wait_ns;   /* longest wait without a majority; 0 = 24 h */
    /* founder: the text of its hostfile ("" = none) and its name for messages */
    const char *hostfile_name;
    const char *hostfile_text;
    uint64_t flow_window_bytes;  /* limit of unacknowledged bytes in our memory, per flow */
    uint64_t queue_bytes_max;    /* limit of undelivered bytes; senders pause above it */
    uint32_t mcast_width;        /* most hosts that get a multicast from its source; 0 = 8 */
    uint32_t mcast_chains;       /* that every multicast takes; 0 = by its length and the links */
    uint32_t log_entries_max;    /* before the log is compacted; 0 = 256 */
    uint32_t log_part_bytes;     /* of a snapshot in one message; 0 = 1 MiB */
    bool shares_memory;          /* tasks with our data signature may use shared memory */
    bool has_files;              /* the shell performs EFFECT_PROGRAM_*: core/tasks/programs.h */
    struct ports ports;          /* a range is passed on to tasks for their direct routes */
    uint8_t seal;                /* cipher between hosts, passed on to tasks: link/seal.h */
    const char *const *services; /* command lines of services to start here (DMN-12) */
    size_t service_count;
    const char *setup; /* its own setup=, or NULL */
    const char *user;  /* the name of its account, or NULL */
    const char *login_record; /* core/add/identify.h; NULL if nobody has logged in to start it */
    const char *task_socket; /* for tasks that a tasker starts; NULL = they find it themselves */
    uint32_t tasks_max;          /* PVM_MAX_TASKS, 0 = no limit but the tid space */
    /* For tests of numbers that come round. 0 = all tids, and counters that start at 1. */
    uint32_t tid_count;          /* local numbers for tasks */
    uint32_t numbers_left;       /* before each counter comes round for the first time */
    struct mpp_config mpp;
    /* random bytes fit for keys and cookies */
    void (*random_bytes)(void *context, uint8_t *bytes, size_t length);
    void *random_context;
    const struct log_sink *log;
};

/* Copies |config|. Returns NULL without memory, or after logging why |config| is invalid. */
struct node *node_create(const struct node_config *config);
void node_destroy(struct node *node);
/* Destroys |node| and returns its successor, which has a new epoch. Call after performing
 * EFFECT_REJOIN. On EVENT_START the new node asks the old voters to admit it as a new host, and
 * stops with a message if none does within a minute. Without memory, returns NULL and leaves |node|
 * unchanged. */
struct node *node_rejoin(struct node *node);
/* Handles one event and appends to |effects|, which the caller has reset. Without memory the
 * request concerned ends with PvmNoMem; if an invariant would break, the last effect is
 * EFFECT_STOP. */
void node_step(struct node *node, const struct event *event, struct effects *effects);
/* When EVENT_DEADLINE is due; UINT64_MAX = no deadline. */
uint64_t node_deadline(const struct node *node);

/* ---- read-only views, for the shell; tests have more in sim/probe.h ---- */

bool node_is_halting(const struct node *node);
bool node_is_member(const struct node *node); /* it is in the host table */
uint64_t node_epoch(const struct node *node);
const char *node_host_name(const struct node *node, uint64_t epoch); /* NULL if unknown */
uint64_t node_queued_bytes(const struct node *node);
/* The tid a connection has, 0 = not enrolled. */
uint32_t node_conn_tid(const struct node *node, uint64_t conn);
/* The latest time of a frame that has had to wait for the connection's socket, or 0. */
uint64_t node_conn_backlog_time(const struct node *node, uint64_t conn);
/* The connection of the task of a child, 0 = none. */
uint64_t node_child_conn(const struct node *node, uint64_t ticket);

#endif
