/* SPDX-License-Identifier: BSD-3-Clause */
/* Wraps pvm_inquire(3) for commands: prints errors, and copes with a library that lacks the
 * call. */
#ifndef CONSOLE_COMMON_INQUIRE_H
#define CONSOLE_COMMON_INQUIRE_H

#include "health/words.h"

/* Asks the daemon of |tid| (0 = all daemons) about |topic| and waits. Returns the report, valid
 * until the next call. On failure prints an error with |command| and |shown|, the user's name for
 * |tid|, and returns NULL. */
const char *inquire(const char *command, const char *topic, int tid, int limit, const char *shown);
/* The same without a message: "" on failure. Threads that call it at the same time must have
 * switched PvmAutoErr off. */
const char *inquire_quietly(const char *topic, int tid);
/* Takes a text of duration_text() and the job. */
#define TIME_LEFT_FORMAT "Time left: %s in Slurm job %s\n"

#endif
