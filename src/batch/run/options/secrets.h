/* SPDX-License-Identifier: BSD-3-Clause */
/* Before a run sends anything, it must know which files have to stay on this computer. */
#ifndef RUN_OPTIONS_SECRETS_H
#define RUN_OPTIONS_SECRETS_H

#include "run/options/options.h"

/* Sets |error| if the run |may_copy| the working directory, and cannot read its .pvmignore.
 *
 * The daemon finds the keys of a host (os/ssh_keys.h) before it logs in. That is in time for a
 * copy, but not for a dry run, nor for the files that options name. For these it asks ssh now, and
 * for the keys that the daemon may miss. */
void secrets_prepare(const struct options *options, bool may_copy, struct strbuf *error);

#endif
