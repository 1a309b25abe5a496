/* SPDX-License-Identifier: BSD-3-Clause */
/* Message contexts of pvm_newcontext() (API-59). A context is unique in the virtual machine while
 * its owner lives. Like a tid it contains the host number, so each daemon allocates its own. */
#ifndef CORE_MESSAGES_CONTEXT_H
#define CORE_MESSAGES_CONTEXT_H

#include "base/map.h"
#include "core/state/handlers.h"

#include <stdint.h>

/* A part of struct node, initially zero. */
struct contexts {
    struct map owners; /* context -> the owner's tid, stored as flags */
    uint32_t last;     /* allocation is round robin */
};

/* Returns a new context for |tid| on host number |host|, or PvmOutOfRes or PvmNoMem. */
int32_t context_new(struct contexts *contexts, uint32_t host, uint32_t tid);
/* Returns 0, or PvmNotFound if |tid| does not own |context|. */
int32_t context_free(struct contexts *contexts, uint32_t context, uint32_t tid);
void contexts_task_ended(struct contexts *contexts, uint32_t tid);

/* TM_CONTEXT. */
task_handler context_request;

#endif
