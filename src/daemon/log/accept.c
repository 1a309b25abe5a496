/* SPDX-License-Identifier: BSD-3-Clause */
/* Accepts entries (sections 3.5 and 3.6) from the leader or from a parent. A parent sends only
 * committed entries, so any parent can be trusted. Only the leader's messages delay an election. */
#include "log/state.h"

#include "base/each.h"

/* ---- answers ---- */

static void answer(struct log *log, uint64_t to, bool matched, uint64_t index)
{
    struct message message = {
        .type = DM_APPENDED,
        .dm_appended = {.term = log->term, .index = index, .matched = matched}};
    log_send(log, to, &message); /* log_pull() fills in |applied| */
    if (matched)
        parent_note(log, to, index);
}

/* A leader must learn of a voter's newer term, or it could never lead that voter. */
void accept_refuse(struct log *log, uint64_t from)
{
    answer(log, from, false, log->commit_index);
}

/* ---- committing ---- */

void accept_commit(struct log *log, uint64_t index)
{
    uint64_t before = log->commit_index;
    CHECK(index >= before && index <= log_last_index(log));
    log->commit_index = index;
    for (uint64_t i = MAX_OF(before, log->base_index) + 1; i <= index; i++) {
        const struct entry *entry = entry_at(log, i);
        if (entry->leader)
            election_learn(log, entry->term, entry->leader);
    }
    if (index == before)
        return;
    parts_forget(log, index);
    followers_wake(log);
    voters_committed(log);
    election_role_changed(log);
}

/* ---- entries ---- */

/* Adopts the sender's term and leader. Returns -1 if the sender may not send entries. */
static int admit(struct log *log, uint64_t from, bool from_parent, uint64_t term, uint64_t leader)
{
    if (from_parent) {
        election_learn(log, term, leader);
        return 0;
    }
    if (from != leader)
        return -1;
    if (term < log->term) {
        accept_refuse(log, from);
        return -1;
    }
    if (term == log->term && log->role == LOG_LEADER)
        return -1;
    election_follow(log, term, leader);
    return 0;
}

/* Section 3.5: deletes a conflicting entry and all after it. A leader never deletes its own
 * (section 3.6, Leader Append-Only). */
static int make_room(struct log *log, uint64_t index)
{
    if (index > log_last_index(log))
        return 0;
    if (log->role == LOG_LEADER)
        return -1;
    entries_cut(log, index);
    voters_changed(log);
    return 0;
}

static int take_entry(struct log *log, const struct wire_entry *entry)
{
    if (entry->index <= log->commit_index)
        return 0;
    if (entry->term == 0 || entry->term > log->term)
        return -1;
    if (entry_term(log, entry->index) == entry->term)
        return 0;
    if (make_room(log, entry->index) < 0 || log->role == LOG_LEADER ||
        entries_append(log, entry->term, entry->command.data, entry->command.length) < 0)
        return -1;
    if (entry_at(log, entry->index)->voters)
        voters_changed(log);
    return 0;
}

/* Returns the index of the last entry that matches the sender's log. */
static uint64_t take_entries(struct log *log, const struct wire_dm_append *append)
{
    uint64_t last = append->previous_index;
    ARRAY_EACH(entry, append->entries.items, append->entries.count) {
        if (entry->index != last + 1 || take_entry(log, entry) < 0)
            break;
        last = entry->index;
    }
    return last;
}

/* The consistency check of section 3.5. Committed entries always match. */
static bool fits(const struct log *log, uint64_t index, uint64_t term)
{
    return index <= log->commit_index ||
           (index <= log_last_index(log) && entry_term(log, index) == term);
}

int accept_append(struct log *log, uint64_t from, const struct wire_dm_append *append)
{
    if (admit(log, from, append->from_parent, append->term, append->leader) < 0)
        return -1;
    if (!fits(log, append->previous_index, append->previous_term)) {
        accept_refuse(log, from);
        return 0;
    }
    uint64_t last = take_entries(log, append);
    accept_commit(log, MAX_OF(log->commit_index, MIN_OF(append->commit, last)));
    answer(log, from, true, last);
    return 0;
}

/* InstallSnapshot (section 5.1). A member that has the snapshot's last entry keeps the later ones,
 * because it may have acknowledged them. */
int accept_snapshot(struct log *log, uint64_t from, const struct message *message)
{
    const struct wire_dm_snapshot *snapshot = &message->dm_snapshot;
    struct wire_cmd_voters fields = {snapshot->voters, snapshot->tie, snapshot->old_voters,
                                     snapshot->old_tie};
    struct log_voters voters;
    if (snapshot->index == 0 || snapshot->index_term == 0 ||
        snapshot->index_term > snapshot->term || snapshot->voters_index > snapshot->index ||
        voters_read(&voters, &fields) < 0 ||
        admit(log, from, snapshot->from_parent, snapshot->term, snapshot->leader) < 0)
        return -1;
    if (fits(log, snapshot->index, snapshot->index_term)) {
        accept_commit(log, MAX_OF(log->commit_index, snapshot->index));
    } else if (log->role == LOG_LEADER) {
        return -1;
    } else {
        struct image *image = parts_take(log, from, snapshot);
        if (!image)
            return 0;
        snapshot_install(log, snapshot, &voters, image);
    }
    answer(log, from, true, snapshot->index);
    return 0;
}
