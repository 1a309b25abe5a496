/* SPDX-License-Identifier: BSD-3-Clause */
/* Tracks the members to which this one replicates. replicate.c builds their messages. */
#include "log/state.h"

#include "base/mem.h"

struct follower *follower_find(const struct log *log, uint64_t id)
{
    return map_get(&log->followers, id);
}

/* The search for a new follower's position starts at the end of the log (section 3.5). */
struct follower *follower_want(struct log *log, uint64_t id, uint8_t why)
{
    struct follower *follower = follower_find(log, id);
    if (!follower) {
        follower = map_make(&log->followers, id, sizeof(*follower));
        if (!follower)
            return NULL;
        follower->id = id;
        list_push_back(&log->ready, &follower->link);
        follower->next_index = 1 +
                               (why == FOLLOWS_AS_VOTER ? log_last_index(log) : log->applied_index);
        follower->ask = true;
    }
    if (!(follower->why & why))
        follower_wake(log, follower);
    follower->why |= why;
    return follower;
}

static void destroy(struct log *log, struct follower *follower)
{
    list_remove(&follower->link);
    map_remove(&log->followers, follower->id);
    parts_stop_sending(follower);
    mem_free(follower);
    log->report_due = true;
}

void follower_release(struct log *log, struct follower *follower, uint8_t why)
{
    follower->why &= (uint8_t)~why;
    if (!follower->why)
        destroy(log, follower);
}

void followers_release_all(struct log *log, uint8_t why)
{
    MAP_EACH_BACKWARDS(struct follower, follower, &log->followers)
        follower_release(log, follower, why);
}

void followers_fini(struct log *log)
{
    followers_release_all(log, UINT8_MAX);
    map_fini(&log->followers);
}

/* Stops waiting for an answer, because the follower may need another kind of message now. */
void follower_wake(struct log *log, struct follower *follower)
{
    follower->waits = false;
    list_move_back(&log->ready, &follower->link);
}

void followers_wake(struct log *log)
{
    list_splice_back(&log->ready, &log->lagging);
    list_splice_back(&log->ready, &log->idle);
}

/* Skips followers for which we only stand in; their own parent counts them. Otherwise two members
 * that stand in for each other would wait for each other. */
static uint64_t least_applied(const struct list *list, uint64_t least)
{
    LIST_EACH_ENTRY(const struct follower, follower, list, link) {
        if (!follower->is_paused && follower->why != FOLLOWS_FOR_ANOTHER)
            least = MIN_OF(least, follower->applied_index);
    }
    return least;
}

/* Idle followers have applied as much as this member. */
uint64_t followers_applied(const struct log *log)
{
    uint64_t least = least_applied(&log->ready, log->applied_index);
    least = least_applied(&log->waiting, least);
    return least_applied(&log->lagging, least);
}

bool log_applied_by_all(const struct log *log, uint64_t index)
{
    return followers_applied(log) >= index;
}

/* ---- public functions ---- */

int log_follower_ask(struct log *log, uint64_t id)
{
    if (log->role != LOG_LEADER || id == log->config.self)
        return -1;
    if (follower_find(log, id))
        return 0;
    return follower_want(log, id, FOLLOWS_AS_CANDIDATE) ? 0 : -1;
}

void log_roll_call(struct log *log, bool is_on)
{
    for (size_t i = 0; i < log->voters.count; i++) {
        struct follower *follower = follower_find(log, log->voters.ids[i]);
        if (!follower || (is_on && follower->call != CALL_NONE))
            continue;
        follower->call = is_on ? CALL_OPEN : CALL_NONE;
        if (is_on) {
            follower->ask = true;
            follower_wake(log, follower);
        }
    }
}

bool log_is_absent(const struct log *log, uint64_t id)
{
    const struct follower *follower = follower_find(log, id);
    return follower && follower->call == CALL_OPEN;
}

void log_follower_remove(struct log *log, uint64_t id)
{
    struct follower *follower = follower_find(log, id);
    parent_forget(log, id);
    if (!follower)
        return;
    follower->is_paused = true;
    follower_wake(log, follower);
    log->report_due = true;
    follower_release(log, follower, FOLLOWS_IN_TREE | FOLLOWS_AS_CANDIDATE | FOLLOWS_FOR_ANOTHER);
}

bool log_is_caught_up(const struct log *log, uint64_t id)
{
    const struct follower *follower = follower_find(log, id);
    if (log->role != LOG_LEADER || id == log->config.self)
        return log->role == LOG_LEADER;
    return follower && follower->match_index && !follower->is_paused &&
           follower->match_index + LOG_SLACK >= log->commit_index;
}

void log_follower_retry(struct log *log, uint64_t id)
{
    struct follower *follower = follower_find(log, id);
    parent_retry(log, id);
    election_retry(log, id);
    if (id == log->transfer_to) {
        log->transfer_sent = false;
        lead_hand_over(log);
    }
    if (!follower)
        return;
    follower->ask = follower->waits || follower->call == CALL_OPEN ||
                    follower->applied_index < log->applied_index;
    follower_wake(log, follower);
}
