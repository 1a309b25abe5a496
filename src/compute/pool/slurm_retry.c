/* SPDX-License-Identifier: BSD-3-Clause */
/* The pauses between submissions, and their end. */
#include "pool/slurm_retry.h"

#include "base/str.h"
#include "pool/slurm.h"

enum { FIRST_PAUSE_S = 5, LAST_PAUSE_S = 60 };
/* The user still watches the first request. A later one may carry the work of days. */
enum { FIRST_PATIENCE_S = 30, LATER_PATIENCE_S = 600 };

static enum slurm_retry judge_unexplained(struct slurm_failures *failures, uint64_t now_s)
{
    const uint32_t patience_s = failures->was_granted ? LATER_PATIENCE_S : FIRST_PATIENCE_S;
    if (!failures->give_up_s)
        failures->give_up_s = now_s + patience_s;
    if (now_s >= failures->give_up_s) {
        str_format(failures->remark, sizeof(failures->remark), " (tried for %u s)", patience_s);
        return SLURM_RETRY_OVER;
    }
    const uint32_t left_s = (uint32_t)(failures->give_up_s - now_s);
    failures->pause_s = MIN_OF(failures->pause_s, left_s);
    str_format(failures->remark, sizeof(failures->remark), "; trying again for %u s", left_s);
    return SLURM_RETRY_LIMITED;
}

/* A limit on the user that refuses even a single job is how sites close an account. */
static bool awaits_other_jobs(enum slurm_fact fact, const char *error)
{
    return SLURM_MENTIONS(error, "SubmitJob") &&
           (fact == SLURM_HAS_OTHER_JOBS || SLURM_MENTIONS(error, "GrpSubmit", "PerAccount"));
}

enum slurm_retry slurm_retry_judge(struct slurm_failures *failures, const char *error,
                                   uint64_t now_s)
{
    const uint32_t doubled_s = MIN_OF(2 * failures->pause_s, (uint32_t)LAST_PAUSE_S);
    failures->pause_s = MAX_OF(doubled_s, (uint32_t)FIRST_PAUSE_S);
    *failures->remark = '\0';
    if (!failures->was_granted && failures->fact != SLURM_IS_SILENT &&
        (failures->fact == SLURM_NOT_ASKED || slurm_error_is_final(error)))
        return SLURM_RETRY_OVER;
    if (failures->fact != SLURM_IS_SILENT && !awaits_other_jobs(failures->fact, error))
        return judge_unexplained(failures, now_s);
    failures->give_up_s = 0;
    str_format(failures->remark, sizeof(failures->remark), "; trying again while %s",
               failures->fact == SLURM_IS_SILENT ? "Slurm does not answer"
                                                 : "other jobs fill that limit");
    return SLURM_RETRY_ENDLESS;
}
