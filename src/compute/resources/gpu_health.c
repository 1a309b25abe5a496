/* SPDX-License-Identifier: BSD-3-Clause */
/* The rules for GPUs whose jobs fail. */
#include "resources/gpu_health.h"

enum {
    SUSPICIOUS_STREAK = 3,
    DOUBLINGS_MAX = 6,
    DOUBTFUL_RESTS = 2,
    REST_MS = 60000,
    RETRY_WAIT_MS = 10000
};

#define PLACES_EACH(place, gpus)                                                                   \
    for (uint32_t place = 0; (place) < GPUS_MAX && (gpus) >> (place); (place)++)                   \
        if ((gpus) >> (place) & 1)

static bool is_thriving(const struct gpu_record *record)
{
    return record->has_succeeded && record->streak == 0;
}

static void take_success(struct gpu_record *record)
{
    if (record->rest_count > 0 && record->acquittals < DOUBLINGS_MAX)
        record->acquittals++;
    record->has_succeeded = true;
    record->streak = record->rest_count = 0;
    record->rest_end_ms = 0;
}

/* Jobs that share the GPU may still fail during its rest. */
static void take_failure(struct gpu_record *record, uint64_t now_ms)
{
    record->streak++;
    if (record->streak < (uint32_t)SUSPICIOUS_STREAK << record->acquittals ||
        now_ms < record->rest_end_ms)
        return;
    record->rest_end_ms = now_ms + ((uint64_t)REST_MS << MIN_OF(record->rest_count, DOUBLINGS_MAX));
    record->rest_count++;
}

static void end_doubtful_rests(struct gpu_health *health)
{
    PLACES_EACH(place, health->failed)
        if (health->records[place].rest_count <= DOUBTFUL_RESTS)
            health->records[place].rest_end_ms = 0;
}

void gpu_health_take(struct gpu_health *health, uint64_t gpus, bool has_succeeded, uint64_t now_ms)
{
    if (has_succeeded) {
        PLACES_EACH(place, gpus)
            take_success(&health->records[place]);
        return;
    }
    PLACES_EACH(place, gpus)
        if (is_thriving(&health->records[place]))
            end_doubtful_rests(health);
    PLACES_EACH(place, gpus)
        take_failure(&health->records[place], now_ms);
    health->failed |= gpus;
}

void gpu_health_await_retry(struct gpu_health *health, uint64_t gpus, uint64_t job, uint64_t now_ms)
{
    PLACES_EACH(place, gpus) {
        health->records[place].retried_job = job;
        health->records[place].retry_end_ms = now_ms + RETRY_WAIT_MS;
    }
}

uint64_t gpu_health_begin_retry(struct gpu_health *health, uint64_t job)
{
    uint64_t gpus = 0;
    PLACES_EACH(place, health->failed) {
        struct gpu_record *record = &health->records[place];
        if (!job || record->retried_job == job) {
            record->retried_job = record->retry_end_ms = 0;
            gpus |= UINT64_C(1) << place;
        }
    }
    return gpus;
}

struct gpu_verdict gpu_health_judge(const struct gpu_health *health, uint64_t usable,
                                    uint32_t needed_count, uint64_t now_ms)
{
    struct gpu_verdict verdict = {0};
    uint64_t sound = usable, awaiting = 0;
    PLACES_EACH(place, health->failed) {
        const struct gpu_record *record = &health->records[place];
        const uint64_t bit = UINT64_C(1) << place;
        if (record->rest_count > 0)
            sound &= ~bit;
        if (now_ms < record->rest_end_ms)
            verdict.resting |= bit;
        if (now_ms < record->retry_end_ms)
            awaiting |= bit;
    }
    PLACES_EACH(place, sound)
        verdict.is_proven |= is_thriving(&health->records[place]);
    if (gpu_bits_count(sound) < needed_count)
        verdict.resting = 0;
    verdict.avoided = verdict.resting;
    if (gpu_bits_count(sound & ~awaiting) >= needed_count)
        verdict.avoided |= awaiting;
    return verdict;
}
