/* SPDX-License-Identifier: BSD-3-Clause */
/* The tasks of `pvm PROGRAM` and their descendants, as the daemons report them (base/owner.h).
 *
 * A task is awaited if its output comes here. The daemon announces a new task before its parent's
 * end, so the count of awaited tasks does not reach 0 too early. In the same way it says that it
 * spawns the replacement of a team's member, before the end of the survivor that is the model. */
#ifndef CONSOLE_LAUNCH_OWNED_H
#define CONSOLE_LAUNCH_OWNED_H

#include "base/map.h"
#include "base/owner.h"
#include "console/launch/launch.h"
#include "console/launch/verdict.h"
#include "console/tasks/lines.h"

enum { OWNED_STREAMS = 2, OWNED_NAME_BYTES = VERDICT_NAME_BYTES };

struct owned_task {
    int tid;
    int index; /* -1 = a descendant */
    int world; /* 0, or the number of the MPI_Comm_spawn() in which it has that index */
    bool is_awaited;
    bool is_announced; /* by its parent's daemon, which may be later than its end */
    bool is_plain;     /* a tasker has started it */
    bool is_member;    /* of a team that was whole */
    bool is_candidate; /* a replacement with which its team has not been whole yet */
    bool is_replaced;  /* or stopped; so its end, which is still to come, does not count */
    bool has_ended;
    bool is_cut;       /* by Slurm */
    bool lacks_module; /* of Python, as its last error says */
    int has_left;      /* by pvm_exit() */
    int how;
    char *node; /* NULL = it runs on its host */
    struct held held[OWNED_STREAMS];
};

struct owned {
    struct console *console;
    struct launch *launch;
    int count;
    int *first_tids;                   /* by index; a replacement takes the place of the lost */
    struct map teams;                  /* by id: console/launch/recoveries.h */
    struct map tasks;                  /* by tid */
    struct map hosts;                  /* the daemons that take an owner's messages */
    struct map replacing;              /* by host: how many such spawns are open, if any */
    struct map met;                    /* other owners that were told of */
    size_t living, awaited;            /* counts of the tasks that have not ended */
    struct lines lines[OWNED_STREAMS]; /* the caller sets them up */
    bool is_live[OWNED_STREAMS];       /* no regular file: somebody may wait for a prompt */
    /* If set, it gets all output too. */
    void (*on_output)(void *context, const struct owned_task *task, const char *bytes,
                      size_t length);
    void *output_context;
    int first_tid;
    uint64_t input_ticket;
    unsigned input_pieces; /* sent so far */
    bool has_sent_input;   /* more than its end */
    int input_room;        /* pieces that the first task may be sent */
    struct verdict verdict;
    char stop_reason[OWNER_REASON_BYTES]; /* of the first OWNER_TAG_STOPPED, or "" */
    int sent_signal;                      /* an end by this signal is not reported */
    bool is_ending;                       /* no further end is told or counted */
    bool has_lost;                        /* memory ran out */
    bool has_met_stranger;                /* a group also has a task of another owner */
    bool has_seen_end;
    bool has_told_module;
    bool has_told_plain;
    bool has_told_waits;
    bool is_halted; /* a halt of the virtual machine ends the tasks */
};

/* |tids| becomes |first_tids|. */
void owned_init(struct owned *owned, struct console *console, struct launch *launch, int *tids,
                int count);
/* Adds the tasks that the console has started later, as the ranks of |world|. */
void owned_add(struct owned *owned, int world, const int *tids, int count);
/* Kills such tasks, whose ends are then no failures. */
void owned_withdraw(struct owned *owned, const int *tids, int count);
/* Writes what is still held. */
void owned_fini(struct owned *owned);
/* Handles the message in the active receive buffer. */
void owned_handle(struct owned *owned, int tag, int source);
/* Lets |tid| take the place of the member |lost|, with |index| or -1. Returns the entry of |tid|;
 * NULL without memory. */
struct owned_task *owned_replace(struct owned *owned, int lost, int tid, int index);
/* Reports the members that were lost at least |age_ms| ago, and that no recovery has named. */
void owned_explain_losses(struct owned *owned, int64_t age_ms);
/* Shows an unfinished line of the first task where somebody may wait for it. */
void owned_show_prompt(struct owned *owned);
/* Sends a piece of input, or with |length| 0 its end. Call only while there is |input_room|. */
void owned_send_input(struct owned *owned, char *bytes, int length);
void owned_signal(struct owned *owned, int number);
/* "task t60002 on node7". */
const char *owned_name(const struct owned *owned, const struct owned_task *task,
                       char name[OWNED_NAME_BYTES]);
/* The same for a member, even if its team has not formed yet. */
void owned_name_member(const struct owned *owned, struct owned_task task,
                       char name[OWNED_NAME_BYTES]);

#endif
