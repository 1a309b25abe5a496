/* SPDX-License-Identifier: BSD-3-Clause */
/* Carries the two parts of a request or an answer of run/files/rollback.h. */
#ifndef RUN_PROTOCOL_ROLLBACK_MESSAGE_H
#define RUN_PROTOCOL_ROLLBACK_MESSAGE_H

#include "run/util/text.h"

void rollback_send(int tid, const struct wr *files, const struct wr *tails);
/* Returns false if |tid| ends without a message. */
bool rollback_receive(int tid, struct strbuf *files, struct strbuf *tails);

#endif
