/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps a running daemon reachable: its directory, lock, socket, log and the link `here` are made
 * again when somebody removes them.
 */
#ifndef PVMD_NAMES_H
#define PVMD_NAMES_H

#include "os/dirwatch.h"

struct daemon;

struct names {
    struct dir_watch watch;
    uint64_t claim_at_ns; /* when to claim the missing link `here`; 0 = it exists */
    bool was_here;   /* the link pointed to this daemon at the last check */
    bool is_failing; /* the failure is already logged */
};

/* Starts watching the files. Returns 0 or -1. */
int names_start(struct daemon *daemon);
/* Removes the socket, so that new programs find another daemon or start one. Idempotent. */
void names_withdraw(struct daemon *daemon);

#endif
