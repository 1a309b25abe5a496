/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps a running daemon reachable: its directory, lock, socket, log and the link `here` are made
 * again when somebody removes them.
 */
#ifndef PVMD_NAMES_H
#define PVMD_NAMES_H

#include "pvmd/state/daemon.h"

/* Starts watching the files. Returns 0 or -1. */
int names_start(struct daemon *daemon);

#endif
