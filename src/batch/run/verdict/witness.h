/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns the record of what programs have used on this host into the evidence of
 * run/verdict/judge.h. It leaves out what is plainly the host's own, and what it has reported
 * before, so most jobs have none. A host needs one witness for each run. All calls block, and
 * reading a large file for its digest takes a while. */
#ifndef RUN_VERDICT_WITNESS_H
#define RUN_VERDICT_WITNESS_H

#include "base/open_record.h"
#include "run/verdict/scene.h"

struct witness;

/* nullptr if |brief| is damaged. */
struct witness *witness_open(struct rd brief);
/* Accepts nullptr. */
void witness_close(struct witness *witness);

/* Appends to |evidence|. The programs may still run. A file that they have written outside the
 * directory may be a temporary one, so it counts only when the work |has_ended|: a job, a call, a
 * launch, or the steps up to a checkpoint. */
void witness_testify(struct witness *witness, const struct scene *scene,
                     const struct open_record *record, bool has_ended, struct strbuf *evidence);
/* After work has failed: appends the software that it has missed. */
void witness_explain(struct witness *witness, const struct scene *scene,
                     const struct open_record *record, struct strbuf *evidence);

#endif
