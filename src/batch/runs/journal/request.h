/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The requests of a standby or a user to a detached run, and their answers. Each is one record
 * (run/protocol/protocol.h), and goes between tasks as a TAG_BATCH.
 */
#ifndef RUNS_JOURNAL_REQUEST_H
#define RUNS_JOURNAL_REQUEST_H

#include "durable/locator.h"
#include "run/protocol/protocol.h"
#include "runs/journal/store.h"

/* Each with the meaning of its number and of its body. */
enum request_type {
    REQUEST_FIND = 100, /* answered by ANSWER_FOUND */
    REQUEST_READ,       /* offset; struct reading. ANSWER_PIECE or ANSWER_CUT */
    REQUEST_APPEND,     /* -; records of the journal. ANSWER_DONE when they are safe */
    REQUEST_ERASE,      /* the run's folder on this host. ANSWER_DONE */
    REQUEST_HALT,       /* the run's daemon there, if that waits for a majority. ANSWER_DONE */
    REQUEST_LIST,       /* ANSWER_DONE with the runs that are known: runs/journal/known_runs.h */
    REQUEST_RETURN,     /* adds the lost holders to the run's virtual machine. ANSWER_DONE, with
                     * the number 1 if one has refused the login */
    REQUEST_REPORT,     /* ANSWER_DONE with that of jobs/run_report.h; empty if it gives none */
    REQUEST_STORED,     /* results whose files the fetcher has stored. It has no answer */
    REQUEST_PUSH,       /* runs/verbs/push.h. ANSWER_DONE with an enum push_answer as its number */
    REQUEST_SWEEP, /* enum sweep_flag; the runs of all computers. ANSWER_DONE with the report of
                     * runs/clean/sweep.h */
    REQUEST_CHECKPOINT, /* runs/query/checkpoint_request.h */
    REQUEST_FORWARD,    /* -; a computer for all further requests. ANSWER_DONE if it is reached */
    REQUEST_UNLOCK,     /* replaces the locked journal by a copy. ANSWER_DONE or ANSWER_FAILED */
    REQUEST_ANNOUNCE,   /* the new bytes of a large push that begins. ANSWER_DONE */

    ANSWER_FOUND = 120, /* enum finding; struct found */
    ANSWER_PIECE,       /* the offset behind it; the safe length (8), records of the journal */
    ANSWER_CUT,         /* the length to which the reader's copy may agree */
    ANSWER_DONE,
    ANSWER_GONE,   /* the run is not where it was found */
    ANSWER_FAILED, /* -; why */
    ANSWER_REFUSED /* -; a host that has refused a login: runs/query/remote_query.h */
};

/* The body of a REQUEST_PUSH and of its answer are records of run/mirror/messages.h. Its number is
 * at first that of the offer, and then rises by one. With 0, the body may be a line of progress. */
enum push_answer {
    PUSH_GOES_ON,
    PUSH_WAITS,    /* for the turn of the mirror */
    PUSH_AGAIN,    /* from the offer on: this controller has missed a request, or will hand over */
    PUSH_UNNEEDED, /* the run is over; only for the number 0 */
    PUSH_DONE,
    PUSH_CHANGED,  /* done, but the folder has to be listed anew */
    PUSH_DECLINED, /* the mirror does not take the files, so they must enter the journal */
    PUSH_REFUSED   /* the body says why */
};

/* The better ones come later. */
enum finding {
    FOUND_NOTHING,
    FOUND_STORED,     /* a journal that nobody writes */
    FOUND_BUSY,       /* a journal whose writer is out of reach */
    FOUND_LEADERLESS, /* the locator, but no controller can start */
    FOUND_LIVE
};

/* Whether a computer has a daemon that may be the run's. */
enum daemon_state {
    DAEMON_UNKNOWN,
    DAEMON_NONE,
    DAEMON_PRESENT,
    DAEMON_FOREIGN, /* it has another protocol */
    DAEMON_WAITS    /* it lacks a majority */
};

struct found {
    enum finding finding;
    uint64_t term, length;           /* of the journal */
    bool is_settled;                 /* the controller has its place, its standby and workers */
    bool is_bridged;                 /* the controller reaches a host only through the user's */
    bool needs_origin;               /* no other computer takes jobs */
    char source[LOCATOR_HOST_BYTES]; /* the host after which the journal is named */
    struct strbuf path, remark;
    struct strbuf progress;   /* of a long transfer of the folder */
    uint64_t announced_bytes; /* of that: REQUEST_ANNOUNCE */
    struct strbuf sources;    /* word list: the same for all journals in that folder */
    struct locator locator;
    /* Of the computer that answers, unless it has found the run in a machine. */
    enum daemon_state daemon;
    struct strbuf table;  /* word list: the hosts of a daemon that waits */
    struct strbuf voters; /* that daemon's report */
    bool has_rebooted;    /* since it was last a holder */
    /* Word list: each holder that has run on another computer with this home, and that computer. */
    struct strbuf elsewhere;
};

struct reading {
    struct catalog_term term; /* the last that the reader has seen */
    uint64_t brief_until;     /* output before this offset is left out; 0 = send all records */
};

void request_put(struct strbuf *batch, enum request_type type, uint64_t number, const void *body,
                 size_t length);
/* The one record of a request or an answer. Its type is 0 if there is none. */
struct record request_read(struct rd batch);
bool request_is(const struct record *record, enum request_type type);

void found_put(struct strbuf *batch, const struct found *found);
/* Frees what |found| had. An invalid record gives FOUND_NOTHING. */
void found_read(const struct record *record, struct found *found);
void found_fini(struct found *found);

void reading_put(struct strbuf *batch, uint64_t offset, const struct reading *reading);
/* Puts the answer to the REQUEST_READ |record| into |batch|, from the first |limit| bytes of the
 * store. Returns the offset behind the piece; 0 for another answer. */
uint64_t reading_answer(const struct record *record, const struct store *store, uint64_t limit,
                        struct strbuf *batch);

#endif
