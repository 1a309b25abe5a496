/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads one record of a daemon's report (base/report.h) by field name. The record points into the
 * report's text. */
#ifndef BASE_FACTS_H
#define BASE_FACTS_H

#include "base/arena.h"
#include "base/report.h"

enum { FACTS_MAX = 96 };

struct facts {
    struct report_line lines[FACTS_MAX];
    size_t count;
    struct arena texts; /* the results of facts_text() */
    const char *rest;   /* of the report, for FACTS_EACH */
};

/* Declares |name|, and loops over the records of |report|, which may be NULL. Do not leave it by
 * return. */
#define FACTS_EACH(name, report)                                                                   \
    for (struct facts name = {.rest = (report)}; name.rest; facts_fini(&name), name.rest = NULL)   \
        while (facts_next(&name, &name.rest))

void facts_fini(struct facts *facts);
/* Reads the record at *|at| and advances the pointer. Returns false at the end. */
bool facts_next(struct facts *facts, const char **at);
/* Returns the string |name|, valid until the next record, or |fallback|. */
const char *facts_text(struct facts *facts, const char *name, const char *fallback);
/* Returns the number |name|, or |fallback|. */
double facts_number(const struct facts *facts, const char *name, double fallback);
/* Returns the tid in the field |name|, or 0. */
int facts_tid(struct facts *facts, const char *name);
/* Reads a tid such as "t40002", and advances *|at| past it and one separator. 0 = there is none. */
int facts_next_tid(const char **at);

#endif
