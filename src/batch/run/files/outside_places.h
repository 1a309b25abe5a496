/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Chooses where a host puts the files that run/files/outside_files.h offers. A program finds each
 * under the user's own name for it, so no argument changes. The first of these that fits applies:
 *
 *  - ../NAME goes beside the copy, in its tree.
 *  - A named file that the host has stays the host's. The judge compares it if a job reads it.
 *  - Files that the host lacks are lent to it at that path (run/files/scratch.h).
 *  - Where the user cannot write, or the host has another version of read-only data, they go into
 *    the *shadow*. That is a second root in the scratch folder, of which each job mounts the parts
 *    that it needs, read-only and for itself alone (system/private_mount.h).
 *
 * A renewal concerns only the tops of which the host has got something, and makes no new mount: its
 * own version may lie on a shared disk, and differ because jobs are writing there. It also leaves a
 * named ../NAME alone, and adds no file beside the copy: both may be what the jobs are writing.
 * A job that misses such a withheld file gets a bad verdict.
 *
 * A host without such mounts does without the named file, and is unfit for the read-only data.
 */
#ifndef RUN_FILES_OUTSIDE_PLACES_H
#define RUN_FILES_OUTSIDE_PLACES_H

#include "run/files/scratch.h"

/* Begins as zeros. */
struct outside_places {
    struct map awaited;  /* a job -> the number of its wishes that are open */
    struct map mounts;   /* a job -> struct strbuf, the word list of the paths that it covers */
    struct map received; /* the set of the tops for all jobs of which it has wished something */
    struct map withheld; /* for run/verdict/scene.h */
    char shadow[PATH_BYTES];
    char note[PATH_BYTES]; /* of outside_places_publish() */
    enum { MOUNTS_UNTRIED, MOUNTS_WORK, MOUNTS_FAIL } mounting;
    bool has_chosen; /* from the offer for all jobs, and no controller has dropped that wish */
};

/* Takes a RECORD_OUTSIDE, and puts the answer into |batch|. The files then go to scratch_take().
 * Returns true if a renewal brings a file that only later trees and mounts will show. */
bool outside_places_take(struct outside_places *places, struct scratch *scratch,
                         const struct record *record, struct strbuf *batch);
/* True while files for |job|, or for all jobs, are on their way. */
bool outside_places_await(const struct outside_places *places, uint64_t job);
/* Appends the paths at which |job| sees the shadow to the word list. */
void outside_places_list_mounts(const struct outside_places *places, uint64_t job,
                                struct strbuf *paths);
bool outside_places_have_mounts(const struct outside_places *places, uint64_t job);
/* Makes these mounts in a process with one thread, which is about to exec. Its working directory is
 * undefined afterwards. 0, or -1 with |error|. */
int outside_places_enter(const struct outside_places *places, uint64_t job, struct strbuf *error);
/* The job has ended, or was given back. */
void outside_places_release(struct outside_places *places, uint64_t job);
/* A new controller will answer no earlier wish. */
void outside_places_begin_anew(struct outside_places *places);

/* Tasks are no children of their agent. It leaves the mounts of job 0 in a note with |key|, and
 * withdraws that at its end. */
void outside_places_publish(struct outside_places *places, uint64_t key, struct strbuf *error);
void outside_places_withdraw(struct outside_places *places);
/* As outside_places_enter(), for a task. It keeps its working directory, and shares a user
 * namespace with its siblings, so that they reach each other's memory. */
int outside_places_join(uint64_t key, struct strbuf *error);

#endif
