/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The bytes of the journal of a detached run: a header, then records. dev/journal.md is the format.
 *
 * A reader passes over types that it does not know, and over bytes behind the last field that it
 * knows. Only a change that it would misread raises the version.
 */
#ifndef DURABLE_JOURNAL_H
#define DURABLE_JOURNAL_H

#include "wire/reason.h"
#include "wire/rw.h"

enum { JOURNAL_VERSION = 1, JOURNAL_HEADER_BYTES = 12 };
enum { JOURNAL_HEAD_BYTES = 13 }; /* of a frame, before the body: length, type and number */
enum { JOURNAL_FRAME_BYTES = 21, JOURNAL_BODY_BYTES_MAX = 64 << 20 };

#define JOURNAL_CANCELLED "it was cancelled" /* the text of the user's JOURNAL_STOP */

/* Each with the meaning of its number and of its body. */
enum journal_type {
    JOURNAL_SPEC = 1, /* the run's id; runs/journal/spec.h */
    JOURNAL_TERM,     /* the term's id; its count (8), the controller's host, its begin (8) */
    JOURNAL_FILE,     /* offset; mode (4), time (8), path, then bytes: a piece of an input file */
    JOURNAL_JOBS,     /* a token, which counts once; the values of each new job as a text */
    JOURNAL_OUTPUT,   /* job; struct journal_output */
    JOURNAL_RESULT,   /* job; struct journal_result */
    JOURNAL_PAUSE,
    JOURNAL_RESUME,  /* ends a pause or a stop */
    JOURNAL_STOP,    /* a code of wire/reason.h; why no job runs any more */
    JOURNAL_CANCEL,  /* job */
    JOURNAL_RETRY,   /* job, or 0 for all that have failed; also ends a stop */
    JOURNAL_NOTE,    /* 1 if a good run may have it too, or REASON_DROP_FAILED; a message */
    JOURNAL_FETCHED, /* how many results the user has */
    JOURNAL_LOCATOR, /* the run's id; durable/locator.h. It stands alone in its file. */
    JOURNAL_STAMP,   /* of a file or folder, 0 while it is sent; is for all jobs (1), its path */
    JOURNAL_SENT,    /* the files before it take effect */
    JOURNAL_HOLDER,  /* -; a host that gets a copy of the journal */

    JOURNAL_DROP = 20, /* of how many results the output is not needed: runs/journal/drop.h */
    JOURNAL_FILLER,    /* -; zeros, in the place of that output */
    JOURNAL_INDEX,     /* the journal's size; runs/journal/index.h. It stands alone in its file. */
    JOURNAL_LIMITS = 24, /* -; the options of `pvm runs NAME set`, with blanks between them */
    JOURNAL_AFTER,       /* the id of a run that it waits for; durable/predecessor.h */
    JOURNAL_OPENED,      /* -; a file of the folder that a job in a copy has opened */
    JOURNAL_FIRST_HOST,  /* 1 if it shares the user's directory; the host that runs a launch */
    JOURNAL_LAUNCHED,    /* -; -: the job of a launch runs */
    JOURNAL_EVIDENCE,    /* -; struct journal_evidence of durable/rejection.h */
    JOURNAL_VERDICT,     /* the evidence so far that is judged, or 0; struct journal_verdict */
    JOURNAL_BRIEF        /* -; that of run/verdict/judge.h, from now on */
};

struct journal_record {
    enum journal_type type;
    uint64_t number;
    struct rd body;
};

struct journal_output {
    uint32_t worker;
    uint64_t position; /* among the bytes of all streams; 0 begins an attempt */
    uint8_t stream;
    struct rd bytes;
};

struct journal_result {
    uint64_t output_bytes;     /* of all streams; with 0 the output of earlier attempts is void */
    uint64_t printed_bytes[2]; /* of standard output and error */
    uint64_t sent_bytes;
    uint64_t start_us, run_us;
    int32_t exit_status;
    uint32_t signal, slot;
    struct rd host, reason;
    struct rd last_lines; /* of a failure */
    uint8_t fate;         /* unless 0, the result only brings files, and a JOURNAL_RETRY follows */
    uint8_t code;         /* of |reason|: wire/reason.h */
};

enum journal_reading { JOURNAL_WHOLE, JOURNAL_SHORT, JOURNAL_DAMAGED };

void journal_put_header(struct wr *out);
/* The version; 0 if these are not the first bytes of a journal. */
uint32_t journal_read_header(struct rd *in);

void journal_put(struct wr *out, enum journal_type type, uint64_t number, const void *body,
                 size_t length);
/* The same, and frees |body|. */
void journal_put_written(struct wr *out, enum journal_type type, uint64_t number, struct wr *body);
/* The frame of a JOURNAL_FILLER, without its |length| zeros. */
void journal_put_filler(struct wr *out, uint32_t length);
/* Moves |in| on only with JOURNAL_WHOLE. */
enum journal_reading journal_next(struct rd *in, struct journal_record *record);
/* True if the damaged record that begins |in|, at |offset| of its file, has zeros up to the end of
 * a sector: what a power cut leaves of bytes that had not reached the disk. */
bool journal_is_torn(struct rd in, uint64_t offset);

/* A text is its length (4) and its bytes. */
void journal_put_text(struct wr *out, const void *bytes, size_t length);
void journal_put_string(struct wr *out, const char *text);
struct rd journal_read_text(struct rd *in);
/* Reads a text into a string, cut to fit. */
void journal_read_string(struct rd *in, char *text, size_t size_bytes);

void journal_put_term(struct wr *out, uint64_t id, uint64_t count, const char *host,
                      uint64_t begin_us);
/* The readers return false for an invalid body. */
void journal_put_output(struct wr *out, uint64_t job, const struct journal_output *output);
bool journal_read_output(struct rd body, struct journal_output *output);
void journal_put_result(struct wr *out, uint64_t job, const struct journal_result *result);
bool journal_read_result(struct rd body, struct journal_result *result);

#endif
