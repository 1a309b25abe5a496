/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Brings the results of a detached run to this computer. Calls return 0, or -1 with |error|.
 *
 * For each folder that gets results, a cursor in the run's folder says how many are on its disk, so
 * a later fetch brings only the rest. The job log and a table are written whole each time, which
 * gives each result one line whatever has ended an earlier fetch. The lines that are right stay in
 * place, because another command may have told the user that they are there. Warnings about the
 * files are kept beside the cursor, because the user does not see the fetcher, and so is the list
 * of the returned files (runs/results/manifest.h), the conflicts over files, and the log by which
 * no append is made twice (run/storing/write_log.h).
 *
 * |known| is the journal as the caller has read it, and has the results that are meant.
 */
#ifndef RUNS_RESULTS_FETCH_H
#define RUNS_RESULTS_FETCH_H

#include "runs/query/replay.h"
#include "runs/results/render.h"

enum fetch_mode {
    FETCH_NEW,        /* the results that the folder lacks */
    FETCH_ALL,        /* those that it has too */
    FETCH_CONTINUALLY /* the new ones until the run is over, whatever the count */
};

enum { FETCH_AGAIN = 1 };

/* Notes that |folder| is the run's own on this computer. 0, or -1 with errno. */
int fetch_prepare(const struct locator *locator, const char *folder);
/* True if |folder| is the run's own, or if results were fetched there. */
bool fetch_knows(const struct locator *locator, const char *folder);
/* True on the computer where fetch_prepare() was called. */
bool fetch_is_at_origin(const struct locator *locator);
/* Appends the warnings about the files in |folder| to the word list, and gives the remarks to
 * runs/journal/remarks.h. */
void fetch_warnings(const struct locator *locator, const char *folder, struct strbuf *warnings);
/* Fails with the first conflict over a file in |folder|, if there is one, and prints the others. */
int fetch_conflicts(const struct locator *locator, const struct catalog *known, const char *folder,
                    struct strbuf *error);
/* Adds the path_key() of each returned file that was stored in |folder| to the set |names|. */
void fetch_list_returned(const struct locator *locator, const char *folder, struct map *names);
/* Stores at least the known results in the working directory, which has the name |folder|, or waits
 * until the fetcher has. FETCH_CONTINUALLY returns FETCH_AGAIN if an ended run gets more jobs. */
int fetch_files(struct run_client *client, const struct spec *spec, const struct catalog *known,
                const char *folder, enum fetch_mode mode, struct strbuf *error);
/* Warns of results that had arrived there and are gone. They are not stored again, since the user
 * may have removed them. |gone| gets a sentence about those that the journal has dropped. */
int fetch_tell_missing(struct run_client *client, const struct spec *spec,
                       const struct catalog *known, const char *folder, struct strbuf *gone,
                       struct strbuf *error);
/* Fails if the journal lacks files of --return that are not there either, and warns if jobs may
 * have left others where they ran. |known| keeps its results. */
int fetch_tell_left(struct run_client *client, const struct spec *spec, const struct catalog *known,
                    const char *folder, struct strbuf *error);
/* Fails if this computer has fetched results, but no folder has all that are not dropped. Changes
 * the working directory. */
int fetch_check(struct run_client *client, const struct spec *spec, const struct catalog *known,
                struct strbuf *error);
/* Replaces |folder| by the one that has got most results, if any, and returns how many. */
uint64_t fetch_find_folder(const struct locator *locator, const struct spec *spec,
                           struct strbuf *folder);
/* Prints the output of the known results, or with RENDER_LIVE all lines so far. */
int fetch_output(struct run_client *client, const struct catalog *known, enum render_kind kind,
                 struct strbuf *error);
/* Prints all lines until the run is over, or |only_job| unless that is 0. |replay| has its client,
 * and is the caller's to end. */
int fetch_follow(struct replay *replay, const struct catalog *known, uint64_t only_job,
                 struct strbuf *error);
/* Tells the run that the user has |count| results, when the printed ones are on the disk too. */
int fetch_confirm(struct run_client *client, uint64_t count, struct strbuf *error);
/* The task that fetches to the run's own folder while the run goes on. */
int fetcher_main(const char *name, uint64_t id);

#endif
