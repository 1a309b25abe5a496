/* SPDX-License-Identifier: BSD-3-Clause */
/* A worker, as the controller knows it. */
#ifndef RUN_CONTROLLER_REMOTE_H
#define RUN_CONTROLLER_REMOTE_H

#include "durable/replication.h"
#include "jobs/tenure.h"
#include "run/controller/offers.h"
#include "run/plan/plan.h"
#include "run/protocol/display.h"
#include "run/protocol/job.h"

/* A file that a worker is looking for: system/folder_mark.h. */
struct proof {
    const char *folder;
    char way[FOLDER_PROOF_BYTES];
};

struct remote {
    uint64_t id;
    enum { PREPARING, READY, STANDING_BY, UNFIT } state;
    struct site site;
    struct offer offer;
    uint64_t taken_bytes; /* of output, to be acknowledged */
    uint64_t timeout_us;  /* as last sent */
    uint64_t edition;     /* of its files; 0 if an earlier controller has sent them */
    struct receipt receipt;
    struct strbuf kept_folder; /* of RECORD_KEPT */
    struct proof proofs[2];    /* for the folder and for the home */
    bool owes_proof;
    size_t kept_count;          /* of the jobs whose files are there */
    bool awaits_setup;          /* or, once it is ready, the inventory and the remark */
    bool sends_changes;         /* by the last RECORD_CHANGES */
    bool lacks_room;            /* see pacing_take_room() */
    bool is_old;                /* its RECORD_ADOPTED is awaited */
    struct tenure tenure;       /* these are for run/controller/clusters.h */
    enum slurm_end_cause cause; /* of RECORD_TAKEN */
    bool has_had_jobs, is_dismissed;
    bool has_failed_long_job;
    /* For run/controller/verdicts.h. */
    enum watching watching; /* by the last RECORD_WATCH */
    struct strbuf verdict;  /* by which the run has lost this host; or empty */
    /* For run/controller/takeover.h. */
    enum standby_state standby;
    struct strbuf standby_problem; /* that the user has yet to hear */
    uint64_t followed;             /* the worker whose checkpoints it was last told to copy */
};

void remote_free(struct remote *remote);
/* After each hello. Returns true if the worker has to show first that it shares the folder or
 * the home, and will say hello again. */
bool remote_asks_for_proof(struct remote *remote, const struct plan *plan);
/* A worker that has declined the folder gets no jobs if another has room for it, and otherwise
 * |needs_bare_copy|. Returns true while that is open. Hosts may come until the run |is_settled|. */
bool remote_awaits_others(struct remote *remote, const struct map *remotes, const struct plan *plan,
                          bool is_settled);
/* Sends what the worker lacks: its setup, the files of a new |edition|, or the inventory. */
void remote_send_files(struct remote *remote, const struct plan *plan, uint64_t edition,
                       struct strbuf *problem);
/* True if another worker is on the compute node of |remote|. A scheduler that grants fewer nodes
 * than were asked for makes workers share them. */
bool remotes_have_node_of(const struct map *remotes, const struct remote *remote);
/* The start of the oldest job on the workers that |counts| chooses, or on all for NULL; or
 * NEVER. */
uint64_t remotes_first_start_us(const struct map *remotes, const struct pvmjobs *queue,
                                const struct plan *plan,
                                bool (*counts)(const struct plan *plan, const struct site *site));
/* True if the run is a launch, and |remote| is not on its first host. */
bool remote_is_standby(const struct remote *remote, const struct options *options);
/* Asks it to end its jobs, or to return those that have not started. */
void remote_cancel_jobs(struct remote *remote, const struct pvmjobs *queue);
/* Takes a RECORD_STANDBY. */
void remote_take_standby(struct remote *remote, const struct record *record);
/* Hosts and compute nodes that take jobs. */
size_t remotes_count_hosts(const struct map *remotes);

/* ---- the results that workers keep ---- */

void remote_take_kept(struct remote *remote, struct job *job, struct rd folder);
/* The job's latest attempt is done with. If its files are stored, its worker may drop them. */
void remotes_release_kept(const struct map *remotes, struct job *job);
bool remotes_keep_results(const struct map *remotes);
/* At the end of the run: names the folders that stay. */
void remotes_tell_kept(const struct map *remotes, struct display *display);

#endif
