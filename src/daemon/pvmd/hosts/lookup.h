/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Looks up the names of new hosts (EFFECT_RESOLVE) as ssh will. `ssh -G` tells the real name, the
 * user, the port and any proxy on the way; the system's resolver then gets that name. A host
 * that ssh reaches through a proxy needs no address; its daemon names its own.
 *
 * A lookup also remembers the keys of the login, so that no run sends them: os/ssh_keys.h.
 */
#ifndef PVMD_LOOKUP_H
#define PVMD_LOOKUP_H

#include "pvmd/state/daemon.h"

/* Returns 0, or -1 if out of memory. */
int lookups_start(struct daemon *daemon);
void lookups_destroy(struct daemon *daemon);
performer perform_resolve;
/* Remembers the keys of a host with via=, which is not looked up. Call it before its login is
 * queued; all logins wait for it. Returns 0, or -1 if out of memory. */
int lookup_gateway_keys(struct daemon *daemon, uint64_t ticket, const struct host_spec *spec);

#endif
