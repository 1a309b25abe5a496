/* SPDX-License-Identifier: BSD-3-Clause */
/* Events: the only input of a node (core/node.h). A shell, pvmd or the simulator, creates them. The
 * comment on each kind lists the fields of struct event that it uses.
 *
 * The node borrows an event during node_step() and takes its own reference to slices that it keeps.
 *
 * A |peer| is the epoch of another daemon, which is also its id in the mesh. A |conn| is the
 * shell's number for a task's connection and is never reused. A |ticket| is the number that the
 * node put in the effect that this event answers. */
#ifndef CORE_TABLES_EVENT_H
#define CORE_TABLES_EVENT_H

#include "base/buf.h"
#include "base/program.h"
#include "pool/pool.h"
#include "wire/frame.h"
#include "wire/version.h"

enum event_kind {
    EVENT_START,        /* exactly once, before all others */
    EVENT_PEER_UP,      /* peer: the link is established */
    EVENT_PEER_DOWN,    /* peer, text: the link timed out or the peer closed it */
    EVENT_PEER_MESSAGE, /* peer, bytes: one control message */
    /* peer, frame with .raw set: from the flow (frame.source, frame.destination). The node later
     * returns the raw length as credit by EFFECT_PEER_CONSUME */
    EVENT_PEER_FRAME,
    EVENT_PEER_ACKED,        /* peer, source, destination, count: bytes acknowledged; extra_bytes */
    EVENT_PEER_RESET,        /* peer, source, destination: the peer refuses this flow */
    EVENT_PEER_NOTE,         /* peer, bytes: one note, see EFFECT_PEER_NOTE */
    EVENT_PEER_DEATH_NOTICE, /* peer: its watchdog reports that it is dead */
    EVENT_PEER_SESSION,      /* peer: new session keys; our death notice must be sealed again */
    EVENT_CONN_OPENED, /* conn, pid, is_far: a process connected; the shell checked its user */
    /* conn, frame: from the task. fds: how many descriptors of shared memory came with it; the
     * shell has checked and stored them. pid: the shell may learn it only from TM_ENROL */
    EVENT_CONN_FRAME,
    /* conn, count: bytes of EFFECT_CONN_SEND written in order, headers included. Or conn, ticket:
     * that one frame was written out of order */
    EVENT_CONN_TAKEN,
    EVENT_CONN_CLOSED,    /* conn, text: the task closed, died, or sent an invalid frame */
    EVENT_SHARE_ATTACHED, /* conn, offer: the daemon's side of a pair, or status */
    EVENT_CHILD_STARTED,  /* ticket; pid, is_far, or status (PVM error code) and text */
    EVENT_CHILD_OUTPUT,   /* ticket, bytes, is_errors: its output; length 0 = end of file */
    EVENT_CHILD_EXITED,   /* ticket, usage, wait_status of waitpid(); after the last output */
    EVENT_RESOLVED,       /* ticket; route; addresses and is_own, or status and text */
    EVENT_HOST_STARTED,   /* ticket; answer, or status, text and is_occupied */
    /* ticket, answer.public_key of the token, text = its file. With a token, EVENT_HOST_STARTED
     * reports only failure */
    EVENT_HOST_TOKEN,
    EVENT_DEADLINE,     /* node_deadline() has passed */
    EVENT_STOP,         /* signal: the user wants this daemon to end (SIGTERM, SIGINT) */
    EVENT_CHILD_FOUND,  /* ticket, text = path; failure comes as EVENT_CHILD_STARTED */
    EVENT_HOST_COMMAND, /* ticket, text = the command line for a hoster */
    EVENT_LOOKED,       /* ticket; text, or status and text */
    /* count of compute nodes, text = their names separated by blanks, or ""; or status and text */
    EVENT_POOL_OPENED,
    EVENT_POOL_ALLOCATED, /* ticket, count; text = their names, "" = the ones asked for; capacities;
                             or status and text */
    EVENT_POOL_LOST,      /* ticket, text = the dead node; "" = the whole allocation */
    EVENT_POOL_ENDED,     /* ticket; status and text of pool/slurm_end.h; before its tasks end */
    EVENT_POOL_QUEUED,    /* ticket, text = its place in the scheduler's queue, for the user; or
                             count = the jobs of a demand for which it has asked, and text = the
                             memory_note of pool/slurm_request.h */
    EVENT_POOL_LIMITED,   /* ticket of an extra allocation, beside which a limit holds a request */
    EVENT_JOB_ENDED,      /* the Slurm job that this daemon runs in is over */
    /* ticket: the start advances, so its time limit begins anew. text: its words in a wait */
    EVENT_HOST_PROGRESS,
    EVENT_SWEPT,         /* no process of a task runs on this machine any more */
    EVENT_CHILD_DRAINED, /* ticket: answers EFFECT_CHILD_DRAIN, behind that output */
    EVENT_CHILD_FED,     /* ticket: its pipe has taken one EFFECT_CHILD_INPUT */
    /* Slurm sends SIGTERM to tasks of that job. With signal: also to this daemon; is_missed */
    EVENT_JOB_ENDING,
    EVENT_DISOWNED, /* the starter of this virtual machine has started another in its place */
    /* ticket; bytes = a description or none, found or NULL, text = a warning or NULL. Or status and
     * text. Or status PROGRAM_MUST_BE_FETCHED, with bytes if that is meant of these libraries of
     * the lender. Or a further status of those below */
    EVENT_PROGRAM_FOUND,
    EVENT_PROGRAM_READ, /* peer, ticket, count as in the effect; bytes, or text */
    /* ticket; status is an enum program_stored, with text = the folder or the cause. After an
     * opening, count = the next place to try */
    EVENT_PROGRAM_STORED,
    EVENT_SHM_BARRIER_CLOSED, /* ticket, count = its arrivals until then */
    EVENT_KINDS
};

enum {
    PROGRAM_MUST_BE_FETCHED = 1,
    PROGRAM_NEEDS_LENDER, /* of libraries or locales */
    PROGRAM_NEEDS_BUILD,  /* a lender of the build for this host's processor */
    PROGRAM_HAS_BUILD,    /* bytes = the description of that build */
    PROGRAM_LACKS_BUILD   /* text = the cause and the remedy */
};

enum program_stored {
    STORED_PART,
    STORED_WHOLE,
    STORED_WRONG,     /* the bytes are not those described */
    STORED_UNWRITTEN, /* another place may do */
    STORED_NOWHERE
};

/* The flow that gets credit back for some bytes; peer 0 = none. */
struct origin {
    uint64_t peer;
    uint32_t source;
    uint32_t destination;
};

/* Resource usage of a process that has ended. */
struct usage {
    uint64_t user_us;
    uint64_t system_us;
    uint64_t memory_kib; /* peak; 0 = unknown */
};

/* Where one side of a pair lies in its owner's segment: shm/pair.h, TM_ATTACH and TM_PEER. */
struct share_offer {
    uint64_t ring_offset;
    uint32_t ring_slots;
    uint64_t back_offset;
};

/* The answer line of a new daemon (`ddpro<...> arch<...> ...`), parsed by core/tables/answer.h. */
struct host_answer {
    struct version version;
    uint32_t carry; /* the version of carriers that it takes; 0 = none */
    char arch[32];
    uint32_t signature;
    uint8_t public_key[WIRE_KEY_BYTES];
    const struct wire_address *addresses;
    size_t address_count;
};

/* The answer of `ssh -G` for a host. A text is NULL if the answer lacks it. */
struct ssh_route {
    const char *user, *hostname, *port;
    const char *proxy;     /* ProxyJump or ProxyCommand */
    bool is_renamed;       /* |hostname| is not the name that was asked for */
    bool has_control_path; /* the user shares connections already */
};

struct event {
    enum event_kind kind;
    uint64_t now_ns;        /* monotonic; never goes back */
    uint64_t monotonic_ns; /* the clock by which this host's tasks order messages; 0 = none */
    uint64_t wall_clock_us; /* for hostsync and traces, nothing else */
    uint64_t peer;
    uint64_t conn;
    uint64_t ticket;
    uint32_t source;
    uint32_t destination;
    uint64_t count;
    uint32_t extra_bytes; /* by how much the link has widened the flow's window */
    int32_t status;
    int32_t signal;
    int32_t wait_status;
    uint32_t pid;
    struct usage usage;
    uint32_t fds;
    struct share_offer offer;
    bool is_own;            /* EVENT_RESOLVED: one of this machine's own addresses */
    struct ssh_route route; /* EVENT_RESOLVED */
    uint8_t code;           /* EVENT_HOST_STARTED, EVENT_HOST_PROGRESS: wire/reason.h;
                               EVENT_POOL_ALLOCATED, EVENT_POOL_QUEUED: enum slurm_retry */
    bool is_occupied;       /* EVENT_HOST_STARTED: core/tables/occupant.h */
    bool is_twin;           /* EVENT_HOST_STARTED: the login has found the host |text| */
    bool is_far;            /* on another machine: it shares no memory */
    bool is_socket_only;    /* EVENT_CONN_OPENED: no descriptors are left for its shared memory */
    bool is_orderly;        /* EVENT_PEER_DOWN: the peer has closed the link */
    bool is_node_lost;      /* EVENT_CHILD_EXITED: killed with its compute node */
    bool is_errors;         /* EVENT_CHILD_OUTPUT: from a standard error that is kept apart */
    bool is_missed;         /* EVENT_JOB_ENDING: the tasks have not got the signal */
    const char *text;       /* may be NULL */
    struct slice bytes;
    struct frame frame;
    struct origin origin;
    struct host_answer answer;
    const struct pool_capacity *capacities; /* one for each node; may be NULL */
    const struct wire_address *addresses;
    size_t address_count;
    const struct program_found *found;
    const struct taken *taken; /* EVENT_CHILD_EXITED: pool/taken.h; may be NULL */
};

#endif
