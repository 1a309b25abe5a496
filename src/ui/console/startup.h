/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts the console: parses its arguments, finds or starts a daemon, and enrols (CON-1). */
#ifndef CONSOLE_STARTUP_H
#define CONSOLE_STARTUP_H

#include "console/common/console.h"
#include "console/launch/launch.h"

struct startup {
    int daemon_argc; /* for a daemon that is started */
    char **daemon_argv;
    const char *hostfile; /* among these words; NULL = none */
    int command_argc;     /* 0: commands are read from standard input */
    char **command_argv;
    struct launch launch;
    bool is_answered; /* the arguments have only asked for help or the version */
    int hold;         /* of a launch: libpvm/private.h */
};

enum startup_result {
    STARTUP_READY,
    STARTUP_DONE,  /* nothing is left to do */
    STARTUP_FAILED /* the reason was printed on stderr */
};

/* The first argument that is not an option names a command, a program, or else a hostfile. Fills
 * |startup| with pointers into |argv|. Enrols |console| if the command needs that, and may block
 * while a daemon starts. */
enum startup_result startup_run(struct startup *startup, struct console *console, int argc,
                                char **argv);
/* After `pvm PROGRAM`: lets a temporary virtual machine halt, and waits for that. */
void startup_release(const struct startup *startup);

#endif
