/* SPDX-License-Identifier: BSD-3-Clause */
/* Losing hosts, links and the master. */
#include "core/state/state.h"
#include "fake.h"

#include "tap.h"

static const uint64_t second = UINT64_C(1000000000);

static void test_host_fails(void)
{
    struct fake *fake = fake_create("");
    fake_machine(fake, 3);
    fake_crash(fake, 1);
    EQUAL(node_host_count(fake->nodes[0].node), 2, "the master removes it");
    EQUAL(node_host_count(fake->nodes[2].node), 2, "the others hear of it");
    OK(fake_tables_agree(fake), "the tables agree");
    EQUAL(fake->nodes[0].known_count, 2, "of it a link is left that it could probe");
    OK(fake_logged(fake, "host \"alpha-1\": failed"), "the log says so");
    fake_destroy(fake);
}

static void test_master_fails(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 3);
    struct fake_task *c = fake_task(fake, 2, 0, 0);
    fake_notify(fake, c, 1, 5, 1, &a->tid, 1);
    fake_notify(fake, c, 3, 6, -1, NULL, 0);
    fake_crash(fake, 0);
    fake_advance(fake, second);
    int master = fake_master(fake);
    OK(master > 0, "another host is master");
    EQUAL(node_host_count(fake->nodes[1].node), 2, "the old one is removed");
    OK(fake_tables_agree(fake), "the tables agree");
    struct frame abort = fake_take(c);
    struct frame notice = fake_take(c);
    EQUAL(notice.kind, FRAME_NOTICE, "the end of its task is told");
    EQUAL(c->frame_count, 0, "once");
    frame_drop(&abort);
    frame_drop(&notice);
    static const char *const name = "local";
    struct message answer = fake_addhosts(fake, c, &name, 1);
    OK(answer.type == TM_ADDED && answer.tm_added.hosts.items[0].result > 0,
       "hosts are added as before");
    OK(fake_spawn(fake, c, 0, "", 3).tm_spawned.tids.items[2] > 0, "and tasks are started");
    notice = fake_take(c);
    EQUAL(fake_int(&notice, 0), 1, "who waited for new hosts still hears of them");
    frame_drop(&notice);
    fake_destroy(fake);
}

/* Without a word of anybody's watchdog, and while it adds hosts. */
static void test_master_falls_silent(void)
{
    static const char *const name = "b";
    struct fake *fake = fake_create("");
    fake_machine(fake, 3);
    struct fake_task *c = fake_task(fake, 2, 0, 0);
    struct message request = {.type = TM_ADDHOSTS};
    request.tm_addhosts = (struct wire_tm_addhosts){.wait = 9, .hosts = {1, &name}};
    fake_advance(fake, 2 * second);
    fake->hosts_are_silent = true;
    fake_ask(fake, c, &request);
    fake_run(fake);
    fake->hosts_are_silent = false;
    fake->nodes[0].is_cut = true;
    fake_advance(fake, 5 * second);
    OK(node_is_suspended(fake->nodes[0].node), "the host that hears nobody stands still first");
    fake_advance(fake, second);
    EQUAL(node_host_count(fake->nodes[2].node), 3, "the others go on, with the host asked for");
    struct message answer = fake_answer(fake, c);
    OK(answer.type == TM_ADDED && answer.tm_added.hosts.items[0].result > 0,
       "the request is answered once, by what the next master did");
    EQUAL(fake_answer(fake, c).type, MESSAGE_NONE, "and no more");
    fake_destroy(fake);
}

static void test_survivor_of_two(void)
{
    struct fake *fake = fake_create_unstarted();
    fake->majority_wait_ns = 60 * second;
    fake_start(fake);
    fake_machine(fake, 2);
    fake_advance(fake, 2 * second); /* its first lease is confirmed */
    fake->nodes[1].is_cut = true;
    fake_advance(fake, 6 * second);
    EQUAL(node_host_count(fake->nodes[0].node), 1, "of two hosts the tie-holder goes on alone");
    OK(node_is_suspended(fake->nodes[1].node), "the other stands still");
    fake_advance(fake, 61 * second);
    OK(fake->nodes[1].is_stopped, "and gives up when it has waited long enough");
    OK(fake_logged(fake, "no majority of the hosts was reached for 60 s"), "with words");
    fake_destroy(fake);
}

static void test_host_comes_back(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 3);
    fake_spawn(fake, a, 1, "alpha-1", 1);
    fake_advance(fake, 2 * second);
    fake->nodes[1].is_dark = true;
    fake_advance(fake, 7 * second);
    EQUAL(node_host_count(fake->nodes[0].node), 2, "a host that was silent is removed");
    OK(node_is_suspended(fake->nodes[1].node) && !fake->nodes[1].is_lost,
       "it does not know, and keeps all it has");
    fake->nodes[1].is_dark = false;
    fake_advance(fake, 2 * second);
    OK(fake->nodes[1].is_lost, "it is told when it can be reached");
    fake_rejoin(fake, 1);
    fake_advance(fake, 5 * second);
    EQUAL(node_host_count(fake->nodes[0].node), 3, "it comes back");
    EQUAL(node_host_count(fake->nodes[1].node), 3, "and has the table");
    OK(fake_tables_agree(fake), "the same as all");
    EQUAL(node_daemon_tid(fake->nodes[1].node), 0x80000000u | 4u << 18, "with a new number");
    struct fake_task *again = fake_task(fake, 1, 0, 0);
    EQUAL(tid_host_number(again->tid), 4, "its tasks have it too");
    fake_destroy(fake);
}

static void test_master_comes_back(void)
{
    struct fake *fake = fake_create("");
    fake_machine(fake, 3);
    fake->nodes[0].is_dark = true;
    fake_advance(fake, 7 * second);
    int master = fake_master(fake);
    OK(master > 0, "there is another master");
    fake->nodes[0].is_dark = false;
    fake_advance(fake, 2 * second);
    fake_rejoin(fake, 0);
    fake_advance(fake, 5 * second);
    EQUAL(node_host_count(fake->nodes[0].node), 3, "the old one comes back");
    EQUAL(fake_master(fake), master, "as a host like any other");
    OK(fake_tables_agree(fake), "the tables agree");
    fake_destroy(fake);
}

static void cut(struct fake *fake, int first, int last, bool is_dark)
{
    for (int i = first; i <= last; i++)
        fake->nodes[i].is_dark = is_dark;
}

static void test_nobody_hears_anybody(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 9);
    fake_advance(fake, 2 * second);
    cut(fake, 0, 8, true);
    fake_advance(fake, 20 * second);
    int suspended = 0;
    for (int i = 0; i < 9; i++)
        suspended += node_is_suspended(fake->nodes[i].node);
    EQUAL(suspended, 9, "all hosts stand still");
    cut(fake, 0, 8, false);
    fake_advance(fake, 5 * second);
    for (int i = 0; i < 9; i++)
        suspended -= !node_is_suspended(fake->nodes[i].node) && !fake->nodes[i].is_lost;
    EQUAL(suspended, 0, "and go on when they hear each other");
    EQUAL(node_host_count(fake->nodes[0].node), 9, "nobody was removed");
    OK(fake_tables_agree(fake), "the tables agree");
    OK(fake_answer(fake, a).tm_suspended.is_on, "a task was told of the suspension");
    EQUAL(fake_answer(fake, a).type, TM_SUSPENDED, "and of its end");
    OK(fake_spawn(fake, a, 0, "", 9).tm_spawned.tids.items[8] > 0, "tasks are started as before");
    fake_destroy(fake);
}

/* Two of five that hear only each other do not know whether the others go on: they do. */
static void test_minority_waits(void)
{
    struct fake *fake = fake_create("");
    fake_machine(fake, 5);
    fake_advance(fake, 2 * second);
    cut(fake, 3, 4, true);
    fake_advance(fake, 7 * second);
    for (int i = 0; i < 3; i++)
        fake->nodes[i].is_dark = true;
    cut(fake, 3, 4, false);
    fake_advance(fake, 20 * second);
    OK(node_is_suspended(fake->nodes[3].node) && node_is_suspended(fake->nodes[4].node),
       "few decide nothing");
    for (int i = 0; i < 3; i++)
        fake->nodes[i].is_dark = false;
    fake_advance(fake, 3 * second);
    fake->nodes[3].is_behind = true;
    fake_rejoin(fake, 3);
    fake_rejoin(fake, 4);
    EQUAL(fake_task(fake, 3, 0, 0)->tid, 0, "no task enrols while they ask to join again");
    OK(fake_logged(fake, "asks to join it again"), "and is told why");
    fake->nodes[3].is_behind = false;
    fake_advance(fake, 5 * second);
    EQUAL(node_host_count(fake->nodes[0].node), 5, "they come back");
    OK(fake_tables_agree(fake), "all with the same table");
    fake_destroy(fake);
}

/* Votes are kept in memory alone: a dead voter does not come back. */
static void test_most_voters_die(void)
{
    struct fake *fake = fake_create("");
    fake_machine(fake, 5);
    fake_advance(fake, 2 * second);
    for (int i = 0; i < 3; i++)
        fake->nodes[i].is_cut = true;
    for (int i = 0; i < 3; i++)
        fake_crash(fake, i);
    fake_advance(fake, 6 * second);
    OK(node_is_suspended(fake->nodes[3].node) && !fake->nodes[3].is_stopped,
       "without a majority the others stand still");
    fake_advance(fake, 8 * second);
    OK(fake->nodes[3].is_stopped && fake->nodes[4].is_stopped,
       "and end, for the deaths are certain");
    fake_destroy(fake);

    fake = fake_create("");
    fake_machine(fake, 2);
    fake_advance(fake, 2 * second);
    fake_crash(fake, 0);
    fake_advance(fake, HALT_HOSTS_NS);
    OK(fake->nodes[1].is_stopped, "the last host waits for nobody");
    OK(fake_logged(fake, "most of the voting hosts are dead"), "with words");
    fake_destroy(fake);
}

/* A lease that ended and a removal that was decided cross: the removal goes first, or is void. */
static void test_returns_while_it_is_removed(void)
{
    int returned = 0, removed = 0;
    for (int late = 0; late < 60; late++) {
        struct fake *fake = fake_create("");
        fake_machine(fake, 3);
        fake_advance(fake, 2 * second);
        fake->nodes[2].is_dark = true;
        fake_advance(fake, 3800 * second / 1000 + (uint64_t)late * second / 50);
        fake->nodes[2].is_dark = false;
        fake_advance(fake, 3 * second);
        const bool is_host = node_host_count(fake->nodes[0].node) == 3;
        const bool acts = !fake->nodes[2].is_lost && !node_is_suspended(fake->nodes[2].node);
        returned += is_host && acts;
        removed += !is_host && fake->nodes[2].is_lost;
        fake_destroy(fake);
    }
    EQUAL(returned + removed, 60, "a host acts or is removed, never both");
    OK(returned && removed, "and each happened");
}

/* One that asks to come back while all are told to end is told too. */
static void test_lost_one_hears_of_a_halt(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 3);
    struct message halt = {.type = TM_HALT};
    fake_spawn(fake, a, 1, "alpha", 1);
    fake->ignores_signals = true;
    fake_advance(fake, 2 * second);
    fake->nodes[2].is_dark = true;
    fake_advance(fake, 7 * second);
    fake->nodes[2].is_dark = false;
    fake_advance(fake, 2 * second);
    fake_request(fake, a, &halt);
    fake_rejoin(fake, 2);
    fake_run(fake);
    OK(fake->nodes[2].is_stopped, "it stops");
    fake_advance(fake, second);
    OK(fake->nodes[0].is_stopped, "and nobody waits for one that does not ask");
    fake_destroy(fake);
}

/* A host that was cut off learns of its deletion from an order, while another asks it to rejoin. */
static void test_deleted_one_halts_nobody(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 3);
    const struct message order = {.type = DM_HALT, .dm_halt = {.order = 1}};
    fake_spawn(fake, a, 1, "alpha-1", 1);
    fake->ignores_signals = true;
    fake_advance(fake, 2 * second);
    fake->nodes[2].is_dark = true;
    fake_advance(fake, 7 * second);
    fake->nodes[2].is_dark = false;
    fake_advance(fake, 2 * second);
    fake_peer_message(fake, 1, 0, &order);
    fake->nodes[0].is_behind = true;
    fake_rejoin(fake, 2);
    OK(fake_logged(fake, "asking to join again") && !fake->nodes[1].is_stopped, "the two meet");
    OK(!fake->nodes[2].is_stopped, "the one that asks goes on");
    fake_destroy(fake);
}

static void test_host_leaves(void)
{
    struct fake *fake = fake_create("");
    fake_machine(fake, 3);
    struct event stop = {.kind = EVENT_STOP, .signal = 15};
    fake_event(fake, 1, &stop);
    fake_run(fake);
    OK(fake->nodes[1].is_stopped, "a daemon told to end ends");
    EQUAL(fake->nodes[1].stop_status, 15, "with the signal's number");
    EQUAL(node_host_count(fake->nodes[0].node), 2, "the others go on without it");
    OK(fake_logged(fake, "host \"alpha-1\": left"), "it left, it did not fail");
    fake_destroy(fake);
}

/* A dead link alone is no dead host. */
static void test_dead_link_between_two(void)
{
    struct fake *fake = fake_create("");
    fake_machine(fake, 3);
    struct fake_task *b = fake_task(fake, 1, 0, 0);
    struct event down = {.kind = EVENT_PEER_DOWN, .peer = fake->nodes[2].epoch, .text = "silence"};
    fake_event(fake, 1, &down);
    fake_run(fake);
    struct message spawned = fake_spawn(fake, b, 0, "", 2);
    OK(tid_host_number((uint32_t)spawned.tm_spawned.tids.items[0]) != 3 &&
       tid_host_number((uint32_t)spawned.tm_spawned.tids.items[1]) != 3,
       "nothing is placed where nothing arrives");
    fake_advance(fake, 20 * second);
    EQUAL(node_host_count(fake->nodes[0].node), 3, "but all hosts stay");
    fake_destroy(fake);
}

static void test_many_changes_are_compacted(void)
{
    static const char *const add = "local";
    static const char *const gone = "alpha-2";
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 2);
    for (int i = 0; i < 5; i++) {
        fake_addhosts(fake, a, &add, 1);
        fake_delhosts(fake, a, &gone, 1);
        fake_advance(fake, 3 * second);
    }
    OK(fake_tables_agree(fake), "hosts come and go: the tables agree");
    EQUAL(node_applied_index(fake->nodes[0].node), node_applied_index(fake->nodes[1].node),
          "at the same index");
    fake_destroy(fake);
}

static void test_strangers(void)
{
    struct fake *fake = fake_create("");
    fake_machine(fake, 2);
    struct message halt = {.type = DM_HALT};
    struct event event = {.kind = EVENT_PEER_MESSAGE, .peer = 0x5eed,
                          .bytes = slice_copy("\0\x55", 2)};
    fake->nodes[0].known[fake->nodes[0].known_count++] = 0x5eed;
    fake_event(fake, 0, &event);
    slice_drop(&event.bytes);
    event.bytes = slice_copy("rubbish", 7);
    event.peer = fake->nodes[1].epoch;
    fake_event(fake, 0, &event);
    slice_drop(&event.bytes);
    fake_run(fake);
    EQUAL(node_host_count(fake->nodes[0].node), 2,
          "invalid bytes do not close the link");
    OK(fake_logged(fake, "sent an invalid message"), "but are told");
    struct message welcome = {.type = DM_WELCOME};
    fake_peer_message(fake, 0, 1, &welcome);
    fake_run(fake);
    (void)halt;
    OK(!fake->nodes[0].is_stopped, "what only a master may say is not heard from others");
    fake_destroy(fake);
}

int main(void)
{
    TEST(test_host_fails);
    TEST(test_master_fails);
    TEST(test_master_falls_silent);
    TEST(test_survivor_of_two);
    TEST(test_host_comes_back);
    TEST(test_master_comes_back);
    TEST(test_nobody_hears_anybody);
    TEST(test_minority_waits);
    TEST(test_most_voters_die);
    TEST(test_returns_while_it_is_removed);
    TEST(test_lost_one_hears_of_a_halt);
    TEST(test_deleted_one_halts_nobody);
    TEST(test_host_leaves);
    TEST(test_dead_link_between_two);
    TEST(test_many_changes_are_compacted);
    TEST(test_strangers);
    EQUAL(buf_live_count(), 0, "no buffer is left");
    return tap_done();
}
