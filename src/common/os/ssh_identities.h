/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds the files that ssh would use as identities on its way to a host, and has os/ssh_keys.h
 * remember them. `ssh -G` lists those of the command line and of the configuration. It is asked
 * again for each jump host, and for each ssh in a ProxyCommand. A key that only a script of the
 * user's names cannot be found.
 *
 * The call blocks, and any thread may make it.
 */
#ifndef OS_SSH_IDENTITIES_H
#define OS_SSH_IDENTITIES_H

#include "os/starter_ssh.h"

/* |rsh| is PVM_RSH, or nullptr. |settings| is the output of starter_ssh_settings_argv() if the
 * caller has it, else nullptr. A failure sets the empty |error|, or its |failed|. */
void ssh_identities_remember(const struct starter_target *target, const char *rsh,
                             const char *settings, struct strbuf *error);

#endif
