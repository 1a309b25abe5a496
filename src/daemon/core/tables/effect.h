/* SPDX-License-Identifier: BSD-3-Clause */
/* Effects: the actions that a node (core/node.h) asks of its shell. The shell performs them in list
 * order after node_step() has returned, and does not call the node meanwhile. The comment on each
 * kind lists the fields of struct effect that it uses; core/tables/event.h explains peer, conn and
 * ticket.
 *
 * The list owns everything that its effects point to, until effects_reset(). The shell takes its
 * own reference to a slice or frame that it keeps. */
#ifndef CORE_TABLES_EFFECT_H
#define CORE_TABLES_EFFECT_H

#include "base/arena.h"
#include "core/tables/event.h"
#include "hostfile/hostspec.h"
#include "pool/demand.h"
#include "pool/pool.h"

enum effect_kind {
    /* peer, self, addresses, public_key, psk, psk_epoch: allow a link; flag = this end leads it */
    EFFECT_PEER_ADD,
    EFFECT_PEER_PSK, /* peer, psk, psk_epoch */
    /* peer; flag = also accept a link without the virtual machine's key, because the peer may have
     * removed this host (core/hosts/suspend.h) */
    EFFECT_PEER_BARE,
    EFFECT_PEER_REMOVE, /* peer; flag = send a goodbye */
    /* peer, bytes: one control message. flag = report EVENT_PEER_ACKED for it, as of flow (0, 0).
     * is_urgent = if the link has no keys, its handshake goes before those that tasks cause */
    EFFECT_PEER_SEND,
    EFFECT_PEER_NOTE,    /* peer, bytes: sent once, may be lost */
    EFFECT_PEER_FRAME,   /* peer, frame: over flow (frame.source, frame.destination) */
    EFFECT_PEER_CONSUME, /* origin, count: return credit to the sender */
    EFFECT_PEER_RESET,   /* origin: this flow has no receiver any more */
    /* conn, frame, origin, ticket: write the frame, then report EVENT_CONN_TAKEN. fds_of: also pass
     * the descriptors of that connection. flag = it has waited in a backlog, or is for a tracer: it
     * takes the socket, which paces and orders, and is dropped if its descriptors are gone */
    EFFECT_CONN_SEND,
    EFFECT_CONN_PAUSE, /* conn; flag true = stop reading from the task, false = read again */
    EFFECT_CONN_CLOSE, /* conn: close after writing all earlier frames */
    /* conn, offer, count = its index: create the daemon's side of a pair, then report
     * EVENT_SHARE_ATTACHED */
    EFFECT_SHARE_ATTACH,
    EFFECT_SHARE_PAUSE,    /* conn; flag = stop reading its pair */
    EFFECT_SHARE_ANNOUNCE, /* conn: a frame with the time |count| will come by its socket */
    EFFECT_SHARE_WAKE,     /* conn: ring its doorbell */
    EFFECT_SHARE_END,      /* conn: the task has left; close its pair */
    /* ticket, count = participants (shm/barrier.h). If this fails, the invitations go without
     * descriptors */
    EFFECT_SHM_BARRIER_MAKE,
    /* ticket, count = generation: remote members have arrived. With view: first hand it over */
    EFFECT_SHM_BARRIER_OPEN,
    /* ticket: close it and wake the participants. With view: report EVENT_SHM_BARRIER_CLOSED before
     * any further input of a task or a host */
    EFFECT_SHM_BARRIER_CLOSE,
    EFFECT_CHILD_START, /* ticket, child; flag: the spawner is on another host */
    /* pid, signal: to a process of this host, child or not; negated: to a child's process group */
    EFFECT_CHILD_SIGNAL,
    EFFECT_CHILD_PAUSE, /* ticket; flag true = stop reading its output, false = read again */
    EFFECT_CHILD_DRAIN, /* ticket: tell when the output that it has written has been read */
    /* send SIGTERM, and a second later SIGKILL, to the processes that tasks have left on this
     * machine; EVENT_SWEPT */
    EFFECT_SWEEP,
    EFFECT_RESOLVE,     /* ticket, text = name, start.spec */
    EFFECT_HOST_START,  /* ticket, start */
    EFFECT_HOST_CANCEL, /* ticket: abandon that start */
    /* text = search path, text2 = directory, text3 = debugger ("" = default) for children. The
     * shell expands variables (HF-5). count = slots=, status = gpus=; 0 and -1 leave them as they
     * are. For the founder, start.spec has load= and memfree= */
    EFFECT_CONFIGURE,
    /* peers, peer_count: the new recipients of the watchdog's death notice */
    EFFECT_DEATH_NOTICES,
    /* until_ns: the watchdog stops the tasks at this time (UINT64_MAX = never) and resumes them
     * when it receives a later one */
    EFFECT_LEASE,
    /* this host was removed: end all children, drop all connections and links, then call
     * node_rejoin() */
    EFFECT_REJOIN,
    EFFECT_STOP,       /* status: flush, end the remaining children, remove files, exit */
    EFFECT_CHILD_FIND, /* ticket, child.file: search the path; EVENT_CHILD_FOUND */
    EFFECT_POOL_OPEN,  /* list the compute nodes; EVENT_POOL_OPENED */
    /* ticket, count, text = names of the nodes wanted ("" = any); flag = accept fewer;
     * may_queue = wait without a limit; for parts of nodes, the tasks of a spawn or a demand;
     * EVENT_POOL_ALLOCATED */
    EFFECT_POOL_ALLOCATE,
    EFFECT_POOL_FREE, /* ticket: of the allocation; flag = it was not answered yet */
    /* ticket, text = topic, count = limit, pid: answer an inquiry that needs system calls
     * (core/inquiry.h); EVENT_LOOKED */
    EFFECT_LOOK,
    EFFECT_CHILD_INPUT, /* ticket, bytes: for its standard input; length 0 = end of file */
    EFFECT_HOST_WANTED, /* text = a name that a task asks to add: allow another login there */
    EFFECT_AGENT,       /* text = the socket of the ssh-agent for later logins */
    /* ticket, query: find the program as its origin; EVENT_PROGRAM_FOUND */
    EFFECT_PROGRAM_DESCRIBE,
    /* ticket, query: apply the rule of base/program.h, or without a description just find the
     * program; EVENT_PROGRAM_FOUND */
    EFFECT_PROGRAM_PROVIDE,
    /* peer, ticket, query.description, count = offset: read a piece; EVENT_PROGRAM_READ */
    EFFECT_PROGRAM_READ,
    /* ticket, peer = the origin, query.description. Without text: open an entry of the cache, from
     * the place |count| on. With text = its folder: write bytes at the offset |count|, and after
     * the last check it. EVENT_PROGRAM_STORED */
    EFFECT_PROGRAM_STORE,
    EFFECT_KINDS
};

enum {
    SHARE_FDS_COUNT = 3,   /* descriptors of a TM_ATTACH or TM_PEER that carries some */
    SHARE_INDEX_MAX = 4096 /* processes of a host that share memory; 0 is the daemon */
};

enum {
    SHM_BARRIER_FDS_COUNT = 2,    /* descriptors of a TM_SHM_BARRIER */
    SHM_BARRIER_SEATS_MAX = 4096
};

/* Special values of fds_of: the daemon's descriptors; ORed with a ticket, those of a barrier. */
#define EFFECT_FDS_DAEMON UINT64_MAX
#define EFFECT_FDS_SHM_BARRIER (UINT64_C(1) << 63)

/* How a child belongs to a `pvm PROGRAM`: core/tasks/owner.h. */
struct owned {
    uint32_t owner; /* 0 = none */
    uint32_t index; /* in its spawn */
    bool is_first;  /* the owner has spawned it */
    bool has_input;
    bool ends_with_owner;
    uint32_t input_pieces; /* that have come */
    uint64_t checkpoint;   /* a hash of the value of its CHECKPOINT_VARIABLE; 0 = it has none */
};

/* A process to start (API-30, API-31). */
struct child_start {
    uint32_t tid;
    const char *file;                 /* searched along the path when it has no '/' */
    const struct wire_caller *caller; /* start_copy_caller() */
    const char *directory;            /* "" = the daemon's */
    bool debug;                       /* PvmTaskDebug: run the debugger with file and argv */
    const char *const *argv;          /* without the program's name; NULL-terminated */
    const char *const *environment;   /* NAME=value, NULL-terminated: added to the daemon's own */
    const char *compute_node;         /* NULL = this machine */
    uint64_t allocation;              /* ticket of the allocation that holds the compute node */
    struct pool_place place;          /* for its part of the processors and GPUs */
    uint64_t proxy;                   /* ticket of the proxy it connects to; 0 = to the daemon */
    bool is_proxy;                    /* start a proxy; the shell supplies the program */
    struct owned owned;
    bool is_heard;                  /* its output goes to its owner */
    const struct program_found *found; /* NULL, or it has given |file| */
};

/* A question about a program. */
struct program_query {
    struct wire_bytes description;
    struct wire_bytes offer; /* a lender's description of libraries (core/state/lenders.h) */
    bool has_asked_lenders;
    bool is_origin;      /* this host has made the description */
    bool is_other_build; /* the description has replaced one for the other processor */
    const char *file;
    const struct wire_caller *caller; /* as in struct child_start */
    const char *const *environment;   /* of its tasks; NULL-terminated */
    bool is_for_nodes;
    bool is_compared;   /* by other hosts or for replacements, so it needs digests */
    bool is_for_others; /* without a description other hosts could not start it */
    bool is_for_task;   /* TM_PROGRAM: the origin keeps a copy */
    bool is_for_team;   /* no other build may run; with |is_for_task|, only a copy is wanted */
};

/* A daemon to start for a new host. */
struct host_start {
    enum host_starter starter;
    const struct host_spec *spec; /* name, login, daemon path and so on as the user gave them */
    const struct wire_address *addresses; /* resolved; use the first */
    size_t address_count;
    uint32_t number;
    uint64_t epoch;
    uint64_t token;               /* HOST_STARTER_TOKEN: peer id of the link that uses the token */
    uint32_t token_life_s;
    uint64_t master_epoch;
    uint8_t master_key[WIRE_KEY_BYTES];
    const struct wire_address *master_addresses;
    size_t master_address_count;
    const char *twins, *record; /* for the new daemon (core/add/identify.h); each may be NULL */
    bool is_root;               /* the login is root's */
    bool may_share;             /* its logins may go through one connection of our own */
    bool has_proxy;
};

struct effect {
    enum effect_kind kind;
    uint64_t peer;
    uint64_t self;           /* our id at that peer: the current epoch or the previous one */
    uint64_t conn;
    uint64_t ticket;
    uint64_t count;
    uint64_t fds_of;
    uint64_t view;
    struct share_offer offer;
    int32_t status;
    int32_t signal;
    uint32_t pid;
    uint32_t psk_epoch;
    uint32_t tasks;
    struct demand_size demand;
    bool flag;
    bool may_queue;
    bool is_urgent;
    const char *text;
    const char *text2;
    const char *text3;
    struct slice bytes;
    struct frame frame;
    struct origin origin;
    const uint64_t *peers;
    size_t peer_count;
    uint64_t until_ns;
    struct child_start child;
    const struct program_query *query;
    struct host_start start;
    uint8_t public_key[WIRE_KEY_BYTES];
    uint8_t psk[WIRE_KEY_BYTES];
    const struct wire_address *addresses;
    size_t address_count;
};

struct effects {
    struct effect *items;
    size_t count;
    size_t capacity;
    struct arena arena;
};

void effects_init(struct effects *effects);
void effects_fini(struct effects *effects);
/* Drops every slice and frees what the effects pointed to. */
void effects_reset(struct effects *effects);
/* A new zeroed effect at the end of the list, or NULL without memory. */
struct effect *effects_add(struct effects *effects, enum effect_kind kind);

#endif
