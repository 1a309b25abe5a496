/* SPDX-License-Identifier: BSD-3-Clause */
/* The simulated world: a virtual clock, a queue of events, the hosts, and a random stream for each
 * purpose. Time jumps from one event to the next, so a run depends only on its seed and script. A
 * world belongs to one thread and owns everything in it.
 *
 * Read next: net.h, host.h, proc.h, task.h, then script.h and swarm.h. */
#ifndef SIM_WORLD_H
#define SIM_WORLD_H

#include "base/heap.h"
#include "base/list.h"
#include "base/rng.h"
#include "pool/pool.h"
#include "core/tables/effect.h"
#include "sim/event.h"
#include "sim/fault.h"
#include "sim/net.h"
#include "sim/promise.h"
#include "sim/trace.h"

#include <stdbool.h>
#include <stdint.h>

#define SIM_NS_PER_US UINT64_C(1000)
#define SIM_NS_PER_MS UINT64_C(1000000)
#define SIM_NS_PER_S UINT64_C(1000000000)

struct sim_host;
struct sim_world;

/* The random streams. */
enum sim_stream {
    SIM_STREAM_WIRE, SIM_STREAM_FAULTS, SIM_STREAM_WORKLOAD, SIM_STREAM_NODES, SIM_STREAM_CLOCKS,
    SIM_STREAM_SETTINGS, SIM_STREAM_GROUPS, SIM_STREAM_CONTEXTS,
    SIM_STREAM_POOL
};

struct sim_settings {
    uint64_t receive_buffer_bytes; /* of each daemon's UDP socket, as the kernel counts */
    uint64_t datagram_work_ns;     /* on a shared processor (processor.h); 0 = each has its own */
    uint64_t reports_unreachable;  /* 1: a datagram to nobody brings an ICMP error */
    uint64_t conn_buffer_bytes;    /* each way of a task's socket */
    uint64_t flow_window_bytes;
    uint64_t mcast_chains;         /* that every multicast takes; 0 = default */
    uint64_t mcast_width;          /* copies that a multicast's source sends; 0 = default */
    uint64_t log_entries_max;      /* before compaction; 0 = default */
    uint64_t piece_bytes;          /* of mailbox messages and snapshots; 0 = default */
    uint64_t queue_bytes_max;
    uint64_t tid_count;            /* as in struct node_config */
    uint64_t numbers_left;
    uint64_t dead_after_ns;
    uint64_t majority_wait_ns;     /* 0 = default */
    uint64_t rekey_after_ns;
    uint64_t join_timeout_ns;
    uint64_t shares_memory;        /* 1: tasks may attach */
    uint64_t shares_always;        /* 1: they attach to each receiver */
    uint64_t drift_ppm_max;        /* for the clocks of new hosts */
    uint64_t same_address;         /* 1: a daemon gets the port that the last one there had */
    uint64_t mobile;               /* 1: founders are mobile */
    uint64_t temporary;            /* 1: masters found a temporary virtual machine */
    uint64_t carries;              /* 1: new daemons have carriers (carrier.h) */
    uint32_t nodes;       /* compute nodes that each host has; 0 = it is an ordinary one */
    const char *policy;   /* for the compute nodes: pool/pool.h */
    uint32_t tasks_max;
    uint32_t datagram_bytes_max;
    const char *hostfile; /* text for masters created from now on; "" = none */
};

struct sim_world {
    uint64_t seed;
    uint64_t now_ns;
    uint64_t events_run;
    uint64_t processor_free_ns; /* when all in its queue have had their turn: processor.h */
    uint64_t serial; /* the source of unique numbers */
    struct heap heap;
    struct effects effects; /* of the current step */
    struct arena arena;     /* for decoding traced messages */
    struct list hosts; /* every host there ever was, oldest first */
    struct list streams; /* likewise: ssh.h */
    struct map epochs; /* current or former epoch -> struct sim_host */
    struct rng wire, faults_rng, workload, nodes, clocks, settings_rng;
    struct rng groups_rng, contexts_rng;
    struct sim_settings settings;
    struct sim_trace trace;
    struct sim_net net;
    struct sim_faults faults;
    struct sim_promises promises;
    struct sim_team *team;     /* sim/team_member.h; NULL = none */
    uint32_t program_runs[16]; /* starts of each program, for naming its tasks */
    bool stuck;                /* a script waited for quiet and it never came */
    char hostfile_text[4096];  /* storage for settings.hostfile */
};

/* NULL without memory. */
struct sim_world *sim_world_create(uint64_t seed);
/* Frees hosts, tasks, everything in flight. */
void sim_world_destroy(struct sim_world *world);

void sim_event_init(struct sim_event *event, struct sim_host *host,
                    void (*run)(struct sim_world *, struct sim_event *),
                    void (*cancel)(struct sim_event *));
/* Queues or moves |event| to |at_ns| (the past counts as now). */
void sim_at(struct sim_world *world, struct sim_event *event, uint64_t at_ns);
void sim_after(struct sim_world *world, struct sim_event *event, uint64_t delay_ns);
/* Takes |event| out of wherever it waits; |cancel| is not called. */
void sim_forget(struct sim_world *world, struct sim_event *event);
/* Runs the earliest event due by |until_ns|. If there is none, advances to that time and returns
 * false. */
bool sim_step(struct sim_world *world, uint64_t until_ns);
/* Runs everything that is due within |duration_ns|. */
void sim_run_for(struct sim_world *world, uint64_t duration_ns);
/* Returns false if the world is not quiet within |limit_ns|. */
bool sim_run_until_quiet(struct sim_world *world, uint64_t limit_ns);
/* True if no request, start or byte is in flight, all host tables agree, and all tasks are idle.
 * Otherwise *|why| gives the reason, valid until the next call. */
bool sim_world_is_quiet(const struct sim_world *world, const char **why);

/* The living host of that name, or NULL. */
struct sim_host *sim_world_host(const struct sim_world *world, const char *name);
size_t sim_world_host_count(const struct sim_world *world); /* running hosts */

#define SIM_TELL(world, class, actor, ...)                                                        \
    sim_trace_line(&(world)->trace, class, (world)->now_ns, actor, __VA_ARGS__)

#endif
