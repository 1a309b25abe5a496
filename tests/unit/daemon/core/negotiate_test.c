/* SPDX-License-Identifier: BSD-3-Clause */
/* The level of a virtual machine whose hosts run different releases. */
#include "core/state/state.h"
#include "fake.h"
#include "tap.h"

enum { MIB = 1024 * 1024 };

static const struct version of_3 = {3, 3, "0.1.0"}, of_4 = {4, 4, "0.1.0"};
static const struct version current = {LEVEL_OLDEST, LEVEL_NEWEST, "4.0.0"};
static const struct version later = {LEVEL_NEWEST, LEVEL_NEWEST + 1, "4.1.0"};
static uint8_t zeros[2 * MIB];

static struct fake *fake;
static struct fake_task *task;

static void found(struct version version)
{
    fake = fake_create_unstarted();
    fake->version = version;
    fake_start(fake);
    task = fake_task(fake, 0, 0, 0);
}

static int32_t add(const char *name, struct version version)
{
    fake->version = version;
    const struct message answer = fake_addhosts(fake, task, &name, 1);
    return answer.type == TM_ADDED ? answer.tm_added.hosts.items[0].result : 0;
}

static void delete(const char *name)
{
    fake_delhosts(fake, task, &name, 1);
    fake_advance(fake, 3 * NS_PER_S);
}

static int32_t put(const char *name, size_t length, uint32_t left)
{
    struct message request = {.type = TM_PUTPIECE,
                              .tm_putpiece = {0, name, -1, 0, {zeros, length}, 0, left}};
    const struct message answer = fake_request(fake, task, &request);
    return answer.type == TM_DONE ? answer.tm_done.status : INT32_MIN;
}

static const struct node *node_at(int index)
{
    return fake->nodes[index].node;
}

static void test_level_follows_oldest_host(void)
{
    for (int i = 0; i < 2; i++) {
        const struct version old = i ? of_4 : of_3;
        found(current);
        OK(put("kept", 2 * MIB, 0) == 0 && add("b", current) > 0 && add("gone", current) > 0,
           "a machine with a mailbox and a deleted host");
        delete("gone");
        OK(add("old", old) > 0, "an older daemon joins");
        EQUAL(node_at(1)->level, old.newest, "the level has fallen");
        OK(put("more", 9, 0) == 0 && fake_tables_agree(fake), "all have the same state");
        delete("old");
        OK(node_at(1)->level == LEVEL_NEWEST && !node_at(1)->is_mixed, "and it rises again");
        fake_destroy(fake);
    }
}

static void test_new_master_raises(void)
{
    found(of_3);
    OK(add("b", current) > 0 && add("c", current) > 0, "newer daemons join an old master");
    EQUAL(node_at(2)->level, 3, "at its level");
    fake_crash(fake, 0);
    fake_advance(fake, 10 * NS_PER_S);
    OK(node_at(2)->level == LEVEL_NEWEST && fake_tables_agree(fake), "until it dies");
    fake_destroy(fake);
}

static void test_later_release(void)
{
    found(current);
    OK(add("b", later) > 0, "a later release joins");
    OK(node_at(1)->level == LEVEL_NEWEST && node_at(1)->is_mixed, "at our level");
    EQUAL(add("c", of_4), STATUS_BAD_VERSION, "one that is too old for that host does not");
    OK(fake_logged(fake, "PVM 0.1.0 (protocol 4) and host \"b\" runs PVM 4.1.0") &&
       fake_logged(fake, "update PVM on \"c\""), "the reason names both, and the one to update");
    struct message leave = {.type = TM_EXIT};
    struct message enrol = {.type = TM_ENROL, .tm_enrol.version = PROTOCOL_TASK_VERSION + 1};
    fake_request(fake, task, &leave);
    const struct wire_tm_enrolled answer = fake_request(fake, task, &enrol).tm_enrolled;
    OK(answer.tid && answer.version == PROTOCOL_TASK_VERSION, "a later library gets our protocol");
    fake_destroy(fake);
}

static void test_mailbox_limits(void)
{
    found(current);
    add("old", of_3);
    EQUAL(put("long", MIB, MIB), STATUS_NO_MEM, "level 3 has no pieces");
    EQUAL(put("1", 2 * MIB, 0) | put("2", 2 * MIB, 0) | put("3", 2 * MIB, 0), 0, "6 MiB fit");
    EQUAL(put("4", 2 * MIB, 0), STATUS_NO_MEM, "8 MiB and their names do not");
    delete("old");
    EQUAL(put("4", 2 * MIB, 0), 0, "until the old host is gone");
    EQUAL(add("old", of_3), STATUS_BAD_VERSION, "it cannot come back then");
    EQUAL(node_at(0)->level, LEVEL_NEWEST, "and the level stays");
    fake_destroy(fake);
}

static void test_lease(void)
{
    for (int i = 0; i < 2; i++) {
        found(i ? of_4 : of_3);
        add("b", current);
        add("c", current);
        fake_advance(fake, NS_PER_S);
        fake->nodes[2].is_dark = true;
        fake_advance(fake, 6 * NS_PER_S);
        EQUAL(fake->nodes[2].is_lost, !i, "only at level 3 a host without a lease ends its tasks");
        fake_destroy(fake);
    }
}

int main(void)
{
    TEST(test_level_follows_oldest_host);
    TEST(test_new_master_raises);
    TEST(test_later_release);
    TEST(test_mailbox_limits);
    TEST(test_lease);
    return tap_done();
}
