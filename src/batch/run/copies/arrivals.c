/* SPDX-License-Identifier: BSD-3-Clause */
/* Rewrites the notes of whole files on their way into the spool, and appends the ends itself. */
#include "run/copies/arrivals.h"

#include "base/hash.h"
#include "base/mem.h"
#include "base/names.h"
#include "os/ignore.h"
#include "os/inventory.h"
#include "run/options/per_host.h"
#include "run/storing/replaced.h"
#include "run/storing/returned.h"
#include "run/storing/writers_rule.h"
#include "run/util/tree.h"
#include "system/descriptors.h"
#include "system/open_file.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

struct own_state {
    uint64_t stamp;
    struct digest digest;
    bool is_synced;
};

struct appending {
    struct arrivals *arrivals;
    struct file_note note;
    const char *path;
    int fd; /* -1 = the present end is passed over */
};

static void note_fini(struct file_note *note)
{
    strbuf_fini(&note->name);
    strbuf_fini(&note->linked);
}

static const char *path_of(const struct arrivals *arrivals, const char *name)
{
    const char *alias = map_get(&arrivals->aliases, path_key(name));
    return alias ? alias : name;
}

const char *arrivals_path_of(const struct arrivals *arrivals, const char *name)
{
    const char *path = path_of(arrivals, name);
    return path != name || map_get_flags(&arrivals->named, path_key(name)) ? path : NULL;
}

/* ---- whose state a file is ---- */

static uint64_t state_key(const char *name)
{
    struct stat status;
    return hash_text(lstat(name, &status) == 0 ? file_stamp(&status) : 0, name);
}

bool origin_has_returned(const struct origin *origin, const char *name)
{
    return map_get_flags(&origin->returned, state_key(name)) != 0;
}

static enum kinship own_kinship(const struct arrivals *arrivals, const char *path,
                                const struct stat *status)
{
    const struct own_state *own = map_get(&arrivals->own, path_key(path));
    if (!own || own->stamp != file_stamp(status))
        return KIN_UNKNOWN;
    return own->is_synced || arrivals->origin->has_checkpoints ? KIN_SYNCED : KIN_OWN;
}

static void note_own(struct arrivals *arrivals, const char *path, bool has_old_bytes)
{
    struct own_state *own = entry_make(&arrivals->own, path_key(path), sizeof(*own));
    struct stat status;
    if (lstat(path, &status) == 0)
        *own = (struct own_state){.is_synced = own->is_synced && has_old_bytes,
                                  .stamp = file_stamp(&status),
                                  .digest = file_digest(path, &status)};
}

/* True for a database of SQLite whose write-ahead log this copy has brought, and for the files
 * beside it. A mere query changes them: it folds the log into the database. */
static bool is_changed_by_queries(const struct arrivals *arrivals, const char *name)
{
    char log[PATH_BYTES];
    const char *dash = strrchr(name, '-');
    const bool is_beside = dash && is_one_of(dash, NAMES("-wal", "-shm"));
    path_format(log, "%.*s-wal", is_beside ? (int)(dash - name) : (int)strlen(name), name);
    return map_get(&arrivals->own, path_key(log)) && !origin_has_returned(arrivals->origin, name);
}

static enum kinship find_kinship(void *context, const struct file_note *note,
                                 const struct stat *ours)
{
    const struct arrivals *arrivals = context;
    const struct origin *origin = arrivals->origin;
    const enum kinship kinship = own_kinship(arrivals, note->name.text, ours);
    if (kinship != KIN_UNKNOWN)
        return kinship;
    if (origin->has_checkpoints && is_changed_by_queries(arrivals, note->name.text))
        return KIN_SENT;
    if (note->sent_mtime_ns != file_mtime_ns(ours) ||
        !offer_has_state(&origin->offer, note->name.text, ours))
        return KIN_UNKNOWN;
    return origin->is_scratch ? KIN_OWN : KIN_SENT;
}

static void set_alias(struct arrivals *arrivals, const char *name, const char *path)
{
    uint64_t key = path_key(name);
    for (size_t i = 0; i < arrivals->aliases.count; i++)
        if (str_equal(arrivals->aliases.entries[i].value, name))
            key = arrivals->aliases.entries[i].key;
    char *alias = mem_strdup(path);
    mem_free(map_remove(&arrivals->aliases, key));
    need_memory(alias && map_put(&arrivals->aliases, key, alias) == 0);
}

static void note_clash(struct arrivals *arrivals, const char *name)
{
    const struct strbuf *per_host = arrivals->origin->per_host;
    if (per_host && per_host_matches(per_host, name))
        return;
    if (!S_ISREG(file_mode(name)) || !open_file_is_written(name))
        words_add(&arrivals->clashes, name);
}

/* An equal file that was there becomes the copy's own only if it was that before. */
static void note_stored(void *context, const struct returned_file *file)
{
    struct arrivals *arrivals = context;
    if (file->is_joined)
        mem_free(map_remove(&arrivals->own, path_key(file->path)));
    else if (file->is_draft || map_get(&arrivals->own, path_key(file->path)))
        note_own(arrivals, file->path, !file->is_draft);
    if (!str_equal(file->path, file->name)) {
        set_alias(arrivals, file->name, file->path);
        if (!file->is_judged)
            note_clash(arrivals, file->name);
    } else if (file->size_bytes > 0) {
        set_add(&arrivals->named, path_key(file->name));
    }
    set_add(&arrivals->origin->returned, state_key(file->path));
}

static void note_contest(void *context, const char *name)
{
    struct origin *origin = ((struct arrivals *)context)->origin;
    if (set_add(&origin->contested_keys, path_key(name)))
        words_add(&origin->contested, name);
}

void arrivals_note_sync(struct arrivals *arrivals)
{
    MAP_EACH(struct own_state, own, &arrivals->own)
        own->is_synced = true;
    map_free_values(&arrivals->aliases);
}

/* ---- records ---- */

/* A call that builds on a version which has lost the name works on something else than hers. */
static void judge_alias(struct arrivals *arrivals, const struct file_note *note, const char *alias)
{
    const struct origin *origin = arrivals->origin;
    const char *name = note->name.text;
    if (origin->sorts_versions || note->role == FILE_REMOVED ||
        writer_kind_of(writer_of_note(note)) != WRITER_DEPENDS ||
        (origin->per_host && per_host_matches(origin->per_host, name)))
        return;
    text_addf(&arrivals->conflicts,
              "a call on %s used and then changed that host's version of %s, which is stored as "
              "%s; call ex.sync_folder() first, or pass per_host=\"%s\"%c",
              arrivals->job.host, name, alias, name, 0);
}

/* The time of a link that was stored here is not that on its host. And an edit here may leave
 * size and time as they were. */
static void adapt_note(struct arrivals *arrivals, struct file_note *note)
{
    const char *alias = map_get(&arrivals->aliases, path_key(note->name.text));
    struct stat ours;
    if (alias && (note->role == FILE_REMOVED || !S_ISDIR(note->mode))) {
        judge_alias(arrivals, note, alias);
        text_cut(&note->name, 0);
        text_addf(&note->name, "%s", alias);
    }
    const char *path = note->name.text;
    if (lstat(path, &ours) < 0 || own_kinship(arrivals, path, &ours) == KIN_UNKNOWN)
        return;
    const struct own_state *own = map_get(&arrivals->own, path_key(path));
    const bool is_edited = !file_has_digest(path, &ours, own->digest);
    note->sent_mtime_ns = is_edited ? 0 : file_mtime_ns(&ours);
    if (is_edited)
        mem_free(map_remove(&arrivals->own, path_key(path)));
}

static void weigh_change(struct arrivals *arrivals, const struct file_note *note)
{
    struct strbuf records = {0};
    struct stat ours;
    if (lstat(note->name.text, &ours) < 0 || !S_ISREG(ours.st_mode))
        return;
    if (ours.st_size > 0) {
        arrivals->overwrites |= note->role != FILE_REMOVED ||
                                own_kinship(arrivals, note->name.text, &ours) != KIN_UNKNOWN;
    } else if (note->role == FILE_REMOVED) {
        file_note_put(&records, 0, note);
        (void)spool_add(&arrivals->origin->spools, &arrivals->removed_flags, records.text,
                        records.length);
        strbuf_fini(&records);
    }
}

/* True for a new end that run/storing/appending.h adds, whatever others have done with the file. */
static bool is_joined(const struct arrivals *arrivals, const struct file_note *note)
{
    const char *name = note->name.text;
    return writer_kind_of(writer_of_note(note)) == WRITER_APPENDS && S_ISREG(file_mode(name)) &&
           path_of(arrivals, name) == name;
}

static void begin_file(struct arrivals *arrivals, struct rd body, struct strbuf *bytes)
{
    struct file_note note = {0};
    if (file_note_read(body, &note)) {
        offer_note_name(&arrivals->origin->offer, note.name.text);
        if (note.role == FILE_REMOVED)
            set_add(&arrivals->origin->returned, hash_text(0, note.name.text));
        if (note.role == FILE_REMOVED || !S_ISDIR(note.mode))
            words_add(&arrivals->names, note.name.text);
        arrivals->is_in_end = digest_is_known(note.start_digest) && !is_joined(arrivals, &note);
        if (!arrivals->is_in_end) {
            note.source = 0;
            adapt_note(arrivals, &note);
            weigh_change(arrivals, &note);
        }
        file_note_put(bytes, 0, &note);
    }
    note_fini(&note);
}

void arrivals_take(struct arrivals *arrivals, const struct record *record, struct strbuf *error)
{
    struct strbuf bytes = {0};
    if (record->type == RECORD_FILE_BEGIN)
        begin_file(arrivals, record->body, &bytes);
    else
        record_put(&bytes, record->type, record->number, record->body.at, rd_left(&record->body));
    struct spool *spool = arrivals->is_in_end ? &arrivals->ends
                                              : &arrivals->job.streams[STREAM_FILES].spool;
    if (!arrivals->has_gap &&
        spool_add(&arrivals->origin->spools, spool, bytes.text, bytes.length) < 0)
        arrivals->has_gap = fail_to_write(error, temporary_folder()) < 0;
    strbuf_fini(&bytes);
}

/* ---- new ends ---- */

/* Returns -1 unless ours is the beginning of the file, and only this copy continues it. */
static int open_to_append(const struct appending *appending)
{
    const struct file_note *note = &appending->note;
    const char *path = appending->path;
    struct stat ours;
    if (lstat(path, &ours) < 0 || !S_ISREG(ours.st_mode) || ours.st_nlink > 1 ||
        (uint64_t)ours.st_size != note->start_bytes || open_file_is_written(path) ||
        !file_has_digest(path, &ours, note->start_digest))
        return -1;
    if (own_kinship(appending->arrivals, path, &ours) == KIN_UNKNOWN &&
        replaced_keep_copy(path) < 0)
        return -1;
    return open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
}

/* If another computer has removed ours or appended too, the whole file would hide that. */
static void ask_for_whole(const struct appending *appending)
{
    const struct file_note *note = &appending->note;
    struct stat ours;
    set_add(&appending->arrivals->again, note->source);
    if (!ignore_lies_in_version_control(appending->path) &&
        (stat(appending->path, &ours) < 0 ||
         ((uint64_t)ours.st_size != note->start_bytes &&
          own_kinship(appending->arrivals, appending->path, &ours) == KIN_UNKNOWN)))
        note_clash(appending->arrivals, note->name.text);
}

static int end_append(struct appending *appending)
{
    struct origin *origin = appending->arrivals->origin;
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT},
                                      timespec_of_ns(appending->note.mtime_ns)};
    futimens(appending->fd, times);
    const int status = close(appending->fd);
    appending->fd = -1;
    note_own(appending->arrivals, appending->path, true);
    set_add(&appending->arrivals->named, path_key(appending->path));
    set_add(&origin->returned, state_key(appending->path));
    words_add(&origin->syncs.paths, appending->path);
    return status;
}

static int append_record(void *context, const struct record *record)
{
    struct appending *appending = context;
    if (record->type == RECORD_FILE_BEGIN) {
        fd_close(&appending->fd);
        note_fini(&appending->note);
        file_note_read(record->body, &appending->note);
        appending->path = path_of(appending->arrivals, appending->note.name.text);
        appending->fd = open_to_append(appending);
        if (appending->fd < 0)
            ask_for_whole(appending);
        return 0;
    }
    if (appending->fd < 0)
        return 0;
    if (record->type == RECORD_FILE_END)
        return end_append(appending);
    return file_data_append(appending->fd, record);
}

static void append_ends(struct arrivals *arrivals, struct strbuf *error)
{
    struct appending appending = {.arrivals = arrivals, .path = temporary_folder(), .fd = -1};
    if (file_records_read(&arrivals->origin->spools, &arrivals->ends, append_record, &appending) <
        0)
        fail_to_write(error, appending.path);
    fd_close(&appending.fd);
    note_fini(&appending.note);
}

/* ---- storing ---- */

static void store_spool(const struct arrivals *arrivals, struct destination to,
                        const struct spool *spool, enum attempt_fate fate)
{
    struct job job = arrivals->job;
    job.streams[STREAM_FILES].spool = *spool;
    to.fate = fate;
    returned_store(&to, &job);
}

static void set_aside(const struct arrivals *arrivals, const struct destination *to)
{
    struct replacement place = {.kind = REPLACED_ATTEMPT, .path = "NAME"};
    store_spool(arrivals, *to, &arrivals->job.streams[STREAM_FILES].spool, FATE_SUPERSEDED);
    store_spool(arrivals, *to, &arrivals->ends, FATE_SUPERSEDED);
    store_spool(arrivals, *to, &arrivals->removed_flags, FATE_COUNTS);
    if (replaced_choose_name(&place) < 0)
        fail_to_write(to->error, place.kept);
    else if (arrivals->names.length > 0)
        display_say(to->display,
                    "the files of %s stay as at the checkpoint; what its tasks wrote later may be "
                    "torn, and is in %.*s",
                    arrivals->job.host, (int)(strrchr(place.kept, '/') - place.kept), place.kept);
}

void arrivals_store(struct arrivals *arrivals, bool is_damaged, struct strbuf *error)
{
    struct origin *origin = arrivals->origin;
    struct strbuf failure = {0};
    const struct destination to = {.spools = &origin->spools,
                                   .syncs = &origin->syncs,
                                   .display = &origin->display,
                                   .error = &failure,
                                   .conflicts = &arrivals->conflicts,
                                   .per_host = origin->per_host,
                                   .fate = is_damaged ? FATE_SUPERSEDED : FATE_COUNTS,
                                   .note = note_stored,
                                   .is_checkpoint = origin->has_checkpoints,
                                   .kinship = find_kinship,
                                   .note_contest = origin->sorts_versions ? note_contest : NULL,
                                   .context = arrivals};
    arrivals->overwrites &= origin->is_aborted; /* then it holds for the later changes too */
    if (!arrivals->has_gap && arrivals->overwrites)
        set_aside(arrivals, &to);
    else if (!arrivals->has_gap)
        returned_store(&to, &arrivals->job);
    if (!arrivals->has_gap && !is_damaged && !arrivals->overwrites)
        append_ends(arrivals, &failure);
    if (arrivals->names.length + origin->syncs.paths.length > 0)
        sync_batch_commit(&origin->syncs, &failure);
    spool_clear(&origin->spools, &arrivals->job.streams[STREAM_FILES].spool);
    spool_clear(&origin->spools, &arrivals->ends);
    spool_clear(&origin->spools, &arrivals->removed_flags);
    text_fail(error, "%s", strbuf_text(&failure));
    strbuf_fini(&failure);
}
