/* SPDX-License-Identifier: BSD-3-Clause */
/* The state of a log (figure 3.1 of the dissertation) and its internal functions. Private to this
 * folder; the interface is log/log.h. */
#ifndef LOG_STATE_H
#define LOG_STATE_H

#include "base/list.h"
#include "base/map.h"
#include "base/rng.h"
#include "log/log.h"

enum {
    LOG_UNION_MAX = 2 * LOG_VOTERS_MAX, /* voters while two sets are joint */
    LOG_TAIL = 32,                      /* compacted entries kept for lagging followers */
    LOG_TAIL_BYTES = 4 * 1024 * 1024,
    LOG_SLACK = 16,             /* entries that a caught-up follower may lack */
    LOG_PARENTS_MAX = 4,        /* the leader, a parent, and their predecessors */
    LOG_LOAD_BYTES = 16 * 1024, /* longer entries are sent again only after a probe */
    LOG_DEAD_MAX = 8,
    LOG_TERMS_MISSED = 1024 /* terms that a correct member may miss */
};
#define LOG_TERMS_STEP (UINT64_C(1) << 32) /* the largest jump: election_reaches() */

struct entry {
    uint64_t term;
    uint8_t *command;
    size_t length;
    struct log_voters *voters; /* of a CMD_VOTERS, else NULL */
    uint64_t leader;           /* of a CMD_NOOP, else 0 */
};

/* The bytes of a snapshot. The log shares them with the transfers that are under way. */
struct image {
    uint32_t references;
    uint64_t index;
    struct wr state;
    struct slices attachments;
};

/* The state and the voters after entry |index| (section 5.1); index 0 = no snapshot. */
struct snapshot {
    struct image *image;
    uint64_t index;
    uint64_t term;
    struct log_voters voters;
    uint64_t voters_index; /* of their CMD_VOTERS */
};

/* Reasons to replicate to a member. */
enum {
    FOLLOWS_AS_VOTER = 1,     /* this member leads */
    FOLLOWS_IN_TREE = 2,      /* log_set_children() */
    FOLLOWS_AS_CANDIDATE = 4, /* log_follower_ask() */
    FOLLOWS_FOR_ANOTHER = 8   /* DM_REPLICATE: as a stand-in, until it has caught up */
};

/* A member to which this one replicates. It is in one of four lists: ready (the next pull visits
 * it), waiting (for an answer), lagging (has not applied all committed entries) or idle. Waiting
 * and lagging are ordered by at_ns. */
struct follower {
    struct list link;
    uint64_t id;
    uint64_t next_index; /* figure 3.1: nextIndex, matchIndex */
    uint64_t match_index;
    uint64_t applied_index; /* the minimum of its subtree */
    uint64_t commit_told;
    uint64_t sent_index; /* the last entry in flight */
    uint64_t at_ns;      /* when it entered its list */
    uint64_t heard_ns;   /* a voter: evidence for check-quorum */
    uint8_t why;         /* FOLLOWS_... */
    bool waits;          /* for an answer */
    bool ask;            /* send an append even if it is empty */
    bool has_answered;
    /* A long message is unanswered; a probe has followed it. See begin_append(). */
    enum { LOAD_NONE, LOAD_SENT, LOAD_PROBED } load;
    enum { CALL_NONE, CALL_OPEN, CALL_ANSWERED } call; /* log_roll_call() */
    bool is_paused;          /* log_follower_remove() of a voter */
    struct snapshot sending; /* in parts; .image NULL = none */
    size_t sending_offset;   /* of the next part */
};

/* A member that replicates to this one and expects progress reports. */
struct parent {
    uint64_t id;
    uint64_t matched;
    uint64_t told; /* the applied index last reported */
};

struct outgoing {
    uint64_t to;
    struct message message; /* without pointers */
};

struct log {
    struct log_config config;
    struct rng rng;
    uint64_t now_ns; /* the latest time passed in */

    uint64_t term;
    uint64_t voted_for;
    enum log_role role;
    uint64_t leader; /* of |term|, 0 = not known */
    /* the newest term with a known leader; sent to children */
    uint64_t known_term;
    uint64_t known_leader;

    /* entries[i] has index base_index + 1 + i; the base is not after the snapshot */
    struct entry *entries;
    size_t count;
    size_t capacity;
    uint64_t bytes; /* of their commands */
    uint64_t base_index;
    uint64_t base_term;
    struct snapshot snapshot;
    size_t spared_count; /* entries that the last compaction kept for followers, beyond the tail */
    uint64_t spared_bytes;
    struct map arriving; /* sender -> incomplete struct image */
    uint64_t commit_index;
    uint64_t applied_index;
    struct log_voters voters; /* the newest configuration */
    uint64_t voters_index;

    /* elections */
    uint64_t election_at_ns; /* of a voter that does not lead */
    uint64_t contact_ns;     /* the last contact with a leader, or with a quorum as leader */
    bool had_contact;
    uint64_t granted[LOG_UNION_MAX];
    size_t granted_count;
    struct log_refusal refusals[2 * LOG_UNION_MAX]; /* the distinct ones of this term */
    size_t refusal_count;
    size_t refusals_reported;
    uint64_t campaign_ns;
    bool is_transfer; /* of this campaign */
    uint64_t dead[LOG_DEAD_MAX];
    size_t dead_next;
    uint64_t dead_leader; /* the leader whose death caused this campaign, or 0 */
    uint64_t step_at_ns;  /* LOG_TERMS_STEP may be taken again */

    /* the leader */
    uint64_t quorum_ns; /* a lower bound of log_quorum_at() */
    uint64_t transfer_to;
    uint64_t transfer_until_ns;
    bool transfer_sent;
    uint64_t retry_at_ns; /* when to retry an append that lacked memory, or 0 */

    struct map followers; /* id -> struct follower */
    bool has_newcomer;    /* a follower is empty and should get a fresh snapshot */
    struct list ready;
    struct list waiting;
    struct list lagging;
    struct list idle;

    struct parent parents[LOG_PARENTS_MAX];
    size_t parent_count;
    bool report_due;
    size_t helper_next; /* the next stand-in to ask */

    struct outgoing *out;
    size_t out_first;
    size_t out_count;
    size_t out_capacity;
};

/* ---- entries.c: storage ---- */

const struct entry *entry_at(const struct log *log, uint64_t index);
/* The term of the entry |index|, 0 when it is not (or no longer) known. */
uint64_t entry_term(const struct log *log, uint64_t index);
/* Appends a copy. Returns -1 without memory or for an invalid CMD_VOTERS or CMD_NOOP. */
int entries_append(struct log *log, uint64_t term, const void *command, size_t length);
int entries_append_message(struct log *log, uint64_t term, const struct message *message);
/* Deletes |index| and all later entries. */
void entries_cut(struct log *log, uint64_t index);
/* Deletes all entries up to |index|. */
void entries_forget(struct log *log, uint64_t index);
void entries_fini(struct log *log);
/* The configuration in force at |index|. *|at| gets the index of its entry. */
const struct log_voters *entries_voters(const struct log *log, uint64_t index, uint64_t *at);

/* ---- voters.c: sets and weights ---- */

typedef uint64_t (*voter_value_f)(const void *context, uint64_t id);
bool voters_contain(const struct log_voters *voters, uint64_t id);
/* Lists the union of both sets and returns its size. */
size_t voters_all(const struct log_voters *voters, uint64_t ids[LOG_UNION_MAX]);
/* The highest value that a quorum reaches; 0 without voters. */
uint64_t voters_agree(const struct log_voters *voters, voter_value_f value, const void *context);
/* 1 to LOG_VOTERS_MAX different ids, the tie-holder among them. */
bool voters_are_sound(const uint64_t *ids, size_t count, uint64_t tie);
/* Storage for the lists that voters_write() puts into a message. */
struct voter_records {
    struct wire_voter ids[LOG_VOTERS_MAX];
    struct wire_voter old_ids[LOG_VOTERS_MAX];
};
void voters_write(const struct log_voters *voters, struct voter_records *records,
                  struct wire_cmd_voters *to);
/* Returns -1 for an invalid configuration. */
int voters_read(struct log_voters *voters, const struct wire_cmd_voters *from);
/* Appends a CMD_VOTERS. Returns -1 without memory. */
int voters_append(struct log *log, const struct log_voters *voters);
/* Adapts the role and the followers to the newest configuration. */
void voters_changed(struct log *log);
/* Takes the leader's next step after a configuration is committed. */
void voters_committed(struct log *log);

/* ---- election.c ---- */

/* Records direct contact with the leader of |term|, which must not be older than ours. */
void election_follow(struct log *log, uint64_t term, uint64_t leader);
/* Records a leader that a third member reported. */
void election_learn(struct log *log, uint64_t term, uint64_t leader);
/* Stops leading or campaigning, and adopts |term| if it is newer. */
void election_step_down(struct log *log, uint64_t term);
/* Returns false if |term| is too far ahead. The caller then drops the message. */
bool election_reaches(struct log *log, uint64_t term);
/* Adapts the role after this member gained or lost its vote. */
void election_role_changed(struct log *log);
int election_receive_vote(struct log *log, uint64_t from, const struct wire_dm_vote *vote);
int election_receive_voted(struct log *log, uint64_t from, const struct wire_dm_voted *voted);
int election_receive_take_over(struct log *log, uint64_t from,
                               const struct wire_dm_take_over *order);
void election_expire(struct log *log);
uint64_t election_deadline(const struct log *log);
/* Repeats the vote request to |id|. */
void election_retry(struct log *log, uint64_t id);

/* ---- lead.c: the leader ---- */

/* 0; -1 without memory (then this member does not lead). */
int lead_begin(struct log *log);
void lead_end(struct log *log);
/* Commits the entries that a quorum has. */
void lead_advance(struct log *log);
void lead_expire(struct log *log);
uint64_t lead_deadline(const struct log *log);
/* Completes a transfer if its target has all entries. */
void lead_hand_over(struct log *log);
void lead_remember_quorum(struct log *log);
/* The most advanced other voter, or 0. */
uint64_t lead_transfer_target(const struct log *log);

/* ---- followers.c ---- */

struct follower *follower_find(const struct log *log, uint64_t id);
/* Adds the reason |why|; NULL without memory. */
struct follower *follower_want(struct log *log, uint64_t id, uint8_t why);
/* Removes the reason, and frees a follower that has none left. */
void follower_release(struct log *log, struct follower *follower, uint8_t why);
void followers_release_all(struct log *log, uint8_t why);
/* Makes the next pull visit it. */
void follower_wake(struct log *log, struct follower *follower);
void followers_wake(struct log *log);
void followers_fini(struct log *log);
/* The lowest applied index in this member's subtree. */
uint64_t followers_applied(const struct log *log);

/* ---- replicate.c: entries going out ---- */

bool replicate_pull(struct log *log, struct arena *arena, uint64_t *to, struct message *message);
uint64_t replicate_deadline(const struct log *log);
int replicate_receive_appended(struct log *log, uint64_t from,
                               const struct wire_dm_appended *answer);

/* ---- accept.c: entries coming in ---- */

int accept_append(struct log *log, uint64_t from, const struct wire_dm_append *append);
int accept_snapshot(struct log *log, uint64_t from, const struct message *message);
/* Sends the current term to the stale leader |from|. */
void accept_refuse(struct log *log, uint64_t from);
/* All up to |index| is committed. */
void accept_commit(struct log *log, uint64_t index);

/* ---- parents.c: progress reports and stand-ins ---- */

void parent_note(struct log *log, uint64_t from, uint64_t matched);
void parent_forget(struct log *log, uint64_t id);
bool parents_pull(struct log *log, uint64_t *to, struct message *message);
/* Records that another message carried the report. */
void parent_reported(struct log *log, uint64_t id, uint64_t applied);
/* Repeats the last report. */
void parent_retry(struct log *log, uint64_t id);
/* Asks another member to replicate to the unresponsive |follower|. */
void parent_ask_stand_in(struct log *log, const struct follower *follower);
/* Handles DM_REPLICATE. Returns -1 for an invalid id or without memory. */
int parent_stand_in(struct log *log, uint64_t id);

/* ---- snapshot.c ---- */

/* Empty, with one reference; NULL without memory. */
struct image *image_create(uint64_t index);
/* NULL is fine. */
void image_drop(struct image *image);
/* Replaces all entries with a received snapshot. Takes over the reference to |image|. */
void snapshot_install(struct log *log, const struct wire_dm_snapshot *from,
                      const struct log_voters *voters, struct image *image);

/* ---- parts.c: snapshot transfer ---- */

size_t parts_bytes(const struct log *log);
/* The next part for |follower|; -1 without memory. */
int parts_next(const struct log *log, struct follower *follower, struct arena *arena,
               struct message *message);
int parts_receive_more(struct log *log, uint64_t from, const struct wire_dm_snapshot_more *more);
void parts_stop_sending(struct follower *follower);
/* The image, with a reference for the caller, if |part| makes it whole. Else NULL. */
struct image *parts_take(struct log *log, uint64_t from, const struct wire_dm_snapshot *part);
/* Drops incomplete snapshots up to |index|. */
void parts_forget(struct log *log, uint64_t index);

/* ---- log.c ---- */

/* Queues |message|, which must hold no pointers. Drops it without memory. */
void log_send(struct log *log, uint64_t to, const struct message *message);

#endif
