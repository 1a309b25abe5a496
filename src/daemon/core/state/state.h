/* SPDX-License-Identifier: BSD-3-Clause */
/* The fields of struct node. The shells do not include this header.
 *
 * All of core/ follows the same rules, which the other headers do not repeat:
 * - Functions run inside node_step() (or while the node is created or destroyed) and never block.
 * - A handler borrows its event or message for the call. node->scratch is freed after each step.
 * - A request that runs out of memory ends with PvmNoMem. If an effect or a log entry would be
 *   lost, node_fatal() stops the daemon instead. */
#ifndef CORE_STATE_STATE_H
#define CORE_STATE_STATE_H

#include "base/heap.h"
#include "base/str.h"
#include "base/time_units.h"
#include "core/hosts/alive.h"
#include "core/hosts/halt.h"
#include "core/state/handlers.h"
#include "core/tables/host.h"
#include "hostfile/hostfile.h"
#include "core/hosts/join.h"
#include "core/hosts/laptop.h"
#include "core/tables/lost.h"
#include "core/hosts/master.h"
#include "core/hosts/suspend.h"
#include "core/messages/conn.h"
#include "core/messages/peer.h"
#include "core/node.h"
#include "core/state/node_io.h"
#include "core/state/node_state.h"
#include "core/replicated/command.h"
#include "core/groups/group_call.h"
#include "core/replicated/holders.h"
#include "core/tables/mbox.h"
#include "core/replicated/service.h"
#include "core/groups/shm_barrier.h"
#include "core/state/sources.h"
#include "core/messages/context.h"
#include "core/tasks/ended.h"
#include "core/tasks/launch.h"
#include "core/tasks/mpp.h"
#include "core/tasks/retire.h"
#include "core/state/task.h"
#include "core/tasks/tasker.h"
#include "core/tasks/tracing.h"
#include "core/state/timer.h"
#include "core/teams/table.h"
#include "detect/detect.h"
#include "log/log.h"
#include "wire/reason.h"
#include "wire/status.h"

enum { MCASTS_DONE = 256 }; /* finished multicasts remembered to detect duplicates */

#define STALL_NS (NS_PER_S / 2)           /* a step this late: the daemon was not running */
#define HALT_TASKS_NS NS_PER_S            /* between SIGTERM and SIGKILL */
#define HALT_SWEEP_NS (10 * NS_PER_S)     /* for the descendants of tasks to be gone */
#define HALT_HOSTS_NS (2 * NS_PER_S)      /* for the other hosts to halt */
#define ADD_ANSWER_NS (2 * NS_PER_S)      /* for all hosts to apply the new table */
#define ADD_ITEM_NS (90 * NS_PER_S)       /* from the start of a host to its DM_READY */
#define HOSTER_ITEM_NS (300 * NS_PER_S)   /* the same through a hoster */
#define PARTING_NS (2 * NS_PER_S)         /* for a deleted host to send its goodbye */
#define LINGER_NS NS_PER_S                /* for the socket of a dead process to close */
#define DEAD_AFTER_NS (20 * NS_PER_S)     /* default of node_config.dead_after_ns */
#define MAJORITY_WAIT_NS (24 * 3600 * NS_PER_S) /* default of node_config.majority_wait_ns */
#define HALT_ASK_NS NS_PER_S              /* for the master to order a requested halt */
#define READY_AGAIN_NS NS_PER_S           /* between two DM_READY of a new host */
#define CALL_AFTER_NS (NS_PER_S / 4)      /* before a new host calls the master itself */
#define REJOIN_NS (60 * NS_PER_S)         /* for a removed host to be admitted again */
#define REJOIN_AGAIN_NS NS_PER_S          /* between two of its attempts */
#define LOG_RESEND_NS (3 * NS_PER_S)
#define MPP_IDLE_NS (10 * NS_PER_S)       /* before idle compute nodes are released */

/* Exit statuses of the daemon besides a signal's number. */
enum { EXIT_STATUS_OK = 0, EXIT_STATUS_FAILED = 1 };

enum { SIGNAL_KILL = 9, SIGNAL_TERM = 15 };

struct waits {
    struct list all;     /* struct wait, oldest first */
    struct map by_number;
    uint32_t last_number;
    const struct wait_rule *rules; /* by kind */
};

struct watches {
    struct map lists; /* (subject, watcher) -> struct list: core/tasks/notify.h */
    struct list all;  /* struct watch, oldest first */
    size_t count;
};

/* The master's work in progress. tools/rooms.txt names the files that may touch each part. */
struct adding {
    struct list jobs;      /* struct add_job */
    struct reason_lines reasons; /* about the founder's hostfile, until a task fetches them */
    struct strbuf account; /* the records of ended jobs: core/add/add_progress.h */
    struct map meanings;   /* host_spec_key() -> the name of a host: core/add/identify.h */
    uint64_t told_term;    /* the master of this term has the record of our login */
};

struct leaving {
    struct list all;          /* struct leave */
    uint64_t transfer_target; /* 0 = no transfer in progress */
    uint64_t settled_at_ns;   /* when a new master has had time to hear all open requests */
    struct timer timer;       /* TIMER_TRANSFER */
};

struct all_applied {
    struct list queries;
    uint64_t removal_index; /* of the last removal, even if only proposed */
};

/* A multicast: the task and its number for it. */
struct mcast_name {
    uint32_t source;
    uint64_t number;
};

/* Statistics, logged by tickle 9. */
struct node_counters {
    uint64_t task_messages;
    uint64_t peer_messages;
    uint64_t peer_malformed;
    uint64_t task_malformed;
    uint64_t frames_dropped;
    uint64_t requests;
};

struct node {
    struct node_config config;  /* points into |keep| */
    struct arena keep;
    struct arena scratch;       /* of one step */
    enum node_state state;      /* changed only by node_move() */
    bool is_broken;             /* node_fatal() was called */
    uint64_t now_ns;
    uint64_t monotonic_ns;
    uint64_t wall_clock_us;
    uint64_t started_ns;        /* EVENT_START */
    struct effects *effects;    /* of this step */
    struct effect lost_effect;  /* dummy that node_effect() returns without memory */
    struct slice current;       /* the bytes of the message being handled */

    struct heap timers;       /* keys are in running time: core/state/timer.h */
    uint64_t stalled_ns;      /* total time in which this daemon was not running */
    uint64_t last_ticket;
    struct host_table hosts;
    struct log *log;
    struct detect *detect;    /* core/hosts/alive.h; NULL before this is a host */
    uint64_t chain;           /* hash over all commands applied */
    uint64_t master;          /* by the last CMD_NOOP applied; 0 = none yet */
    uint64_t master_term;
    struct lost lost;         /* failed hosts that may ask to rejoin */
    bool was_deleted[HOST_NUMBER_MAX + 1]; /* by number: its last host was deleted */
    struct map losses;        /* core/hosts/losses.h */
    const char *hostfile_name; /* the founder's hostfile, from which every master takes defaults */
    struct slice hostfile_text;
    struct hostfile hostfile; /* that text, parsed at the founder and at each master */
    uint64_t applying;        /* index of the entry that is being applied */
    bool members_changed;     /* table or voters: core/hosts/master.h */
    bool master_has_work;     /* master_run() must run again in this step */
    uint64_t voters_mark;     /* detects a change of voters */
    struct map peers;         /* epoch -> struct peer: core/messages/peer.h */
    struct map conns;         /* id -> struct conn */
    struct task_table tasks;
    struct map children;      /* ticket -> struct child: core/tasks/child.h */
    struct ended_list ended;
    struct waits waits;
    struct commands commands;
    const struct command_rule *command_rules;
    struct mboxes mboxes;     /* replicated */
    struct groups groups;     /* replicated */
    struct teams teams;       /* replicated */
    struct map rescues;       /* for the owners of teams */
    struct group_calls group_calls;
    struct list shm_barriers; /* struct shm_barrier_record */
    struct contexts contexts; /* of this host */
    struct services services; /* core/replicated/service.h */
    const struct service_rule *service_rules; /* core/messages/service_msg.h */
    struct holders holders;   /* core/replicated/holders.h */
    struct taskers taskers;   /* core/tasks/tasker.h */
    struct tracing tracing;   /* core/tasks/tracing.h */
    struct mpp mpp;           /* compute nodes of this host: core/tasks/mpp.h */
    struct map copies;        /* (program, origin) -> struct copy: core/tasks/copy.h */
    struct sources sources;   /* of the programs whose origin this host is */
    struct watches watches;
    struct map senders;       /* tid -> struct sender, of tasks and ended senders */
    struct list ended_senders;
    size_t ended_sender_count;
    struct retiring retiring;
    struct map flows; /* (peer, source and destination) -> struct flow: core/messages/flow.h */
    struct map mcasts_in;     /* (source, number) -> struct mcast under way from another host */
    struct map mcasts_out;    /* the same for trees that begin here: core/messages/mcast.h */
    struct timer mcast_timer;
    struct mcast_name mcasts_done[MCASTS_DONE]; /* a ring; only from other hosts */
    size_t mcasts_done_next;
    struct list unknown_host_frames; /* core/messages/unknown_host.h */
    uint64_t unknown_host_bytes;
    uint32_t unknown_host_logged; /* the last tid whose frames were dropped */
    bool unknown_host_is_asked;
    bool has_waiting_conns;   /* some may wait for queued_bytes to shrink */
    bool has_fences;          /* one has reached this host: core/messages/fences.h */
    uint64_t fence_time;      /* of the last one */
    bool share_is_used[SHARE_INDEX_MAX]; /* by index: core/tasks/share.h */
    uint32_t fds_came;        /* descriptors received with the current frame */
    struct sender *own;       /* messages of this daemon itself: output of tasks */
    /* undelivered bytes in our memory: for local tasks, and copied ones for other hosts */
    uint64_t queued_bytes;
    uint64_t full_log_ns;     /* when the next line may be logged: core/messages/full.h */
    uint32_t placement_next;  /* host number where the next spawn begins (API-29) */
    uint32_t debug_mask;

    struct master_state lead;       /* core/hosts/master.h */
    struct adding adding;           /* core/add/addjob.h */
    struct leaving leaving;         /* core/hosts/leave.h */
    struct all_applied all_applied; /* core/replicated/all_applied.h */
    struct laptop laptop;           /* core/hosts/laptop.h */
    struct alive alive;             /* core/hosts/alive.h */
    struct suspension suspension;   /* core/hosts/suspend.h */
    struct launches launches;       /* core/tasks/launch.h */
    struct joining joining;         /* core/hosts/join.h */
    struct rejoin *rejoin;          /* core/hosts/rejoin.h; NULL unless it was removed before */
    struct halting halting;         /* core/hosts/halt.h */
    struct timer timer;             /* JOIN, then HALT */
    struct node_counters counters;
};

static inline bool node_is_own_tid(const struct node *node, uint32_t tid)
{
    return tid_host_number(tid) == node->config.number;
}

typedef task_handler *task_handler_f;
typedef peer_handler *peer_handler_f;

#endif
