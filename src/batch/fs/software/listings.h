/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The listings of her directories that a host has. They answer all look-ups until the run ends. The
 * host stores them, and the next run has them all checked in one round trip.
 */
#ifndef FS_SOFTWARE_LISTINGS_H
#define FS_SOFTWARE_LISTINGS_H

#include "fs/software/messages.h"
#include "run/util/file.h"

struct listing {
    struct strbuf path, entries;
    int failure;
    bool is_asked;     /* and not yet answered */
    uint8_t idle_runs; /* in which nobody has used it */
};

/* Begins as zeros, but for |server|. */
struct listings {
    struct peer *server;
    char file[PATH_BYTES]; /* "" = they are not stored */
    struct map by_path;
    bool is_checked;
};

/* Reads the stored listings from |file|, and asks the server to check them. */
void listings_open(struct listings *listings, const char *file);
/* Returns nullptr until the server has answered. */
const struct listing *listings_get(struct listings *listings, const char *path);
/* Takes the body of SOFTWARE_LISTED. */
void listings_take(struct listings *listings, struct rd answer);
void listings_store(const struct listings *listings);

#endif
