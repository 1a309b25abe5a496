/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The text of a daemon's log, for the daemon and for a console that finds no daemon.
 *
 * A daemon that gives up or crashes leaves its log as LOGTEXT_FAILED in the directory of its
 * virtual machine (os/dir.h). The last line says which host gave up and why. The next daemon that
 * starts there renames the file to LOGTEXT_PREVIOUS. No host's directory has an '@' in its name.
 */
#ifndef BASE_LOGTEXT_H
#define BASE_LOGTEXT_H

#include "base/str.h"

#define LOGTEXT_FAILED "@failed.log"
#define LOGTEXT_PREVIOUS "@previous.log"

/* The start of the last |lines| lines of |text|; of all if |lines| is 0. */
const char *logtext_tail(const char *text, size_t length, uint64_t lines);
/* Points |line| at the last line of |text| that is not blank, for quoting in a message. Any control
 * character ends a line. Returns its length without final blanks, but at most |bytes_max|. */
int logtext_last_line(const struct strbuf *text, int bytes_max, const char **line);
/* |line| without the "[t80040000] " before its time. */
const char *logtext_without_tid(const char *line);

#endif
