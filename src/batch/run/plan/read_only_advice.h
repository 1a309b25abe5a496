/* SPDX-License-Identifier: BSD-3-Clause */
/* Advises --read-only at the end of a run whose copies have cost much. It names only entries of
 * the folder in which jobs have opened a file, and in which nothing was written during the run. */
#ifndef RUN_PLAN_READ_ONLY_ADVICE_H
#define RUN_PLAN_READ_ONLY_ADVICE_H

#include "run/plan/plan.h"

/* Hosts have made |copy_count| trees of |inventory| without reflinks. |opened| has the path_key()
 * of the names that jobs have opened there. Appends the sentence to |advice|, or nothing. */
void read_only_advise(const struct plan *plan, const struct strbuf *inventory,
                      const struct map *opened, uint64_t copy_count, struct strbuf *advice);

#endif
