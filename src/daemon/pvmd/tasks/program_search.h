/* SPDX-License-Identifier: BSD-3-Clause */
/* Looks at this host's files for the rule of base/program.h: as the origin of a program, or as a
 * host that is to run it. All of it blocks, and any thread may call it. */
#ifndef PVMD_PROGRAM_SEARCH_H
#define PVMD_PROGRAM_SEARCH_H

#include "pvmd/tasks/program_question.h"

void program_search_describe(const struct program_question *question,
                             struct program_answer *answer);
void program_search_provide(const struct program_question *question, struct program_answer *answer);

#endif
