/* SPDX-License-Identifier: BSD-3-Clause */
/* A bundle is the one file that the master copies to a host without PVM: a static daemon, the files
 * that travel with it, and an index. The kernel ignores the bytes behind a program, so the bundle
 * runs as it is and unpacks the rest. It lies at CACHE/HASH/pvmd, where HASH begins its SHA-256. */
#ifndef DEPLOY_BUNDLE_H
#define DEPLOY_BUNDLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    BUNDLE_MEMBERS = 6,
    BUNDLE_BYTES_MAX = 1 << 30,
    BUNDLE_INDEX_BYTES = 128,
    BUNDLE_HASH_DIGITS = 16,
    BUNDLE_PROCESSOR_BYTES = 32,
    BUNDLES_MAX = 16,
    BUNDLE_DAY_S = 86400
};

/* An installation has the member at lib/pvm3/agent/<prefix><processor><suffix>. */
struct bundle_member {
    const char *prefix, *suffix;
    const char *unpacked; /* its path below CACHE/HASH */
};
/* The daemon is the first; all others are optional. */
extern const struct bundle_member bundle_members[BUNDLE_MEMBERS];

struct bundle {
    char processor[BUNDLE_PROCESSOR_BYTES]; /* as `uname -m` prints it */
    size_t member_bytes[BUNDLE_MEMBERS];    /* 0 = absent */
    char hash[BUNDLE_HASH_DIGITS + 1];      /* not part of the index */
};

/* The bundles that a master can send. */
struct bundles {
    struct bundle items[BUNDLES_MAX];
    size_t count;
};

/* The size of the file, and the space that it takes with its unpacked members. */
size_t bundle_bytes(const struct bundle *bundle);
size_t bundle_disk_bytes(const struct bundle *bundle);
/* Writes the index: one line of text without a line end, padded with NUL. */
void bundle_index_write(const struct bundle *bundle, char index[BUNDLE_INDEX_BYTES]);
/* Reads the index at the end of |file|. Returns 0, or -1 unless it describes exactly that file. */
int bundle_index_read(struct bundle *bundle, const char *file, size_t file_bytes);
/* Adds the bundle of a line "HASH INDEX". Returns 0, or -1 for another line or a full list. */
int bundles_add(struct bundles *bundles, const char *line);

bool bundle_is_hash(const char *name);
/* True if the entry |name| of CACHE is a bundle's folder that has been unused for 30 days. */
bool bundle_is_expired(const char *name, int64_t age_s);
/* True if the entry |name| of CACHE/HASH is the temporary file of a copy that was killed. */
bool bundle_is_leftover(const char *name, int64_t age_s);

#endif
