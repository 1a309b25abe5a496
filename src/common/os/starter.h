/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs the commands that start daemons (starter_ssh.h), STARTERS_AT_ONCE_MAX at a time and each
 * within STARTER_LIMIT_NS. Each ticket ends once, with the daemon's answer line or an error message
 * (DMN-6). Callbacks come from the event loop.
 *
 * A login that the server drops before it has begun is tried STARTER_TRIES times, and then as long
 * as another one has succeeded since its last try.
 *
 * A command may keep running after its answer, as pvmd -w does until it has joined. It then has no
 * time limit and occupies no slot. We keep its stdout open, which shows it that we are alive. */
#ifndef OS_STARTER_H
#define OS_STARTER_H

#include "base/log.h"
#include "base/word_list.h"
#include "os/command.h"
#include "os/loop.h"
#include "os/watchpid.h"

#include <sys/types.h>

enum { STARTERS_AT_ONCE_MAX = 5, STARTER_TRIES = 7, STARTER_WORDS_BYTES = 1024 };
#define STARTER_LIMIT_NS (UINT64_C(60) * 1000000000)
#define STARTER_PROBE_NS (UINT64_C(3) * 1000000000)
#define STARTER_INPUT_NS (UINT64_C(20) * 1000000000)
/* A command that is silent for this long releases its slot. */
#define STARTER_SLOW_NS (UINT64_C(2) * 1000000000)

struct starter_handler {
    void *context;
    /* May be NULL. Sees each line of stdout first. Return true to consume it as a report of
     * progress, which renews the time limit. */
    bool (*progress)(void *context, uint64_t ticket, const char *line);
    /* Receives a line of stdout. Return true if it is the answer, which ends the ticket. */
    bool (*line)(void *context, uint64_t ticket, const char *line);
    /* May be NULL. Receives the other lines of both streams, without control characters, if
     * the command still waits |notice_ns| later: the user may have to act on them. The first renews
     * the time limit. */
    void (*waits)(void *context, uint64_t ticket, const char *line);
    uint64_t notice_ns;
    /* The command could not start, or ended without an answer. This ends the ticket.
     * |has_logged_in|: its status shows that a command ran on the host. */
    void (*failed)(void *context, uint64_t ticket, const char *words, bool has_logged_in);
    /* Reports that a process started or ended, for the watchdog. */
    void (*process)(void *context, pid_t pid, bool runs);
};

struct starters;

/* Copies |handler| but not |log|. Returns NULL if out of memory. */
struct starters *starters_create(struct loop *loop, struct pid_watcher *watcher,
                                 const struct log_sink *log, const struct starter_handler *handler);
/* Kills all running commands. */
void starters_destroy(struct starters *starters);
/* Queues a command; |host| names it in messages. Takes over |argv| with its strings, even on
 * failure. Returns 0, or -1 if out of memory. Never calls back. */
int starters_add(struct starters *starters, uint64_t ticket, const char *host, char **argv);
/* Gives the queued command of |ticket| a pipe as its stdin, which stays open until the answer. A
 * command may wait for the end of its input, so it also ends at a report of progress, and after
 * STARTER_INPUT_NS.
 *
 * |probe|, which it takes over and which may be NULL, is the same login without work and input. It
 * starts after STARTER_PROBE_NS without an answer. If the probe succeeds first, the login is not
 * slow, so the command waits for the end of its input. That input then ends at once. */
void starters_keep_input(struct starters *starters, uint64_t ticket, char **probe);
bool starters_has_input(struct starters *starters, uint64_t ticket);
/* From the callback |line|, for the answer of a command that has input: gives the caller that pipe
 * and the command, which reports to |handler| from now on. */
struct command *starters_hand_over(struct starters *starters, uint64_t ticket,
                                   const struct command_handler *handler, int *input);
/* Queued commands do not begin until each call with |is_on| has had one without. */
void starters_hold(struct starters *starters, bool is_on);
/* Kills the command of |ticket|, even after its answer. Neither |line| nor |failed| follows. */
void starters_cancel(struct starters *starters, uint64_t ticket);

#endif
