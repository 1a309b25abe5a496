/* SPDX-License-Identifier: BSD-3-Clause */
/* The background thread moves long messages between computers while the program computes. It starts
 * with the first such operation, takes turns with the program (runtime/turns.h), and never calls
 * the program's code. Without the thread, as when the system refuses one, the operations advance in
 * the program's calls. */
#ifndef RUNTIME_BACKGROUND_H
#define RUNTIME_BACKGROUND_H

#include "runtime/message.h"

/* True if |transfer| is work for the thread. Within a computer it would only take the processor
 * from the program, which can copy the bytes just as fast. */
static inline bool background_suits(const struct transfer *transfer)
{
    const int process = transfer->entry.envelope.process;
    if (transfer->bytes <= MESSAGE_EAGER_BYTES || transfer->is_done)
        return false;
    return process == MATCH_ANY ? port_spans_computers() : port_is_far(process);
}

/* These bracket an operation that outlasts the call which begins it. */
void background_begin(void);
void background_end(void);
/* Ends the thread for good. */
void background_stop(void);

#endif
