/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends entries (section 3.5), with one unanswered message for each follower. Voters get all of the
 * leader's entries. Others get only those applied here, so these are committed and no learner
 * receives its own removal. */
#include "log/state.h"

static bool is_voter(const struct follower *follower)
{
    return follower->why & FOLLOWS_AS_VOTER;
}

static uint64_t last_for(const struct log *log, const struct follower *follower)
{
    return is_voter(follower) ? log_last_index(log) : log->applied_index;
}

static uint64_t commit_for(const struct log *log, const struct follower *follower)
{
    return is_voter(follower) ? log->commit_index : log->applied_index;
}

static bool is_behind(const struct log *log, const struct follower *follower)
{
    return follower->next_index <= last_for(log, follower) ||
           follower->commit_told < commit_for(log, follower);
}

static bool is_due(const struct log *log, const struct follower *follower)
{
    return !follower->is_paused && (follower->ask || is_behind(log, follower));
}

static void move_to(struct log *log, struct follower *follower, struct list *list)
{
    list_move_back(list, &follower->link);
    follower->at_ns = log->now_ns;
}

/* ---- messages ---- */

/* How many entries from |first| to |last| go into one message. */
static size_t append_count(const struct log *log, uint64_t first, uint64_t last)
{
    size_t count = 0;
    uint64_t bytes = 0;
    while (first + count <= last && count < LOG_ENTRIES_PER_APPEND) {
        bytes += entry_at(log, first + count)->length;
        if (count > 0 && bytes > LOG_BYTES_PER_APPEND)
            break;
        count++;
    }
    return count;
}

/* Without more fields this is a *probe*, which every member answers with a match of index 0. A long
 * message may take longer than the timeout, and a link keeps the order. So that message was lost
 * only if the answer to a probe comes first. */
static void begin_append(const struct log *log, const struct follower *follower,
                         struct message *message)
{
    message->type = DM_APPEND;
    message->dm_append = (struct wire_dm_append){
        .term = is_voter(follower) ? log->term : log->known_term,
        .leader = is_voter(follower) ? log->config.self : log->known_leader,
        .from_parent = !is_voter(follower)};
}

static int make_append(const struct log *log, struct follower *follower, struct arena *arena,
                       struct message *message)
{
    uint64_t last = last_for(log, follower);
    uint64_t previous = MIN_OF(follower->next_index - 1, last); /* it may be ahead of its parent */
    size_t count = append_count(log, previous + 1, last);
    struct wire_entry *items = arena_calloc(arena, count, sizeof(*items));
    if (!items)
        return -1;
    for (size_t i = 0, bytes = 0; i < count; i++) {
        const struct entry *entry = entry_at(log, previous + 1 + i);
        bytes += entry->length;
        if (bytes > LOG_LOAD_BYTES)
            follower->load = LOAD_SENT;
        items[i] = (struct wire_entry){.index = previous + 1 + i,
                                       .term = entry->term,
                                       .command = {entry->command, entry->length}};
    }
    begin_append(log, follower, message);
    message->dm_append.previous_index = previous;
    message->dm_append.previous_term = entry_term(log, previous);
    message->dm_append.commit = follower->commit_told = commit_for(log, follower);
    message->dm_append.entries = (struct wire_entry_list){count, items};
    follower->sent_index = previous + count;
    return 0;
}

/* Sends the snapshot if the entries are compacted (section 5.1). An empty follower always gets it,
 * because it includes the founder's settings, which no command carries. */
static int make_next(const struct log *log, struct follower *follower, struct arena *arena,
                     struct message *message)
{
    const bool has_nothing = follower->next_index <= 1;
    if (follower->load != LOAD_NONE) {
        follower->load = LOAD_PROBED;
        begin_append(log, follower, message);
        return 0;
    }
    if (follower->next_index <= log->base_index || (has_nothing && log->snapshot.index))
        return parts_next(log, follower, arena, message);
    parts_stop_sending(follower);
    return make_append(log, follower, arena, message);
}

/* ---- pulling ---- */

static void ask_again(struct log *log, struct list *list)
{
    LIST_EACH_ENTRY(struct follower, follower, list, link) {
        if (log->now_ns - follower->at_ns < log->config.resend_ns)
            return;
        const bool is_loading = follower->load != LOAD_NONE && follower->has_answered;
        if (follower->waits && !is_loading && !(follower->why & FOLLOWS_FOR_ANOTHER))
            parent_ask_stand_in(log, follower);
        follower->ask = true;
        follower_wake(log, follower);
    }
}

static bool send_to(struct log *log, struct follower *follower, struct arena *arena,
                    struct message *message)
{
    follower->waits = true; /* also without memory, so that the timeout retries */
    move_to(log, follower, &log->waiting);
    if (make_next(log, follower, arena, message) < 0)
        return false;
    follower->ask = false;
    return true;
}

/* Files a follower that needs no message as lagging or idle. */
static void settle(struct log *log, struct follower *follower)
{
    if (!follower->is_paused && follower->applied_index < commit_for(log, follower)) {
        move_to(log, follower, &log->lagging);
        return;
    }
    move_to(log, follower, &log->idle);
    follower_release(log, follower, FOLLOWS_FOR_ANOTHER);
}

bool replicate_pull(struct log *log, struct arena *arena, uint64_t *to, struct message *message)
{
    ask_again(log, &log->waiting);
    ask_again(log, &log->lagging);
    while (!list_is_empty(&log->ready)) {
        struct follower *follower = LIST_FIRST_ENTRY(struct follower, &log->ready, link);
        *to = follower->id;
        if (!is_due(log, follower))
            settle(log, follower);
        else if (send_to(log, follower, arena, message))
            return true;
    }
    return false;
}

static uint64_t list_deadline(const struct log *log, const struct list *list)
{
    const struct follower *first = LIST_FIRST_ENTRY(struct follower, list, link);
    return first ? first->at_ns + log->config.resend_ns : UINT64_MAX;
}

uint64_t replicate_deadline(const struct log *log)
{
    LIST_EACH_ENTRY(struct follower, follower, &log->ready, link) {
        if (is_due(log, follower))
            return 0;
    }
    return MIN_OF(list_deadline(log, &log->waiting), list_deadline(log, &log->lagging));
}

/* ---- answers ---- */

/* Section 3.5: advances or rewinds the follower; match_index never decreases. An answer below
 * sent_index is late or only a progress report, and does not end the wait. */
static void take_answer(struct log *log, struct follower *follower,
                        const struct wire_dm_appended *answer)
{
    uint64_t index = MIN_OF(answer->index, log_last_index(log));
    if (follower->call == CALL_OPEN)
        follower->call = CALL_ANSWERED;
    follower->has_answered = true;
    if (answer->matched && index > 0) {
        follower->match_index = MAX_OF(follower->match_index, index);
        follower->next_index = follower->match_index + 1;
        if (index >= follower->sending.index)
            parts_stop_sending(follower);
    } else if (!answer->matched) {
        follower->next_index = index + 1;
        log->has_newcomer |= index == 0 && log->snapshot.index < log->applied_index;
    }
    follower->applied_index = MIN_OF(answer->applied, log_last_index(log));
    const bool is_over = !answer->matched || answer->index >= follower->sent_index ||
                         (index == 0 && follower->load == LOAD_PROBED);
    if (is_over)
        follower->load = LOAD_NONE;
    if (is_over || !follower->waits)
        follower_wake(log, follower);
    if (log->parent_count)
        log->report_due = true;
}

/* A voter's answer counts only in this term, because it may have held other entries before. A
 * voter's newer term deposes this leader (section 3.3); a learner's is ignored. */
int replicate_receive_appended(struct log *log, uint64_t from,
                               const struct wire_dm_appended *answer)
{
    struct follower *follower = follower_find(log, from);
    if (log->role == LOG_LEADER && answer->term > log->term && voters_contain(&log->voters, from)) {
        election_step_down(log, answer->term);
        return 0;
    }
    if (!follower ||
        (is_voter(follower) && (answer->term != log->term || answer->index > log_last_index(log))))
        return -1;
    take_answer(log, follower, answer);
    if (log->role != LOG_LEADER)
        return 0;
    lead_advance(log);
    lead_hand_over(log);
    return 0;
}
