/* SPDX-License-Identifier: BSD-3-Clause */
/* Moves the daemon of a new host into the background. The original process stays in the foreground,
 * where the starter sees it, until the daemon reports that it is ready (DMN-4).
 *
 * With -w, -J, or -S at a terminal (|is_held|) it stays until the daemon has joined, and watches
 * its stdout meanwhile. If the reader closes that, the starter is gone (the master died, or ssh was
 * ended) and the join can never complete. The foreground process then exits. The daemon sees its
 * socket close, exits too and so frees its host name. While a carrier uses that input and output,
 * the daemon delays its report, because a login ends with its command. */
#ifndef PVMD_DAEMONIZE_H
#define PVMD_DAEMONIZE_H

#include <stdbool.h>

enum daemonize_stage {
    DAEMONIZE_READY = 's', /* the answer line is printed */
    DAEMONIZE_IS_HOST = 'h'
};

/* Forks. The child returns in a new session with a socket to the parent, for daemonize_report().
 * The parent never returns: it exits with 0 if the awaited stage is reported, else with 1. Returns
 * -1 if socket or fork fail. If the daemon ends between the stages, the parent prints |complaint|,
 * which may be NULL. */
int daemonize(bool is_held, const char *complaint);
void daemonize_report(int fd, enum daemonize_stage stage);
/* Call when stdout has lost its reader, before the exit. A login's input ends with its command,
 * and may still bring the death notice of that reader. So this waits briefly for its end. */
void daemonize_await_input(void);

#endif
