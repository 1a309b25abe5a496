/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rule for jobs that write the same file: the outcome must be one that they could have produced
 * on one computer, in some order. No I/O.
 *
 *   - Jobs that only append give the same lines in any order, so their appends are joined.
 *   - Of jobs that only overwrite, any could have been the last. placement_rule.h picks one.
 *   - Any other change depends on what the job found. It is right only if the file here is still in
 *     that state, or if the jobs have merely created equal files.
 *
 * "Ours" and "theirs" are as in run/storing/placement_rule.h, and |uses| is a set of enum use_flag.
 */
#ifndef RUN_STORING_WRITERS_RULE_H
#define RUN_STORING_WRITERS_RULE_H

#include "run/protocol/protocol.h"
#include "run/storing/placement_rule.h"

enum writer_kind {
    WRITER_UNKNOWN, /* it was not watched, or has not changed the contents */
    WRITER_OVERWRITES,
    WRITER_APPENDS,
    WRITER_DEPENDS
};

/* One job's uses of one file. */
struct writer {
    unsigned uses;
    bool had_file, had_bytes; /* at its start */
};

struct writers_facts {
    struct writer writer;
    enum ours ours;
    bool has_rival;  /* another job has done more than overwrite ours */
    bool is_gone;    /* the job was sent ours, which has been removed since */
    bool is_stale;   /* the job has continued an old file of its host, which had more than ours */
    bool extends;    /* theirs begins with all bytes of ours */
    bool can_join;   /* the job had a plain file to itself, and ours is plain or absent */
    bool has_header; /* with USE_MEASURES: theirs begins with the first line of ours */
    bool is_misfit;  /* as in struct placement_facts */
    bool is_blocked; /* ours is no plain file, or the job could not be sent it */
    bool is_waived;  /* by --per-host */
    bool is_settled; /* an earlier fetch has accepted this very change */
};

/* For a job that has changed the file in the user's directory itself. */
struct in_place_facts {
    struct writer writer;
    bool has_overlap; /* another job's version has come back since this job started */
    bool is_beside;   /* and was stored beside the name */
    bool is_equal;    /* that version equals the file as it is now */
    bool has_header;  /* with USE_MEASURES: the file has its first line twice */
};

enum writers_verdict {
    WRITERS_USUAL, /* placement_rule.h decides */
    WRITERS_JOIN,  /* the bytes that the job has added are appended to ours */
    WRITERS_CONFLICT
};

struct writer writer_of_note(const struct file_note *note);
enum writer_kind writer_kind_of(struct writer writer);
/* True if ours is what the job began with, or what it has returned before. */
bool writers_knows_ours(const struct writers_facts *facts);
enum writers_verdict writers_decide(const struct writers_facts *facts);
/* For a job that has removed the file. Ours is OURS_ABSENT, OURS_AS_SENT or OURS_UNKNOWN. */
bool writers_removal_conflicts(const struct writers_facts *facts);
bool writers_in_place_conflicts(const struct in_place_facts *facts);

#endif
