/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rules by which work that outlives its user always has one leader: the controller of a
 * detached run, or the leader of a Python job. run/protocol/leader_lock.h applies them to the
 * virtual machine.
 *
 * The leader is the owner of a mailbox entry, the leader lock. It starts a standby on another host,
 * which waits for the leader's end and then claims the leader lock. A spawned task has stopped
 * before its entry goes, so two leaders never act at once.
 *
 * The Python package compiles this file too, so it needs nothing else of the tree.
 */
#ifndef DURABLE_SUCCESSION_H
#define DURABLE_SUCCESSION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { SUCCESSION_ATTEMPTS = 3, SUCCESSION_FAULTS_MAX = 256 };

enum succession_claim { CLAIM_WON, CLAIM_LOST, CLAIM_AGAIN };

/* The outcome of an attempt to put the entry. That of a dead owner goes a moment after its end. */
enum succession_claim succession_claim(bool is_put, bool owner_lives);

struct succession_host {
    int32_t id;
    uint32_t burden; /* how likely it is to go with the user */
};

/* Chooses hosts for leaders or standbys, and avoids those on which they fail. Begins as zeros. */
struct succession {
    struct succession_fault {
        int32_t host;
        uint32_t count;
    } faults[SUCCESSION_FAULTS_MAX];
    size_t fault_count;
    int32_t host;     /* as last chosen */
    int32_t starting; /* the task there that has not proved itself; 0 = none */
};

/* The index of the host with the fewest failures, then one other than |own|, then the least burden.
 * -1 if all have used up their attempts. */
int succession_choose(struct succession *succession, const struct succession_host *hosts,
                      size_t count, int32_t own);
/* The chosen host has started |task|, or has refused: |for_good| uses up its attempts. */
void succession_started(struct succession *succession, int32_t task);
void succession_refused(struct succession *succession, bool for_good);
/* |task| works, so the failures of its host are forgotten. */
void succession_proved(struct succession *succession, int32_t task);
/* True if |task| has not proved itself, so that its end is a refusal. */
bool succession_is_starting(const struct succession *succession, int32_t task);
/* All hosts get new attempts. */
void succession_forgive(struct succession *succession);

#endif
