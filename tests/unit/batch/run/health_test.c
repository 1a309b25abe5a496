/* SPDX-License-Identifier: BSD-3-Clause */
/* Whole runs in virtual time, with hosts and inputs that fail. */
#include "run/controller/health.h"

#include "run/util/system.h"
#include "tap.h"

enum { JOBS = 2000, HOSTS_MAX = 4, FAST_US = 1000 };

struct story {
    size_t host_count;
    bool (*fails)(uint64_t host, uint64_t job, uint64_t now_us);
    uint32_t retries;
    uint64_t job_us; /* of a success */
};

struct outcome {
    unsigned done, failed, attempts, rests;
    uint64_t counted, end_us;
};

static bool leaves_traces;
static uint64_t drained_host;
static struct outcome outcome;
static struct attempt running[HOSTS_MAX + 1];
static uint64_t ends_us[HOSTS_MAX + 1];

static void tell(void *context, const struct health_event *event)
{
    outcome.rests += event->kind == HEALTH_REST;
    outcome.counted += event->counted;
}

static void act(struct pvmjobs *queue, const struct story *story, uint64_t now_us)
{
    enum pvmjobs_action action;
    struct pvmjobs_status status;
    while (pvmjobs_next(queue, &action, &status)) {
        outcome.done += action == PVMJOBS_DONE;
        outcome.failed += action == PVMJOBS_DONE && status.state != PVMJOBS_SUCCEEDED;
        if (action != PVMJOBS_ASSIGN)
            continue;
        const bool fails = story->fails(status.worker, status.job.id, now_us);
        const uint64_t run_us = fails ? FAST_US : story->job_us;
        running[status.worker] = (struct attempt){.worker = status.worker,
                                                  .job = status.job.id,
                                                  .run_us = run_us,
                                                  .has_succeeded = !fails,
                                                  .is_traceless = !leaves_traces,
                                                  .error = ""};
        ends_us[status.worker] = now_us + run_us;
        outcome.attempts++;
    }
}

static bool is_drained(const void *context, uint64_t host)
{
    return host == drained_host;
}

static void play(struct story story)
{
    struct pvmjobs *queue = pvmjobs_create(&(struct pvmjobs_config){.keep_order = true});
    struct health health = {.queue = queue, .tell = tell};
    outcome = (struct outcome){0};
    pvmjobs_withhold(queue, is_drained, NULL);
    for (uint64_t host = 1; host <= story.host_count; host++) {
        pvmjobs_worker_add(queue, host, 1, 0);
        health_add(&health, host, "host", 1, 0);
    }
    for (uint64_t job = 1; job <= JOBS; job++)
        pvmjobs_add(queue, &(struct pvmjobs_job){.id = job, .retries = story.retries});
    for (uint64_t now_us = 0, next_us; now_us < (uint64_t)1e6 * US_PER_S; now_us = next_us) {
        for (size_t host = 1; host <= story.host_count; host++) {
            if (running[host].job && ends_us[host] <= now_us) {
                health_take(&health, &running[host], now_us);
                running[host].job = 0;
            }
        }
        next_us = health_review(&health, now_us);
        act(queue, &story, now_us);
        outcome.end_us = now_us;
        if (outcome.done == JOBS)
            break;
        for (size_t host = 1; host <= story.host_count; host++)
            next_us = MIN_OF(next_us, running[host].job ? ends_us[host] : NEVER);
    }
    EQUAL(outcome.done, JOBS, "every job ends once");
    health_fini(&health);
    pvmjobs_destroy(queue, NULL);
}

static bool all_but_first_host(uint64_t host, uint64_t job, uint64_t now_us)
{
    return host > 1;
}

static bool host_and_inputs(uint64_t host, uint64_t job, uint64_t now_us)
{
    return host == 2 || job % 100 == 2;
}

static uint64_t bad_count;

static bool host_and_first_inputs(uint64_t host, uint64_t job, uint64_t now_us)
{
    return host == 2 || job <= bad_count;
}

static bool host_for_a_while(uint64_t host, uint64_t job, uint64_t now_us)
{
    return host == 2 && now_us > (uint64_t)10 * US_PER_S && now_us < (uint64_t)30 * US_PER_S;
}

static bool stretches_of_inputs(uint64_t host, uint64_t job, uint64_t now_us)
{
    return job % 100 < 10 || job > JOBS - 500;
}

static bool always(uint64_t host, uint64_t job, uint64_t now_us)
{
    return true;
}

static void test_broken_hosts(void)
{
    for (size_t count = 2; count <= HOSTS_MAX; count++) {
        for (uint32_t retries = 0; retries < 3; retries++) {
            play((struct story){count, all_but_first_host, retries, US_PER_S});
            EQUAL(outcome.failed, 0, "no job fails for its host");
            OK(outcome.rests >= count - 1, "each broken host rests");
        }
    }
    play((struct story){2, host_and_inputs, 0, US_PER_S});
    EQUAL(outcome.failed, JOBS / 100, "beside a broken host the bad inputs alone fail");
}

static void test_broken_host_while_all_fail(void)
{
    for (bad_count = 1; bad_count < 30; bad_count += 3) {
        play((struct story){2, host_and_first_inputs, 0, US_PER_S});
        EQUAL(outcome.failed, bad_count, "the bad inputs alone fail");
    }
    bad_count = 600;
    play((struct story){2, host_and_first_inputs, 0, US_PER_S / 10});
    OK(outcome.counted > 0 && outcome.failed <= bad_count + outcome.counted,
       "the rest tells of the failures that have counted before it");
}

static void test_mended_host(void)
{
    play((struct story){2, host_for_a_while, 0, US_PER_S});
    EQUAL(outcome.failed, 0, "no job fails");
    EQUAL(outcome.rests, 1, "the host rests once");
    OK(outcome.end_us < (uint64_t)JOBS * US_PER_S * 6 / 10, "and then works again");
}

static void test_bad_inputs(void)
{
    play((struct story){3, stretches_of_inputs, 0, US_PER_S});
    EQUAL(outcome.failed, 650, "they all count");
    EQUAL(outcome.rests, 0, "no host is blamed");
    OK(outcome.attempts <= JOBS + 20, "few run twice");
    play((struct story){3, always, 0, US_PER_S});
    EQUAL(outcome.attempts, JOBS, "where all fail, none runs twice");
    play((struct story){3, always, 2, US_PER_S});
    EQUAL(outcome.attempts, 3 * JOBS, "or more often than --retries says");
    play((struct story){1, stretches_of_inputs, 0, US_PER_S});
    EQUAL(outcome.attempts, JOBS, "nor on a single host");
}

static bool half_of_inputs(uint64_t host, uint64_t job, uint64_t now_us)
{
    return job * job % 101 < 50;
}

static bool host_and_rare_inputs(uint64_t host, uint64_t job, uint64_t now_us)
{
    return host == 2 || job % 200 == 1;
}

static bool inputs_after_first(uint64_t host, uint64_t job, uint64_t now_us)
{
    return job > 1 && job <= 1 + bad_count;
}

static size_t fail_and_count(struct health *health, uint64_t now_us)
{
    enum pvmjobs_action action;
    struct pvmjobs_status status;
    struct attempt attempt = {.worker = 2, .run_us = FAST_US};
    if (pvmjobs_worker_jobs(health->queue, 2, &attempt.job, 1) > 0)
        health_take(health, &attempt, now_us);
    health_review(health, now_us);
    while (pvmjobs_next(health->queue, &action, &status))
        continue;
    return pvmjobs_worker_jobs(health->queue, 2, NULL, 0);
}

static void test_one_job_at_a_time(void)
{
    static const size_t held[] = {4, 4, 4, 3, 2, 1, 0, 0};
    struct pvmjobs *queue = pvmjobs_create(
        &(struct pvmjobs_config){.backlog_us = US_PER_S, .backlog_max = 64});
    struct health health = {.queue = queue, .tell = tell};
    uint64_t job;
    for (uint64_t host = 1; host <= 2; host++) {
        pvmjobs_worker_add(queue, host, 4, 0);
        health_add(&health, host, "host", 4, 0);
    }
    for (job = 1; job <= JOBS; job++)
        pvmjobs_add(queue, &(struct pvmjobs_job){.id = job, .loss_retries = 1});
    for (size_t i = 0; i < ARRAY_LEN(held); i++)
        EQUAL(fail_and_count(&health, 0), held[i], "quick failures draw no backlog");
    EQUAL(fail_and_count(&health, US_PER_S), 1, "after its pause the suspect gets one job");
    pvmjobs_worker_jobs(queue, 2, &job, 1);
    const struct attempt success = {.worker = 2, .job = job, .has_succeeded = true};
    health_take(&health, &success, US_PER_S);
    OK(fail_and_count(&health, US_PER_S) > 4, "and after a success all that it can take");
    health_fini(&health);
    pvmjobs_destroy(queue, NULL);
}

static void test_failures_with_traces(void)
{
    leaves_traces = true;
    for (size_t count = 2; count <= HOSTS_MAX; count++) {
        play((struct story){count, all_but_first_host, 0, US_PER_S});
        EQUAL(outcome.attempts, JOBS, "no job runs twice");
        OK(outcome.rests >= count - 1, "each broken host rests");
        OK(outcome.failed <= 20 * (count - 1), "and fails few jobs");
    }
    play((struct story){2, all_but_first_host, 0, 400 * (uint64_t)US_PER_S});
    OK(outcome.failed <= 15, "also beside long jobs");
    play((struct story){2, host_and_rare_inputs, 0, 10 * (uint64_t)US_PER_S});
    OK(outcome.failed <= 50, "and beside bad inputs");
    for (bad_count = 3; bad_count <= 6; bad_count++) {
        play((struct story){2, inputs_after_first, 0, 400 * (uint64_t)US_PER_S});
        OK(outcome.end_us <= (JOBS - bad_count + 1) / 2 * 400 * US_PER_S + 40 * (uint64_t)US_PER_S,
           "a few bad inputs in a row idle a healthy host only briefly");
    }
    drained_host = 2;
    bad_count = 20;
    play((struct story){2, inputs_after_first, 0, US_PER_S});
    OK(outcome.end_us <= JOBS * (uint64_t)US_PER_S, "no host pauses for one that is being drained");
    drained_host = 0;
    play((struct story){3, stretches_of_inputs, 0, US_PER_S});
    OK(outcome.failed == 650 && outcome.attempts == JOBS, "bad inputs count, and run once");
    EQUAL(outcome.rests, 0, "no host is blamed for them");
    play((struct story){3, half_of_inputs, 0, US_PER_S});
    OK(outcome.end_us < (uint64_t)(JOBS - outcome.failed) * US_PER_S * 35 / 100, "or kept idle");
    play((struct story){3, always, 0, US_PER_S});
    OK(outcome.end_us < US_PER_S, "where all fail, none waits");
}

int main(void)
{
    TEST(test_broken_hosts);
    TEST(test_broken_host_while_all_fail);
    TEST(test_mended_host);
    TEST(test_bad_inputs);
    TEST(test_failures_with_traces);
    TEST(test_one_job_at_a_time);
    return tap_done();
}
