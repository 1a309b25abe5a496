/* SPDX-License-Identifier: BSD-3-Clause */
/* The rules of voting and counting, each on a single log with handmade messages. */
#include "cluster.h"
#include "tap.h"

static struct cluster cluster;
static struct message answer;

static struct log *log_of(int member)
{
    return cluster.members[member].log;
}

/* The answer of |member| to a vote request of |from|. */
static const struct wire_dm_voted *ask(int member, int from, struct wire_dm_vote vote)
{
    struct message message = {.type = DM_VOTE};
    uint64_t to;
    message.dm_vote = vote;
    log_receive(log_of(member), (uint64_t)from, &message, cluster.now_ns);
    memset(&answer, 0, sizeof(answer));
    while (log_pull(log_of(member), cluster.now_ns, &cluster.arena, &to, &answer)) {
        if (answer.type == DM_VOTED && to == (uint64_t)from)
            return &answer.dm_voted;
    }
    return &answer.dm_voted;
}

/* Three voters whose leader was not heard of for long. */
static void begin(uint64_t silence_ns)
{
    cluster_begin(&cluster, 1, 3, 3);
    cluster.now_ns += silence_ns;
}

static void end(void)
{
    cluster_fini(&cluster);
}

static struct wire_dm_vote vote_of(int candidate, uint64_t term)
{
    const struct log *log = log_of(candidate);
    uint64_t last = log_last_index(log);
    return (struct wire_dm_vote){
        .term = term, .last_index = last, .last_term = entry_term(log, last)};
}

static void test_one_vote_a_term(void)
{
    begin(10000 * MS);
    OK(ask(3, 2, vote_of(2, 5))->granted, "a voter without a leader votes");
    EQUAL(answer.dm_voted.term, 5, "in the term asked for");
    OK(!ask(3, 1, vote_of(1, 5))->granted, "for one in a term");
    OK(ask(3, 2, vote_of(2, 5))->granted, "for that one again, if it asks again");
    OK(!ask(3, 1, vote_of(1, 4))->granted, "in an older term for nobody");
    EQUAL(answer.dm_voted.term, 5, "which it says");
    OK(ask(3, 1, vote_of(1, 6))->granted, "in a newer one for another");
    end();
}

static void test_older_logs_lose(void)
{
    begin(10000 * MS);
    struct wire_dm_vote vote = vote_of(2, 5);
    vote.last_index--;
    OK(!ask(3, 2, vote)->granted, "a shorter log gets no vote");
    vote.last_term++;
    OK(ask(3, 2, vote)->granted, "with a later last term it does");
    vote = vote_of(2, 6);
    vote.last_term--;
    vote.last_index += 10;
    OK(!ask(3, 1, vote)->granted, "an earlier last term gets none, however long");
    end();
}

static void test_pre_votes_change_nothing(void)
{
    begin(10000 * MS);
    struct wire_dm_vote vote = vote_of(2, 5);
    vote.pre = 1;
    OK(ask(3, 2, vote)->granted && answer.dm_voted.pre, "an opinion is given");
    OK(ask(3, 1, vote)->granted, "to as many as ask");
    EQUAL(log_term(log_of(3)), 1, "and no term begins");
    vote.term = 1;
    OK(!ask(3, 2, vote)->granted, "not for a term that is");
    end();
}

static void test_who_has_a_leader_keeps_it(void)
{
    begin(0);
    struct wire_dm_vote vote = vote_of(2, 5);
    OK(!ask(3, 2, vote)->granted, "who heard of its leader votes for nobody else");
    EQUAL(answer.dm_voted.leader, 1, "and says whom it follows");
    EQUAL(log_term(log_of(3)), 1, "nor enters a term for that");
    OK(!ask(1, 2, vote)->granted && log_is_leader(log_of(1)), "nor does the leader itself");
    OK(ask(3, 1, vote_of(1, 5))->granted, "but for its leader, who let go");
    end();
}

static void test_leader_wishes_another(void)
{
    begin(0);
    struct wire_dm_vote vote = vote_of(2, 5);
    vote.transfer = 1;
    OK(ask(3, 2, vote)->granted, "when its leader wishes it, it votes");
    OK(ask(1, 2, vote)->granted && !log_is_leader(log_of(1)), "the leader too, and lets go");
    end();
}

static void test_dead_leader_is_not_kept(void)
{
    begin(0);
    struct wire_dm_vote vote = vote_of(2, 5);
    vote.dead = 1;
    OK(ask(3, 2, vote)->granted, "a leader that is dead is not kept");
    EQUAL(log_leader(log_of(3)), 0, "it leads no more");
    end();
}

/* Figure 3.7 of the dissertation: an entry of an older term that a majority has may still be
 * replaced, so it is not committed before an entry of the leader's own term is. */
static void test_older_terms_are_not_counted(void)
{
    struct wire_entry entry = {.index = 0, .term = 1, .command = {(const uint8_t *)"old", 3}};
    struct message append = {.type = DM_APPEND};
    struct message told = {.type = DM_APPENDED};
    struct message voted = {.type = DM_VOTED};
    begin(0);
    uint64_t last = log_last_index(log_of(2));
    entry.index = last + 1;
    append.dm_append = (struct wire_dm_append){.term = 1,
                                               .leader = 1,
                                               .previous_index = last,
                                               .previous_term = 1,
                                               .commit = last,
                                               .entries = {1, &entry}};
    log_receive(log_of(2), 1, &append, cluster.now_ns);
    cluster.now_ns += 10000 * MS;
    log_expire(log_of(2), cluster.now_ns);
    voted.dm_voted = (struct wire_dm_voted){.term = 2, .pre = 1, .granted = 1};
    log_receive(log_of(2), 3, &voted, cluster.now_ns);
    voted.dm_voted.pre = 0;
    log_receive(log_of(2), 3, &voted, cluster.now_ns);
    OK(log_is_leader(log_of(2)), "a leader with an entry of an older term");
    told.dm_appended = (struct wire_dm_appended){.term = 2, .index = last + 1, .matched = 1};
    log_receive(log_of(2), 3, &told, cluster.now_ns);
    EQUAL(log_commit_index(log_of(2)), last, "a majority has it: not committed");
    EQUAL(log_change_voters(log_of(2), (const uint64_t[]){2, 3}, 2, 2), -1,
          "nor may voters change before an entry of its term is");
    told.dm_appended.term = 1;
    told.dm_appended.index = last + 2;
    EQUAL(log_receive(log_of(2), 3, &told, cluster.now_ns), -1, "an answer of an older term");
    EQUAL(log_commit_index(log_of(2)), last, "counts for nothing");
    told.dm_appended.term = 2;
    log_receive(log_of(2), 3, &told, cluster.now_ns);
    EQUAL(log_commit_index(log_of(2)), last + 2, "with the entry of its own term both are");
    end();
}

/* tests/model/log.pml, BREAK_REPLICATE. */
static void test_candidate_gets_entries(void)
{
    struct message append = {.type = DM_APPEND};
    struct message voted = {.type = DM_VOTED};
    begin(10000 * MS);
    log_expire(log_of(3), cluster.now_ns);
    voted.dm_voted = (struct wire_dm_voted){.term = 2, .pre = 1, .granted = 1};
    log_receive(log_of(3), 2, &voted, cluster.now_ns);
    EQUAL(log_role(log_of(3)), LOG_CANDIDATE, "a candidate");
    uint64_t last = log_last_index(log_of(3));
    append.dm_append = (struct wire_dm_append){
        .term = 2, .leader = 1, .from_parent = 1, .previous_index = last, .previous_term = 1};
    log_receive(log_of(3), 2, &append, cluster.now_ns);
    EQUAL(log_role(log_of(3)), LOG_FOLLOWER, "that hears of a leader in its term stands no more");
    EQUAL(log_leader(log_of(3)), 1, "and follows");
    end();
}

/* A snapshot that comes late may not take away entries that were said to be here. */
static void test_late_snapshot_keeps_entries(void)
{
    struct wire_voter voter = {1};
    struct wire_entry entries[2] = {{1, 1, {(const uint8_t *)"a", 1}},
                                    {2, 1, {(const uint8_t *)"b", 1}}};
    struct message message = {.type = DM_APPEND};
    cluster_init(&cluster, 1);
    cluster_create(&cluster, 2);
    message.dm_append = (struct wire_dm_append){.term = 1, .leader = 1, .entries = {2, entries}};
    log_receive(log_of(2), 1, &message, cluster.now_ns);
    EQUAL(log_last_index(log_of(2)), 2, "two entries, said to be here");
    message = (struct message){.type = DM_SNAPSHOT};
    message.dm_snapshot = (struct wire_dm_snapshot){.term = 1,
                                                    .leader = 1,
                                                    .index = 1,
                                                    .index_term = 1,
                                                    .voters = {1, &voter},
                                                    .tie = 1,
                                                    .state = {(const uint8_t *)"x", 1}};
    EQUAL(log_receive(log_of(2), 1, &message, cluster.now_ns), 0, "a snapshot of the first");
    EQUAL(log_last_index(log_of(2)), 2, "leaves the second");
    EQUAL(log_commit_index(log_of(2)), 1, "and says that the first is committed");
    cluster_fini(&cluster);
}

/* One vote asked for in the last term there is, and an entry of it: elections go on. */
static void test_a_huge_term_ends_nothing(void)
{
    const uint64_t huge = UINT64_MAX;
    struct wire_entry entry = {.index = 100, .term = huge, .command = {(const uint8_t *)"x", 1}};
    begin(10000 * MS);
    ask(3, 2, vote_of(2, huge));
    const uint64_t after = log_term(log_of(3));
    OK(after < huge / 2, "nobody goes to the last term at once");
    for (int i = 0; i < 1000; i++)
        ask(3, 2, vote_of(2, huge));
    EQUAL(log_term(log_of(3)), after, "nor by being told often");
    struct message from_parent = {.type = DM_APPEND};
    entry.index = log_last_index(log_of(2)) + 1;
    from_parent.dm_append = (struct wire_dm_append){.term = after, .leader = 1, .from_parent = 1,
                                            .previous_index = entry.index - 1,
                                            .commit = entry.index, .entries = {1, &entry}};
    log_receive(log_of(2), 1, &from_parent, cluster.now_ns);
    EQUAL(log_last_index(log_of(2)), entry.index - 1, "nor is an entry of it taken");
    cluster_flush(&cluster, 2);
    cluster_flush(&cluster, 3);
    cluster_run_for(&cluster, 10 * ELECTION_NS);
    OK(cluster_has_leader(&cluster) && cluster_agrees(&cluster), "the others follow, and agree");
    OK(log_term(log_of(1)) >= after, "in a term after the one that was made up");
    cluster_kill(&cluster, cluster_leader(&cluster));
    cluster_run_for(&cluster, 10 * ELECTION_NS);
    OK(cluster_has_leader(&cluster), "and elect another when that one dies");
    OK(!cluster.wrong, "one leader in each term");
    end();
}

static bool is_refused(int from, struct wire_dm_vote vote, const char *reason)
{
    struct log_refusal refusal;
    return !ask(3, from, vote)->granted && log_next_refusal(log_of(3), &refusal) &&
           refusal.candidate == (uint64_t)from && strstr(refusal.reason, reason);
}

static void test_refusals_have_reasons(void)
{
    struct log_refusal refusal;
    begin(0);
    OK(is_refused(2, vote_of(2, 5), "has a master"), "the leader is alive");
    OK(!ask(3, 2, vote_of(2, 5))->granted && !log_next_refusal(log_of(3), &refusal),
       "a repeated refusal is not reported");
    cluster.now_ns += 10000 * MS;
    OK(is_refused(2, (struct wire_dm_vote){.term = 5, .pre = 1}, "log is older"), "an old log");
    OK(is_refused(2, (struct wire_dm_vote){.term = 5}, "log is older"), "again in a new term");
    OK(ask(3, 2, vote_of(2, 5))->granted && !log_next_refusal(log_of(3), &refusal),
       "a granted vote is not reported");
    OK(is_refused(1, vote_of(1, 5), "voted for another"), "a second candidate");
    OK(is_refused(1, vote_of(1, 4), "term is out of date"), "an old term");
    unsigned reported = 0;
    for (int from = 100; from < 1100; from++)
        reported += is_refused(from, vote_of(1, 4), "term");
    OK(reported > 0 && reported < 30, "a thousand candidates cause few reports");
    end();
}

int main(void)
{
    TEST(test_one_vote_a_term);
    TEST(test_older_logs_lose);
    TEST(test_pre_votes_change_nothing);
    TEST(test_who_has_a_leader_keeps_it);
    TEST(test_leader_wishes_another);
    TEST(test_dead_leader_is_not_kept);
    TEST(test_older_terms_are_not_counted);
    TEST(test_candidate_gets_entries);
    TEST(test_late_snapshot_keeps_entries);
    TEST(test_a_huge_term_ends_nothing);
    TEST(test_refusals_have_reasons);
    return tap_done();
}
