/* SPDX-License-Identifier: BSD-3-Clause */
/* The bytes of a checkpoint, which dev/checkpoint.md describes: a head, the pieces of all seats as
 * they have come, and an end. The records are framed as a journal's. This file does no I/O. */
#ifndef CONSOLE_CHECKPOINT_FORMAT_H
#define CONSOLE_CHECKPOINT_FORMAT_H

#include "base/str.h"
#include "wire/rw.h"

enum { CHECKPOINT_FORMAT = 1, CHECKPOINT_SEATS_MAX = 1 << 20 };

/* The job to which a checkpoint belongs. */
struct checkpoint_job {
    uint32_t size;
    uint64_t digest;     /* the program_id(); 0 = unknown */
    struct strbuf words; /* the program's name and its arguments, each with its NUL */
    struct strbuf team;
};

/* A part of a seat's state. Only an empty state has an empty piece. */
struct checkpoint_piece {
    uint32_t seat;
    uint64_t total, offset;
    struct rd bytes;
};

struct checkpoint_seat {
    uint64_t total, filled;
    uint64_t *places; /* of its pieces in the file */
    size_t count, capacity;
};

/* A checkpoint that is being written, or was read. It begins as zeros. */
struct checkpoint {
    struct checkpoint_job job;
    uint32_t format;
    uint64_t version;
    uint64_t time_s; /* since 1970 */
    struct checkpoint_seat *seats;
    struct strbuf files; /* the body of its end, when it was read: console/checkpoint/job_files.h */
    uint32_t whole_count; /* of the seats */
    uint64_t length;      /* of the file, as far as it is in order */
};

/* Reads up to |length| bytes at |place|. Returns how many, or -1. */
typedef int64_t (*checkpoint_read_f)(void *context, uint64_t place, uint8_t *bytes, size_t length);

enum checkpoint_result {
    CHECKPOINT_OK,
    CHECKPOINT_FOREIGN, /* the file is no checkpoint */
    CHECKPOINT_NEWER,   /* its format is unknown */
    CHECKPOINT_DAMAGED, /* or cut short */
    CHECKPOINT_UNREADABLE,
    CHECKPOINT_NO_MEMORY
};

void checkpoint_job_fini(struct checkpoint_job *job);
void checkpoint_fini(struct checkpoint *checkpoint);

/* These append the next bytes of the file to |out|. The end follows when all seats are whole.
 * A piece that does not continue its seat is CHECKPOINT_DAMAGED. */
enum checkpoint_result checkpoint_begin(struct checkpoint *checkpoint,
                                        const struct checkpoint_job *job, uint64_t version,
                                        uint64_t time_s, struct wr *out);
enum checkpoint_result checkpoint_add(struct checkpoint *checkpoint,
                                      const struct checkpoint_piece *piece, struct wr *out);
enum checkpoint_result checkpoint_end(struct checkpoint *checkpoint, struct rd files,
                                      struct wr *out);
bool checkpoint_is_whole(const struct checkpoint *checkpoint);

/* Checks a whole file. Any bytes are safe. */
enum checkpoint_result checkpoint_load(struct checkpoint *checkpoint, checkpoint_read_f read,
                                       void *context);
/* Reads the piece at one of a seat's |places| into |room|, and checks it again. */
enum checkpoint_result checkpoint_fetch(checkpoint_read_f read, void *context, uint64_t place,
                                        struct wr *room, struct checkpoint_piece *piece);

#endif
