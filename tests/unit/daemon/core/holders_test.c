/* SPDX-License-Identifier: BSD-3-Clause */
/* A temporary virtual machine halts when its last holder has gone, and no sooner. */
#include "fake.h"

#include "base/software.h"
#include "core/state/state.h"
#include "tap.h"
#include "wire/holders.h"

static const uint64_t second = UINT64_C(1000000000);

static int32_t put(struct fake *fake, struct fake_task *task, const char *name, uint32_t flags)
{
    struct message request = {.type = TM_PUTINFO,
                              .tm_putinfo = {.name = name, .index = -1, .flags = flags}};
    return fake_request(fake, task, &request).tm_done.status;
}

static void drop(struct fake *fake, struct fake_task *task, const char *name, int32_t index)
{
    struct message request = {.type = TM_DELINFO, .tm_delinfo = {.name = name, .index = index}};
    fake_request(fake, task, &request);
}

static int32_t declare(struct fake *fake, struct fake_task *task)
{
    return put(fake, task, HOLDERS_USERS, MBOX_MULTI_INSTANCE);
}

static void leave(struct fake *fake, struct fake_task *task)
{
    fake_request(fake, task, &(struct message){.type = TM_EXIT});
    fake_close(fake, task);
    fake_run(fake);
}

static bool halts(struct fake *fake, uint64_t within_ns)
{
    fake_advance(fake, within_ns);
    return fake_logged(fake, "halting: the last holder has gone");
}

/* Its starter, a task on the master, has declared itself with index 0. */
static struct fake *temporary(int hosts, struct fake_task **starter)
{
    struct fake *fake = fake_create_unstarted();
    fake->is_temporary = true;
    fake->majority_wait_ns = 600 * second;
    fake_start(fake);
    *starter = fake_machine(fake, hosts);
    declare(fake, *starter);
    return fake;
}

static void test_orders_of_ending(void)
{
    static const int orders[][3] = {{0, 1, 2}, {0, 2, 1}, {1, 0, 2},
                                    {1, 2, 0}, {2, 0, 1}, {2, 1, 0}};
    for (size_t i = 0; i < ARRAY_LEN(orders); i++) {
        struct fake_task *tasks[3];
        struct fake *fake = temporary(3, &tasks[0]);
        tasks[1] = fake_task(fake, 1, 0, 0);
        tasks[2] = fake_task(fake, 2, 0, 0); /* a guest */
        declare(fake, tasks[1]);
        leave(fake, tasks[orders[i][0]]);
        leave(fake, tasks[orders[i][1]]);
        OK(!halts(fake, 30 * second), "one holder keeps the machine");
        leave(fake, tasks[orders[i][2]]);
        OK(halts(fake, 0) && fake->nodes[2].is_stopped, "all hosts halt when it has gone");
        fake_destroy(fake);
    }
}

static void test_release(void)
{
    struct fake_task *a;
    struct fake *fake = temporary(2, &a);
    struct fake_task *b = fake_task(fake, 1, 0, 0);
    const int32_t index = declare(fake, b);
    struct message await = {.type = TM_AWAIT_HALT};
    fake_spawn(fake, a, 0, "", 2);
    drop(fake, a, HOLDERS_USERS, 0);
    EQUAL(fake_request(fake, a, &await).type, TM_DONE, "a task hears that the machine stays");
    drop(fake, b, HOLDERS_USERS, index);
    OK(halts(fake, 0), "tasks that have released, and their children, do not hold");
    fake_destroy(fake);
}

static void test_killed(void)
{
    struct fake_task *a;
    struct fake *fake = temporary(1, &a);
    fake_close(fake, a);
    OK(!halts(fake, second), "a killed holder may get a successor");
    OK(halts(fake, 2 * second), "but not for long");
    fake_destroy(fake);

    fake = fake_create_unstarted();
    fake->is_temporary = true;
    fake_start(fake);
    leave(fake, fake_task(fake, 0, 0, 0));
    OK(!halts(fake, second), "a new machine waits for its starter, also after a visit");
    OK(halts(fake, 5 * second), "and halts if that never comes");
    fake_destroy(fake);
}

static void test_permanent(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 2);
    declare(fake, a);
    leave(fake, a);
    OK(!halts(fake, 30 * second), "a machine that was started by hand stays");
    EQUAL(fake->nodes[0].node->mboxes.entry_count, 0, "and has no entries for guests");
    fake_destroy(fake);

    fake = temporary(1, &a);
    drop(fake, a, HOLDERS_TEMPORARY, 0);
    leave(fake, a);
    OK(!halts(fake, 30 * second), "so does one whose mark was deleted");
    fake_destroy(fake);
}

static void test_marked_by_a_task(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *package = fake_machine(fake, 1), *console = fake_task(fake, 0, 0, 0);
    put(fake, package, HOLDERS_TEMPORARY, MBOX_PERSISTENT | MBOX_OVERWRITABLE);
    drop(fake, package, HOLDERS_USERS, declare(fake, package));
    OK(!halts(fake, 30 * second), "an earlier package sets the mark; a task from before holds");
    leave(fake, console);
    OK(halts(fake, 0), "until it leaves");
    fake_destroy(fake);
}

static void test_jobs(void)
{
    struct fake_task *a;
    struct fake *fake = temporary(1, &a);
    put(fake, a, HOLDERS_KEPT "j.calls", MBOX_PERSISTENT | MBOX_OVERWRITABLE);
    leave(fake, a);
    OK(!halts(fake, 30 * second), "a job in the mailboxes holds");
    a = fake_task(fake, 0, 0, 0);
    drop(fake, a, HOLDERS_KEPT "j.calls", 0);
    leave(fake, a);
    OK(halts(fake, 0), "until it is forgotten");
    fake_destroy(fake);
}

static void test_descendants_of_a_guest(void)
{
    struct fake_task *a;
    struct fake *fake = temporary(2, &a);
    struct fake_task *console = fake_task(fake, 1, 0, 0);
    fake_spawn(fake, console, 0, "", 1);
    leave(fake, console);
    leave(fake, a);
    fake_spawn(fake, fake_enrol_child(fake, fake_child_of(fake, 0)), 0, "", 1);
    fake_exit(fake, fake_child_of(fake, 0));
    OK(!halts(fake, 30 * second), "the grandchild of a guest holds, although it never enrols");
    fake_exit(fake, fake_child_of(fake, 1));
    OK(halts(fake, 0), "until it ends");
    fake_destroy(fake);
}

static void test_file_server(void)
{
    struct fake_task *a;
    struct fake *fake = temporary(2, &a);
    fake->name = FS_PROGRAM;
    fake_spawn(fake, fake_task(fake, 1, 0, 0), 0, "", 1);
    leave(fake, a);
    OK(halts(fake, 0), "neither pvm-fs nor its child holds");
    fake_destroy(fake);
}

static void test_lost_master(void)
{
    struct fake_task *a;
    struct fake *fake = temporary(3, &a);
    struct fake_task *b = fake_task(fake, 2, 0, 0);
    declare(fake, b);
    fake_crash(fake, 0);
    OK(!halts(fake, 30 * second), "holders outlive the master");
    leave(fake, b);
    OK(halts(fake, 0), "and the next master applies the rule");
    fake_destroy(fake);

    fake = temporary(3, &a);
    fake_crash(fake, 0);
    OK(!halts(fake, 5 * second), "a holder whose daemon is dead may come through another");
    OK(halts(fake, 10 * second), "but not for long");
    fake_destroy(fake);
}

static void test_silent_host(void)
{
    struct fake_task *a;
    struct fake *fake = temporary(3, &a);
    fake->nodes[0].is_cut = true;
    OK(!halts(fake, 500 * second) && node_host_count(fake->nodes[1].node) == 2,
       "a holder on a host that was removed for silence has not gone");
    OK(halts(fake, 200 * second), "until that host would have given up");
    fake_destroy(fake);

    fake = temporary(3, &a);
    declare(fake, fake_task(fake, 2, 0, 0));
    fake->nodes[2].is_cut = true;
    fake_delhosts(fake, a, (const char *[]){fake->nodes[2].name}, 1);
    fake_advance(fake, 60 * second);
    leave(fake, a);
    OK(halts(fake, 0), "one whose silent host was deleted has gone");
    fake_destroy(fake);

    fake = temporary(3, &a);
    struct fake_task *leader = fake_task(fake, 2, 0, 0);
    put(fake, leader, HOLDERS_SPAWNED, MBOX_MULTI_INSTANCE);
    leave(fake, a);
    fake->nodes[2].is_cut = true;
    OK(halts(fake, 60 * second), "a spawned holder ends with its host");
    fake_destroy(fake);
}

static bool halts_disowned(struct fake *fake, int node)
{
    fake_event(fake, node, &(struct event){.kind = EVENT_DISOWNED});
    fake_advance(fake, 5 * second);
    return fake->nodes[node].is_stopped;
}

static void test_disowned(void)
{
    struct fake_task *a;
    struct fake *fake = temporary(3, &a);
    fake->nodes[0].is_cut = fake->nodes[1].is_cut = true;
    fake_advance(fake, 60 * second);
    OK(halts_disowned(fake, 2), "a disowned host ends without a majority");
    fake_destroy(fake);

    fake = temporary(3, &a);
    struct fake_task *guest = fake_task(fake, 1, 0, 0);
    fake->nodes[0].is_cut = true;
    fake_advance(fake, 60 * second);
    OK(!halts_disowned(fake, 2), "hosts that have gone on stay for another holder");
    leave(fake, guest);
    fake_advance(fake, 5 * second);
    OK(fake->nodes[1].is_stopped && fake->nodes[2].is_stopped, "but not for the starter's host");
    fake_destroy(fake);

    fake = temporary(2, &a);
    put(fake, a, HOLDERS_KEPT "j.calls", MBOX_PERSISTENT | MBOX_OVERWRITABLE);
    fake->nodes[0].is_cut = true;
    fake_advance(fake, 60 * second);
    OK(!halts_disowned(fake, 1), "a job in the mailboxes keeps a disowned host");
    fake_destroy(fake);
}

int main(void)
{
    TEST(test_orders_of_ending);
    TEST(test_release);
    TEST(test_killed);
    TEST(test_permanent);
    TEST(test_marked_by_a_task);
    TEST(test_jobs);
    TEST(test_descendants_of_a_guest);
    TEST(test_file_server);
    TEST(test_lost_master);
    TEST(test_silent_host);
    TEST(test_disowned);
    return tap_done();
}
