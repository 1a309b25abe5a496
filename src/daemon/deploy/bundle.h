/* SPDX-License-Identifier: BSD-3-Clause */
/* A bundle is the one file that the master copies to a host without PVM: a daemon, the files that
 * travel with it, and an index. The kernel ignores the bytes behind a program, so the bundle runs
 * as it is and unpacks the rest. It lies at CACHE/HASH/pvmd, where HASH begins its SHA-256.
 *
 * A dynamic daemon also has its needs there, the libraries without which it does not start
 * (deploy/portable.h). Then all parts are whole blocks, so that a shell can cut them out. If the
 * host's loader refuses that daemon, the C library follows (pvmd/hosts/bundle_libc.h). */
#ifndef DEPLOY_BUNDLE_H
#define DEPLOY_BUNDLE_H

#include "base/time_units.h"

#include <stdbool.h>
#include <stddef.h>

enum {
    BUNDLE_MEMBERS = 26,
    BUNDLE_LIBRARY = 2,
    BUNDLE_CONSOLE = 6, /* this and the next need further libraries, and may stay behind */
    BUNDLE_FIRST_MPI = 8, /* the rest are the libraries for ranks (base/ranks.h) */
    BUNDLE_BYTES_MAX = 1 << 30,
    BUNDLE_NEEDS_MAX = 24,
    BUNDLE_NAME_BYTES = 48,
    BUNDLE_BLOCK_BYTES = 4096,
    BUNDLE_INDEX_BYTES = 2048,
    BUNDLE_RELEASE_BYTES = 16,
    BUNDLE_HASH_DIGITS = 16,
    BUNDLE_PROCESSOR_BYTES = 32,
    BUNDLES_MAX = 16
};

/* An installation has the member at lib/pvm3/agent/<prefix><processor><suffix>. */
struct bundle_member {
    const char *prefix, *suffix;
    const char *unpacked; /* its path below CACHE/HASH */
};
/* The daemon is the first; all others are optional. */
extern const struct bundle_member bundle_members[BUNDLE_MEMBERS];

struct bundle_need {
    char name[BUNDLE_NAME_BYTES]; /* as on the master */
    size_t bytes;
};

struct bundle {
    char processor[BUNDLE_PROCESSOR_BYTES]; /* from bundle_name_processor() */
    size_t member_bytes[BUNDLE_MEMBERS];    /* 0 = absent */
    char hash[BUNDLE_HASH_DIGITS + 1];      /* not part of the index */
    struct bundle_need needs[BUNDLE_NEEDS_MAX];
    size_t need_count;
};

/* A member or a need. */
struct bundle_part {
    size_t offset, bytes;
    char path[BUNDLE_NAME_BYTES + 8]; /* below CACHE/HASH */
    const char *run_path;             /* from there to CACHE/HASH/lib, for the loader */
    size_t next;
};

/* The bundles that a master can send. */
struct bundles {
    struct bundle items[BUNDLES_MAX];
    size_t count;
    char problem[256];                           /* why one is missing */
    char libc_processor[BUNDLE_PROCESSOR_BYTES]; /* for which the master has a C library; or "" */
    char agents_command[512];                    /* adds the other processor's bundle; or "" */
};

/* Writes the name for a kind of host, from what `uname -s` and `uname -m` print: x86_64 on Linux,
 * and elsewhere such as FreeBSD-amd64. Returns false if that cannot be the name of a bundle. */
bool bundle_name_processor(char name[BUNDLE_PROCESSOR_BYTES], const char *system,
                           const char *machine);
/* Adds a need of 0 bytes. Returns 0, or -1 for a full list or a name that a shell would misread. */
int bundle_add_need(struct bundle *bundle, const char *name, size_t length);
/* Turns the |name| of a need into that on the new host. */
void bundle_make_private(char *name);
/* Advances |part|, which begins as zeros, in the order of the file. False after the last. */
bool bundle_next_part(const struct bundle *bundle, struct bundle_part *part);

/* The size of the file, and the space that it takes while it is unpacked. */
size_t bundle_bytes(const struct bundle *bundle);
size_t bundle_disk_bytes(const struct bundle *bundle);
/* Writes the index: one line of text without a line end, padded with NUL. */
void bundle_index_write(const struct bundle *bundle, char index[BUNDLE_INDEX_BYTES]);
/* Reads the index at the end of |file|. Returns 0, or -1 unless it describes exactly that file. */
int bundle_index_read(struct bundle *bundle, const char *file, size_t file_bytes);
/* True if the daemon in |file|, which a NUL follows, is of a |release| that may have another
 * protocol. */
bool bundle_is_stale(const char *file, size_t file_bytes, char release[BUNDLE_RELEASE_BYTES]);
/* Takes a line "HASH INDEX", "none PROBLEM", "libc PROCESSOR" or "agents COMMAND". Returns 0, or -1
 * for another or a full list. */
int bundles_add(struct bundles *bundles, const char *line);

bool bundle_is_hash(const char *name);
/* True if the entry |name| of CACHE is a bundle's folder that has been unused for 30 days. */
bool bundle_is_expired(const char *name, int64_t age_s);

#endif
