/* SPDX-License-Identifier: BSD-3-Clause */
/* This member's place in the tree (log/tree.h): sets its children, and reports the applied index of
 * its subtree to its parents.
 *
 * A member that was cut off may have a new parent that it does not know, and so has no link to. It
 * then asks others for entries (log_ask_for_more), and the parent asks others in turn to stand in.
 * Their entries introduce the parent. */
#include "log/state.h"

#include "base/each.h"
#include "base/ids.h"

#include <string.h>

/* ---- children ---- */

int log_set_children(struct log *log, const uint64_t *ids, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct follower *follower = ids[i] != log->config.self && ids[i]
                                        ? follower_want(log, ids[i], FOLLOWS_IN_TREE)
                                        : NULL;
        if (!follower)
            return -1;
        follower->why &= (uint8_t)~FOLLOWS_AS_CANDIDATE;
    }
    MAP_EACH_BACKWARDS(struct follower, follower, &log->followers) {
        if (!ids_contain(ids, count, follower->id))
            follower_release(log, follower, FOLLOWS_IN_TREE);
    }
    return 0;
}

/* ---- parents ---- */

static struct parent *parent_find(struct log *log, uint64_t id)
{
    ARRAY_EACH(parent, log->parents, log->parent_count) {
        if (parent->id == id)
            return parent;
    }
    return NULL;
}

/* A full table drops its oldest parent. */
void parent_note(struct log *log, uint64_t from, uint64_t matched)
{
    struct parent *parent = parent_find(log, from);
    if (parent) {
        parent->matched = matched;
        return;
    }
    if (log->parent_count == LOG_PARENTS_MAX)
        memmove(log->parents, log->parents + 1, --log->parent_count * sizeof(*log->parents));
    log->parents[log->parent_count++] = (struct parent){.id = from, .matched = matched};
}

void parent_forget(struct log *log, uint64_t id)
{
    struct parent *parent = parent_find(log, id);
    if (!parent)
        return;
    log->parent_count--;
    memmove(parent, parent + 1,
            (size_t)(log->parents + log->parent_count - parent) * sizeof(*parent));
}

void parent_reported(struct log *log, uint64_t id, uint64_t applied)
{
    struct parent *parent = parent_find(log, id);
    if (parent)
        parent->told = applied;
}

void parent_retry(struct log *log, uint64_t id)
{
    struct parent *parent = parent_find(log, id);
    if (!parent)
        return;
    parent->told = 0;
    log->report_due = true;
}

/* Reports only a committed index as matched, because that holds in any later term. */
bool parents_pull(struct log *log, uint64_t *to, struct message *message)
{
    uint64_t applied = log->report_due ? followers_applied(log) : 0;
    for (size_t i = 0; i < log->parent_count && log->report_due; i++) {
        struct parent *parent = &log->parents[i];
        if (applied <= parent->told)
            continue;
        parent->told = applied;
        *to = parent->id;
        message->type = DM_APPENDED;
        message->dm_appended = (struct wire_dm_appended){
            .term = log->term,
            .index = MIN_OF(parent->matched, log->commit_index),
            .applied = applied,
            .matched = true,
        };
        return true;
    }
    log->report_due = false;
    return false;
}

/* ---- stand-ins ---- */

/* Cycles through the voters and followers, so that it eventually picks one that |id| knows. */
static uint64_t helper_for(struct log *log, uint64_t id)
{
    uint64_t voters[LOG_UNION_MAX];
    size_t voter_count = voters_all(&log->voters, voters);
    size_t count = voter_count + log->followers.count;
    for (size_t i = 0; i < count; i++) {
        size_t at = log->helper_next++ % count;
        uint64_t helper =
            at < voter_count ? voters[at] : log->followers.entries[at - voter_count].key;
        if (helper != id && helper != log->config.self)
            return helper;
    }
    return 0;
}

void parent_ask_stand_in(struct log *log, const struct follower *follower)
{
    struct message message = {.type = DM_REPLICATE, .dm_replicate = {.id = follower->id}};
    uint64_t helper = helper_for(log, follower->id);
    if (helper)
        log_send(log, helper, &message);
}

void log_ask_for_more(struct log *log, uint64_t from)
{
    struct message message = {.type = DM_REPLICATE, .dm_replicate = {.id = log->config.self}};
    log_send(log, from, &message);
}

int parent_stand_in(struct log *log, uint64_t id)
{
    if (id == 0 || id == log->config.self)
        return -1;
    return follower_want(log, id, FOLLOWS_FOR_ANOTHER) ? 0 : -1;
}
