/* SPDX-License-Identifier: BSD-3-Clause */
/* Connections of tasks: the frames that each has not taken yet, and when the daemon stops reading
 * from it. The node owns a conn from EVENT_CONN_OPENED until core/tasks/life.h closes it.
 *
 * All output to a task goes through conn_send(). A frame from another host carries a credit. Its
 * bytes return to the sender's flow when the task has taken the frame or never will. Those of a
 * multicast return at once, and wait for all local receivers only when memory is short. The shell
 * gets about flow_window_bytes of untaken frames; the others wait in a backlog. */
#ifndef CORE_MESSAGES_CONN_H
#define CORE_MESSAGES_CONN_H

#include "base/list.h"
#include "base/map.h"
#include "core/state/handlers.h"
#include "core/tables/event.h"
#include "core/tables/backlog.h"

struct task;

/* The flow credit of one frame, counted by reference among its receivers. */
struct credit {
    uint64_t peer;   /* 0 = a local multicast; the credit only counts its body once */
    uint32_t source;
    uint32_t destination;
    uint64_t bytes;
    uint32_t references;
    uint32_t queued; /* copies of the frame that count in node->queued_bytes */
};

/* A frame that was written to a task and not yet taken. */
struct sent_frame {
    uint64_t bytes; /* still untaken; 0 = taken out of order */
    struct credit *credit;
    size_t body_bytes;
    bool is_lent;   /* its body is not in our memory */
};

struct conn {
    uint64_t id;             /* the shell's */
    uint32_t pid;
    bool is_far;             /* on another machine */
    bool is_socket_only;     /* the daemon cannot keep the descriptors of its shared memory */
    bool is_tracer;          /* it needs all messages in one order, so they take the socket */
    struct map routed;       /* as a tracer: epoch -> the number of that daemon's last message */
    struct task *task;       /* NULL before enrolment and after TM_EXIT */
    bool has_left;           /* by TM_EXIT */
    struct sent_frame *sent; /* [sent_first, sent_count): oldest first */
    size_t sent_first;
    size_t sent_count;
    size_t sent_capacity;
    uint64_t sent_ticket;    /* of sent[sent_first] */
    uint64_t untaken_bytes;  /* of these, in our memory */
    struct backlog backlog;  /* behind them */
    struct backlog quiet;    /* behind that: conn_send_quietly() */
    bool knows_of_fences;    /* core/messages/fences.h */
    bool is_timed;           /* its task reads this daemon's clock, so its messages get times */
    uint64_t time;           /* of the last frame; each gets a later one */
    uint64_t backlog_time;   /* of the last that went into the backlog */
    bool is_slow;            /* both together passed the window of a flow */
    bool waits_for_queue;    /* paused because node->queued_bytes is too high */
    bool is_paused;          /* as last sent to the shell */
    bool pair_is_paused;     /* the same for its pair in shared memory */
    struct list group_calls; /* core/groups/group_call.h */
    struct map downloads;    /* by wait number: core/state/download.h */
    /* core/tasks/share.h */
    uint32_t share_index;    /* 0 = it cannot share memory */
    bool has_fds;            /* its descriptors are with the shell, or at |broker| */
    char *broker;            /* path of its descriptor broker, or NULL */
    bool asked_daemon;       /* it has asked for a pair with the daemon */
    struct map sharing;      /* id of another conn -> enum share_side */
};

/* True if |conn| can share memory with this daemon and the tasks of this machine. */
static inline bool conn_shares_here(const struct conn *conn)
{
    return conn->share_index && !conn->is_far;
}

/* One reference; NULL without memory. */
struct credit *credit_create(uint64_t peer, uint32_t source, uint32_t destination, uint64_t bytes);
struct credit *credit_hold(struct credit *credit);
/* Dropping the last reference returns the bytes to the flow. |credit| may be NULL. */
void credit_drop(struct node *node, struct credit *credit);

/* Add a frame to node->queued_bytes, or remove it. Frames with the same |credit| have one body,
 * which counts once; with NULL the body is the frame's own. */
void queued_add(struct node *node, struct credit *credit, size_t body_bytes);
void queued_remove(struct node *node, struct credit *credit, size_t body_bytes);
/* Appends a frame for a task to |backlog| and counts it. Takes over the reference to its credit. */
void queued_push(struct node *node, struct backlog *backlog, const struct backlog_item *item);
/* Drops all frames that queued_push() has put there. */
void queued_drop_all(struct node *node, struct backlog *backlog);

struct conn *conn_find(const struct node *node, uint64_t id);
/* Writes |frame| to the task; takes over the reference to |credit|. */
void conn_send(struct node *node, struct conn *conn, const struct frame *frame,
               struct credit *credit);
/* Announces |frame|, and keeps it until another goes to the task. So it wakes no program that waits
 * in select() for a message. */
void conn_send_quietly(struct node *node, struct conn *conn, const struct frame *frame);
/* Sends |message| to the enrolled task with descriptors: none for 0, those of the conn |fds_of|, or
 * those that an EFFECT_FDS_ value names. */
void conn_send_fds(struct node *node, struct conn *conn, const struct message *message,
                   uint64_t fds_of);
/* Writes all frames that queued_push() has put into |backlog|, which becomes empty. */
void conn_send_backlog(struct node *node, struct conn *conn, struct backlog *backlog);
/* Stops reading its socket, or its pair if |pair|, until node->queued_bytes has shrunk. */
void conn_wait_for_queue(struct node *node, struct conn *conn, bool pair);
/* Resumes paused connections if there is room. Call after lowering node->queued_bytes. */
void conns_queue_shrank(struct node *node);
/* Emits EFFECT_CONN_PAUSE if the connection must now pause or resume. */
void conn_update_pause(struct node *node, struct conn *conn);
/* Frees |conn| and returns the credit of its frames. Call share_end() or share_forget() first. */
void conn_destroy(struct node *node, struct conn *conn);

/* Events. */
event_handler conn_opened;
event_handler conn_taken;

#endif
