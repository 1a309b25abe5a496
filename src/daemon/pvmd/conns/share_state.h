/* SPDX-License-Identifier: BSD-3-Clause */
/* State private to the files share*.c of this folder. pvmd/conns/share.h gives the overview. */
#ifndef PVMD_SHARE_STATE_H
#define PVMD_SHARE_STATE_H

#include "pvmd/conns/conn.h"
#include "share/segment.h"

enum {
    SHARE_COPY_BYTES_MAX = 1024, /* up to this size a copy is as cheap as a loan */
    SHARE_TURN_FRAMES = 128,     /* of one task, then others have their turn */
    SHARE_WAIT_BYTES = 4 << 20,  /* unread bytes in a pair; more use the socket */
    SHARE_GATHER_BYTES_MAX = 16 << 20, /* longer messages are streamed through the socket */
    SHARE_SLOT_COST = 2 * SHM_SLOT_BYTES,
    SHARE_QUIET_MAX = 8 /* empty polls before a task is removed from the ready set */
};

/* A message of a task on its way to the core, frame by frame. */
struct inbound {
    bool is_active;
    bool is_begun;        /* the first frame was emitted */
    struct msg_desc desc; /* its slot is freed after the last frame */
    size_t piece;         /* where the rest of the body begins */
    size_t offset;
    size_t left;
};

/* The body of a fragmented message, in blocks of our segment. The receivers of a multicast share
 * one: the first to get a fragment copies it. */
struct assembly {
    unsigned references;
    size_t room;
    size_t filled;
    struct slice fragment; /* the one copied last, held so that no other can have its address */
    size_t fragment_at;    /* where its bytes begin in the body */
    size_t block_count;
    struct slice blocks[];
};

/* A fragmented message for a task, being reassembled. */
struct gather {
    struct list link;
    uint32_t source;
    uint64_t sequence;
    struct message_head head;
    uint64_t time; /* of the last fragment, once that is here */
    size_t filled; /* the bytes that have come for this task */
    struct assembly *body;
};

struct share {
    struct conn *conn;
    struct fds *fds;         /* NULL once the task has left */
    struct share_peer peer;  /* its inbox is mapped as long as this lives */
    struct shm_pair *pair;   /* with the daemon; NULL = none, or closed */
    uint32_t index;          /* of the task in our inbox, while |pair| exists */
    bool is_paused;          /* by the core */
    bool is_stalled;         /* reading ran out of memory and will be retried */
    bool is_heard;           /* the task has mapped our memory, so we may send there */
    bool owns_view;          /* no pair has taken over the mapping */
    uint32_t quiet;          /* empty polls since the last message */
    uint64_t seen_untaken;   /* its unread slots when we last slept */
    bool owes_ring;          /* a loan was returned while it slept */
    struct list lender;      /* in sharing->lenders while its loans need attention */
    struct inbound inbound;
    struct list gathers;
    size_t gathering_bytes;
    uint32_t *waiting;       /* a ring with the cost in bytes of each unread message */
    size_t waiting_first;
    size_t waiting_count;
    size_t waiting_capacity; /* a power of two */
    size_t waiting_bytes;
};

/* The daemon's side of all pairs, created when the first task attaches. */
struct sharing {
    struct share_own own;
    struct fds *own_fds;     /* copies to pass on */
    struct shm_ready_set ready;
    struct loop_watch *watch;
    struct list lenders;
    struct share *by_index[SHM_INDEX_MAX];
    uint64_t retry_ns; /* when to retry stalled pairs; UINT64_MAX = never */
    uint64_t tidy_ns;  /* when to wake tasks with returned loans; UINT64_MAX = never */
    uint64_t trim_ns;  /* the earliest time for the next trim */
    bool wants_trim;
    struct assembly *newest; /* a further receiver may share it; NULL = none */
    uint64_t promised_step; /* daemon->steps when receivers last got promises */
};

#endif
