/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the list of failures. */
#include "console/launch/verdict.h"

#include "base/each.h"
#include "base/mem.h"
#include "console/common/job.h"

#include <string.h>

static void count_failure(struct verdict *verdict, const struct failure *failure)
{
    if (failure->is_first && !verdict->status)
        verdict->status = job_exit_status(failure->how);
    if (failure->is_culprit && !verdict->culprit_status) {
        verdict->culprit_status = job_exit_status(failure->how);
        str_copy(verdict->culprit, sizeof(verdict->culprit), failure->name);
    }
}

int verdict_note(struct verdict *verdict, const struct failure *failure)
{
    const bool is_other = !failure->is_first && !failure->is_member;
    count_failure(verdict, failure);
    if (is_other && (verdict->has_other || !failure->is_culprit))
        return 0;
    verdict->has_other |= is_other;
    if (mem_grow((void **)&verdict->failures, &verdict->capacity, verdict->count + 1,
                 sizeof(*failure)) < 0)
        return -1;
    verdict->failures[verdict->count++] = *failure;
    return 0;
}

bool verdict_forgive(struct verdict *verdict, int tid, struct failure *forgiven)
{
    size_t place = 0;
    while (place < verdict->count && verdict->failures[place].tid != tid)
        place++;
    if (place == verdict->count)
        return false;
    *forgiven = verdict->failures[place];
    memmove(verdict->failures + place, verdict->failures + place + 1,
            (--verdict->count - place) * sizeof(*forgiven));
    verdict->status = verdict->culprit_status = 0;
    ARRAY_EACH(failure, verdict->failures, verdict->count)
        count_failure(verdict, failure);
    return true;
}

void verdict_fini(struct verdict *verdict)
{
    mem_free(verdict->failures);
}
