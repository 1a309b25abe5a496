/* SPDX-License-Identifier: BSD-3-Clause */
/* Tells by names alone which words of a command are code: the ./m of `timeout 9 ./m`, or the s.py
 * of `python3 -u s.py`. It knows the usual interpreters, and programs that start another. */
#ifndef BASE_COMMAND_WORDS_H
#define BASE_COMMAND_WORDS_H

#include "base/program.h"

/* The variables that decide which libraries a program loads. */
#define LOADER_PATH "LD_LIBRARY_PATH="
#define LOADER_PRELOAD "LD_PRELOAD="

enum word_role {
    WORD_PREFIX,   /* an assignment, a shell's keyword, or an option of a runner */
    WORD_RUNNER,   /* an interpreter, or a program like nice */
    WORD_PROGRAM,  /* any other that is started */
    WORD_SCRIPT,   /* that an interpreter reads */
    WORD_COMMANDS, /* after sh -c */
    WORD_ARGUMENT
};

/* A wrapper is a program that starts another. */
enum wrapper_trait {
    WRAPPER_IS_RUNNER = 1,     /* command_read() can pass over its options */
    WRAPPER_STARTS_SHELLS = 2, /* a shell's name behind its options is no value of one */
    WRAPPER_STAYS_PARENT = 4   /* and passes its standard input on */
};

bool command_wrapper_has(const char *name, enum wrapper_trait trait);

/* It begins as zeros, for each simple command. */
struct command_reader {
    const struct runner *runner; /* whose options are being read */
    enum word_role next;         /* of the next word that is no option; WORD_PREFIX = a program */
    bool takes_value;
};

enum word_role command_read(struct command_reader *reader, const char *word);
/* The place in |argv| of the script, or of the program with a path, that the runner |file| starts;
 * or |count|. */
size_t command_find_code(const char *file, const char *const *argv, size_t count);
/* The assignment that begins with |prefix|, and that a runner such as env makes last for the
 * program; or NULL. */
const char *command_find_assignment(const char *file, const char *const *argv, size_t count,
                                    const char *prefix);

#endif
