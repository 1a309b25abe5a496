/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Settings that users of PVM 3 have. Its start scripts read ~/.pvmprofile, because many shells read
 * no file when ssh runs a command. Here a shell beside the daemon reads it, and the daemon takes
 * the variables: so a profile that fails or exits does not stop the daemon.
 */
#ifndef PVMD_PROFILE_H
#define PVMD_PROFILE_H

/* Puts what the profile exports into the environment. Says on stderr which old settings have no
 * effect, and what to change. */
void profile_read(void);

#endif
