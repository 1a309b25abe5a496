/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The detached runs that one or several computers know, each as it was seen last. A table is a map
 * from the id to a struct found, which begins as zeros. |finding| is FOUND_LIVE if a virtual
 * machine has the run, and |sources| names all its journals that were seen.
 */
#ifndef RUNS_JOURNAL_KNOWN_RUNS_H
#define RUNS_JOURNAL_KNOWN_RUNS_H

#include "runs/journal/request.h"

/* Adds the runs that have a card on this computer. */
void known_runs_add_stored(struct map *runs);
/* Adds those of the virtual machine of which this process is a task. */
void known_runs_add_live(struct map *runs);
/* A table travels in a record of any |type|, as one ANSWER_FOUND for each run. Reading adds to
 * |runs|. */
void known_runs_put(struct strbuf *batch, int type, uint64_t number, const struct map *runs);
void known_runs_read(struct rd batch, struct map *runs);
void known_runs_fini(struct map *runs);
/* False if a live or later run has the same name. */
bool known_runs_is_named(const struct map *runs, const struct found *run);

#endif
