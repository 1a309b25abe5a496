/* SPDX-License-Identifier: BSD-3-Clause */
/* A use counts only if its answer could differ after another job's change. */
#include "run/storing/writers_rule.h"

struct writer writer_of_note(const struct file_note *note)
{
    return (struct writer){.uses = note->uses,
                           .had_file = note->sent_mtime_ns > SENT_WITHHELD,
                           .had_bytes = note->sent_bytes > 0};
}

static bool has_any(struct writer writer, unsigned uses)
{
    return (writer.uses & uses) != 0;
}

/* tar and install remove an old file and then create it exclusively, which always succeeds. */
static bool claims_name(struct writer writer)
{
    return has_any(writer, USE_CLAIMS) && !writer.had_file;
}

static bool only_adds_bytes(struct writer writer)
{
    return has_any(writer, USE_APPENDS) && !has_any(writer, USE_REPLACES);
}

/* A job that asks for the status of an empty file may write a header line because of that. A lock
 * around an append changes nothing, since the job has released it by its end. */
enum writer_kind writer_kind_of(struct writer writer)
{
    if (writer.uses == 0)
        return WRITER_UNKNOWN;
    if (has_any(writer, USE_READS) || claims_name(writer) ||
        (has_any(writer, USE_MISSES) && !writer.had_file))
        return WRITER_DEPENDS;
    if (has_any(writer, USE_REPLACES))
        return WRITER_OVERWRITES;
    if (!has_any(writer, USE_APPENDS) || (has_any(writer, USE_FINDS) && !writer.had_bytes))
        return WRITER_DEPENDS;
    return WRITER_APPENDS;
}

/* True if the job would have kept a part of any file that it had found under that name. */
static bool builds_on_contents(struct writer writer)
{
    return has_any(writer, USE_READS | USE_APPENDS) ||
           (!has_any(writer, USE_REPLACES) && (writer.had_file || has_any(writer, USE_LOCKS)));
}

static bool is_plain_creation(struct writer writer)
{
    return !builds_on_contents(writer) && !claims_name(writer);
}

bool writers_knows_ours(const struct writers_facts *facts)
{
    switch (facts->ours) {
    case OURS_ABSENT:
        return !facts->is_gone && !facts->is_stale;
    case OURS_TORN:
    case OURS_UP_TO_DATE:
    case OURS_CONTINUED:
    case OURS_SYNCED:
    case OURS_OWN_FAILURE:
    case OURS_AS_SENT:
        return true;
    case OURS_OLDER: /* a host's own file, which an earlier run has returned */
        return facts->extends && !facts->can_join && !facts->is_stale;
    default:
        return false;
    }
}

/* Without a rival, ours is from the user, from an earlier attempt, or from a job in the directory
 * itself that is judged at its own end. */
static bool dependent_conflicts(const struct writers_facts *facts)
{
    const struct writer writer = facts->writer;
    if (facts->ours == OURS_EQUAL)
        return !is_plain_creation(writer) && (facts->has_rival || writer.had_file);
    if (facts->ours == OURS_OTHER_FAILURE)
        return !is_plain_creation(writer);
    return facts->has_rival || builds_on_contents(writer);
}

static bool conflicts(const struct writers_facts *facts)
{
    if (facts->is_stale || (facts->is_misfit && facts->ours != OURS_EQUAL))
        return true;
    if (writers_knows_ours(facts))
        return false;
    if (facts->is_blocked)
        return true;
    if (writer_kind_of(facts->writer) != WRITER_OVERWRITES)
        return dependent_conflicts(facts);
    return facts->has_rival && facts->ours != OURS_ABSENT && facts->ours != OURS_EQUAL;
}

static bool appends_blindly(const struct writers_facts *facts)
{
    const struct writer writer = facts->writer;
    return writer_kind_of(writer) == WRITER_APPENDS && !facts->has_header &&
           !(facts->is_gone && has_any(writer, USE_FINDS)) &&
           !(facts->ours == OURS_OLDER && has_any(writer, USE_MAY_CLEAR));
}

enum writers_verdict writers_decide(const struct writers_facts *facts)
{
    const struct writer writer = facts->writer;
    if (writer_kind_of(writer) == WRITER_UNKNOWN)
        return WRITERS_USUAL;
    if (facts->can_join && only_adds_bytes(writer) &&
        (appends_blindly(facts) || facts->is_settled || writers_knows_ours(facts)))
        return WRITERS_JOIN;
    return !facts->is_waived && !facts->is_settled && conflicts(facts) ? WRITERS_CONFLICT
                                                                       : WRITERS_USUAL;
}

bool writers_removal_conflicts(const struct writers_facts *facts)
{
    const bool has_read = has_any(facts->writer, USE_READS);
    if (facts->writer.uses == 0 || facts->is_waived || facts->is_settled ||
        facts->ours == OURS_AS_SENT)
        return false;
    if (facts->ours == OURS_ABSENT)
        return has_read && facts->has_rival;
    return has_read || facts->has_rival;
}

bool writers_in_place_conflicts(const struct in_place_facts *facts)
{
    const enum writer_kind kind = writer_kind_of(facts->writer);
    if (!facts->has_overlap || kind == WRITER_UNKNOWN || kind == WRITER_OVERWRITES)
        return false;
    if (kind == WRITER_APPENDS)
        return facts->is_beside || facts->has_header;
    return !facts->is_equal || !is_plain_creation(facts->writer);
}
