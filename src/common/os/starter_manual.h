/* SPDX-License-Identifier: BSD-3-Clause */
/* Manual start (host file option `so=ms`): a person starts the daemon and types its answer line
 * (DMN-7), one host at a time. The event loop calls either |line| or |failed| for each ticket that
 * is not cancelled. |words| says why stdin could not be read. Both texts are valid only during the
 * callback. */
#ifndef OS_STARTER_MANUAL_H
#define OS_STARTER_MANUAL_H

#include "os/loop.h"

struct manual_handler {
    void *context;
    void (*line)(void *context, uint64_t ticket, const char *line);
    void (*failed)(void *context, uint64_t ticket, const char *words);
};

struct manual;

/* Copies |handler|. Returns NULL if out of memory. */
struct manual *manual_create(struct loop *loop, const struct manual_handler *handler);
/* Cancels all tickets. */
void manual_destroy(struct manual *manual);
/* Queues a prompt on stderr, to be answered on stdin. Copies both texts. Returns 0, or -1 if out of
 * memory. */
int manual_add(struct manual *manual, uint64_t ticket, const char *host, const char *command);
void manual_cancel(struct manual *manual, uint64_t ticket);

#endif
