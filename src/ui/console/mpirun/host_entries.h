/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the hosts of --host and of hostfiles, with their slots. A hostfile may have the lines of
 * Open MPI, of MPICH and of pvm_hostfile(5). This file does no I/O. */
#ifndef CONSOLE_MPIRUN_HOST_ENTRIES_H
#define CONSOLE_MPIRUN_HOST_ENTRIES_H

#include "run/util/text.h"

/* One mention of a host. */
struct host_entry {
    struct strbuf name;
    struct strbuf line; /* for -S of `pvm -np`, without slots= */
    bool is_nameless;   /* local or slurm: each mention is a further host */
    uint32_t slots;     /* 0 = not given */
    size_t computer;    /* for the caller */
};

/* It begins as zeros. */
struct host_entries {
    struct host_entry *items;
    size_t count, capacity;
};

/* These append to |entries|. A failure sets |error|. */

/* |list| is a value of --host. A host without a number has one slot. */
void host_entries_add_list(struct host_entries *entries, const char *list, struct strbuf *error);
/* |name| is that of the file, for messages. */
void host_entries_add_file(struct host_entries *entries, const char *name, const char *text,
                           struct strbuf *error);
void host_entries_fini(struct host_entries *entries);

#endif
