/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares the files that jobs have used with the user's directory, and with the inventory. */
#include "run/plan/stale.h"

#include "base/program.h"
#include "os/clock.h"
#include "os/inventory.h"
#include "run/plan/snapshot.h"
#include "run/options/per_host.h"
#include "run/storing/failed_files.h"
#include "run/storing/placement.h"
#include "run/storing/result_log.h"
#include "run/util/tree.h"
#include "system/file.h"
#include "system/open_file.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>

/* Each costs a stat() for each job. The edit of any other file costs one repeated job. */
enum { WATCHED_MAX = 100 };
enum { SMALL_DIRECTORY_BYTES = 1 << 20 };
enum { TICK_US = 20 * US_PER_MS }; /* the times of files lag behind the clock */

static bool is_waived(const struct stale_files *stale, const char *name)
{
    return per_host_matches(&stale->plan->options->per_host, name);
}

/* ---- the files of the copies ---- */

static bool is_only_rewritten(struct stale_files *stale, const struct inventory_entry *entry,
                              const struct stat *status)
{
    if (!status->st_mode || map_get_flags(&stale->copies->disputed, path_key(entry->name)))
        return false;
    if (map_get_flags(&stale->rewritten, file_stamp(status)))
        return true;
    return (uint64_t)status->st_size == entry->size_bytes && digest_is_known(entry->digest) &&
           file_has_digest(entry->name, status, entry->digest) &&
           set_add(&stale->rewritten, file_stamp(status));
}

/* True if some copy has |name| otherwise than the user. A file that is gone has no mode. */
static bool is_edited(struct stale_files *stale, const char *name, struct stat *status)
{
    const struct renewal *copies = stale->copies;
    const uint64_t key = path_key(name);
    struct inventory_entry entry;
    *status = (struct stat){};
    if (!inventory_find(&copies->inventory, &copies->index, name, &entry) ||
        (entry.kind != INVENTORY_FILE && entry.kind != INVENTORY_LINK) ||
        map_get_flags(&copies->delivered, key) || plan_is_log(stale->plan, name))
        return false;
    const bool is_current = inventory_is_current(&entry, name, status);
    if (is_current && !map_get_flags(&copies->disputed, key))
        return false;
    return !is_waived(stale, name) && (is_current || !is_only_rewritten(stale, &entry, status));
}

static void add_edited(struct stale_files *stale, const char *name)
{
    if (map_get_flags(&stale->places, path_key(name)))
        return;
    words_add(&stale->copies->edited, name);
    const unsigned place = (unsigned)stale->places.count + 1;
    need_memory(map_put_flags(&stale->places, path_key(name), place) == 0);
}

/* ---- listings ---- */

static bool is_listing(const char *name)
{
    return str_equal(program_last_name(name), ".");
}

/* True if the |listing|, such as "data/.", shows the entry |name|. */
static bool lists(const char *listing, const char *name)
{
    const size_t length = strlen(listing) - 1;
    return strncmp(name, listing, length) == 0 && program_last_name(name) == name + length;
}

/* The user's shell may be writing the run's output to a new file. */
static bool is_result(const struct renewal *copies, const struct plan *plan, const char *name)
{
    return map_get_flags(&copies->written, path_key(name)) || placement_has_name(name) ||
           strstr(name, FAILED_ENDING) || plan_is_log(plan, name) ||
           (S_ISREG(file_mode(name)) && open_file_is_written(name));
}

static bool would_be_copied(const struct plan *plan, const char *name)
{
    struct strbuf part = {};
    snapshot_list_part(plan, name, &part);
    const bool is_listed = inventory_next(&part, &(struct inventory_entry){});
    strbuf_fini(&part);
    return is_listed;
}

static void add_entry(struct stale_files *stale, const char *name)
{
    words_add(&stale->entries, name);
    add_edited(stale, name);
}

/* The entries of a directory that has been moved here keep their times. */
static bool is_in_new_directory(const struct stale_files *stale, const char *name)
{
    char directory[PATH_BYTES];
    const int length = (int)(program_last_name(name) - name) - 1;
    return length > 0 &&
           map_get_flags(&stale->places, path_key(path_format(directory, "%.*s", length, name)));
}

static bool is_new_input(struct stale_files *stale, const char *name, const struct stat *status,
                         struct other_results *others)
{
    return (file_ctime_ns(status) / NS_PER_US >= stale->run_us ||
            is_in_new_directory(stale, name)) &&
           !is_result(stale->copies, stale->plan, name) && !is_waived(stale, name) &&
           !other_results_have(others, name) && would_be_copied(stale->plan, name);
}

static void add_if_small(struct stale_files *stale, const char *directory,
                         struct other_results *others)
{
    struct strbuf part = {};
    struct stat status;
    if (snapshot_list_part(stale->plan, directory, &part) &&
        !inventory_exceeds(&part, (struct inventory_size){WATCHED_MAX, SMALL_DIRECTORY_BYTES}))
        INVENTORY_EACH(entry, &part)
            if (path_lies_in(entry.name, directory) && lstat(entry.name, &status) == 0 &&
                set_add(&stale->passed, path_key(entry.name)) &&
                is_new_input(stale, entry.name, &status, others))
                add_entry(stale, entry.name);
    strbuf_fini(&part);
}

/* Only at its end does a job here tell which directories it has filled. */
static bool may_be_of_running_job(const struct stale_files *stale, const char *name,
                                  const struct stat *status)
{
    return S_ISDIR(status->st_mode) &&
           file_birth_us(name, status) + TICK_US >= stale->find_start_here_us(stale->context);
}

/* Returns false if some must be judged later. */
static bool find_new_entries(struct stale_files *stale, const char *listing)
{
    bool is_complete = true;
    struct other_results others = {.since_us = stale->run_us};
    char name[PATH_BYTES];
    struct stat status;
    DIR *stream = opendir(listing);
    for (const struct dirent *entry; stream && (entry = readdir(stream));) {
        path_format(name, "%.*s%s", (int)strlen(listing) - 1, listing, entry->d_name);
        const uint64_t key = path_key(name);
        if (*entry->d_name == '.' || map_get(&stale->copies->index, key) ||
            map_get_flags(&stale->passed, key) || lstat(name, &status) < 0)
            continue;
        if (may_be_of_running_job(stale, name, &status)) {
            is_complete = false;
        } else if (set_add(&stale->passed, key) && is_new_input(stale, name, &status, &others)) {
            add_entry(stale, name);
            if (S_ISDIR(status.st_mode))
                add_if_small(stale, name, &others);
        }
    }
    if (stream)
        closedir(stream);
    other_results_fini(&others);
    return is_complete;
}

static void search_listing(struct stale_files *stale, const char *listing)
{
    uint64_t *stamp = entry_make(&stale->listings, path_key(listing), sizeof(*stamp));
    struct stat status;
    if (stat(listing, &status) < 0 || *stamp == file_stamp(&status) ||
        (file_ctime_ns(&status) / NS_PER_US < stale->run_us &&
         !is_in_new_directory(stale, listing)) ||
        inventory_is_bare(&stale->copies->inventory))
        return;
    if (find_new_entries(stale, listing))
        *stamp = file_stamp(&status);
}

/* Returns an entry of the |listing| that was there at |start_us|, but not sent; or nullptr. */
static const char *find_missed_entry(struct stale_files *stale, const struct stale_job *job,
                                     const char *listing, uint64_t start_us)
{
    struct stat status;
    search_listing(stale, listing);
    WORDS_EACH(name, &stale->entries)
        if (map_get_flags(&stale->places, path_key(name)) > job->edited_count &&
            lists(listing, name) && lstat(name, &status) == 0 &&
            file_ctime_ns(&status) / NS_PER_US < start_us)
            return name;
    return nullptr;
}

/* ---- between jobs ---- */

size_t stale_look(struct stale_files *stale)
{
    struct stat status;
    WORDS_EACH(name, &stale->watched) {
        if (is_listing(name))
            search_listing(stale, name);
        else if (!map_get_flags(&stale->places, path_key(name)) && is_edited(stale, name, &status))
            add_edited(stale, name);
    }
    return stale->places.count;
}

/* The directories above a result are results too, if they are new. */
static void note_written(struct stale_files *stale, const char *name)
{
    char path[PATH_BYTES];
    str_copy(path, sizeof(path), name);
    for (char *slash;
         set_add(&stale->copies->written, path_key(path)) && (slash = strrchr(path, '/'));)
        *slash = '\0';
}

void stale_note_changes(struct stale_files *stale, struct used_files files)
{
    for (struct used_file file; used_files_next(&files, &file);)
        if (file.is_changed)
            note_written(stale, file.name);
}

/* ---- a job with files that were sent ---- */

static bool has_seen(const struct used_file *file, uint64_t size_bytes, uint64_t mtime_ns)
{
    return file->size_bytes == size_bytes && file->mtime_ns == mtime_ns;
}

/* True if the user's file had its present |status| at |start_us|, and the job saw another. Only its
 * directory can tell when a file was removed. */
static bool has_missed_change(const struct used_file *file, const struct stat *status,
                              uint64_t start_us)
{
    char directory[PATH_BYTES];
    struct stat above;
    if (status->st_mode)
        return file_ctime_ns(status) / NS_PER_US < start_us &&
               !has_seen(file, (uint64_t)status->st_size, file_mtime_ns(status));
    const int length = (int)(program_last_name(file->name) - file->name);
    return stat(path_format(directory, "%.*s.", length, file->name), &above) == 0 &&
           file_ctime_ns(&above) / NS_PER_US < start_us;
}

/* Jobs in the user's directory see a change at once, and a host that joins later is sent it. */
static bool is_new_version_in_use(const struct stale_files *stale, const struct stale_job *job,
                                  const struct stat *status)
{
    return job->has_jobs_here || (status->st_mode && file_written_us(status) < stale->last_host_us);
}

static bool is_program(const struct plan *plan, const char *name)
{
    char real[PATH_BYTES], program[PATH_BYTES];
    return *plan->program_path && realpath(name, real) && realpath(plan->program_path, program) &&
           str_equal(real, program);
}

static void watch_file(struct stale_files *stale, const struct stale_job *job, const char *name)
{
    const uint64_t key = path_key(name);
    if (stale->known.count < WATCHED_MAX &&
        (is_listing(name) || map_get(&stale->copies->index, key)) &&
        !words_have(&job->binding->values, name) && set_add(&stale->known, key) &&
        !is_program(stale->plan, name))
        words_add(&stale->watched, name);
}

static bool is_stale_in_copy(struct stale_files *stale, const struct stale_job *job,
                             const struct used_file *file, uint64_t start_us)
{
    const unsigned place = map_get_flags(&stale->places, path_key(file->name));
    struct stat status;
    if ((place > 0 && place <= job->edited_count) || !is_edited(stale, file->name, &status) ||
        !has_missed_change(file, &status, start_us) || is_program(stale->plan, file->name))
        return false;
    add_edited(stale, file->name);
    return true;
}

/* Returns the name of the file whose change the job has missed by this use, or nullptr. */
static const char *find_missed(struct stale_files *stale, const struct stale_job *job,
                               const struct used_file *file, uint64_t start_us)
{
    watch_file(stale, job, file->name);
    if (is_listing(file->name))
        return find_missed_entry(stale, job, file->name, start_us);
    return is_stale_in_copy(stale, job, file, start_us) ? file->name : nullptr;
}

/* A file of --basefile is sent only once. */
static bool is_stale_basefile(const struct stale_files *stale, const struct stale_job *job,
                              const struct used_file *file, uint64_t start_us)
{
    struct stat status;
    if (stale->plan->basefiles.length == 0 || stat(file->name, &status) < 0 ||
        !S_ISREG(status.st_mode) || file_written_us(&status) < stale->run_us ||
        !is_new_version_in_use(stale, job, &status) || placement_has_file(&status) ||
        is_waived(stale, file->name) || !has_missed_change(file, &status, start_us))
        return false;
    WORDS_EACH(path, &stale->plan->basefiles)
        if (path_lies_in(file->name, str_has_prefix(path, "./") ? path + strlen("./") : path))
            return true;
    return false;
}

static bool is_stale_program(const struct stale_files *stale, const struct stale_job *job,
                             const char *path, uint64_t start_us)
{
    struct stat status;
    return stat(path, &status) == 0 && file_written_us(&status) >= stale->run_us &&
           file_written_us(&status) < start_us && is_new_version_in_use(stale, job, &status) &&
           !is_waived(stale, path);
}

/* Returns a further program of the command that the daemons have brought, and that the user has
 * replaced; or nullptr. One that the copy has too is a file like any other. */
static const char *find_stale_program(const struct stale_files *stale, const struct stale_job *job,
                                      uint64_t start_us)
{
    const struct site *site = job->site;
    const struct plan *plan = stale->plan;
    struct named_code code;
    for (size_t i = 0; named_code_at(&plan->named_code, i, &code); i++)
        if (site->descriptions[1 + i].length > 0 &&
            !(site->has_copy && path_lies_in(code.path, plan->folders.text)) &&
            is_stale_program(stale, job, code.path, start_us))
            return code.path;
    return nullptr;
}

enum staleness stale_judge_sent(struct stale_files *stale, const struct stale_job *job,
                                char name[PATH_BYTES])
{
    const uint64_t start_us = clock_wall_us() - job->files.age_us;
    struct used_files files = job->files;
    enum staleness staleness = STALE_NOT;
    for (struct used_file file; used_files_next(&files, &file);) {
        if (file.is_changed)
            continue;
        const char *missed = job->site->has_copy ? find_missed(stale, job, &file, start_us)
                                                 : nullptr;
        if (missed) {
            path_format(name, "%s", missed);
            staleness = STALE_ONCE;
        } else if (is_stale_basefile(stale, job, &file, start_us)) {
            path_format(name, "%s", file.name);
            return STALE_FOR_GOOD;
        }
    }
    const char *program = find_stale_program(stale, job, start_us);
    if (!program)
        return staleness;
    path_format(name, "%s", program);
    return STALE_FOR_GOOD;
}

/* ---- a job in the user's directory ---- */

enum staleness stale_judge_in_place(const struct stale_files *stale, struct used_files files,
                                    const struct map *opened, char name[PATH_BYTES])
{
    const struct renewal *copies = stale->copies;
    struct inventory_entry entry;
    for (struct used_file file; used_files_next(&files, &file);) {
        const uint64_t key = path_key(file.name);
        if (!map_get_flags(opened, key) || map_get_flags(&copies->written, key) ||
            !inventory_find(&copies->inventory, &copies->index, file.name, &entry) ||
            is_waived(stale, file.name) || entry.kind != INVENTORY_FILE ||
            has_seen(&file, entry.size_bytes, entry.mtime_ns))
            continue;
        path_format(name, "%s", file.name);
        return STALE_FOR_GOOD;
    }
    return STALE_NOT;
}

void stale_fini(struct stale_files *stale)
{
    strbuf_fini(&stale->watched);
    map_fini(&stale->known);
    map_fini(&stale->rewritten);
    map_free_values(&stale->listings);
    map_fini(&stale->passed);
    strbuf_fini(&stale->entries);
    map_fini(&stale->places);
}

/* ---- new files ---- */

/* `mv` and `cp -p` bring a file with its old time of modification. */
static bool has_come_since(const char *name, uint64_t time_us)
{
    struct stat status;
    return lstat(name, &status) == 0 && file_ctime_ns(&status) / NS_PER_US >= time_us;
}

bool stale_has_new_files(const struct renewal *copies, const struct plan *plan, uint64_t run_us)
{
    struct strbuf now = {};
    bool has_any = false;
    snapshot_list_part(plan, "", &now);
    INVENTORY_EACH(entry, &now) {
        has_any = entry.kind != INVENTORY_FOLDER &&
                  !map_get(&copies->index, path_key(entry.name)) &&
                  !inventory_is_outside(&copies->inventory, &copies->index, entry.name) &&
                  has_come_since(entry.name, run_us) && !is_result(copies, plan, entry.name);
        if (has_any)
            break;
    }
    strbuf_fini(&now);
    return has_any;
}
