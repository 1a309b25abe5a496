/* SPDX-License-Identifier: BSD-3-Clause */
/* Names the hosts that lack the user's folder or have only a folder of that name, and the files
 * that differ there. The daemons do the work: "folder" in pvm_inquire(3). */
#ifndef CONSOLE_LAUNCH_OWN_FOLDERS_H
#define CONSOLE_LAUNCH_OWN_FOLDERS_H

#include "console/launch/owned.h"

/* Asks those of |launch->used_hosts| that are new since the last call, and prints one line. */
void own_folders_compare(const struct owned *owned, struct launch *launch);

#endif
