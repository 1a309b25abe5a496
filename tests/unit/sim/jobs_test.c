/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The job queue on a simulated virtual machine. The workers are `echo` tasks and a job is a tag, so
 * results and notices arrive as the daemons deliver them while hosts fail and join.
 */
#include "sim/host.h"
#include "sim/program.h"
#include "sim/script.h"
#include "wire/tid.h"

#include "tap.h"

#include <pvmjobs.h>

enum { HOSTS = 5, JOBS = 900, SEEDS = 4, TAG_JOB = 1000, TASK_EXIT = 1, ON_HOST = 1, RUN_US = 100 };
enum { LIMIT_S = 300 };

static struct story {
    struct sim_world *world;
    struct sim_task *owner;
    struct pvmjobs *queue;
    uint64_t added, done, repeated, late_results;
    uint64_t done_by_host[HOSTS + 1];
    bool is_out_of_order, was_assigned[JOBS + 1];
} story;

static void act(void)
{
    enum pvmjobs_action action;
    struct pvmjobs_status status;
    while (story.added < JOBS && pvmjobs_count(story.queue).wanted > 0)
        pvmjobs_add(story.queue, &(struct pvmjobs_job){.id = ++story.added, .loss_retries = 3});
    while (pvmjobs_next(story.queue, &action, &status)) {
        if (action == PVMJOBS_ASSIGN) {
            story.repeated += story.was_assigned[status.job.id];
            story.was_assigned[status.job.id] = true;
            sim_task_send(story.owner, (uint32_t)status.worker, TAG_JOB + (int)status.job.id, 16);
        } else if (status.state == PVMJOBS_SUCCEEDED) {
            story.is_out_of_order |= status.job.id != ++story.done;
            story.done_by_host[tid_host_number((uint32_t)status.worker)]++;
        }
    }
}

static void take_result(struct sim_task *task, const struct sim_received *received)
{
    story.late_results += !pvmjobs_result(story.queue, received->source,
                                          (uint64_t)received->tag - TAG_JOB - 1, true, RUN_US);
    act();
}

static void take_notice(struct sim_task *task, int what, uint32_t subject)
{
    pvmjobs_worker_remove(story.queue, subject, true);
}

static void hire(const char *host)
{
    sim_task_spawn(story.owner, "echo", ON_HOST, host, 1);
    while (story.owner->open_count)
        sim_run_for(story.world, SIM_NS_PER_MS);
    const uint32_t tid = (uint32_t)story.owner->answer.results[0];
    sim_task_notify(story.owner, TASK_EXIT, 1, &tid);
    pvmjobs_worker_add(story.queue, tid, 1, 0);
}

static void run_until(uint64_t done)
{
    const uint64_t limit_ns = story.world->now_ns + LIMIT_S * SIM_NS_PER_S;
    for (act(); story.done < done && story.world->now_ns < limit_ns; act())
        sim_run_for(story.world, SIM_NS_PER_MS);
}

/* The owner is on h2; h5 gets its worker when |fault| strikes |victim|. */
static bool survives(uint64_t seed, void (*fault)(struct sim_host *host), const char *victim)
{
    static const struct sim_program owner = {
        .name = "owner", .enrols = true, .message = take_result, .notice = take_notice};
    const struct pvmjobs_config config = {.backlog_us = 1000, .backlog_max = 8, .keep_order = true};
    story = (struct story){.world = sim_world_create(seed), .queue = pvmjobs_create(&config)};
    sim_hosts_start(story.world, HOSTS);
    story.world->net.standard.jitter_ns = SIM_NS_PER_MS;
    story.owner = sim_puppet_create(sim_world_host(story.world, "h2"), "a");
    sim_run_until_quiet(story.world, LIMIT_S * SIM_NS_PER_S);
    story.owner->proc->program = &owner;
    hire("h1");
    hire("h3");
    hire("h4");
    run_until(seed * JOBS / (3 * SEEDS));
    fault(sim_world_host(story.world, victim));
    hire("h5");
    run_until(JOBS);
    const bool is_right = story.done == JOBS && !story.is_out_of_order && !story.late_results &&
                          story.repeated > 0 && story.repeated <= 1 + config.backlog_max &&
                          story.done_by_host[HOSTS] > 0 && !story.world->promises.broken;
    sim_world_destroy(story.world);
    pvmjobs_destroy(story.queue, NULL);
    return is_right;
}

static void check(void (*fault)(struct sim_host *host), const char *victim, const char *name)
{
    uint64_t passed = 0;
    while (passed < SEEDS && survives(passed + 1, fault, victim))
        passed++;
    EQUAL(passed, SEEDS, name);
}

int main(void)
{
    check(sim_host_kill, "h3", "a daemon is killed: only its jobs run again, each ends once");
    check(sim_host_crash, "h3", "a host falls silent");
    check(sim_host_terminate, "h4", "a host leaves");
    check(sim_host_kill, "h1", "the master is killed");
    check(sim_host_crash, "h1", "the master falls silent");
    return tap_done();
}
