/* SPDX-License-Identifier: BSD-3-Clause */
/* The watcher shares the program's mounts, so it uses the program's paths after making them
 * absolute. A thread that was killed meanwhile causes no gap. */
#include "system/linux/open_watched.h"

#include "base/check.h"
#include "base/each.h"
#include "base/mem.h"
#include "system/linux/open_program.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

enum { PAGE_BYTES_MIN = 4096, PROC_PATH_BYTES = 64, APPENDS_MAX = 64 };

/* A file that a process has open or mapped. */
struct hold {
    pid_t process;
    uint32_t id;
    bool writes;
    dev_t device;
    ino_t inode;
};

static struct hold *holds;
static size_t hold_count, hold_capacity;

/* ---- reading the program ---- */

static size_t read_link(const char *link, char path[PATH_MAX])
{
    const ssize_t length = readlink(link, path, PATH_MAX - 1);
    path[length > 0 ? length : 0] = '\0';
    return strlen(path);
}

static void read_program(pid_t thread, char path[PATH_MAX])
{
    char link[PROC_PATH_BYTES];
    snprintf(link, sizeof(link), "/proc/%d/exe", thread);
    read_link(link, path);
}

static void note_gap(struct view *view, enum open_gap gap, pid_t thread)
{
    char program[PATH_MAX];
    read_program(thread, program);
    if (!view_enter(view))
        return;
    open_record_note_gap(view->record, gap, program);
    view_leave(view);
}

static bool read_memory(struct view *view, pid_t thread, const void *from, void *to, size_t size)
{
    if (process_vm_readv(thread, &(struct iovec){to, size}, 1, &(struct iovec){(void *)from, size},
                         1, 0) == (ssize_t)size)
        return true;
    if (errno != EFAULT && errno != ESRCH)
        note_gap(view, OPEN_GAP_UNREADABLE, thread);
    return false;
}

/* The page after the text may be missing. */
static bool read_text(struct view *view, pid_t thread, const char *from, char text[PATH_MAX])
{
    for (size_t length = 0, size; length < PATH_MAX; length += size) {
        size = MIN_OF(PAGE_BYTES_MIN - (uintptr_t)(from + length) % PAGE_BYTES_MIN,
                      MIN_OF(PATH_MAX - length, (size_t)PAGE_BYTES_MIN / 8));
        if (!read_memory(view, thread, from + length, text + length, size))
            return false;
        if (memchr(text + length, '\0', size))
            return true;
    }
    return false;
}

static void write_link(pid_t thread, int fd, char link[PROC_PATH_BYTES])
{
    if (fd == AT_FDCWD)
        snprintf(link, PROC_PATH_BYTES, "/proc/%d/cwd", thread);
    else
        snprintf(link, PROC_PATH_BYTES, "/proc/%d/fd/%d", thread, fd);
}

/* Replaces |at| by an absolute path of ours. An empty one stands for the descriptor if
 * |may_be_empty|. Returns false if there is no such path. */
static bool take_path(struct view *view, pid_t thread, struct path_at *at, bool may_be_empty,
                      char path[PATH_MAX])
{
    char given[PATH_MAX], link[PROC_PATH_BYTES];
    struct stat status;
    size_t length = 0;
    *given = '\0';
    if ((at->path && !read_text(view, thread, at->path, given)) || (!*given && !may_be_empty))
        return false;
    if (*given != '/') {
        write_link(thread, at->directory, link);
        length = read_link(link, path);
        if (length == 0 && (errno != ENOENT || access("/proc/self", F_OK) < 0))
            note_gap(view, OPEN_GAP_UNREADABLE, thread);
        if (*path != '/')
            return false;
    }
    *at = (struct path_at){AT_FDCWD, path};
    if (!*given)
        return lstat(path, &status) == 0;
    return (size_t)snprintf(path + length, PATH_MAX - length, "%s%s", length > 0 ? "/" : "",
                            given) < PATH_MAX - length;
}

/* ---- open files ---- */

static pid_t process_of(pid_t thread)
{
    char path[PROC_PATH_BYTES], text[512] = "";
    snprintf(path, sizeof(path), "/proc/%d/status", thread);
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    const char *line = read(fd, text, sizeof(text) - 1) > 0 ? strstr(text, "\nTgid:") : nullptr;
    close(fd);
    return line ? (pid_t)strtol(line + strlen("\nTgid:"), nullptr, 10) : thread;
}

/* A file that is yet to be created has the inode 0 until it is looked at again. */
static void identify(const struct view *view, struct hold *hold)
{
    char path[PATH_MAX];
    struct stat status;
    if (snprintf(path, sizeof(path), "%s/%s", view->record->directory, view_name(view, hold->id)) <
            PATH_MAX &&
        stat(path, &status) == 0) {
        hold->device = status.st_dev;
        hold->inode = status.st_ino;
    }
}

static void add_hold(struct view *view, pid_t thread, uint32_t id, bool writes)
{
    struct hold added = {.process = process_of(thread), .id = id, .writes = writes};
    ARRAY_EACH(hold, holds, hold_count) {
        if (hold->process == added.process && hold->id == id && hold->writes == writes) {
            hold->inode = 0;
            return;
        }
    }
    view_note(view, id, writes ? OPEN_BEGINS_WRITING : OPEN_BEGINS_READING);
    identify(view, &added);
    if (MEM_GROW(&holds, &hold_capacity, hold_count + 1) == 0)
        holds[hold_count++] = added;
}

static void note_opened(struct view *view, pid_t thread, uint32_t id, int flags)
{
    const int access = flags & O_ACCMODE;
    if (!id || !view_enter(view))
        return;
    if (access == O_RDWR)
        view_note(view, id, OPEN_READS);
    if (view->record->site_count > 0 && *view_name(view, id) != '/') {
        if (access != O_WRONLY)
            add_hold(view, thread, id, false);
        if (access != O_RDONLY)
            add_hold(view, thread, id, true);
    } else if (access != O_RDONLY) {
        open_entry_note_hidden_writer(view_entry(view, id));
    }
    view_leave(view);
}

static bool is_held_file(const struct hold *hold, const struct stat *status)
{
    return status->st_ino == hold->inode && status->st_dev == hold->device;
}

static bool has_other_descriptor(const struct hold *hold, int closed_fd)
{
    char path[PROC_PATH_BYTES];
    struct stat status;
    bool is_found = false;
    snprintf(path, sizeof(path), "/proc/%d/fd", hold->process);
    DIR *listing = opendir(path);
    for (const struct dirent *item; listing && !is_found && (item = readdir(listing));)
        is_found = strtol(item->d_name, nullptr, 10) != closed_fd &&
                   fstatat(dirfd(listing), item->d_name, &status, 0) == 0 &&
                   is_held_file(hold, &status);
    if (listing)
        closedir(listing);
    return is_found;
}

static bool is_mapped(const struct hold *hold)
{
    char path[PROC_PATH_BYTES], inode[32], line[PATH_MAX];
    bool is_found = false;
    snprintf(path, sizeof(path), "/proc/%d/maps", hold->process);
    snprintf(inode, sizeof(inode), " %ju ", (uintmax_t)hold->inode);
    FILE *maps = fopen(path, "re");
    while (maps && !is_found && fgets(line, sizeof(line), maps))
        is_found = strstr(line, inode) != nullptr;
    if (maps)
        fclose(maps);
    return is_found;
}

/* The last hold takes the place of this one. */
static void release(struct view *view, struct hold *hold, enum open_event end_of_writer)
{
    view_note(view, hold->id, hold->writes ? end_of_writer : OPEN_ENDS_READING);
    *hold = holds[--hold_count];
}

static void note_close(struct view *view, pid_t thread, int fd)
{
    char link[PROC_PATH_BYTES];
    struct stat status;
    write_link(thread, fd, link);
    if (hold_count == 0 || stat(link, &status) < 0 || !S_ISREG(status.st_mode) || !view_enter(view))
        return;
    const pid_t process = process_of(thread);
    for (size_t i = hold_count; i-- > 0;) {
        struct hold *hold = &holds[i];
        if (hold->inode == 0)
            identify(view, hold);
        if (hold->process != process || !is_held_file(hold, &status))
            continue;
        view_compare(view, hold->id, &status);
        if (!has_other_descriptor(hold, fd) && !is_mapped(hold))
            release(view, hold, OPEN_CLOSES_WRITER);
    }
    view_leave(view);
}

/* 0 stands for all processes. */
static void note_exit(struct view *view, pid_t process)
{
    if (!view_enter(view))
        return;
    for (size_t i = hold_count; i-- > 0;) {
        if (process == 0 || holds[i].process == process)
            release(view, &holds[i], OPEN_ENDS_WRITING);
    }
    view_leave(view);
}

void watched_end(struct view *view)
{
    note_exit(view, 0);
}

/* ---- questions for a file's length ---- */

/* The files that were last opened for appending while they were empty. */
static struct append {
    uint32_t id; /* 0 = none */
    unsigned question_count;
} appends[APPENDS_MAX];
static size_t append_count; /* ever */

static struct append *find_append(uint32_t id)
{
    ARRAY_EACH(append, appends, APPENDS_MAX)
        if (append->id == id)
            return append;
    return nullptr;
}

static void note_append(uint32_t id, const char *path)
{
    struct stat status;
    if (!id || (stat(path, &status) == 0 && status.st_size > 0))
        return;
    struct append *known = find_append(id);
    *(known ? known : &appends[append_count++ % APPENDS_MAX]) = (struct append){.id = id};
}

/* A program may write a header line because of the answer. */
static void note_question(struct view *view, pid_t thread, int fd)
{
    char link[PROC_PATH_BYTES], path[PATH_MAX];
    struct stat status;
    write_link(thread, fd, link);
    if (append_count == 0 || stat(link, &status) < 0 || !S_ISREG(status.st_mode) ||
        status.st_size > 0 || read_link(link, path) == 0 || !view_enter(view))
        return;
    const uint32_t id = names_find(view, (struct path_at){AT_FDCWD, path}, 0);
    struct append *append = id ? find_append(id) : nullptr;
    (void)snprintf(link, sizeof(link), "/proc/%d/exe", thread);
    if (append && ++append->question_count > program_count_routine_questions(view, link))
        view_note(view, id, OPEN_MEASURES);
    view_leave(view);
}

static bool is_question(const struct watched_call *made)
{
    if (made->is_i386)
        return made->number == I386_FSTAT64 || made->number == I386_LSEEK ||
               made->number == I386_LLSEEK;
    return made->number == SYS_fstat || made->number == SYS_lseek;
}

/* ---- calls ---- */

static void note_call(struct view *view, pid_t thread, struct call call)
{
    char path[PATH_MAX], source[PATH_MAX];
    const bool may_be_empty = call.kind != CALL_OPEN && call.kind != CALL_LOOK;
    if (!take_path(view, thread, &call.at, may_be_empty, path)) {
        if (call.kind == CALL_LOOK && call.at.directory != AT_FDCWD) /* another form of fstat() */
            note_question(view, thread, call.at.directory);
        return;
    }
    if (call.source.path && !take_path(view, thread, &call.source, false, source))
        call.source.path = nullptr;
    if (call.source.path && strncmp(source, "/proc/", strlen("/proc/")) == 0)
        call.source.path = nullptr;
    if (call.kind == CALL_EXECUTE) {
        program_examine(view, call.at, true);
        return;
    }
    notes_foresee(view, &call);
    if (call.kind == CALL_OPEN && call.flags & O_APPEND)
        note_append(call.id, path);
    if (call.kind == CALL_OPEN)
        note_opened(view, thread, call.id, call.flags);
}

/* The type comes first in all forms of struct flock. */
static void note_record_lock(struct view *view, const struct watched_call *made)
{
    const void *lock = (const void *)made->arguments[2]; /* NOLINT(performance-no-int-to-ptr) */
    short type;
    if (!read_memory(view, made->thread, lock, &type, sizeof(type)) || type == F_UNLCK)
        return;
    note_call(view, made->thread,
              (struct call){.kind = type == F_WRLCK ? CALL_LOCK_ALONE : CALL_LOCK,
                            .at = {(int)made->arguments[0], nullptr}});
}

void watched_note(struct view *view, const struct watched_call *made)
{
    const struct system_call *known = calls_find(made->number, made->is_i386);
    const uint64_t *how;
    uint64_t flags;
    struct call call;
    if (view->record->turn != view->turn)
        return;
    if (made->number == (made->is_i386 ? I386_CLOSE : SYS_close)) {
        note_close(view, made->thread, (int)made->arguments[0]);
    } else if (made->number == (made->is_i386 ? I386_EXIT_GROUP : SYS_exit_group)) {
        note_exit(view, process_of(made->thread));
    } else if (is_question(made)) {
        note_question(view, made->thread, (int)made->arguments[0]);
    } else if (!known) {
        note_record_lock(view, made);
    } else if (calls_decode(known, made->arguments, &call, &how)) {
        if (how && read_memory(view, made->thread, how, &flags, sizeof(flags)))
            call.flags = (int)flags;
        note_call(view, made->thread, call);
    }
}
