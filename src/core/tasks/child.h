/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Processes this daemon started: each belongs to a task, and what it prints goes to the task's sink
 * as messages (INT-11), or line by line to the master's log when there is no sink.
 *
 * A child may outlive its task (wrapped by a shell, NTF-2); its output then still carries the tid.
 */
#ifndef CORE_TASKS_CHILD_H
#define CORE_TASKS_CHILD_H

#include "core/state.h"
#include "wire/reserved.h"

enum {
    OUTPUT_PIECE_BYTES_MAX = 3999, /* in one message, as ever (INT-11) */
    OUTPUT_LINE_BYTES_MAX = 960    /* a longer line is cut for the log */
};

/* A sink with such a tag gets OUTPUT_EOF when the process has ended, with its wait status behind
 * (TO_STATUS_FIRST of pvmproto.h). The tag asks for it because descendants inherit the tag. */
enum { OUTPUT_STATUS_TAG_FIRST = -0x60000000, OUTPUT_STATUS_TAG_LAST = -0x50000001 };

struct child {
    uint64_t ticket;
    uint32_t tid;
    int32_t parent;
    uint32_t pid;           /* 0 until it runs */
    struct list launch_link; /* core/tasks/launch.h */
    int32_t pending_signal;   /* sent to it before it ran; 0 = none */
    uint64_t started_ns;
    bool is_running;
    bool is_at_eof;
    bool is_paused;
    struct task *task;      /* NULL once it ended */
    struct wire_sink sink;  /* of its output */
    uint32_t tasker;        /* who has its process, 0 = the shell: core/tasks/tasker.h */
    bool is_on_node;        /* a compute node, at |place|: core/tasks/mpp.h */
    struct pool_place place;
    bool is_far;            /* its process is on another machine */
    uint64_t proxy;         /* ticket of the child that carries what it says; 0 = none does */
    uint32_t proxied;       /* so many are carried by this one */
    uint32_t wait;          /* WAIT_START under way, 0 = none */
    uint32_t part;          /* which part of that */
    char *line;             /* output of an unfinished line, for the log */
    size_t line_length;
};

/* NULL without memory. */
struct child *child_create(struct node *node, struct task *task);
void child_destroy(struct node *node, struct child *child);
/* Nobody will tell of its process any more: its task, which is connected, ends with its
 * connection. */
void child_forget(struct node *node, struct child *child);
/* What a slow sink |tid| means for those who print to it. */
void children_update_pause(struct node *node, uint32_t sink);
/* Sends (tid, |operation|, parent) to |sink|. */
void output_tell(struct node *node, const struct wire_sink *sink, uint32_t tid, int32_t operation,
                 int32_t parent);

/* The proxy |child|, which carried the words of others, is no more: nor are they. */
void children_end_proxied(struct node *node, const struct child *child);

/* Events. */
void child_started(struct node *node, const struct event *event);
void child_output(struct node *node, const struct event *event);
void child_exited(struct node *node, const struct event *event);
/* DM_OUTPUT. */
void output_for_log(struct node *node, uint64_t peer, const struct message *message);

#endif
