/* SPDX-License-Identifier: BSD-3-Clause */
/* The library's own messages, in TID_CONTEXT_CONTROL: output for pvm_catchout(), the list of
 * siblings that a parent sends to its children, invitations to direct routes, and the requests of
 * tracers and consoles. Callers hold the library lock. */
#ifndef LIBPVM_CONTROL_H
#define LIBPVM_CONTROL_H

#include "client/client.h"

/* Installs the hook for these messages in |client|. */
void control_start(struct client *client);
/* Forgets siblings and expected output when the task leaves. */
void control_reset(void);

#endif
