/* SPDX-License-Identifier: BSD-3-Clause */
/* Applies the rules of health/problems.h to the model. The caller holds the lock. */
#ifndef WEB_FINDINGS_H
#define WEB_FINDINGS_H

#include "base/str.h"

#include <stdbool.h>

/* Appends the JSON members "problems", "problem_count", "failed_jobs", "cycles", "barriers" and
 * "teams". */
void findings_add(struct strbuf *json);
/* Hides the lost host or the failures of the problem with this key from all pages, or the ended
 * run with this id. Later failures make a new problem. Returns false if there is no such thing. */
bool findings_dismiss(uint64_t key);

#endif
