/* SPDX-License-Identifier: BSD-3-Clause */
/* Names the hosts on which tasks run in a folder that has only the name of the user's folder, and
 * the files that differ there. The daemons do the work: "folder" in pvm_inquire(3). */
#ifndef CONSOLE_LAUNCH_OWN_FOLDERS_H
#define CONSOLE_LAUNCH_OWN_FOLDERS_H

#include "console/launch/owned.h"

/* Asks the hosts that have started a task and are not in |compared|, and adds them to that map. */
void own_folders_compare(const struct owned *owned, struct map *compared);

#endif
