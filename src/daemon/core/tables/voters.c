/* SPDX-License-Identifier: BSD-3-Clause */
/* The rule for choosing voters. */
#include "core/tables/voters.h"

#include "base/each.h"
#include "base/ids.h"

#include <string.h>

bool voters_have(const struct log_voters *now, uint64_t epoch)
{
    return ids_contain(now->ids, now->count, epoch);
}

static bool is_steady(const struct voters_wish *wish, uint64_t id, const struct voters_judge *judge)
{
    return ids_contain(wish->ids, wish->count, id) && !judge->is_mobile(judge->context, id);
}

static uint64_t choose_tie(const struct voters_wish *wish, uint64_t now, uint64_t leader,
                           const struct voters_judge *judge)
{
    if (is_steady(wish, now, judge))
        return now;
    if (is_steady(wish, leader, judge))
        return leader;
    ARRAY_EACH(id, wish->ids, wish->count) {
        if (is_steady(wish, *id, judge) && judge->answers(judge->context, *id))
            return *id;
    }
    if (ids_contain(wish->ids, wish->count, now))
        return now;
    return ids_contain(wish->ids, wish->count, leader) ? leader : wish->ids[0];
}

/* Where all places are taken, the last voter that neither leads nor holds the tie gives way. */
static void seat_claimant(struct voters_wish *wish, uint64_t tie, uint64_t leader,
                          const struct voters_judge *judge)
{
    const uint64_t id = judge->claimant;
    if (!id || ids_contain(wish->ids, wish->count, id) || !judge->stays(judge->context, id) ||
        !judge->is_caught_up(judge->context, id))
        return;
    if (wish->count < LOG_VOTERS_MAX) {
        wish->ids[wish->count++] = id;
        return;
    }
    size_t place = wish->count - 1;
    while (wish->ids[place] == tie || wish->ids[place] == leader)
        place--;
    wish->ids[place] = id;
}

static uint64_t is_answering(const void *context, uint64_t epoch)
{
    const struct voters_judge *judge = context;
    return judge->answers(judge->context, epoch);
}

/* A change needs a majority of the new voters and cannot be taken back. If that majority depended
 * on a silent host, the change would block the log, and with it the removal of that host. */
static bool could_decide(const struct voters_wish *wish, const struct voters_judge *judge)
{
    struct log_voters voters = {.count = wish->count, .tie = wish->tie};
    memcpy(voters.ids, wish->ids, sizeof(voters.ids));
    return log_is_quorum(&voters, is_answering, judge);
}

struct voters_wish voters_choose(const struct host_table *table, const struct log_voters *now,
                                 uint64_t leader, const struct voters_judge *judge)
{
    struct voters_wish wish = {.count = 0};
    size_t behind = 0;
    ARRAY_EACH(id, now->ids, now->count) {
        if (host_by_epoch(table, *id) && judge->stays(judge->context, *id))
            wish.ids[wish.count++] = *id;
    }
    seat_claimant(&wish, now->tie, leader, judge);
    HOSTS_EACH(host, table) {
        uint64_t epoch = host->info.epoch;
        if (wish.count == LOG_VOTERS_MAX || behind == LOG_VOTERS_MAX)
            break;
        if (ids_contain(wish.ids, wish.count, epoch) || !judge->stays(judge->context, epoch))
            continue;
        if (judge->is_caught_up(judge->context, epoch))
            wish.ids[wish.count++] = epoch;
        else
            behind++;
    }
    wish.tie = choose_tie(&wish, now->tie, leader, judge);
    if (!could_decide(&wish, judge))
        wish.count = 0;
    return wish;
}

bool voters_differ(const struct log_voters *now, const struct voters_wish *wish)
{
    if (wish->count == 0 || now->old_count)
        return false;
    if (now->count != wish->count || now->tie != wish->tie)
        return true;
    for (size_t i = 0; i < wish->count; i++) {
        if (!voters_have(now, wish->ids[i]))
            return true;
    }
    return false;
}
