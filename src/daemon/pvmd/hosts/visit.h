/* SPDX-License-Identifier: BSD-3-Clause */
/* A new host whose name is taken visits the occupant (core/tables/occupant.h) as a task, asks what
 * its virtual machine does, and ends it if the rule says so. That needs only requests which every
 * release serves. It blocks, so main.c calls it outside the event loop. */
#ifndef PVMD_HOSTS_VISIT_H
#define PVMD_HOSTS_VISIT_H

#include "core/tables/occupant.h"
#include "os/dir.h"
#include "pvmd/state/config.h"

/* |adder| is the name of our master. Takes up to 40 s while the occupant has a silent host. Does
 * not wait for its end. */
enum occupant_verdict visit_occupant(const struct host_dir *dir, const char *adder);
/* Looks for the daemon of one of |config->twins| in this account, and writes its name into |name|.
 * It must be in the virtual machine of the master that is starting us. */
bool visit_find_twin(const struct config *config, char name[HOST_NAME_BYTES_MAX + 1]);

#endif
