/* SPDX-License-Identifier: BSD-3-Clause */
/* Gives the old file its second name by a hard link, so that its first name is never free. */
#include "run/storing/replaced.h"

#include "base/copies.h"
#include "base/program.h"
#include "os/cache.h"
#include "os/clock.h"
#include "os/ignore.h"
#include "run/mirror/progress.h"
#include "run/storing/backup_expiry.h"
#include "run/util/tree.h"
#include "system/disk.h"
#include "system/open_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define INSIDE_MARK IGNORE_REPLACED "/.inside" /* a folder: there was no place outside */

enum { RUNS_MAX = 1000, SYNCED_BYTES_MAX = 512 << 20, BLOCK_BYTES = 4096, FOLDER_BYTES = 64 };
enum { BLAMED_BYTES_MIN = 100 << 10 };

static struct strbuf synced; /* word list: the files of REPLACED_SYNCED, the oldest first */
static uint64_t synced_bytes;
static size_t counted_length; /* of the words whose files are in that sum */
static bool ignores_openers;

static const char *run_folder(uint64_t run_us, char folder[FOLDER_BYTES])
{
    static uint64_t own_us;
    struct tm parts;
    if (!own_us)
        own_us = clock_wall_us();
    const uint64_t start_us = run_us ? run_us : own_us;
    const size_t length = strftime(folder, FOLDER_BYTES, IGNORE_REPLACED "/%Y-%m-%d_%H.%M.%S",
                                   gmtime_r(&(time_t){(time_t)(start_us / US_PER_S)}, &parts));
    str_format(folder + length, FOLDER_BYTES - length, ".%06" PRIu64, start_us % US_PER_S);
    return folder;
}

/* A reader keeps the old file, and loses nothing. But a reader of SQLite in WAL mode would mix it
 * with the new one, and shows itself as a writer of DATABASE-shm. */
static bool is_open(const char *path, const struct stat *status)
{
    char index[PATH_BYTES];
    const char *dash = strrchr(path, '-');
    const size_t length = dash && str_equal(dash, "-wal") ? (size_t)(dash - path) : strlen(path);
    path_format(index, "%.*s-shm", (int)length, path);
    return S_ISREG(status->st_mode) && (open_file_is_written(path) ||
                                        (S_ISREG(file_mode(index)) && open_file_is_written(index)));
}

/* A copy on another disk is another file, and tells nothing. */
static bool has_changed(const struct stat *seen, const char *path)
{
    struct stat status;
    return lstat(path, &status) == 0 && status.st_dev == seen->st_dev &&
           file_stamp(&status) != file_stamp(seen);
}

/* Returns true if the run's |folder| is new. The user may have removed the target of its link. */
static bool make_run_folder(const char *folder)
{
    char place[PATH_BYTES], outside[PATH_BYTES];
    if (access(folder, F_OK) == 0)
        return false;
    if (backup_place_make(place)) {
        mkdir(path_format(outside, "%s/%s", place, program_last_name(folder)), S_IRWXU);
        if (symlink(outside, folder) == 0 || errno == EEXIST) {
            backup_expiry_watch(place, folder);
            return true;
        }
        rmdir(outside);
    }
    mkdir(INSIDE_MARK, 0777);
    return mkdir(folder, S_IRWXU) == 0;
}

/* Makes the kept file of REPLACED_UNSEEN a link. */
static void move_outside(const struct replacement *replacement)
{
    char place[PATH_BYTES], folder[FOLDER_BYTES], outside[PATH_BYTES];
    const char *kept = replacement->kept;
    if (!backup_place_make(place)) {
        mkdir(INSIDE_MARK, 0777);
        return;
    }
    path_format(outside, "%s/" BACKUP_EARLIER "/%s%s", place,
                program_last_name(run_folder(replacement->run_us, folder)), strchr(kept, '/'));
    if (file_make_parents(outside, S_IRWXU) == 0 && !file_mode(outside) &&
        rename(kept, outside) == 0 && symlink(outside, kept) < 0)
        rename(outside, kept);
}

/* It is held as long as this process lives, so that no other run removes it. A later fetch
 * may add to it, and so drops its recorded size. */
static const char *hold_run_folder(uint64_t run_us, char folder[FOLDER_BYTES])
{
    static uint64_t held_us = UINT64_MAX;
    char record[PATH_BYTES];
    const bool is_new = make_run_folder(run_folder(run_us, folder));
    if ((!is_new && held_us == run_us) || cache_hold(folder, false) < 0)
        return folder;
    held_us = run_us;
    unlink(path_format(record, "%s/" COPY_RECORD, folder));
    if (is_new)
        cache_trim_linked(folder, RUNS_MAX);
    return folder;
}

/* Writes and returns the beginning of the new names of |kind|, and makes the folders for them. */
static const char *prepare_place(uint64_t run_us, enum replaced_kind kind, char prefix[PATH_BYTES])
{
    static const char *const parts[] = {[REPLACED_CHANGED] = "changed",
                                        [REPLACED_REMOVED] = "removed",
                                        [REPLACED_ATTEMPT] = "failed",
                                        [REPLACED_SYNCED] = "synced"};
    char folder[FOLDER_BYTES];
    backup_place_make_entrance(".");
    if (kind == REPLACED_UNSEEN)
        return IGNORE_REPLACED "/";
    return path_format(prefix, "%s/%s/", hold_run_folder(run_us, folder), parts[kind]);
}

/* A name may have been a file first and a folder later. Numbers each folder of |kept| behind its
 * first |start| bytes, if an earlier backup has its name. */
static void avoid_kept_files(char kept[PATH_BYTES], size_t start)
{
    char rest[PATH_BYTES];
    for (char *end = kept + start; *end && (end = strchr(end + 1, '/'));) {
        str_copy(rest, sizeof(rest), end);
        *end = '\0';
        const size_t room = PATH_BYTES - (size_t)(end - kept);
        for (unsigned turn = 1; file_mode(kept) && !S_ISDIR(file_mode(kept)); turn++)
            str_format(end, room, ".earlier%u", turn);
        end += strlen(end);
        str_copy(end, PATH_BYTES - (size_t)(end - kept), rest);
    }
}

/* Sets |kept| to a free name, and makes its folders. These are closed to other accounts, since the
 * file may come from such a folder. */
static int choose_name(struct replacement *replacement, enum replaced_kind kind)
{
    char prefix[PATH_BYTES], real[PATH_BYTES] = "", *kept = replacement->kept;
    const char *name = replacement->path;
    if (kind == REPLACED_BESIDE) {
        str_copy(kept, PATH_BYTES, name);
    } else {
        path_format(kept, "%.*s.", (int)(program_last_name(name) - name), name);
        if (strstr(name, "../") && realpath(kept, real))
            name = strrchr(name, '/');
        const char *place = prepare_place(replacement->run_us, kind, prefix);
        path_format(kept, "%s%s%s", place, real, name + (*name == '/' && !*real ? 1 : 0));
        avoid_kept_files(kept, strlen(place));
    }
    const size_t length = strlen(kept);
    const bool is_numbered = kind >= REPLACED_UNSEEN;
    for (unsigned turn = 1; (is_numbered && turn == 1) || file_mode(kept); turn++)
        str_format(kept + length, PATH_BYTES - length, ".earlier%u", turn);
    if (kind == REPLACED_SYNCED)
        words_add(&synced, kept);
    return file_make_parents(kept, S_IRWXU);
}

int replaced_choose_name(struct replacement *replacement)
{
    return choose_name(replacement, replacement->kind);
}

/* Some file systems have no hard links, and the file may lie on another disk. */
static int keep_file(struct replacement *replacement, enum replaced_kind kind,
                     const struct stat *status)
{
    const char *path = replacement->path, *kept = replacement->kept;
    if (choose_name(replacement, kind) < 0)
        return -1;
    if ((replacement->draft && linkat(AT_FDCWD, path, AT_FDCWD, kept, 0) == 0) ||
        rename(path, kept) == 0)
        return 0;
    if (errno != EXDEV || file_copy_entry(path, status, kept) < 0 || file_sync(kept) < 0 ||
        disk_sync_path(kept) < 0)
        return -1;
    return replacement->draft ? 0 : unlink(path);
}

int replaced_move(struct replacement *replacement)
{
    struct stat status;
    if (lstat(replacement->path, &status) < 0)
        return -1;
    if (S_ISDIR(status.st_mode) && !replacement->draft)
        return rmdir(replacement->path);
    if ((!ignores_openers && is_open(replacement->path, &status)) ||
        has_changed(replacement->seen, replacement->path)) {
        errno = EBUSY;
        return -1;
    }
    if (replacement->kind != REPLACED_GROWN &&
        keep_file(replacement, replacement->kind, &status) < 0 &&
        (!replacement->draft || keep_file(replacement, REPLACED_BESIDE, &status) < 0))
        return -1;
    if (replacement->draft && rename(replacement->draft, replacement->path) < 0)
        return -1;
    replacement->is_touched = *replacement->kept && S_ISREG(status.st_mode) &&
                              (open_file_is_written(replacement->kept) ||
                               has_changed(replacement->seen, replacement->kept));
    if (replacement->kind == REPLACED_UNSEEN && S_ISREG(status.st_mode) &&
        path_lies_in(replacement->kept, IGNORE_REPLACED))
        move_outside(replacement);
    return 0;
}

int replaced_keep_copy(const char *path)
{
    struct replacement copy = {.kind = REPLACED_CHANGED, .path = path};
    struct stat status;
    if (stat(path, &status) < 0 ||
        (choose_name(&copy, REPLACED_CHANGED) < 0 && choose_name(&copy, REPLACED_BESIDE) < 0) ||
        file_copy_entry(path, &status, copy.kept) < 0)
        return -1;
    return file_sync(copy.kept);
}

static uint64_t room_of(const char *path)
{
    struct stat status;
    return lstat(path, &status) == 0 ? (uint64_t)status.st_size + BLOCK_BYTES : 0;
}

void replaced_ignore_openers(void)
{
    ignores_openers = true;
}

void replaced_drop_synced(void)
{
    WORDS_EACH(path, &synced)
        if (!S_ISREG(file_mode(path)) || !open_file_is_written(path))
            unlink(path);
    strbuf_fini(&synced);
    synced_bytes = counted_length = 0;
}

void replaced_trim_synced(void)
{
    size_t gone_length = 0;
    for (; counted_length < synced.length;
         counted_length += strlen(synced.text + counted_length) + 1)
        synced_bytes += room_of(synced.text + counted_length);
    while (synced_bytes > SYNCED_BYTES_MAX && gone_length < synced.length) {
        const char *path = synced.text + gone_length;
        const uint64_t bytes = room_of(path);
        synced_bytes -= MIN_OF(bytes, synced_bytes);
        unlink(path);
        gone_length += strlen(path) + 1;
    }
    if (gone_length > 0)
        text_drop(&synced, gone_length);
    counted_length = synced.length;
    if (synced.length == 0) /* the user may have removed some */
        synced_bytes = 0;
}

const char *replaced_list_path(uint64_t run_us, const char *list, char path[PATH_BYTES])
{
    char folder[FOLDER_BYTES];
    return path_format(path, "%s/%s", run_folder(run_us, folder), list);
}

bool replaced_add_line(uint64_t run_us, const char *list, const char *line)
{
    char folder[FOLDER_BYTES], path[PATH_BYTES];
    backup_place_make_entrance(".");
    hold_run_folder(run_us, folder);
    FILE *file = fopen(replaced_list_path(run_us, list, path), "a");
    if (!file)
        return false;
    const bool is_written = fprintf(file, "%s\n", line) > 0;
    return fclose(file) == 0 && is_written;
}

/* The end of a simulation only gives its checkpoint another name. */
static void count_file(void *count, const char *path, const char *name, const struct stat *status)
{
    if (!S_ISDIR(status->st_mode) && !str_equal(strrchr(path, '/'), "/pvm.checkpoint"))
        ++*(size_t *)count;
}

void replaced_describe_removed(uint64_t run_us, struct strbuf *text)
{
    char folder[FOLDER_BYTES], removed[PATH_BYTES];
    size_t count = 0;
    path_format(removed, "%s/removed", run_folder(run_us, folder));
    tree_walk(removed, count_file, &count, NULL);
    if (count > 0)
        text_addf(text, "jobs have removed %zu file%s; %s kept in %s", count, count == 1 ? "" : "s",
                  count == 1 ? "it is" : "they are", removed);
}

/* `pvm clean --backups` frees only the folders of runs, which may be links. */
static void add_run_bytes(void *bytes, const char *path, const char *name,
                          const struct stat *status)
{
    char folder[PATH_BYTES];
    if (*name != '.')
        *(uint64_t *)bytes += walk_bytes(path_format(folder, "%s/.", path));
}

void replaced_blame_backups(int failure, struct strbuf *error)
{
    char size[SIZE_TEXT_BYTES];
    uint64_t bytes = 0;
    if (failure == ENOSPC || failure == EDQUOT)
        file_each(IGNORE_REPLACED, add_run_bytes, &bytes);
    if (bytes >= BLAMED_BYTES_MIN)
        text_addf(error, ". Backups of your old files take %s; `pvm clean --backups` frees them",
                  size_text(bytes, size));
}

void replaced_describe_place(struct strbuf *text)
{
    if (mkdir(INSIDE_MARK "/told", 0777) == 0)
        text_addf(text, "old files are kept in " IGNORE_REPLACED ", where find and grep meet them, "
                        "because this disk has no place of yours outside this directory; work in a "
                        "subdirectory to avoid that");
}
