/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The user's software on a host that has taken her offer (base/software.h).
 *
 * Its holder is the worker of a run, or the agent of a launch's copy. That stays outside, and
 * starts an agent of pvm-fs (src/batch/fs), which answers "USE PID TOP": its enum software_use, the
 * process that keeps the namespace, and its mount there. Each job or task joins that namespace.
 * A host that mounts nothing may get her environment by run/software/shipping.h.
 */
#ifndef RUN_SOFTWARE_BORROWED_H
#define RUN_SOFTWARE_BORROWED_H

#include "base/software.h"
#include "run/protocol/fs_child.h"

#define SOFTWARE_AGENT_OPTION "--software-agent"
#define SOFTWARE_CACHE "software" /* in a place for copies */

/* Begins as zeros, which stand for the host's own software. */
struct borrowed {
    struct strbuf text; /* of the offer */
    struct software_offer offer;
    enum software_use use;
    pid_t anchor;
    char top[PATH_BYTES];      /* of her files, among the mounts of the anchor */
    struct strbuf roots;       /* word list: the mounted paths */
    struct strbuf hindrance;   /* why the host cannot have software that it needs; or empty */
    bool is_tried, has_failed; /* for run/software/remedy.h */
    char shipped[PATH_BYTES];  /* the host's copy of her environment, under --ship; or "" */
    struct fs_child agent;
    char note[PATH_BYTES]; /* the holder's, for the entries of tasks; or "" */
};

/* ---- for the holder ---- */

/* Gets what this host needs of the |offer|. Sets |error| only if the user has asked for her
 * software, and the host cannot have it. A |key| that is not 0 lets borrowed_find() find it. */
void borrowed_open(struct borrowed *borrowed, const char *offer, uint64_t key,
                   struct strbuf *error);
/* Returns a clause such as "could not get FILE, ..." once a program may have missed a file. */
const char *borrowed_fault(struct borrowed *borrowed);
void borrowed_close(struct borrowed *borrowed);
bool borrowed_covers(const struct borrowed *borrowed, const char *path);
/* As spawn_find(), for a program that will have joined. */
int borrowed_find_program(const struct borrowed *borrowed, const char *name, const char *search,
                          char path[PATH_BYTES]);

/* ---- for a job or task ---- */

/* Reads what the holder with this |key| has done. False if the host may need her software, and no
 * holder has decided that yet. */
bool borrowed_find(struct borrowed *borrowed, const char *offer, uint64_t key);
/* Joins the namespace, if there is one, and stays in the working directory. The process must have
 * one thread. 0, or -1 with |error|. */
int borrowed_join(const struct borrowed *borrowed, struct strbuf *error);
/* After a copy was mounted at the paths of the word list |covered|: shows an environment that lies
 * in her project again. The results are as for borrowed_join(). */
int borrowed_uncover(const struct borrowed *borrowed, const struct strbuf *covered,
                     struct strbuf *error);
/* Leads the variables of a rank to her PVM's libraries, if it sees her /usr. */
void borrowed_move_libraries(const struct borrowed *borrowed);

#endif
