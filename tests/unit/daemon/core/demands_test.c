/* SPDX-License-Identifier: BSD-3-Clause */
/* The demands of runs, and the nodes that a host with slurm=2 asks for. */
#include "base/str.h"
#include "core/state/state.h"
#include "fake.h"
#include "tap.h"

#include <string.h>

static const uint64_t second = 1000000000;
static struct fake *fake;
static struct fake_task *task;
static const struct pool_node *nodes;
static bool can_drain;
enum { EXTRA = 2 };

static void happen(struct event event)
{
    fake_event(fake, 0, &event);
    fake_run(fake);
}

static void begin(void)
{
    fake = fake_create("");
    task = fake_task(fake, 0, 0, 0);
    struct node *node = fake->nodes[0].node;
    node->config.mpp.policy = pool_policy_find("parts");
    node->mpp.state = MPP_OPENING;
    happen((struct event){.kind = EVENT_POOL_OPENED, .count = 2});
    nodes = node->mpp.pool.nodes;
}

/* States the demand twice, a moment apart. Returns the answer. */
static const char *demand(int key, int jobs)
{
    char topic[64];
    str_format(topic, sizeof(topic), "demand %d %d 4096 1 0 0 0 0 %d", key, jobs, can_drain);
    struct message inquiry = {.type = TM_INQUIRE, .tm_inquire.topic = topic};
    fake_request(fake, task, &inquiry);
    fake_advance(fake, second / 2);
    return fake_request(fake, task, &inquiry).tm_report.text;
}

static void queue(int number, uint64_t jobs)
{
    happen((struct event){
        .kind = EVENT_POOL_QUEUED, .ticket = nodes[number].allocation, .count = jobs});
}

static void answer(int number, int32_t status)
{
    happen((struct event){.kind = EVENT_POOL_ALLOCATED,
                          .ticket = nodes[number].allocation,
                          .status = status,
                          .text = "words",
                          .count = 1,
                          .capacities = &(struct pool_capacity){.cpus = 8}});
}

static void test_requests_follow_the_jobs(void)
{
    begin();
    demand(1, 14);
    OK(nodes[0].jobs == 14 && !nodes[1].demand, "one request until its size is known");
    queue(0, 8);
    EQUAL(nodes[1].jobs, 6, "the next is for the rest, and waits beside it");
    queue(1, 6);
    OK(strstr(demand(2, 1), "other work has all"), "another run learns why it gets none");
    demand(2, 0);
    const uint64_t ticket = nodes[1].allocation;
    demand(1, 9);
    OK(nodes[1].allocation == ticket, "a request keeps its place while it has any job");
    OK(!nodes[EXTRA].demand, "a run that cannot drain gets no extra allocation");
    answer(0, 0);
    OK(strstr(demand(1, 8), "free 8") && !nodes[1].demand, "a node that does for all is enough");
    fake_advance(fake, 50 * second);
    EQUAL(nodes[0].state, POOL_NODE_HELD, "it stays while the run is silent for a moment");
    fake_advance(fake, 12 * second);
    EQUAL(nodes[0].state, POOL_NODE_AWAY, "and goes when the demand lapses");
    fake_destroy(fake);
}

static void test_refusals(void)
{
    begin();
    demand(1, 8);
    answer(0, STATUS_OUT_OF_RES);
    OK(strstr(demand(1, 8), "refusal \"words\""), "a first refusal is final");
    demand(2, 9);
    answer(0, 0);
    answer(1, STATUS_OUT_OF_RES);
    OK(!strstr(demand(2, 9), "refusal") && !nodes[1].demand, "a later one is not");
    for (int i = 0; i < 2; i++) {
        fake_advance(fake, 31 * second);
        demand(2, 9);
    }
    EQUAL(nodes[1].state, POOL_NODE_ASKED, "its request is repeated after a minute");
    fake_destroy(fake);
}

static void test_deferred_request(void)
{
    begin();
    demand(1, 60);
    queue(0, 2);
    const uint64_t ticket = nodes[0].allocation;
    demand(1, 50);
    OK(nodes[0].allocation == ticket, "a request that Slurm lacks makes no other one spare");
    fake_destroy(fake);
}

static void test_one_submission_at_a_time(void)
{
    begin();
    demand(1, 14);
    demand(1, 15);
    OK(!nodes[1].demand, "no request for one job queues up behind a request that Slurm lacks");
    queue(0, 8);
    EQUAL(nodes[1].jobs, 7, "the next is for all the rest");
    fake_destroy(fake);
}

static void test_the_older_request_stays(void)
{
    begin();
    demand(1, 2);
    queue(0, 2);
    demand(1, 20);
    queue(1, 16);
    demand(1, 5);
    OK(nodes[0].is_submitted && nodes[1].is_submitted, "though the younger would do for all");
    demand(1, 2);
    OK(nodes[0].is_submitted && !nodes[1].demand, "the younger goes when it has no work");
    fake_destroy(fake);
}

/* Both requests wait, and a worker runs in the extra allocation. */
static void begin_with_extra(void)
{
    can_drain = true;
    begin();
    demand(1, 99);
    queue(0, 16);
    queue(1, 16);
    queue(EXTRA, 8);
    answer(EXTRA, 0);
    fake->nodes[0].node->mpp.pool.extra->tasks = 1;
}

static void end_with_extra(void)
{
    can_drain = false;
    fake_destroy(fake);
}

static void test_extra_allocation(void)
{
    begin_with_extra();
    OK(strstr(demand(1, 99), "places 8"), "it runs beside the requests");
    demand(1, 8);
    EQUAL(nodes[0].state, POOL_NODE_ASKED, "and never replaces one");
    demand(1, 99);
    answer(1, STATUS_OUT_OF_RES);
    OK(!strstr(demand(1, 99), "refusal") && !nodes[EXTRA].is_draining, "a refusal ends nothing");
    answer(0, 0);
    OK(nodes[EXTRA].is_draining, "it drains when no request waits");
    fake->nodes[0].node->mpp.pool.extra->tasks = 0;
    demand(1, 99);
    EQUAL(nodes[EXTRA].state, POOL_NODE_AWAY, "and goes with its last task");
    end_with_extra();
}

static void test_extra_allocation_under_a_limit(void)
{
    begin_with_extra();
    happen((struct event){.kind = EVENT_POOL_LIMITED, .ticket = nodes[EXTRA].allocation});
    OK(strstr(demand(1, 99), "places 0"), "it takes no new jobs");
    fake->nodes[0].node->mpp.pool.extra->tasks = 0;
    demand(1, 99);
    OK(!nodes[EXTRA].demand && nodes[0].is_submitted, "and is not asked for again");
    end_with_extra();
}

int main(void)
{
    TEST(test_requests_follow_the_jobs);
    TEST(test_refusals);
    TEST(test_deferred_request);
    TEST(test_one_submission_at_a_time);
    TEST(test_the_older_request_stays);
    TEST(test_extra_allocation);
    TEST(test_extra_allocation_under_a_limit);
    return tap_done();
}
