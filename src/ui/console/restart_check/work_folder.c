/* SPDX-License-Identifier: BSD-3-Clause */
/* A copied file has the time of the user's file. So a file with another time was written by a run,
 * and only such files are copied again. */
#include "console/restart_check/work_folder.h"

#include "base/names.h"
#include "base/program.h"
#include "console/checkpoint/store.h"
#include "console/common/console.h"
#include "run/util/folder.h"
#include "system/clock.h"
#include "system/walk.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define ENDING ".check-XXXXXX"

struct pass {
    struct work_folder *work;
    const char *to;       /* for the written files */
    struct strbuf *names; /* or for their names */
    uint64_t size_bytes;
};

static bool reads_users_folder(const struct pass *pass)
{
    return !pass->to && !pass->names;
}

static bool lies_in_folder(const struct work_folder *work, const char *path)
{
    char real[PATH_BYTES];
    return path && realpath(path, real) && path_lies_in(real, work->names.text);
}

/* True if |path| is, or leads to, an entry of --read-only. */
static bool is_read_only(const struct work_folder *work, const char *path)
{
    struct stat status;
    return work->read_only.count > 0 && stat(path, &status) == 0 &&
           map_get2(&work->read_only, status.st_dev, status.st_ino);
}

/* The user takes `out -> /scratch/out` for a part of her folder, so the target is copied. A program
 * stays behind its link, because it may look for libraries beside itself. */
static bool is_target_copied(void *context, const char *path, const char *name,
                             const struct stat *status)
{
    const struct pass *pass = context;
    char real[PATH_BYTES];
    struct stat target;
    if (!reads_users_folder(pass) || !realpath(path, real) || stat(real, &target) < 0 ||
        lies_in_folder(pass->work, real) || str_equal(real, "/") ||
        path_lies_in(pass->work->path, real))
        return false;
    return S_ISDIR(target.st_mode) || (S_ISREG(target.st_mode) && !file_is_executable(real));
}

static bool is_left_out(const char *name)
{
    const char *last = program_last_name(name);
    return is_one_of(last, NAMES(".git", ".pvm-replaced", "__pycache__")) ||
           str_has_prefix(last, STORE_NAME);
}

/* Returns false for an entry that is not walked. Data of --read-only get a link instead. */
static bool enter_entry(void *context, const char *path, const char *name,
                        const struct stat *status)
{
    const struct pass *pass = context;
    char link[PATH_BYTES];
    if (reads_users_folder(pass) && *name && is_read_only(pass->work, path)) {
        if (make_parents(path_format(link, "%s%s", pass->work->path, name)) < 0 ||
            (symlink(path, link) < 0 && errno != EEXIST))
            fail_to_write(pass->work->error, link);
        return false;
    }
    return !is_left_out(name) && pass->work->error->length == 0 && !signal_pending();
}

/* Soon after an interrupt, an alarm would end the console and leave the copy behind. */
static int walk_folder(struct pass *pass, const char *top, file_visit_f visit, file_visit_f leave)
{
    struct walk walk = {.visit = visit,
                        .leave = leave,
                        .admits = enter_entry,
                        .follows = is_target_copied,
                        .context = pass};
    struct sigaction before;
    sigaction(SIGALRM, &(struct sigaction){.sa_handler = SIG_IGN}, &before);
    walk_tree(&walk, top);
    sigaction(SIGALRM, &before, NULL);
    return signal_pending() ? text_fail(pass->work->error, "interrupted")
                            : text_status(pass->work->error);
}

void work_folder_add_word(const struct work_folder *work, const char *word, struct strbuf *words)
{
    const char *sign = strchr(word, '='), *value = sign && *word != '/' ? sign + 1 : word;
    WORDS_EACH(name, &work->names) {
        if (*name == '/' && path_lies_in(value, name)) {
            text_addf(words, "%.*s%s%s%c", (int)(value - word), word, work->path,
                      value + strlen(name), 0);
            return;
        }
    }
    words_add(words, word);
}

/* ---- into the copy ---- */

static int copy_link(const struct work_folder *work, const char *source, const char *path)
{
    char target[PATH_BYTES] = "";
    struct strbuf moved = {0};
    if (readlink(source, target, sizeof(target) - 1) < 0)
        return -1;
    work_folder_add_word(work, target, &moved);
    const int status = symlink(moved.text, path);
    strbuf_fini(&moved);
    return status;
}

static int copy_file(const char *source, const struct stat *status, const char *path)
{
    static char bytes[CHUNK_BYTES];
    const int from = open(source, O_RDONLY | O_CLOEXEC);
    if (from < 0)
        return errno == EACCES ? 0 : -1; /* the program could not read it either */
    const int to = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, status->st_mode & 0777);
    ssize_t got = -1;
    errno = to < 0 ? errno : ENOSPC; /* the cause of a short write */
    while (to >= 0 && !signal_pending() && (got = read(from, bytes, sizeof(bytes))) > 0 &&
           write(to, bytes, (size_t)got) == got)
        continue;
    close(from);
    if (to < 0 || close(to) < 0 || (got != 0 && !signal_pending()))
        return -1;
    return utimensat(AT_FDCWD, path, (struct timespec[]){status->st_mtim, status->st_mtim}, 0);
}

static void copy_entry(void *context, const char *source, const char *name,
                       const struct stat *status)
{
    const struct work_folder *work = ((const struct pass *)context)->work;
    char path[PATH_BYTES];
    int copied = 0;
    if (lstat(path_format(path, "%s%s", work->path, name), &(struct stat){0}) == 0)
        return;
    if (S_ISLNK(status->st_mode))
        copied = copy_link(work, source, path);
    else if (S_ISDIR(status->st_mode))
        copied = mkdir(path, (status->st_mode & 0777) | S_IRWXU);
    else if (S_ISREG(status->st_mode))
        copied = copy_file(source, status, path);
    if (copied < 0)
        fail_to_write(work->error, path);
}

int work_folder_fill(struct work_folder *work)
{
    return walk_folder(&(struct pass){.work = work}, work->names.text, copy_entry, NULL);
}

/* ---- out of the copy ---- */

static void take_entry(void *context, const char *source, const char *name,
                       const struct stat *status)
{
    const struct pass *pass = context;
    char path[PATH_BYTES];
    struct stat original;
    if (S_ISDIR(status->st_mode))
        return;
    if (stat(path_format(path, "%s%s", pass->work->names.text, name), &original) == 0 &&
        original.st_size == status->st_size &&
        timespec_ns(original.st_mtim) == timespec_ns(status->st_mtim))
        return;
    if (pass->names)
        words_add(pass->names, name);
    else if (make_parents(path_format(path, "%s%s", pass->to, name)) < 0 ||
             rename(source, path) < 0)
        fail_to_write(pass->work->error, path);
}

static void remove_if_empty(void *context, const char *path, const char *name,
                            const struct stat *status)
{
    if (*name)
        rmdir(path);
}

static void refuse_if_written(void *context, const char *path, const char *name,
                              const struct stat *status)
{
    const struct work_folder *work = context;
    if (S_ISREG(status->st_mode) && timespec_ns(status->st_ctim) > work->begun_ns)
        text_fail(work->error,
                  "%s has really been written, although --read-only names it; name only the inputs",
                  path);
}

int work_folder_take_written(struct work_folder *work, const char *to)
{
    WORDS_EACH(path, &work->linked)
        walk_tree(&(struct walk){.visit = refuse_if_written, .context = work}, path);
    return walk_folder(&(struct pass){.work = work, .to = to}, work->path, take_entry,
                       remove_if_empty);
}

int work_folder_list_written(struct work_folder *work, struct strbuf *names)
{
    return walk_folder(&(struct pass){.work = work, .names = names}, work->path, take_entry, NULL);
}

/* ---- start and end ---- */

static void add_size(void *context, const char *path, const char *name, const struct stat *status)
{
    ((struct pass *)context)->size_bytes += (uint64_t)status->st_size;
}

static int check_room(struct work_folder *work)
{
    struct statvfs disk;
    struct pass pass = {.work = work};
    if (walk_folder(&pass, work->names.text, add_size, NULL) == 0 &&
        statvfs(work->path, &disk) == 0 &&
        pass.size_bytes > (uint64_t)disk.f_bavail * disk.f_frsize / 2)
        text_fail(work->error,
                  "a copy of this directory needs %" PRIu64 " MiB, more than half of the free "
                  "room; move old results away, or name large inputs by --read-only PATH",
                  pass.size_bytes >> 20);
    return text_status(work->error);
}

int work_folder_open(struct work_folder *work, const struct strbuf *read_only)
{
    char path[PATH_BYTES];
    struct stat status;
    WORDS_EACH(name, read_only) {
        if (!realpath(name, path) || stat(path, &status) < 0)
            continue;
        need_memory(map_put2(&work->read_only, status.st_dev, status.st_ino, work) == 0);
        words_add(&work->linked, path);
    }
    if (folder_list(&work->names) < 0)
        return text_fail(work->error, "the current directory: %s; enter it again", strerror(errno));
    if (!mkdtemp(path_format(path, "%s" ENDING, work->names.text)) &&
        !mkdtemp(path_format(path, "%s/pvm" ENDING, temporary_folder())))
        return fail_to_write(work->error, path);
    if (!realpath(path, work->path))
        str_copy(work->path, PATH_BYTES, path);
    if (lies_in_folder(work, getenv("HOME")) || lies_in_folder(work, work->path))
        return text_fail(work->error,
                         "the test would copy all of %s; start it in a directory that has only the "
                         "program's files",
                         work->names.text);
    if (mkdir(path_format(path, "%s.results", work->path), S_IRWXU) < 0)
        return fail_to_write(work->error, path);
    str_copy(work->results, PATH_BYTES, path);
    if (chdir(work->path) < 0 || stat(".", &status) < 0 || setenv("PWD", work->path, 1) < 0)
        return fail_to_write(work->error, work->path);
    work->begun_ns = timespec_ns(status.st_ctim);
    return check_room(work);
}

void work_folder_close(struct work_folder *work, bool keeps_results)
{
    alarm(0);
    (void)!chdir(strbuf_text(&work->names));
    if (*work->path)
        file_remove_tree(work->path);
    if (*work->results && !keeps_results)
        file_remove_tree(work->results);
    strbuf_fini(&work->names);
    strbuf_fini(&work->linked);
    map_fini(&work->read_only);
}
