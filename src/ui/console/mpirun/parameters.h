/* SPDX-License-Identifier: BSD-3-Clause */
/* Obeys or refuses the MCA parameters of parameters.def. This file does no I/O. */
#ifndef CONSOLE_MPIRUN_PARAMETERS_H
#define CONSOLE_MPIRUN_PARAMETERS_H

#include "console/mpirun/command_line.h"

/* A |list| is one of mpirun_add_parameter(). */

/* Appends the parameters of the variables OMPI_MCA_* and PRTE_MCA_*. */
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
