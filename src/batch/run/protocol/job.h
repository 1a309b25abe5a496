/* SPDX-License-Identifier: BSD-3-Clause */
/* A job as the controller holds it, from its input until its result is stored. */
#ifndef RUN_PROTOCOL_JOB_H
#define RUN_PROTOCOL_JOB_H

#include "run/protocol/block.h"

/* The fate of an attempt that has ended. The numbers stand in journals. */
enum attempt_fate {
    FATE_COUNTS,      /* it is the job's result */
    FATE_INTERRUPTED, /* it was ended with the run */
    FATE_CONTINUED,   /* it has failed, and the next attempt gets its files */
    FATE_SUPERSEDED,  /* the next attempt begins anew, as when the host may be to blame */
    FATE_MOVED        /* as FATE_CONTINUED on another host, which gets no empty file */
};

static inline bool fate_is_continued(enum attempt_fate fate)
{
    return fate == FATE_CONTINUED || fate == FATE_MOVED;
}

struct job_stream {
    struct spool spool;
    struct spool unprinted; /* with --line-buffer, the beginning of a line */
    uint64_t total_bytes;
    bool is_mid_line; /* as far as it is printed */
    bool has_gap;     /* |spool| lacks a part */
};

/* An attempt, as run/controller/verdicts.h knows it. */
struct judged_attempt {
    size_t edited_count;    /* as in struct stale_job */
    struct strbuf outdated; /* if it has used an old file: why its result is discarded */
    struct strbuf failure;  /* a bad verdict that leaves its host in the run */
    bool lacks_empty_files; /* of the attempt before, although it has got the others */
    bool is_cleared;        /* all that it has read was right */
    bool has_changed;       /* a file of its working directory, or it may have */
};

/* All but |binding|, |block|, |kept_result| and the facts on traces is of the latest attempt. */
struct job {
    struct binding binding;
    struct block *block; /* its standard input; NULL = none */
    const char *host;
    uint32_t worker;
    uint64_t position; /* in a journal: the bytes of all its streams */
    uint64_t stored_end;  /* of those that the journal had when this controller adopted the job */
    uint64_t kept_result; /* in a journal: the last result with files for the next attempt; or 0 */
    uint64_t sent_bytes;
    uint64_t assigned_us; /* since 1970; the start in a result is by its host's clock */
    uint32_t odd_cuts; /* of all attempts: run/controller/cuts.h */
    struct result result;
    uint64_t result_at_us;     /* when that came, by clock_now_ns(); else 0 */
    struct strbuf last_output; /* the end of its output, and then of its errors */
    size_t printed_end, errors_start; /* in that, if it has errors */
    bool has_errors;
    bool is_in_place;  /* it runs in the run's very folder */
    bool has_kept_files, has_stored_files; /* on its host, by RECORD_KEPT; here */
    bool is_given_up;     /* cancelled, or its host is missing: it fails even without an attempt */
    bool is_retried;      /* by an order, after its failure was stored */
    bool is_continued;    /* --retries or an order asks for the next attempt */
    bool has_left_traces; /* a further attempt may see files of an earlier one */
    bool needs_tree;      /* unless it runs in a tree of its own */
    bool is_noted;        /* the report counts its failure, which is set aside */
    bool is_announced;    /* -v has printed its command */
    bool is_printed;      /* --line-buffer has printed some of its output */
    bool has_marker;      /* as in struct used_file */
    bool has_bad_verdict; /* so it has failed, but does not count as finished */
    struct judged_attempt judged;
    struct job_stream streams[STREAM_COUNT];
};

#endif
