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
    uint64_t claim_at_ns; /* `here` is missing, and is ours from then on; 0 = it is there */
    bool was_here;   /* the link pointed to this daemon at the last check */
    bool is_failing; /* the log says why already */
};

/* 0 or -1. */
int names_start(struct daemon *daemon);
/* The daemon takes no new tasks: its socket goes, so that programs find another daemon or start
 * one. Further calls do nothing. */
void names_withdraw(struct daemon *daemon);

#endif
