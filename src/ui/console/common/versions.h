/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks the daemons for their releases, and describes this installation. */
#ifndef CONSOLE_COMMON_VERSIONS_H
#define CONSOLE_COMMON_VERSIONS_H

struct console;

/* For `halt`: names the hosts that do not tell their release within 2 seconds. */
void versions_explain_silent(void);

/* For `version`: this console, how it was installed, and the local daemon. */
void versions_describe(const struct console *console);

#endif
