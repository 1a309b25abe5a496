/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sends the files that a job's arguments name with that job, if its host's copy of the folder has
 * them otherwise. So a program may write each input just before it prints the name. A file that
 * has gone is sent as FILE_REMOVED.
 *
 * A name that all jobs share, as in `--log all.log`, is renewed only while no job writes that file;
 * else the lines of one job would come back with each later job. A folder is renewed only if its
 * name comes from an input that was read during the run, and without the files that jobs returned.
 * A bare copy also gets what only this job names, if that is within the limit.
 */
#ifndef RUN_PLAN_RENEWAL_H
#define RUN_PLAN_RENEWAL_H

#include "run/plan/plan.h"

/* The files that the copies have. Begins as zeros. */
struct renewal {
    struct strbuf inventory; /* the latest */
    struct map index;        /* inventory_index() of it */
    struct map disputed;     /* path_key() of the names that an earlier inventory has otherwise */
    struct map renewed;      /* the same for the files that were sent with a job */
    struct map delivered;    /* those of them that no other job is taken to read unnamed */
    struct map written;      /* the same for the files that jobs have changed */
    struct strbuf edited;    /* word list: the files that go with every job (run/plan/stale.h) */
    bool may_share;          /* a link may lead from the copies to a disk that hosts share */
};

/* Takes over |inventory|, which hosts get from now on. */
void renewal_take(struct renewal *renewal, struct strbuf inventory);
/* Gives the files of |job| to the sender of |site|. 0, or -1 with |problem| and nothing sent. */
int renewal_send(struct renewal *renewal, const struct plan *plan, struct site *site,
                 const struct binding *job, struct strbuf *problem);
void renewal_fini(struct renewal *renewal);

#endif
