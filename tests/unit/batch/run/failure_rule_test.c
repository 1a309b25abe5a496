/* SPDX-License-Identifier: BSD-3-Clause */
/* The rule by itself, and in drawn runs in virtual time whose failures cannot be repeated. */
#include "jobs/failure_rule.h"

#include "base/rng.h"
#include "run/controller/health.h"
#include "run/util/system.h"
#include "tap.h"

#include <inttypes.h>

enum { JOBS = 1500, HOSTS_MAX = 5, SLOTS = 4, BROKEN = 1, PER_MILLION = 1000000 };

struct world {
    uint64_t host_count;
    uint32_t success_ppm;             /* on a healthy host */
    uint64_t job_us[HOSTS_MAX + 1];   /* on average */
    uint64_t joins_us[HOSTS_MAX + 1]; /* the first two hosts are there from the start */
    uint64_t broken_us;               /* of each failure on the host BROKEN; 0 = it is healthy */
};

struct run {
    const struct world *world;
    struct rng rng;
    struct pvmjobs *queue;
    struct attempt running[HOSTS_MAX + 1][SLOTS];
    uint64_t ends_us[HOSTS_MAX + 1][SLOTS];
    uint64_t done, spoiled, told, rests;
    uint64_t busy_us, idle_us; /* of slots, while jobs wait */
};

static void tell(void *context, const struct health_event *event)
{
    struct run *run = context;
    if (event->kind == HEALTH_SLOW)
        run->told++;
    if (event->kind == HEALTH_REST)
        run->rests++;
}

static void start_job(struct run *run, uint64_t host, uint64_t job, uint64_t now_us)
{
    const struct world *world = run->world;
    const bool is_broken = host == BROKEN && world->broken_us;
    const uint64_t mean_us = is_broken ? world->broken_us : world->job_us[host];
    size_t slot = 0;
    while (run->running[host][slot].job)
        slot++;
    run->running[host][slot] = (struct attempt){
        .worker = host,
        .job = job,
        .run_us = mean_us / 2 + rng_below(&run->rng, mean_us),
        .has_succeeded = !is_broken && rng_chance(&run->rng, world->success_ppm)};
    run->ends_us[host][slot] = now_us + run->running[host][slot].run_us;
    if (is_broken)
        run->spoiled++;
}

static void take_events(struct run *run, struct health *health, uint64_t now_us)
{
    for (uint64_t host = 1; host <= run->world->host_count; host++) {
        if (run->world->joins_us[host] == now_us) {
            pvmjobs_worker_add(run->queue, host, SLOTS, 0);
            health_add(health, host, "host", SLOTS, now_us);
        }
        for (size_t slot = 0; slot < SLOTS; slot++) {
            if (run->running[host][slot].job && run->ends_us[host][slot] == now_us) {
                health_take(health, &run->running[host][slot], now_us);
                run->running[host][slot].job = 0;
            }
        }
    }
}

/* Returns the time of the next event, and counts the time until then. */
static uint64_t pass_time(struct run *run, uint64_t now_us, uint64_t next_us)
{
    uint64_t busy = 0, idle = 0;
    for (uint64_t host = 1; host <= run->world->host_count; host++) {
        if (run->world->joins_us[host] > now_us) {
            next_us = MIN_OF(next_us, run->world->joins_us[host]);
            continue;
        }
        for (size_t slot = 0; slot < SLOTS; slot++) {
            if (!run->running[host][slot].job) {
                idle++;
                continue;
            }
            busy++;
            next_us = MIN_OF(next_us, run->ends_us[host][slot]);
        }
    }
    if (pvmjobs_count(run->queue).waiting > 0) {
        run->busy_us += busy * (next_us - now_us);
        run->idle_us += idle * (next_us - now_us);
    }
    return next_us;
}

static struct run play(const struct world *world, struct rng *rng)
{
    struct run run = {.world = world, .queue = pvmjobs_create(&(struct pvmjobs_config){0})};
    struct health health = {.queue = run.queue, .tell = tell, .context = &run};
    enum pvmjobs_action action;
    struct pvmjobs_status status;
    rng_seed(&run.rng, rng_next(rng));
    for (uint64_t job = 1; job <= JOBS; job++)
        pvmjobs_add(run.queue, &(struct pvmjobs_job){.id = job});
    for (uint64_t now_us = 0; run.done < JOBS && now_us != NEVER;) {
        take_events(&run, &health, now_us);
        const uint64_t due_us = health_review(&health, now_us);
        while (pvmjobs_next(run.queue, &action, &status)) {
            if (action == PVMJOBS_ASSIGN)
                start_job(&run, status.worker, status.job.id, now_us);
            else
                run.done++;
        }
        now_us = pass_time(&run, now_us, due_us);
    }
    health_fini(&health);
    pvmjobs_destroy(run.queue, nullptr);
    return run;
}

/* Jobs take from 10 ms to 1,000 s, and hosts differ in speed by up to four times. */
static struct world draw_world(struct rng *rng, uint32_t success_ppm)
{
    struct world world = {.host_count = 2 + rng_below(rng, HOSTS_MAX - 1),
                          .success_ppm = success_ppm};
    uint64_t job_us = 10 * (uint64_t)US_PER_MS;
    for (uint64_t tens = rng_below(rng, 6); tens > 0; tens--)
        job_us *= 10;
    for (uint64_t host = 1; host <= world.host_count; host++) {
        world.job_us[host] = job_us + rng_below(rng, 3 * job_us);
        world.joins_us[host] = host > 2 && rng_below(rng, 2) ? rng_below(rng, 50 * job_us) : 0;
    }
    return world;
}

static void test_hosts_that_fail_alike(void)
{
    static const uint32_t rates_ppm[] = {0, 1000, 10000, 100000, 500000, 900000};
    const uint64_t seeds = tap_size(30, 600);
    uint64_t told = 0, idle_runs = 0, rests = 0, done = 0;
    for (uint64_t seed = 0; seed < seeds; seed++) {
        struct rng rng;
        rng_seed(&rng, seed);
        const struct world world = draw_world(&rng, rates_ppm[seed % ARRAY_LEN(rates_ppm)]);
        const struct run run = play(&world, &rng);
        if (run.idle_us * 20 > run.busy_us) {
            idle_runs++;
            printf("# seed %" PRIu64 ": slots were idle for %.0f %% of their time\n", seed,
                   100.0 * (double)run.idle_us / (double)run.busy_us);
        }
        told += run.told;
        rests += run.rests;
        done += run.done;
    }
    EQUAL(done, seeds * JOBS, "every job ends");
    EQUAL(idle_runs, 0, "all hosts stay busy");
    printf("# %" PRIu64 " runs: %" PRIu64 " hosts named, %" PRIu64 " rests\n", seeds, told, rests);
    OK(told * 30 <= seeds, "a host is seldom blamed");
    OK(rests * 500 <= seeds, "and next to never rests");
}

static void test_broken_host(void)
{
    static const struct {
        uint32_t success_ppm;
        uint64_t spoiled_max;
    } cases[] = {{PER_MILLION, 30}, {900000, JOBS / 40}, {500000, JOBS / 9}};
    const uint64_t seeds = tap_size(10, 200);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        uint64_t most = 0, told = 0;
        for (uint64_t seed = 0; seed < seeds; seed++) {
            struct rng rng;
            rng_seed(&rng, seed);
            struct world world = draw_world(&rng, cases[i].success_ppm);
            world.broken_us = rng_below(&rng, 2) ? US_PER_MS : world.job_us[BROKEN];
            const struct run run = play(&world, &rng);
            most = MAX_OF(most, run.spoiled);
            told += MIN_OF(run.told + run.rests, 1);
        }
        printf("# at most %" PRIu64 " jobs were spoiled\n", most);
        OK(most <= cases[i].spoiled_max, "it spoils few jobs");
        EQUAL(told, seeds, "and the user is told");
    }
}

static void test_rule(void)
{
    const struct failure_streak three = {.length = 3}, many = {.length = 1000};
    const struct failure_streak slow = {.length = 8, .run_us = 600 * (uint64_t)US_PER_S};
    OK(fails_clearly_more(three, (struct meanwhile){0}), "a silent host is presumed to work");
    OK(!fails_clearly_more(slow, (struct meanwhile){.age_us = slow.run_us}), "unless it is new");
    OK(!fails_clearly_more((struct failure_streak){.length = 3, .usual = 5}, (struct meanwhile){0}),
       "or such streaks are usual");
    OK(!fails_clearly_more(many, (struct meanwhile){.successes = 1, .failures = 100}),
       "a rare match on a slower host proves nothing");
    OK(fails_clearly_more(many, (struct meanwhile){.successes = 10, .failures = 100}),
       "but many matches do");
    const struct meanwhile mixed = {.successes = 4, .failures = 4};
    OK(!fails_clearly_more((struct failure_streak){.length = 27}, mixed) &&
           fails_clearly_more((struct failure_streak){.length = 27, .is_slowed = true}, mixed),
       "less evidence keeps a host slow than makes it slow");
}

int main(void)
{
    TEST(test_rule);
    TEST(test_hosts_that_fail_alike);
    TEST(test_broken_host);
    return tap_done();
}
