/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Hands the files of a failed attempt over to the job's next one, wherever that runs.
 *
 * An attempt in a temporary folder gets them by run/plan/carry_over.h. One in the run's very
 * folder finds them where the store has put them. In a detached run that takes a while, so the job
 * is held: it has its slot in the queue, but its worker does not know of it yet.
 */
#ifndef RUN_CONTROLLER_HANDOVER_H
#define RUN_CONTROLLER_HANDOVER_H

#include "jobs/steering.h"
#include "run/controller/health.h"
#include "run/controller/result_store.h"
#include "run/plan/carry_over.h"
#include "run/protocol/used_files.h"

/* Begins as zeros, but for the first four members. */
struct handover {
    struct carry_over carry;
    const struct result_store *store;
    struct pvmjobs *queue;
    struct display *display;
    struct map held;     /* by job */
    unsigned told_count; /* of the remarks on single files */
};

/* In each turn: tells the workers in the folder itself whether a copy may need their files. */
void handover_ask(const struct handover *handover, const struct map *remotes, bool expects_workers);
/* The job's result has come. Completes |attempt| with the facts about files. */
void handover_end_attempt(struct handover *handover, const struct map *remotes, struct job *job,
                          struct attempt *attempt);
/* The job's latest attempt does not count, and its next one is to run on |site|. */
void handover_pass(struct handover *handover, const struct site *site, struct job *job);
/* The next attempt has begun. Returns true if it must not be sent yet; the job then keeps one
 * offer of its worker. */
bool handover_holds(struct handover *handover, struct remote *remote, const struct job *job);
/* Gives the files of its earlier attempts to the sender of |site|. Returns 0, or -1 with a reason
 * in the job's result if the job must not be repeated there. */
int handover_send(struct handover *handover, struct site *site, struct job *job);
/* Returns a held job that is to go now, or NULL; and lowers |due_us| for the others. A job that
 * is given up goes back to the queue, and with |recalls| each. */
struct job *handover_release(struct handover *handover, const struct map *remotes, bool recalls,
                             uint64_t *due_us);
/* Takes the files that an attempt has used. It fails the attempt if that has repeated a step for
 * want of an empty file. */
void handover_note_markers(const struct handover *handover, struct job *job,
                           struct used_files files);
void handover_fini(struct handover *handover);

#endif
