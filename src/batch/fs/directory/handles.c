/* SPDX-License-Identifier: BSD-3-Clause */
/* The server never waits for a lock or lease. The agent asks again instead. */
#include "fs/directory/handles.h"

#include "base/mem.h"
#include "run/util/system.h"
#include "system/descriptors.h"
#include "system/served_file.h"

#include <sys/file.h>

enum { LEASE_PAUSE_US = US_PER_S };

struct lock_owner {
    const struct handle *first; /* by which it has locked */
    uint64_t number;
    int fd;
};

int handles_open_flags(uint32_t flags)
{
    int access = O_RDONLY;
    if (flags & FLAG_WRITES)
        access = flags & FLAG_READS ? O_RDWR : O_WRONLY;
    return access | O_NONBLOCK | O_CLOEXEC | (flags & FLAG_TRUNCATES ? O_TRUNC : 0) |
           (flags & FLAG_SYNCS ? O_SYNC : 0);
}

int handles_add(struct handles *handles, uint64_t number, struct node *node, int fd)
{
    if (map_get(&handles->open, number)) {
        close(fd);
        return EBADF;
    }
    struct handle *handle = entry_make(&handles->open, number, sizeof(*handle));
    *handle = (struct handle){.number = number, .node = node, .fd = fd};
    nodes_hold(handles->nodes, node);
    return 0;
}

/* ---- leases ---- */

static uint32_t take_lease(struct handle *handle)
{
    if (handle->lease == LEASE_NONE && now_us() >= handle->next_lease_us &&
        served_take_lease(handle->fd) == 0)
        handle->lease = LEASE_HELD;
    return handle->lease == LEASE_HELD ? FLAG_LEASE : 0;
}

static void end_lease(struct handle *handle)
{
    served_end_lease(handle->fd);
    handle->lease = LEASE_NONE;
    handle->next_lease_us = now_us() + LEASE_PAUSE_US;
}

const struct handle *handles_find_recall(struct handles *handles)
{
    MAP_EACH(struct handle, handle, &handles->open) {
        if (handle->lease == LEASE_HELD && !served_has_lease(handle->fd)) {
            handle->lease = LEASE_RECALLED;
            return handle;
        }
    }
    return nullptr;
}

/* ---- contents ---- */

static int read_bytes(struct handles *handles, struct handle *handle, const struct request *request,
                      struct reply *reply)
{
    const size_t size = (size_t)request->size;
    size_t length = 0;
    if (request->flags & FLAG_LEASE)
        reply->flags = take_lease(handle);
    text_cut(&handles->bytes, 0);
    char *bytes = text_extend(&handles->bytes, size);
    for (ssize_t got = 1; got > 0 && length < size; length += (size_t)got) {
        got = pread(handle->fd, bytes + length, size - length, (off_t)(request->offset + length));
        if (got < 0)
            return errno;
    }
    reply->data = rd_init(bytes, length);
    return 0;
}

/* Returns FLAG_IS_DIVIDED if the |length| bytes just appended do not follow the last ones. */
static uint32_t note_append(struct handle *handle, ssize_t length)
{
    const off_t expected = handle->append_end + length;
    handle->append_end = lseek(handle->fd, 0, SEEK_CUR);
    return handle->append_end == expected ? 0 : FLAG_IS_DIVIDED;
}

/* After a short write the next one tells the cause. */
static int write_bytes(struct handle *handle, const struct request *request, struct reply *reply)
{
    for (struct rd rest = request->data; rd_left(&rest) > 0;) {
        const ssize_t written = request->flags & FLAG_APPENDS
                                    ? served_append(handle->fd, rest.at, rd_left(&rest))
                                    : pwrite(handle->fd, rest.at, rd_left(&rest),
                                             (off_t)(request->offset + reply->size));
        if (written <= 0)
            return written < 0 ? errno : ENOSPC;
        const uint32_t flags = request->flags & FLAG_APPENDS ? note_append(handle, written) : 0;
        if (request->flags & FLAG_CONTINUES)
            reply->flags |= flags;
        rd_bytes(&rest, (size_t)written);
        reply->size += (uint64_t)written;
    }
    return 0;
}

/* ---- locks ---- */

static int lock_failure(const struct request *request)
{
    if (errno != EAGAIN && errno != EACCES)
        return errno;
    return request->flags & FLAG_WAITS ? FAILURE_BUSY : EAGAIN;
}

static struct flock range_of(const struct request *request)
{
    struct flock lock = {.l_type = F_UNLCK,
                         .l_whence = SEEK_SET,
                         .l_start = (off_t)request->offset,
                         .l_len = (off_t)request->size};
    if (request->flags & (FLAG_READS | FLAG_WRITES))
        lock.l_type = request->flags & FLAG_WRITES ? F_WRLCK : F_RDLCK;
    return lock;
}

/* The owner may lock through any of its descriptors, so ours has all rights that it can get. */
static int open_for_locks(const struct handle *handle)
{
    char way[SERVED_WAY_BYTES];
    const int fd = open(served_way(handle->fd, way), handles_open_flags(FLAG_READS | FLAG_WRITES));
    if (fd >= 0 || errno == EAGAIN)
        return fd;
    return open(way, (fcntl(handle->fd, F_GETFL) & O_ACCMODE) | O_NONBLOCK | O_CLOEXEC);
}

static int set_lock(struct handles *handles, const struct handle *handle,
                    const struct request *request)
{
    struct flock lock = range_of(request);
    struct lock_owner *owner = map_get2(&handles->owners, handle->node->number, request->owner);
    if (!owner && lock.l_type == F_UNLCK)
        return 0;
    if (!owner) {
        const int fd = open_for_locks(handle);
        if (fd < 0)
            return errno == EAGAIN ? FAILURE_BUSY : errno;
        owner = allocate(1, sizeof(*owner));
        *owner = (struct lock_owner){handle, request->owner, fd};
        need_memory(map_put2(&handles->owners, handle->node->number, owner->number, owner) == 0);
    }
    return served_set_lock(owner->fd, &lock) < 0 ? lock_failure(request) : 0;
}

static int test_lock(const struct handles *handles, const struct handle *handle,
                     const struct request *request, struct reply *reply)
{
    struct flock lock = range_of(request);
    const struct lock_owner *owner = map_get2(&handles->owners, handle->node->number,
                                              request->owner);
    if (served_test_lock(owner ? owner->fd : handle->fd, &lock) < 0)
        return errno;
    if (lock.l_type != F_UNLCK)
        reply->flags = lock.l_type == F_WRLCK ? FLAG_WRITES : FLAG_READS;
    reply->offset = (uint64_t)lock.l_start;
    reply->size = (uint64_t)lock.l_len;
    return 0;
}

static int lock_file(const struct handle *handle, const struct request *request)
{
    int operation = LOCK_UN;
    if (request->flags & (FLAG_READS | FLAG_WRITES))
        operation = request->flags & FLAG_WRITES ? LOCK_EX : LOCK_SH;
    return flock(handle->fd, operation | LOCK_NB) < 0 ? lock_failure(request) : 0;
}

static void unlock_owner(struct handles *handles, const struct handle *handle, uint64_t number)
{
    struct lock_owner *owner = map_remove2(&handles->owners, handle->node->number, number);
    if (owner)
        close(owner->fd);
    mem_free(owner);
}

/* An owner that is left is the open file itself: F_OFD_SETLK. */
static int release_handle(struct handles *handles, struct handle *handle)
{
    MAP_EACH_BACKWARDS(const struct lock_owner, owner, &handles->owners)
        if (owner->first == handle)
            unlock_owner(handles, handle, owner->number);
    const int failure = close(handle->fd) < 0 ? errno : 0;
    nodes_release(handles->nodes, handle->node);
    mem_free(map_remove(&handles->open, handle->number));
    return failure;
}

int handles_serve(struct handles *handles, const struct request *request, struct reply *reply)
{
    struct handle *handle = map_get(&handles->open, request->handle);
    if (!handle)
        return EBADF;
    switch (request->verb) {
    case VERB_READ:
        return read_bytes(handles, handle, request, reply);
    case VERB_WRITE:
        return write_bytes(handle, request, reply);
    case VERB_SYNC:
        return fsync(handle->fd) < 0 ? errno : 0;
    case VERB_ALLOCATE:
        return served_allocate(handle->fd, (int)request->mode, (off_t)request->offset,
                               (off_t)request->size) < 0
                   ? errno
                   : 0;
    case VERB_LEASE:
        reply->flags = take_lease(handle);
        return 0;
    case VERB_END_LEASE:
        end_lease(handle);
        return 0;
    case VERB_LOCK:
        return set_lock(handles, handle, request);
    case VERB_TEST_LOCK:
        return test_lock(handles, handle, request, reply);
    case VERB_FLOCK:
        return lock_file(handle, request);
    case VERB_UNLOCK_OWNER:
        unlock_owner(handles, handle, request->owner);
        return 0;
    default:
        return release_handle(handles, handle);
    }
}
