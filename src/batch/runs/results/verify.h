/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares the results, as seen from the working directory, with the journal.
 * A file may have grown, but not be missing or shorter. */
#ifndef RUNS_RESULTS_VERIFY_H
#define RUNS_RESULTS_VERIFY_H

#include "run/options/options.h"
#include "runs/query/replay.h"

/* Looks at the |known| results, except those that a later one replaces. Flags the jobs whose
 * files are not there in |missing|; for a table that is too short, job 0. */
void verify_results(struct run_client *client, const struct options *options,
                    const struct catalog *known, struct map *missing, struct strbuf *error);

/* Jobs that have succeeded, but have put no file into the journal. */
struct left {
    uint64_t count, first_job;
};

/* Those whose files of --return the working directory lacks. Without that option those of the
 * user's computer, if the jobs of others have brought files. |catalog| keeps its results. */
struct left verify_left(const struct catalog *catalog, const struct locator *locator,
                        const struct options *options);

#endif
