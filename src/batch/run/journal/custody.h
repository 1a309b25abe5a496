/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The duties that the controller of a detached run has besides its jobs. It writes the journal,
 * keeps a standby that copies it (durable/copies.h), answers requests (run/journal/request.h), and
 * keeps a courier on the user's host, which fetches the results.
 *
 * It ends the process when the standby is in a better place, or has room on its disk while this
 * host has none, and when the daemon is lost. The standby then takes over as after a crash.
 */
#ifndef RUN_CUSTODY_H
#define RUN_CUSTODY_H

#include "durable/copies.h"
#include "durable/succession.h"
#include "run/protocol/job.h"
#include "run/journal/request.h"

struct deputy {
    int tid; /* 0 = none */
    char host[CARD_HOST_BYTES];
    struct succession succession;
    uint64_t due_us; /* of the next attempt to start one */
};

struct custody {
    /* Set by the caller. */
    struct card card;
    struct store store;
    char host[CARD_HOST_BYTES];
    bool makes_files; /* of results, which a courier can deliver */
    bool begins_paused;
    bool has_workers;
    bool needs_origin; /* all of them are on the user's computer */
    bool is_uploading; /* to a worker, so the unpacked files must stay as they are */

    int tid;
    struct copies copies;
    struct deputy standby, courier;
    struct strbuf standby_request; /* that waits for new bytes */
    uint64_t standby_deadline_us;  /* for its next request */
    struct map appenders;          /* tid -> the length that must be safe before its answer */
    char root[PATH_BYTES];         /* of the unpacked files: run/journal/stage.h */
    uint64_t staged_length, staged_edition;
    uint64_t settled_length;                  /* when the run got workers; 0 = it has none */
    char place[CARD_HOST_BYTES + PATH_BYTES]; /* of the journal, for reports */
    struct strbuf trouble;                    /* with the disk */
    uint64_t read_us;                         /* when a user last read */
    uint64_t save_us;                         /* when the card's file is due */
    uint64_t due_us;                          /* of the next custody_act() */
};

/* This task has won the seat, and begins a term. */
void custody_begin(struct custody *custody);
/* The run is over and fetched: withdraws the card. */
void custody_end(struct custody *custody);
/* Readable when custody_act() has something to do. */
int custody_descriptor(void);
void custody_act(struct custody *custody);
/* True if the controller has nothing left to do. */
bool custody_is_done(const struct custody *custody);
/* True while no job should start: the run is paused, its journal cannot be written, or new files
 * are not unpacked yet. */
bool custody_holds_back(const struct custody *custody);
/* Ends all workers, and waits for that. */
void custody_dismiss_workers(struct custody *custody);

/* ---- the journal ---- */

void custody_put(struct custody *custody, enum journal_type type, uint64_t number,
                 const char *text);
/* Gives the job |number|, which must be open, with values that the caller owns. */
struct binding custody_take_job(struct custody *custody, uint64_t number);
/* The job that is to be taken next; 0 = none now. */
uint64_t custody_next_job(struct custody *custody);
/* Moves the job's position on. */
void custody_put_output(struct custody *custody, struct job *job, uint32_t stream,
                        const char *bytes, size_t length);
void custody_put_result(struct custody *custody, const struct job *job);
/* Reads the result of a job that has one back from the file; it points into |piece|. */
bool custody_read_result(const struct custody *custody, uint64_t number, struct strbuf *piece,
                         struct journal_result *result);
/* After the counted records have had their effect: tells the worker which of them are safe. */
void custody_acknowledge(const struct custody *custody, struct receipt *receipt,
                         struct strbuf *batch);

#endif
