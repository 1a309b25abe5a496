/* SPDX-License-Identifier: BSD-3-Clause */
/* pvm_tickle(), for debugging the daemon (CON-30). It writes tables and counters to the log file,
 * gets and sets the debug mask, or marks a host for removal. */
#ifndef CORE_TICKLE_H
#define CORE_TICKLE_H

#include "core/state/state.h"

task_handler tickle_request;

#endif
