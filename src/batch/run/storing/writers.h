/* SPDX-License-Identifier: BSD-3-Clause */
/* Applies run/storing/writers_rule.h to the file in |receiver|: finds the facts in
 * run/storing/write_log.h, adds the job to it, and words the conflicts. */
#ifndef RUN_STORING_WRITERS_H
#define RUN_STORING_WRITERS_H

#include "run/storing/unpacking.h"
#include "run/storing/writers_rule.h"

/* Tells this job's change to this file from all others, also in a later process. */
uint64_t writers_change_key(const struct unpacking *unpacking);
/* False if a detached run is fetched into another directory than its own. */
bool writers_is_at_home(const struct unpacking *unpacking);

/* After placement_gather(). */
struct writers_facts writers_gather(const struct unpacking *unpacking,
                                    const struct placement_facts *placement);
/* After the draft is stored, under the name |other| if that is set. */
void writers_note(struct unpacking *unpacking, const struct writers_facts *facts,
                  enum writers_verdict verdict);
/* For a FILE_REMOVED, with |ours| as for writers_removal_conflicts(). True after a conflict. */
bool writers_judge_removal(struct unpacking *unpacking, enum ours ours);
/* For a FILE_USED. */
void writers_judge_in_place(struct unpacking *unpacking);

#endif
