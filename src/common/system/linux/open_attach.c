/* SPDX-License-Identifier: BSD-3-Clause */
/* The beginning of a watched program, as seen from outside it. */
#include "system/open_hook.h"

#include "system/linux/open_program.h"
#include "system/linux/open_watcher.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { EXIT_CANNOT_RUN = 126, EXIT_NOT_FOUND };

const bool open_hook_exists = true;

bool open_hook_pause(bool is_paused)
{
    bool (*set_pause)(bool);
    *(void **)&set_pause = dlsym(RTLD_DEFAULT, OPEN_HOOK_PAUSE);
    return set_pause && set_pause(is_paused);
}

/* With --same-path the program's path may be valid only where it will run. */
static enum program_way choose_way(struct view *view, const char *directory,
                                   struct open_start start)
{
    const struct open_record *record = view->record;
    const size_t seen_length = strlen(record->seen);
    char path[PATH_MAX];
    if (strncmp(start.path, record->seen, seen_length) == 0 && start.path[seen_length] == '/' &&
        snprintf(path, sizeof(path), "%s%s", record->directory, start.path + seen_length) <
            PATH_MAX)
        start.path = path;
    if (*start.path == '/' || !directory || !*directory)
        return program_choose(view, AT_FDCWD, &start);
    const int fd = open(directory, O_PATH | O_DIRECTORY | O_CLOEXEC);
    const enum program_way way = program_choose(view, fd < 0 ? AT_FDCWD : fd, &start);
    if (fd >= 0)
        close(fd);
    return way;
}

void *open_hook_attach(struct open_record *record, const char *record_path, const char *directory,
                       struct open_start *start)
{
    struct view view = {.call = syscall, .clock = clock_gettime};
    view_take(&view, record_path, record);
    enum program_way way = choose_way(&view, directory, *start);
    if (way == PROGRAM_FAILS) /* the caller may have other means to start it */
        way = *record->library ? PROGRAM_BY_LIBRARY : PROGRAM_UNWATCHED;
    void *room = malloc(program_room(&view, way, start));
    if (room)
        program_prepare(&view, way, false, start, room);
    else
        open_record_note_gap(record, OPEN_GAP_NO_MEMORY, start->path);
    return room;
}

void open_hook_note(struct open_record *record, const char *record_path, const char *name,
                    enum open_event event)
{
    struct view view = {.call = syscall, .clock = clock_gettime};
    view_take(&view, record_path, record);
    if (!view_enter(&view))
        return;
    view_note(&view, view_find(&view, name, strlen(name)), event);
    view_leave(&view);
}

/* The exec is a system call, since a hook would take it for a new start. */
int open_hook_main(char **words)
{
    static struct view view = {.call = syscall, .clock = clock_gettime};
    const char *path = words[2];
    if (view_open(&view, words[0], (uint32_t)strtoul(words[1], nullptr, 10)) &&
        !watcher_start(&view) && view_enter(&view)) {
        open_record_note_gap(view.record, OPEN_GAP_NO_SECCOMP, path);
        view_leave(&view);
    }
    syscall(SYS_execve, path, words + 3, environ);
    const int failure = errno;
    dprintf(STDERR_FILENO, "%s: cannot execute: %s\n", path, strerror(failure));
    return failure == ENOENT ? EXIT_NOT_FOUND : EXIT_CANNOT_RUN;
}
