/* SPDX-License-Identifier: BSD-3-Clause */
/* Two rules for a virtual machine that was founded on a laptop (docs/decisions/0091).
 *
 * A mobile host holds the tie only while no other voter can (core/tables/voters.h), so that a
 * single server goes on while the laptop is closed. It tells each master that it is mobile:
 * DM_MOBILE.
 *
 * The founder has the user's keys and ssh configuration, so it starts the hosts that its own tasks
 * ask for. If another host is master, the founder holds such a request back and sends DM_CLAIM. The
 * master gives it a vote, finishes the additions and removals under way, and transfers its place.
 * If the transfer takes longer than config.dead_after_ns, the request goes to the master after all.
 *
 * A voter also claims for a removed host that cannot reach the master (core/hosts/rejoin.h). */
#ifndef CORE_HOSTS_LAPTOP_H
#define CORE_HOSTS_LAPTOP_H

#include "base/list.h"
#include "core/state/handlers.h"
#include "core/state/timer.h"

#include <stddef.h>
#include <stdint.h>

/* A part of struct node. */
struct laptop {
    uint64_t told_term; /* the master of this term knows that this host is mobile */
    /* At the founder. */
    struct list held; /* struct held_add, oldest first */
    size_t held_count;
    uint64_t claimed_term; /* the master of this term has our DM_CLAIM */
    struct timer timer;    /* TIMER_CLAIM */
    /* At the master. */
    uint64_t claimant; /* 0 = none */
    uint64_t claim_term;
    uint64_t claim_until_ns;
};

void laptop_init(struct node *node);
void laptop_fini(struct node *node);
/* Sends DM_MOBILE and DM_CLAIM to each new master, and serves the held requests once this host is
 * master. Call in every step. */
void laptop_run(struct node *node);
/* Sends DM_CLAIM to the master, which must be another host. */
void laptop_claim(struct node *node);
/* Has laptop_run() repeat both messages, because the link to the master may have lost them. */
void laptop_tell_again(struct node *node);
/* TM_ADDHOSTS and TM_HOSTFILE: serves the request, or holds it back. */
task_handler laptop_add_request;
timer_handler laptop_timer;

/* ---- at the master ---- */

/* DM_MOBILE, DM_CLAIM. */
peer_handler mobile_message;
peer_handler claim_message;
/* The host that waits for this master's place, or 0. */
uint64_t laptop_claimant(const struct node *node);
/* Transfers leadership to that host as soon as it can. The master calls it in every step. */
void laptop_yield(struct node *node);

#endif
