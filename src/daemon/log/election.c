/* SPDX-License-Identifier: BSD-3-Clause */
/* Elections: timeouts, pre-votes and votes (sections 3.4, 3.10, 6.2, 9.6). */
#include "log/state.h"

#include "base/each.h"
#include "base/ids.h"

enum { RANK_STEPS = 8 }; /* slots in election_spread_ns, after a death notice */
enum { DOUBLINGS_MAX = 4 };

/* A removed voter may campaign and lead until its removal is committed, because it may hold entries
 * that the others need (section 4.2.2). Its vote counts only in sets that contain it. */
static bool is_voter_here(const struct log *log)
{
    uint64_t at;
    if (voters_contain(&log->voters, log->config.self))
        return true;
    return log->voters_index > log->commit_index &&
           voters_contain(entries_voters(log, log->commit_index, &at), log->config.self);
}

bool log_is_voter(const struct log *log, uint64_t id)
{
    return voters_contain(&log->voters, id);
}

/* ---- time-outs ---- */

/* Votes that take longer than the spread are split again and again, as on an overloaded machine. So
 * each term that has ended without a leader's entry doubles the spread. An outage does not, because
 * pre-votes begin no term. */
static uint64_t find_spread_ns(const struct log *log)
{
    const uint64_t led_term = entry_term(log, log_last_index(log));
    const uint64_t vain_terms = log->term > led_term ? log->term - led_term - 1 : 0;
    return log->config.election_spread_ns << MIN_OF(vain_terms, (uint64_t)DOUBLINGS_MAX);
}

/* The timeout is random, so that two members rarely campaign at once (section 3.4). */
static void set_timer(struct log *log, uint64_t wait_ns)
{
    log->election_at_ns = log->now_ns + wait_ns + rng_below(&log->rng, find_spread_ns(log));
}

/* Was there a leader, this member included, within the minimum timeout? */
static bool contact_is_fresh(const struct log *log)
{
    return log->had_contact && log->now_ns - log->contact_ns < log->config.election_ns;
}

static bool is_dead(const struct log *log, uint64_t id)
{
    for (size_t i = 0; i < LOG_DEAD_MAX; i++) {
        if (id && log->dead[i] == id)
            return true;
    }
    return false;
}

static void election_hurry(struct log *log, uint64_t within_ns)
{
    log->election_at_ns = log->now_ns + rng_below(&log->rng, within_ns);
}

/* ---- terms and roles ---- */

static void enter_term(struct log *log, uint64_t term)
{
    if (term <= log->term)
        return;
    log->term = term;
    log->voted_for = 0;
    log->refusal_count = log->refusals_reported = 0;
    log->leader = 0;
}

static void become_follower(struct log *log)
{
    if (log->role == LOG_LEADER)
        lead_end(log);
    log->role = is_voter_here(log) ? LOG_FOLLOWER : LOG_LEARNER;
    log->granted_count = 0;
}

void election_learn(struct log *log, uint64_t term, uint64_t leader)
{
    if (leader && term >= log->known_term) {
        log->known_term = term;
        log->known_leader = leader;
    }
    if (term > log->term) {
        enter_term(log, term);
        become_follower(log);
        set_timer(log, log->config.election_ns);
    } else if (term == log->term && log->role == LOG_CANDIDATE) {
        /* The term has a leader. Its entries may add voters that have not voted in this term, so a
         * further campaign could elect a second (tests/model/log.pml, BREAK_REPLICATE). */
        become_follower(log);
    }
    if (term == log->term && log->leader == 0 && leader != log->config.self &&
        log->role <= LOG_FOLLOWER && !is_dead(log, leader))
        log->leader = leader;
}

void election_follow(struct log *log, uint64_t term, uint64_t leader)
{
    CHECK(term >= log->term && (term > log->term || log->role != LOG_LEADER));
    enter_term(log, term);
    become_follower(log);
    election_learn(log, term, leader);
    if (is_dead(log, leader))
        return; /* a late message */
    log->had_contact = true;
    log->contact_ns = log->now_ns;
    log->dead_leader = 0;
    set_timer(log, log->config.election_ns);
}

void election_step_down(struct log *log, uint64_t term)
{
    bool led = log->role == LOG_LEADER;
    if (led) {
        log->had_contact = true;
        log->contact_ns = log_quorum_at(log, log->now_ns);
    }
    enter_term(log, term);
    become_follower(log);
    log->leader = 0;
    if (led)
        election_hurry(log, find_spread_ns(log));
    else
        set_timer(log, find_spread_ns(log));
}

/* Raft adopts any newer term, so a faulty member could end all elections by sending the largest. A
 * correct member is removed before it misses LOG_TERMS_MISSED terms. Larger jumps are therefore
 * made in steps with pauses: exhausting the terms takes decades, and members that were driven apart
 * converge at the same rate. */
bool election_reaches(struct log *log, uint64_t term)
{
    const uint64_t missed = term > log->term ? term - log->term : 0;
    if (log->term == 0 || missed <= LOG_TERMS_MISSED)
        return true;
    if (log->now_ns < log->step_at_ns)
        return false;
    log->step_at_ns = log->now_ns + log->config.election_spread_ns;
    election_step_down(log, log->term + MIN_OF(missed, LOG_TERMS_STEP));
    return log->term == term;
}

void election_role_changed(struct log *log)
{
    if (log->role == LOG_LEARNER && is_voter_here(log)) {
        log->role = LOG_FOLLOWER;
        set_timer(log, log->config.election_ns);
    } else if (log->role != LOG_LEADER && !is_voter_here(log)) {
        become_follower(log);
        election_learn(log, log->known_term, log->known_leader);
    }
}

/* ---- campaigns ---- */

static bool may_campaign(const struct log *log)
{
    return log->role != LOG_LEADER && log->role != LOG_LEARNER;
}

static uint64_t has_granted(const void *context, uint64_t id)
{
    const struct log *log = context;
    return ids_contain(log->granted, log->granted_count, id) ? 1 : 0;
}

static void ask_for_vote(struct log *log, uint64_t id)
{
    bool pre = log->role == LOG_PRE_CANDIDATE;
    struct message message = {.type = DM_VOTE,
                              .dm_vote = {
                                  .term = log->term + pre,
                                  .pre = pre,
                                  .last_index = log_last_index(log),
                                  .last_term = entry_term(log, log_last_index(log)),
                                  .transfer = log->is_transfer,
                                  .dead = log->dead_leader,
                              }};
    log_send(log, id, &message);
}

static void begin_campaign(struct log *log);

static void count_votes(struct log *log)
{
    if (!voters_agree(&log->voters, has_granted, log))
        return;
    if (log->role == LOG_PRE_CANDIDATE) {
        begin_campaign(log);
    } else if (lead_begin(log) < 0) {
        become_follower(log);
        set_timer(log, find_spread_ns(log));
    }
}

/* Votes for itself and asks all other voters, of both sets if they are joint. */
static void request_votes(struct log *log, enum log_role role)
{
    uint64_t ids[LOG_UNION_MAX];
    size_t count = voters_all(&log->voters, ids);
    log->role = role;
    log->leader = 0;
    log->granted_count = 1;
    log->granted[0] = log->config.self;
    set_timer(log, find_spread_ns(log));
    for (size_t i = 0; i < count; i++) {
        if (ids[i] != log->config.self)
            ask_for_vote(log, ids[i]);
    }
    count_votes(log);
}

/* Section 3.4. */
static void begin_campaign(struct log *log)
{
    enter_term(log, log->term + 1);
    log->voted_for = log->config.self;
    log->campaign_ns = log->now_ns;
    request_votes(log, LOG_CANDIDATE);
}

/* Section 9.6: a pre-vote changes no term, so a member that was cut off or lost its vote does not
 * disrupt the others. */
static void begin_pre_campaign(struct log *log)
{
    log->is_transfer = false;
    request_votes(log, LOG_PRE_CANDIDATE);
}

void election_retry(struct log *log, uint64_t id)
{
    if ((log->role == LOG_PRE_CANDIDATE || log->role == LOG_CANDIDATE) &&
        voters_contain(&log->voters, id) && !has_granted(log, id))
        ask_for_vote(log, id);
}

/* ---- death notices ---- */

static void note_dead(struct log *log, uint64_t id)
{
    if (id == 0 || id == log->config.self || is_dead(log, id))
        return;
    log->dead[log->dead_next] = id;
    log->dead_next = (log->dead_next + 1) % LOG_DEAD_MAX;
}

/* All voters learn of a death at about the same time. They campaign in the order of their ids to
 * avoid a split vote. */
static uint64_t rank(const struct log *log, uint64_t dead)
{
    uint64_t ids[LOG_UNION_MAX];
    size_t count = voters_all(&log->voters, ids);
    uint64_t before = 0;
    for (size_t i = 0; i < count; i++)
        before += ids[i] != dead && ids[i] < log->config.self;
    return before;
}

static void leader_died(struct log *log, uint64_t id)
{
    note_dead(log, id);
    if (id == 0 || id != log->leader || id == log->config.self)
        return;
    log->leader = 0;
    log->dead_leader = id;
    log->election_at_ns = log->now_ns +
                          rank(log, id) * (log->config.election_spread_ns / RANK_STEPS);
}

/* ---- voting ---- */

static const char old_term[] = "its term is out of date";
static const char old_log[] = "its log is older than this host's";
static const char has_leader[] = "this host still has a master";
static const char has_voted[] = "this host has voted for another";

/* Section 3.6.1: a log is newer with a later last term, or the same and more entries. */
static bool is_up_to_date(const struct log *log, const struct wire_dm_vote *vote)
{
    uint64_t last_term = entry_term(log, log_last_index(log));
    if (vote->last_term != last_term)
        return vote->last_term > last_term;
    return vote->last_index >= log_last_index(log);
}

/* Sections 4.2.3 and 6.2: a member with a live leader refuses other candidates and keeps its term,
 * unless the leader asked for the transfer. */
static bool keeps_its_leader(const struct log *log, uint64_t from, const struct wire_dm_vote *vote)
{
    if (vote->transfer)
        return false;
    if (log->role == LOG_LEADER)
        return log->now_ns - log_quorum_at(log, log->now_ns) < log->config.election_ns;
    return log->leader && log->leader != from && !is_dead(log, log->leader) &&
           contact_is_fresh(log);
}

/* The leader, if contact with it is recent; else 0. */
static uint64_t kept_leader(const struct log *log)
{
    return log->role == LOG_LEADER || contact_is_fresh(log) ? log->leader : 0;
}

static void answer_vote(struct log *log, uint64_t to, const struct wire_dm_vote *vote, bool granted)
{
    struct message message = {.type = DM_VOTED,
                              .dm_voted = {.term = granted ? vote->term : log->term,
                                           .pre = vote->pre,
                                           .granted = granted,
                                           .leader = granted ? 0 : kept_leader(log)}};
    log_send(log, to, &message);
}

/* A pre-vote binds nobody, so several candidates may get it. Returns NULL or why it is refused. */
static const char *judge_pre_vote(const struct log *log, uint64_t from,
                                  const struct wire_dm_vote *vote)
{
    if (vote->term <= log->term)
        return old_term;
    if (keeps_its_leader(log, from, vote))
        return has_leader;
    return is_up_to_date(log, vote) ? NULL : old_log;
}

/* One vote in each term (section 3.4). Neither side needs to be a voter in this log, which may be
 * out of date (section 4.2.2). Returns NULL or why the vote is refused. */
static const char *give_vote(struct log *log, uint64_t from, const struct wire_dm_vote *vote)
{
    if (vote->term < log->term)
        return old_term;
    if (vote->term > log->term && keeps_its_leader(log, from, vote))
        return has_leader;
    if (vote->term > log->term)
        election_step_down(log, vote->term);
    if ((log->voted_for && log->voted_for != from) || log->leader)
        return log->leader ? has_leader : has_voted;
    if (!is_up_to_date(log, vote))
        return old_log;
    log->voted_for = from;
    set_timer(log, 2 * find_spread_ns(log));
    return NULL;
}

static void record_refusal(struct log *log, uint64_t candidate, const char *reason)
{
    ARRAY_EACH(refusal, log->refusals, log->refusal_count) {
        if (refusal->candidate == candidate && refusal->reason == reason)
            return;
    }
    if (log->refusal_count < ARRAY_LEN(log->refusals))
        log->refusals[log->refusal_count++] = (struct log_refusal){candidate, reason};
}

bool log_next_refusal(struct log *log, struct log_refusal *refusal)
{
    if (log->refusals_reported == log->refusal_count)
        return false;
    *refusal = log->refusals[log->refusals_reported++];
    return true;
}

/* A voter that won a pre-vote and lost the election has a newer term than this leader. The leader
 * must adopt that term to get the voter back. */
static bool is_stuck_ahead(const struct log *log, uint64_t from, const struct wire_dm_vote *vote)
{
    return log->role == LOG_LEADER && vote->pre && vote->term > log->term + 1 &&
           voters_contain(&log->voters, from);
}

int election_receive_vote(struct log *log, uint64_t from, const struct wire_dm_vote *vote)
{
    if (is_stuck_ahead(log, from, vote))
        election_step_down(log, vote->term - 1);
    if (vote->dead)
        leader_died(log, vote->dead);
    const char *refusal = vote->pre ? judge_pre_vote(log, from, vote) : give_vote(log, from, vote);
    if (refusal)
        record_refusal(log, from, refusal);
    answer_vote(log, from, vote, !refusal);
    return 0;
}

/* A refusal may name a newer term or a leader. The detector then contacts that leader, and this
 * member campaigns again soon if no answer comes. */
static void take_refusal(struct log *log, const struct wire_dm_voted *voted)
{
    if (voted->term > log->term) {
        election_step_down(log, voted->term);
        election_hurry(log, find_spread_ns(log));
    }
    if (voted->leader == 0 || is_dead(log, voted->leader) || voted->term < log->term ||
        log->leader || !may_campaign(log))
        return;
    become_follower(log);
    election_learn(log, voted->term, voted->leader);
    set_timer(log, 2 * find_spread_ns(log));
}

int election_receive_voted(struct log *log, uint64_t from, const struct wire_dm_voted *voted)
{
    enum log_role role = voted->pre ? LOG_PRE_CANDIDATE : LOG_CANDIDATE;
    if (!voters_contain(&log->voters, from))
        return -1;
    if (!voted->granted) {
        take_refusal(log, voted);
        return 0;
    }
    if (log->role != role || voted->term != log->term + voted->pre)
        return -1; /* the election is over */
    if (has_granted(log, from))
        return 0;
    log->granted[log->granted_count++] = from;
    count_votes(log);
    return 0;
}

/* TimeoutNow (section 3.10): campaigns at once, without a pre-vote. */
int election_receive_take_over(struct log *log, uint64_t from,
                               const struct wire_dm_take_over *order)
{
    if (order->term != log->term || log->leader != from || log->role != LOG_FOLLOWER)
        return -1;
    log->is_transfer = true;
    begin_campaign(log);
    return 0;
}

/* ---- input from the failure detector ---- */

void log_leader_heard(struct log *log, uint64_t leader, uint64_t term, uint64_t now_ns)
{
    log->now_ns = MAX_OF(log->now_ns, now_ns);
    if (leader == 0 || leader == log->config.self || !election_reaches(log, term))
        return;
    if (term > log->term || (term == log->term && log->role != LOG_LEADER))
        election_follow(log, term, leader);
    else if (term < log->term && log->role != LOG_LEARNER)
        accept_refuse(log, leader);
}

void log_dead(struct log *log, uint64_t id, uint64_t now_ns)
{
    log->now_ns = MAX_OF(log->now_ns, now_ns);
    leader_died(log, id);
}

/* ---- time ---- */

void election_expire(struct log *log)
{
    if (may_campaign(log) && log->now_ns >= log->election_at_ns)
        begin_pre_campaign(log);
}

uint64_t election_deadline(const struct log *log)
{
    return may_campaign(log) ? log->election_at_ns : UINT64_MAX;
}
