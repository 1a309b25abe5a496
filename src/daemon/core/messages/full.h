/* SPDX-License-Identifier: BSD-3-Clause */
/* Tells the user why senders pause when node->queued_bytes has passed queue_bytes_max. */
#ifndef CORE_MESSAGES_FULL_H
#define CORE_MESSAGES_FULL_H

#include "core/state/state.h"

#define FULL_LOG_EVERY_NS (60 * NS_PER_S)

/* Logs the receiver for which most bytes wait, unless it did so within FULL_LOG_EVERY_NS. */
void full_log(struct node *node);

#endif
