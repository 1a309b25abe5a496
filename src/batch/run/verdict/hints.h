/* SPDX-License-Identifier: BSD-3-Clause */
/* The part of a judge that explains failed work by the software of its host. A *hint* is no
 * verdict: programs miss many files that they can do without. */
#ifndef RUN_VERDICT_HINTS_H
#define RUN_VERDICT_HINTS_H

#include "run/verdict/facts.h"

/* Those of one run. Begins as zeros. */
struct hints {
    struct map named;    /* the set of the files and packages that earlier hints have */
    struct strbuf sites; /* word list: where her Python finds packages */
    size_t count;
    bool has_told_of_system;
};

/* Appends whole sentences to the word list |messages|, but only a few in a run. It blocks. */
void hints_gather(struct hints *hints, const struct brief *brief, const char *host,
                  struct rd evidence, struct strbuf *messages);
void hints_fini(struct hints *hints);

#endif
