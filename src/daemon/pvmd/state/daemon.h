/* SPDX-License-Identifier: BSD-3-Clause */
/* The state of the daemon's shell, and the way into the core. The shell turns I/O and timers into
 * events for the core (core/node.h) and performs the core's effects. It decides nothing about the
 * virtual machine. sim/shell.c is its counterpart in the simulator.
 *
 * Each room calls daemon_event(). The effects come back through |performers|, which pvmd/loop.c
 * fills, so no room needs to know one above it.
 *
 * All functions run on the thread of the event loop. perform_x() carries out EFFECT_X
 * (core/tables/effect.h). The x_start() functions return 0, or -1 if memory or descriptors run out.
 * A "turn" is one bounded round of work before the loop polls again. */
#ifndef PVMD_DAEMON_H
#define PVMD_DAEMON_H

#include "base/list.h"
#include "base/map.h"
#include "core/node.h"
#include "link/mesh.h"
#include "os/child.h"
#include "os/dir.h"
#include "os/dirwatch.h"
#include "os/logfile.h"
#include "os/loop.h"
#include "os/starter.h"
#include "os/starter_manual.h"
#include "os/udp.h"
#include "pvmd/state/config.h"
#include "pvmd/watchdog/watchdog.h"

/* The settings of EFFECT_CONFIGURE with variables expanded. The strings are owned. */
struct task_settings {
    char *search;
    char *node_search;  /* the search path for compute nodes: their own programs first */
    char *debugger;     /* NULL = none was named */
    bool has_directory; /* wd= or PVM_WD has named one */
};

/* These host options as variables for the tasks; "" = not given. They outlast a rejoin. */
struct host_size {
    char slots[32], gpus[32], load[64], memfree[64];
};

/* The progress of EFFECT_REJOIN. The core gets no events until it is complete. */
enum rejoin {
    REJOIN_NONE,
    REJOIN_DUE,    /* tasks are killed; the next turn drops connections and links */
    REJOIN_WAITING /* for the last process to end */
};

/* The files by which programs find the daemon: pvmd/names.h. */
struct names {
    struct dir_watch watch;
    uint64_t claim_at_ns; /* when to claim the missing link `here`; 0 = it exists */
    bool was_here;        /* the link pointed to this daemon at the last check */
    bool is_failing;      /* the failure is already logged */
};

/* How a daemon ended, beside its exit status. */
struct daemon_end {
    bool has_failed; /* it had joined, and then gave up */
    int halter_fd;   /* the connection of a task that waits in pvm_halt(); -1 = none */
};

struct daemon;
/* Performs one kind of effect. "performer perform_look;" declares the function perform_look(). */
typedef void performer(struct daemon *daemon, struct effect *effect);

struct daemon {
    const struct config *config;
    const char *name;     /* of this host in the table */
    const char *own_path; /* of this program */
    struct host_dir *dir;
    struct names names;
    struct logfile *logfile;
    const struct log_sink *log;
    struct watchdog *watchdog;
    struct pid_watch *watchdog_watch;
    struct loop_timer *watchdog_retry; /* restarts the watchdog after a failed fork */
    struct loop_timer *groups_timer;   /* NULL unless the watchdog knows tasks by their groups */
    struct map left_groups;            /* the groups that have outlived their tasks */
    uint64_t *recipients;              /* the peers that get our death notice */
    size_t recipient_count;
    bool death_notices_are_old; /* seal them again before the loop sleeps */
    uint64_t lease_until_ns;    /* UINT64_MAX = never */
    bool expiry_is_reported;    /* the core knows of the expiry */
    int starter_fd;             /* socket to the foreground process (daemonize.h), or -1 */
    struct loop_watch *starter_watch;
    bool has_joined;   /* at least once */
    bool uses_channel; /* a carrier needs that process's input and output */
    enum rejoin rejoin;
    uint64_t rejoin_at_ns; /* deadline of REJOIN_WAITING */
    struct loop *loop;
    struct loop_timer *timer;
    struct pid_watcher *pids;
    struct signal_probe *signal_probe; /* NULL but on a node of a Slurm job */

    struct node *node;
    uint64_t epoch;
    uint64_t steps; /* of the core whose effects are performed */
    struct effects effects;
    performer *const *performers; /* by the kind of effect */
    struct list posted;          /* events that arose while effects were performed: struct posted */
    uint64_t flushed_ns;         /* when datagrams last went out */
    bool stepping;
    bool tid_logged;

    struct mesh *mesh;
    struct udp *udp;
    struct carriers *carriers; /* pvmd/carry/carriers.h */
    struct map peers;          /* the set of the mesh's peer ids */

    int listener;
    struct loop_watch *listener_watch;
    struct loop_timer *listener_retry; /* resumes accepting after descriptors ran out */
    struct map conns;                  /* number -> struct conn */
    size_t sharing_conns;              /* of these, those that may share memory */
    struct list ready_conns;           /* those that need a turn */
    uint64_t next_conn;
    struct map barriers;     /* ticket -> shared-memory barrier: barrier.c */
    struct sharing *sharing; /* share.h; NULL until the first task attaches */

    struct errands *errands; /* for all that touches a path of the user's */
    struct children *children;
    struct task_settings tasks;
    struct host_size size;
    struct loop_timer *sweep_timer; /* descendants.h; NULL before EFFECT_SWEEP */
    uint64_t sweep_kill_ns;         /* when SIGKILL follows its SIGTERM */
    struct list batches;            /* hosts that wait in a queue: batch.h */
    struct node_pool *pool;         /* pool.h; NULL without a scheduler */
    struct remotes *remotes;        /* remote_node.h; NULL without remote compute nodes */
    struct aliases *aliases;        /* pvmd/hosts/lookup.h */
    struct deploys *deploys;        /* pvmd/hosts/deploy.h */
    struct starters *starters;
    struct manual *manual;
    size_t lookups;          /* names being resolved */
    struct list looks;       /* running debuggers: look.c */
    struct samples *samples; /* samples.h; NULL until the first inquiry */

    bool stopping;
    uint64_t peak_bytes; /* peak of queued bytes since the last trim */
    uint64_t trim_at_ns; /* when to return free heap memory to the system */
    uint64_t stop_at_ns; /* deadline for the exit */
    int status;
    struct daemon_end end;
};

/* Timestamps |event|, passes it to the core and performs the effects. If called while an effect is
 * being performed, it queues a copy; the event must then carry no slice and no addresses. */
void daemon_event(struct daemon *daemon, const struct event *event);
/* Logs |why| and begins to stop with status 1. For failures that would break an invariant. */
void daemon_give_up(struct daemon *daemon, const char *why);
/* Drops all queued events. */
void daemon_forget_posted(struct daemon *daemon);
/* Removes the socket, so that new programs find another daemon or start one. Idempotent. */
void daemon_withdraw(struct daemon *daemon);
/* True if work for tasks has delayed peers_flush() too long: peers need our signs of life. */
bool daemon_owes_flush(const struct daemon *daemon);

struct daemon_search {
    const char *file;
    const char *folders; /* valid until the next call */
};

/* The name and the folders to search for the |file| and |command| of a struct child_start. */
struct daemon_search daemon_search(const struct daemon *daemon, const char *file,
                                   const struct wire_caller *caller, bool is_for_node);

#endif
