/* SPDX-License-Identifier: BSD-3-Clause */
/* One simulated host: a real node and mesh, a clock, a watchdog (watchdog.h) and processes
 * (proc.h). shell.h drives the node. The world owns the host and keeps it after its end, so
 * pointers to it stay valid. */
#ifndef SIM_HOST_H
#define SIM_HOST_H

#include "core/tables/answer.h"
#include "core/node.h"
#include "link/mesh.h"
#include "sim/carrier.h"
#include "sim/clock.h"
#include "sim/watchdog.h"
#include "sim/net.h"
#include "sim/probe.h"
#include "sim/world.h"

#include <stdbool.h>
#include <stdint.h>

enum sim_host_state { SIM_HOST_RUNNING, SIM_HOST_STOPPED, SIM_HOST_KILLED, SIM_HOST_CRASHED };

/* Reasons for which a running host is paused; a bit mask. */
enum sim_standstill {
    SIM_DAEMON_STOPPED = 1, /* SIGSTOP to the daemon alone */
    SIM_SUSPENDED = 2,      /* the machine sleeps and loses incoming datagrams */
    SIM_STARVED = 4         /* others have the processor */
};

struct sim_host {
    struct list link;
    struct sim_world *world;
    enum sim_host_state state;
    uint32_t standstill; /* enum sim_standstill */
    bool settling;       /* inside sim_host_settle() */
    bool rejoins;        /* EFFECT_REJOIN is pending */
    bool unresponsive;           /* its socket is dead: never hears from its master */
    bool stopping;       /* flushing its links after EFFECT_STOP */
    bool disk_full;      /* log lines are dropped */
    uint64_t stop_by_ns;
    int32_t stop_status;
    char name[64];
    uint32_t place;
    uint64_t serial;
    uint64_t life;       /* counts rejoins; events from before the last one are dropped */
    uint64_t epoch;
    uint32_t tid;        /* number in the host part of a tid */
    struct mesh_address address;
    bool has_moved; /* from the address that the host table has */
    struct sim_clock clock;
    struct node *node;   /* NULL once it is gone */
    struct mesh *mesh;
    uint8_t private_key[SEAL_KEY_BYTES];
    const struct seal_crypto *crypto;
    struct rng rng;      /* its random bytes */
    struct log_sink log;
    struct sim_watchdog watchdog;
    struct sim_carriers carriers;

    struct sim_socket socket;
    uint64_t busy_until_ns; /* the daemon reads its socket at a bounded rate */
    uint64_t turn_ns;       /* at the shared processor: processor.h */
    uint64_t work_done;
    uint64_t processes_started; /* tasks and daemons */
    struct sim_event receive_turn;
    struct sim_event node_timer;
    struct sim_event mesh_timer;
    struct sim_event stop_turn;
    struct sim_event starve_turn;
    uint64_t starve_ns;     /* the period of starvation; 0 = none */
    uint64_t starve_until_ns;
    uint64_t timer_at_ns; /* when a timer ran last, and how often at that moment */
    uint32_t timer_turns;
    struct list held;    /* events that wait until it goes on */

    struct list procs;   /* struct sim_proc */
    uint32_t descendants; /* processes that tasks have forked; they ignore SIGTERM */
    struct map conns;    /* number -> struct sim_conn */
    struct map starts;   /* tickets of EFFECT_HOST_START under way */
    struct map allocations; /* ticket -> how many compute nodes: pool.h */
    struct map pages;       /* page.h */
    uint64_t next_conn;
    uint32_t next_pid;
    size_t under_way;    /* open starts and lookups; 0 in a quiet world */
    uint64_t bad_frames; /* frames from a peer that could not be decoded */

    /* for the checkers: promise_host.c */
    uint64_t born_ns;
    bool leaving;        /* its deletion or stop was requested */
    bool removed;        /* a leader has removed it, under the epoch it has now */
    uint64_t removed_ns;
    uint64_t listed_epoch; /* under which it was last in the newest host table */
    uint64_t unlisted_epoch; /* and under which it last left that table */
    uint64_t dropped_epoch; /* under which a host dropped it while it was joining */
    bool suspended;      /* at the last check */
    uint64_t troubled_ns; /* when a fault last affected it */
    uint64_t struck_ns;   /* when random_faults.c last chose it; 0 = never */
    uint64_t leads;       /* the term that it leads, 0 = none */
    uint64_t applied;     /* last log index seen applied by it */
};

#define SIM_ARCH "LINUX64"
enum { SIM_SIGNATURE = 4230209 }; /* data signature of every simulated machine */

/* Creates a host with a socket but no node. |epoch| 0 draws a new one; |ip| NULL uses the address
 * of its place (net.h). Returns NULL without memory. */
struct sim_host *sim_host_create(struct sim_world *world, const char *name, const uint8_t *ip,
                                 uint64_t epoch);
/* Completes |config| from the world's settings and starts the node. Returns -1 without memory. */
int sim_host_begin(struct sim_host *host, struct node_config *config);
/* Where its socket is; points into |host|. */
void sim_host_address(const struct sim_host *host, struct wire_address *address);
/* A master; its hostfile is the world's settings.hostfile. NULL without memory. */
struct sim_host *sim_host_create_master(struct sim_world *world, const char *name);
/* For sim_world_destroy() only. */
void sim_host_destroy(struct sim_host *host);

static inline bool sim_host_is_running(const struct sim_host *host)
{
    return host->state == SIM_HOST_RUNNING;
}

/* Can its daemon run now? */
static inline bool sim_host_is_awake(const struct sim_host *host)
{
    return sim_host_is_running(host) && !host->standstill;
}

/* Can its other processes run now? */
static inline bool sim_host_has_power(const struct sim_host *host)
{
    return sim_host_is_running(host) && !(host->standstill & (SIM_SUSPENDED | SIM_STARVED));
}

/* Was it removed, and can it reach no voter because all are new or have moved? It would give up
 * only long after the run. */
bool sim_host_is_stranded(const struct sim_host *host);
/* May |event| run now? */
bool sim_host_may(const struct sim_host *host, const struct sim_event *event);
/* The host runs the events that it held back, as far as its state now allows. */
void sim_host_release(struct sim_host *host);

static inline uint64_t sim_host_now(const struct sim_host *host)
{
    return sim_clock_local(&host->clock, host->world->now_ns);
}

/* The host that has or had that epoch, or NULL. */
struct sim_host *sim_host_of_epoch(const struct sim_world *world, uint64_t epoch);
void sim_host_set_epoch(struct sim_host *host, uint64_t epoch);

/* Cuts the power; no death notice is sent. */
void sim_host_crash(struct sim_host *host);
/* kill -9 of the daemon: the watchdog acts. */
void sim_host_kill(struct sim_host *host);
/* Add or remove a reason to pause. */
void sim_host_halt(struct sim_host *host, enum sim_standstill why);
void sim_host_go_on(struct sim_host *host, enum sim_standstill why);
/* For |duration_ns| it runs only for a moment out of every |period_ns|; 0 ends that. */
void sim_host_starve(struct sim_host *host, uint64_t period_ns, uint64_t duration_ns);
void sim_host_drift(struct sim_host *host, int64_t drift_ppm);
/* SIGTERM to the daemon. */
void sim_host_terminate(struct sim_host *host);
/* Performs EFFECT_REJOIN. */
void sim_host_rejoin(struct sim_host *host);
/* Performs EFFECT_STOP: flushes the links for a limited time, then ends the daemon. */
void sim_host_stop(struct sim_host *host, int32_t status);

#endif
