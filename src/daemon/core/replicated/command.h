/* SPDX-License-Identifier: BSD-3-Clause */
/* Requests that go through the log and survive a change of master (docs/decisions/0022).
 *
 * The requester's daemon keeps the request as a struct command and sends it to the master
 * (DM_PROPOSE). It repeats that for each new master and when the link returns; without a master it
 * waits. The master appends it as CMD_REQUEST, or first works on it and appends the result. Every
 * host applies it once (core/tables/applied.h), and the requester's daemon then answers the
 * task. So masters hand nothing over, and no answer can be lost in transit.
 *
 * A refusal is also a CMD_REQUEST, with no command inside: an earlier master may have appended the
 * request already, and then that entry counts.
 *
 * A proposed request continues even if its task ends. Requests with the same |order| are applied in
 * sequence, so the command that reports the task's end waits for it. */
#ifndef CORE_REPLICATED_COMMAND_H
#define CORE_REPLICATED_COMMAND_H

#include "base/buf.h"
#include "core/state/handlers.h"
#include "core/tables/applied.h"
#include "core/state/timer.h"

/* Limit for the requests kept by one daemon; beyond it tasks get PvmNoMem. */
#define COMMANDS_BYTES_MAX (UINT64_C(64) << 20)
#define COMMANDS_OPEN_BYTES_MAX (UINT64_C(4) << 20) /* of them proposed at a time in one lane */
#define COMMAND_RETRY_NS (NS_PER_S / 10)     /* after DM_PROPOSE_AGAIN */

struct command;
/* Delivers the answer at the requester's daemon. |answer| is a TM_ message whose wait number is
 * still 0. |command| is freed afterwards. */
typedef void (*command_finish_f)(struct node *node, struct command *command,
                                 struct message *answer);

/* An unanswered request, at the requester's daemon. */
struct command {
    struct list link;         /* in one of the lists of struct commands */
    struct command_id id;     /* .number 0 = not proposed yet */
    bool is_sent;             /* to the current master */
    struct conn *conn;        /* NULL = no task awaits the answer */
    uint32_t wait;            /* of the task's request */
    uint32_t order;           /* see command_ask.order */
    uint32_t service;         /* tid of the resource manager if it asked, else 0 */
    command_finish_f finish;
    struct slice body;        /* the request, encoded */
    bool outlives_conn;       /* as in struct command_ask */
};

/* A part of struct node. */
struct commands {
    struct list queued[COMMAND_LANES]; /* struct command, oldest first: not proposed yet */
    struct list open;         /* proposed, not applied */
    struct list waiting;      /* applied, not answered: mailboxes */
    uint64_t bytes;           /* of all bodies */
    uint64_t open_bytes[COMMAND_LANES];
    uint64_t last_number[COMMAND_LANES];
    size_t count;
    struct timer timer;       /* TIMER_COMMANDS: nothing is proposed while it is set */
    struct applied applied;   /* replicated */
    struct map in_work;       /* at the master: the set of requests accepted but not applied */
};

void commands_init(struct commands *commands);
void commands_fini(struct node *node);

/* ---- at the requester's daemon ---- */

struct command_ask {
    struct conn *conn;        /* NULL = the daemon's own request */
    uint32_t wait;
    enum command_lane lane;
    /* equal nonzero keys are applied in sequence, and must use one lane */
    uint32_t order;
    uint32_t service;
    command_finish_f finish;  /* NULL = the answer goes to |conn| */
    bool outlives_conn;       /* it is made even if the connection closes before its turn */
};
/* Queues a copy of |request|, whose type must be in the table in core/node.c. Returns 0, or -1
 * without memory or room; the caller then answers PvmNoMem. */
int command_ask(struct node *node, const struct command_ask *ask, const struct message *request);

/* Queues a command of the daemon itself. Without memory the daemon stops. */
void command_submit(struct node *node, uint32_t order, const struct message *command);
/* Queues the command that removes the ended task |tid| from mailboxes, groups and teams.
 * |is_lost|: it did not call pvm_exit(). */
void command_submit_end(struct node *node, uint32_t tid, bool is_lost, int32_t how);

/* Proposes the requests that are ready. Returns true if it appended to this daemon's own log.
 * core/hosts/member.c calls it in every step until it returns false. */
bool commands_run(struct node *node);
/* Has commands_run() send all open requests again. */
void commands_resend(struct node *node);
/* Drops the requests of the closing |conn|. Proposed ones, and those that outlive it, continue
 * without an answer. */
void commands_forget_conn(struct node *node, const struct conn *conn);
/* DM_PROPOSE_AGAIN: the master had no room. */
peer_handler propose_again_message;

/* ---- at the master ---- */

/* DM_PROPOSE. */
peer_handler propose_message;
/* Appends a command of the master itself. Returns its index, or 0 without memory or leadership. */
uint64_t command_propose(struct node *node, const struct message *command);
/* Appends the CMD_REQUEST for |id|. |command| is NULL for a refusal. |answer| is a TM_ message with
 * wait 0, or NULL if applying produces it. Returns the index; or 0 without leadership or memory,
 * after telling the requester to retry. */
uint64_t command_append(struct node *node, const struct command_id *id,
                        const struct message *command, const struct message *answer);
/* A request that the master accepts. The table in core/node.c ends with zeros. */
struct command_rule {
    enum message_type type;
    /* The master's work on the request, or NULL to append it unchanged. It must call
     * command_append(), now or later. |request| is valid during this step only. */
    void (*work)(struct node *node, const struct command_id *id, const struct message *request);
};

/* ---- applying, on every host ---- */

/* The entry being applied. */
struct command_origin {
    struct command_id id;     /* .asker 0 = the master's own command */
    struct command *own;      /* set if it was asked here and is unanswered */
    struct wire_bytes answer; /* by the master; .data NULL = none */
};

/* Unwraps any log entry into |*inner|, in node->scratch; a refusal gives MESSAGE_NONE. Returns 1:
 * apply |*inner|, then call commands_close(). 0: skip a duplicate or the request of a removed host.
 * -1: no memory. */
int commands_open(struct node *node, const struct message *entry, struct command_origin *origin,
                  struct message *inner);
/* Stores |answer|, which must be equal on all hosts, and delivers it if the request is ours.
 * Returns 0, or -1 without memory. */
int command_answer(struct node *node, struct command_origin *origin, struct message *answer);
/* The same for a TM_DONE with |status|. */
int command_answer_status(struct node *node, struct command_origin *origin, int32_t status);
/* Delivers |answer| without storing it, for a read or a result that is stored elsewhere.
 * origin->own must be set. A read that a snapshot skips is asked again. */
void command_answer_read(struct node *node, struct command_origin *origin, struct message *answer);
/* Defers the answer; a later command finds the request with command_waiting(). */
void command_waits(struct node *node, struct command_origin *origin);
/* This daemon's deferred request |number| in the short lane, or NULL. */
struct command *command_waiting(const struct node *node, uint64_t number);
/* Writes the wait number of the task's request into |answer|. */
void command_set_wait(struct message *answer, uint32_t wait);
/* Answers and frees |command|. */
void command_finish(struct node *node, struct command *command, struct message *answer);
/* Frees the request unanswered, because applying ran out of memory. */
void command_give_up(struct node *node, struct command_origin *origin);
/* Delivers the master's answer, or else TM_DONE if the request is still unanswered. Returns 0, or
 * -1 without memory. */
int commands_close(struct node *node, struct command_origin *origin);

/* Forgets the requests of a removed host. */
void commands_host_removed(struct node *node, uint64_t epoch);
/* Answers or repeats our requests that a snapshot covers. Call after applied_restore(). */
void commands_restored(struct node *node);

#endif
