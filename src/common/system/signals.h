/* SPDX-License-Identifier: BSD-3-Clause */
/* Catches signals for a program that waits in poll(): a handler counts them, and makes a descriptor
 * readable. All calls are async-signal-safe. */
#ifndef SYSTEM_SIGNALS_H
#define SYSTEM_SIGNALS_H

#include <stdbool.h>

/* Makes a new descriptor, which signals_fd() then returns. Returns 0, or -1 and errno. */
int signals_open(void);
int signals_fd(void);
/* Call when it is readable. */
void signals_drain(void);
/* Installs signal_note(), a handler that calls it, or any other, and counts from zero. Every signal
 * but SIGCHLD interrupts system calls. */
void signal_handle(int number, void (*handler)(int));
bool signal_has_handler(int number, void (*handler)(int));
void signal_note(int number);
int signal_count(int number);
/* True if it has come. It then counts from zero again. */
bool signal_take(int number);

#endif
