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
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *name_of(const struct unpacking *unpacking)
{
    return unpacking->receiver.note.name.text;
}

/* Attempts have the same number if one may be a repetition of the other after a crash. That holds
 * for all that succeed, and in an attached run for the failures that were about to be logged. */
static uint64_t attempt_number(const struct unpacking *unpacking)
{
    const struct destination *to = unpacking->to;
    if (unpacking->has_succeeded || unpacking->job->has_bad_verdict || to->is_rejected)
        return 0;
    return !to->detached_us && to->fate == FATE_COUNTS ? 1 : unpacking->job->result.start_us;
}

uint64_t writers_change_key(const struct unpacking *unpacking)
{
    const struct strbuf *values = &unpacking->job->binding.values;
    const uint64_t key = hash_number(path_key(name_of(unpacking)), unpacking->number);
    return hash_number(hash_bytes(key, strbuf_text(values), values->length),
                       attempt_number(unpacking));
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

static bool is_text_line(const char *line, ssize_t length)
{
    for (ssize_t i = 0; i < length; i++)
        if ((unsigned char)line[i] < '\a')
            return false;
    return line[length - 1] == '\n';
}

/* True if the first line of |path| is also that of the file |added|, or without one occurs in
 * |path| again. The end of a binary header is unknown, so there an equal start counts. */
static bool repeats_first_line(const char *path, const char *added)
{
    FILE *file = fopen(path, "re"), *other = added ? fopen(added, "re") : file;
    char *first = nullptr, *line = nullptr;
    size_t first_room = 0, room = 0;
    const ssize_t length = file && other ? getline(&first, &first_room, file) : -1;
    bool is_repeated = false;
    for (ssize_t got; length > 0 && !is_repeated && (got = getline(&line, &room, other)) > 0;) {
        is_repeated = got == length && memcmp(line, first, (size_t)length) == 0;
        if (added) {
            is_repeated |= *line == *first && !is_text_line(line, got);
            break;
        }
    }
    free(first);
    free(line);
    if (added && other)
        (void)fclose(other);
    if (file)
        (void)fclose(file);
    return is_repeated;
}

static bool has_measured_nothing(struct writer writer)
{
    return writer.uses & USE_MEASURES && !writer.had_bytes;
}

static bool is_stale(const struct unpacking *unpacking, enum ours ours)
{
    const struct file_note *note = &unpacking->receiver.note;
    const bool has_continued = note->uses & USE_READS ||
                               (note->uses & USE_APPENDS && !(note->uses & USE_REPLACES));
    if (!note->source || !has_continued || note->sent_bytes == 0)
        return false;
    return ours == OURS_ABSENT ||
           (ours == OURS_OLDER && (uint64_t)unpacking->ours.st_size < note->sent_bytes);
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
    if (note->uses == 0 || placement->is_leftover)
        return (struct writers_facts){};
    struct writers_facts facts = gather_common(unpacking, placement->ours);
    facts.is_gone = is_absent && facts.writer.had_file && writers_is_at_home(unpacking);
    facts.can_join = !note->source && note->linked.length == 0 &&
                     (is_absent || S_ISREG(unpacking->ours.st_mode));
    facts.is_stale = is_stale(unpacking, facts.ours);
    facts.extends = facts.ours == OURS_OLDER && file_receiver_extends(&unpacking->receiver);
    facts.has_header = has_measured_nothing(facts.writer) && facts.can_join && !is_absent &&
                       repeats_first_line(unpacking->receiver.path.text,
                                          strbuf_text(&unpacking->receiver.draft));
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
    if (note->uses & USE_MEASURES)
        return "asked for the length of and then wrote";
    return note->uses & USE_APPENDS ? "appended to" : "changed";
}

static void describe_rival(const struct unpacking *unpacking, uint64_t rival, enum ours ours,
                           struct strbuf *text)
{
    if (is_stale(unpacking, ours))
        text_addf(text, "of which that host has an old version that you lack");
    else if (ours == OURS_OLDER)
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
    if (is_stale(unpacking, ours) && ours == OURS_ABSENT)
        text_addf(text, ". Remove it there, or write it below your working directory");
    else if (note->source && *note->name.text == '/' && ours == OURS_OLDER)
        text_addf(text, ". Write it below your working directory");
    else if (ours == OURS_OLDER)
        text_addf(text, ". Send your file along, or move it away");
    else
        text_addf(text, ". Give each %s a file of its own", is_call ? "call" : "job");
    if (ours != OURS_OLDER && note->uses & USE_APPENDS && !(note->uses & USE_READS) &&
        note->uses & (USE_MISSES | USE_FINDS | USE_MEASURES))
        text_addf(text, ", or write the header line beforehand");
    text_addf(text, "; if the versions may differ, pass ");
    text_addf(text, is_call ? "per_host=\"%s\"" : "--per-host '%s'", note->name.text);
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

/* The journal does not have what a job has added in the run's own directory. */
static void report_absent_part(const struct unpacking *unpacking, uint64_t job)
{
    text_addf(unpacking->to->conflicts,
              "%s lacks the changes of job %" PRIu64 ", which ran in the run's own directory; "
              "take the file from there%c",
              name_of(unpacking), job, 0);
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
    if (!writers_is_at_home(unpacking) && writers.job && !writers.returned_job &&
        kind == WRITER_APPENDS && !facts->is_waived)
        report_absent_part(unpacking, writers.job);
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

static void judge_from_afar(const struct unpacking *unpacking, const struct writers_facts *facts,
                            struct file_writers writers)
{
    static bool is_told;
    if (!is_told)
        display_say(unpacking->to->display,
                    "job %" PRIu64 " ran in the run's own directory, and files such as %s are only "
                    "there; next time name them with --return",
                    unpacking->number, name_of(unpacking));
    is_told = true;
    if (writers.returned_job && writer_kind_of(facts->writer) == WRITER_APPENDS &&
        !facts->is_waived)
        report_absent_part(unpacking, unpacking->number);
    add_writer(&writers, unpacking->number);
    write_log_put_writers(name_of(unpacking), writers, false);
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
    if (common.is_settled || common.writer.uses == 0)
        return;
    if (!writers_is_at_home(unpacking)) {
        judge_from_afar(unpacking, &common, writers);
        return;
    }
    facts.has_overlap = writers.returned_job && writers.returned_job != unpacking->number &&
                        writers.returned_us >=
                            (job->assigned_us ? job->assigned_us : job->result.start_us);
    facts.is_equal = facts.has_overlap && digest_is_known(writers.digest) &&
                     stat(name, &status) == 0 && file_has_digest(name, &status, writers.digest);
    facts.has_header = facts.has_overlap && has_measured_nothing(facts.writer) &&
                       repeats_first_line(name, nullptr);
    if (!common.is_waived && writers_in_place_conflicts(&facts)) {
        report_conflict(unpacking, writers.returned_job, OURS_UNKNOWN);
        return;
    }
    add_writer(&writers, unpacking->number);
    write_log_put_writers(name, writers, false);
    accept_change(unpacking);
}
