/* SPDX-License-Identifier: BSD-3-Clause */
/* Chooses the level of the virtual machine: the newest protocol that all its hosts speak
 * (docs/decisions/0070, wire/level.h).
 *
 * The level is replicated, together with a flag that says whether the hosts' releases differ. While
 * they do, each host tells each master its version. A daemon from before RULE_NEGOTIATION never
 * does, and so holds the level where it is.
 *
 * The master lowers the level before it welcomes an older daemon, and raises it when the last one
 * is gone. That daemon never meets an entry that it cannot read: every host takes a snapshot when
 * the level changes, a new host starts from a snapshot, and the master writes the lower level's
 * layouts as soon as it has proposed the change. */
#ifndef CORE_REPLICATED_NEGOTIATE_H
#define CORE_REPLICATED_NEGOTIATE_H

#include "base/log.h"
#include "core/state/handlers.h"
#include "wire/level.h"

struct asker;

/* A part of struct node. */
struct negotiation {
    uint64_t told_term;      /* the master of this term knows our version */
    bool is_due;             /* hosts or versions have changed */
    uint8_t proposed_level;  /* of our last CMD_LEVEL, */
    uint64_t proposed_index; /* and its place in the log */
    uint64_t proposed_term;
};

enum admission {
    ADMISSION_GRANTED,
    ADMISSION_PENDING, /* ask again in a later step */
    ADMISSION_REFUSED
};

/* At the master: may the daemon of host |name| be welcomed now? Proposes the level that it needs.
 * Unless it is granted, |why| gets the reason. */
enum admission negotiate_admit(struct node *node, const char *name, const struct version *version,
                               char why[LOG_LINE_BYTES_MAX]);
/* At the master, in every step, after waiting daemons have been admitted: raises the level. */
void negotiate_raise(struct node *node);
/* The level of the next entry that this daemon appends. */
uint8_t negotiate_log_level(const struct node *node);

/* True if the replicated state can be written at |level|. */
bool negotiate_state_fits(const struct node *node, uint32_t level);
/* Sends DM_VERSION. */
void negotiate_tell(struct node *node, uint64_t peer);
/* In every step: tells the master, if it needs to know. */
void negotiate_tell_master(struct node *node);
peer_handler version_message;
/* Tells |asker| that |feature| has to wait for the update of the older hosts. */
void negotiate_explain(struct node *node, const struct asker *asker, const char *feature);

#endif
