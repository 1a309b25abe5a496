/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares the draft with ours, and ours with what the run has sent and stored. */
#include "run/storing/placement_facts.h"

#include "base/hash.h"
#include "base/names.h"
#include "base/time_units.h"
#include "os/inventory.h"
#include "run/util/tree.h"

#include <string.h>

enum { CLOCK_TICK_US = 50 * US_PER_MS, COARSE_TICK_US = 2 * US_PER_S };

/* ---- times ---- */

/* Some disks store whole seconds. If jobs run on this computer, the start of the run is then
 * rounded down, because a file that such a job wrote in the first second would look older. */
void placement_set_clock(struct unpacking *unpacking, struct draft_clock clock)
{
    const uint64_t disk_us = clock.disk_ns / NS_PER_US;
    const bool is_coarse = clock.disk_ns % NS_PER_S == 0;
    const uint64_t tick_us = CLOCK_TICK_US + (is_coarse ? COARSE_TICK_US : 0);
    const bool is_our_clock = disk_us + tick_us >= clock.before_us && disk_us <= clock.after_us;
    unpacking->skew_us = is_our_clock ? 0 : disk_us - clock.after_us;
    unpacking->began_us = clock.after_us + unpacking->skew_us - clock.run_us;
    if (is_coarse && !unpacking->options->no_local)
        unpacking->began_us -= unpacking->began_us % US_PER_S;
}

/* When others have last changed the file, since 1970. A new or lost name sets its ctime too. */
static uint64_t changed_us(const struct unpacking *unpacking, const struct stat *status)
{
    if (keyset_has(&unpacking->stored->relinked, file_stamp(status)))
        return file_written_us(status);
    return file_ctime_ns(status) / NS_PER_US;
}

/* The start of the run by the disk's clock; a detached run has begun before this process. */
static uint64_t start_us(const struct unpacking *unpacking)
{
    const uint64_t detached_us = unpacking->to->detached_us;
    return detached_us ? detached_us + unpacking->skew_us : unpacking->began_us;
}

static bool is_of_this_run(const struct unpacking *unpacking)
{
    return changed_us(unpacking, &unpacking->ours) >= unpacking->began_us ||
           (unpacking->to->is_resumed && unpacking->receiver.note.is_common) ||
           keyset_has(&unpacking->stored->inodes, inode_key(&unpacking->ours));
}

/* True if ours was written after the job's end. A detached run may deliver days later. */
static bool is_newer(const struct unpacking *unpacking)
{
    const struct result *result = &unpacking->job->result;
    return unpacking->to->detached_us &&
           !keyset_has(&unpacking->stored->inodes, inode_key(&unpacking->ours)) &&
           file_written_us(&unpacking->ours) >
               MAX_OF(result->start_us + result->run_us, unpacking->to->detached_us) +
                   unpacking->skew_us;
}

/* ---- contents ---- */

uint64_t placement_source_key(const struct unpacking *unpacking, const struct stat *status)
{
    const uint64_t host = path_key(unpacking->job->host);
    return hash_number(hash_number(host, unpacking->receiver.note.source), file_stamp(status));
}

static bool has_same_source(const struct unpacking *unpacking)
{
    return unpacking->receiver.note.source &&
           keyset_has(&unpacking->stored->sources,
                      placement_source_key(unpacking, &unpacking->ours));
}

/* Outside their trees jobs also find what others are still writing, perhaps on a disk that we
 * share. True if ours is that very file, in the same or a later state. */
static bool is_outdated(const struct unpacking *unpacking)
{
    const struct file_receiver *receiver = &unpacking->receiver;
    const struct stat *ours = &unpacking->ours, *theirs = &unpacking->theirs;
    const bool is_as_old = file_mtime_ns(ours) == file_mtime_ns(theirs);
    if (!receiver->note.source || file_mtime_ns(ours) < file_mtime_ns(theirs))
        return false;
    if (has_same_source(unpacking))
        return !is_as_old || file_receiver_is_there(receiver, true);
    if (ours->st_ino == receiver->note.inode)
        return file_receiver_is_there(receiver, true);
    return is_as_old && receiver->note.role == FILE_MATCHED &&
           file_receiver_is_there(receiver, false);
}

/* True if the draft shows a file in its place at an earlier time than ours. A pattern may also have
 * found it there as another job's failed attempt had left it. */
static bool is_changed_in_place(const struct unpacking *unpacking)
{
    const struct destination *to = unpacking->to;
    const struct file_note *note = &unpacking->receiver.note;
    if (!note->is_in_place || file_mtime_ns(&unpacking->ours) <= note->mtime_ns)
        return false;
    return (*note->name.text == '/' ? to->is_own_computer : to->is_own_folder) ||
           (note->role == FILE_MATCHED &&
            keyset_has(&unpacking->stored->inodes, inode_key(&unpacking->ours)));
}

static bool brings_nothing(const struct unpacking *unpacking)
{
    const struct file_receiver *receiver = &unpacking->receiver;
    if (is_changed_in_place(unpacking))
        return true;
    if (receiver->note.role == FILE_UNCHANGED)
        return is_of_this_run(unpacking) || file_receiver_is_there(receiver, false);
    return S_ISLNK(receiver->note.mode) ? file_receiver_is_there(receiver, false)
                                        : is_outdated(unpacking);
}

/* A job may have changed only the mode of its file, or have parted it from its other names. */
static bool is_equal(const struct unpacking *unpacking)
{
    const struct stat *ours = &unpacking->ours, *theirs = &unpacking->theirs;
    const bool was_sent = unpacking->receiver.note.sent_mtime_ns == file_mtime_ns(ours);
    return S_ISREG(ours->st_mode) && ours->st_size == theirs->st_size &&
           !(was_sent && (ours->st_mode != theirs->st_mode || ours->st_nlink > 1)) &&
           file_receiver_is_there(&unpacking->receiver, false);
}

bool placement_is_torn(const struct unpacking *unpacking, const char *path,
                       const struct stat *status)
{
    return (unpacking->to->detached_us || unpacking->options->resumes) &&
           file_ctime_ns(status) / NS_PER_US < unpacking->began_us &&
           !keyset_has(&unpacking->stored->inodes, inode_key(status)) &&
           file_receiver_is_torn(&unpacking->receiver, path);
}

/* ---- the writer of ours ---- */

enum kinship placement_kinship(const struct unpacking *unpacking, const struct stat *ours)
{
    const struct destination *to = unpacking->to;
    return to->kinship ? to->kinship(to->context, &unpacking->receiver.note, ours) : KIN_UNKNOWN;
}

bool placement_is_own_failure(const struct unpacking *unpacking, const struct stat *status)
{
    return keyset_has(&unpacking->stored->failed_by_job,
                      hash_number(file_stamp(status), unpacking->number));
}

/* A file that has changed in this run and kept its old time may not be the one that was sent. */
static bool is_as_sent(const struct unpacking *unpacking)
{
    const struct file_note *note = &unpacking->receiver.note;
    if (!note->sent_mtime_ns || note->sent_mtime_ns != file_mtime_ns(&unpacking->ours) ||
        S_ISDIR(unpacking->ours.st_mode))
        return false;
    if (note->role != FILE_NEW)
        return note->sent_mtime_ns != note->mtime_ns;
    return unpacking->to->detached_us || !is_of_this_run(unpacking) ||
           note->sent_mtime_ns / NS_PER_US + CLOCK_TICK_US >= unpacking->began_us;
}

/* A file of --return may also replace a link, and a file of the folder into which it is fetched. */
static bool is_older(const struct unpacking *unpacking)
{
    const struct file_note *note = &unpacking->receiver.note;
    const struct stat *ours = &unpacking->ours;
    if (note->role != FILE_NEW)
        return !S_ISDIR(ours->st_mode) && !is_of_this_run(unpacking) && !is_newer(unpacking);
    if (note->sent_mtime_ns || !S_ISREG(ours->st_mode))
        return false;
    if (!unpacking->to->detached_us)
        return !is_of_this_run(unpacking);
    return unpacking->to->is_own_folder && changed_us(unpacking, ours) < start_us(unpacking);
}

static enum ours classify_by_writer(const struct unpacking *unpacking)
{
    const struct stat *ours = &unpacking->ours;
    const struct stored_files *stored = unpacking->stored;
    const bool is_confirmed = keyset_has(&stored->confirmed, file_stamp(ours));
    if (placement_is_own_failure(unpacking, ours) && !is_confirmed)
        return OURS_OWN_FAILURE;
    if (is_as_sent(unpacking))
        return OURS_AS_SENT;
    if (keyset_has(&stored->failed, file_stamp(ours)) && !is_confirmed)
        return OURS_OTHER_FAILURE;
    if (is_older(unpacking))
        return unpacking->receiver.note.sent_mtime_ns ? OURS_AS_SENT : OURS_OLDER;
    if (S_ISREG(ours->st_mode) && ours->st_size == 0 && unpacking->job->binding.attempt > 1 &&
        !unpacking->options->no_local) /* an attempt in the folder itself has left it */
        return OURS_OWN_FAILURE;
    return keyset_has(&stored->inodes, inode_key(ours)) ? OURS_STORED : OURS_UNKNOWN;
}

static enum ours classify_ours(const struct unpacking *unpacking)
{
    static const enum ours by_kinship[] = {
        [KIN_SENT] = OURS_AS_SENT, [KIN_OWN] = OURS_CONTINUED, [KIN_SYNCED] = OURS_SYNCED};
    const struct file_receiver *receiver = &unpacking->receiver;
    if (!receiver->note.sent_mtime_ns && !is_changed_in_place(unpacking) &&
        placement_is_torn(unpacking, receiver->path.text, &unpacking->ours))
        return OURS_TORN;
    if (brings_nothing(unpacking))
        return OURS_UP_TO_DATE;
    if (is_equal(unpacking))
        return OURS_EQUAL;
    if (has_same_source(unpacking))
        return file_receiver_extends(receiver) ? OURS_CONTINUED : OURS_AS_SENT;
    const enum kinship kinship = placement_kinship(unpacking, &unpacking->ours);
    return kinship == KIN_UNKNOWN ? classify_by_writer(unpacking) : by_kinship[kinship];
}

/* ---- theirs ---- */

bool placement_is_journal(const struct file_receiver *receiver, char database[PATH_BYTES])
{
    const char *name = strbuf_text(&receiver->path), *dash = strrchr(name, '-');
    path_format(database, "%.*s", dash ? (int)(dash - name) : 0, name);
    return dash && is_one_of(dash, NAMES("-wal", "-journal"));
}

bool placement_meets_database(const struct unpacking *unpacking, char database[PATH_BYTES],
                              struct stat *status)
{
    return unpacking->receiver.note.role == FILE_NEW && unpacking->theirs.st_size > 0 &&
           placement_is_journal(&unpacking->receiver, database) && stat(database, status) == 0 &&
           !keyset_has(&unpacking->stored->names_by_job,
                       hash_number(path_key(database), unpacking->number));
}

/* A journal would be applied to any file that has the name of its database. */
static bool is_misfit(const struct unpacking *unpacking)
{
    char database[PATH_BYTES];
    struct stat status;
    return placement_meets_database(unpacking, database, &status) &&
           file_written_us(&status) >= start_us(unpacking);
}

static bool is_contested(const struct unpacking *unpacking)
{
    const struct destination *to = unpacking->to;
    const struct options *options = unpacking->options;
    const struct file_note *note = &unpacking->receiver.note;
    return to->has_several_jobs && to->is_own_folder && !options->no_local &&
           (!options->workdir || str_equal(options->workdir, ".")) && note->is_common &&
           note->role == FILE_NAMED && S_ISREG(note->mode) && unpacking->has_succeeded;
}

static void describe_ours(const struct unpacking *unpacking, struct placement_facts *facts)
{
    const struct file_note *note = &unpacking->receiver.note;
    const struct stat *ours = &unpacking->ours;
    facts->ours = classify_ours(unpacking);
    facts->is_recent = is_of_this_run(unpacking);
    facts->is_newer = is_newer(unpacking);
    facts->may_be_attempt = S_ISREG(ours->st_mode) && !facts->is_newer &&
                            (facts->is_detached ? file_written_us(ours) >= start_us(unpacking)
                                                : facts->is_recent);
    facts->is_jobs_own = note->sent_mtime_ns == file_mtime_ns(ours) ||
                         placement_is_own_failure(unpacking, ours);
    facts->has_returned = keyset_has(&unpacking->stored->names, path_key(note->name.text));
}

struct placement_facts placement_gather(struct unpacking *unpacking)
{
    const struct file_note *note = &unpacking->receiver.note;
    const struct job *job = unpacking->job;
    const bool is_empty = unpacking->theirs.st_size == 0;
    struct placement_facts facts = {
        .is_asked = note->role != FILE_NEW,
        .is_common = note->is_common,
        .is_contested = is_contested(unpacking),
        .is_in_place = note->is_in_place,
        .is_withheld = note->sent_mtime_ns == SENT_WITHHELD,
        .is_misfit = is_misfit(unpacking),
        .is_leftover = is_empty && unpacking->to->fate == FATE_MOVED &&
                       failed_files_is_written(job->result.start_us, note->mtime_ns),
        .has_succeeded = unpacking->has_succeeded,
        .is_repeated = job->binding.attempt > 1 || job->is_retried,
        .is_detached = unpacking->to->detached_us != 0,
        .has_local_jobs = !unpacking->options->no_local};
    if (lstat(unpacking->receiver.path.text, &unpacking->ours) == 0)
        describe_ours(unpacking, &facts);
    return facts;
}
