/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds where --pipe cuts a stream into blocks: at the same places as GNU parallel, however the
 * bytes arrive. No I/O.
 *
 * Records meet where |end| is followed by |start|. The stream is taken in steps of |block_bytes|
 * from the last cut, and is cut after the last whole record of a step. A step without one makes the
 * following steps longer. With |records|, each block has that many instead.
 *
 * The cutter keeps only the bytes whose block is not known yet: at most one record.
 */
#ifndef RUN_INPUT_CUTTER_H
#define RUN_INPUT_CUTTER_H

#include "run/util/text.h"

struct cutter_rules {
    struct strbuf end, start;
    uint64_t block_bytes; /* 1 or more */
    uint64_t records;     /* 0 = as many as fit */
    uint64_t lines;       /* if not 0, a record is so many lines */
    bool is_csv;          /* a record is a line, in which quotes may enclose line ends */
};

struct cutter {
    const struct cutter_rules *rules;
    struct strbuf separator;
    struct strbuf buffer;
    bool has_ended; /* set by the caller: no more bytes come */
    /* Places in the stream. */
    uint64_t buffer_at, given_at, block_at, scanned_at, record_at, step_at;
    uint64_t step_bytes;
    uint64_t count; /* of separators in this block, or of lines in this record */
    bool is_quoted;
};

/* The next bytes of the current block. A block is never empty, but its last piece may be. */
struct piece {
    const char *bytes; /* valid until the cutter gets more */
    size_t length;
    bool ends_block;
};

void cutter_init(struct cutter *cutter, const struct cutter_rules *rules);
void cutter_fini(struct cutter *cutter);
void cutter_add(struct cutter *cutter, const void *bytes, size_t length);
/* False if more bytes are needed, or if the stream has ended and all is given. */
bool cutter_next(struct cutter *cutter, struct piece *piece);

/* The first |separator| in |bytes|; NULL if there is none. */
const char *separator_find(const struct strbuf *separator, const char *bytes, size_t length);
/* Appends |text|, in which \n, \r, \t, \0, \\ and quotes after a backslash are understood. */
void separator_parse(struct strbuf *separator, const char *text);

#endif
