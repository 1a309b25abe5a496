/* SPDX-License-Identifier: BSD-3-Clause */
/* For LD_PRELOAD: records the calls that our code makes to the C library, or lets one of them fail,
 * as the board says. Calls of other libraries are left alone, since libuv answers with abort(). */
#include "failing.h"

#include "base/hash.h"

#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <link.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/uio.h>
#include <unwind.h>

static struct board *board;

__attribute__((constructor)) static void start(void)
{
    board = board_map();
}

/* ---- sites ---- */

struct search {
    uintptr_t address;
    uint32_t frame;
};

static int search_object(struct dl_phdr_info *object, size_t size, void *argument)
{
    static const char *const ours[] = {"pvmd", "libpvm3.", "libgpvm3.", "libpvm3seal."};
    struct search *search = argument;
    const uintptr_t offset = search->address - object->dlpi_addr;
    bool has_it = false;
    for (size_t i = 0; i < object->dlpi_phnum; i++)
        has_it |= offset - object->dlpi_phdr[i].p_vaddr < object->dlpi_phdr[i].p_memsz;
    if (!has_it)
        return 0;
    const char *name = *object->dlpi_name ? basename(object->dlpi_name)
                                          : program_invocation_short_name;
    for (uint32_t i = 0; i < sizeof(ours) / sizeof(*ours); i++) {
        if (strncmp(name, ours[i], strlen(ours[i])) == 0)
            search->frame = (i + 1) << OFFSET_BITS | (uint32_t)offset;
    }
    (void)size;
    return 1;
}

/* Returns 0 for an address outside our code. */
static uint32_t frame_of(uintptr_t address)
{
    struct search search = {.address = address};
    dl_iterate_phdr(search_object, &search);
    return search.frame;
}

struct walk {
    uint32_t *frames;
    int count;
    int depth;
};

static _Unwind_Reason_Code add_frame(struct _Unwind_Context *context, void *argument)
{
    struct walk *walk = argument;
    walk->frames[walk->count] = frame_of(_Unwind_GetIP(context));
    walk->count += walk->frames[walk->count] != 0;
    return walk->count < walk->depth ? _URC_NO_REASON : _URC_END_OF_STACK;
}

static void identify(struct site *site, const char *function)
{
    _Unwind_Backtrace(add_frame, &(struct walk){.frames = site->frames, .depth = board->depth});
    memcpy(site->function, function, strlen(function));
    site->key = hash_bytes(HASH_BEGIN, site, sizeof(*site)) | 1;
}

static void record(const struct site *site)
{
    for (size_t i = 0; i < SITES; i++) {
        struct site *place = &board->sites[(site->key / 2 + i) % SITES];
        if (__sync_bool_compare_and_swap(&place->key, 0, site->key))
            *place = *site;
        if (place->key == site->key) {
            place->calls++;
            return;
        }
    }
    abort();
}

static int own_role(void)
{
    const pid_t pid = getpid();
    int role = 0;
    while (role < ROLES && board->roles[role].pid != pid)
        role++;
    return role;
}

/* If it returns true, errno is set. */
static bool must_fail(const char *function, void *caller)
{
    if (!board || board->mode == MODE_OFF)
        return false;
    struct site *target = &board->target;
    const bool records = board->mode == MODE_RECORD;
    if (!records && (target->calls == 0 || strcmp(function, target->function) != 0))
        return false;
    const uint32_t frame = frame_of((uintptr_t)caller);
    if (!frame || (!records && frame != target->frames[0]))
        return false;
    struct site site = {.role = own_role()};
    if (site.role == ROLES || (!records && site.role != target->role))
        return false;
    identify(&site, function);
    if (records)
        record(&site);
    if (records || site.key != target->key || --target->calls > 0)
        return false;
    _Unwind_Backtrace(add_frame, &(struct walk){.frames = target->frames, .depth = FRAMES});
    errno = board->error;
    return true;
}

/* ---- the calls ---- */

#define FAILS(function) must_fail(function, __builtin_return_address(0))
#define FIND_NEXT(name)                                                                            \
    static __typeof__(&name) next; /* NOLINT: a name takes no () */                                \
    if (!next)                                                                                     \
    next = (__typeof__(next))dlsym(RTLD_NEXT, #name)

/* Defines |name|, which can return |failure| if |condition| holds. */
#define WRAP_IF(condition, failure, type, name, parameters, ...)                                   \
    type wrap_##name parameters __asm__(#name);                                                    \
    type wrap_##name parameters                                                                    \
    {                                                                                              \
        FIND_NEXT(name);                                                                           \
        return (condition) && FAILS(#name) ? (failure) : next(__VA_ARGS__);                        \
    }
#define WRAP(...) WRAP_IF(true, __VA_ARGS__)

/* clang-format off */
WRAP(NULL, void *, malloc, (size_t size), size)
WRAP(NULL, void *, calloc, (size_t count, size_t size), count, size)
WRAP(NULL, void *, realloc, (void *old, size_t size), old, size)
WRAP(MAP_FAILED, void *, mmap64, (void *at, size_t size, int use, int flags, int fd, off64_t from),
     at, size, use, flags, fd, from)
WRAP(-1, int, mprotect, (void *at, size_t size, int use), at, size, use)
WRAP(-1, int, madvise, (void *at, size_t size, int advice), at, size, advice)
WRAP(-1, int, memfd_create, (const char *name, unsigned flags), name, flags)
WRAP(-1, int, ftruncate64, (int fd, off64_t size), fd, size)
WRAP(-1, int, fallocate64, (int fd, int mode, off64_t from, off64_t size), fd, mode, from, size)
WRAP(NULL, FILE *, fopen64, (const char *path, const char *mode), path, mode)
WRAP(NULL, DIR *, opendir, (const char *path), path)
WRAP(-1, int, dup, (int fd), fd)
WRAP(-1, int, pipe, (int fds[2]), fds)
WRAP(-1, int, pipe2, (int fds[2], int flags), fds, flags)
WRAP(-1, int, eventfd, (unsigned count, int flags), count, flags)
WRAP(-1, int, timerfd_create, (int clock, int flags), clock, flags)
WRAP(-1, int, epoll_create1, (int flags), flags)
WRAP_IF(what == EPOLL_CTL_ADD, -1, int, epoll_ctl,
        (int set, int what, int fd, struct epoll_event *event), set, what, fd, event)
WRAP(-1, int, epoll_wait, (int set, struct epoll_event *events, int count, int ms),
     set, events, count, ms)
WRAP(-1, int, poll, (struct pollfd *fds, nfds_t count, int ms), fds, count, ms)
WRAP(-1, int, socket, (int family, int type, int protocol), family, type, protocol)
WRAP(-1, int, socketpair, (int family, int type, int protocol, int fds[2]),
     family, type, protocol, fds)
WRAP(-1, int, bind, (int fd, const struct sockaddr *to, socklen_t size), fd, to, size)
WRAP(-1, int, listen, (int fd, int backlog), fd, backlog)
WRAP(-1, int, connect, (int fd, const struct sockaddr *to, socklen_t size), fd, to, size)
WRAP(-1, int, accept, (int fd, struct sockaddr *from, socklen_t *size), fd, from, size)
WRAP(-1, int, accept4, (int fd, struct sockaddr *from, socklen_t *size, int flags),
     fd, from, size, flags)
WRAP(-1, int, setsockopt, (int fd, int level, int name, const void *value, socklen_t size),
     fd, level, name, value, size)
WRAP(-1, ssize_t, send, (int fd, const void *bytes, size_t size, int flags), fd, bytes, size, flags)
WRAP(-1, ssize_t, sendto, (int fd, const void *bytes, size_t size, int flags,
     const struct sockaddr *to, socklen_t to_size), fd, bytes, size, flags, to, to_size)
WRAP(-1, ssize_t, sendmsg, (int fd, const struct msghdr *message, int flags), fd, message, flags)
WRAP(-1, int, sendmmsg, (int fd, struct mmsghdr *messages, unsigned count, int flags),
     fd, messages, count, flags)
WRAP(-1, ssize_t, recv, (int fd, void *bytes, size_t size, int flags), fd, bytes, size, flags)
WRAP(-1, int, recvmmsg, (int fd, struct mmsghdr *messages, unsigned count, int flags,
     struct timespec *limit), fd, messages, count, flags, limit)
WRAP(-1, pid_t, fork, (void), )
WRAP(errno, int, pthread_create, (pthread_t *thread, const pthread_attr_t *attributes,
     void *(*run)(void *), void *argument), thread, attributes, run, argument)
/* clang-format on */

int wrap_open64(const char *path, int flags, ...) __asm__("open64");
int wrap_open64(const char *path, int flags, ...)
{
    va_list more;
    va_start(more, flags);
    const mode_t mode = va_arg(more, mode_t);
    va_end(more);
    return FAILS("open64") ? -1 : openat64(AT_FDCWD, path, flags, mode);
}

int wrap_clone(int (*run)(void *), void *stack, int flags, void *argument, ...) __asm__("clone");
int wrap_clone(int (*run)(void *), void *stack, int flags, void *argument, ...)
{
    FIND_NEXT(clone);
    va_list more;
    va_start(more, argument);
    int *pidfd = va_arg(more, int *);
    va_end(more);
    return FAILS("clone") ? -1 : next(run, stack, flags, argument, pidfd, NULL, NULL);
}

/* A receiver without a free descriptor gets the bytes without the descriptors. */
ssize_t recvmsg(int fd, struct msghdr *message, int flags)
{
    FIND_NEXT(recvmsg);
    const ssize_t length = FAILS("recvmsg") ? -1 : next(fd, message, flags);
    const struct cmsghdr *part = length > 0 ? CMSG_FIRSTHDR(message) : NULL;
    if (!part || part->cmsg_level != SOL_SOCKET || part->cmsg_type != SCM_RIGHTS ||
        !FAILS("SCM_RIGHTS"))
        return length;
    for (size_t at = 0; at < part->cmsg_len - CMSG_LEN(0); at += sizeof(fd)) {
        memcpy(&fd, CMSG_DATA(part) + at, sizeof(fd));
        close(fd);
    }
    message->msg_controllen = 0;
    message->msg_flags |= MSG_CTRUNC;
    return length;
}
