/* SPDX-License-Identifier: BSD-3-Clause */
/* Support for ~/.pvmprofile. The start scripts of PVM 3 read it, because many shells read no file
 * when ssh runs a command. Here a separate shell reads it and the daemon imports the variables, so
 * a profile that fails or exits does not stop the daemon. */
#ifndef PVMD_PROFILE_H
#define PVMD_PROFILE_H

/* Adds the profile's exported variables to the environment; blocks until the shell ends. Warns on
 * stderr about old settings that have no effect. */
void profile_read(void);

#endif
