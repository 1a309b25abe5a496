/* SPDX-License-Identifier: BSD-3-Clause */
/* The console's state, and its interfaces for commands, waiting and printing.
 *
 * The console is an ordinary single-threaded task that uses PVM through pvm3.h. Reading order:
 * cmds.def (every command), cmds.c (from a line to a call), main.c (start and end), wait.c. */
#ifndef CONSOLE_COMMON_CONSOLE_H
#define CONSOLE_COMMON_CONSOLE_H

#include "base/map.h"
#include "console/common/alias.h"
#include "console/common/job.h"

#include <pvm3.h>
#include <pvmproto.h>
#include <stdbool.h>

/* The console's message tags. Job n uses CONSOLE_TAG_JOB + n for output and CONSOLE_TAG_EVENTS + n
 * for trace events. */
enum {
    CONSOLE_TAG_HOST_ADDED = 1,
    CONSOLE_TAG_HOST_GONE = 2,
    CONSOLE_TAG_TASK_GONE = 3,
    CONSOLE_TAG_MARKER = 4, /* to itself: launch/follow.c */
    CONSOLE_TAG_JOB = TO_STATUS_FIRST,
    CONSOLE_TAG_EVENTS = 0x40000000
};

struct console {
    int tid;
    bool is_interactive; /* it reads commands; else it runs the one on its command line */
    bool terminal;   /* stdin is a terminal, so input is already echoed */
    bool leaving;    /* exit after this command: quit, halt, or the daemon is gone */
    int exit_status; /* of the program, when leaving */
    bool json_lines; /* the single command had --json, which also applies to its job's output */
    struct alias_set aliases;
    struct job_set jobs;
    struct map hosts; /* names by host number, so that only changes are announced */
    int *awaited; /* tasks that `wait` waits for; 0 in the place of those that ended */
    int awaited_count;
    /* Set by the line editor while its prompt is on the screen, else NULL: takes the line being
     * typed off the screen before other text appears, and puts it back afterwards. */
    void (*line_hide)(void *editor);
    void (*line_show)(void *editor);
    void *editor;
    bool line_hidden;
};

/* ---- commands (cmds.def, cmds_*.c) ---- */

/* argv[0] is the command, argv[argc] is NULL, and the count has been checked. Returns 0, or prints
 * the reason and returns 1 if the command failed in whole or in part. */
typedef int (*command_f)(struct console *console, int argc, char **argv);

/* Whether `pvm COMMAND` needs a daemon. An interactive console always has one. */
enum command_need {
    COMMAND_ALONE,  /* works without a daemon */
    COMMAND_TRY,    /* uses a daemon if one runs */
    COMMAND_DAEMON, /* a daemon must be there */
    COMMAND_START   /* a daemon is started when there is none */
};

/* The kind of a command's arguments, for completion. */
enum command_words {
    WORDS_NONE, /* it takes only options */
    WORDS_PLAIN,
    WORDS_COMMANDS,
    WORDS_HOSTS,
    WORDS_LOGINS, /* hosts that may be added, and hostfiles */
    WORDS_TASKS,
    WORDS_SIGNAL, /* a signal, then tasks */
    WORDS_VARIABLES,
    WORDS_OPTIONS,
    WORDS_ALIASES,
    WORDS_EVENTS,
    WORDS_SETTINGS,
    WORDS_RUNS, /* a run, then a verb */
    WORDS_RUN,  /* a program and its arguments; the options are those of run/options/options.def */
    WORDS_SPAWN /* -host and -ARCH, then a program and its arguments */
};

/* In the order of help. The groups before GROUP_DETAILS have the commands that the guides use. */
enum command_group {
    GROUP_RUNNING,
    GROUP_HOSTS,
    GROUP_LOOKING,
    GROUP_ENDING,
    GROUP_DETAILS,
    GROUP_SETTINGS,
    GROUP_CONSOLE,
    GROUP_HIDDEN
};

/* The treatment of a word that the table does not explain: console/commands/syntax.h. */
enum command_manner { MANNER_STRICT, MANNER_LENIENT, MANNER_NAMES, MANNER_OWN, MANNER_FREE };

struct command {
    const char *name;
    command_f function;
    int words_min; /* including the command itself */
    int words_max;
    enum command_group group;
    enum command_need need;
    enum command_words words;
    enum command_manner manner;
    const char *options;
    const char *summary;
    const char *usage; /* lines, each with its newline */
};

extern const struct command command_table[];
extern const size_t command_count;

/* NULL when there is no such command. */
const struct command *command_find(const char *name);
/* True if the arguments include --json. */
bool command_has_json(int argc, char **argv);
/* Splits |line|, expands aliases and runs it. Returns as a command; 0 for an empty line. */
int console_run_line(struct console *console, const char *line);
/* Runs words that are split already. */
int console_run_words(struct console *console, int argc, char **argv);

/* ---- waiting (wait.c) ---- */

enum wait_result {
    WAIT_READABLE,    /* the descriptor has something to read, or is at its end */
    WAIT_IDLE,        /* the awaited condition holds */
    WAIT_LATE,        /* the deadline has come */
    WAIT_INTERRUPTED, /* SIGINT */
    WAIT_TERMINATED,  /* SIGTERM, SIGHUP: signal_pending() says which */
    WAIT_LOST         /* the daemon is gone */
};

/* Installs handlers that record SIGTERM, SIGHUP and, if |interactive|, SIGINT, and so end a wait.
 * If the console is blocked in the library, SIGTERM, SIGHUP or a second SIGINT end it a second
 * later. Returns 0 or -1. */
int signals_init(bool interactive);
/* Installs |handler|, or for NULL the recording one. SIGHUP stays ignored under nohup(1). */
void signal_catch(int number, void (*handler)(int));
/* While set, the first SIGTERM is the daemon's answer to a command and forces no exit. */
void signals_expect_end(bool is_expected);
/* From now on SIGINT counts as a signal that asks the program to end, unless it is ignored. */
void signals_end_on_interrupt(void);
/* Writes |text| to stderr if 2 seconds pass before the next call. NULL: nothing. */
void signals_explain_delay(const char *text);
/* The signal that asks the program to end, or 0. */
int signal_pending(void);
/* Handles messages until |fd| is readable. */
enum wait_result console_wait(struct console *console, int fd);
/* Handles messages until |is_done|, for at most |limit_s| seconds (0 = no limit). */
enum wait_result console_wait_until(struct console *console,
                                    bool (*is_done)(const struct console *console), int limit_s);
/* The same until all jobs have finished. */
enum wait_result console_wait_for_jobs(struct console *console, int limit_s);
/* Handles pending messages without waiting. Returns 0, or -1 if the daemon is gone. */
int console_drain(struct console *console);
/* Prints that the daemon is gone. */
void console_explain_loss(void);

/* ---- messages (notice.c) ---- */

/* Subscribes to notices of added and deleted hosts. */
void notice_init(struct console *console);
void notice_fini(struct console *console);
/* Marks the current hosts as known, so that they are not announced. */
void notice_hosts_known(struct console *console);
/* Forgets host |name|, so that its deletion is not announced. */
void notice_host_deleted(struct console *console, const char *name);
/* Requests a notice for the loss of the host of task |tid|, even if it is gone already. */
void notice_watch_host(struct console *console, int tid);
/* The name of the host of task |tid|; "" if it is not known. */
const char *notice_host_name(const struct console *console, int tid);
/* Handles the message in the active receive buffer. */
void notice_handle(struct console *console, int tag, int source);

/* ---- printing ---- */

/* Prints |text|, first erasing any line that is being typed. */
void console_announce(struct console *console, const char *text, size_t length);
/* Call after console_announce(): flushes the text and redraws the typed line. */
void console_announced(struct console *console);
/* Text of a PVM result: "No such host". */
const char *pvm_text(int result);
/* pvm_reason(3), or "" with a library that has no such call. */
const char *reason_lines(void);
/* Prints those lines on stderr, for a call that failed silently. */
void reasons_explain(void);
/* Prints on stderr that task |tid| does not exist. Returns 1, like a failed command. */
int explain_no_task(int tid);
/* The same for the host |name|. */
int explain_no_host(const char *name);
/* As tid_parse(), but prints why it returns -1. */
int tid_read(const char *word);
/* Reads a whole number from |least| to |most|. False after printing that |word| is none. */
bool number_read(const char *word, int64_t least, int64_t most, int64_t *number);
/* The same for the number of an option such as -20. */
bool number_option_read(const char *word, int64_t least, int64_t most, int64_t *number);
/* Like PVM 3.4.6, takes the leading digits and truncates to an int; says so if that matters. */
int loose_number(const char *word);
/* Parses a hex tid with an optional prefix t or 0x. Returns -1 if |text| is invalid. */
int tid_parse(const char *text);
/* The name of the host of |host_tid| in |hosts|, "-" when it is not there. */
const char *host_name(const struct pvmhostinfo *hosts, int count, int host_tid);
/* The name of option |index| for setopt and getopt, of a trace event, and of a signal; NULL behind
 * the last. */
const char *option_name(int index);
const char *event_name(int index);
const char *signal_name(int index);
/* The same for the variables that users set (cmds_settings.c). */
const char *setting_of_users(int index);

/* Says so if the virtual machine is temporary (cmds_look.c). */
void temporary_explain(const struct console *console);

#endif
