/* SPDX-License-Identifier: BSD-3-Clause */
/* Decides whether an earlier daemon gives way. */
#include "core/tables/occupant.h"

/* Tasks that wait for a sleeping computer can go on when it wakes, so they keep the occupant. They
 * do not if that computer is the one that adds this host, since it has founded a new machine. */
enum occupant_verdict occupant_judge(const struct occupant *occupant)
{
    if (occupant->holds_jobs)
        return OCCUPANT_HOLDS_JOBS;
    if (occupant->has_shell_tasks)
        return OCCUPANT_HAS_TASKS;
    if (!occupant->has_majority)
        return occupant->has_tasks && !occupant->knows_adder ? OCCUPANT_HAS_TASKS : OCCUPANT_LEAVES;
    if (occupant->has_tasks || (occupant->has_holder_away && !occupant->knows_adder))
        return OCCUPANT_HAS_TASKS;
    /* While the founder lives, a script there may be between two of its programs. */
    return occupant->has_lost_founder ? OCCUPANT_HALTS : OCCUPANT_HAS_FOUNDER;
}

const char *occupant_reason(enum occupant_verdict verdict)
{
    static const char *const reasons[OCCUPANT_VERDICTS] = {
        [OCCUPANT_HOLDS_JOBS] = "which holds a detached run, a job of Python or a team's output",
        [OCCUPANT_HAS_TASKS] = "which has tasks",
        [OCCUPANT_HAS_FOUNDER] = "whose first host is still up",
        [OCCUPANT_IS_SILENT] = "which does not say whether it holds a job or tasks",
        [OCCUPANT_DIFFERS] = "which runs another release of PVM and may hold a job",
    };
    return reasons[verdict];
}

enum reason_code occupant_code(enum occupant_verdict verdict)
{
    const bool has_no_job = verdict == OCCUPANT_HAS_TASKS || verdict == OCCUPANT_HAS_FOUNDER;
    return has_no_job ? REASON_HOST_IS_BESIDE : REASON_HOST_IS_BESIDE_JOB;
}
