/* SPDX-License-Identifier: BSD-3-Clause */
/* A change that conflicts is not logged as accepted, so a repeated fetch finds it again. */
#include "run/storing/writers.h"

#include "base/hash.h"
#include "os/clock.h"
#include "os/file_digest.h"
#include "run/options/per_host.h"
#include "run/storing/write_log.h"
#include "run/util/tree.h"

#include <inttypes.h>
#include <string.h>

/* Sets of job_key(), for the files of attempts that have failed in this process. */
static struct {
    struct map dropped;  /* empty ones, which the next attempt has not got */
    struct map extended; /* by an append, or after a read */
} attempts;

static const char *name_of(const struct unpacking *unpacking)
{
    return unpacking->receiver.note.name.text;
}

static uint64_t job_key(const struct unpacking *unpacking)
{
    return hash_number(path_key(name_of(unpacking)), unpacking->number);
}

/* All attempts that succeed have one key, because only one of them may count. */
uint64_t writers_change_key(const struct unpacking *unpacking)
{
    const struct job *job = unpacking->job;
    const struct strbuf *values = &job->binding.values;
    return hash_number(hash_bytes(job_key(unpacking), strbuf_text(values), values->length),
                       unpacking->has_succeeded ? 0 : job->result.start_us);
}

bool writers_is_at_home(const struct unpacking *unpacking)
{
    return !unpacking->to->detached_us || unpacking->to->is_own_folder;
}

/* ---- facts ---- */

/* The NAME-shm of SQLite holds no data, and even readers write it. */
static struct writer writer_of(const struct file_note *note)
{
    const char *dash = strrchr(note->name.text, '-');
    return dash && str_equal(dash, "-shm") ? (struct writer){} : writer_of_note(note);
}

static uint64_t rival_of(const struct unpacking *unpacking)
{
    const struct file_writers writers = write_log_writers(name_of(unpacking));
    return writers.job == unpacking->number ? writers.earlier_job : writers.job;
}

static struct writers_facts gather_common(const struct unpacking *unpacking, enum ours ours)
{
    const struct strbuf *per_host = unpacking->to->per_host;
    const struct logged_change *earlier = write_log_find(writers_change_key(unpacking));
    return (struct writers_facts){
        .writer = writer_of(&unpacking->receiver.note),
        .ours = ours,
        .has_rival = rival_of(unpacking) != 0,
        .is_waived = per_host && per_host_matches(per_host, name_of(unpacking)),
        .is_settled = earlier && earlier->start_us == unpacking->job->result.start_us};
}

struct writers_facts writers_gather(const struct unpacking *unpacking,
                                    const struct placement_facts *placement)
{
    const struct file_note *note = &unpacking->receiver.note;
    const bool is_absent = placement->ours == OURS_ABSENT;
    if (placement->is_leftover)
        set_add(&attempts.dropped, job_key(unpacking));
    if (note->uses == 0 || placement->is_leftover)
        return (struct writers_facts){};
    struct writers_facts facts = gather_common(unpacking, placement->ours);
    facts.is_gone = is_absent && facts.writer.had_file && writers_is_at_home(unpacking);
    facts.can_join = !note->source && note->linked.length == 0 &&
                     (is_absent || S_ISREG(unpacking->ours.st_mode));
    facts.extends = facts.ours == OURS_OLDER && file_receiver_extends(&unpacking->receiver);
    facts.is_misfit = placement->is_misfit;
    facts.is_blocked = facts.ours >= OURS_STORED &&
                       (placement->is_withheld || !S_ISREG(unpacking->ours.st_mode));
    /* Two writes within one tick of the clock leave the same time. And a file that looks like a
     * torn copy of theirs may hold another job's lines. */
    if ((facts.ours == OURS_AS_SENT && facts.writer.had_file && !note->source &&
         (uint64_t)unpacking->ours.st_size != note->sent_bytes) ||
        (facts.ours == OURS_TORN && facts.has_rival))
        facts.ours = OURS_UNKNOWN;
    return facts;
}

/* ---- messages ---- */

static const char *deed_of(const struct file_note *note)
{
    if (note->role == FILE_REMOVED)
        return note->uses & USE_READS ? "read and then removed" : "removed";
    if (writer_kind_of(writer_of(note)) == WRITER_OVERWRITES)
        return "overwrote";
    if (note->uses & USE_READS)
        return "read and then changed";
    if (note->uses & USE_CLAIMS)
        return "exclusively created";
    if (note->uses & (USE_MISSES | USE_FINDS))
        return "checked for and then wrote";
    return note->uses & USE_APPENDS ? "appended to" : "changed";
}

static void describe_rival(const struct unpacking *unpacking, uint64_t rival, enum ours ours,
                           struct strbuf *text)
{
    if (ours == OURS_OLDER)
        text_addf(text, "without having your version of it");
    else if (rival && !unpacking->to->kinship)
        text_addf(text, "which job %" PRIu64 " has changed too", rival);
    else
        text_addf(text, "which was %s elsewhere in the meantime",
                  ours == OURS_ABSENT ? "removed" : "changed");
}

static void describe_remedy(const struct unpacking *unpacking, enum ours ours, struct strbuf *text)
{
    const struct file_note *note = &unpacking->receiver.note;
    const bool is_call = unpacking->to->kinship != nullptr;
    if (ours == OURS_OLDER)
        text_addf(text, ". Send your file along, or move it away");
    else
        text_addf(text, ". Give each %s a file of its own", is_call ? "call" : "job");
    if (ours != OURS_OLDER && note->uses & USE_APPENDS && !(note->uses & USE_READS) &&
        note->uses & (USE_MISSES | USE_FINDS))
        text_addf(text, ", or write the header line beforehand");
    text_addf(text, "; if the versions may differ, pass %s%s%s",
              is_call ? "per_host=[\"" : "--per-host '", note->name.text, is_call ? "\"]" : "'");
}

static void report_conflict(struct unpacking *unpacking, uint64_t rival, enum ours ours)
{
    const struct file_note *note = &unpacking->receiver.note;
    struct strbuf *text = unpacking->to->conflicts;
    unpacking->has_conflict = true;
    if (unpacking->to->kinship)
        text_addf(text, "a call");
    else
        text_addf(text, "job %" PRIu64, unpacking->number);
    text_addf(text, " on %s %s %s, ", unpacking->job->host, deed_of(note), note->name.text);
    describe_rival(unpacking, rival, ours, text);
    if (note->role != FILE_REMOVED && note->role != FILE_USED)
        text_addf(text, "; its version is stored as %s", unpacking->other.text);
    describe_remedy(unpacking, ours, text);
    text_add(text, "", 1);
}

/* ---- repeated steps ---- */

static void note_step(struct unpacking *unpacking, uint64_t size_bytes)
{
    const unsigned uses = unpacking->receiver.note.uses;
    if (size_bytes == 0 && uses & USE_MISSES &&
        map_get_flags(&attempts.dropped, job_key(unpacking)))
        text_fail(&unpacking->missed_marker, "%s", name_of(unpacking));
    if (size_bytes == 0 || !(uses & (USE_APPENDS | USE_READS)))
        return;
    if (map_get_flags(&attempts.extended, job_key(unpacking)))
        text_fail(&unpacking->extended_again, "%s", name_of(unpacking));
    if (!unpacking->has_succeeded)
        set_add(&attempts.extended, job_key(unpacking));
}

/* A step that is repeated does harm only if it adds to what its first run has left. */
void writers_end(struct unpacking *unpacking)
{
    const struct strbuf *per_host = unpacking->to->per_host;
    const char *marker = unpacking->missed_marker.text, *name = unpacking->extended_again.text;
    if (marker && name && !(per_host && per_host_matches(per_host, name))) {
        unpacking->has_conflict = true;
        text_addf(unpacking->to->conflicts,
                  "job %" PRIu64
                  " was repeated on %s without its empty file %s, and has changed %s "
                  "again, perhaps by the same step. Write a line into a file that marks a finished "
                  "step%c",
                  unpacking->number, unpacking->job->host, marker, name, 0);
    }
    strbuf_fini(&unpacking->missed_marker);
    strbuf_fini(&unpacking->extended_again);
}

/* ---- the log ---- */

static void add_writer(struct file_writers *writers, uint64_t job)
{
    if (writers->job != job)
        writers->earlier_job = writers->job;
    writers->job = job;
}

static void accept_change(const struct unpacking *unpacking)
{
    write_log_put_change(writers_change_key(unpacking), unpacking->job->result.start_us);
}

/* A job that knew ours has taken the work of the earlier writers into account. */
static void note_returned(const struct unpacking *unpacking, const struct writers_facts *facts)
{
    const enum writer_kind kind = writer_kind_of(facts->writer);
    const bool is_beside = unpacking->other.length > 0;
    struct file_writers writers = write_log_writers(name_of(unpacking));
    if (kind == WRITER_OVERWRITES && !is_beside && !writers.job)
        return;
    if (writers_knows_ours(facts))
        writers.job = writers.earlier_job = 0;
    if (kind != WRITER_OVERWRITES)
        add_writer(&writers, unpacking->number);
    writers.returned_job = unpacking->number;
    writers.returned_us = clock_wall_us();
    writers.is_beside = is_beside;
    writers.digest = (struct digest){};
    if (kind == WRITER_DEPENDS && unpacking->receiver.draft.length > 0)
        writers.digest = file_digest(unpacking->receiver.draft.text, &unpacking->theirs);
    write_log_put_writers(name_of(unpacking), writers, false);
}

void writers_note(struct unpacking *unpacking, const struct writers_facts *facts,
                  enum writers_verdict verdict)
{
    if (facts->writer.uses == 0 || facts->is_settled)
        return;
    if (unpacking->receiver.note.role != FILE_REMOVED)
        note_step(unpacking, (uint64_t)unpacking->theirs.st_size);
    if (verdict == WRITERS_CONFLICT) {
        report_conflict(unpacking, rival_of(unpacking), facts->ours);
        return;
    }
    note_returned(unpacking, facts);
    if (verdict == WRITERS_USUAL)
        accept_change(unpacking);
}

bool writers_judge_removal(struct unpacking *unpacking, enum ours ours)
{
    const struct writers_facts facts = gather_common(unpacking, ours);
    const bool is_conflict = writers_removal_conflicts(&facts);
    text_cut(&unpacking->other, 0);
    writers_note(unpacking, &facts, is_conflict ? WRITERS_CONFLICT : WRITERS_USUAL);
    return is_conflict;
}

/* The start in a result is by its host's clock, but a journal has no other. */
void writers_judge_in_place(struct unpacking *unpacking)
{
    const struct job *job = unpacking->job;
    const char *name = name_of(unpacking);
    const struct writers_facts common = gather_common(unpacking, OURS_UNKNOWN);
    struct file_writers writers = write_log_writers(name);
    struct in_place_facts facts = {.writer = common.writer, .is_beside = writers.is_beside};
    struct stat status;
    if (!writers_is_at_home(unpacking) || common.is_settled || common.writer.uses == 0)
        return;
    facts.has_overlap = writers.returned_job && writers.returned_job != unpacking->number &&
                        writers.returned_us >=
                            (job->assigned_us ? job->assigned_us : job->result.start_us);
    if (stat(name, &status) == 0) {
        note_step(unpacking, (uint64_t)status.st_size);
        facts.is_equal = facts.has_overlap && digest_is_known(writers.digest) &&
                         file_has_digest(name, &status, writers.digest);
    }
    if (!common.is_waived && writers_in_place_conflicts(&facts)) {
        report_conflict(unpacking, writers.returned_job, OURS_UNKNOWN);
        return;
    }
    add_writer(&writers, unpacking->number);
    write_log_put_writers(name, writers, false);
    accept_change(unpacking);
}
