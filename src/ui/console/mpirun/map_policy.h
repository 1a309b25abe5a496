/* SPDX-License-Identifier: BSD-3-Clause */
/* The values of --map-by and --rank-by. This file does no I/O. */
#ifndef CONSOLE_MPIRUN_MAP_POLICY_H
#define CONSOLE_MPIRUN_MAP_POLICY_H

#include "run/util/text.h"

enum { RANK_COUNT_MAX = 262143 };

/* All but MAP_NODE fill one computer before the next. They differ in how they would bind the ranks
 * there, and in what ppr and span count. */
enum map_object {
    MAP_DEFAULT,
    MAP_SLOT,
    MAP_NODE,
    MAP_BOARD,
    MAP_SOCKET,
    MAP_CORE,
    MAP_THREAD,
    MAP_UNCOUNTED /* NUMA domains and caches, whose numbers the daemons do not report */
};

/* Zeros are Open MPI's defaults, except that slots may be oversubscribed. */
struct map_policy {
    enum map_object mapping, ranking;
    uint32_t per_object;    /* N of ppr:N, or 0 */
    uint32_t cpus;          /* N of PE=N, or 0 */
    uint32_t default_slots; /* of a computer without a number of its own; 0 = its cores */
    uint32_t block;         /* N of -ppn N, or 0 */
    bool deals_blocks;      /* by MPICH's rule, unless the policy names ppr or a node */
    bool spans;
    bool counts_threads; /* as cores */
    bool skips_local;
    bool forbids_oversubscription;
};

/* Reads a decimal number from 0 to RANK_COUNT_MAX. */
bool count_parse(const char *text, uint32_t *count);
/* Appends |form| with |value| in place of its %, if it has one, to the word list |texts|. */
void map_policy_fill_form(struct strbuf *texts, const char *form, const char *value);
/* These add to |policy|. A failure sets |error|. */
void map_policy_read_mapping(struct map_policy *policy, const char *text, struct strbuf *error);
void map_policy_read_ranking(struct map_policy *policy, const char *text, struct strbuf *error);

#endif
