/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One host's copy of a journal, and its catalog. A writer holds a lock on the file.
 *
 * Opening stops at the first record that is torn or damaged, and a writer cuts the file there.
 * Records that do not fit on the disk stay in memory, and are written by a later store_flush(). The
 * file is synchronised once a second. Until that has succeeded the bytes are kept too, because a
 * failure may have lost them.
 *
 * With an index (runs/journal/index.h), opening does not read the output. Damage in the output then
 * shows only when a reader asks for those records.
 */
#ifndef RUNS_JOURNAL_STORE_H
#define RUNS_JOURNAL_STORE_H

#include "durable/catalog.h"
#include "run/util/system.h"
#include "runs/journal/index.h"

struct store {
    char path[PATH_BYTES];
    int fd; /* -1 = not open; set that if store_close() may come before store_open() */
    struct catalog catalog; /* with |pending| */
    struct index index;     /* likewise */
    uint64_t length;        /* of the whole records in the file */
    uint64_t damaged_bytes; /* found behind |length|; a short last record does not count */
    bool is_torn;           /* the damage looks like the work of a power cut */
    struct wr pending;      /* records that are not in the file yet */
    struct strbuf unsynced; /* the last bytes of |length| */
    bool must_rewrite;      /* |unsynced|, because a sync has failed */
    uint64_t sync_us;       /* when store_flush() is due */
    bool is_writer, must_sync_name;
    uint64_t drop_count; /* of the catalog's JOURNAL_DROP records that were followed */
};

enum store_mode { STORE_READ, STORE_WRITE, STORE_MAKE /* the file, if it is missing */ };
enum store_opening { STORE_OPEN, STORE_FAILED, STORE_BUSY };

/* STORE_FAILED sets |error|. STORE_BUSY: another process writes it. store_close() follows. */
enum store_opening store_open(struct store *store, const char *path, enum store_mode mode,
                              struct strbuf *error);
void store_close(struct store *store);
/* True if another process has the journal open for writing. */
bool store_has_writer(const struct store *store);
/* Applies |records|, and appends those that have an effect. */
void store_add(struct store *store, struct rd records);
/* The same for the bytes of another copy, which are all appended. False if they are damaged. */
bool store_copy(struct store *store, struct rd records);
/* The calls below return 0, or -1 with errno. */
int store_flush(struct store *store);
/* The same, but the file is synchronised now. */
int store_sync(struct store *store);
int store_cut(struct store *store, uint64_t length);
/* For the file of a store, or the draft that will replace it. */
int store_write_at(int fd, uint64_t offset, const void *bytes, size_t length);
/* Replaces |piece| by some whole records from |offset| on, which end before |limit|. */
int store_read(const struct store *store, uint64_t offset, uint64_t limit, struct strbuf *piece);
/* |offset|, or the start of its stretch if it lies inside a filler. */
uint64_t store_align(const struct store *store, uint64_t offset);

#endif
