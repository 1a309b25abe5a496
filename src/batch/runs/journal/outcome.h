/* SPDX-License-Identifier: BSD-3-Clause */
/* The end of a run and of its jobs. All views of a detached run ask here, with a catalog that has
 * read the journal (durable/catalog.h). No I/O. */
#ifndef RUNS_JOURNAL_OUTCOME_H
#define RUNS_JOURNAL_OUTCOME_H

#include "durable/locator.h"
#include "jobs/run_report.h"
#include "run/options/options.h"
#include "run/verdict/judge.h"

struct outcome {
    enum run_phase phase;
    uint64_t failed; /* jobs */
    bool is_halted;  /* by --halt-on-error */
    int exit_status; /* EXIT_TROUBLE while jobs are left, unless it is halted */
};

struct outcome outcome_of(const struct catalog *catalog, const struct options *options);
/* The run's state, for the runs that wait for it by --after. */
enum predecessor_state outcome_end(const struct outcome *outcome);
/* As the run was last seen. */
enum run_phase outcome_phase(const struct locator *locator);
/* True if so many jobs have failed, or succeeded, that |halt| stops the run. */
bool outcome_reaches_halt(const struct catalog *catalog, const struct halt *halt);
/* The consequence for the run of a |verdict| on |suspect|. */
enum rejection_kind outcome_rejection(const struct catalog *catalog, enum verdict verdict,
                                      const struct suspect *suspect);
/* The verdict against the first job that has no better result yet, or NULL. */
const struct rejection *outcome_first_rejection(const struct catalog *catalog);
/* The job |number| with its inputs. The caller frees the values. */
struct binding outcome_binding(const struct catalog *catalog, uint64_t number, uint32_t slot);
/* The job |number| with its |result|, as reports have it. Its texts are in |arena|, and may have
 * any byte but NUL. */
struct run_job outcome_job(const struct catalog *catalog, const struct options *options,
                           uint64_t number, const struct journal_result *result,
                           struct arena *arena);

#endif
