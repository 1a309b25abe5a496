/* SPDX-License-Identifier: BSD-3-Clause */
/* The outer half of system/open_hook.h: each function makes the real call, and reports its outcome.
 * The library is linked without a C library, so that it asks for no version of one. */
#undef _FORTIFY_SOURCE
#undef _FILE_OFFSET_BITS
#undef _TIME_BITS
#include "system/open_hook.h"

#include "system/linux/open_notes.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#if defined(__x86_64__) && !defined(SYS_statx) /* the headers that come with glibc 2.17 */
#define SYS_statx 332
#endif

#define AS(name) __asm__(name) __attribute__((visibility("default")))

/* Declares hook_|name|, which the program calls as |name|, and begins its definition. The address
 * of the hidden function is kept in the section "nexts", where begin() finds it. */
#define HOOK(type, name, ...)                                                                      \
    static struct next next_##name __attribute__((used, section("nexts"))) = {#name, NULL};        \
    type hook_##name(__VA_ARGS__) AS(#name);                                                       \
    type hook_##name(__VA_ARGS__)
#define NEXT(name) (__extension__(__typeof__(&hook_##name)) find_next(&next_##name))

struct next {
    const char *name;
    void *function;
};

extern struct next nexts_begin[] __asm__("__start_nexts") __attribute__((visibility("hidden")));
extern struct next nexts_end[] __asm__("__stop_nexts") __attribute__((visibility("hidden")));

static bool is_python;

const char *hook_sanitizer_options(void) AS("__asan_default_options");

/* The constructors of other libraries may call us before begin(). */
static void *find_next(struct next *next)
{
    if (!next->function)
        next->function = dlsym(RTLD_NEXT, next->name);
    return next->function;
}

/* All are looked up now, since dlsym() takes a lock and spoils dlerror(). */
__attribute__((constructor)) static void begin(void)
{
    const int saved_errno = errno;
    for (struct next *next = nexts_begin; next != nexts_end; next++)
        find_next(next);
    is_python = dlsym(RTLD_DEFAULT, "Py_Initialize") != NULL;
    dlerror();
    notes_begin();
    errno = saved_errno;
}

/* AddressSanitizer would refuse to come second. */
const char *hook_sanitizer_options(void)
{
    return OPEN_HOOK_ASAN_OPTION;
}

/* ---- opening ---- */

#define RETURN_OPENED(directory, flags, call)                                                      \
    struct opening opening = {directory, path, flags, false, false, false};                        \
    notes_prepare_open(&opening);                                                                  \
    const int fd = call;                                                                           \
    notes_open(&opening, fd);                                                                      \
    return fd

#define TAKE_MODE(mode)                                                                            \
    va_list rest;                                                                                  \
    va_start(rest, flags);                                                                         \
    const bool has_mode = flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE;                     \
    const unsigned mode = has_mode ? va_arg(rest, unsigned) : 0;                                   \
    va_end(rest)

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
        const struct opening opening = prepare_stream(path, mode);                                 \
        return note_stream(&opening, NEXT(fopen##size)(path, mode));                               \
    }                                                                                              \
    HOOK(FILE *, freopen##size, const char *path, const char *mode, FILE *stream)                  \
    {                                                                                              \
        const struct opening opening = prepare_stream(path, mode);                                 \
        return note_stream(&opening, NEXT(freopen##size)(path, mode, stream));                     \
    }

static struct opening prepare_stream(const char *path, const char *mode)
{
    struct opening opening = {.directory = AT_FDCWD, .path = path, .is_stream = true};
    opening.flags = *mode == 'r' ? O_RDONLY : O_WRONLY;
    if (strchr(mode, '+'))
        opening.flags = O_RDWR;
    if (path && *mode != 'r')
        opening.flags |= O_CREAT | (*mode == 'a' ? O_APPEND : O_TRUNC);
    notes_prepare_open(&opening);
    return opening;
}

static int descriptor_of(FILE *stream)
{
    const int saved_errno = errno, fd = stream ? fileno(stream) : -1;
    errno = saved_errno;
    return fd;
}

static FILE *note_stream(const struct opening *opening, FILE *stream)
{
    notes_open(opening, descriptor_of(stream));
    return stream;
}

OPEN_HOOKS()
OPEN_HOOKS(64)

/* ---- descriptors ---- */

#define TRANSFER_HOOK(name, event, arguments, ...)                                                 \
    HOOK(ssize_t, name, int fd, __VA_ARGS__)                                                       \
    {                                                                                              \
        const ssize_t moved = NEXT(name) arguments;                                                \
        if (moved > 0 || (moved == 0 && (event) == OPEN_READS))                                    \
            notes_descriptor(fd, event, (size_t)moved);                                            \
        return moved;                                                                              \
    }

TRANSFER_HOOK(read, OPEN_READS, (fd, to, size), void *to, size_t size)
TRANSFER_HOOK(__read_chk, OPEN_READS, (fd, to, size, room), void *to, size_t size, size_t room)
TRANSFER_HOOK(readv, OPEN_READS, (fd, parts, count), const void *parts, int count)
TRANSFER_HOOK(pread, OPEN_READS, (fd, to, size, at), void *to, size_t size, off_t at)
TRANSFER_HOOK(pread64, OPEN_READS, (fd, to, size, at), void *to, size_t size, off_t at)
TRANSFER_HOOK(write, OPEN_WRITES, (fd, from, size), const void *from, size_t size)
TRANSFER_HOOK(writev, OPEN_WRITES, (fd, parts, count), const void *parts, int count)
TRANSFER_HOOK(pwrite, OPEN_WRITES, (fd, from, size, at), const void *from, size_t size, off_t at)
TRANSFER_HOOK(pwrite64, OPEN_WRITES, (fd, from, size, at), const void *from, size_t size, off_t at)

HOOK(int, close, int fd)
{
    notes_close(notes_prepare_close(fd));
    return NEXT(close)(fd);
}

HOOK(int, fclose, FILE *stream)
{
    const uint32_t watch = notes_prepare_close(descriptor_of(stream));
    const int status = NEXT(fclose)(stream);
    notes_close(watch);
    return status;
}

HOOK(int, fflush, FILE *stream)
{
    const int status = NEXT(fflush)(stream);
    notes_descriptor(descriptor_of(stream), OPEN_LOOKS, 0);
    return status;
}

/* ---- looking for a file ---- */

static int note_lookup(int directory, const char *path, int status)
{
    if (status < 0 && errno == ENOENT)
        notes_path(directory, path, OPEN_MISSES);
    return status;
}

#define LOOKUP_HOOK(name, directory, arguments, ...)                                               \
    HOOK(int, name, __VA_ARGS__)                                                                   \
    {                                                                                              \
        return note_lookup(directory, path, NEXT(name) arguments);                                 \
    }

/* Programs that were built before glibc 2.33 call these names, which dlsym() no longer finds. */
#define OLD_STAT_HOOK(name, directory, flags, ...)                                                 \
    int hook_##name(int version, __VA_ARGS__) AS(#name);                                           \
    int hook_##name(int version, __VA_ARGS__)                                                      \
    {                                                                                              \
        return note_lookup(directory, path,                                                        \
                           (int)syscall(SYS_newfstatat, directory, path, to, flags));              \
    }

#define STAT_HOOKS(size)                                                                           \
    LOOKUP_HOOK(stat##size, AT_FDCWD, (path, to), const char *path, void *to)                      \
    LOOKUP_HOOK(lstat##size, AT_FDCWD, (path, to), const char *path, void *to)                     \
    LOOKUP_HOOK(fstatat##size, at, (at, path, to, flags), int at, const char *path, void *to,      \
                int flags)                                                                         \
    OLD_STAT_HOOK(__xstat##size, AT_FDCWD, 0, const char *path, void *to)                          \
    OLD_STAT_HOOK(__lxstat##size, AT_FDCWD, AT_SYMLINK_NOFOLLOW, const char *path, void *to)       \
    OLD_STAT_HOOK(__fxstatat##size, at, flags, int at, const char *path, void *to, int flags)

STAT_HOOKS()
STAT_HOOKS(64)
LOOKUP_HOOK(access, AT_FDCWD, (path, mode), const char *path, int mode)
LOOKUP_HOOK(euidaccess, AT_FDCWD, (path, mode), const char *path, int mode)
LOOKUP_HOOK(eaccess, AT_FDCWD, (path, mode), const char *path, int mode)
LOOKUP_HOOK(faccessat, at, (at, path, mode, flags), int at, const char *path, int mode, int flags)
LOOKUP_HOOK(chdir, AT_FDCWD, (path), const char *path)

/* Runtimes probe for this name, so it may be called where the C library lacks it. */
HOOK(int, statx, int at, const char *path, int flags, unsigned mask, void *to)
{
    return note_lookup(at, path,
                       NEXT(statx) ? NEXT(statx)(at, path, flags, mask, to)
                                   : (int)syscall(SYS_statx, at, path, flags, mask, to));
}

/* ---- listing a directory ---- */

/* Python's imports list the directories of its module path, always by their absolute names. */
HOOK(void *, opendir, const char *path)
{
    void *listing = NEXT(opendir)(path);
    if (listing)
        notes_listing(AT_FDCWD, path, is_python && *path == '/' ? OPEN_SEARCHES : OPEN_LISTS);
    note_lookup(AT_FDCWD, path, listing ? 0 : -1);
    return listing;
}

HOOK(void *, fdopendir, int fd)
{
    notes_listing(fd, "", OPEN_LISTS);
    return NEXT(fdopendir)(fd);
}

#define LISTING_HOOK(name, event, directory, arguments, ...)                                       \
    HOOK(int, name, __VA_ARGS__)                                                                   \
    {                                                                                              \
        notes_listing(directory, path, event);                                                     \
        return NEXT(name) arguments;                                                               \
    }

/* The C library's own calls of opendir() bypass the hook. */
#define LISTING_HOOKS(size)                                                                        \
    LISTING_HOOK(scandir##size, OPEN_LISTS, AT_FDCWD, (path, to, filter, order), const char *path, \
                 void *to, void *filter, void *order)                                              \
    LISTING_HOOK(scandirat##size, OPEN_LISTS, at, (at, path, to, filter, order), int at,           \
                 const char *path, void *to, void *filter, void *order)                            \
    LISTING_HOOK(ftw##size, OPEN_WALKS, AT_FDCWD, (path, visit, fd_max), const char *path,         \
                 void *visit, int fd_max)                                                          \
    LISTING_HOOK(nftw##size, OPEN_WALKS, AT_FDCWD, (path, visit, fd_max, flags), const char *path, \
                 void *visit, int fd_max, int flags)                                               \
    HOOK(int, glob##size, const char *pattern, int flags, void *on_error, void *to)                \
    {                                                                                              \
        notes_pattern(pattern);                                                                    \
        return NEXT(glob##size)(pattern, flags, on_error, to);                                     \
    }                                                                                              \
    HOOK(void *, fts##size##_open, char *const *paths, int flags, void *order)                     \
    {                                                                                              \
        for (char *const *path = paths; *path; path++)                                             \
            notes_listing(AT_FDCWD, *path, OPEN_WALKS);                                            \
        return NEXT(fts##size##_open)(paths, flags, order);                                        \
    }

LISTING_HOOKS()
LISTING_HOOKS(64)

/* ---- starting programs ---- */

#define START_HOOK(name, arguments, ...)                                                           \
    HOOK(int, name, __VA_ARGS__)                                                                   \
    {                                                                                              \
        notes_program(path);                                                                       \
        return NEXT(name) arguments;                                                               \
    }

START_HOOK(execve, (path, words, variables), const char *path, void *words, void *variables)
START_HOOK(execv, (path, words), const char *path, void *words)
START_HOOK(execvp, (path, words), const char *path, void *words)
START_HOOK(posix_spawn, (pid, path, actions, attributes, words, variables), void *pid,
           const char *path, void *actions, void *attributes, void *words, void *variables)
START_HOOK(posix_spawnp, (pid, path, actions, attributes, words, variables), void *pid,
           const char *path, void *actions, void *attributes, void *words, void *variables)

/* ---- changing names ---- */

static int note_change(int directory, const char *path, bool was_missing, enum open_event event,
                       int status)
{
    if (status == 0 && was_missing)
        notes_path(directory, path, OPEN_ADDS);
    if (status == 0)
        notes_path(directory, path, event);
    return status;
}

#define CHANGE_HOOK(name, event, directory, arguments, ...)                                        \
    HOOK(int, name, __VA_ARGS__)                                                                   \
    {                                                                                              \
        const bool was_missing = (event) != OPEN_REMOVES && notes_is_missing(directory, path);     \
        return note_change(directory, path, was_missing, event, NEXT(name) arguments);             \
    }

CHANGE_HOOK(mkdir, OPEN_CREATES, AT_FDCWD, (path, mode), const char *path, unsigned mode)
CHANGE_HOOK(mkdirat, OPEN_CREATES, at, (at, path, mode), int at, const char *path, unsigned mode)
CHANGE_HOOK(link, OPEN_WRITES, AT_FDCWD, (old, path), const char *old, const char *path)
CHANGE_HOOK(linkat, OPEN_WRITES, at, (old_at, old, at, path, flags), int old_at, const char *old,
            int at, const char *path, int flags)
CHANGE_HOOK(symlink, OPEN_WRITES, AT_FDCWD, (old, path), const char *old, const char *path)
CHANGE_HOOK(symlinkat, OPEN_WRITES, at, (old, at, path), const char *old, int at, const char *path)
CHANGE_HOOK(truncate, size > 0 ? OPEN_WRITES : OPEN_CREATES, AT_FDCWD, (path, size),
            const char *path, off_t size)
CHANGE_HOOK(truncate64, size > 0 ? OPEN_WRITES : OPEN_CREATES, AT_FDCWD, (path, size),
            const char *path, off_t size)
CHANGE_HOOK(remove, OPEN_REMOVES, AT_FDCWD, (path), const char *path)
CHANGE_HOOK(rmdir, OPEN_REMOVES, AT_FDCWD, (path), const char *path)
CHANGE_HOOK(unlink, OPEN_REMOVES, AT_FDCWD, (path), const char *path)
CHANGE_HOOK(unlinkat, OPEN_REMOVES, at, (at, path, flags), int at, const char *path, int flags)

#define RENAME_HOOK(name, old_directory, directory, call, ...)                                     \
    HOOK(int, name, __VA_ARGS__)                                                                   \
    {                                                                                              \
        const bool was_missing = notes_is_missing(directory, path);                                \
        const int status = note_change(old_directory, old, false, OPEN_REMOVES, call);             \
        note_change(directory, path, was_missing, OPEN_WRITES, status);                            \
        return note_lookup(old_directory, old, status);                                            \
    }

RENAME_HOOK(rename, AT_FDCWD, AT_FDCWD, NEXT(rename)(old, path), const char *old, const char *path)
RENAME_HOOK(renameat, old_at, at, NEXT(renameat)(old_at, old, at, path), int old_at,
            const char *old, int at, const char *path)
RENAME_HOOK(renameat2, old_at, at,
            NEXT(renameat2) ? NEXT(renameat2)(old_at, old, at, path, flags)
                            : (int)syscall(SYS_renameat2, old_at, old, at, path, flags),
            int old_at, const char *old, int at, const char *path, unsigned flags)
