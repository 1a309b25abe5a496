/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The conflicts over files (run/storing/writers_rule.h) that a fetch has found in one directory.
 * They are kept in a file beside its cursor, so that every later `wait` and `fetch` fails too,
 * until a retry has replaced the result. A live run also counts the job as failed, which holds back
 * the runs of --after.
 *
 * The file is a word list. Each word has a job and the number of its result in hexadecimal, or two
 * zeros, and then the message, with blanks.
 */
#ifndef RUNS_RESULTS_CONFLICTS_H
#define RUNS_RESULTS_CONFLICTS_H

#include "run/protocol/job.h"
#include "runs/query/run_client.h"

/* Begins as zeros. */
struct conflicts {
    struct strbuf entries; /* that the file lacks */
    struct wr verdicts;    /* that the run lacks, as records */
};

/* Takes the word list |messages|, and frees it. */
void conflicts_add(struct conflicts *conflicts, uint64_t job, uint64_t result_number,
                   struct strbuf *messages);
/* The result of |job| is to count as a failure. */
void conflicts_reject(struct conflicts *conflicts, const struct job *job, uint64_t result_number);
/* Gives these verdicts to the run, if it is live. */
void conflicts_submit(struct conflicts *conflicts, struct run_client *client);
/* Brings the new entries to the disk. 0, or -1 with |error|. */
int conflicts_commit(struct conflicts *conflicts, const char *path, struct strbuf *error);
void conflicts_fini(struct conflicts *conflicts);

/* Fails with the first conflict in the file, if there is one, and prints the others. */
int conflicts_check(const char *path, const struct catalog *known, struct strbuf *error);

#endif
