/* SPDX-License-Identifier: BSD-3-Clause */
/* An index of the job log of earlier runs, by which --resume finds the commands that have run. It
 * takes 24 bytes for each. Of the lines with the same key and number the last one counts. Each
 * entry stands for one job, so it can be taken once. No I/O. */
#ifndef RUN_OUTPUT_JOBLOG_INDEX_H
#define RUN_OUTPUT_JOBLOG_INDEX_H

#include "run/util/text.h"

struct joblog_entry {
    uint64_t key, number;
    uint32_t order;             /* when added; once sealed, how many of this key are passed over */
    unsigned output_bytes : 30; /* at least */
    unsigned has_failed : 1, is_taken : 1;
};

/* Begins as zeros. */
struct joblog_index {
    struct joblog_entry *entries;
    size_t count, capacity;
    size_t taken_count;
};

/* Equal for commands that differ only in how their words are quoted. */
uint64_t joblog_index_key(const char *command);

struct joblog_entry joblog_entry_of(uint64_t key, uint64_t number, uint64_t output_bytes,
                                    bool has_failed);
void joblog_index_add(struct joblog_index *index, struct joblog_entry entry);
/* Call it after the last joblog_index_add() and before the calls below. */
void joblog_index_seal(struct joblog_index *index);
/* The counts stay. */
void joblog_index_fini(struct joblog_index *index);

/* The entry of this key and number, taken or not; NULL if there is none. */
struct joblog_entry *joblog_index_find(const struct joblog_index *index, uint64_t key,
                                       uint64_t number);
/* The entry of this key with the lowest number that is not taken; NULL if there is none. Failures
 * with a number above |failures_until| are left out, unless the key has no other entry. */
struct joblog_entry *joblog_index_find_free(struct joblog_index *index, uint64_t key,
                                            uint64_t failures_until);
void joblog_index_take(struct joblog_index *index, struct joblog_entry *entry);
/* Reads all entries. */
bool joblog_index_has_number(const struct joblog_index *index, uint64_t number);

#endif
