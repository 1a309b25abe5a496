/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The jobs of earlier runs that a log has, in 24 bytes each, found by the key of a command. Of the
 * lines with the same key and number the last one counts. Each entry stands for one job, so it can
 * be taken once. No I/O.
 */
#ifndef RUN_OUTPUT_LEDGER_H
#define RUN_OUTPUT_LEDGER_H

#include "run/util/text.h"

#include <stdint.h>

struct ledger_entry {
    uint64_t key, number;
    uint32_t order;             /* when added; once sealed, how many of this key are passed over */
    unsigned output_bytes : 30; /* at least */
    unsigned has_failed : 1, is_taken : 1;
};

/* Begins as zeros. */
struct ledger {
    struct ledger_entry *entries;
    size_t count, capacity;
    size_t taken_count;
};

/* Equal for commands that differ only in how their words are quoted. */
uint64_t ledger_key(const char *command);

struct ledger_entry ledger_entry_of(uint64_t key, uint64_t number, uint64_t output_bytes,
                                    bool has_failed);
void ledger_add(struct ledger *ledger, struct ledger_entry entry);
/* Call it after the last ledger_add() and before the calls below. */
void ledger_seal(struct ledger *ledger);
/* The counts stay. */
void ledger_fini(struct ledger *ledger);

/* The entry of this key and number, taken or not; NULL if there is none. */
struct ledger_entry *ledger_find(const struct ledger *ledger, uint64_t key, uint64_t number);
/* The entry of this key with the lowest number that is not taken; NULL if there is none. Failures
 * with a number above |failures_until| are left out, unless the key has no other entry. */
struct ledger_entry *ledger_find_free(struct ledger *ledger, uint64_t key, uint64_t failures_until);
void ledger_take(struct ledger *ledger, struct ledger_entry *entry);
/* Reads all entries. */
bool ledger_has_number(const struct ledger *ledger, uint64_t number);

#endif
