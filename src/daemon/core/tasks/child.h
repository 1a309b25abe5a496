/* SPDX-License-Identifier: BSD-3-Clause */
/* The processes that this daemon has started, each for one task. Their output goes to the task's
 * sink as messages, or without a sink line by line to the master's log file.
 *
 * The daemon keeps a child until its process ends. The process may outlive its task, for example as
 * a wrapping script; its output then still carries the tid. tests/surface.md explains marks such as
 * INT-11. */
#ifndef CORE_TASKS_CHILD_H
#define CORE_TASKS_CHILD_H

#include "core/state/state.h"
#include "wire/reserved.h"

enum {
    OUTPUT_PIECE_BYTES_MAX = 3999, /* in one message, as in PVM 3.4 (INT-11) */
    OUTPUT_LINE_BYTES_MAX = 960    /* a longer line is cut for the log */
};

/* A sink whose tag is in this range gets OUTPUT_EOF only when the process has ended, followed by
 * its wait status (TO_STATUS_FIRST of pvmproto.h). A sink asks for the status by its tag, because
 * the descendants of a task inherit the tag. */
enum { OUTPUT_STATUS_TAG_FIRST = -0x60000000, OUTPUT_STATUS_TAG_LAST = -0x50000001 };

struct flow;

/* A request of child_flush(). */
struct child_flush {
    bool is_open;
    uint32_t wait;
    const struct flow *flow; /* that holds its output; NULL while the pipes are read */
    uint64_t unacked_bytes;  /* in that flow, up to the end of its output */
};

struct child {
    uint64_t ticket;
    uint32_t tid;
    int32_t parent;
    uint32_t spawner;        /* set also under PvmNoSpawnParent; 0 = unknown */
    bool is_copy;            /* its program has come from another host */
    uint32_t pid;            /* 0 until it runs */
    struct list launch_link; /* core/tasks/launch.h */
    int32_t pending_signal;  /* to send once it runs; 0 = none */
    /* The connection on which its process has asked to enrol before child_started(); 0 = none. */
    uint64_t early_conn;
    struct wire_tm_enrol early_enrol;
    uint64_t started_ns; /* its process has begun by then */
    bool is_running;
    bool is_at_eof;
    bool is_paused;
    bool is_killed;          /* a task has asked for SIGKILL */
    bool has_left;           /* its task has called pvm_exit() */
    struct task *task;       /* NULL once it ended */
    struct wire_sink sink;   /* of its output */
    struct owned owned;      /* core/tasks/owner.h */
    struct wire_vacancy vacancy; /* the lost member of a team that it replaces; .team 0 = none */
    bool is_unwanted;        /* the team has not accepted it as that replacement */
    struct strbuf tail;      /* the end of its output, for core/tasks/ended.h */
    struct child_flush flush;
    uint32_t tasker;         /* the task that has started it for us (pvm_reg_tasker); 0 = none */
    bool is_on_node;         /* on a cluster's compute node, at |place|: core/tasks/mpp.h */
    struct pool_place place;
    bool is_far;             /* its process is on another machine */
    uint64_t proxy;          /* ticket of its proxy; 0 = none */
    uint32_t proxied;        /* as a proxy: the number of children that use it */
    uint32_t wait;           /* WAIT_START under way, 0 = none */
    uint32_t part;           /* its part of that wait */
    char *line;              /* output of an unfinished line, for the log */
    size_t line_length;
};

/* NULL without memory. */
struct child *child_create(struct node *node, struct task *task);
void child_destroy(struct node *node, struct child *child);
/* Frees a child whose exit will never be reported. Its task then ends with its connection. */
void child_forget(struct node *node, struct child *child);
/* True if a window of bytes waits for the task |sink|, or with 0 for the master's log. */
bool sink_is_slow(const struct node *node, uint32_t sink);
/* Pauses or resumes reading the children whose output goes to |sink|, according to its backlog. */
void children_update_pause(struct node *node, uint32_t sink);
/* Answers the request |wait| of the child's task by TM_DONE, once all output that the child has
 * written has reached the host of its sink. The loss of this host can then no longer lose it. */
void child_flush(struct node *node, struct child *child, uint32_t wait);
/* |bytes| more of |flow| were acknowledged. Returns true if a child still waits for that flow. */
bool children_note_acked(struct node *node, const struct flow *flow, uint64_t bytes);
/* As team_end_of(), for a task that may not have enrolled. Such a process may be a script whose
 * program was killed, and a shell reports that signal as a status above 128. */
int32_t child_early_end(int32_t wait_status);
/* Sends |body| to |sink| and frees it. Without memory the daemon stops. */
void output_send(struct node *node, const struct wire_sink *sink, struct wr *body);
/* Sends (tid, |operation|, parent) to |sink|. */
void output_tell(struct node *node, const struct wire_sink *sink, uint32_t tid, int32_t operation,
                 int32_t parent);
/* Sends (tid, OUTPUT_EOF, wait status) to |sink|, and a 1 if the task was lost with its node.
 * An owner gets more: base/owner.h. */
void output_tell_exit(struct node *node, const struct wire_sink *sink, const struct child *child,
                      const struct event *exit_event);

/* As EFFECT_CHILD_SIGNAL; to a child that does not run yet, once it does. */
void child_send_signal(struct node *node, struct child *child, int32_t signal);

/* Events. */
event_handler child_started;
event_handler child_output;
event_handler child_drained;
event_handler child_exited;
/* DM_OUTPUT. */
peer_handler output_for_log;

#endif
