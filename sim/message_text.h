/* SPDX-License-Identifier: BSD-3-Clause */
/* Messages as text, for the trace of a story. */
#ifndef SIM_MESSAGE_TEXT_H
#define SIM_MESSAGE_TEXT_H

#include "wire/msgs.h"

/* Appends one line, such as `DM_WATCH subject=40001 watcher=80001`. Keys are left out. */
void message_describe(const struct message *message, struct strbuf *text);

#endif
