/* SPDX-License-Identifier: BSD-3-Clause */
/* Files into records of the journal, and back. */
#include "runs/journal/stage.h"

#include "base/hash.h"
#include "run/files/named_files.h"
#include "run/plan/run_outside.h"
#include "run/mirror/hashing.h"
#include "run/mirror/mirror.h"
#include "run/storing/file_receiver.h"
#include "run/util/first_names.h"
#include "run/util/tree.h"
#include "runs/journal/outcome.h"
#include "runs/journal/registry.h"
#include "system/descriptors.h"
#include "system/file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { PACK_BYTES = 4 * CHUNK_BYTES, PERMISSIONS = 0777, LISTINGS_MAX = 3 };
/* The journal takes the smallest files of a folder, as far as they fit with their records. */
enum { SMALL_FILES_BYTES = 1 << 20, RECORDS_BYTES = 128 };
enum { STAMP_AS_LISTED = 1, STAMP_CHANGED };
/* The kinds in a stored mode, which are those of most systems. */
enum { KIND_MASK = 0170000, KIND_FOLDER = 0040000, KIND_FILE = 0100000, KIND_LINK = 0120000 };

/* ---- packing ---- */

static void hand_over(struct packing *packing)
{
    const struct rd records = written_reader(&packing->records);

    if (rd_left(&records) > 0 && packing->error->length == 0)
        packing->take(packing->context, records);
    wr_fini(&packing->records);
}

static const char *name_of(const struct packing *packing, const char *path, char name[PATH_BYTES])
{
    const bool is_whole = *path == '/';
    return path_format(name, "%s%s%s", is_whole ? "" : packing->folder, is_whole ? "" : "/", path);
}

static uint32_t kind_of(mode_t mode)
{
    if (S_ISDIR(mode))
        return KIND_FOLDER;
    return S_ISLNK(mode) ? KIND_LINK : KIND_FILE;
}

static void put_piece(struct packing *packing, const char *path, const struct stat *status,
                      uint64_t offset, struct rd bytes)
{
    char name[PATH_BYTES];
    struct wr body = {0};
    wr_u32(&body, kind_of(status->st_mode) | (status->st_mode & PERMISSIONS));
    wr_u64(&body, file_mtime_ns(status));
    journal_put_string(&body, name_of(packing, path, name));
    journal_put_text(&body, bytes.at, rd_left(&bytes));
    if (status->st_nlink > 1 && offset + rd_left(&bytes) == (uint64_t)status->st_size &&
        S_ISREG(file_mode(path)))
        journal_put_string(&body, inode_first_name(&packing->first_names, status, name));
    journal_put_written(&packing->records, JOURNAL_FILE, offset, &body);
    if (packing->records.length >= PACK_BYTES)
        hand_over(packing);
}

static ssize_t pack_content(struct packing *packing, const char *path, const char *name,
                            const struct stat *status)
{
    char bytes[CHUNK_BYTES];
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t got = -1;
    for (uint64_t offset = 0; fd >= 0 && packing->error->length == 0; offset += (uint64_t)got) {
        got = read(fd, bytes, sizeof(bytes));
        if (got > 0 || (got == 0 && offset == 0))
            put_piece(packing, name, status, offset, rd_init(bytes, (size_t)got));
        if (got <= 0)
            break;
    }
    fd_close(&fd);
    return got;
}

static void pack_entry(void *context, const char *path, const char *below,
                       const struct stat *status)
{
    struct packing *packing = context;
    char target[PATH_BYTES];
    ssize_t got = S_ISLNK(status->st_mode) ? readlink(path, target, sizeof(target)) : 0;
    if (S_ISREG(status->st_mode))
        got = pack_content(packing, path, path, status);
    else if (got >= 0 && (S_ISLNK(status->st_mode) || S_ISDIR(status->st_mode)))
        put_piece(packing, path, status, 0, rd_init(target, (size_t)got));
    if (got < 0)
        text_fail(packing->error, "cannot send %s: %s; check the path", path, strerror(errno));
}

/* A sum, because a folder lists its files in any order. */
static void stamp_entry(void *context, const char *path, const char *below,
                        const struct stat *status)
{
    uint64_t hash = hash_number(path_key(below), status->st_mode);
    if (!S_ISDIR(status->st_mode))
        hash = hash_number(hash_number(hash, (uint64_t)status->st_size), file_mtime_ns(status));
    *(uint32_t *)context += (uint32_t)(hash ^ hash >> 32);
}

static uint32_t stamp_of(const char *path)
{
    uint32_t sum = 0;
    tree_follow(path, stamp_entry, &sum, NULL);
    return MAX_OF(sum, 1);
}

static void put_stamp(struct packing *packing, const char *name, uint32_t stamp, bool is_common)
{
    struct wr body = {0};
    wr_u8(&body, is_common);
    journal_put_string(&body, name);
    journal_put_written(&packing->records, JOURNAL_STAMP, stamp, &body);
}

bool stage_differs(const struct packing *packing, const char *path)
{
    char name[PATH_BYTES];
    return access(path, F_OK) == 0 &&
           stamp_of(path) != catalog_stamp(packing->catalog, name_of(packing, path, name));
}

void stage_pack(struct packing *packing, const char *path, bool is_common)
{
    char name[PATH_BYTES];
    if (packing->error->length > 0 ||
        !set_add(&packing->seen, path_key(name_of(packing, path, name))) ||
        !stage_differs(packing, path))
        return;
    sender_check(path, packing->error);
    if (packing->error->length > 0)
        return;
    const uint32_t stamp = stamp_of(path);
    if (packing->tells || catalog_stamp(packing->catalog, name))
        fprintf(stderr, "pvm run: %s has changed, and is sent for the jobs that start now%s\n",
                path,
                *path == '/' && file_mode(path_format((char[PATH_BYTES]){0}, "%s/.", path))
                    ? "; they still find the files that you have removed or renamed in it, unless "
                      "you start a new run"
                    : "");
    put_stamp(packing, name, 0, is_common); /* if this command is killed, the next sends it again */
    tree_follow(path, pack_entry, packing, packing->error);
    put_stamp(packing, name, stamp, is_common);
    packing->count++;
}

void stage_list_outside(struct packing *packing, const struct plan *plan, const struct binding *job,
                        struct strbuf *paths)
{
    const uint64_t limit_bytes = INVENTORY_SMALL.bytes;
    struct strbuf found = {0};
    struct stat status;
    run_outside_list(plan, job, limit_bytes - MIN_OF(packing->outside_bytes, limit_bytes), &found);
    WORDS_EACH(path, &found) {
        if (!set_add(&packing->outside, path_key(path)) || stat(path, &status) < 0)
            continue;
        packing->outside_bytes += job ? (uint64_t)status.st_size : 0;
        words_add(paths, path);
    }
    strbuf_fini(&found);
}

void stage_pack_lists(struct packing *packing, const struct plan *plan)
{
    char name[PATH_BYTES];
    struct program program;
    struct arena arena = {0};
    for (size_t index = 0; packing->count > 0 && index < PLAN_PROGRAMS; index++) {
        struct strbuf list = {0};
        if (!plan_list_libraries(plan, index, &program, &arena))
            continue;
        for (size_t i = 1; i < program.count; i++)
            text_addf(&list, "%s\n%s\n", program.files[i].name, program.files[i].source);
        path_format(name, PROGRAM_LISTS "%s", program.files->source);
        put_piece(packing, name, &(struct stat){0}, 0, text_reader(&list));
        strbuf_fini(&list);
    }
    arena_fini(&arena);
}

bool stage_has_folder(const struct catalog *catalog)
{
    return catalog_stamp(catalog, PLAN_STAGED_INVENTORY) != 0 && !catalog->is_sending;
}

void stage_note_names(const struct locator *locator)
{
    char path[PATH_BYTES];
    struct strbuf names = {0};
    first_names_list(&names);
    file_replace(registry_path(locator, "names", "", path), strbuf_text(&names), names.length, 0);
    strbuf_fini(&names);
}

void stage_note_launched(const struct locator *locator)
{
    char path[PATH_BYTES];
    mkdir(registry_path(locator, "launched", "", path), S_IRWXU);
}

void stage_read_inventory(const struct locator *locator, struct strbuf *inventory)
{
    char path[PATH_BYTES];
    file_read(registry_path(locator, "inventory", "", path), SIZE_MAX, inventory);
    need_memory(!inventory->failed);
}

const char *stage_name_of(const struct inventory_entry *entry, char name[PATH_BYTES])
{
    char key[FOLDER_KEY_BYTES];
    return path_format(name, PLAN_STAGED_FOLDER "/%s", folder_key(entry, key));
}

static uint32_t listed_stamp(const struct packing *packing, const struct inventory_entry *entry)
{
    char name[PATH_BYTES];
    const uint32_t stamp = map_get_flags(&packing->seen, path_key(stage_name_of(entry, name)));
    return stamp ? stamp : catalog_stamp(packing->catalog, name);
}

static bool is_as_listed(const struct packing *packing, const struct inventory_entry *entry)
{
    char path[PATH_BYTES];
    struct stat status;
    return digest_is_known(entry->digest) &&
           inventory_is_current(entry, name_of(packing, entry->name, path), &status);
}

/* Returns false if the file has changed or gone since it was listed. */
static bool pack_listed_file(struct packing *packing, const struct inventory_entry *entry)
{
    char name[PATH_BYTES], path[PATH_BYTES];
    if (listed_stamp(packing, entry) == STAMP_AS_LISTED)
        return true;
    stage_name_of(entry, name);
    if (pack_content(packing, name_of(packing, entry->name, path), name, &(struct stat){0}) != 0 &&
        errno != ENOENT)
        text_fail(packing->error, "cannot send %s: %s; check the path", path, strerror(errno));
    const uint32_t stamp = is_as_listed(packing, entry) ? STAMP_AS_LISTED : STAMP_CHANGED;
    put_stamp(packing, name, stamp, false);
    need_memory(map_put_flags(&packing->seen, path_key(name), stamp) == 0);
    return stamp == STAMP_AS_LISTED;
}

/* Packs the files below |limit_bytes|, and those of which the journal has a changed version.
 * Returns false if one has changed. */
static bool pack_smaller(struct packing *packing, const struct strbuf *inventory,
                         uint64_t limit_bytes)
{
    bool is_settled = true;
    INVENTORY_EACH(entry, inventory)
        if (entry.kind == INVENTORY_FILE &&
            (entry.size_bytes < limit_bytes || listed_stamp(packing, &entry)))
            is_settled &= pack_listed_file(packing, &entry);
    return is_settled;
}

static uint64_t limit_of_small(const struct strbuf *inventory)
{
    for (uint64_t limit_bytes = SMALL_FILES_BYTES;; limit_bytes /= 4) {
        uint64_t total_bytes = 0;
        INVENTORY_EACH(entry, inventory)
            if (entry.kind == INVENTORY_FILE && entry.size_bytes < limit_bytes)
                total_bytes += entry.size_bytes + RECORDS_BYTES;
        if (total_bytes <= SMALL_FILES_BYTES)
            return limit_bytes;
    }
}

bool stage_needs_mirror(const struct packing *packing, const struct strbuf *inventory)
{
    INVENTORY_EACH(entry, inventory)
        if (entry.kind == INVENTORY_FILE && !listed_stamp(packing, &entry))
            return !*strbuf_text(inventory);
    return false;
}

/* Sends the files of |inventory|, or makes it a refusal. Returns false if some have changed. */
static bool send_listed(struct packing *packing, const struct snapshot *snapshot,
                        struct strbuf *inventory, struct map *followed)
{
    const struct pusher *pusher = &packing->pusher;
    struct strbuf refusal = {0};
    bool is_settled = pack_smaller(packing, inventory, limit_of_small(inventory));
    if (!stage_needs_mirror(packing, inventory) && !inventory_has_bare_link(inventory))
        return is_settled;
    hand_over(packing);
    const enum push_answer answer = pusher->push(pusher->context, inventory, followed, &refusal);
    const bool is_large = inventory_exceeds(inventory, INVENTORY_SMALL);
    if (answer == PUSH_REFUSED && snapshot_may_shrink(snapshot->plan, inventory)) {
        snapshot_shrink(snapshot, inventory);
        is_settled = send_listed(packing, snapshot, inventory, followed);
    } else if (answer == PUSH_REFUSED && (is_large || snapshot->plan->options->copies_folder)) {
        text_cut(inventory, 0);
        words_add(inventory, strbuf_text(&refusal));
    } else if (answer == PUSH_REFUSED || answer == PUSH_DECLINED) {
        is_settled = pack_smaller(packing, inventory, UINT64_MAX);
    }
    strbuf_fini(&refusal);
    return is_settled && answer != PUSH_CHANGED;
}

/* Lists the folder anew while files change under the packing. Those that still do so in the end
 * enter the journal as they are. */
static void pack_files(struct packing *packing, struct snapshot snapshot, struct strbuf *inventory)
{
    const struct pusher *pusher = &packing->pusher;
    struct map followed = {0};
    bool is_settled = false;
    snapshot.followed = &followed;
    for (int turn = 0; turn < LISTINGS_MAX && !is_settled && packing->error->length == 0;) {
        const size_t followed_count = followed.count;
        snapshot_make(&snapshot, inventory);
        hashing_run(packing->folder, inventory, pusher->tell, pusher->context);
        is_settled = *strbuf_text(inventory) ||
                     send_listed(packing, &snapshot, inventory, &followed);
        if (followed.count == followed_count)
            turn++;
    }
    if (!is_settled)
        INVENTORY_EACH(entry, inventory)
            if (entry.kind == INVENTORY_FILE && !is_as_listed(packing, &entry))
                pack_listed_file(packing, &entry);
    map_fini(&followed);
}

static void list_job_paths(const struct snapshot *snapshot, struct strbuf *paths)
{
    const struct packing *packing = snapshot->context;
    if (packing->added_paths)
        text_append(paths, packing->added_paths);
    for (uint64_t number = 1; number <= packing->catalog->count; number++) {
        if (catalog_job(packing->catalog, number)->state == CATALOG_SUCCEEDED)
            continue;
        struct binding job = outcome_binding(packing->catalog, number, 0);
        named_files_list(&snapshot->plan->options->template, &job, NAMED_ALL, paths);
        strbuf_fini(&job.values);
    }
}

static void pack_snapshot(struct packing *packing, const struct locator *locator,
                          struct snapshot snapshot, struct strbuf *inventory)
{
    char path[PATH_BYTES];
    struct strbuf old = {0};
    struct map sent = {0};
    stage_read_inventory(locator, &old);
    read_file(registry_path(locator, "names", "", path), &snapshot.first_names);
    need_memory(inventory_index(&old, &sent) == 0);
    snapshot.sent = &sent;
    snapshot.list_job_paths = list_job_paths;
    snapshot.context = packing;
    snapshot.takes_recent |= packing->catalog->predecessors.count == 0 &&
                             file_mode(registry_path(locator, "launched", "", path));
    if (access(packing->folder, R_OK) < 0)
        text_addf(inventory, "it cannot be read: %s%c", strerror(errno), 0);
    else
        pack_files(packing, snapshot, inventory);
    const bool is_sent = packing->error->length == 0 && !*strbuf_text(inventory);
    if (is_sent)
        file_replace(registry_path(locator, "inventory", "", path), inventory->text,
                     inventory->length, 0);
    if (old.length > 0 && *strbuf_text(inventory))
        text_fail(packing->error, "the jobs need a copy of %s, but %s", packing->folder,
                  inventory->text);
    map_fini(&sent);
    strbuf_fini(&old);
    strbuf_fini(&snapshot.first_names);
}

static void pack_text(struct packing *packing, const char *name, const struct strbuf *text)
{
    const uint32_t old_stamp = catalog_stamp(packing->catalog, name);
    const uint32_t stamp = (uint32_t)hash_bytes(HASH_BEGIN, text->text, text->length) | 1;
    if (packing->error->length > 0 || (stamp == old_stamp && !packing->catalog->is_sending))
        return;
    for (size_t at = 0; at < text->length; at += CHUNK_BYTES)
        put_piece(packing, name, &(struct stat){0}, at,
                  rd_init(text->text + at, MIN_OF(text->length - at, CHUNK_BYTES)));
    put_stamp(packing, name, stamp, old_stamp != 0);
    packing->count++;
}

/* The run has the names of its start. Only the files that jobs have added are news to it. */
static void pack_added(struct packing *packing, const struct plan *plan)
{
    struct strbuf added = {0};
    if (plan->options->read_only.length > 0)
        read_only_list_added(packing->folder, &added);
    if (added.length > 0)
        pack_text(packing, PLAN_STAGED_READ_ONLY, &added);
    strbuf_fini(&added);
}

void stage_pack_folder(struct packing *packing, const struct locator *locator,
                       struct snapshot snapshot)
{
    struct strbuf listed = {0}, inventory = {0};
    snapshot.run_us = locator->id;
    pack_snapshot(packing, locator, snapshot, &listed);
    if (stage_needs_mirror(packing, &listed))
        text_addf(&inventory, STAGE_MIRRORED);
    text_append(&inventory, &listed);
    strbuf_fini(&listed);
    pack_added(packing, snapshot.plan);
    pack_text(packing, PLAN_STAGED_INVENTORY, &inventory);
    strbuf_fini(&inventory);
}

void stage_finish(struct packing *packing, struct wr *jobs)
{
    if (packing->count > 0 || packing->catalog->is_sending)
        journal_put(&packing->records, JOURNAL_SENT, 0, "", 0);
    wr_bytes(&packing->records, jobs->bytes, jobs->length);
    hand_over(packing);
    wr_fini(jobs);
    map_fini(&packing->seen);
    map_fini(&packing->outside);
    map_free_values(&packing->first_names);
}

/* ---- unpacking ---- */

static int write_piece(const char *path, uint32_t mode, uint64_t mtime_ns, uint64_t offset,
                       struct rd bytes)
{
    if (offset > 0)
        chmod(path, S_IRUSR | S_IWUSR);
    const int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, S_IRUSR | S_IWUSR);
    if (fd < 0)
        return -1;
    const bool is_written = store_write_at(fd, offset, bytes.at, rd_left(&bytes)) == 0 &&
                            file_set_looks(fd, (mode_t)mode | S_IRUSR, mtime_ns) == 0;
    return close(fd) == 0 && is_written ? 0 : -1;
}

/* The |rest| of a file's last piece has its first name. */
static void join_first_name(const char *path, struct rd rest, const char *root)
{
    char name[PATH_BYTES], first[PATH_BYTES];
    journal_read_string(&rest, name, sizeof(name));
    if (rd_ok(&rest) && *name == '/' && path_stays_below_root("/", name + 1) &&
        !str_equal(path, path_format(first, "%s%s", root, name)))
        files_join(path, first);
}

static void unpack_piece(struct journal_record record, const char *root, struct strbuf *error)
{
    char name[PATH_BYTES], path[PATH_BYTES], target[PATH_BYTES];
    const uint64_t offset = record.number;
    const uint32_t mode = rd_u32(&record.body);
    const uint64_t mtime_ns = rd_u64(&record.body);
    journal_read_string(&record.body, name, sizeof(name));
    const struct rd bytes = journal_read_text(&record.body);
    if (!rd_ok(&record.body) || *name != '/' || !path_stays_below_root("/", name + 1))
        return;
    path_format(path, "%s%s", root, name);
    string_of_rest(target, sizeof(target), bytes);
    if (offset == 0)
        unlink(path);
    int status = offset == 0 ? make_parents(path) : 0;
    if (status == 0 && (mode & KIND_MASK) == KIND_FOLDER)
        status = tree_make(path);
    else if (status == 0 && (mode & KIND_MASK) == KIND_LINK)
        status = symlink(target, path);
    else if (status == 0)
        status = write_piece(path, mode, mtime_ns, offset, bytes);
    if (status < 0)
        fail_to_write(error, path);
    else if (rd_left(&record.body) > 0)
        join_first_name(path, record.body, root);
}

static void remove_entry(void *context, const char *path, const char *name,
                         const struct stat *status)
{
    file_remove_tree(path);
}

/* The stamp 0 precedes all entries of a directory, which may have had others before. */
static void clear_directory(struct journal_record record, const char *root)
{
    char name[PATH_BYTES], path[PATH_BYTES];
    (void)rd_u8(&record.body);
    journal_read_string(&record.body, name, sizeof(name));
    if (rd_ok(&record.body) && *name == '/' && path_stays_below_root("/", name + 1) &&
        S_ISDIR(file_mode(path_format(path, "%s%s", root, name))))
        file_each(path, remove_entry, nullptr);
}

int stage_unpack(const struct store *store, uint64_t offset, const char *root, struct strbuf *error)
{
    struct strbuf piece = {0};
    struct journal_record record;
    const uint64_t end = store->catalog.sent_offset;
    for (; offset < end && error->length == 0; offset += piece.length) {
        if (store_read(store, offset, end, &piece) < 0)
            text_fail(error, "cannot read %s: %s; check that disk", store->path, strerror(errno));
        for (struct rd rest = text_reader(&piece);
             error->length == 0 && journal_next(&rest, &record) == JOURNAL_WHOLE;)
            if (record.type == JOURNAL_FILE)
                unpack_piece(record, root, error);
            else if (record.type == JOURNAL_STAMP && record.number == 0)
                clear_directory(record, root);
    }
    strbuf_fini(&piece);
    return text_status(error);
}
