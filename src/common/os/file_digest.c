/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads a file no further than its status says, since it may still grow. */
#include "os/file_digest.h"

#include "base/check.h"
#include "base/hash.h"

#include <fcntl.h>
#include <unistd.h>

enum { PIECE_BYTES = 32768, TARGET_BYTES = 4096 };

static struct digest read_start(const char *path, uint64_t length, struct digest like)
{
    char bytes[PIECE_BYTES];
    struct hasher hasher = hasher_begin_like(like, length);
    ssize_t got;
    const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return (struct digest){};
    while ((got = read(fd, bytes, (size_t)MIN_OF(length - hasher.length, sizeof(bytes)))) > 0)
        hasher_add(&hasher, bytes, (size_t)got);
    close(fd);
    return got < 0 ? (struct digest){} : hasher_digest(&hasher);
}

static struct digest read_whole(const char *path, const struct stat *status, struct digest like)
{
    char target[TARGET_BYTES];
    if (S_ISREG(status->st_mode))
        return read_start(path, (uint64_t)status->st_size, like);
    const ssize_t got = S_ISLNK(status->st_mode) ? readlink(path, target, sizeof(target)) : -1;
    if (got < 0)
        return (struct digest){};
    if (digest_is_old(like))
        return (struct digest){.low = hash_bytes(HASH_BEGIN, target, (size_t)got)};
    return digest_of_bytes(target, (size_t)got);
}

struct digest file_digest(const char *path, const struct stat *status)
{
    return read_whole(path, status, (struct digest){});
}

bool file_has_digest(const char *path, const struct stat *status, struct digest expected)
{
    return digest_equal(read_whole(path, status, expected), expected);
}

bool file_begins_with(const char *path, uint64_t length, struct digest expected)
{
    return digest_equal(read_start(path, length, expected), expected);
}
