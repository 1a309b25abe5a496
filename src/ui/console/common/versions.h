/* SPDX-License-Identifier: BSD-3-Clause */
/* The releases of the hosts and of this console. */
#ifndef CONSOLE_COMMON_VERSIONS_H
#define CONSOLE_COMMON_VERSIONS_H

#include "base/map.h"

struct console;

struct versions {
    struct map by_host; /* tid of the host -> its release; empty unless the releases differ */
};

/* Takes them from a report on the topic "host". */
void versions_read(struct versions *versions, const char *report);
/* Asks the other hosts only if the local daemon cannot tell that all are equal. */
void versions_ask(struct versions *versions, const struct console *console);
void versions_fini(struct versions *versions);
/* "?" for a host that did not answer. */
const char *versions_of(const struct versions *versions, int host_tid);

/* For `halt`: names the hosts that do not tell their release within 2 seconds. */
void versions_explain_silent(void);

/* For `version`: this console, how it was installed, and the local daemon. */
void versions_describe(const struct console *console);
/* Call when task |tid| ended without an exit status. Says once if an old host is the cause. */
void versions_explain_no_status(int tid);

#endif
