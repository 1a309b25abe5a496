/* SPDX-License-Identifier: BSD-3-Clause */
/* A daemon started with a join token (pvmd/state/token.h) has no starter to carry its answer line,
 * so it sends the answer to the master itself. It uses the token's key and a temporary socket and
 * link. */
#ifndef PVMD_TOKEN_JOIN_H
#define PVMD_TOKEN_JOIN_H

#include "base/log.h"
#include "pvmd/state/config.h"

/* Blocks until the master accepts the answer, and returns 0. Returns -1 with a message in |error|
 * if the master refuses, or is silent for TOKEN_ANSWER_S. */
int token_join(const struct config *config, const struct host_answer *answer,
               const struct log_sink *log, char error[CONFIG_ERROR_BYTES]);

#endif
