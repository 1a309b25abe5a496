/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The functions behind the commands, declared from cmds.def. They are written in cmds_*.c by
 * subject: hosts, tasks, mailboxes, spawn and jobs, environment and options, the program itself.
 */
#ifndef CONSOLE_COMMANDS_CMDS_H
#define CONSOLE_COMMANDS_CMDS_H

#include "base/str.h"
#include "console/common/console.h"
#include "console/common/out.h"

#include <limits.h>

#define ANY INT_MAX
#define COMMAND(name, function, ...) int function(struct console *console, int argc, char **argv);
#include "console/commands/cmds.def"
#undef COMMAND

/* True for mpirun and mpiexec, whose words console/launch/mpirun.h reads. */
bool command_is_mpirun(const char *name);
/* True for the commands that another program carries out. */
bool command_is_helper(const struct command *command);
/* Replaces this process by that program for the command |argv|, with options for a daemon that it
 * starts. Returns only after printing why it cannot. The words are the user's, unless argv[0] is
 * HELPER_ROLE: then argv[1] selects one of pvm-run's internal roles. */
#define HELPER_ROLE "pvm-run"
void helper_exec(int daemon_argc, char **daemon_argv, int argc, char **argv);
/* The same in a child. Returns its exit status. |output| gets what it prints, unless it is NULL. */
int helper_run(const struct console *console, int argc, char **argv, struct strbuf *output);
/* The same, but an end by a signal gives its negative number. */
int helper_call(const struct console *console, int argc, char **argv, struct strbuf *output);
/* Takes -H and -S with their values out of the words, and runs that |mode| of
 * runs/verbs/survey.h, if there were any or it is to write a |report|. Returns 0, 1 if a host was
 * not reached, or SURVEY_REFUSED after printing what is wrong with the words. */
enum { SURVEY_REFUSED = 2 };
int survey_run(const struct console *console, const char *mode, int *argc, char **argv,
               struct strbuf *report);
/* The verbs of runs, for completion; NULL behind the last. */
const char *runs_verb_name(int index);
/* Prints |word| and |complaint| on stderr, and suggests the nearest command. */
void command_suggest(const char *word, const char *complaint);
/* True for "COMMAND --help". */
bool command_asks_help(int argc, char **argv);
/* Prints the usage of |command|; for help also the list of commands. */
void help_print(const struct command *command);
/* Appends the host or ssh command with which |words| begin, and the options that follow it as words
 * of their own. Returns how many words it took. */
int host_words_join(struct strbuf *host, int count, char **words);
/* True if |word| names a file, and so probably no host. */
bool word_is_hostfile(const char *word);
/* Sets the default trace mask for spawned tasks. */
void trace_usual(void);
/* Prints the recently ended tasks of host |where| (0 = all hosts). Returns as a command. */
int ended_print(int where);
/* The table of |jobs -l| and ps: one head, then rows. */
void task_head_print(bool is_long);
void task_row_print(const struct console *console, const struct pvmhostinfo *hosts, int host_count,
                    const struct pvmtaskinfo *task, bool is_long);

#endif
