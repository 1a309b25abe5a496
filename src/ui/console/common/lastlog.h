/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The log that a daemon left on this computer when it gave up or crashed (base/logtext.h).
 */
#ifndef CONSOLE_COMMON_LASTLOG_H
#define CONSOLE_COMMON_LASTLOG_H

#include <stdint.h>

/* Its last |lines| lines, or with 0 its last 256 KiB; valid until the next call. NULL if there is
 * no such log. */
const char *lastlog_text(uint64_t lines);
/* Prints one line on stderr with the reason, if a daemon gave up. */
void lastlog_explain(void);
/* The same after a new daemon has set that log aside. */
void lastlog_explain_previous(void);

#endif
