/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Joins or starts the virtual machine of a run, and leaves it. All calls block.
 *
 * A virtual machine that a run starts is marked as temporary in a mailbox. Other runs may join it;
 * the last one to leave halts it. Joining and leaving take a lock, so that no run joins a virtual
 * machine that is about to halt.
 */
#ifndef RUN_MACHINE_H
#define RUN_MACHINE_H

#include "run/channel.h"
#include "run/options.h"

enum machine_entry {
    MACHINE_FIRST,   /* join, or else start one */
    MACHINE_REPLACE, /* the daemon was lost: join by another daemon here, or else start anew */
    MACHINE_REJOIN   /* the same, but a new one would lack the hosts */
};

struct machine {
    const struct options *options;
    struct channel *channel; /* for messages to the user */
    struct strbuf added;     /* word list: hosts that this run added to a running machine */
    /* Hosts may have daemons of the usual name, for instance from before this computer crashed. A
     * machine that this run has started is then started again under a private name. */
    bool is_private, may_rename, must_rename;
};

/* Makes this process a task and adds the hosts of the options. Sends RECORD_CONNECTED and returns
 * 0, or RECORD_FATAL and -1. */
int machine_join(struct machine *machine, enum machine_entry entry);
/* Halts a temporary machine, or deletes the hosts that were added, unless other tasks use them. */
void machine_leave(struct machine *machine);
/* Halts a temporary machine that no run uses any more. |is_unmarked|: it is temporary although its
 * start was interrupted before the mark. */
void machine_abandon(bool is_unmarked);
bool machine_is_temporary(void);

/* The library exports it, as the original does, without a declaration. */
int pvmsettaskname(char *name);
/* Sends |bytes| as a TAG_BATCH; a PVM status. */
int batch_send(int tid, const void *bytes, size_t length);
/* Replaces |batch| by the content of the TAG_BATCH that was just received. */
void batch_unpack(struct strbuf *batch);

#endif
