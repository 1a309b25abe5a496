/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts the daemons of new hosts: by a command (os/starter.h), by hand or with a join token. */
#ifndef PVMD_HOSTS_H
#define PVMD_HOSTS_H

#include "pvmd/state/daemon.h"

int hosts_start(struct daemon *daemon);
void hosts_destroy(struct daemon *daemon);
performer perform_host_start;
performer perform_host_cancel;
performer perform_agent;

#endif
