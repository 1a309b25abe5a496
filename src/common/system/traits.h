/* SPDX-License-Identifier: BSD-3-Clause */
/* The traits that children inherit besides variables and files: umask, priority, limits and
 * processors. As text they are one word, such as "umask=18,nice=0,STACK=8388608/-1,cpus=30". */
#ifndef SYSTEM_TRAITS_H
#define SYSTEM_TRAITS_H

#include "base/str.h"
#include "system/affinity.h"

#include <stdbool.h>

enum { TRAITS_LIMITS_MAX = 16, TRAITS_UNLIMITED = -1 };

struct traits {
    int umask;
    int nice;
    struct traits_limit {
        bool is_set;
        int64_t soft, hard;
    } limits[TRAITS_LIMITS_MAX];
    uint8_t cpus[AFFINITY_CPUS_MAX / 8]; /* a bit for each; none = as they are */
};

/* Reads those of this process. No other thread may create files meanwhile. */
void traits_read(struct traits *traits);
void traits_format(struct strbuf *text, const struct traits *traits);
/* Passes over what it does not know. */
void traits_parse(struct traits *traits, const char *text);

/* For another computer: drops processors, hard limits, and limits that depend on the hardware. */
void traits_make_portable(struct traits *traits);
/* Drops the limits that this process has too. A scheduler has passed these on to its nodes, or the
 * site does not want them there. */
void traits_drop_own(struct traits *traits);

/* Takes them on as far as the system permits. Returns the name of one that it does not, or NULL.
 * Async-signal-safe. */
const char *traits_apply(const struct traits *traits);

/* A word that tells this computer from others. */
void traits_computer(char *word, size_t size_bytes);

#endif
