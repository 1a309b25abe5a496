/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Gathers several inputs for one job (-N, -m, -X and their like): as many as the options allow and
 * as fit on a command line. It holds at most one job's inputs and one more. No I/O.
 */
#ifndef RUN_INPUT_GROUP_H
#define RUN_INPUT_GROUP_H

#include "run/options/options.h"

/* Linux takes no longer argument than 128 KiB, and a script is one. */
enum { COMMAND_BYTES_MAX = 120000 };

struct group {
    const struct template *template;
    size_t inputs_max;
    size_t shares;      /* the last inputs are divided into so many jobs; 0 = they are not */
    size_t lists;       /* how often a value is in the command */
    size_t value_bytes; /* further bytes that each value adds to it */
    size_t room_bytes;
    struct strbuf queue; /* for each input its length, then its values */
    size_t count;        /* of inputs in the queue */
    size_t ready;        /* the first so many make a job */
    size_t used_bytes;   /* by the others */
};

/* |slots| is the number of jobs that can run at a time. */
void group_init(struct group *group, const struct options *options, size_t slots);
void group_fini(struct group *group);
/* Adds the word list of one input, after group_take() has returned false. */
void group_add(struct group *group, const struct strbuf *values);
/* Replaces |values| with those of the next job, if there is one. |is_last|: no input follows. */
bool group_take(struct group *group, bool is_last, struct strbuf *values);

#endif
