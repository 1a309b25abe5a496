/* SPDX-License-Identifier: BSD-3-Clause */
/* Gathers the facts about a draft, carries out the decision, and notes what it has stored. */
#include "run/storing/placement.h"

#include "base/hash.h"
#include "base/mem.h"
#include "base/program.h"
#include "os/ignore.h"
#include "os/inventory.h"
#include "run/storing/appending.h"
#include "run/storing/placement_facts.h"
#include "run/storing/result_log.h"
#include "run/storing/writers.h"
#include "run/util/tree.h"
#include "system/open_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define OWN_NAME "; give each job a name of its own"

enum { TOLD_MAX = 20 };

static const struct {
    const char *cause, *remedy;
} sidelines[TELL_COUNT] = {
    [TELL_TAKEN] = {"the file of that name here has changed meanwhile or is not a plain file", ""},
    [TELL_SHARED] = {"that name was written before in this run", OWN_NAME},
    [TELL_CONTESTED] = {"jobs on this computer may overwrite that name", OWN_NAME},
    [TELL_JOURNAL] = {"another job has changed its database",
                      "; give each job a database of its own"},
    [TELL_WITHHELD] = {"its copy lacked your file of that name",
                       "; add a link to that file or its directory"},
    [TELL_OPEN] = {"a process on this computer has the file of that name open", ""}};

/* These last as long as the process. */
static struct stored_files stored;
static struct {
    uint64_t counts[TELL_COUNT], removal_count, repository_count;
    /* By job: a word list of the backups of the files that its failed attempts have replaced. */
    struct map displaced;
} news;

static uint64_t job_key(uint64_t job, const char *name)
{
    return hash_number(path_key(name), job);
}

static void mark_failed(const struct unpacking *unpacking, const struct stat *status)
{
    keyset_add(&stored.failed, file_stamp(status));
    keyset_add(&stored.failed_by_job, hash_number(file_stamp(status), unpacking->number));
}

void placement_begin(struct unpacking *unpacking)
{
    unpacking->stored = &stored;
    for (struct failed_file file = {0}; failed_files_next(&unpacking->failed.list, &file);)
        if (file.command == unpacking->failed.command)
            keyset_add(&stored.failed_by_job, hash_number(file.stamp, unpacking->number));
}

void placement_end(const struct unpacking *unpacking)
{
    struct strbuf *backups = map_get(&news.displaced, unpacking->number);
    if (!backups || fate_is_continued(unpacking->to->fate) ||
        unpacking->to->fate == FATE_SUPERSEDED)
        return;
    WORDS_EACH(kept, backups)
        if (!unpacking->has_succeeded)
            failed_files_note_replaced(unpacking->to->detached_us, kept);
    strbuf_fini(backups);
    mem_free(map_remove(&news.displaced, unpacking->number));
}

/* As replaced_move(), when the job's files are on the disk. */
static int move_ours(struct unpacking *unpacking, struct replacement *replacement)
{
    WORDS_EACH(path, &unpacking->unsynced)
        if (file_sync(path) < 0 && errno != ENOENT && errno != EACCES)
            return -1;
    strbuf_fini(&unpacking->unsynced);
    replacement->run_us = unpacking->to->detached_us;
    if (replacement->seen->st_nlink > 1)
        keyset_add(&stored.relinked, file_stamp(replacement->seen));
    return replaced_move(replacement);
}

/* ---- messages ---- */

static const char *author_of(const struct unpacking *unpacking)
{
    static char job[32];
    str_format(job, sizeof(job), "job %" PRIu64, unpacking->number);
    return unpacking->to->kinship ? "a task" : job;
}

/* Shows the first TOLD_MAX warnings that |count| counts, and puts the others into a file. */
static void warn(const struct unpacking *unpacking, uint64_t *count, const char *text)
{
    const struct destination *to = unpacking->to;
    char list[PATH_BYTES];
    if (++*count <= TOLD_MAX || !replaced_add_line(to->detached_us, "warnings", text))
        display_say(to->display, "%s", text);
    else if (*count == TOLD_MAX + 1)
        display_say(to->display, "further files are treated in this way; %s names them",
                    replaced_list_path(to->detached_us, "warnings", list));
}

/* The warning begins with the job and its file. */
PRINTF_LIKE(3, 4)
static void warn_of_file(const struct unpacking *unpacking, uint64_t *count, const char *format,
                         ...)
{
    char text[3 * PATH_BYTES];
    const struct file_note *note = &unpacking->receiver.note;
    const size_t length = str_format(text, sizeof(text), "%s %s %s on %s", author_of(unpacking),
                                     note->role == FILE_REMOVED ? "removed" : "wrote",
                                     note->name.text, unpacking->job->host);
    va_list args;
    va_start(args, format);
    str_format_args(text + length, sizeof(text) - length, format, args);
    va_end(args);
    warn(unpacking, count, text);
}

/* For news that needs no action, and only for the first file. */
static void remark_on_file(const struct unpacking *unpacking, uint64_t *count, const char *rest)
{
    char text[PATH_BYTES];
    if (++*count == 1)
        display_remark(unpacking->to->display,
                       path_format(text, "%s wrote %s on %s%s", author_of(unpacking),
                                   unpacking->receiver.note.name.text, unpacking->job->host, rest));
}

static void tell_beside(const struct unpacking *unpacking, enum placement_message message)
{
    const char *name = unpacking->receiver.note.name.text, *host = unpacking->job->host;
    const char *worker = unpacking->to->kinship ? "task" : "job";
    struct strbuf text = {0};
    if (message != TELL_BOTH_CHANGED) {
        warn_of_file(unpacking, &news.counts[message], ", but %s, so it is stored as %s%s",
                     sidelines[message].cause, unpacking->other.text, sidelines[message].remedy);
        return;
    }
    text_addf(&text,
              "%s has changed both here and on %s; the version from %s is stored as %s; merge them "
              "if you have edited %s; if several %ss write it, give each %s its own file",
              name, host, host, unpacking->other.text, name, worker, worker);
    warn(unpacking, &news.counts[message], text.text);
    strbuf_fini(&text);
}

/* A writer may have come in the last moment, and .pvm-replaced may have refused the old file. */
static void tell_replaced(const struct unpacking *unpacking, const struct replacement *old,
                          enum placement_message message)
{
    char rest[PATH_BYTES];
    uint64_t *count = &news.counts[TELL_DISPLACED];
    if (message == TELL_DISPLACED || old->is_touched) {
        warn_of_file(
            unpacking, count,
            "; what you, an earlier attempt or another job had written under that name is now %s",
            old->kept);
    } else if (!str_has_prefix(old->kept, IGNORE_REPLACED)) {
        warn_of_file(unpacking, count, "; the old file is now %s", old->kept);
    } else if (message == TELL_UNSEEN) {
        path_format(
            rest,
            " without being sent yours, which is now %s; further such files go to that "
            "directory too. If jobs need the old content, send it in the copy of this directory%s",
            old->kept, unpacking->to->kinship ? "" : " or with --basefile");
        remark_on_file(unpacking, &news.counts[TELL_UNSEEN], rest);
    }
}

/* ---- beside its place ---- */

static int offer_as(struct unpacking *unpacking, const char *path)
{
    if (S_ISDIR(unpacking->receiver.note.mode))
        return mkdir(path, (unpacking->receiver.note.mode & 0777) | S_IRWXU);
    struct stat status;
    if (lstat(path, &status) == 0 && placement_is_torn(unpacking, path, &status))
        move_ours(unpacking,
                  &(struct replacement){.kind = REPLACED_CHANGED, .path = path, .seen = &status});
    return file_receiver_offer(&unpacking->receiver, path);
}

static bool is_failed_work(const struct unpacking *unpacking)
{
    return !unpacking->has_succeeded && unpacking->receiver.note.role == FILE_NEW;
}

/* Stores the draft among the backups of failed attempts, and sets |other|. */
static int offer_to_backups(struct unpacking *unpacking)
{
    struct replacement attempt = {.kind = REPLACED_ATTEMPT,
                                  .path = unpacking->receiver.path.text,
                                  .run_us = unpacking->to->detached_us};
    if (replaced_choose_name(&attempt) < 0)
        return -1;
    text_cut(&unpacking->other, 0);
    text_addf(&unpacking->other, "%s", attempt.kept);
    return offer_as(unpacking, attempt.kept);
}

/* Sets |other|. */
static int offer_beside(struct unpacking *unpacking)
{
    const char *ending = is_failed_work(unpacking) ? FAILED_ENDING : ".job";
    struct strbuf *other = &unpacking->other;
    int status = -1;
    if (fate_is_continued(unpacking->to->fate) && offer_to_backups(unpacking) >= 0)
        return 0;
    for (unsigned turn = 1; turn == 1 || (status < 0 && errno == EEXIST); turn++) {
        text_cut(other, 0);
        text_addf(other, "%s%s%" PRIu64, unpacking->receiver.path.text, ending, unpacking->number);
        if (turn > 1)
            text_addf(other, "-%u", turn);
        status = offer_as(unpacking, other->text);
    }
    if (status >= 0) {
        words_add(&unpacking->to->syncs->paths, other->text);
        keyset_add(&stored.names, path_key(other->text));
    }
    return status;
}

static bool is_contest(const struct unpacking *unpacking, enum placement_message message)
{
    return unpacking->to->note_contest && S_ISREG(unpacking->receiver.note.mode) &&
           S_ISREG(file_mode(unpacking->receiver.path.text)) &&
           (message == TELL_SHARED || message == TELL_BOTH_CHANGED || message == TELL_TAKEN);
}

static int store_beside(struct unpacking *unpacking, enum placement_message message)
{
    if (offer_beside(unpacking) < 0)
        return -1;
    if (is_contest(unpacking, message))
        unpacking->to->note_contest(unpacking->to->context, unpacking->receiver.note.name.text);
    else
        tell_beside(unpacking, message);
    return 0;
}

/* ---- in its place ---- */

/* Gives the name to the draft, or stores that beside a file that is open. */
static int replace_ours(struct unpacking *unpacking, struct placement_decision decision)
{
    const struct file_receiver *receiver = &unpacking->receiver;
    struct replacement old = {.kind = decision.backup,
                              .path = receiver->path.text,
                              .seen = &unpacking->ours,
                              .draft = receiver->draft.text};
    if (move_ours(unpacking, &old) < 0)
        return errno == EBUSY ? store_beside(unpacking, TELL_OPEN) : -1;
    if (old.kind == REPLACED_GROWN)
        return 0;
    words_add(&unpacking->to->syncs->paths, old.kept);
    if (!unpacking->has_succeeded && !keyset_has(&stored.failed, file_stamp(&unpacking->ours)))
        words_add(entry_make(&news.displaced, unpacking->number, sizeof(struct strbuf)), old.kept);
    if (old.kind == REPLACED_BESIDE)
        keyset_add(&stored.names, path_key(old.kept));
    tell_replaced(unpacking, &old, decision.message);
    return 0;
}

/* A database that gets a journal counts as changed for the other jobs. */
static void claim_database(const struct unpacking *unpacking)
{
    char database[PATH_BYTES];
    struct stat status;
    if (unpacking->to->is_checkpoint || !placement_meets_database(unpacking, database, &status))
        return;
    utimensat(AT_FDCWD, database, NULL, 0);
    keyset_add(&stored.inodes, inode_key(&status));
}

/* A job on this computer may have taken a free name just now. */
static int store_under_name(struct unpacking *unpacking, struct placement_decision decision,
                            bool is_taken)
{
    struct file_receiver *receiver = &unpacking->receiver;
    claim_database(unpacking);
    if (receiver->note.source && receiver->note.role != FILE_NEW)
        keyset_add(&stored.sources, placement_source_key(unpacking, &unpacking->theirs));
    if (is_taken)
        return replace_ours(unpacking, decision);
    const int status = file_receiver_offer(receiver, receiver->path.text);
    return status < 0 && errno == EEXIST ? store_beside(unpacking, TELL_BOTH_CHANGED) : status;
}

/* A hard link would not do: a job that overwrites the name would change the stored file too. */
static int copy_to_name(struct unpacking *unpacking, enum replaced_kind backup, bool is_taken)
{
    const struct file_receiver *receiver = &unpacking->receiver;
    struct file_receiver copy = {.fd = -1};
    text_addf(&copy.path, "%s", receiver->path.text);
    text_addf(&copy.draft, "%s.copy", receiver->draft.text);
    int status = file_copy(receiver->draft.text, copy.draft.text, unpacking->theirs.st_mode,
                           receiver->note.mtime_ns);
    words_add(&unpacking->unsynced, copy.draft.text);
    if (status == 0 && is_taken)
        status = move_ours(unpacking, &(struct replacement){.kind = backup,
                                                            .path = copy.path.text,
                                                            .seen = &unpacking->ours,
                                                            .draft = copy.draft.text});
    else if (status == 0)
        status = file_receiver_offer(&copy, copy.path.text);
    const int cause = errno;
    file_receiver_fini(&copy);
    errno = cause;
    return status < 0 && errno != EEXIST && errno != EBUSY ? -1 : 0;
}

/* Ours counts as this job's from now on. */
static void adopt_equal(const struct unpacking *unpacking, struct placement_decision decision)
{
    keyset_add(&stored.inodes, inode_key(&unpacking->ours));
    if (unpacking->has_succeeded)
        keyset_add(&stored.confirmed, file_stamp(&unpacking->ours));
    if (decision.action == PLACEMENT_TOUCH)
        file_receiver_touch(&unpacking->receiver);
}

static int carry_out(struct unpacking *unpacking, const struct placement_facts *facts,
                     struct placement_decision decision)
{
    const bool is_taken = facts->ours != OURS_ABSENT;
    if (decision.action == PLACEMENT_DROP || decision.action == PLACEMENT_TOUCH) {
        if (facts->ours == OURS_EQUAL && !facts->is_newer)
            adopt_equal(unpacking, decision);
        return 0;
    }
    keyset_add(&stored.inodes, inode_key(&unpacking->theirs));
    if (decision.action == PLACEMENT_NAME)
        return store_under_name(unpacking, decision, is_taken);
    if (decision.action == PLACEMENT_BOTH && copy_to_name(unpacking, decision.backup, is_taken) < 0)
        return -1;
    return store_beside(unpacking, decision.message);
}

/* How the stored file relates to the draft, if it is not that file itself. */
enum likeness {
    LIKE_EQUAL,     /* it was there already */
    LIKE_REWRITTEN, /* the same, and it is an earlier failure's file */
    LIKE_APPENDED,  /* it has become equal by the job's appends */
    LIKE_JOINED     /* it has these, and also what others have written */
};

static void note_stored(struct unpacking *unpacking, enum likeness likeness)
{
    const struct destination *to = unpacking->to;
    const bool has_name = unpacking->other.length == 0;
    const char *path = has_name ? unpacking->receiver.path.text : unpacking->other.text;
    const char *name = unpacking->receiver.note.name.text;
    const uint64_t job = unpacking->number;
    struct stat status;
    keyset_add(&stored.names, path_key(name));
    if (has_name)
        keyset_add(&stored.names_by_job, job_key(job, name));
    if (lstat(path, &status) < 0)
        return;
    const bool is_draft = status.st_ino == unpacking->theirs.st_ino || likeness == LIKE_APPENDED;
    const uint64_t size_bytes = (uint64_t)MIN_OF(status.st_size, unpacking->theirs.st_size);
    keyset_add(&stored.states, file_stamp(&status));
    if (has_name)
        keyset_add(&stored.states_by_job, hash_number(file_stamp(&status), job));
    if (likeness >= LIKE_APPENDED) {
        keyset_add(&stored.inodes, inode_key(&status));
        keyset_add(&stored.joined_by_job, job_key(job, name));
    }
    if (to->note)
        to->note(to->context, &(struct returned_file){
                                  job, job_key(job, name), size_bytes, path, name, is_draft,
                                  unpacking->receiver.note.uses != 0, likeness == LIKE_JOINED});
    if (!unpacking->has_succeeded && has_name && (is_draft || likeness == LIKE_REWRITTEN)) {
        mark_failed(unpacking, &status);
        failed_files_add(&unpacking->failed, path);
    }
}

static int store_by_facts(struct unpacking *unpacking, const struct placement_facts *facts)
{
    const struct placement_decision decision = placement_decide(facts);
    if (decision.action == PLACEMENT_TOUCH || decision.action == PLACEMENT_BOTH)
        result_log_add_name(unpacking->receiver.path.text);
    if (carry_out(unpacking, facts, decision) < 0)
        return -1;
    const bool is_rewritten = decision.action == PLACEMENT_TOUCH &&
                              placement_is_own_failure(unpacking, &unpacking->ours);
    if (!facts->is_leftover)
        note_stored(unpacking, is_rewritten ? LIKE_REWRITTEN : LIKE_EQUAL);
    return 0;
}

static int store_appended(struct unpacking *unpacking)
{
    const enum appended outcome = appending_join(unpacking);
    if (outcome == APPENDED_NOT)
        return -1;
    note_stored(unpacking, outcome == APPENDED_ALONE ? LIKE_APPENDED : LIKE_JOINED);
    return 0;
}

static int store_conflicting(struct unpacking *unpacking)
{
    keyset_add(&stored.inodes, inode_key(&unpacking->theirs));
    if (offer_beside(unpacking) < 0)
        return -1;
    note_stored(unpacking, LIKE_EQUAL);
    return 0;
}

/* If ours is open, or has changed at the last moment, theirs does not get the name after all. */
int placement_store(struct unpacking *unpacking)
{
    text_cut(&unpacking->other, 0);
    if (lstat(unpacking->receiver.draft.text, &unpacking->theirs) < 0)
        return -1;
    const struct placement_facts facts = placement_gather(unpacking);
    struct writers_facts writers = writers_gather(unpacking, &facts);
    enum writers_verdict verdict = writers_decide(&writers);
    int status;
    result_log_add_file(&unpacking->theirs);
    if (verdict == WRITERS_JOIN)
        status = store_appended(unpacking);
    else if (verdict == WRITERS_CONFLICT)
        status = store_conflicting(unpacking);
    else
        status = store_by_facts(unpacking, &facts);
    if (status < 0)
        return -1;
    if (unpacking->other.length > 0 && writers_knows_ours(&writers) && !facts.is_contested) {
        writers.ours = OURS_UNKNOWN;
        verdict = writers_decide(&writers) == WRITERS_USUAL ? verdict : WRITERS_CONFLICT;
    }
    writers_note(unpacking, &writers, verdict);
    return 0;
}

void placement_link(const struct unpacking *unpacking, const char *path, const char *other)
{
    struct stat status, first;
    if (!keyset_has(&stored.names_by_job, job_key(unpacking->number, path)) ||
        lstat(path, &status) < 0 || lstat(other, &first) < 0 || status.st_ino == first.st_ino ||
        status.st_mode != first.st_mode)
        return;
    if (!open_file_is_written(path) && file_sync(other) == 0 && files_join(path, other))
        keyset_add(&stored.relinked, file_stamp(&first));
}

/* ---- files that the job has removed ---- */

/* A link of the user's may lead to another directory, whose files must stay. */
static bool is_behind_link(const char *name)
{
    char path[PATH_BYTES];
    str_copy(path, sizeof(path), name);
    for (char *slash; (slash = strrchr(path, '/'));) {
        *slash = '\0';
        if (S_ISLNK(file_mode(path)))
            return true;
    }
    return false;
}

/* A folder stays if it holds other files. */
void placement_remove(struct unpacking *unpacking)
{
    const struct file_note *note = &unpacking->receiver.note;
    struct stat ours;
    struct replacement removal = {.kind = REPLACED_REMOVED, .path = note->name.text, .seen = &ours};
    const char *cause = NULL;
    if (*removal.path == '/')
        return;
    if (lstat(removal.path, &ours) < 0) {
        writers_judge_removal(unpacking, OURS_ABSENT);
        return;
    }
    result_log_add_name(removal.path);
    if (placement_kinship(unpacking, &ours) == KIN_SYNCED)
        removal.kind = REPLACED_SYNCED;
    const bool has_changed = file_mtime_ns(&ours) != note->sent_mtime_ns &&
                             !placement_is_own_failure(unpacking, &ours);
    if (writers_judge_removal(unpacking, has_changed ? OURS_UNKNOWN : OURS_AS_SENT))
        return;
    if ((note->linked.length == 0 && is_behind_link(removal.path)) ||
        (S_ISLNK(ours.st_mode) && has_changed))
        cause = "a link leads to it here";
    else if (!S_ISDIR(ours.st_mode) && has_changed)
        cause = "it has changed here meanwhile";
    else if (placement_kinship(unpacking, &ours) == KIN_OWN)
        cause = unlink(removal.path) < 0 ? strerror(errno) : NULL;
    else if (move_ours(unpacking, &removal) < 0 && !S_ISDIR(ours.st_mode))
        cause = errno == EBUSY ? sidelines[TELL_OPEN].cause : strerror(errno);
    if (cause && note->uses && !has_changed)
        text_addf(unpacking->to->conflicts,
                  "%s removed %s on %s, but it cannot be removed here: %s; remove it yourself%c",
                  author_of(unpacking), note->name.text, unpacking->job->host, cause, 0);
    else if (cause)
        warn_of_file(unpacking, &news.removal_count, ", but it stays: %s", cause);
}

/* ---- folders ---- */

static void divert_folder(struct unpacking *unpacking, const char *diversion)
{
    text_cut(&unpacking->diverted, 0);
    text_cut(&unpacking->diversion, 0);
    text_addf(&unpacking->diverted, "%s/", unpacking->receiver.note.name.text);
    text_addf(&unpacking->diversion, "%s", diversion);
}

static int store_folder_beside(struct unpacking *unpacking, enum placement_message message)
{
    if (make_parents(unpacking->receiver.path.text) < 0 || store_beside(unpacking, message) < 0)
        return -1;
    divert_folder(unpacking, unpacking->other.text);
    return 0;
}

static bool is_new_repository(const struct file_note *note)
{
    return note->role == FILE_NEW && !note->sent_mtime_ns &&
           ignore_is_version_control(program_last_name(note->name.text));
}

/* A job that was sent no repository begins one of its own, which must not mix with the user's. */
static void leave_repository(struct unpacking *unpacking)
{
    if (news.repository_count == 0)
        warn_of_file(unpacking, &news.repository_count,
                     ", which is not brought back, because you have your own; run version control "
                     "on this computer");
    divert_folder(unpacking, "");
}

/* True if the repository of a failed attempt has had the name |path|, and has given way. */
static bool move_failed_repository(struct unpacking *unpacking, const char *path)
{
    struct stat ours;
    if (lstat(path, &ours) < 0 || !keyset_has(&stored.failed, file_stamp(&ours)))
        return false;
    const bool is_own = placement_is_own_failure(unpacking, &ours);
    struct replacement old = {.kind = is_own ? REPLACED_ATTEMPT : REPLACED_BESIDE,
                              .path = path,
                              .run_us = unpacking->to->detached_us};
    if (!is_own && !unpacking->has_succeeded)
        return false;
    if (replaced_choose_name(&old) < 0 || rename(path, old.kept) < 0)
        return false;
    tell_replaced(unpacking, &old, is_own ? TELL_NOTHING : TELL_DISPLACED);
    return true;
}

/* A repository is stored whole, under its name or beside it. */
int placement_make_folder(struct unpacking *unpacking, const char *path)
{
    const bool is_repository = !unpacking->is_diverted &&
                               is_new_repository(&unpacking->receiver.note);
    if (is_repository && placement_has_name(path) && !move_failed_repository(unpacking, path))
        return store_folder_beside(unpacking, TELL_SHARED);
    if (is_repository)
        keyset_add(&stored.names, path_key(path));
    if (stat(path, &unpacking->ours) == 0 && S_ISDIR(unpacking->ours.st_mode))
        return 0;
    if (file_mode(path))
        return store_folder_beside(unpacking, TELL_TAKEN);
    result_log_add_name(path);
    if (make_parents(path) < 0 || (offer_as(unpacking, path) < 0 && errno != EEXIST))
        return -1;
    if (is_repository && !unpacking->has_succeeded && lstat(path, &unpacking->ours) == 0)
        mark_failed(unpacking, &unpacking->ours);
    return 0;
}

bool placement_find(struct unpacking *unpacking, char path[PATH_BYTES])
{
    const struct strbuf *diverted = &unpacking->diverted;
    const struct file_note *note = &unpacking->receiver.note;
    const char *name = note->name.text;
    unpacking->is_diverted = unpacking->to->fate == FATE_SUPERSEDED ||
                             (diverted->length > 0 && str_has_prefix(name, diverted->text));
    if (unpacking->to->fate == FATE_SUPERSEDED) {
        struct replacement attempt = {
            .kind = REPLACED_ATTEMPT, .path = name, .run_us = unpacking->to->detached_us};
        const bool is_kept = !S_ISDIR(note->mode) &&
                             (note->role == FILE_NEW || note->role == FILE_NAMED) &&
                             !note->is_in_place && replaced_choose_name(&attempt) == 0;
        str_copy(path, PATH_BYTES, attempt.kept);
        return is_kept;
    }
    if (unpacking->is_diverted) {
        path_format(path, "%s/%s", unpacking->diversion.text, name + diverted->length);
        return unpacking->diversion.length > 0;
    }
    str_copy(path, PATH_BYTES, name);
    if (!is_new_repository(note) || placement_has_name(name) || !file_mode(name))
        return true;
    leave_repository(unpacking);
    return false;
}

bool placement_has_name(const char *name)
{
    return keyset_has(&stored.names, path_key(name));
}

bool placement_has_file(const struct stat *status)
{
    return keyset_has(&stored.states, file_stamp(status));
}

bool placement_has_clash(uint64_t job, const char *name)
{
    struct stat status;
    if (keyset_has(&stored.joined_by_job, job_key(job, name)))
        return false;
    return !keyset_has(&stored.names_by_job, job_key(job, name)) ||
           (lstat(name, &status) == 0 && placement_has_file(&status) &&
            !keyset_has(&stored.states_by_job, hash_number(file_stamp(&status), job)));
}
