/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The standard input of one job of --pipe or --pipepart. The controller keeps it until the job has
 * its result, so any host can repeat the job: in a spool, or as ranges of the user's file.
 *
 * The worker asks for the bytes as the job reads them (run/worker/stdin_pipe.h). A worker on this
 * computer is told where they are instead, and reads the controller's open file.
 */
#ifndef RUN_PROTOCOL_BLOCK_H
#define RUN_PROTOCOL_BLOCK_H

#include "run/protocol/protocol.h"
#include "run/util/spool.h"

struct range {
    uint64_t offset, length;
};

/* An open file of --pipepart, which closes with its last user. */
struct block_file {
    const char *path;
    int fd;
    size_t users;
};

struct block {
    struct spool_file *store; /* of |spool|; NULL if the block is in |file| */
    struct spool spool;
    struct block_file *file;
    struct range parts[2]; /* in |file|: header and records */
    uint64_t length;
    struct digest digest; /* unknown until block_digest() */
};

/* The body of RECORD_WANT. */
struct want {
    uint64_t offset;
    uint32_t length;
    uint64_t computer; /* of the worker; 0 = it cannot read the controller's files */
};

/* The body of RECORD_BLOCK. The block goes on at |offset| with |ranges| and then |bytes|. */
struct delivery {
    uint64_t offset, block_length;
    uint32_t pid, fd; /* where |ranges| are */
    uint64_t inode;
    struct rd ranges; /* each is an offset (8) and a length (8) */
    struct rd bytes;
};

void block_file_release(struct block_file *file);
/* Keeps only the digest. For these two NULL is fine. */
void block_release(struct block *block);
void block_free(struct block *block);
/* Reads the whole block to set its digest. 0, or -1 with |error|. */
int block_digest(struct block *block, struct strbuf *error);
/* The same for the digest that a log of 4.5.0 or earlier has. It returns that, or 0. */
uint64_t block_old_digest(const struct block *block, struct strbuf *error);
/* For the column Send of the log, in which GNU parallel does not count parts of files. */
uint64_t block_sent_bytes(const struct block *block);
/* Puts the answer to the RECORD_WANT |record| into |batch|, or sets |error|. */
void block_answer(const struct block *block, const struct record *record, struct strbuf *batch,
                  struct strbuf *error);

#endif
