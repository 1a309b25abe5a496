/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs a helper command, such as ssh, in the background with a time limit. The event loop reports
 * its output line by line, and then its exit. */
#ifndef OS_COMMAND_H
#define OS_COMMAND_H

#include "os/loop.h"
#include "os/watchpid.h"

#include <sys/types.h>

enum { COMMAND_LINE_BYTES_MAX = 4096 };

enum command_stream { COMMAND_OUTPUT, COMMAND_ERRORS };

/* Both callbacks may be NULL. */
struct command_handler {
    void *context;
    /* One line without its newline; over-long ones are cut. */
    void (*line)(void *context, enum command_stream stream, const char *line);
    /* The last callback, after all output. |timed_out|: the command was killed at its time limit.
     * The command is freed when this returns. */
    void (*ended)(void *context, int wait_status, bool timed_out);
};

struct command;

/* Runs argv[0], searched in PATH, in its own session, so that it cannot ask for a password on the
 * daemon's terminal. Its stdin is |input|, which the caller still owns, or /dev/null for -1.
 * |limit_ns| 0 means no limit. Copies |handler|. Returns NULL with an errno value in *failure.
 * It waits for no file system, so a missing program is told by a line: SPAWN_NOT_STARTED. */
struct command *command_start(struct loop *loop, struct pid_watcher *watcher, char *const *argv,
                              char *const *environment, int input, uint64_t limit_ns,
                              const struct command_handler *handler, int *failure);
/* The same with a pipe as its stdin. The caller owns *|input|, the other end. */
struct command *command_start_fed(struct loop *loop, struct pid_watcher *watcher, char *const *argv,
                                  char *const *environment, int *input, uint64_t limit_ns,
                                  const struct command_handler *handler, int *failure);
/* Replaces the handler, also from within one of its callbacks. */
void command_set_handler(struct command *command, const struct command_handler *handler);
/* From the callback for a line of stdout: gives its descriptor to the caller. The command must
 * write nothing more until it is asked to. */
int command_take_output(struct command *command);
pid_t command_pid(const struct command *command);
/* Replaces the time limit by |limit_ns| from now; 0 = none. */
void command_set_limit(struct command *command, uint64_t limit_ns);
/* Kills the command; |ended| is still called. */
void command_kill(struct command *command);
/* Kills and frees the command without calling |ended| or reaping it. Accepts NULL. */
void command_destroy(struct command *command);
/* Frees the command likewise, but lets its process run on. */
void command_release(struct command *command);

/* "exited with 255", "was ended by signal 9": for messages. */
void command_status_text(int wait_status, char *text, size_t size_bytes);

#endif
