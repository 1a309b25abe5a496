/* SPDX-License-Identifier: BSD-3-Clause */
/* Sorts Slurm's limits by their names (squeue(1), "JOB REASON CODES"), and reduces requests. */
#include "pool/slurm_limits.h"

#include "base/str.h"

enum {
    TRY_ANEW_S = 1800,
    YOUNG_S = 300, /* Slurm's backfill may take some rounds to test a new job against the limits */
    DOUBLINGS_MAX = 6,
    UNKNOWN_MINUTES = 8 * 24 * 60, /* its shrinks are the usual limits */
    CROWD_TASKS = 8                /* on one processor, if other users may be the cause */
};

static bool is_on_one_job(const char *limit)
{
    return SLURM_MENTIONS(limit, "PerJob", "PerNode", "MaxMemPerLimit");
}

bool slurm_limits_is_on_sum(const char *reason)
{
    return SLURM_MENTIONS(reason, "PerUser", "PerAccount", "QOSGrp", "AssocGrp", "AssocMaxJobs");
}

/* Of a size and a time. */
static bool is_on_product(const char *limit)
{
    return SLURM_MENTIONS(limit, "Minutes", "RunMins");
}

/* The others count jobs, licences, energy and the like. A demand has one node anyway. */
static bool is_on_size(const struct slurm_request *request, const char *limit)
{
    return SLURM_MENTIONS(limit, "Cpu", "CPU", "Mem", "GRES", "Billing") ||
           (request->tasks && SLURM_MENTIONS(limit, "Node"));
}

/* True if a smaller or shorter request might avoid this |reason|. */
static bool may_exceed(const struct slurm_request *request, const char *reason)
{
    return is_on_one_job(reason) || (slurm_limits_is_on_sum(reason) && is_on_size(request, reason));
}

/* Most limits are powers of two. Returns 0 for 1. */
static uint32_t power_of_two_below(uint32_t number)
{
    number--;
    while (number & (number - 1))
        number &= number - 1;
    return number;
}

static bool shrink(struct slurm_request *request)
{
    if (request->count <= 1)
        return false;
    request->count = power_of_two_below(request->count);
    return true;
}

/* |minutes| is the present time limit. */
static bool shorten(struct slurm_request *request, uint32_t minutes)
{
    const uint32_t least = MAX_OF(request->demand.minutes, 1U);
    if (request->cut_minutes)
        minutes = request->cut_minutes;
    if (request->count == 0 || minutes <= least)
        return false;
    request->cut_minutes = MAX_OF(minutes / 2, least);
    return true;
}

/* For a |limit| that the request exceeds by itself. Jobs need their time, and tasks their
 * processors. A constraint may leave a demand only smaller nodes, which has no certain name. */
static bool reduce(struct slurm_request *request, const char *limit, uint32_t minutes)
{
    if (SLURM_MENTIONS(limit, "QOSMin", "SubmitJob") || slurm_lacks_processes(limit))
        return false;
    if (SLURM_MENTIONS(limit, "WallDuration") || (is_on_product(limit) && request->tasks))
        return shorten(request, minutes);
    if (request->tasks)
        return (is_on_one_job(limit) || slurm_limits_is_on_sum(limit)) && shrink(request);
    return shrink(request) || (is_on_product(limit) && shorten(request, minutes));
}

/* ---- before a submission ---- */

static bool knows_sum(const struct slurm_limits *limits, uint64_t now_s)
{
    return limits->too_many && now_s < limits->forget_s;
}

uint32_t slurm_limits_room(const struct slurm_limits *limits, uint32_t wanted, uint32_t held,
                           uint64_t now_s)
{
    if (limits->most)
        wanted = MIN_OF(wanted, limits->most);
    if (!knows_sum(limits, now_s) || held + wanted < limits->too_many)
        return wanted;
    return held < limits->too_many ? power_of_two_below(limits->too_many - held) : 0;
}

/* For a request that waits until allocations of its run end, or else those of others. */
static uint32_t successor_count(const struct slurm_request *request, uint32_t held)
{
    return held ? MIN_OF(request->first_count, held) : request->first_count;
}

bool slurm_limits_defer(const struct slurm_limits *limits, const struct slurm_request *request,
                        const struct slurm_siblings *siblings, uint64_t now_s)
{
    if (knows_sum(limits, now_s))
        return siblings->unseen || (siblings->pending && siblings->pending + 1 >= limits->too_many);
    return request->count && !request->has_room && siblings->unseen && !siblings->pending;
}

void slurm_limits_apply(const struct slurm_limits *limits, struct slurm_request *request,
                        uint32_t held, uint64_t now_s)
{
    if (limits->most)
        request->first_count = MIN_OF(request->first_count, limits->most);
    const uint32_t room = slurm_limits_room(limits, request->first_count, held, now_s);
    request->count = room ? room : successor_count(request, held);
    if (!request->minutes || request->minutes > limits->most_minutes)
        request->cut_minutes = limits->most_minutes;
}

bool slurm_limits_refused(struct slurm_request *request, const char *error)
{
    const uint32_t minutes = MAX_OF(request->minutes, request->choices.minutes);
    if (reduce(request, error, minutes ? minutes : UNKNOWN_MINUTES))
        return true;
    request->count = request->first_count;
    request->cut_minutes = 0;
    return false;
}

/* |request| was reduced for a limit on one job. */
static void learn_most(struct slurm_limits *limits, struct slurm_request *request)
{
    if (request->count < request->first_count)
        limits->most = request->count;
    limits->most_minutes = request->cut_minutes;
    request->first_count = request->count;
}

/* An error that may pass teaches nothing about later requests. */
void slurm_limits_passed(struct slurm_limits *limits, struct slurm_request *request,
                         const char *error)
{
    if (slurm_error_is_final(error) ||
        (slurm_limits_is_on_sum(error) && is_on_size(request, error)))
        learn_most(limits, request);
    if (*error)
        request->first_count = request->count;
    limits->accepted = MAX_OF(limits->accepted, request->count);
}

/* ---- in the queue ---- */

void slurm_limits_granted(struct slurm_limits *limits, uint32_t count, uint32_t held)
{
    limits->granted = MAX_OF(limits->granted, count);
    if (held + count >= limits->too_many)
        limits->too_many = 0;
}

/* True if |count| jobs have passed this |limit| before. A budget of minutes shrinks with use. */
static bool has_passed(const struct slurm_limits *limits, uint32_t count, const char *limit)
{
    return count > 0 && count <= limits->granted && !is_on_product(limit);
}

/* For a |request| that may exceed a limit by itself, or may only wait for its turn. */
static bool is_patient(struct slurm_limits *limits, struct slurm_request *request, uint64_t now_s)
{
    if (now_s < request->queued_s + YOUNG_S)
        return false;
    if (!request->trade_at_s)
        request->trade_at_s = now_s + ((uint64_t)TRY_ANEW_S << limits->trades);
    if (now_s < request->trade_at_s)
        return true;
    request->trade_at_s = 0;
    limits->trades = MIN_OF(limits->trades + 1, (uint32_t)DOUBLINGS_MAX);
    return false;
}

/* Tasks that share processors are slow, so they rather wait for other jobs. */
static bool may_shrink(const struct slurm_request *request, const struct slurm_status *status)
{
    if (!request->tasks)
        return true;
    return !status->has_rivals && (SLURM_MENTIONS(status->reason, "PerUser") ||
                                   request->count / 2 * CROWD_TASKS >= request->tasks);
}

static bool is_own_limit(const struct slurm_request *request, const char *limit)
{
    return !request->had_rivals && SLURM_MENTIONS(limit, "PerUser");
}

static void learn_sum(struct slurm_limits *limits, const struct slurm_request *request,
                      const struct slurm_status *status, uint32_t held, uint64_t now_s)
{
    const bool is_used_up = !request->count || !may_shrink(request, status);
    const uint32_t sum = is_used_up ? 1 : MAX_OF(request->beside + request->count, held + 1);
    if (knows_sum(limits, now_s) && limits->too_many <= sum)
        return;
    limits->too_many = sum;
    limits->forget_s = is_own_limit(request, status->reason) ? UINT64_MAX : now_s + TRY_ANEW_S;
}

static uint32_t minutes_of(const struct slurm_status *status)
{
    return status->left_s < 0 ? UNKNOWN_MINUTES : (uint32_t)(status->left_s / 60);
}

static enum slurm_move submit_with(struct slurm_request *request, uint32_t count)
{
    const bool is_changed = count != request->count;
    request->count = count;
    return is_changed ? SLURM_SUBMIT_AGAIN : SLURM_WAIT;
}

/* The user's other jobs may never end, so a request waits for them only as for an unknown cause. */
static bool keeps_place(struct slurm_limits *limits, struct slurm_request *request,
                        const char *limit, bool has_siblings, uint64_t now_s)
{
    const bool is_own = is_own_limit(request, limit);
    const bool has_turn = is_own ? has_siblings : !SLURM_MENTIONS(limit, "PerUser");
    if (has_turn && has_passed(limits, request->count, limit))
        return now_s >= request->queued_s + YOUNG_S;
    return !is_own && is_patient(limits, request, now_s);
}

static enum slurm_move meet_sum(struct slurm_limits *limits, struct slurm_request *request,
                                const struct slurm_status *status,
                                const struct slurm_siblings *siblings, uint64_t now_s)
{
    const bool had_rivals = request->had_rivals;
    const bool has_siblings = request->beside || siblings->started_count;
    request->had_rivals = has_siblings ? status->running_count > siblings->started_count
                                       : status->has_rivals;
    if (had_rivals && !request->had_rivals) {
        limits->too_many = 0;
        limits->stale_until_s = now_s + SLURM_STALE_S;
        return SLURM_WAIT;
    }
    learn_sum(limits, request, status, siblings->held, now_s);
    if (keeps_place(limits, request, status->reason, has_siblings, now_s))
        return SLURM_WAIT;
    const uint32_t room = slurm_limits_room(limits, request->count, siblings->held, now_s);
    if (room)
        return submit_with(request, room);
    const bool has_spare_time = request->demand.minutes && is_on_product(status->reason);
    if (has_spare_time && request->count == 1 && shorten(request, minutes_of(status)))
        return SLURM_SUBMIT_AGAIN;
    if (!has_siblings && request->count <= 1 && is_own_limit(request, status->reason))
        return SLURM_GIVE_UP;
    return submit_with(request, successor_count(request, siblings->held));
}

/* An allocation counts until it has completed, and the reason that it causes stays even longer. */
static bool may_be_stale(const struct slurm_limits *limits, const struct slurm_request *request,
                         const struct slurm_status *status, uint64_t now_s)
{
    return now_s < limits->stale_until_s ||
           (!status->running_count && has_passed(limits, request->count, status->reason) &&
            now_s < request->queued_s + SLURM_STALE_S);
}

static enum slurm_move meet_reason(struct slurm_limits *limits, struct slurm_request *request,
                                   const struct slurm_status *status,
                                   const struct slurm_siblings *siblings, uint64_t now_s)
{
    const char *limit = status->reason;
    if (is_on_one_job(limit) && reduce(request, limit, minutes_of(status))) {
        learn_most(limits, request);
        return SLURM_SUBMIT_AGAIN;
    }
    if (slurm_reason_is_final(limit))
        return SLURM_GIVE_UP;
    if (slurm_limits_is_on_sum(limit) && is_on_size(request, limit)) {
        const bool is_certain = !siblings->unseen && !may_be_stale(limits, request, status, now_s);
        return is_certain ? meet_sum(limits, request, status, siblings, now_s) : SLURM_WAIT;
    }
    request->had_rivals = false;
    return SLURM_WAIT;
}

/* The user has chosen the size of a spawn, but not that of a demand. */
static bool may_fit_no_partition(const struct slurm_limits *limits,
                                 const struct slurm_request *request, const char *limit)
{
    return request->demand.jobs && may_exceed(request, limit) &&
           !has_passed(limits, request->count, limit);
}

bool slurm_limits_needs_extra(const struct slurm_limits *limits,
                              const struct slurm_request *request,
                              const struct slurm_status *status)
{
    return status->has_partition_list && request->demand.can_drain && !limits->has_lost_extra &&
           may_fit_no_partition(limits, request, status->reason);
}

enum slurm_move slurm_limits_held(struct slurm_limits *limits, struct slurm_request *request,
                                  const struct slurm_status *status,
                                  const struct slurm_siblings *siblings, uint64_t now_s)
{
    const char *limit = status->reason;
    if (slurm_limits_is_on_sum(limit) && siblings->can_be_shared)
        return is_on_size(request, limit) && shrink(request) ? SLURM_SUBMIT_AGAIN : SLURM_GIVE_UP;
    if (!may_exceed(request, limit) && now_s >= request->trade_at_s)
        request->trade_at_s = 0;
    if (!status->has_partition_list)
        return meet_reason(limits, request, status, siblings, now_s);
    if (!may_fit_no_partition(limits, request, limit) ||
        slurm_limits_needs_extra(limits, request, status) ||
        (is_on_one_job(limit) && is_patient(limits, request, now_s)))
        return SLURM_WAIT;
    const enum slurm_move move = meet_reason(limits, request, status, siblings, now_s);
    return move == SLURM_GIVE_UP ? SLURM_WAIT : move;
}

enum slurm_move slurm_limits_held_extra(struct slurm_request *request,
                                        const struct slurm_status *status)
{
    if (may_exceed(request, status->reason) && reduce(request, status->reason, minutes_of(status)))
        return SLURM_SUBMIT_AGAIN;
    return slurm_reason_is_final(status->reason) && !status->has_partition_list ? SLURM_GIVE_UP
                                                                                : SLURM_WAIT;
}
