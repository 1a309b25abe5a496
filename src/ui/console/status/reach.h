/* SPDX-License-Identifier: BSD-3-Clause */
/* Says how hosts reach each other, for status and why. The facts are in pvmd/carry/paths.h. */
#ifndef CONSOLE_STATUS_REACH_H
#define CONSOLE_STATUS_REACH_H

#include "health/words.h"

/* Asks the daemon of |tid| for the paths that are not plain UDP. Returns the report, which the
 * caller frees with mem_free(), or NULL if there are none. */
char *reach_paths(int tid);
/* Writes path_describe() of the host |name|; "udp" if |paths| has no record of it. */
void reach_path_of(const char *paths, const char *name, char text[PATH_TEXT_BYTES]);
/* True if |report| has a record of the host |name|. */
bool reach_lists(const char *report, const char *name);
/* True if |paths| says that ssh gives no answer from the host |name|. */
bool reach_is_lost(const char *paths, const char *name);
/* After an add, which lets the daemon of |tid| log in again: waits briefly until the host |name| is
 * in the table and answers. Returns its tid, or 0 with its path in |text|. */
int reach_await(int tid, char *name, char text[PATH_TEXT_BYTES]);
/* Names each pair of hosts that both gave a record of |hosts|, the topic "host", and yet do not
 * reach each other. */
void reach_explain_pairs(const char *hosts);
/* The same, after asking the hosts. */
void reach_explain(void);

#endif
