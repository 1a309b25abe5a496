/* SPDX-License-Identifier: BSD-3-Clause */
/* The library's functions that take a descriptor. */
#undef _FORTIFY_SOURCE
#undef _FILE_OFFSET_BITS
#undef _TIME_BITS
#include "system/fuse_device.h"
#include "system/linux/open_hook_r.h"
#include "system/linux/open_library.h"
#include "system/linux/open_tracks.h"

#include <aio.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/vfs.h>
#include <unistd.h>

enum { OWN_DESCRIPTION_SETLK = 37 /* F_OFD_SETLK */, OWN_DESCRIPTION_SETLKW };

/* ---- reading and writing ---- */

static ssize_t after_read(int fd, ssize_t moved)
{
    if (moved >= 0 && tracks_is_followed(fd))
        tracks_read(library_view(), fd);
    return moved;
}

static ssize_t after_write(int fd, ssize_t moved)
{
    if (moved > 0 && tracks_is_followed(fd))
        tracks_wrote(library_view(), fd, (size_t)moved);
    else if (moved < 0)
        tracks_failed(library_view(), fd, errno);
    return moved;
}

#define TRANSFER_HOOK(name, after, arguments, ...)                                                 \
    HOOK(ssize_t, name, int fd, __VA_ARGS__)                                                       \
    {                                                                                              \
        return after(fd, NEXT(name) arguments);                                                    \
    }

/* |size| is empty or 64, and |two| ends the name of a call's second version. */
#define TRANSFER_HOOKS(size, two)                                                                  \
    TRANSFER_HOOK(pread##size, after_read, (fd, to, count, at), void *to, size_t count, off_t at)  \
    TRANSFER_HOOK(__pread##size##_chk, after_read, (fd, to, count, at, room), void *to,            \
                  size_t count, off_t at, size_t room)                                             \
    TRANSFER_HOOK(preadv##size, after_read, (fd, parts, count, at), const void *parts, int count,  \
                  off_t at)                                                                        \
    TRANSFER_HOOK(pwrite##size, after_write, (fd, from, count, at), const void *from,              \
                  size_t count, off_t at)                                                          \
    TRANSFER_HOOK(pwritev##size, after_write, (fd, parts, count, at), const void *parts,           \
                  int count, off_t at)                                                             \
    TRANSFER_HOOK(pwritev##size##two, after_write, (fd, parts, count, at, flags),                  \
                  const void *parts, int count, off_t at, int flags)                               \
    HOOK(int, aio_write##size, struct aiocb *request)                                              \
    {                                                                                              \
        tracks_streamed(library_own_view(), request->aio_fildes, false, true);                     \
        return NEXT(aio_write##size)(request);                                                     \
    }                                                                                              \
    HOOK(ssize_t, sendfile##size, int to, int from, void *at, size_t count)                        \
    {                                                                                              \
        return after_write(to, after_read(from, NEXT(sendfile##size)(to, from, at, count)));       \
    }

TRANSFER_HOOKS(, 2)
TRANSFER_HOOKS(64, v2)
TRANSFER_HOOK(read, after_read, (fd, to, count), void *to, size_t count)
TRANSFER_HOOK(__read_chk, after_read, (fd, to, count, room), void *to, size_t count, size_t room)
TRANSFER_HOOK(readv, after_read, (fd, parts, count), const void *parts, int count)
TRANSFER_HOOK(preadv64v2, after_read, (fd, parts, count, at, flags), const void *parts, int count,
              off_t at, int flags)
TRANSFER_HOOK(write, after_write, (fd, from, count), const void *from, size_t count)
TRANSFER_HOOK(writev, after_write, (fd, parts, count), const void *parts, int count)

HOOK(ssize_t, copy_file_range, int from, void *from_at, int to, void *to_at, size_t count,
     unsigned flags)
{
    return after_write(
        to, after_read(from, NEXT(copy_file_range)(from, from_at, to, to_at, count, flags)));
}

HOOK(ssize_t, splice, int from, void *from_at, int to, void *to_at, size_t count, unsigned flags)
{
    return after_write(to, after_read(from, NEXT(splice)(from, from_at, to, to_at, count, flags)));
}

HOOK(int, vdprintf, int fd, const char *format, va_list rest)
{
    return (int)after_write(fd, NEXT(vdprintf)(fd, format, rest));
}

HOOK(int, __vdprintf_chk, int fd, int flag, const char *format, va_list rest)
{
    return (int)after_write(fd, NEXT(__vdprintf_chk)(fd, flag, format, rest));
}

HOOK(int, dprintf, int fd, const char *format, ...)
{
    va_list rest;
    va_start(rest, format);
    const int count = hook_vdprintf(fd, format, rest);
    va_end(rest);
    return count;
}

HOOK(int, __dprintf_chk, int fd, int flag, const char *format, ...)
{
    va_list rest;
    va_start(rest, format);
    const int count = hook___vdprintf_chk(fd, flag, format, rest);
    va_end(rest);
    return count;
}

/* ---- questions for a file's length ---- */

WEAK int Py_IsInitialized(void);
WEAK void perl_construct(void *interpreter);

/* How many of them a runtime asks by itself when it opens a file for appending. */
static unsigned count_routine_questions(const void *caller)
{
    if (Py_IsInitialized)
        return 4;
    if (perl_construct)
        return 3;
    return library_is_in_program(caller) ? 0 : 1;
}

/* Python's open() asks four times for a text file, but less often for a binary one. In Python
 * 3.6 to 3.13 its later questions come from at most 32 bytes higher in the stack than its second,
 * and a script's tell() of a binary file from at least 384. */
static bool is_asked_by_script(unsigned count)
{
    constexpr uintptr_t margin_bytes = 256;
    static thread_local uintptr_t second_frame __attribute__((tls_model("initial-exec")));
    const uintptr_t frame = (uintptr_t)__builtin_frame_address(0);
    if (count == 2)
        second_frame = frame;
    return Py_IsInitialized && count > 2 && frame > second_frame + margin_bytes;
}

/* numpy's tofile() makes a stream for Python's file, and asks both for their positions. */
static thread_local uint32_t streamed_id __attribute__((tls_model("initial-exec")));

/* A program may write a header line because of the answer. R asks by itself at many points. */
static void note_question(int fd, const void *caller)
{
    const uint32_t id = tracks_awaited_id(fd);
    if (!id || r_is_running())
        return;
    const int saved_errno = errno;
    const unsigned count = tracks_count_question(library_view(), fd);
    if (count == 1)
        streamed_id = 0;
    if (count > 0 && id != streamed_id &&
        (is_asked_by_script(count) || count > count_routine_questions(caller)))
        notes_event(library_view(), id, OPEN_MEASURES);
    errno = saved_errno;
}

static void note_fstat(int fd, const void *caller)
{
    r_note_fstat(tracks_awaited_id(fd));
    note_question(fd, caller);
}

static void note_tell(FILE *stream, const void *caller)
{
    const int saved_errno = errno, fd = fileno(stream);
    errno = saved_errno;
    streamed_id = 0;
    note_question(fd, caller);
    if (Py_IsInitialized)
        streamed_id = tracks_awaited_id(fd);
}

/* Programs that were built before glibc 2.33 call the name with an x. */
#define QUESTION_HOOKS(size)                                                                       \
    HOOK(int, fstat##size, int fd, void *to)                                                       \
    {                                                                                              \
        note_fstat(fd, __builtin_return_address(0));                                               \
        return NEXT(fstat##size)(fd, to);                                                          \
    }                                                                                              \
    HOOK(int, __fxstat##size, int version, int fd, void *to)                                       \
    {                                                                                              \
        note_fstat(fd, __builtin_return_address(0));                                               \
        return NEXT(__fxstat##size)(version, fd, to);                                              \
    }                                                                                              \
    HOOK(off_t, lseek##size, int fd, off_t distance, int origin)                                   \
    {                                                                                              \
        note_question(fd, __builtin_return_address(0));                                            \
        return NEXT(lseek##size)(fd, distance, origin);                                            \
    }                                                                                              \
    HOOK(off_t, ftello##size, FILE *stream)                                                        \
    {                                                                                              \
        note_tell(stream, __builtin_return_address(0));                                            \
        return NEXT(ftello##size)(stream);                                                         \
    }

QUESTION_HOOKS()
QUESTION_HOOKS(64)

HOOK(long, ftell, FILE *stream)
{
    note_tell(stream, __builtin_return_address(0));
    return NEXT(ftell)(stream);
}

/* ---- copying and closing ---- */

static int after_copy(int fd, int copy)
{
    tracks_copied(library_own_view(), fd, copy);
    return copy;
}

HOOK(int, dup, int fd)
{
    return after_copy(fd, NEXT(dup)(fd));
}

HOOK(int, dup2, int fd, int copy)
{
    return after_copy(fd, NEXT(dup2)(fd, copy));
}

HOOK(int, dup3, int fd, int copy, int flags)
{
    return after_copy(fd, NEXT(dup3)(fd, copy, flags));
}

HOOK(int, close, int fd)
{
    const uint32_t id = tracks_awaited_id(fd);
    tracks_closing(library_own_view(), fd);
    const int status = NEXT(close)(fd);
    if (status < 0) /* a file server may report a full disk only now */
        notes_failed_change(library_view(), id, errno);
    return status;
}

/* ---- locks and changes ---- */

/* The attempt counts, since its failure may steer the program. */
static void note_lock(int fd, bool is_exclusive)
{
    tracks_used(library_view(), fd, is_exclusive ? CALL_LOCK_ALONE : CALL_LOCK,
                is_exclusive ? OPEN_LOCKS_ALONE : OPEN_LOCKS);
}

HOOK(int, flock, int fd, int operation)
{
    if (operation & (LOCK_SH | LOCK_EX))
        note_lock(fd, operation & LOCK_EX);
    return NEXT(flock)(fd, operation);
}

static int control(int (*next)(int fd, int command, ...), int fd, int command, void *argument)
{
    const struct flock *lock = argument;
    const bool is_lock = command == F_SETLK || command == F_SETLKW ||
                         command == OWN_DESCRIPTION_SETLK || command == OWN_DESCRIPTION_SETLKW;
    if (is_lock && lock && lock->l_type != F_UNLCK)
        note_lock(fd, lock->l_type == F_WRLCK);
    const int result = next(fd, command, argument);
    return command == F_DUPFD || command == F_DUPFD_CLOEXEC ? after_copy(fd, result) : result;
}

static int after_change(int fd, enum call_kind kind, enum open_event event, int status)
{
    if (status == 0)
        tracks_used(library_view(), fd, kind, event);
    return status;
}

static void *after_map(void *address, size_t count, int protection, int flags, int fd)
{
    if (fd >= 0 && address != MAP_FAILED && !(flags & MAP_ANONYMOUS))
        tracks_mapped(library_view(), fd, address, count,
                      protection & PROT_WRITE && flags & MAP_SHARED);
    return address;
}

/* For a map that has just failed: see system/fuse_device.h. */
static bool may_map_privately(int protection, int flags, int fd)
{
    enum { FUSE_MAGIC = 0x65735546 };
    struct statfs facts;
    if (errno != ENODEV || !(flags & MAP_SHARED))
        return false;
    const bool may = fstatfs(fd, &facts) == 0 && facts.f_type == FUSE_MAGIC &&
                     ioctl(fd,
                           protection & PROT_WRITE ? FUSE_DEVICE_MAP_TO_WRITE
                                                   : FUSE_DEVICE_MAP_TO_READ,
                           nullptr) == 0;
    errno = ENODEV;
    return may;
}

#define CONTROL_HOOKS(size)                                                                        \
    HOOK(int, fcntl##size, int fd, int command, ...)                                               \
    {                                                                                              \
        va_list rest;                                                                              \
        va_start(rest, command);                                                                   \
        void *argument = va_arg(rest, void *);                                                     \
        va_end(rest);                                                                              \
        return control(NEXT(fcntl##size), fd, command, argument);                                  \
    }                                                                                              \
    HOOK(int, lockf##size, int fd, int command, off_t count)                                       \
    {                                                                                              \
        if (command != F_ULOCK)                                                                    \
            note_lock(fd, command != F_TEST);                                                      \
        return NEXT(lockf##size)(fd, command, count);                                              \
    }                                                                                              \
    HOOK(int, ftruncate##size, int fd, off_t count)                                                \
    {                                                                                              \
        return after_change(fd, count > 0 ? CALL_RESIZE : CALL_EMPTY,                              \
                            count > 0 ? OPEN_OVERWRITES : OPEN_EMPTIES,                            \
                            NEXT(ftruncate##size)(fd, count));                                     \
    }                                                                                              \
    HOOK(int, fallocate##size, int fd, int mode, off_t at, off_t count)                            \
    {                                                                                              \
        return after_change(fd, CALL_RESIZE, OPEN_OVERWRITES,                                      \
                            NEXT(fallocate##size)(fd, mode, at, count));                           \
    }                                                                                              \
    HOOK(int, posix_fallocate##size, int fd, off_t at, off_t count)                                \
    {                                                                                              \
        return after_change(fd, CALL_RESIZE, OPEN_OVERWRITES,                                      \
                            NEXT(posix_fallocate##size)(fd, at, count));                           \
    }                                                                                              \
    HOOK(void *, mmap##size, void *wish, size_t count, int protection, int flags, int fd,          \
         off_t at)                                                                                 \
    {                                                                                              \
        void *address = NEXT(mmap##size)(wish, count, protection, flags, fd, at);                  \
        if (address == MAP_FAILED && may_map_privately(protection, flags, fd))                     \
            address = NEXT(mmap##size)(wish, count, protection,                                    \
                                       (flags & ~MAP_SHARED) | MAP_PRIVATE, fd, at);               \
        return after_map(address, count, protection, flags, fd);                                   \
    }

CONTROL_HOOKS()
CONTROL_HOOKS(64)

HOOK(int, munmap, void *address, size_t count)
{
    if (tracks_has_maps())
        tracks_unmapped(library_own_view(), address, count);
    return NEXT(munmap)(address, count);
}

HOOK(int, fchmod, int fd, unsigned mode)
{
    return after_change(fd, CALL_CHANGE_MODE, OPEN_CHANGES_MODE, NEXT(fchmod)(fd, mode));
}

HOOK(int, fchown, int fd, uid_t user, gid_t group)
{
    return after_change(fd, CALL_CHANGE_MODE, OPEN_CHANGES_MODE, NEXT(fchown)(fd, user, group));
}

HOOK(int, futimens, int fd, const void *times)
{
    return after_change(fd, CALL_CHANGE_MODE, OPEN_CHANGES_MODE, NEXT(futimens)(fd, times));
}
