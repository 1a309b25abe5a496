/* SPDX-License-Identifier: BSD-3-Clause */
/* A write never touches the gaps between its runs, because a process that has opened the file
 * separately may be writing there. */
#include "fileio/store.h"

#include "base/hash.h"
#include "base/mem.h"
#include "system/disk.h"
#include "system/self.h"

#include "mpi.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* It is cheaper to read gaps of up to a page than to make a call for each run. */
enum { WINDOW_BYTES = 256 * 1024, WINDOW_STRIDE_MAX = 4096 };

struct stored {
    struct stored *next;
    int fd;
    int64_t shared_pointer;
    char *to_delete; /* an absolute path, since the program may change its directory */
    char *window;
};

static struct stored *files;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

size_t store_write_request(char *bytes, const struct store_request *request,
                           const struct strip *strips, const void *data)
{
    const size_t strip_bytes = (size_t)request->strip_count * sizeof(*strips);
    const size_t data_bytes = request->verb == STORE_WRITE ? (size_t)request->number : 0;
    memcpy(bytes, request, sizeof(*request));
    if (strip_bytes > 0)
        memcpy(bytes + sizeof(*request), strips, strip_bytes);
    if (data_bytes > 0)
        memcpy(bytes + sizeof(*request) + strip_bytes, data, data_bytes);
    return sizeof(*request) + strip_bytes + data_bytes;
}

void store_lock(void)
{
    pthread_mutex_lock(&lock);
}

void store_unlock(void)
{
    pthread_mutex_unlock(&lock);
}

static struct store_reply failure(int error)
{
    return (struct store_reply){.error = error};
}

static struct store_reply success(int64_t number)
{
    return (struct store_reply){.number = number};
}

static int open_flags(int amode)
{
    int flags = O_RDWR;
    if (amode & MPI_MODE_RDONLY)
        flags = O_RDONLY;
    else if (amode & MPI_MODE_WRONLY)
        flags = O_WRONLY;
    if (amode & MPI_MODE_CREATE)
        flags |= amode & MPI_MODE_EXCL ? O_CREAT | O_EXCL : O_CREAT;
    return flags | O_CLOEXEC;
}

static char *absolute_path(const char *path)
{
    if (path[0] == '/')
        return mem_strdup(path);
    char *directory = realpath(".", NULL);
    char *whole = directory ? mem_alloc(strlen(directory) + strlen(path) + 2) : NULL;
    if (whole)
        stpcpy(stpcpy(stpcpy(whole, directory), "/"), path);
    free(directory);
    return whole;
}

/* Returns 0 or an errno value. */
static int open_stored(struct stored *file, const char *path, int amode)
{
    if (amode & MPI_MODE_DELETE_ON_CLOSE && !(file->to_delete = absolute_path(path)))
        return errno;
    file->fd = open(path, open_flags(amode), 0666);
    if (file->fd < 0)
        return errno;
    struct stat status;
    if (fstat(file->fd, &status) == 0 && S_ISDIR(status.st_mode)) {
        close(file->fd);
        return EISDIR;
    }
    return 0;
}

struct store_reply store_open(const char *path, int amode)
{
    struct stored *file = mem_calloc(1, sizeof(*file));
    if (!file)
        return failure(ENOMEM);
    const int error = open_stored(file, path, amode);
    if (error) {
        mem_free(file->to_delete);
        mem_free(file);
        return failure(error);
    }
    file->next = files;
    files = file;
    return success(file->fd);
}

static struct store_reply close_stored(struct stored **link)
{
    struct stored *file = *link;
    int error = close(file->fd) == 0 || errno == EINTR ? 0 : errno;
    if (file->to_delete && unlink(file->to_delete) != 0 && errno != ENOENT)
        error = errno;
    *link = file->next;
    mem_free(file->to_delete);
    mem_free(file->window);
    mem_free(file);
    return failure(error);
}

/* Moves fewer than |bytes| only at the end of the file. */
static struct store_reply move_run(int fd, bool writes, char *data, size_t bytes, off_t at)
{
    size_t done = 0;
    while (done < bytes) {
        const ssize_t moved = writes ? pwrite(fd, data + done, bytes - done, at + (off_t)done)
                                     : pread(fd, data + done, bytes - done, at + (off_t)done);
        if (moved > 0)
            done += (size_t)moved;
        else if (moved == 0)
            return writes ? failure(EIO) : success((int64_t)done);
        else if (errno != EINTR)
            return failure(errno);
    }
    return success((int64_t)done);
}

static struct store_reply move_runs(int fd, bool writes, struct strip strip, char *data)
{
    int64_t done = 0;
    for (size_t i = 0; i < strip.count; i++, strip.at += strip.stride) {
        const struct store_reply run = move_run(fd, writes, data + done, strip.bytes, strip.at);
        if (run.error)
            return run;
        done += run.number;
        if ((size_t)run.number < strip.bytes)
            break;
    }
    return success(done);
}

static struct store_reply read_with_gaps(const struct stored *file, struct strip strip, char *data)
{
    const size_t stride = (size_t)strip.stride, runs_max = WINDOW_BYTES / stride;
    size_t done = 0;
    while (strip.count > 0) {
        const size_t runs = strip.count < runs_max ? strip.count : runs_max;
        const size_t span = (runs - 1) * stride + strip.bytes;
        const struct store_reply window = move_run(file->fd, false, file->window, span, strip.at);
        if (window.error)
            return window;
        const size_t present = (size_t)window.number;
        for (size_t at = 0; at < present; at += stride) {
            const size_t bytes = present - at < strip.bytes ? present - at : strip.bytes;
            memcpy(data + done, file->window + at, bytes);
            done += bytes;
        }
        if (present < span)
            break;
        strip.count -= runs;
        strip.at += (ptrdiff_t)(runs * stride);
    }
    return success((int64_t)done);
}

static bool has_window(struct stored *file)
{
    if (!file->window)
        file->window = mem_calloc(1, WINDOW_BYTES);
    return file->window;
}

static struct store_reply move_strips(struct stored *file, const struct store_request *request,
                                      const struct strip *strips, char *data)
{
    const bool writes = request->verb == STORE_WRITE;
    int64_t done = 0;
    for (const struct strip *strip = strips; strip < strips + request->strip_count; strip++) {
        const bool has_small_gaps = strip->count > 1 && strip->stride > (ptrdiff_t)strip->bytes &&
                                    strip->stride <= WINDOW_STRIDE_MAX;
        const struct store_reply moved = !writes && has_small_gaps && has_window(file)
                                             ? read_with_gaps(file, *strip, data + done)
                                             : move_runs(file->fd, writes, *strip, data + done);
        if (moved.error)
            return moved;
        done += moved.number;
        if ((size_t)moved.number < strip->bytes * strip->count)
            break;
    }
    return success(done);
}

static struct store_reply size_of(const struct stored *file)
{
    const off_t size = lseek(file->fd, 0, SEEK_END);
    return size < 0 ? failure(errno) : success(size);
}

static struct store_reply identify(const struct stored *file)
{
    char boot[64];
    struct stat status;
    if (fstat(file->fd, &status) < 0)
        return failure(errno);
    self_boot_id(boot, sizeof(boot));
    const uint64_t hash = hash_number(hash_text(HASH_BEGIN, boot), status.st_dev);
    return *boot && S_ISREG(status.st_mode) ? success((int64_t)hash_number(hash, status.st_ino))
                                            : failure(ENOTSUP);
}

/* Not every system has posix_fallocate(), so this appends zeros. */
static struct store_reply preallocate(struct stored *file, int64_t size)
{
    if (!has_window(file))
        return failure(ENOMEM);
    memset(file->window, 0, WINDOW_BYTES);
    struct store_reply reply = size_of(file);
    for (int64_t at = reply.number; !reply.error && at < size; at += WINDOW_BYTES)
        reply = move_run(file->fd, true, file->window,
                         size - at < WINDOW_BYTES ? (size_t)(size - at) : WINDOW_BYTES, at);
    return reply;
}

struct store_reply store_execute(const struct store_request *request, const struct strip *strips,
                                 void *data)
{
    struct stored **link = &files;
    while (*link && (*link)->fd != request->fd)
        link = &(*link)->next;
    struct stored *file = *link;
    if (!file)
        return failure(EBADF);
    const int64_t pointer = file->shared_pointer;
    switch (request->verb) {
    case STORE_READ:
    case STORE_WRITE:
        return move_strips(file, request, strips, data);
    case STORE_SIZE:
        return size_of(file);
    case STORE_RESIZE:
        return ftruncate(file->fd, request->number) == 0 ? success(0) : failure(errno);
    case STORE_PREALLOCATE:
        return preallocate(file, request->number);
    case STORE_SYNC:
        return disk_sync(file->fd) == 0 ? success(0) : failure(errno);
    case STORE_ADVANCE:
        file->shared_pointer += request->number;
        return success(pointer);
    case STORE_SEEK:
        file->shared_pointer = request->number;
        return success(pointer);
    case STORE_IDENTIFY:
        return identify(file);
    case STORE_CLOSE:
        return close_stored(link);
    }
    return failure(EINVAL);
}
