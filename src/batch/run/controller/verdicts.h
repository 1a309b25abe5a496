/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Has the jobs watched, and decides what follows from a bad verdict on their files
 * (run/verdict/judge.h, run/plan/stale.h).
 *
 * A host on which a job has read a wrong file is lost to the run. Its witness reports that file
 * only once, so every job that it has not finished yet is suspect, and runs again elsewhere. Such a
 * job fails instead if it has already left a trace: printed output, or a change in the user's
 * directory. Any other bad verdict fails only its job. The run then goes on, so that a false alarm
 * costs no results.
 */
#ifndef RUN_CONTROLLER_VERDICTS_H
#define RUN_CONTROLLER_VERDICTS_H

#include "run/controller/host_folders.h"
#include "run/controller/result_store.h"
#include "run/plan/stale.h"

struct verdicts {
    const struct plan *plan;
    const struct result_store *store;
    struct display *display;
    const struct host_folders *folders;
    const struct map *remotes;
    const struct pvmjobs *queue;
    struct stale_files stale;
    bool has_host_apart; /* one that does not share the user's files has come */
    bool has_told;
    struct strbuf hints;     /* word list: they wait for a job that fails for good */
    struct strbuf last_loss; /* the |verdict| of the last host that was lost */
};

void verdicts_init(struct verdicts *verdicts, const struct result_store *store,
                   struct host_folders *folders, const struct map *remotes,
                   const struct pvmjobs *queue);
/* Before |job| is sent: tells |remote| what to watch. Further hosts |may_come|. */
void verdicts_prepare(struct verdicts *verdicts, struct remote *remote, struct job *job,
                      bool may_come);
/* Takes a RECORD_EVIDENCE or a RECORD_USED. |job| is nullptr if |remote| does not have that job any
 * more. Returns true if the host is lost by it; its |verdict| then says why. */
bool verdicts_take(struct verdicts *verdicts, struct remote *remote, struct job *job,
                   const struct record *record);
/* The host is lost because of |text|, which was decided elsewhere. */
void verdicts_adopt_loss(struct verdicts *verdicts, struct remote *remote, const char *text);
/* True if the further output and files of |job| are not wanted. */
bool verdicts_discard(const struct remote *remote, const struct job *job);
/* When the result of |job| has come. Returns true if the job is to run again without that result.
 * Otherwise a bad verdict makes the result a failure, and sets |has_bad_verdict|. */
bool verdicts_repeat(const struct verdicts *verdicts, const struct remote *remote, struct job *job);
/* Frees what |job| has of its last attempt. */
void verdicts_forget(struct job *job);
/* Call it when a job has failed for good. */
void verdicts_tell_hints(struct verdicts *verdicts);
/* Appends the |findings| against |job| as sentences. */
void verdicts_describe(uint64_t job, const struct findings *findings, struct strbuf *text);
void verdicts_fini(struct verdicts *verdicts);

#endif
