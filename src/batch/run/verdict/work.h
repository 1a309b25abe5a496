/* SPDX-License-Identifier: BSD-3-Clause */
/* Describes the work that run/verdict/judge.h is to judge. */
#ifndef RUN_VERDICT_WORK_H
#define RUN_VERDICT_WORK_H

#include "run/util/text.h"

/* It chooses the words of a remedy. Briefs store these numbers, so they never change. */
enum work_kind { WORK_JOBS, WORK_TASKS, WORK_RANKS, WORK_CALLS };

struct judge_plan {
    enum work_kind work;
    const char *directory;         /* the real path of her working directory */
    const struct strbuf *per_host; /* a word list of patterns; may be nullptr */
    bool keeps_own_packages;       /* Python's packages are not compared */
    bool is_detached;              /* the brief must also serve judge_open_away() */
};

#endif
