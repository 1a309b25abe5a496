/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Cuts a file into chunks at places that its content chooses. So two versions of a file have most
 * chunks in common, also if bytes were inserted or removed. No I/O.
 *
 * A signature lists the chunks of a file, each as its hash (8) and its length (varint). Half a
 * digest is enough there, since the digest of the whole file checks the result.
 */
#ifndef RUN_MIRROR_CHUNKER_H
#define RUN_MIRROR_CHUNKER_H

#include "os/digest.h"
#include "run/mirror/pair_table.h"
#include "wire/rw.h"

struct chunk {
    uint64_t hash, length;
};

struct chunker {
    uint64_t mean_bytes;  /* of a chunk */
    uint64_t rolling;     /* a hash of the last 64 bytes */
    struct hasher hasher; /* of the present chunk */
};

/* Both sides name the size of the version that the host has. */
struct chunker chunker_begin(uint64_t size_bytes);
/* Takes |bytes| up to the end of the next |chunk|. Returns false if they end before it. */
bool chunker_next(struct chunker *chunker, struct rd *bytes, struct chunk *chunk);
/* Ends the present chunk, which may be empty. Call it at the end of the file. */
struct chunk chunker_cut(struct chunker *chunker);

void signature_add(struct wr *signature, struct chunk chunk);
/* Fills |ends| with the offset behind each chunk, by its hash. */
void signature_index(struct rd signature, struct pair_table *ends);

#endif
