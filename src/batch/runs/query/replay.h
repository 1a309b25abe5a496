/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the journal of a run from its beginning, wherever it is (runs/query/run_client.h). */
#ifndef RUNS_QUERY_REPLAY_H
#define RUNS_QUERY_REPLAY_H

#include "runs/query/run_client.h"

struct replay {
    /* Set by the caller. */
    struct run_client *client;
    uint64_t brief_until; /* output before this offset is not wanted; NEVER = none is */
    bool tells_notes;     /* replay_catch_up() prints the journal's notes */

    struct catalog catalog;
    struct strbuf piece;
    struct rd rest;
    uint64_t start, end; /* offsets of the piece */
    uint64_t limit;      /* the end of the journal when the reader last caught up */
    int pause_ms;
    bool has_told_pause, has_told_remark, has_told_foreign;
};

enum replay_step { REPLAY_RECORD, REPLAY_PIECE_END, REPLAY_CAUGHT_UP, REPLAY_FAILED };

/* Gives the next record that has an effect on the catalog. After REPLAY_CAUGHT_UP it looks for
 * more. REPLAY_FAILED sets |error|. */
enum replay_step replay_next(struct replay *replay, struct journal_record *record,
                             struct strbuf *error);
/* Passes over all records so far. 0 or -1. */
int replay_catch_up(struct replay *replay, struct strbuf *error);
/* True if the last note says for which runs the jobs wait, which may have changed since. */
bool replay_notes_wait(const struct replay *replay);
/* Appends a sentence on the runs for which the jobs wait now, if any, to the word list. */
void replay_add_wait(const struct replay *replay, struct strbuf *notes);
/* Prints that sentence. */
void replay_tell_wait(const struct replay *replay);
/* True if more may come: the run has a controller, and is not over. */
bool replay_goes_on(const struct replay *replay);
/* Tells the user when the jobs begin to wait for an order or for a disk. Read on afterwards. */
void replay_explain(struct replay *replay, struct strbuf *error);
/* Sleeps, and the longer the less has come. */
void replay_pause(struct replay *replay);
/* True if the journal has |length| bytes that end in the term |term_id|. */
bool replay_has(struct run_client *client, uint64_t term_id, uint64_t length, struct strbuf *error);
/* Unless the reader |has_failed|, it also brings the locator on this computer up to date. */
void replay_fini(struct replay *replay, bool has_failed);

#endif
