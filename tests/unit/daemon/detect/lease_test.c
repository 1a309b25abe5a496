/* SPDX-License-Identifier: BSD-3-Clause */
/* The start, renewal and expiry of leases. */
#include "few.h"
#include "tap.h"

static struct few few;

static bool blames(size_t id, uint64_t other, const char *reason)
{
    struct detect_cause causes[DETECT_CAUSES_MAX];
    for (size_t i = detect_lease_causes(few.at[id], causes); i-- > 0;) {
        if (causes[i].id == other && strstr(causes[i].reason, reason))
            return true;
    }
    return false;
}

static void times_fit(void)
{
    OK(TIME_LEASE * 100 <= TIME_REMOVE * 97, "clocks may differ by three in a hundred");
    OK(700 + TIME_PIGGYBACK + TIME_REPLY < TIME_LEASE, "a lease outlasts a silence of 0.7");
    OK(TIME_OLD_VOTERS >= TIME_STALE_VOTERS + TIME_REMOVE, "old configurations matter long enough");
    OK(TIME_GIVE_UP > TIME_REMOVE && TIME_GIVE_UP < 1000, "the verdict comes in time");
    OK(TIME_SUSPECT + DETECT_HEALTH_MAX * TIME_HEALTH < TIME_REMOVE - 3 * TIME_TELL,
       "in the worst health a suspicion is still told in time");
}

static void alone(void)
{
    few_start(&few, 1, 1);
    few_run(&few, 5000);
    OK(few_lease_left_ms(&few, 1) == UINT64_MAX && detect_may_act(few.at[1]),
       "one alone may act for ever");
    OK(detect_deadline(few.at[1]) == UINT64_MAX, "and has nothing to do");
    few_end(&few);
}

static void before_it_is_a_host(void)
{
    const struct detect_config config = {.self = 5, .dead_after_ns = 1000 * MS, .seed = 1};
    struct detect *detect = detect_create(&config, 0);
    OK(detect_lease_until(detect) == UINT64_MAX && !detect_may_act(detect),
       "before it is a host there is no lease to lose");
    detect_expire(detect, 5000 * MS);
    struct detect_news news;
    OK(!detect_next(detect, &news), "however long that takes");
    detect_destroy(detect);
    detect_destroy(NULL);
}

/* A machine that slept: a message is the first that its daemon hears of the world. */
static void found_by_a_message(void)
{
    few_start(&few, 2, 2);
    few_run(&few, 1000);
    few.now_ns += 5000 * MS;
    detect_heard(few.at[2], 1, few.now_ns);
    OK(!detect_may_act(few.at[2]), "a lease that is over is found by whatever comes first");
    OK(detect_deadline(few.at[2]) <= few.now_ns, "and wants to be heard at once");
    few_run(&few, 1);
    EQUAL(few_told(&few, 2, DETECT_LEASE_LOST, 2), 1, "it is");
    few_run(&few, 200);
    EQUAL(few_told(&few, 2, DETECT_LEASE_LOST, 2), 1, "once");
    OK(detect_may_act(few.at[2]), "and a majority gives it another one");
    few_end(&few);
}

static void of_two(void)
{
    few_start(&few, 2, 2);
    few_run(&few, 3000);
    OK(few_lease_left_ms(&few, 1) == UINT64_MAX, "the tie-holder of two needs nobody");
    OK(few_lease_left_ms(&few, 2) >= TIME_LEASE - TIME_PIGGYBACK - 2, "the other's lease is young");
    few_cut_off(&few, 2, true);
    uint64_t left_ms = few_lease_left_ms(&few, 2);
    few_run(&few, left_ms - 1);
    EQUAL(few_told(&few, 2, DETECT_LEASE_LOST, 2), 0, "it lasts to its end");
    OK(detect_may_act(few.at[2]), "so long it may act");
    few_run(&few, 3);
    EQUAL(few_told(&few, 2, DETECT_LEASE_LOST, 2), 1, "then it is lost");
    OK(!detect_may_act(few.at[2]), "and it may not");
    EQUAL(few_told(&few, 1, DETECT_REMOVE, 2), 0, "before the leader removes it");
    few_run(&few, TIME_REMOVE - TIME_LEASE + 30);
    OK(few_told(&few, 1, DETECT_REMOVE, 2) > 0, "which it does soon after");
    OK(few.sent[2][DM_RENEWAL] > 0, "a member without a lease goes on asking");
    few_cut_off(&few, 2, false);
    few_run(&few, 500);
    OK(detect_may_act(few.at[2]), "and has another one when it is heard");
    few_end(&few);
}

/* Nobody hears anybody for |outage|; the last member comes back later than the others. */
static bool survives_outage(unsigned outage, unsigned late)
{
    bool is_whole = true;
    few_start(&few, 5, 5);
    few_run(&few, 300);
    for (size_t i = 1; i <= 5; i++)
        few_cut_off(&few, i, true);
    few_run(&few, outage);
    for (size_t i = 1; i <= 5; i++)
        few_cut_off(&few, i, false);
    few_cut_off(&few, 5, true);
    few_run(&few, late);
    few_cut_off(&few, 5, false);
    few_run(&few, 400);
    for (size_t i = 1; i <= 5; i++)
        is_whole &= detect_may_act(few.at[i]) && !few_told(&few, 1, DETECT_REMOVE, i);
    few_end(&few);
    return is_whole;
}

static void all_cut_off(void)
{
    OK(survives_outage(700, 400), "an outage shorter than a lease is nobody's silence");
    OK(survives_outage(20000, 400), "nor is a longer one");
    OK(survives_outage(70000, 1200), "after a minute, links get time to stand again");
}

/* The answer was under way while the daemon was frozen: its time is over first. */
static void late_answer(void)
{
    few_start(&few, 3, 3);
    few_run(&few, 2000);
    few_cut_off(&few, 3, true);
    few_run(&few, 20);
    detect_expire(few.at[3], few.now_ns + 130 * MS);
    struct arena arena;
    struct message message;
    uint64_t to;
    arena_init(&arena);
    bool has_asked = detect_pull(few.at[3], &arena, &to, &message) && message.type == DM_RENEWAL;
    OK(has_asked, "a question went out");
    struct wire_dm_renewal renewal = message.dm_renewal;
    struct wire_piggyback piggyback = renewal.piggybacks.items[0];
    piggyback.seen = 0x6;
    message.dm_renewal.piggybacks.items = &piggyback;
    message.dm_renewal.next = 0;
    uint64_t until_ns = detect_lease_until(few.at[3]);
    detect_receive(few.at[3], 1, &message, until_ns);
    struct detect_news news;
    OK(detect_next(few.at[3], &news) && news.kind == DETECT_LEASE_LOST,
       "an answer that comes when the lease is over renews nothing");
    arena_fini(&arena);
    few_end(&few);
}

static void connect(size_t a, size_t b, bool can_talk)
{
    few.cut[a][b] = few.cut[b][a] = !can_talk;
}

/* A new host hears of one voter first, long after that of another. */
static void confirmed_one_by_one(void)
{
    few_start(&few, 4, 3);
    for (size_t i = 1; i <= 3; i++)
        few_cut_off(&few, i, true);
    connect(2, 4, true);
    few_run(&few, 700); /* by way of the leader first */
    connect(2, 4, false);
    few_run(&few, TIME_LEASE + 30);
    connect(3, 4, true);
    few_run(&few, 300);
    OK(!few_told(&few, 4, DETECT_LEASE_LOST, 4) && !detect_may_act(few.at[4]),
       "a lease that would be over already does not begin");
    connect(2, 4, true);
    few_run(&few, 300);
    OK(detect_may_act(few.at[4]) && few_lease_left_ms(&few, 4) > 500,
       "but as soon as a majority has confirmed it of late");
    few_end(&few);
}

static void needs_majority(void)
{
    few_start(&few, 5, 5);
    few_run(&few, 2000);
    for (size_t i = 1; i <= 3; i++)
        few.cut[i][4] = few.cut[4][i] = few.cut[i][5] = few.cut[5][i] = true;
    few_run(&few, 930);
    EQUAL(few_told(&few, 4, DETECT_LEASE_LOST, 4), 1, "two of five lose their leases");
    EQUAL(few_told(&few, 5, DETECT_LEASE_LOST, 5), 1, "each of them");
    OK(few_lease_left_ms(&few, 2) > 700 && few_lease_left_ms(&few, 1) > 700, "three keep theirs");
    few_end(&few);
}

static void one_way(void)
{
    few_start(&few, 3, 3);
    few_run(&few, 2000);
    few.cut[1][3] = few.cut[2][3] = true; /* it is heard, and hears nothing */
    few_run(&few, 1000);
    EQUAL(few_told(&few, 3, DETECT_LEASE_LOST, 3), 1, "who hears no answer has no lease");
    few_end(&few);
}

static void through_others(void)
{
    few_start(&few, 3, 3);
    few_run(&few, 2000);
    few_forget_news(&few);
    few.cut[2][1] = few.cut[1][2] = true;
    few_run(&few, 4000);
    OK(!few_told(&few, 2, DETECT_LEASE_LOST, 2) && !few_told(&few, 1, DETECT_REMOVE, 2),
       "one that reaches the leader through another only stays");
    OK(few_told(&few, 2, DETECT_LEADER_HEARD, 1) > 0, "and hears of the leader");
    few_end(&few);
}

/* Voters 1, 2, 3; then 1, 2 is told to all but one, which goes on to ask as before. */
static void stale_voters(void)
{
    struct detect_voter list[3];
    few_start(&few, 3, 3);
    few_run(&few, 2000);
    few_voter_list(list, 2);
    for (size_t i = 1; i <= 2; i++)
        detect_set_voters(few.at[i], list, 2, 7, few.now_ns);
    few_run(&few, TIME_STALE_VOTERS - 10);
    OK(few_lease_left_ms(&few, 3) > 600, "one that is behind is confirmed for a while");
    few_run(&few, 1000);
    EQUAL(few_told(&few, 3, DETECT_LEASE_LOST, 3), 1, "but not for ever");
    OK(blames(3, 1, "refuses"), "the cause is a refusal");
    OK(few_told(&few, 3, DETECT_BEHIND, 1) + few_told(&few, 3, DETECT_BEHIND, 2) >= 1,
       "and hears who could tell it more");
    few_end(&few);
}

static void tie_moves(void)
{
    struct detect_voter list[2] = {{1, 2, 0}, {2, 3, 0}};
    few_start(&few, 2, 2);
    few_run(&few, 1000);
    for (size_t i = 1; i <= 2; i++)
        detect_set_voters(few.at[i], list, 2, 2, few.now_ns);
    few_run(&few, 1);
    OK(few_lease_left_ms(&few, 2) == UINT64_MAX, "the new tie-holder needs nobody");
    OK(few_lease_left_ms(&few, 1) <= TIME_LEASE && few_lease_left_ms(&few, 1) > 900,
       "the old one has a lease from now on");
    few_run(&few, 2000);
    OK(few_lease_left_ms(&few, 1) > 700, "that is renewed");
    few_end(&few);
}

static void joint(void)
{
    /* From 1, 2, 3 to 1, 4, 5. */
    struct detect_voter list[5] = {{1, 3, 3}, {2, 0, 2}, {3, 0, 2}, {4, 2, 0}, {5, 2, 0}};
    few_start(&few, 5, 3);
    few_run(&few, 1000);
    for (size_t i = 1; i <= 5; i++)
        detect_set_voters(few.at[i], list, 5, 2, few.now_ns);
    few_run(&few, 1000);
    OK(few_lease_left_ms(&few, 1) > 700, "all together have both majorities");
    few_cut_off(&few, 4, true);
    for (size_t i = 1; i <= 5; i++)
        few.cut[5][i] = few.cut[i][5] = true;
    few_run(&few, 1000);
    EQUAL(few_told(&few, 1, DETECT_LEASE_LOST, 1), 1, "the old majority alone is not enough");
    OK(blames(1, 4, "does not answer") && !blames(1, 2, "") && !blames(1, 1, ""),
       "only the silent voters are named");
    detect_dead(few.at[1], 5, few.now_ns);
    OK(blames(1, 5, "is dead"), "a dead voter is named as such");
    few_end(&few);
}

int main(void)
{
    TEST(times_fit);
    TEST(alone);
    TEST(before_it_is_a_host);
    TEST(found_by_a_message);
    TEST(of_two);
    TEST(all_cut_off);
    TEST(late_answer);
    TEST(confirmed_one_by_one);
    TEST(needs_majority);
    TEST(one_way);
    TEST(through_others);
    TEST(stale_voters);
    TEST(tie_moves);
    TEST(joint);
    return tap_done();
}
