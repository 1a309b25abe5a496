/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads files into numbers, and keeps those of the large ones that jobs share. */
#include "run/util/digest.h"

#include "base/hash.h"
#include "run/util/tree.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

enum { SMALL_BYTES = 16384 }; /* to read so much costs no more than the link */

struct digest {
    uint64_t value, ctime_ns;
};

/* Eight bytes at a step, for speed. */
static uint64_t read_digest(const char *path)
{
    static uint64_t words[CHUNK_BYTES / sizeof(uint64_t) + 1];
    const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    uint64_t value = HASH_BEGIN;
    if (fd < 0)
        return 0;
    for (ssize_t got; (got = read(fd, words, CHUNK_BYTES)) > 0;) {
        memset((char *)words + got, 0, sizeof(*words));
        for (size_t i = 0; i * sizeof(*words) < (size_t)got; i++) {
            value = (value ^ words[i]) * UINT64_C(0x9e3779b97f4a7c15);
            value ^= value >> 29;
        }
    }
    close(fd);
    return value;
}

static struct digest *kept_for(const struct digests *digests, const struct stat *status)
{
    return map_get2(&digests->kept, status->st_dev, status->st_ino);
}

uint64_t digest_of(struct digests *digests, const char *path, const struct stat *status)
{
    struct digest *kept = kept_for(digests, status);
    if (!S_ISREG(status->st_mode))
        return 0;
    if (!kept)
        return read_digest(path);
    if (kept->ctime_ns != file_ctime_ns(status))
        *kept = (struct digest){read_digest(path), file_ctime_ns(status)};
    return kept->value;
}

int digest_link(struct digests *digests, const char *path, const struct stat *status,
                const char *copy)
{
    struct digest *kept = kept_for(digests, status);
    struct stat after;
    if (!kept && S_ISREG(status->st_mode) && status->st_size > SMALL_BYTES) {
        kept = allocate(1, sizeof(*kept));
        need_memory(map_put2(&digests->kept, status->st_dev, status->st_ino, kept) == 0);
    }
    if (linkat(AT_FDCWD, path, AT_FDCWD, copy, 0) < 0)
        return -1;
    if (kept && kept->ctime_ns == file_ctime_ns(status) && lstat(path, &after) == 0)
        kept->ctime_ns = file_ctime_ns(&after);
    return 0;
}

void digest_unlink(struct digests *digests, const char *copy, const struct stat *status)
{
    struct digest *kept = kept_for(digests, status);
    struct stat after;
    if (!kept || kept->ctime_ns != file_ctime_ns(status))
        return;
    const int fd = open(copy, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return;
    if (unlink(copy) == 0 && fstat(fd, &after) == 0)
        kept->ctime_ns = file_ctime_ns(&after);
    close(fd);
}
