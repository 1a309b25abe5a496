/* SPDX-License-Identifier: BSD-3-Clause */
/* Parses the command line of Open MPI 4.1's mpirun and of MPICH's mpiexec. The options are listed
 * in mpirun_options.def. This file does no I/O. */
#ifndef CONSOLE_MPIRUN_COMMAND_LINE_H
#define CONSOLE_MPIRUN_COMMAND_LINE_H

#include "base/word_list.h"
#include "console/mpirun/map_policy.h"

/* One of the parts that colons separate. The strbufs are word lists. */
struct mpirun_program {
    struct word_list argv;
    uint32_t count;          /* 0 = one for each slot */
    struct strbuf hosts;     /* the values of --host */
    struct strbuf hostfiles; /* paths */
    struct strbuf lines;     /* the values of -S, which have the syntax of a hostfile */
    struct strbuf variables; /* NAME or NAME=VALUE */
    const char *directory;   /* may be NULL, like the next */
    const char *search_path;
    bool limits_variables; /* by -envlist or -envnone */
};

/* It begins as zeros, and points into the words of the command line. */
struct mpirun_command {
    struct mpirun_program *programs;
    size_t count, capacity;
    char **first_argv; /* the first program's word, and all that follows it */
    struct map_policy policy;
    struct strbuf variables;     /* word list, for all programs */
    struct strbuf first_exports; /* word list: the values of the first program's -x */
    struct strbuf parameters;    /* of --mca */
    struct strbuf mappings;      /* word list: the values of --map-by that its options stand for */
    struct strbuf login_refusal; /* why the run must not log in to a host, if so */
    const char *default_hostfile, *binding; /* may be NULL */
    uint32_t universe;                      /* MPI_UNIVERSE_SIZE; 0 = the slots */
    bool has_map_by;
    bool limits_variables; /* the ranks get only those of the user's variables that she names */
    bool stays_local;      /* without named hosts, also in a Slurm job */
    bool allows_root, tags_output, labels_output, merges_errors, has_no_input, shows_map;
    bool shares_names; /* of MPI_Publish_name(), with the other runs in the virtual machine */
    bool wants_help, wants_version;
};

/* Takes an option of `pvm -np` from the start of |words|. Returns the number of its words, or 0. */
typedef int mpirun_other_option(void *context, char **words);

/* MCA parameters are kept in a word list, with three words for each. A later one overrides an
 * earlier one. */
void mpirun_add_parameter(struct strbuf *list, const char *source, const char *name,
                          const char *value);

/* Parses |words|, which end with NULL. Returns 0, or -1 with |error|. The command is complete only
 * after parameters_apply(). */
int mpirun_parse(struct mpirun_command *command, char **words, mpirun_other_option *other,
                 void *context, struct strbuf *error);
void mpirun_command_fini(struct mpirun_command *command);

#endif
