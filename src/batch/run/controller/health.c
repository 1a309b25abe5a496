/* SPDX-License-Identifier: BSD-3-Clause */
/* The rules for workers whose jobs fail. */
#include "run/controller/health.h"

#include "base/mem.h"
#include "jobs/failure_rule.h"
#include "run/util/system.h"

enum {
    TRIALS_MAX = 2,
    ERROR_BYTES = 300,
    ASIDE_MAX = 256, /* then a suspect gets no jobs until the verdict */
    ASIDE_US = 5 * US_PER_S,
    LATE_WORKER_US = 5 * US_PER_S,
    SHORT_PAUSES = 3,
    UNBACKED_STREAK = 16,  /* up to which a failing worker gets no backlog */
    PAUSE_FACTOR_MAX = 10, /* 10! seconds are six weeks */
    REST_US = 60 * US_PER_S,
    REST_DOUBLINGS_MAX = 6
};

struct standing {
    uint64_t id;
    const char *host;
    uint32_t slots;
    enum { AWAKE, PAUSED, YIELDING, RESTING, GONE } state;
    bool has_succeeded;
    bool has_just_failed; /* by its last result */
    bool needs_tree;      /* as in struct attempt, for any of its failures */
    bool lacks_trial;     /* its last failure has left traces */
    bool is_fresh;        /* it had a success since the last review, so it is about to get a job */
    bool has_just_rested; /* it had none since its rest */
    uint64_t streak;      /* failures since its last success or new chance */
    uint64_t tolerance;   /* the streak that makes it a suspect */
    uint64_t *aside;      /* jobs, the oldest first */
    size_t aside_count, aside_capacity;
    uint64_t trial;     /* job; 0 = none */
    size_t tried_count; /* of the jobs that were aside when it began */
    uint64_t counted;   /* failures since its last success or rest that can no longer run again */
    uint64_t first_failure_us, last_failure_us; /* of its streak */
    unsigned failed_trials, rest_count;
    unsigned pause_count;    /* since its last success; after the first it is on probation */
    unsigned witnessed;      /* later jobs that have succeeded elsewhere while it yielded */
    uint64_t newest_failure; /* job */
    uint64_t yield_end_us;
    uint64_t joined_us;
    struct failure_streak failures; /* only its |length| and |run_us| */
    struct map others;              /* by worker: struct meanwhile, for these failures */
    unsigned free_pauses;           /* |pause_count| when it was last not slowed */
    bool is_slowed, has_told_slow;
    uint64_t due_us;         /* the end of its rest, or of the wait for more failures */
    char error[ERROR_BYTES]; /* its last */
};

/* The workers as a whole, as far as a verdict depends on them. */
struct jury {
    size_t hopeful_count, awake_count;
    const struct standing *witness;
    bool is_idle; /* no further result will come */
};

static bool is_suspect(const struct standing *worker)
{
    return worker->streak >=
           (worker->has_just_rested || worker->pause_count > 0 ? 1 : worker->tolerance);
}

static bool is_sound(const struct standing *worker)
{
    return worker->state == AWAKE && !is_suspect(worker);
}

/* A new suspect may only have met some bad inputs, and yet become a witness. */
static bool is_hopeful(const struct standing *worker)
{
    return is_sound(worker) ||
           (worker->state == AWAKE && !worker->has_just_rested && worker->streak < ASIDE_MAX &&
            worker->last_failure_us - worker->first_failure_us < ASIDE_US);
}

static bool is_thriving(const struct standing *worker)
{
    return worker->has_succeeded && worker->streak == 0 && !worker->has_just_rested;
}

static void wake(struct health *health, struct standing *worker)
{
    worker->state = AWAKE;
    pvmjobs_worker_resume(health->queue, worker->id);
}

/* The pauses last 1, 2, 6, 24, 120... seconds. A few bad inputs then cost a healthy host little,
 * and a broken host spoils about ten jobs in a day. */
static uint64_t next_pause_us(struct standing *worker)
{
    uint64_t pause_us = US_PER_S;
    worker->pause_count++;
    for (unsigned factor = 2; factor <= MIN_OF(worker->pause_count, PAUSE_FACTOR_MAX); factor++)
        pause_us *= factor;
    return pause_us;
}

/* ---- verdicts ---- */

static void close_case(struct health *health, struct standing *worker)
{
    worker->aside_count = 0;
    worker->trial = 0;
    worker->failed_trials = 0;
    if (worker->state == PAUSED)
        wake(health, worker);
}

static void settle_oldest(struct health *health, struct standing *worker, size_t count)
{
    const size_t before = worker->aside_count;
    for (size_t i = 0; i < count; i++)
        pvmjobs_settle(health->queue, worker->aside[i]);
    worker->counted += count;
    close_case(health, worker);
    for (size_t i = count; i < before; i++)
        worker->aside[worker->aside_count++] = worker->aside[i];
}

static void settle_all(struct health *health, struct standing *worker)
{
    settle_oldest(health, worker, worker->aside_count);
}

static void repeat(struct health *health, struct standing *worker, uint64_t job, uint64_t witness)
{
    const struct health_event event = {.kind = job == worker->trial ? HEALTH_TRIAL : HEALTH_REPEAT,
                                       .host = worker->host,
                                       .job = job,
                                       .count = worker->streak};
    if (!pvmjobs_repeat(health->queue, job, witness))
        return;
    need_memory(map_put(&health->accusers, job, worker) == 0);
    health->tell(health->context, &event);
}

static void convict(struct health *health, struct standing *worker, uint64_t witness,
                    uint64_t now_us)
{
    const uint64_t pause_us = worker->lacks_trial ? next_pause_us(worker) : 0;
    const uint64_t rest_us = MAX_OF(
        pause_us, (uint64_t)REST_US << MIN_OF(worker->rest_count, REST_DOUBLINGS_MAX));
    health->tell(health->context,
                 &(struct health_event){HEALTH_REST, worker->host, 0, worker->aside_count, rest_us,
                                        worker->counted, worker->aside, worker->id, nullptr});
    for (size_t i = worker->aside_count; i-- > 0;)
        repeat(health, worker, worker->aside[i], worker->needs_tree ? witness : 0);
    close_case(health, worker);
    worker->rest_count++;
    worker->streak = worker->counted = 0;
    worker->has_just_rested = true;
    worker->due_us = now_us + rest_us;
    if (worker->state == GONE)
        return;
    worker->state = RESTING;
    pvmjobs_worker_drain(health->queue, worker->id);
}

static void trial_failed(struct health *health, struct standing *worker)
{
    worker->trial = 0;
    if (++worker->failed_trials < TRIALS_MAX)
        return;
    settle_oldest(health, worker, MIN_OF(worker->tried_count, worker->aside_count));
    worker->streak = worker->aside_count;
    worker->tolerance *= worker->has_just_rested ? 1 : 2;
}

/* ---- suspects without a trial ---- */

static void begin_yielding(struct health *health, struct standing *worker, uint64_t end_us)
{
    worker->state = YIELDING;
    worker->yield_end_us = end_us;
    pvmjobs_worker_drain(health->queue, worker->id);
    health->tell(health->context,
                 &(struct health_event){.kind = HEALTH_YIELD, .worker = worker->id});
}

static void give_new_chance(struct health *health, struct standing *worker)
{
    if (worker->state != YIELDING)
        return;
    worker->streak = 0;
    wake(health, worker);
}

/* Tells the workers whose jobs fail of a result of |witness|. */
static void testify(struct health *health, const struct standing *witness,
                    const struct attempt *attempt)
{
    MAP_EACH(struct standing, worker, &health->workers) {
        if (worker == witness || worker->failures.length == 0 || worker->state == GONE)
            continue;
        struct meanwhile *tally = entry_make(&worker->others, witness->id, sizeof(*tally));
        if (!attempt->has_succeeded) {
            tally->failures++;
            if (witness->has_succeeded) /* else it may be broken too */
                worker->witnessed = 0;
            continue;
        }
        tally->successes++;
        if ((worker->state == YIELDING || worker->witnessed > 0) &&
            attempt->job > worker->newest_failure && ++worker->witnessed >= SUSPICIOUS_STREAK)
            give_new_chance(health, worker);
    }
}

static struct meanwhile meanwhile_of(const struct standing *worker, const struct standing *other,
                                     uint64_t now_us)
{
    const struct meanwhile *tally = map_get(&worker->others, other->id);
    struct meanwhile meanwhile = tally ? *tally : (struct meanwhile){0};
    meanwhile.failures = MAX_OF(meanwhile.failures, other->failures.length);
    meanwhile.age_us = now_us - other->joined_us;
    return meanwhile;
}

/* Returns a worker that takes jobs, and on which they fail clearly less often; or NULL. */
static const struct standing *find_better(const struct health *health,
                                          const struct standing *worker, uint64_t now_us)
{
    struct failure_streak streak = worker->failures;
    streak.usual = health->usual_streak;
    streak.is_slowed = worker->is_slowed;
    if (streak.length < SUSPICIOUS_STREAK || !worker->lacks_trial || worker->state == GONE)
        return NULL;
    MAP_EACH(const struct standing, other, &health->workers)
        if (other != worker && other->state == AWAKE && !other->is_slowed &&
            !pvmjobs_worker_is_withheld(health->queue, other->id) &&
            fails_clearly_more(streak, meanwhile_of(worker, other, now_us)))
            return other;
    return NULL;
}

/* A worker that only fails, and quickly, waits briefly for those that are still to come. */
static bool awaits_others(const struct health *health, const struct standing *worker)
{
    const unsigned ended_pauses = worker->pause_count - (worker->state == YIELDING ? 1 : 0);
    return health->expects_workers && !worker->has_succeeded &&
           worker->failures.run_us < LATE_WORKER_US &&
           (worker->pause_count == 0 || ended_pauses < SHORT_PAUSES);
}

/* A backlog would be spoiled before the next failure is heard of, so the first one ends it. */
static uint32_t ration_of(const struct health *health, const struct standing *worker)
{
    const uint64_t length = worker->failures.length;
    if (worker->is_slowed)
        return 1;
    const bool has_others = health->workers.count > 1 || health->expects_workers;
    return length > 0 && length < UNBACKED_STREAK && worker->lacks_trial && has_others
               ? worker->slots
               : 0;
}

/* The first pauses may only be a precaution, which the next results end. */
static void tell_slow(struct health *health, struct standing *worker, const struct standing *better,
                      uint64_t now_us)
{
    const bool has_proof = meanwhile_of(worker, better, now_us).successes >= SUSPICIOUS_STREAK;
    const bool is_sure = worker->pause_count - worker->free_pauses > (has_proof ? 1 : SHORT_PAUSES);
    if (worker->has_told_slow || !is_sure)
        return;
    worker->has_told_slow = true;
    health->tell(health->context, &(struct health_event){.kind = HEALTH_SLOW,
                                                         .host = worker->host,
                                                         .count = worker->failures.length,
                                                         .better = better->host});
}

/* Returns when the next review of |worker| is due. */
static uint64_t review_untried(struct health *health, struct standing *worker, uint64_t now_us)
{
    const struct standing *better = find_better(health, worker, now_us);
    const bool has_hope = better || awaits_others(health, worker);
    const bool is_accused = worker->state == AWAKE && worker->lacks_trial && is_suspect(worker);
    const bool is_refuted = worker->witnessed >= SUSPICIOUS_STREAK &&
                            worker->pause_count >= SHORT_PAUSES;
    if (worker->state == YIELDING && !has_hope)
        wake(health, worker);
    else if (worker->state == YIELDING && now_us >= worker->yield_end_us)
        give_new_chance(health, worker);
    else if (is_accused && better && is_refuted)
        convict(health, worker, 0, now_us);
    else if (is_accused && has_hope)
        begin_yielding(health, worker, now_us + next_pause_us(worker));
    worker->is_slowed = has_hope && worker->pause_count > 0;
    if (!worker->is_slowed)
        worker->free_pauses = worker->pause_count;
    else if (better)
        tell_slow(health, worker, better, now_us);
    pvmjobs_worker_ration(health->queue, worker->id, ration_of(health, worker));
    return worker->state == YIELDING ? worker->yield_end_us : NEVER;
}

/* ---- results ---- */

static void set_aside(struct health *health, struct standing *worker, const struct attempt *attempt,
                      uint64_t now_us)
{
    pvmjobs_set_aside(health->queue, worker->id, attempt->job, attempt->run_us);
    if (worker->state == RESTING) {
        repeat(health, worker, attempt->job, 0);
        return;
    }
    need_memory(MEM_GROW(&worker->aside, &worker->aside_capacity, worker->aside_count + 1) == 0);
    worker->aside[worker->aside_count++] = attempt->job;
    worker->due_us = now_us + MAX_OF(2 * attempt->run_us, ASIDE_US);
}

static enum sequel count(struct health *health, const struct attempt *attempt)
{
    const bool is_final = pvmjobs_result(health->queue, attempt->worker, attempt->job,
                                         attempt->has_succeeded, attempt->run_us);
    return is_final ? SEQUEL_FINAL : SEQUEL_RETRY;
}

static void take_success(struct health *health, struct standing *worker, struct standing *accuser,
                         uint64_t now_us)
{
    settle_all(health, worker);
    worker->has_succeeded = worker->is_fresh = true;
    give_new_chance(health, worker);
    worker->has_just_rested = false;
    worker->pause_count = worker->free_pauses = worker->witnessed = 0;
    worker->streak = worker->counted = 0;
    health->usual_streak = usual_streak_after(health->usual_streak, worker->failures.length);
    worker->failures.length = 0;
    map_free_values(&worker->others);
    if (accuser && accuser->state != RESTING && is_suspect(accuser))
        convict(health, accuser, worker->id, now_us);
}

enum sequel health_take(struct health *health, const struct attempt *attempt, uint64_t now_us)
{
    const struct pvmjobs_status *status = pvmjobs_find(health->queue, attempt->job);
    struct standing *worker = map_get(&health->workers, attempt->worker);
    struct standing *accuser = map_remove(&health->accusers, attempt->job);
    const bool is_trial = accuser && accuser != worker && accuser->trial == attempt->job;
    if (accuser && accuser->trial == attempt->job)
        accuser->trial = 0;
    if (!worker || !status)
        return count(health, attempt);
    worker->has_just_failed = !attempt->has_succeeded;
    if (health->has_doubts)
        testify(health, worker, attempt);
    if (attempt->has_succeeded) {
        take_success(health, worker, attempt->has_built_on ? NULL : accuser, now_us);
        return count(health, attempt);
    }
    if (is_trial)
        trial_failed(health, accuser);
    if (is_trial || (accuser && is_thriving(worker)))
        return count(health, attempt);
    health->has_doubts = true;
    str_copy(worker->error, sizeof(worker->error), attempt->error ? attempt->error : "");
    if (worker->streak == 0)
        worker->first_failure_us = now_us;
    worker->last_failure_us = now_us;
    worker->failures.length++;
    worker->failures.run_us = attempt->run_us;
    if (worker->state != RESTING)
        worker->streak++;
    const bool is_last = status->failures >= status->job.retries;
    worker->newest_failure = MAX_OF(worker->newest_failure, attempt->job);
    worker->lacks_trial = is_last && !attempt->is_traceless;
    worker->needs_tree |= attempt->needs_tree;
    if (!is_last && attempt->lacks_program && health->workers.count == 1 &&
        health->expects_workers && worker->state == AWAKE)
        begin_yielding(health, worker, now_us + LATE_WORKER_US); /* which is to get the retry */
    if (worker->lacks_trial)
        worker->counted++;
    if (is_last && attempt->is_traceless &&
        (health->workers.count > 1 || health->expects_workers)) {
        set_aside(health, worker, attempt, now_us);
        return SEQUEL_OPEN;
    }
    const enum sequel sequel = count(health, attempt);
    if (sequel == SEQUEL_RETRY)
        need_memory(map_put(&health->accusers, attempt->job, worker) == 0);
    return sequel;
}

void health_retry(struct health *health, uint64_t job, void (*taken)(void *context, uint64_t job),
                  void *context)
{
    MAP_EACH(struct standing, worker, &health->workers) {
        const size_t before = worker->aside_count;
        worker->aside_count = 0;
        for (size_t i = 0; i < before; i++) {
            const uint64_t id = worker->aside[i];
            if (job != PVMJOBS_ALL && id != job)
                worker->aside[worker->aside_count++] = id;
            else if (pvmjobs_repeat(health->queue, id, 0))
                taken(context, id);
        }
        if (before > 0 && worker->aside_count == 0)
            close_case(health, worker);
    }
}

/* ---- the review ---- */

static bool can_testify(const struct health *health, const struct standing *worker, bool is_idle)
{
    if (is_idle)
        return worker->has_succeeded || worker->streak == 0;
    const size_t jobs = pvmjobs_worker_jobs(health->queue, worker->id, NULL, 0);
    return is_thriving(worker) && (worker->is_fresh || jobs < worker->slots);
}

static struct jury jury_of(struct health *health)
{
    const struct pvmjobs_counts counts = pvmjobs_count(health->queue);
    struct jury jury = {.is_idle = counts.running == 0 && !health->expects_workers &&
                                   (counts.waiting == 0 || counts.workers == 0)};
    MAP_EACH(struct standing, worker, &health->workers) {
        if (pvmjobs_worker_is_withheld(health->queue, worker->id))
            continue;
        if (worker->state != RESTING && worker->state != GONE)
            jury.awake_count++;
        if (is_hopeful(worker))
            jury.hopeful_count++;
        if (is_sound(worker) && can_testify(health, worker, jury.is_idle) &&
            (!jury.witness || !is_thriving(jury.witness)))
            jury.witness = worker;
        worker->is_fresh = false;
    }
    return jury;
}

/* The second trial is of the newest job, whose input is least like that of the first. */
static void begin_trial(struct health *health, struct standing *worker, uint64_t witness)
{
    size_t index = worker->failed_trials > 0 ? worker->aside_count - 1 : 0;
    worker->trial = worker->aside[index];
    for (worker->aside_count--; index < worker->aside_count; index++)
        worker->aside[index] = worker->aside[index + 1];
    worker->tried_count = worker->aside_count;
    repeat(health, worker, worker->trial, witness);
}

/* A job may also end without a result. */
static bool awaits_trial(const struct health *health, const struct standing *worker)
{
    const struct pvmjobs_status *status = pvmjobs_find(health->queue, worker->trial);
    return status && status->state < PVMJOBS_SUCCEEDED;
}

static void review_suspect(struct health *health, struct standing *worker, const struct jury *jury)
{
    if (awaits_trial(health, worker))
        return;
    if (jury->witness)
        begin_trial(health, worker, jury->witness->id);
    else if (jury->is_idle)
        settle_all(health, worker);
}

/* Returns when the next review of |worker| is due. */
static uint64_t review(struct health *health, struct standing *worker, const struct jury *jury,
                       uint64_t now_us)
{
    const size_t own_count = is_hopeful(worker) ? 1 : 0;
    const bool has_others = health->expects_workers || health->has_reserve ||
                            jury->hopeful_count > own_count;
    if (worker->state == RESTING && (now_us >= worker->due_us || jury->awake_count == 0))
        wake(health, worker);
    if (worker->aside_count == 0)
        return worker->state == RESTING ? worker->due_us : NEVER;
    if (has_others && is_suspect(worker))
        review_suspect(health, worker, jury);
    else if (!has_others || jury->is_idle || now_us >= worker->due_us)
        settle_all(health, worker);
    else
        return worker->due_us;
    if (worker->state == AWAKE && worker->aside_count >= ASIDE_MAX) {
        worker->state = PAUSED;
        pvmjobs_worker_drain(health->queue, worker->id);
    }
    return now_us + ASIDE_US;
}

uint64_t health_review(struct health *health, uint64_t now_us)
{
    uint64_t due_us = NEVER;
    if (!health->has_doubts)
        return due_us;
    const struct jury jury = jury_of(health);
    health->has_doubts = false;
    MAP_EACH(struct standing, worker, &health->workers) {
        const uint64_t untried_us = review_untried(health, worker, now_us);
        const uint64_t next_us = review(health, worker, &jury, now_us);
        due_us = MIN_OF(due_us, MIN_OF(untried_us, next_us));
        health->has_doubts |= (worker->failures.length > 0 && worker->state != GONE) ||
                              worker->streak > 0 || worker->pause_count > 0 ||
                              worker->state == YIELDING || worker->state == RESTING;
    }
    return due_us;
}

/* ---- workers ---- */

/* A virtual machine that was started anew gives the old numbers again. */
void health_add(struct health *health, uint64_t id, const char *host, uint32_t slots,
                uint64_t now_us)
{
    struct standing *worker = entry_make(&health->workers, id, sizeof(*worker));
    settle_all(health, worker);
    mem_free(worker->aside);
    map_free_values(&worker->others);
    *worker = (struct standing){.id = id,
                                .host = host,
                                .slots = slots,
                                .tolerance = SUSPICIOUS_STREAK,
                                .joined_us = now_us};
}

void health_remove(struct health *health, uint64_t id)
{
    struct standing *worker = map_get(&health->workers, id);
    if (worker)
        worker->state = GONE;
}

enum repute health_repute(const struct health *health, uint64_t id)
{
    const struct standing *worker = map_get(&health->workers, id);
    if (worker && !is_sound(worker))
        return REPUTE_SUSPECT;
    return worker && worker->has_just_failed ? REPUTE_JUST_FAILED : REPUTE_GOOD;
}

size_t health_list_resting(const struct health *health, struct pvmjobs_note *hosts,
                           size_t count_max)
{
    size_t listed = 0;
    MAP_EACH(const struct standing, worker, &health->workers)
        if (worker->state == RESTING && listed < count_max)
            hosts[listed++] = (struct pvmjobs_note){.host = worker->host, .failure = worker->error};
    return listed;
}

void health_fini(struct health *health)
{
    MAP_EACH(struct standing, worker, &health->workers) {
        mem_free(worker->aside);
        map_free_values(&worker->others);
    }
    map_free_values(&health->workers);
    map_fini(&health->accusers);
}
