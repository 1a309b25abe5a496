/* SPDX-License-Identifier: BSD-3-Clause */
/* The library's functions that start or end a program. */
#undef _FORTIFY_SOURCE
#include "system/linux/open_hook_programs.h"

#include "system/linux/open_hook_loads.h"
#include "system/linux/open_library.h"
#include "system/linux/open_program.h"
#include "system/linux/open_tracks.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#define OWN_DESCRIPTORS "/proc/self/fd/"
#define SHELL "/bin/sh"

typedef char *const *words_t;
typedef int spawn_t(pid_t *pid, const char *path, const void *actions, const void *attributes,
                    words_t argv, words_t environment);

/* A start, with the function that the program has called for it. */
struct launch {
    struct open_start start;
    bool searches;
    int directory; /* in which the program will begin */
    int (*execute)(const char *path, words_t argv, words_t environment);
    spawn_t *spawn;
    pid_t *pid;
    const void *actions, *attributes;
};

/* The directory of the posix_spawn() that this thread is preparing. */
static thread_local __attribute__((tls_model("initial-exec"))) struct {
    const void *actions;
    int fd;
    uint32_t id; /* of an entry whose name is the path; 0 = |fd| */
} spawn_directory;

/* Memory for words and variables. Only the stack is given back after an exec in the child of
 * vfork(), so it serves unless they are very many. */
struct room {
    void *bytes;
    size_t mapped_bytes;
    char *on_stack[1024];
};

/* Returns false with errno. */
static bool take_room(struct room *room, size_t size_bytes)
{
    room->bytes = (void *)room->on_stack;
    room->mapped_bytes = size_bytes > sizeof(room->on_stack) ? size_bytes : 0;
    if (room->mapped_bytes > 0)
        room->bytes = mmap(nullptr, size_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS,
                           -1, 0);
    if (room->bytes == MAP_FAILED)
        room->mapped_bytes = 0;
    return room->bytes != MAP_FAILED;
}

/* Returns |status|. */
static int leave_room(const struct room *room, int status)
{
    if (room->mapped_bytes > 0)
        munmap(room->bytes, room->mapped_bytes);
    return status;
}

/* Without room the program starts as it is. */
static void prepare_start(struct view *view, enum program_way way, bool hides,
                          struct open_start *start, struct room *room)
{
    if (take_room(room, program_room(view, way, start)))
        program_prepare(view, way, hides, start, room->bytes);
    else
        open_record_note_gap(view->record, OPEN_GAP_NO_MEMORY, start->path);
}

/* False once the job is over. A run inside a job has its own record, and has prepared its programs
 * already. */
static bool is_ours(const struct view *view, words_t environment)
{
    const char *path = program_variable(environment, OPEN_RECORD_VARIABLE "=");
    return view->record && view->record->turn == view->turn &&
           (!path || strcmp(path, view->path) == 0);
}

/* As execvp() does. Returns the way of the program whose path it writes to |found|. */
static enum program_way search_path(struct view *view, const struct launch *launch,
                                    char found[PATH_MAX])
{
    const char *list = program_variable(environ, "PATH="), *name = launch->start.path;
    struct open_start start = launch->start;
    enum program_way way = PROGRAM_FAILS;
    start.path = found;
    for (const char *at = list ? list : "/bin:/usr/bin"; at && way == PROGRAM_FAILS;) {
        const size_t length = strcspn(at, ":"), begin = length > 0 ? length + 1 : 0;
        if (begin + strlen(name) < PATH_MAX) {
            memcpy(found, at, length);
            found[length] = '/';
            memcpy(found + begin, name, strlen(name) + 1);
            way = program_choose(view, launch->directory, &start);
        }
        at = at[length] ? at + length + 1 : nullptr;
    }
    return way;
}

static int make_start(const struct launch *launch, const struct open_start *start)
{
    struct view *view = library_own_view();
    if (!launch->execute)
        return launch->spawn(launch->pid, start->path, launch->actions, launch->attributes,
                             start->argv, start->environment);
    loads_settle();
    library_end();
    const int status = launch->execute(start->path, start->argv, start->environment);
    if (view->record && library_owns_memory())
        tracks_count_holds(view, true);
    return status;
}

/* The helper needs a program that is named by its descriptor, so that stays open. */
static void keep_descriptor(const struct view *view, const char *path)
{
    long fd = 0;
    if (strncmp(path, OWN_DESCRIPTORS, strlen(OWN_DESCRIPTORS)) != 0)
        return;
    for (const char *digit = path + strlen(OWN_DESCRIPTORS); *digit >= '0' && *digit <= '9';
         digit++)
        fd = 10 * fd + (*digit - '0');
    view->call(SYS_fcntl, fd, (long)F_SETFD, 0L);
}

static int start_program(const struct launch *launch)
{
    char found[PATH_MAX];
    struct view *view = library_own_view();
    struct open_start start = launch->start;
    if (!start.path || !*start.path || !is_ours(view, start.environment))
        return make_start(launch, &start);
    const bool searches = launch->searches && !strchr(start.path, '/');
    const enum program_way way = searches ? search_path(view, launch, found)
                                          : program_choose(view, launch->directory, &start);
    if (way == PROGRAM_FAILS)
        return launch->execute ? launch->execute(start.path, start.argv, start.environment)
                               : make_start(launch, &start);
    if (searches && way == PROGRAM_BY_SECCOMP)
        start.path = found;
    if (way == PROGRAM_BY_SECCOMP)
        keep_descriptor(view, start.path);
    struct room room;
    prepare_start(view, way, true, &start, &room);
    tracks_bequeath(view);
    return leave_room(&room, make_start(launch, &start));
}

/* ---- exec ---- */

HOOK(int, execve, const char *path, words_t argv, words_t environment)
{
    return start_program(&(struct launch){
        .start = {path, argv, environment}, .directory = AT_FDCWD, .execute = NEXT(execve)});
}

HOOK(int, execvpe, const char *path, words_t argv, words_t environment)
{
    return start_program(&(struct launch){.start = {path, argv, environment},
                                          .searches = true,
                                          .directory = AT_FDCWD,
                                          .execute = NEXT(execvpe)});
}

static int execute_directly(const char *path, words_t argv, words_t environment)
{
    return (int)library_own_view()->call(SYS_execve, path, argv, environment);
}

int programs_execute(const char *path, words_t argv, words_t environment)
{
    return start_program(&(struct launch){
        .start = {path, argv, environment}, .directory = AT_FDCWD, .execute = execute_directly});
}

HOOK(int, execv, const char *path, words_t argv)
{
    return hook_execve(path, argv, environ);
}

HOOK(int, execvp, const char *path, words_t argv)
{
    return hook_execvpe(path, argv, environ);
}

enum list_kind { LIST_PLAIN, LIST_SEARCHED, LIST_WITH_VARIABLES };

static int execute_list(enum list_kind kind, const char *path, char *first, va_list rest)
{
    size_t count = 1;
    va_list counted;
    va_copy(counted, rest);
    for (const char *word = first; word; word = va_arg(counted, char *))
        count++;
    va_end(counted);
    struct room room;
    if (!take_room(&room, count * sizeof(char *)))
        return -1;
    char **argv = (char **)room.bytes;
    argv[0] = first;
    for (size_t i = 1; i < count; i++)
        argv[i] = va_arg(rest, char *);
    words_t environment = kind == LIST_WITH_VARIABLES ? va_arg(rest, char **) : environ;
    return leave_room(&room, kind == LIST_SEARCHED ? hook_execvp(path, argv)
                                                   : hook_execve(path, argv, environment));
}

#define LIST_HOOK(name, kind)                                                                      \
    HOOK(int, name, const char *path, char *first, ...)                                            \
    {                                                                                              \
        va_list rest;                                                                              \
        va_start(rest, first);                                                                     \
        const int status = execute_list(kind, path, first, rest);                                  \
        va_end(rest);                                                                              \
        return status;                                                                             \
    }

LIST_HOOK(execl, LIST_PLAIN)
LIST_HOOK(execlp, LIST_SEARCHED)
LIST_HOOK(execle, LIST_WITH_VARIABLES)

HOOK(int, fexecve, int fd, words_t argv, words_t environment)
{
    char path[32] = OWN_DESCRIPTORS;
    struct view *view = library_own_view();
    struct open_start start = {path, argv, environment};
    if (fd < 0 || !is_ours(view, environment))
        return NEXT(fexecve)(fd, argv, environment);
    view_write_number(path + strlen(path), (uint32_t)fd);
    const enum program_way way = program_choose(view, AT_FDCWD, &start);
    struct room room;
    prepare_start(view, way, true, &start, &room);
    if (start.path == path)
        return leave_room(&room, NEXT(fexecve)(fd, argv, start.environment));
    keep_descriptor(view, path);
    return leave_room(&room, NEXT(execve)(start.path, start.argv, start.environment));
}

/* glibc has had this name since 2.34. */
HOOK(int, execveat, int directory, const char *path, words_t argv, words_t environment, int flags)
{
    char whole[PATH_MAX];
    if (!path || !library_own_view()->record || flags & ~AT_EMPTY_PATH)
        return NEXT(execveat)(directory, path, argv, environment, flags);
    if (!*path && flags)
        return hook_fexecve(directory, argv, environment);
    if (*path == '/' || directory == AT_FDCWD)
        return hook_execve(path, argv, environment);
    const size_t length = names_of_descriptor(library_own_view(), directory, whole);
    if (length == 0 || length + strlen(path) + 2 > sizeof(whole))
        return NEXT(execveat)(directory, path, argv, environment, flags);
    whole[length] = '/';
    memcpy(whole + length + 1, path, strlen(path) + 1);
    return hook_execve(whole, argv, environment);
}

/* ---- posix_spawn ---- */

static int open_spawn_directory(struct view *view, const void *actions)
{
    if (!actions || spawn_directory.actions != actions || !view_enter(view))
        return -1;
    const int saved_errno = errno;
    const long fd = view->call(SYS_openat, (long)spawn_directory.fd,
                               spawn_directory.id ? view_name(view, spawn_directory.id) : ".",
                               (long)(O_PATH | O_CLOEXEC));
    view_leave(view);
    errno = saved_errno;
    return (int)fd;
}

static int spawn_program(struct launch launch)
{
    struct view *view = library_own_view();
    const int fd = open_spawn_directory(view, launch.actions);
    launch.directory = fd < 0 ? AT_FDCWD : fd;
    const int failure = start_program(&launch);
    if (fd >= 0)
        view->call(SYS_close, (long)fd);
    return failure;
}

#define SPAWN_HOOK(name, does_search)                                                              \
    EARLY_VERSIONED_HOOK(int, name, "GLIBC_2.15",                                                  \
                         spawn_program((struct launch){.start = {path, argv, environment},         \
                                                       .searches = does_search,                    \
                                                       .spawn = NEXT_VERSION(name, is_old),        \
                                                       .pid = pid,                                 \
                                                       .actions = actions,                         \
                                                       .attributes = attributes}),                 \
                         pid_t *pid, const char *path, const void *actions,                        \
                         const void *attributes, words_t argv, words_t environment)

SPAWN_HOOK(posix_spawn, false)
SPAWN_HOOK(posix_spawnp, true)

HOOK(int, posix_spawn_file_actions_init, void *actions)
{
    if (spawn_directory.actions == actions)
        spawn_directory.actions = nullptr;
    return NEXT(posix_spawn_file_actions_init)(actions);
}

HOOK(int, posix_spawn_file_actions_addopen, void *actions, int fd, const char *path, int flags,
     unsigned mode)
{
    struct view *view = library_view();
    const int directory = open_spawn_directory(view, actions);
    struct call call = call_at(CALL_OPEN, directory < 0 ? AT_FDCWD : directory, path, flags);
    notes_foresee(view, &call);
    if ((flags & O_ACCMODE) == O_RDWR)
        notes_event(view, call.id, OPEN_READS);
    if (directory >= 0)
        view->call(SYS_close, (long)directory);
    return NEXT(posix_spawn_file_actions_addopen)(actions, fd, path, flags, mode);
}

/* Rust probes for this name, which glibc has had since 2.29. */
HOOK(int, posix_spawn_file_actions_addchdir_np, void *actions, const char *path)
{
    struct view *view = library_own_view();
    if (view_enter(view)) {
        spawn_directory.actions = actions;
        spawn_directory.fd = AT_FDCWD;
        spawn_directory.id = view_find(view, path, strlen(path));
        view_leave(view);
    }
    return NEXT(posix_spawn_file_actions_addchdir_np)(actions, path);
}

/* ---- system() and popen(), whose shell gets |environ| behind our back ---- */

static char *append_quoted(char *to, const char *text)
{
    *to++ = '\'';
    for (; *text; text++) {
        for (const char *escape = *text == '\'' ? "'\\'" : ""; *escape;)
            *to++ = *escape++;
        *to++ = *text;
    }
    *to++ = '\'';
    return to;
}

static char *append_plain(char *to, const char *text)
{
    while (*text)
        *to++ = *text++;
    *to = '\0';
    return to;
}

struct shell_call {
    const char *command, *mode; /* without a mode it is system() */
    int status;
    void *stream;
};

int hook_system(const char *command) AS("system");
void *hook_popen(const char *command, const char *mode) AS("popen");

static void call_shell(struct shell_call *call, const char *command)
{
    if (call->mode)
        call->stream = NEXT(popen)(command, call->mode);
    else
        call->status = NEXT(system)(command);
}

/* The first shell only starts a second one, which has the |variables|. */
static void call_shell_with(struct shell_call *call, words_t variables)
{
    size_t length = strlen(call->command);
    for (words_t variable = variables; *variable; variable++)
        length += strlen(*variable) + 2;
    struct room room;
    if (!take_room(&room, 4 * length + sizeof("export ; exec " SHELL " -c '' sh")))
        return;
    char *end = append_plain(room.bytes, "export");
    for (words_t variable = variables; *variable; variable++)
        end = append_quoted(append_plain(end, " "), *variable);
    end = append_quoted(append_plain(end, "; exec " SHELL " -c "), call->command);
    append_plain(end, " sh");
    call_shell(call, room.bytes);
    leave_room(&room, 0);
}

static void run_shell(struct shell_call *call)
{
    struct view *view = library_own_view();
    const char *given = program_variable(environ, "LD_PRELOAD=");
    char *const preload[] = {given ? (char *)given - strlen("LD_PRELOAD=") : nullptr, nullptr};
    struct open_start start = {SHELL, nullptr, preload};
    if (!call->command || !is_ours(view, environ)) {
        call_shell(call, call->command);
        return;
    }
    tracks_bequeath(view);
    const enum program_way way = program_choose(view, AT_FDCWD, &start);
    if (way == PROGRAM_BY_SECCOMP)
        open_record_note_gap(view->record, OPEN_GAP_NO_RECORDER, SHELL);
    if (way != PROGRAM_BY_LIBRARY) {
        call_shell(call, call->command);
        return;
    }
    struct room room;
    prepare_start(view, way, !program_variable(environ, OPEN_HOOK_TURN "="), &start, &room);
    call_shell_with(call, start.environment);
    leave_room(&room, 0);
}

int hook_system(const char *command)
{
    struct shell_call call = {.command = command, .status = -1};
    run_shell(&call);
    return call.status;
}

void *hook_popen(const char *command, const char *mode)
{
    struct shell_call call = {.command = command, .mode = mode};
    run_shell(&call);
    return call.stream;
}

/* ---- the end ---- */

HOOK(void, _exit, int status)
{
    loads_settle();
    library_end();
    NEXT(_exit)(status);
}

HOOK(void, _Exit, int status)
{
    hook__exit(status);
}
