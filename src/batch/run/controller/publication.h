/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Shows a run in `pvm runs` and follows its orders (jobs/publisher.h). The controller does this,
 * and the gateway carries entry, questions and reports for it.
 *
 * A failure that is set aside (run/controller/health.h) counts at once, until the job runs again.
 * For a retry it keeps the inputs of failed jobs, up to KEPT_BYTES_MAX.
 */
#ifndef RUN_CONTROLLER_PUBLICATION_H
#define RUN_CONTROLLER_PUBLICATION_H

#include "jobs/publisher.h"
#include "run/controller/dispatch.h"
#include "run/input/feed.h"

struct publication {
    /* The caller sets these before publication_open(). */
    struct dispatch *dispatch;
    struct feed *feed;
    struct strbuf *out; /* for records to the gateway */
    uint64_t id;        /* 0 = a new one */
    /* It keeps these current. */
    bool has_read_all;
    struct run_home home;
    const char *remark; /* NULL = none */
    /* If it is set, it takes the orders, and the inputs of failed jobs are not kept. */
    const char *(*obey)(struct publication *publication, enum pvmjobs_order order, uint64_t id);

    bool is_cancelled;           /* by an order: the caller ends the run */
    bool was_watched;            /* after publication_close(): last reports are among the records */
    struct publisher *publisher; /* NULL then */
    size_t aside_count;          /* among the failures */
    struct binding *kept;
    size_t kept_count, kept_capacity, kept_bytes;
    struct strbuf text; /* the last that the publisher got */
};

/* Appends the name of --name, or else one from the command. */
void publication_name(const struct options *options, struct strbuf *name);

void publication_open(struct publication *publication);
/* Has a gateway that has connected list the run. */
void publication_announce(const struct publication *publication);
/* Takes a RECORD_QUESTION. */
void publication_take(struct publication *publication, const struct record *record);
/* Gives the last report to those who watch, and frees all. */
void publication_close(struct publication *publication);

#endif
