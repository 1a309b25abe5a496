/* SPDX-License-Identifier: BSD-3-Clause */
/* The output of other tasks that pvm_catchout() collects. Callers hold the library lock. */
#ifndef LIBPVM_OUTPUT_H
#define LIBPVM_OUTPUT_H

#include "client/client.h"

#include <stdio.h>

#pragma GCC visibility push(hidden)

/* Sends the output of future children to |file|; NULL ends that. The task must be enrolled. */
void output_catch(struct client *client, FILE *file);
/* True until all collected output has ended. */
bool output_is_expected(void);
/* Handles the output message in the active receive buffer. */
void output_message(struct client *client);
void output_reset(void);
/* Ends the output of the tasks of a lost |host|. */
void output_host_lost(int host);

#pragma GCC visibility pop

#endif
