/* SPDX-License-Identifier: BSD-3-Clause */
/* The library's functions that take a path: each makes the real call, and reports its outcome. */
#undef _FORTIFY_SOURCE
#undef _FILE_OFFSET_BITS
#undef _TIME_BITS
#include "system/linux/open_calls.h"
#include "system/linux/open_hook_fortran.h"
#include "system/linux/open_hook_loads.h"
#include "system/linux/open_hook_programs.h"
#include "system/linux/open_hook_r.h"
#include "system/linux/open_library.h"
#include "system/linux/open_tracks.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum {
    EXCHANGES = 2 /* RENAME_EXCHANGE */,
    FTW_CHANGES_DIRECTORY = 4,
    FTS_KEEPS_DIRECTORY = 4,
    GLOB_EXPANDS_HOME = 1 << 12 | 1 << 14
};

/* Together a minute, which is longer than the kernel lets a lease resist. */
enum { LEASE_WAIT_NS = 2000000, LEASE_TRIES = 30000 };

/* |has_failed| is a test of the |result| of |real|. */
#define NOTED_IF(has_failed, real, described)                                                      \
    (__extension__({                                                                               \
        struct view *view = library_view();                                                        \
        struct call call = (described);                                                            \
        notes_before(view, &call);                                                                 \
        auto const result = (real);                                                                \
        notes_after(view, &call, (has_failed) ? errno : 0);                                        \
        result;                                                                                    \
    }))
#define NOTED(real, described) NOTED_IF(result < 0, real, described)

static struct call call_here(enum call_kind kind, const char *path)
{
    return call_at(kind, AT_FDCWD, path, 0);
}

static struct call call_between(enum call_kind kind, int old_directory, const char *old,
                                int directory, const char *path)
{
    return (struct call){.kind = kind, .at = {directory, path}, .source = {old_directory, old}};
}

static int flags_for(int at_flags)
{
    return at_flags & AT_SYMLINK_NOFOLLOW ? O_NOFOLLOW : 0;
}

long hook_syscall(long number, ...) AS("syscall");

/* Runtimes probe for some names, and so may call them where the C library lacks them. */
#define NEXT_OR_SYSTEM(name, ...)                                                                  \
    (__extension__({                                                                               \
        static _Atomic int presence;                                                               \
        if (!presence)                                                                             \
            presence = library_has(#name) ? 1 : -1;                                                \
        presence > 0 ? NEXT(name)(__VA_ARGS__) : (int)NEXT(syscall)(SYS_##name, __VA_ARGS__);      \
    }))

/* gfortran asks whether the file that it opens is open already. */
static int after_stat(const char *path, int status)
{
    struct call call = call_here(CALL_LOOK, path);
    if (!fortran_is_opening())
        r_note_stat(&call, status < 0 ? errno : 0);
    return status;
}

/* ---- opening ---- */

static struct call before_open(int directory, const char *path, int flags)
{
    struct call call = call_at(CALL_OPEN, directory, path, flags);
    notes_before(library_view(), &call);
    return call;
}

static int after_open(struct call *call, int fd)
{
    notes_after(library_view(), call, fd < 0 ? errno : 0);
    tracks_opened(library_own_view(), fd, call->id, call->flags);
    if (call->id)
        tracks_declare(library_own_view(), fd, fortran_use_of(call->at.path, call->flags));
    return fd;
}

/* With O_NONBLOCK, as truncate(1) has it, an opening fails while the server of --share-folder has
 * a lease on the file. It has told the server to give that up, so this waits a moment. */
static bool has_met_lease(int fd, int flags)
{
    const struct view *view = library_own_view();
    if (fd >= 0 || errno != EAGAIN || !(flags & O_NONBLOCK) || !view->record ||
        !view->record->is_served)
        return false;
    view->call(SYS_nanosleep, &(struct timespec){.tv_nsec = LEASE_WAIT_NS}, nullptr);
    errno = EAGAIN;
    return true;
}

#define RETURN_OPENED(directory, flags, real)                                                      \
    struct call call = before_open(directory, path, flags);                                        \
    int fd = real;                                                                                 \
    for (int tries = 0; tries < LEASE_TRIES && has_met_lease(fd, flags); tries++)                  \
        fd = real;                                                                                 \
    return after_open(&call, fd)

#define TAKE_MODE(mode)                                                                            \
    va_list rest;                                                                                  \
    va_start(rest, flags);                                                                         \
    const bool has_mode = flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE;                     \
    const unsigned mode = has_mode ? va_arg(rest, unsigned) : 0;                                   \
    va_end(rest)

static int flags_of_stream(const char *mode)
{
    const size_t length = strcspn(mode, ",");
    int flags = *mode == 'r' ? O_RDONLY : O_WRONLY;
    if (memchr(mode, '+', length))
        flags = O_RDWR;
    if (*mode != 'r')
        flags |= O_CREAT | (*mode == 'a' ? O_APPEND : O_TRUNC);
    return *mode != 'r' && memchr(mode, 'x', length) ? flags | O_EXCL : flags;
}

static int descriptor_of(FILE *stream)
{
    const int saved_errno = errno, fd = stream ? fileno(stream) : -1;
    errno = saved_errno;
    return fd;
}

static FILE *follow_stream(FILE *stream, int flags)
{
    tracks_streamed(library_own_view(), descriptor_of(stream),
                    (flags & O_ACCMODE) != O_WRONLY && !(flags & O_TRUNC),
                    (flags & O_ACCMODE) != O_RDONLY);
    return stream;
}

static FILE *after_stream(struct call *call, FILE *stream)
{
    after_open(call, descriptor_of(stream));
    return follow_stream(stream, call->flags);
}

/* libstdc++ opens an fstream with fopen(), but writes it with write(), which we see. That matters
 * for an input, since an fstream is open both ways by default. */
static FILE *after_fopen(struct call *call, FILE *stream, const void *caller)
{
    const int saved_errno = errno;
    const bool is_fstream = call->flags == O_RDWR && call->id && stream &&
                            strstr(library_path_of(caller), "/libstdc++.so");
    errno = saved_errno;
    if (!is_fstream)
        return after_stream(call, stream);
    after_open(call, descriptor_of(stream));
    return follow_stream(stream, O_RDONLY);
}

/* The name is known only afterwards, and was missing before. */
static struct call note_temporary(enum call_kind kind, const char *path, int flags)
{
    struct view *view = library_view();
    struct call call = call_at(kind, AT_FDCWD, path, flags);
    const int saved_errno = errno;
    if (view_enter(view)) {
        call.id = names_find(view, call.at, NAME_IS_MISSING);
        view_leave(view);
    }
    errno = saved_errno;
    return call;
}

static int after_temporary(const char *path, int fd)
{
    struct call call = call_at(CALL_OPEN, AT_FDCWD, path, O_RDWR | O_CREAT | O_EXCL);
    if (fd >= 0)
        call = note_temporary(CALL_OPEN, path, call.flags);
    return after_open(&call, fd);
}

/* |size| is empty or 64. The names that end in _2 are those of _FORTIFY_SOURCE. */
#define OPEN_HOOKS(size)                                                                           \
    HOOK(int, open##size, const char *path, int flags, ...)                                        \
    {                                                                                              \
        TAKE_MODE(mode);                                                                           \
        RETURN_OPENED(AT_FDCWD, flags, NEXT(open##size)(path, flags, mode));                       \
    }                                                                                              \
    HOOK(int, openat##size, int directory, const char *path, int flags, ...)                       \
    {                                                                                              \
        TAKE_MODE(mode);                                                                           \
        RETURN_OPENED(directory, flags, NEXT(openat##size)(directory, path, flags, mode));         \
    }                                                                                              \
    HOOK(int, __open##size##_2, const char *path, int flags)                                       \
    {                                                                                              \
        RETURN_OPENED(AT_FDCWD, flags, NEXT(__open##size##_2)(path, flags));                       \
    }                                                                                              \
    HOOK(int, __openat##size##_2, int directory, const char *path, int flags)                      \
    {                                                                                              \
        RETURN_OPENED(directory, flags, NEXT(__openat##size##_2)(directory, path, flags));         \
    }                                                                                              \
    HOOK(int, creat##size, const char *path, unsigned mode)                                        \
    {                                                                                              \
        RETURN_OPENED(AT_FDCWD, O_WRONLY | O_CREAT | O_TRUNC, NEXT(creat##size)(path, mode));      \
    }                                                                                              \
    HOOK(FILE *, fopen##size, const char *path, const char *mode)                                  \
    {                                                                                              \
        struct call call = before_open(AT_FDCWD, path, flags_of_stream(mode));                     \
        r_note_fopen(__builtin_return_address(0), call.id, mode);                                  \
        return after_fopen(&call, NEXT(fopen##size)(path, mode), __builtin_return_address(0));     \
    }                                                                                              \
    HOOK(FILE *, freopen##size, const char *path, const char *mode, FILE *stream)                  \
    {                                                                                              \
        struct call call = before_open(AT_FDCWD, path, flags_of_stream(mode));                     \
        stream = NEXT(freopen##size)(path, mode, stream);                                          \
        return path ? after_stream(&call, stream) : stream;                                        \
    }                                                                                              \
    HOOK(int, mkstemp##size, char *path)                                                           \
    {                                                                                              \
        return after_temporary(path, NEXT(mkstemp##size)(path));                                   \
    }                                                                                              \
    HOOK(int, mkostemp##size, char *path, int flags)                                               \
    {                                                                                              \
        return after_temporary(path, NEXT(mkostemp##size)(path, flags));                           \
    }                                                                                              \
    HOOK(int, mkstemps##size, char *path, int ending)                                              \
    {                                                                                              \
        return after_temporary(path, NEXT(mkstemps##size)(path, ending));                          \
    }                                                                                              \
    HOOK(int, mkostemps##size, char *path, int ending, int flags)                                  \
    {                                                                                              \
        return after_temporary(path, NEXT(mkostemps##size)(path, ending, flags));                  \
    }

OPEN_HOOKS()
OPEN_HOOKS(64)

HOOK(char *, mkdtemp, char *path)
{
    if (!NEXT(mkdtemp)(path))
        return nullptr;
    struct call call = note_temporary(CALL_MAKE_DIRECTORY, path, O_EXCL);
    notes_after(library_view(), &call, 0);
    return path;
}

HOOK(FILE *, fdopen, int fd, const char *mode)
{
    return follow_stream(NEXT(fdopen)(fd, mode), flags_of_stream(mode));
}

/* ---- looking for a file ---- */

#define LOOK_HOOK(type, name, directory, open_flags, arguments, ...)                               \
    HOOK(type, name, __VA_ARGS__)                                                                  \
    {                                                                                              \
        return NOTED(NEXT(name) arguments, call_at(CALL_LOOK, directory, path, open_flags));       \
    }

/* Programs that were built before glibc 2.33 call the names with an x. */
#define STAT_HOOKS(size)                                                                           \
    HOOK(int, stat##size, const char *path, void *to)                                              \
    {                                                                                              \
        return after_stat(path, NEXT(stat##size)(path, to));                                       \
    }                                                                                              \
    LOOK_HOOK(int, lstat##size, AT_FDCWD, O_NOFOLLOW, (path, to), const char *path, void *to)      \
    LOOK_HOOK(int, fstatat##size, at, flags_for(flags), (at, path, to, flags), int at,             \
              const char *path, void *to, int flags)                                               \
    HOOK(int, __xstat##size, int version, const char *path, void *to)                              \
    {                                                                                              \
        return after_stat(path, NEXT(__xstat##size)(version, path, to));                           \
    }                                                                                              \
    LOOK_HOOK(int, __lxstat##size, AT_FDCWD, O_NOFOLLOW, (version, path, to), int version,         \
              const char *path, void *to)                                                          \
    LOOK_HOOK(int, __fxstatat##size, at, flags_for(flags), (version, at, path, to, flags),         \
              int version, int at, const char *path, void *to, int flags)

STAT_HOOKS()
STAT_HOOKS(64)
LOOK_HOOK(int, access, AT_FDCWD, 0, (path, mode), const char *path, int mode)
LOOK_HOOK(int, euidaccess, AT_FDCWD, 0, (path, mode), const char *path, int mode)
LOOK_HOOK(int, eaccess, AT_FDCWD, 0, (path, mode), const char *path, int mode)
LOOK_HOOK(int, faccessat, at, flags_for(flags), (at, path, mode, flags), int at, const char *path,
          int mode, int flags)
LOOK_HOOK(ssize_t, readlink, AT_FDCWD, O_NOFOLLOW, (path, to, size), const char *path, char *to,
          size_t size)
LOOK_HOOK(ssize_t, readlinkat, at, O_NOFOLLOW, (at, path, to, size), int at, const char *path,
          char *to, size_t size)
LOOK_HOOK(ssize_t, __readlink_chk, AT_FDCWD, O_NOFOLLOW, (path, to, size, room), const char *path,
          char *to, size_t size, size_t room)

HOOK(int, statx, int at, const char *path, int flags, unsigned mask, void *to)
{
    return NOTED(NEXT_OR_SYSTEM(statx, at, path, flags, mask, to),
                 call_at(CALL_LOOK, at, path, flags_for(flags)));
}

EARLY_VERSIONED_HOOK(char *, realpath, "GLIBC_2.3",
                     NOTED_IF(!result, NEXT_VERSION(realpath, is_old)(path, to),
                              call_here(CALL_LOOK, path)),
                     const char *path, char *to)

HOOK(char *, __realpath_chk, const char *path, char *to, size_t room)
{
    return NOTED_IF(!result, NEXT(__realpath_chk)(path, to, room), call_here(CALL_LOOK, path));
}

HOOK(char *, canonicalize_file_name, const char *path)
{
    return NOTED_IF(!result, NEXT(canonicalize_file_name)(path), call_here(CALL_LOOK, path));
}

static int after_move(int status)
{
    names_forget_directory(library_own_view());
    return status;
}

HOOK(int, chdir, const char *path)
{
    notes_foresee(library_view(), &(struct call){.kind = CALL_LOOK, .at = {AT_FDCWD, path}});
    return after_move(NEXT(chdir)(path));
}

HOOK(int, fchdir, int fd)
{
    return after_move(NEXT(fchdir)(fd));
}

/* ---- listing a directory ---- */

/* Python's stable interface, if this is Python. */
WEAK int Py_IsInitialized(void);
WEAK int PyGILState_Ensure(void);
WEAK void PyGILState_Release(int state);
WEAK void *PyEval_GetGlobals(void);
WEAK void *PyDict_GetItemString(void *dictionary, const char *key);
WEAK int PyUnicode_CompareWithASCIIString(void *text, const char *other);

static bool is_called_by_python(const void *caller)
{
    return Py_IsInitialized && PyUnicode_CompareWithASCIIString &&
           library_is_in_one_object(caller, __extension__(const void *) Py_IsInitialized);
}

/* Asks Python which module is listing. It has released its lock just for this call, so it is safe
 * to take that. */
static bool is_import(void)
{
    static const char importers[][32] = {"importlib._bootstrap_external",
                                         "_frozen_importlib_external",
                                         "importlib.metadata",
                                         "importlib_metadata",
                                         "pkg_resources",
                                         "pkgutil",
                                         "site"};
    bool is_found = false;
    if (!Py_IsInitialized())
        return true;
    const int state = PyGILState_Ensure();
    void *globals = PyEval_GetGlobals();
    void *name = globals ? PyDict_GetItemString(globals, "__name__") : nullptr;
    for (size_t i = 0; name && !is_found && i < sizeof(importers) / sizeof(*importers); i++)
        is_found = PyUnicode_CompareWithASCIIString(name, importers[i]) == 0;
    PyGILState_Release(state);
    return is_found;
}

HOOK(void *, opendir, const char *path)
{
    struct view *view = library_view();
    struct call call = call_here(CALL_LIST, path);
    const int saved_errno = errno;
    if (!names_is_left_out(view, path, 0) && is_called_by_python(__builtin_return_address(0)) &&
        is_import())
        call.kind = CALL_SEARCH;
    errno = saved_errno;
    void *listing = NEXT(opendir)(path);
    notes_after(view, &call, listing ? 0 : errno);
    if (!listing && !is_called_by_python(__builtin_return_address(0)))
        loads_miss_directory(path, __builtin_return_address(0));
    return listing;
}

HOOK(void *, fdopendir, int fd)
{
    notes_after(library_view(), &(struct call){.kind = CALL_LIST, .at = {fd, "."}}, 0);
    return NEXT(fdopendir)(fd);
}

static void note_listing(enum call_kind kind, int directory, const char *path)
{
    notes_foresee(library_view(), &(struct call){.kind = kind, .at = {directory, path}});
}

static void note_walk(const char *path, bool changes_directory)
{
    note_listing(CALL_WALK, AT_FDCWD, path);
    if (changes_directory)
        library_distrust_directory();
}

/* Notes the listings that glob() makes. */
static void note_pattern(const char *pattern, int flags)
{
    char path[PATH_MAX];
    const struct open_record *record = library_view()->record;
    if (!record || !pattern || strlen(record->home) + strlen(pattern) + 2 > sizeof(path))
        return;
    const bool is_in_home = flags & GLOB_EXPANDS_HOME && strncmp(pattern, "~/", 2) == 0;
    const size_t home_length = is_in_home ? strlen(record->home) : 0;
    memcpy(path, record->home, home_length);
    pattern += is_in_home ? 1 : 0;
    memcpy(path + home_length, pattern, strlen(pattern) + 1);
    char *end = strpbrk(path + home_length, "*?[{");
    if (!end) {
        note_listing(CALL_LOOK, AT_FDCWD, path);
        return;
    }
    const enum call_kind kind = strchr(end, '/') ? CALL_WALK : CALL_LIST;
    while (end > path && end[-1] != '/')
        end--;
    memcpy(end, ".", sizeof("."));
    note_listing(kind, AT_FDCWD, path);
}

/* The C library's own calls of opendir() bypass the hook. */
#define LISTING_HOOKS(size)                                                                        \
    HOOK(int, scandir##size, const char *path, void *to, void *filter, void *order)                \
    {                                                                                              \
        const int count = NOTED(NEXT(scandir##size)(path, to, filter, order),                      \
                                call_here(CALL_LIST, path));                                       \
        if (count < 0)                                                                             \
            loads_miss_directory(path, __builtin_return_address(0));                               \
        return count;                                                                              \
    }                                                                                              \
    HOOK(int, scandirat##size, int at, const char *path, void *to, void *filter, void *order)      \
    {                                                                                              \
        return NOTED(NEXT(scandirat##size)(at, path, to, filter, order),                           \
                     call_at(CALL_LIST, at, path, 0));                                             \
    }                                                                                              \
    HOOK(int, ftw##size, const char *path, void *visit, int fd_max)                                \
    {                                                                                              \
        note_walk(path, false);                                                                    \
        return NEXT(ftw##size)(path, visit, fd_max);                                               \
    }                                                                                              \
    EARLY_VERSIONED_HOOK(int, nftw##size, "GLIBC_2.3.3",                                           \
                         (note_walk(path, (flags & FTW_CHANGES_DIRECTORY) != 0),                   \
                          NEXT_VERSION(nftw##size, is_old)(path, visit, fd_max, flags)),           \
                         const char *path, void *visit, int fd_max, int flags)                     \
    VERSIONED_HOOK(int, glob##size, "GLIBC_2.27",                                                  \
                   (note_pattern(pattern, flags),                                                  \
                    NEXT_VERSION(glob##size, is_old)(pattern, flags, on_error, to)),               \
                   const char *pattern, int flags, void *on_error, void *to)                       \
    HOOK(void *, fts##size##_open, char *const *paths, int flags, void *order)                     \
    {                                                                                              \
        for (char *const *path = paths; *path; path++)                                             \
            note_walk(*path, !(flags & FTS_KEEPS_DIRECTORY));                                      \
        return NEXT(fts##size##_open)(paths, flags, order);                                        \
    }

LISTING_HOOKS()
LISTING_HOOKS(64)

/* ---- changing ---- */

#define CHANGE_HOOK(name, kind, directory, open_flags, arguments, ...)                             \
    HOOK(int, name, __VA_ARGS__)                                                                   \
    {                                                                                              \
        return NOTED(NEXT(name) arguments, call_at(kind, directory, path, open_flags));            \
    }
#define PATH_HOOK(name, kind, arguments, ...)                                                      \
    CHANGE_HOOK(name, kind, AT_FDCWD, 0, arguments, __VA_ARGS__)

static int flags_of_directory(unsigned mode)
{
    return mode & (S_IRWXG | S_IRWXO) ? 0 : O_EXCL;
}

CHANGE_HOOK(mkdir, CALL_MAKE_DIRECTORY, AT_FDCWD, flags_of_directory(mode), (path, mode),
            const char *path, unsigned mode)
PATH_HOOK(mkfifo, CALL_MAKE_NODE, (path, mode), const char *path, unsigned mode)
PATH_HOOK(symlink, CALL_SYMLINK, (target, path), const char *target, const char *path)
PATH_HOOK(remove, CALL_REMOVE, (path), const char *path)
PATH_HOOK(rmdir, CALL_REMOVE, (path), const char *path)
PATH_HOOK(unlink, CALL_REMOVE, (path), const char *path)
PATH_HOOK(truncate, size > 0 ? CALL_RESIZE : CALL_EMPTY, (path, size), const char *path, off_t size)
PATH_HOOK(truncate64, size > 0 ? CALL_RESIZE : CALL_EMPTY, (path, size), const char *path,
          off_t size)
PATH_HOOK(chmod, CALL_CHANGE_MODE, (path, mode), const char *path, unsigned mode)
PATH_HOOK(chown, CALL_CHANGE_MODE, (path, user, group), const char *path, uid_t user, gid_t group)
PATH_HOOK(utime, CALL_CHANGE_MODE, (path, times), const char *path, const void *times)
PATH_HOOK(utimes, CALL_CHANGE_MODE, (path, times), const char *path, const void *times)
CHANGE_HOOK(lchown, CALL_CHANGE_MODE, AT_FDCWD, O_NOFOLLOW, (path, user, group), const char *path,
            uid_t user, gid_t group)
CHANGE_HOOK(mkdirat, CALL_MAKE_DIRECTORY, at, flags_of_directory(mode), (at, path, mode), int at,
            const char *path, unsigned mode)
CHANGE_HOOK(mkfifoat, CALL_MAKE_NODE, at, 0, (at, path, mode), int at, const char *path,
            unsigned mode)
CHANGE_HOOK(symlinkat, CALL_SYMLINK, at, 0, (target, at, path), const char *target, int at,
            const char *path)
CHANGE_HOOK(unlinkat, CALL_REMOVE, at, 0, (at, path, flags), int at, const char *path, int flags)
CHANGE_HOOK(fchmodat, CALL_CHANGE_MODE, at, flags_for(flags), (at, path, mode, flags), int at,
            const char *path, unsigned mode, int flags)
CHANGE_HOOK(fchownat, CALL_CHANGE_MODE, at, flags_for(flags), (at, path, user, group, flags),
            int at, const char *path, uid_t user, gid_t group, int flags)
CHANGE_HOOK(utimensat, CALL_CHANGE_MODE, at, flags_for(flags), (at, path, times, flags), int at,
            const char *path, const void *times, int flags)

HOOK(int, link, const char *old, const char *path)
{
    return NOTED(NEXT(link)(old, path), call_between(CALL_LINK, AT_FDCWD, old, AT_FDCWD, path));
}

HOOK(int, linkat, int old_at, const char *old, int at, const char *path, int flags)
{
    return NOTED(NEXT(linkat)(old_at, old, at, path, flags),
                 call_between(CALL_LINK, old_at, old, at, path));
}

HOOK(int, rename, const char *old, const char *path)
{
    return NOTED(NEXT(rename)(old, path), call_between(CALL_RENAME, AT_FDCWD, old, AT_FDCWD, path));
}

HOOK(int, renameat, int old_at, const char *old, int at, const char *path)
{
    return NOTED(NEXT(renameat)(old_at, old, at, path),
                 call_between(CALL_RENAME, old_at, old, at, path));
}

HOOK(int, renameat2, int old_at, const char *old, int at, const char *path, unsigned flags)
{
    return NOTED(
        NEXT_OR_SYSTEM(renameat2, old_at, old, at, path, flags),
        call_between(flags & EXCHANGES ? CALL_EXCHANGE : CALL_RENAME, old_at, old, at, path));
}

/* ---- syscall(), by which Node.js and Rust reach the newer calls ---- */

static long make_call(long number, const unsigned long arguments[CALL_ARGUMENTS])
{
    return NEXT(syscall)(number, arguments[0], arguments[1], arguments[2], arguments[3],
                         arguments[4], arguments[5]);
}

static long make_noted_call(long number, const unsigned long arguments[CALL_ARGUMENTS],
                            struct call *call)
{
    struct view *view = library_view();
    if (!call->at.path) {
        const long result = make_call(number, arguments);
        if (result >= 0)
            notes_by_descriptor(view, *call);
        return result;
    }
    if (number == SYS_chdir) {
        notes_foresee(view, call);
        return after_move((int)make_call(number, arguments));
    }
    notes_before(view, call);
    const long result = make_call(number, arguments);
    if (call->kind == CALL_OPEN)
        return after_open(call, (int)result);
    notes_after(view, call, result < 0 ? errno : 0);
    return result;
}

long hook_syscall(long number, ...)
{
    const struct system_call *known = number == SYS_futex ? nullptr : calls_find(number, false);
    unsigned long arguments[CALL_ARGUMENTS];
    const uint64_t *how;
    struct call call;
    va_list rest;
    va_start(rest, number);
    for (size_t i = 0; i < CALL_ARGUMENTS; i++)
        arguments[i] = va_arg(rest, unsigned long);
    va_end(rest);
    if (number == SYS_close)
        tracks_closing(library_own_view(), (int)arguments[0]);
    if (number == SYS_execve && library_own_view()->record) /* NOLINTBEGIN(*-no-int-to-ptr) */
        return programs_execute((const char *)arguments[0], (char *const *)arguments[1],
                                (char *const *)arguments[2]); /* NOLINTEND(*-no-int-to-ptr) */
    if (number == SYS_fchdir)
        return after_move((int)make_call(number, arguments));
    if (!known || known->kind == CALL_EXECUTE || !calls_decode(known, arguments, &call, &how))
        return make_call(number, arguments);
    if (how)
        call.flags = (int)*how;
    return make_noted_call(number, arguments, &call);
}

/* ---- streams ---- */

HOOK(int, fclose, FILE *stream)
{
    tracks_check_room(library_own_view(), descriptor_of(stream));
    const uint32_t track = tracks_take(descriptor_of(stream));
    const int status = NEXT(fclose)(stream);
    tracks_end_stream(library_own_view(), track, status == 0 ? 0 : errno);
    return status;
}

HOOK(int, fflush, FILE *stream)
{
    const int status = NEXT(fflush)(stream);
    if (status != 0)
        tracks_failed(library_own_view(), descriptor_of(stream), errno);
    tracks_compare(library_own_view(), descriptor_of(stream));
    return status;
}
