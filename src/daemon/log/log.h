/* SPDX-License-Identifier: BSD-3-Clause */
/* The replicated log: a leader appends commands, and all members apply them in the same order
 * (docs/decisions/0004). A member's id is its host's epoch.
 *
 * It is Raft with pre-vote, check-quorum, joint consensus, leadership transfer and snapshots.
 * Section numbers refer to Ongaro, "Consensus: Bridging Theory and Practice", Stanford 2014. The
 * differences:
 * - Nothing is on disk. A member that loses its memory returns under a new id, so it cannot vote
 *   twice.
 * - A voter weighs 2, the tie-holder 3. A quorum has more than half of the weight.
 * - The failure detector supplies the heartbeats, through log_leader_heard() and log_voter_heard().
 *   An idle log sends nothing.
 * - Learners get committed entries through a tree that the caller defines with log_set_children().
 *
 * No function blocks or calls the system, and all input is copied. After any input the core drains
 * log_next_committed() and log_pull(), and calls log_expire() at log_deadline(). */
#ifndef LOG_LOG_H
#define LOG_LOG_H

#include "base/arena.h"
#include "base/buf.h"
#include "wire/msgs.h"

#include <stdbool.h>
#include <stdint.h>

enum {
    LOG_ENTRIES_MAX = 256, /* more entries call for a snapshot */
    LOG_ENTRIES_PER_APPEND = 64,
    LOG_BYTES_MAX = 16 * 1024 * 1024, /* so do more bytes of entries */
    LOG_BYTES_PER_APPEND = 4 * 1024 * 1024, /* unless one entry alone is longer */
    LOG_PART_BYTES = 1024 * 1024,           /* size of one part of a snapshot */
    LOG_VOTERS_MAX = 7,
    LOG_WEIGHT = 2,
    LOG_WEIGHT_TIE = 3
};

struct log;

struct log_config {
    uint64_t self;
    uint64_t resend_ns;          /* timeout of an unanswered append */
    uint64_t election_ns;        /* minimum election timeout */
    uint64_t election_spread_ns; /* upper bound of the random addition; split votes widen it */
    uint64_t seed;
    uint64_t entries_max;        /* LOG_ENTRIES_MAX when 0 */
    size_t part_bytes;           /* LOG_PART_BYTES when 0 */
};

/* A configuration of voters. |tie| is the tie-holder. |old_count| is 0 unless it is joint. */
struct log_voters {
    uint64_t ids[LOG_VOTERS_MAX];
    size_t count;
    uint64_t tie;
    uint64_t old_ids[LOG_VOTERS_MAX];
    size_t old_count;
    uint64_t old_tie;
};

#define LOG_ROLES(X) X(LEARNER) X(FOLLOWER) X(PRE_CANDIDATE) X(CANDIDATE) X(LEADER)
enum log_role {
#define LOG_ROLE_ENUM(name) LOG_##name,
    LOG_ROLES(LOG_ROLE_ENUM)
#undef LOG_ROLE_ENUM
};

/* Creates a learner with an empty log. Copies |config|. Returns NULL without memory. */
struct log *log_create(const struct log_config *config);
void log_destroy(struct log *log);
/* Makes an empty log the only voter and the leader of term 1. Returns -1 without memory. */
int log_found(struct log *log, uint64_t now_ns);

enum log_role log_role(const struct log *log);
bool log_is_leader(const struct log *log);
/* 0 if the leader is unknown. */
uint64_t log_leader(const struct log *log);
uint64_t log_term(const struct log *log);
/* The newest configuration, committed or not (section 4.1). */
const struct log_voters *log_voters(const struct log *log);
/* The index of its entry, which identifies the configuration at all members. */
uint64_t log_voters_index(const struct log *log);
bool log_is_voter(const struct log *log, uint64_t id);
/* Do the members for which |is_in| returns 1 form a quorum, in both sets if they are joint? */
bool log_is_quorum(const struct log_voters *voters,
                   uint64_t (*is_in)(const void *context, uint64_t id), const void *context);

/* ---- the leader ---- */

/* Appends a non-empty command and returns its index. Returns 0 if this member does not lead, during
 * a transfer, or without memory. A change of leader may lose an uncommitted command. */
uint64_t log_propose(struct log *log, const void *command, size_t length);
/* Changes the voters by joint consensus (section 4.3). A leader outside the new set steps down
 * afterwards. |ids| are 1 to LOG_VOTERS_MAX distinct members and include |tie|. Returns -1 for an
 * invalid set, without memory, during a change or transfer, or unless this member leads and has
 * committed an entry of its term. */
int log_change_voters(struct log *log, const uint64_t *ids, size_t count, uint64_t tie);
/* No change of voters is under way and the configuration in force is committed. */
bool log_voters_settled(const struct log *log);
/* Does |id| lack at most a few committed entries, so that it may become a voter? False unless this
 * leader replicates to it; see log_follower_ask(). */
bool log_is_caught_up(const struct log *log, uint64_t id);
/* While |is_on| stays true, this leader asks each voter once for a sign of life. */
void log_roll_call(struct log *log, bool is_on);
/* True if |id| was called and has not answered yet. */
bool log_is_absent(const struct log *log, uint64_t id);
/* Transfers leadership to |to|, or with 0 to the most advanced voter (section 3.10). Proposals fail
 * meanwhile, for at most election_ns. Returns -1 if not leading or without a target. */
int log_transfer(struct log *log, uint64_t to, uint64_t now_ns);
bool log_is_transferring(const struct log *log);
/* Accepts proposals again. */
void log_transfer_cancel(struct log *log);
/* Replicates to a prospective voter until it is removed, log_set_children() names it, or this
 * member stops leading. Returns -1 if not leading, for the own id, or without memory. */
int log_follower_ask(struct log *log, uint64_t id);
/* Nothing more is sent to |id|, not even if it votes. */
void log_follower_remove(struct log *log, uint64_t id);
/* Have this member and all below it in the tree applied |index|? */
bool log_applied_by_all(const struct log *log, uint64_t index);
/* A round trip of |id| with this leader began at |began_ns|: evidence for check-quorum (6.2). */
void log_voter_heard(struct log *log, uint64_t id, uint64_t began_ns);
/* The last time at which a quorum is known to have followed this leader: |now_ns| if it is a quorum
 * alone, 0 if it does not lead. */
uint64_t log_quorum_at(const struct log *log, uint64_t now_ns);

/* ---- all members ---- */

/* Sets this member's children in the tree. A leader also replicates to all voters. Returns -1 for
 * an invalid id or without memory. */
int log_set_children(struct log *log, const uint64_t *ids, size_t count);
/* Asks |from| for entries, when this member is behind and its parent sends none. */
void log_ask_for_more(struct log *log, uint64_t from);
/* Resends unanswered messages at once. Call it when the link to |id| comes up. */
void log_follower_retry(struct log *log, uint64_t id);
/* |leader| answered in |term|: no election for another election_ns. */
void log_leader_heard(struct log *log, uint64_t leader, uint64_t term, uint64_t now_ns);
/* |id| is dead for certain: if it led, an election begins at once, and votes are given at once. */
void log_dead(struct log *log, uint64_t id, uint64_t now_ns);

/* Handles DM_APPEND, DM_APPENDED, DM_SNAPSHOT, DM_SNAPSHOT_MORE, DM_VOTE, DM_VOTED, DM_TAKE_OVER
 * and DM_REPLICATE. Returns -1 if the message is invalid, stale or from the wrong sender. Without
 * memory it is dropped, and the sender repeats it. */
int log_receive(struct log *log, uint64_t from, const struct message *message, uint64_t now_ns);
/* Runs the timers that are due. */
void log_expire(struct log *log, uint64_t now_ns);

struct log_refusal {
    uint64_t candidate;
    const char *reason; /* a static clause for the log file */
};

/* Gets a vote or pre-vote that log_receive() has just refused, or returns false. A candidate asks
 * throughout an outage, so each candidate and reason is reported at most once in a term. */
bool log_next_refusal(struct log *log, struct log_refusal *refusal);

struct log_entry {
    uint64_t index;
    uint64_t term;
    bool is_snapshot;       /* |command| replaces the whole state */
    const uint8_t *command; /* NULL for CMD_VOTERS: nothing to apply */
    size_t length;
    const struct slices *attachments; /* of a snapshot */
};
/* Gets the next entry to apply, or returns false. It stays the same until log_applied(); its
 * pointers are valid until the next call on |log|. Each term starts with a CMD_NOOP, from which
 * learners know the leader. */
bool log_next_committed(const struct log *log, struct log_entry *entry);
void log_applied(struct log *log);
uint64_t log_applied_index(const struct log *log);
uint64_t log_commit_index(const struct log *log);
uint64_t log_last_index(const struct log *log);

/* Gets the next message to send. It points into |arena| and |log|, so encode it before the next
 * call. Returns false if there is none or memory is short. */
bool log_pull(struct log *log, uint64_t now_ns, struct arena *arena, uint64_t *to,
              struct message *message);
/* When to call log_expire() and log_pull() next; UINT64_MAX if no timer runs. */
uint64_t log_deadline(const struct log *log);

/* Replaces the applied entries with the snapshot |state| (section 5.1). The optional |attachments|
 * are bulk data of the state, held by reference. Without memory it returns -1 and changes
 * nothing. */
int log_compact(struct log *log, const void *state, size_t length,
                const struct slices *attachments);
/* The size of the newest snapshot's attachments. */
uint64_t log_attached_bytes(const struct log *log);
/* True if there are too many entries, or a new follower should get the current state instead of the
 * history. */
bool log_wants_compaction(const struct log *log);

#endif
