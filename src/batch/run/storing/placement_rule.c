/* SPDX-License-Identifier: BSD-3-Clause */
/* Theirs gets the name if the job has known ours, or if ours is from before the run. */
#include "run/storing/placement_rule.h"

static struct placement_decision keep_ours(enum placement_action action,
                                           enum placement_message message)
{
    return (struct placement_decision){.action = action, .message = message};
}

static struct placement_decision take_name(enum replaced_kind backup,
                                           enum placement_message message)
{
    return (struct placement_decision){PLACEMENT_NAME, backup, message};
}

/* Ours gets the time that it would have on one computer. */
static struct placement_decision decide_equal(const struct placement_facts *facts)
{
    const bool gets_time = !facts->is_newer && (facts->is_jobs_own || !facts->is_recent);
    return keep_ours(gets_time ? PLACEMENT_TOUCH : PLACEMENT_DROP, TELL_NOTHING);
}

/* Both our file and the job's have changed. Returns true if the job's gets the name, and ours
 * becomes NAME.earlierN. That is right if ours is the remains of an earlier attempt.
 * An attached run knows whether there was one. A detached run does not, so it takes any
 * write between its start and the job's end for one, even if the user has made it. */
static bool may_displace(const struct placement_facts *facts)
{
    return facts->has_succeeded && facts->may_be_attempt &&
           (facts->is_detached || (facts->is_repeated && !facts->is_common));
}

static struct placement_decision decide_conflict(const struct placement_facts *facts)
{
    const bool is_users_work = facts->ours == OURS_UNKNOWN && !facts->has_local_jobs &&
                               !facts->is_asked;
    if (facts->is_withheld)
        return keep_ours(PLACEMENT_BESIDE, TELL_WITHHELD);
    if (!is_users_work && may_displace(facts))
        return take_name(REPLACED_BESIDE, TELL_DISPLACED);
    if (is_users_work || !facts->is_recent)
        return keep_ours(PLACEMENT_BESIDE, TELL_TAKEN);
    return keep_ours(PLACEMENT_BESIDE, facts->has_returned ? TELL_SHARED : TELL_BOTH_CHANGED);
}

static struct placement_decision decide_by_ours(const struct placement_facts *facts)
{
    switch (facts->ours) {
    case OURS_UP_TO_DATE:
        return keep_ours(PLACEMENT_DROP, TELL_NOTHING);
    case OURS_EQUAL:
        return decide_equal(facts);
    case OURS_CONTINUED:
        return take_name(REPLACED_GROWN, TELL_NOTHING);
    case OURS_SYNCED:
        return take_name(REPLACED_SYNCED, TELL_NOTHING);
    case OURS_OWN_FAILURE:
        return take_name(REPLACED_ATTEMPT, TELL_NOTHING);
    case OURS_ABSENT:
    case OURS_TORN:
    case OURS_AS_SENT:
        return take_name(REPLACED_CHANGED, TELL_NOTHING);
    case OURS_OLDER: /* the job may have begun anew what it would have continued here */
        return take_name(REPLACED_UNSEEN, TELL_UNSEEN);
    case OURS_OTHER_FAILURE:
        return facts->has_succeeded ? take_name(REPLACED_BESIDE, TELL_DISPLACED)
                                    : decide_conflict(facts);
    default:
        return decide_conflict(facts);
    }
}

/* The name gets a copy of theirs, unless a job may have written ours. */
static struct placement_decision decide_contested(const struct placement_facts *facts)
{
    const struct placement_decision usual = decide_by_ours(facts);
    const bool is_free = facts->ours == OURS_ABSENT || facts->ours == OURS_TORN;
    if (usual.action == PLACEMENT_NAME &&
        (is_free || !(facts->is_in_place || facts->is_newer || facts->is_recent)))
        return (struct placement_decision){PLACEMENT_BOTH, usual.backup, TELL_CONTESTED};
    return keep_ours(PLACEMENT_BESIDE, TELL_CONTESTED);
}

struct placement_decision placement_decide(const struct placement_facts *facts)
{
    if (facts->is_leftover)
        return keep_ours(PLACEMENT_DROP, TELL_NOTHING);
    if (facts->is_contested)
        return decide_contested(facts);
    if (facts->is_misfit && facts->ours != OURS_UP_TO_DATE && facts->ours != OURS_EQUAL)
        return keep_ours(PLACEMENT_BESIDE, TELL_JOURNAL);
    return decide_by_ours(facts);
}
