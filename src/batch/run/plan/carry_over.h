/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Gives the next attempt of a job the files that its failed attempts have left, so that a program
 * finds its checkpoint on any host. They travel with the job, like those of run/plan/renewal.h.
 *
 * An attached run has stored these files in the folder. The controller of a detached run may be far
 * from there, and unpacks them below its root. Those of an attempt in the folder itself come from
 * its worker (run/files/in_place.h).
 *
 * The remains of a broken host are withheld, since a job may skip an output that exists: all files
 * of an attempt that lacked a program, and the empty files that another host has written.
 */
#ifndef RUN_PLAN_CARRY_OVER_H
#define RUN_PLAN_CARRY_OVER_H

#include "run/plan/renewal.h"
#include "run/protocol/job.h"

/* Begins as zeros, but for the first three members. */
struct carry_over {
    const struct plan *plan;
    const struct spool_file *spools; /* of the jobs' STREAM_FILES */
    const struct renewal *copies;
    struct map jobs;
    struct spool_file changes;
    /* The latest job that was sent to the folder itself. In a detached run any job counts, because
     * its controller cannot tell the files that the fetcher stores there from others. */
    uint64_t writer;
    bool is_crowded; /* several were, and the times of files do not tell their writers apart */
};

/* Takes the next |bytes| of the job's STREAM_CHANGES. */
void carry_over_add_changes(struct carry_over *carry, uint64_t job, struct rd bytes);
/* True if the files of one of the job's attempts have not come. */
bool carry_over_has_gap(const struct carry_over *carry, uint64_t job);
/* False if the job's latest attempt has returned only folders and files that it wrote empty. */
bool carry_over_has_content(const struct carry_over *carry, const struct job *job);
/* Notes the files of the job's latest attempt. */
void carry_over_take(struct carry_over *carry, const struct job *job);
/* True if the job's earlier attempts are known to have left files. */
bool carry_over_has_files(const struct carry_over *carry, uint64_t job);
/* Gives the files of all its attempts to the sender of |site|, if its jobs need that. Sets the
 * site's |withheld| to NULL, or to the path_key() of the names that this job must not get.
 * Returns the name of a withheld file if the job gets other files, and else "". */
const char *carry_over_send(struct carry_over *carry, struct site *site, const struct job *job);
/* Appends to a word list the |names| that |job| has got from attempts in the folder itself, and has
 * not returned from its latest attempt. */
void carry_over_list_unchanged(const struct carry_over *carry, const struct job *job,
                               struct strbuf *names);
/* The job has left the queue. The first failures of an attached run are kept, for `retry`. */
void carry_over_end(struct carry_over *carry, const struct job *job);
/* True if the last carry_over_send() has kept the file |name| from the job. */
bool carry_over_withholds(const struct carry_over *carry, uint64_t job, const char *name);
void carry_over_fini(struct carry_over *carry);

#endif
