/* SPDX-License-Identifier: BSD-3-Clause */
/* Mobile hosts, and additions that the founder asks for while another host is master. */
#include "fake.h"

#include "core/state/state.h"
#include "tap.h"

static const uint64_t second = UINT64_C(1000000000);

static int32_t add_one(struct fake *fake, struct fake_task *task, const char *name)
{
    const struct message answer = fake_addhosts(fake, task, &name, 1);
    return answer.type == TM_ADDED && answer.tm_added.hosts.count
               ? answer.tm_added.hosts.items[0].result
               : 0;
}

static uint64_t tie_of(const struct fake *fake)
{
    return node_voters(fake->nodes[fake_master(fake)].node)->tie;
}

/* Closes the laptop until the others have removed it, and opens it. Returns a new task there. */
static struct fake_task *sleep_and_rejoin(struct fake *fake)
{
    fake->nodes[0].is_dark = true;
    fake_advance(fake, 3 * fake->nodes[1].node->config.dead_after_ns);
    fake->nodes[0].is_dark = false;
    for (int i = 0; i < 60 && !fake->nodes[0].is_lost; i++)
        fake_advance(fake, second);
    fake_rejoin(fake, 0);
    fake_advance(fake, 3 * second);
    return fake_task(fake, 0, 0, 0);
}

static struct fake *create(bool is_mobile, int hosts)
{
    struct fake *fake = fake_create_unstarted();
    fake->is_mobile = is_mobile;
    fake_start(fake);
    fake->is_mobile = false;
    fake_machine(fake, hosts);
    return fake;
}

static void test_tie(void)
{
    struct fake *fake = fake_create_unstarted();
    fake->is_mobile = true;
    fake_start(fake);
    struct fake_task *a = fake_machine(fake, 2);
    OK(tie_of(fake) == fake->nodes[0].epoch, "among mobile hosts the founder keeps the tie");
    fake->is_mobile = false;
    add_one(fake, a, "server");
    OK(tie_of(fake) == fake->nodes[2].epoch, "the first other host gets it");
    EQUAL(fake_master(fake), 0, "and the laptop stays master");
    fake_destroy(fake);
}

static void test_one_server(void)
{
    struct fake *fake = create(true, 2);
    const uint64_t server = fake->nodes[1].epoch;
    struct fake_task *a = sleep_and_rejoin(fake);
    EQUAL(fake_master(fake), 1, "one server goes on without a mobile laptop");
    OK(a->tid && fake_tables_agree(fake), "which joins again");
    OK(add_one(fake, a, "b") > 0, "and adds a host");
    EQUAL(fake_master(fake), 0, "as master");
    OK(tie_of(fake) == server, "but without the tie");
    fake_destroy(fake);
}

static void test_who_starts(void)
{
    struct fake *fake = create(false, 3);
    struct fake_task *a = sleep_and_rejoin(fake);
    const int master = fake_master(fake);
    OK(add_one(fake, a, "local") > 0 && add_one(fake, fake_task(fake, 3, 0, 0), "b") > 0,
       "hosts come while a server is master");
    EQUAL(fake->nodes[master].host_starts, 2, "it starts local ones, and those of other askers");
    static const char text[] = "c\nd\n";
    struct message request = {.type = TM_HOSTFILE,
                              .tm_hostfile = {0, "more", {(const uint8_t *)text, strlen(text)}}};
    EQUAL(fake_request(fake, a, &request).tm_done.status, 2, "the founder's hostfile is added");
    EQUAL(fake->nodes[master].host_starts, 2, "not by that server");
    EQUAL(fake_master(fake), 0, "because the founder has taken its place");
    fake_destroy(fake);
}

static void test_all_places_taken(void)
{
    struct fake *fake = create(false, LOG_VOTERS_MAX + 2);
    struct fake_task *a = sleep_and_rejoin(fake);
    OK(!log_is_voter(fake->nodes[1].node->log, fake->nodes[0].epoch), "the laptop has no vote");
    OK(add_one(fake, a, "b") > 0, "it adds a host");
    EQUAL(fake_master(fake), 0, "as master");
    EQUAL(node_voters(fake->nodes[0].node)->count, LOG_VOTERS_MAX, "for another voter's place");
    OK(fake_tables_agree(fake), "the tables agree");
    fake_destroy(fake);
}

static void test_busy_master(void)
{
    struct fake *fake = create(false, 3);
    struct fake_task *a = sleep_and_rejoin(fake);
    const int master = fake_master(fake);
    add_one(fake, fake_task(fake, master, 0, 0), "late so=tk:1000");
    EQUAL(add_one(fake, a, "b"), 0, "the founder waits while the master adds another host");
    fake_advance(fake, fake->nodes[0].node->config.dead_after_ns + second);
    EQUAL(fake_answer(fake, a).tm_added.hosts.count, 1, "and in the end asks that master");
    EQUAL(fake_master(fake), master, "which stays");
    add_one(fake, a, "c");
    fake_close(fake, a);
    fake_advance(fake, fake->nodes[0].node->config.dead_after_ns + second);
    EQUAL(fake->nodes[0].node->laptop.held_count, 0, "the request of a task that ended is dropped");
    fake_destroy(fake);
}

int main(void)
{
    TEST(test_tie);
    TEST(test_one_server);
    TEST(test_who_starts);
    TEST(test_all_places_taken);
    TEST(test_busy_master);
    return tap_done();
}
