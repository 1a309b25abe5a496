/* SPDX-License-Identifier: BSD-3-Clause */
/* Obeys or refuses the MCA parameters of parameters.def. This file does no I/O. */
#ifndef CONSOLE_MPIRUN_PARAMETERS_H
#define CONSOLE_MPIRUN_PARAMETERS_H

#include "run/util/text.h"

struct mpirun_command;

/* Parameters are kept in a word list, with three words for each: its source, its name and its
 * value. A later one overrides an earlier one. */
void parameters_add(struct strbuf *list, const char *source, const char *name, const char *value);
/* Appends those of the variables OMPI_MCA_* and PRTE_MCA_*. */
void parameters_add_environment(struct strbuf *list, char *const *environment);
/* Appends those in |text|, a file such as mca-params.conf. */
void parameters_add_file(struct strbuf *list, const char *path, const char *text, const char *home);
/* Returns the value of the last parameter with one of the |names|, between blanks; or NULL. */
const char *parameters_find(const struct strbuf *list, const char *names);
/* Appends the parameters that matter to the word list |options|, each as --mca NAME VALUE. */
void parameters_list_options(const struct strbuf *list, struct strbuf *options);

/* Completes the parsed |command|, whose own options override the parameters. It then points into
 * |list|. Returns 0, or -1 with |error|. */
int parameters_apply(const struct strbuf *list, char *const *environment,
                     struct mpirun_command *command, struct strbuf *error);

#endif
