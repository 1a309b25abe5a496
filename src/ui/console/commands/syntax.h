/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The words of a command, read by its row in cmds.def, for the check before it runs and for
 * completion. A row lists its options between blanks:
 *
 *     -a  --drain    a flag; those of one letter may be joined
 *     -n=HOST        takes a value, attached or as the next word; HOST, TID, FILE and DIR complete
 *     -N             any number with a minus
 *
 * --json and --help go without saying. The macro round the list decides about other words that
 * begin with a dash, and about any other word if the kind is WORDS_NONE:
 *
 *     STRICT    the command does not run
 *     LENIENT   the word is named, and the command runs as in PVM 3.4.6, but fails
 *     NAMES     the word is a name, and the console says so
 *     OWN       the command has a parser for options of one dash, and a program ends its options
 *     FREE      all words are the user's own
 */
#ifndef CONSOLE_COMMANDS_SYNTAX_H
#define CONSOLE_COMMANDS_SYNTAX_H

#include "console/common/console.h"

struct syntax_option {
    char name[32];  /* with its dashes */
    char value[16]; /* the name of its value; "" = a flag */
    bool is_listed; /* else it is accepted, but not offered */
};

/* The state after some words. */
struct syntax_scan {
    const char *stray; /* the first word that the row does not explain, or NULL */
    int operand_count; /* words that are neither options nor their values */
    bool has_program;  /* no further word is an option */
    char value[16];    /* the name of the value that the next word is; "" = none */
};

enum syntax_verdict { SYNTAX_RIGHT, SYNTAX_FAULTY, SYNTAX_REFUSED };

/* False behind the last. */
bool syntax_option(const struct command *command, size_t index, struct syntax_option *option);
/* argv[0] is the command. */
struct syntax_scan syntax_scan(const struct command *command, int argc, char **argv);
/* Returns the index of --json, or 0. If the arguments are free text it must come first. */
int syntax_find_json(const struct command *command, int argc, char **argv);
enum syntax_verdict syntax_judge(const struct command *command, int argc, char **argv);
/* Prints all that is wrong with the words. A console that |reads_commands| has the line of
 * PVM 3.4.6 on standard output. */
void syntax_explain(const struct command *command, int argc, char **argv, bool reads_commands);
/* Prints that |command| needs another word. */
void syntax_explain_missing(const struct command *command);

#endif
