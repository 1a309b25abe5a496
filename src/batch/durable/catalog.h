/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The state of a detached run, as the records of its journal make it. Controller, standby and
 * readers all apply the same records by these rules. A job has a result only while it is open, so a
 * result that comes twice counts once.
 *
 * Each controller writes in a term of its own. Two copies of a journal are equal up to the end of
 * the last term that both have, as far as the shorter one reaches.
 */
#ifndef DURABLE_CATALOG_H
#define DURABLE_CATALOG_H

#include "base/map.h"
#include "base/str.h"
#include "durable/journal.h"
#include "durable/predecessor.h"
#include "durable/rejection.h"

enum catalog_state { CATALOG_OPEN, CATALOG_SUCCEEDED, CATALOG_FAILED };

struct catalog_job {
    size_t values_end; /* in catalog.values */
    enum catalog_state state;
    bool is_cancelled; /* and still open */
    bool is_taken;     /* by catalog_take() */
    /* Of the latest attempt that has written output. */
    uint32_t worker;
    uint64_t output_bytes, printed_bytes[2];
    /* Of its latest result, also when it is open again. */
    uint64_t result_number; /* among all results, from 1; 0 = it has had none */
    uint64_t result_offset; /* of its record */
    size_t kept_offset;     /* in catalog.results */
    uint32_t host_key;      /* a hash of its host's name */
    uint32_t rejection;     /* 1 + the index of the verdict against it; 0 = none */
    uint32_t pending;       /* the same for a verdict against the attempt that still runs */
};

struct catalog_term {
    uint64_t id, offset;
};

/* The last JOURNAL_FIRST_HOST. */
struct first_host {
    char name[256]; /* "" = there is none */
    bool shares_folder;
    uint64_t offset;
};

/* Begins as zeros. */
struct catalog {
    bool keeps_results; /* the caller sets it for catalog_result() */
    uint64_t id;
    struct strbuf spec;
    struct catalog_term *terms;
    size_t term_count, term_capacity;
    uint64_t term_number; /* the count in the last JOURNAL_TERM */

    struct catalog_job *jobs; /* job n has the index n - 1 */
    size_t count, capacity;
    size_t untaken; /* no job before this index waits for catalog_take() */
    struct strbuf values;
    struct map tokens; /* of the JOURNAL_JOBS so far */
    uint64_t open_count, failed_count, cancelled_count;

    uint64_t result_count, fetched_count;     /* a job that is retried has several results */
    uint64_t printed_bytes, file_bytes;       /* of the output and the files of these results */
    uint64_t fresh_successes, fresh_failures; /* since the start, or the last resume or retry */
    int32_t fresh_status;                     /* of the first fresh failure, as a shell has it */
    uint64_t retry_count;                     /* of the orders and verdicts that changed failures */
    struct wr results;                        /* with |keeps_results|: each body, as a text */

    uint64_t dropped_count; /* so many first results may have lost their output */
    uint64_t drop_count;    /* of the JOURNAL_DROP records */

    struct map stamps;     /* of the files that were sent, by the hash of the path */
    struct map opened;     /* a set: the hash of each JOURNAL_OPENED */
    bool is_sending;       /* files have come since the last JOURNAL_SENT */
    uint64_t sent_offset;  /* of the last JOURNAL_SENT */
    uint64_t edition;      /* grows when files for all jobs are sent again */
    struct strbuf holders; /* names that each end with NUL */
    struct strbuf limits;  /* the same for the texts of all JOURNAL_LIMITS */
    struct predecessors predecessors;
    struct rejections rejections;
    struct strbuf brief; /* the last; empty if an earlier release has started the run */
    uint64_t brief_count;
    struct first_host first_host;
    bool was_launched; /* there is a JOURNAL_LAUNCHED */
    bool is_launched;  /* and no result, stop or resume has followed the last */
    bool is_paused, is_stopped;
    bool has_drop_failed; /* |note| says so of the last drop */
    enum reason_code stop_code;
    struct strbuf reason, note; /* of the stop; the last note */
};

enum catalog_effect { CATALOG_APPLIED, CATALOG_IGNORED, CATALOG_NO_MEMORY };

/* |record| begins at |offset|. A record that is invalid or changes nothing is ignored. */
enum catalog_effect catalog_apply(struct catalog *catalog, const struct journal_record *record,
                                  uint64_t offset);
void catalog_fini(struct catalog *catalog);

/* NULL if there is no such job. */
struct catalog_job *catalog_job(const struct catalog *catalog, uint64_t number);
struct rd catalog_values(const struct catalog *catalog, uint64_t number);
/* False for a job that is open, and without |keeps_results|. |result| points into the catalog until
 * the next record. */
bool catalog_result(const struct catalog *catalog, uint64_t number, struct journal_result *result);
/* The number from which on at most |count| jobs have failed. It may be beyond the last job. */
uint64_t catalog_find_last_failures(const struct catalog *catalog, size_t count);
/* The verdict against the latest result of the job |number|, or NULL. If the job is open, that
 * result is discarded. */
const struct rejection *catalog_rejection(const struct catalog *catalog, uint64_t number);
/* Makes that |result|, as its record has it, a failure if there is such a verdict. */
void catalog_amend_result(const struct catalog *catalog, uint64_t number,
                          struct journal_result *result);
/* True if an earlier verdict on its host covers all results that |suspect| concerns. */
bool catalog_rejects_results(const struct catalog *catalog, const struct suspect *suspect);
/* True if a retry has taken back the result |result_number|, which is of the job |number|. */
bool catalog_has_replaced(const struct catalog *catalog, uint64_t number, uint64_t result_number);
/* 0 unless the file or folder was sent whole. */
uint32_t catalog_stamp(const struct catalog *catalog, const char *path);
/* True if no job will run unless the user says so. */
bool catalog_is_over(const struct catalog *catalog);

/* ---- for the controller ---- */

/* The lowest job that is open and not taken; 0 if there is none. */
uint64_t catalog_peek(struct catalog *catalog);
/* The job is in the queue, until it has a result or catalog_untake_all(). */
void catalog_take(struct catalog *catalog, uint64_t number);
void catalog_untake_all(struct catalog *catalog);
/* True if |worker| may go on with a job that it had under an earlier controller. It still has the
 * job's output from |position| on. */
bool catalog_can_adopt(const struct catalog *catalog, uint64_t number, uint32_t worker,
                       uint64_t position);

/* ---- comparing copies ---- */

/* The last term; before the first one its id and offset are 0. */
struct catalog_term catalog_last_term(const struct catalog *catalog);
/* Another copy has |length| bytes and ends in |term|. This copy has |own_length|. Returns how many
 * bytes the two may share. If that is less than |length|, the other copy is cut to the returned
 * length and asks again. */
uint64_t catalog_common(const struct catalog *catalog, uint64_t own_length,
                        struct catalog_term term, uint64_t length);

#endif
