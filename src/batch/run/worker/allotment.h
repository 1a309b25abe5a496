/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A worker's side of --cpus, --gpus and --needs-memory. It gets a grant from the account of its
 * computer first, and only then asks for a job, so that no job waits on a busy host while another
 * is free:
 *
 *     controller: RECORD_DEMAND   jobs wait, or none do; so many offers are declined
 *     worker:     RECORD_OFFER    it has so many more grants
 *     controller: RECORD_JOB      takes up one offer
 *
 * The end or the return of a job frees its grant. An allotment of zeros is that of a run which
 * needs nothing, and all calls but allotment_open() then return at once.
 */
#ifndef RUN_WORKER_ALLOTMENT_H
#define RUN_WORKER_ALLOTMENT_H

#include "resources/terms.h"
#include "run/options/options.h"
#include "run/protocol/protocol.h"
#include "tenant/tenant.h"

struct allotment {
    bool is_open;
    uint32_t job_count; /* that fit at a time, up to the slots */
    uint32_t threads;
    struct tenant tenant;
    uint64_t grants[SLOTS_MAX]; /* by slot, from 0 */
    uint8_t own_cpus[CPUS_MAX / 8];
    /* Between allotment_enter() and allotment_leave(). */
    struct terms terms;
    char **environment;
};

/* With the settings of the daemon, unless |processors| is not 0. */
void allotment_measure(struct capacity *capacity, uint32_t processors, char *const *environment);
/* |environment| is that of the jobs. False if one does not fit: then |problem| is what the host
 * has. With another problem it returns true. */
bool allotment_open(struct allotment *allotment, const struct setup *setup,
                    char *const *environment, const char *mark, struct strbuf *problem);
void allotment_close(struct allotment *allotment);

void allotment_take_demand(struct allotment *allotment, const struct record *record);
/* Updates the account if that is due or it |has_rung|, and appends the offers to |batch|. */
void allotment_settle(struct allotment *allotment, bool has_rung, struct strbuf *batch,
                      struct strbuf *problem);
uint64_t allotment_due_us(const struct allotment *allotment);
/* -1 if there is none. */
int allotment_doorbell(const struct allotment *allotment);

/* Call these around the start of a job in |slot|, from 1. The first binds this process, and returns
 * the job's form of |environment|. |pid| is 0 if the job did not start. */
char **allotment_enter(struct allotment *allotment, const struct setup *setup, uint32_t slot,
                       char **environment);
void allotment_leave(struct allotment *allotment, uint32_t slot, pid_t pid);
/* A job has ended in |slot|, or goes back unstarted with a |slot| of 0. */
void allotment_release(struct allotment *allotment, uint32_t slot);

#endif
