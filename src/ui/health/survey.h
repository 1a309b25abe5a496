/* SPDX-License-Identifier: BSD-3-Clause */
/* A viewer's knowledge of the virtual machine, from which health/problems.h draws conclusions.
 *
 * `pvm web` renews its survey while a page looks. The console makes one for a command. The viewer
 * owns all memory. Times are seconds of its monotonic clock, and above 0. */
#ifndef HEALTH_SURVEY_H
#define HEALTH_SURVEY_H

#include "base/map.h"
#include "jobs/run_report.h"

enum host_state { HOST_WELL, HOST_SILENT, HOST_LOST, HOST_DELETED };

struct seen_host {
    const char *name;
    enum host_state state;
    double heard_s; /* of its last answer or its removal; 0 = unknown */
    double queued_bytes;
    const char *stalled_path; /* for which its daemon has waited longest, or NULL */
    double stalled_s;
    int lost_tasks; /* as far as known */
    bool is_dismissed;
};

/* A task's last answer to the inquiry "wait": health/waits.h. */
struct seen_wait {
    double asked_s; /* 0 = not since it last worked */
    double since_s;
    int from;       /* the only task that can end the wait, or 0 */
    uint64_t group; /* a hash of its barrier's group and call, or 0 */
    bool may_end;   /* by itself */
    int absentee;   /* a member without which that barrier cannot pass, or 0 */
    bool is_urgent; /* the viewer should ask again soon */
    bool is_deadlocked;
    char mpi[96]; /* "is rank 0 and waits in MPI_Recv for rank 1, tag 7", or "" */
    size_t walk;  /* the number of the search for cycles that has reached this task first */
};

/* A task's numbers of messages to and from the task |tid|. */
struct seen_tally {
    int tid;
    int input; /* enum wire_input */
    uint64_t sent, got;
};

struct seen_task {
    int tid;
    bool is_dismissed; /* the user has seen its end */
    bool is_rank;      /* of a run in the survey, which explains its end */
    char *name;
    char *host;
    char *failure; /* "exit 3", or NULL unless it has failed */
    double ended_s;
    struct seen_wait wait;
    /* From that answer, sorted by tid; NULL if its library or daemon tells none. The viewer frees
     * them with mem_free(). */
    struct seen_tally *tallies;
    size_t tally_count;
};

struct surveyed_run {
    const char *name;
    const struct run_report *report; /* its latest, with the jobs */
    bool is_lost;                    /* it has gone without a last report */
    bool is_interrupted;             /* it is detached, and has jobs left but no controller */
    bool is_earlier;                 /* another run has started since its end */
    bool is_loss_dismissed, are_failures_dismissed;
    bool has_ranks;         /* it is a `pvm mpirun`, whose report has no jobs */
    const char *failure;    /* the lines in which that has explained its failure, or NULL */
    const char *last_lines; /* then those of the rank that has failed, or "" */
};

struct survey {
    double now_s;
    const struct seen_host *hosts; /* a later one replaces those of its name */
    size_t host_count;
    const struct map *tasks; /* by tid; each value begins with a struct seen_task */
    const char *barriers;    /* the report of the pending ones */
    const struct surveyed_run *runs;
    size_t run_count;
};

#endif
