/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs jobs of a given size through the cores of two daemons, and prints the name of each job when
 * it is done. test_core_growth.py counts their instructions.
 *
 *   growth SIZE
 */
#include "fake.h"

#include "base/check.h"
#include "core/tasks/notify.h"

#include "pvm3.h"

#include <stdio.h>
#include <stdlib.h>

static struct fake *fake;
static struct fake_task *lead, *workers[FAKE_TASKS_MAX];
static uint32_t tids[FAKE_TASKS_MAX];
static int size;

static void settle(void)
{
    fake_run(fake);
    fake_advance(fake, 0);
}

static void expect_done(struct fake_task *task)
{
    struct message answer = fake_answer(fake, task);
    if (answer.type == TM_SHM_BARRIER)
        answer = fake_answer(fake, task);
    CHECK(answer.type == TM_DONE && answer.tm_done.status >= 0);
}

static void expect_all_done(void)
{
    settle();
    for (int i = 0; i < size; i++)
        expect_done(workers[i]);
}

static void ask(struct fake_task *task, struct message request)
{
    fake_ask(fake, task, &request);
}

static void have_done(struct fake_task *task, struct message request)
{
    ask(task, request);
    settle();
    expect_done(task);
}

static const char *name_of(int number)
{
    static char name[16];
    snprintf(name, sizeof(name), "name%05d", number);
    return name;
}

static struct message join_request(const char *name)
{
    return (struct message){.type = TM_JOINGROUP, .tm_joingroup = {.name = name}};
}

static struct message barrier_of(const char *name, uint32_t generation)
{
    return (struct message){
        .type = TM_BARRIER,
        .tm_barrier = {.name = name, .count = size, .could_meet = 1, .generation = generation}};
}

static void put(struct fake_task *task, const char *name)
{
    have_done(task, (struct message){
                        .type = TM_PUTINFO,
                        .tm_putinfo = {.name = name, .index = -1, .flags = PvmMboxMultiInstance}});
}

/* ---- the jobs, each of which builds on the earlier ones ---- */

static void spawn(void)
{
    fake_spawn(fake, lead, 0, "", (uint32_t)size);
    settle();
    CHECK(fake->child_count == size);
    for (int i = 0; i < size; i++) {
        workers[i] = fake_enrol_child(fake, &fake->children[i]);
        tids[i] = workers[i]->tid;
    }
}

static void messages(void)
{
    for (int i = 0; i < size; i++)
        fake_send(fake, workers[i], lead->tid, 1, FRAME_FIRST | FRAME_LAST, "hello");
    settle();
    CHECK(lead->frame_count == (size_t)size);
}

static void multicast(void)
{
    struct frame frame = {
        .kind = FRAME_MCAST, .flags = FRAME_FIRST | FRAME_LAST, .source = lead->tid, .sequence = 1};
    struct wr list;
    wr_init(&list);
    wr_u32(&list, (uint32_t)size);
    for (int i = 0; i < size; i++) {
        wr_u32(&list, tids[i]);
        wr_u64(&list, 1);
    }
    frame.body = slice_copy(list.bytes, list.length);
    fake_send_frame(fake, lead, &frame);
    frame_drop(&frame);
    wr_fini(&list);
    settle();
    for (int i = 0; i < size; i++)
        CHECK(workers[i]->frame_count == 1);
}

static void output(void)
{
    for (int i = 0; i < size; i++)
        fake_print(fake, &fake->children[i], "a line\n");
    settle();
}

static void join(void)
{
    for (int i = 0; i < size; i++)
        ask(workers[i], join_request("all"));
    expect_all_done();
}

static void barrier(void)
{
    for (int i = 0; i < size; i++)
        ask(workers[i], barrier_of("all", 0));
    expect_all_done();
}

static void barrier_in_memory(void)
{
    for (int node = 0; node < 2; node++) {
        int i = 0;
        while (workers[i]->node != node)
            i++;
        ask(workers[i], (struct message){.type = TM_ALL_HERE,
                                         .tm_all_here = {.name = "all", .generation = 1}});
    }
    settle();
    CHECK(fake->nodes[0].shm_barrier_generation == 1);
}

static void barrier_resumed(void)
{
    for (int i = size - 1; i >= 0; i--)
        ask(workers[i], barrier_of("all", 1));
    expect_all_done();
}

static void join_and_wait(void)
{
    for (int i = 0; i < size; i++) {
        have_done(workers[i], join_request("growing"));
        ask(workers[i], barrier_of("growing", 0));
    }
    expect_all_done();
}

static void groups(void)
{
    for (int i = 0; i < size; i++)
        have_done(workers[i], join_request(name_of(i)));
}

static void mailboxes(void)
{
    for (int i = 0; i < size; i++)
        put(workers[i], name_of(i));
}

static void entries(void)
{
    for (int i = 0; i < size; i++)
        put(workers[i], "all");
}

static void watches(void)
{
    fake_notify(fake, lead, NOTIFY_TASK_EXIT, 1, size, tids, (size_t)size);
    for (int i = 0; i < size; i++)
        fake_notify(fake, workers[i], NOTIFY_TASK_EXIT, 1, 1, &lead->tid, 1);
}

static void exits(void)
{
    for (int i = 0; i < size; i++) {
        fake_exit(fake, &fake->children[i]);
        settle();
    }
    CHECK(lead->frame_count == 2 * (size_t)size);
}

/* callgrind writes its count whenever this function returns. */
static __attribute__((noinline)) void job_done(const char *name)
{
    puts(name);
    fflush(stdout);
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        void (*run)(void);
    } jobs[] = {
        {"spawn", spawn},
        {"a message from each task", messages},
        {"multicast", multicast},
        {"output", output},
        {"all join at once", join},
        {"barrier", barrier},
        {"barrier in shared memory", barrier_in_memory},
        {"return from a closed barrier", barrier_resumed},
        {"each joins and waits", join_and_wait},
        {"a group for each task", groups},
        {"a mailbox for each task", mailboxes},
        {"entries of one mailbox", entries},
        {"requests for notices", watches},
        {"exits and their notices", exits},
    };
    size = argc == 2 ? atoi(argv[1]) : 0;
    if (size < 4 || size >= FAKE_TASKS_MAX)
        return fputs("usage: growth SIZE\n", stderr), 2;
    fake = fake_create_unstarted();
    fake->shares_memory = true;
    fake_start(fake);
    lead = fake_machine(fake, 2);
    job_done("start");
    for (size_t i = 0; i < ARRAY_LEN(jobs); i++) {
        jobs[i].run();
        job_done(jobs[i].name);
    }
    fake_destroy(fake);
    return 0;
}
