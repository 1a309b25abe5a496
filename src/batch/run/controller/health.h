/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tells a broken host from bad inputs, and keeps it from failing the whole queue. No I/O, no clock.
 *
 * After three failures in a row a worker is suspected. A job may skip an output that exists, so
 * only a failure that has left no trace is ever repeated. While there are other workers, such a
 * failure is set aside for a moment, and counts as soon as its worker has a success. One of a
 * suspect's jobs gets a trial on a worker whose jobs succeed:
 *
 *   - If the job succeeds there, the suspect rests, and all its failed jobs run again. Each rest is
 *     twice as long as the last, and ends early if no other worker is left.
 *   - If two trials fail, the inputs are to blame. The failures before the second count, and the
 *     next suspicion needs twice as many, so that few jobs ever run twice.
 *
 * If all other workers are suspects too, the failures wait until those have failed for a while.
 *
 * Any other failure counts at once, and the next jobs take the place of the trial. While a suspect
 * fails clearly more often than some other worker (jobs/failure_rule.h), it gets one job
 * at a time, and after each failure it yields to the others for a longer pause. The pause ends
 * early once three jobs in a row have succeeded there. If that has happened by its third pause and
 * the suspect fails again, it rests.
 *
 * A repetition by --retries serves as a trial too, unless it has got the files of the failure.
 */
#ifndef RUN_CONTROLLER_HEALTH_H
#define RUN_CONTROLLER_HEALTH_H

#include "base/map.h"
#include "jobs/steering.h"

struct health_event {
    enum { HEALTH_TRIAL, HEALTH_REPEAT, HEALTH_YIELD, HEALTH_SLOW, HEALTH_REST } kind;
    const char *host;
    uint64_t job;         /* that runs again */
    uint64_t count;       /* of failures in a row, or for a rest of jobs that run again */
    uint64_t rest_us;     /* for a rest */
    uint64_t counted;     /* for a rest: failures since its last success that stay failures */
    const uint64_t *jobs; /* for a rest: the jobs that run again */
    uint64_t worker;      /* that yields or rests */
    const char *better;   /* for HEALTH_SLOW, which comes once: the host that fails less often */
};

struct health {
    struct pvmjobs *queue;
    void (*tell)(void *context, const struct health_event *event);
    void *context;
    bool expects_workers; /* the caller keeps it current */
    bool has_reserve;     /* the same: a delayed worker gets jobs once the others only fail */
    struct map workers;
    struct map accusers; /* job that runs again -> the worker on which it failed */
    double usual_streak; /* jobs/failure_rule.h */
    bool has_doubts;     /* else there is nothing to review */
};

struct attempt {
    uint64_t worker, job, run_us;
    bool has_succeeded;
    bool has_built_on; /* the files of the attempt before */
    bool is_traceless; /* a repetition would see no file of this failure */
    bool lacks_program;
    bool needs_tree;   /* it is traceless only for the other workers */
    const char *error; /* of a failure, in a line; may be NULL */
};

/* The fate of a job after an attempt. */
enum sequel { SEQUEL_FINAL, SEQUEL_RETRY, SEQUEL_OPEN };
enum repute { REPUTE_GOOD, REPUTE_JUST_FAILED, REPUTE_SUSPECT /* or it yields or rests */ };

void health_fini(struct health *health);
/* The results of a worker that was not added count at once. |host| must stay valid. */
void health_add(struct health *health, uint64_t id, const char *host, uint32_t slots,
                uint64_t now_us);
/* The worker is lost, or gets no more jobs. */
void health_remove(struct health *health, uint64_t id);
enum repute health_repute(const struct health *health, uint64_t id);
/* Takes the place of pvmjobs_result(). */
enum sequel health_take(struct health *health, const struct attempt *attempt, uint64_t now_us);
/* Queues a job again that is set aside, or with PVMJOBS_ALL each, and calls |taken| for it. Its
 * result says nothing about a host, since the user may have mended its input. */
void health_retry(struct health *health, uint64_t job, void (*taken)(void *context, uint64_t job),
                  void *context);
/* Call it before pvmjobs_next(), with the input read. Returns when it is due at the latest. */
uint64_t health_review(struct health *health, uint64_t now_us);
/* Lists the hosts that rest, as in struct pvmjobs_summary, and returns how many. The texts last
 * until the next result. */
size_t health_list_resting(const struct health *health, struct pvmjobs_note *hosts,
                           size_t count_max);

#endif
