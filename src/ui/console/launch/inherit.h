/* SPDX-License-Identifier: BSD-3-Clause */
/* Describes the console's process for the tasks of `pvm PROGRAM`. The daemon may have started
 * before the script's last `export`, `cd` or `ulimit`. */
#ifndef CONSOLE_LAUNCH_INHERIT_H
#define CONSOLE_LAUNCH_INHERIT_H

#include "base/str.h"
#include "wire/records.h"

#include <stdbool.h>

/* Fills in the streams, the traits and the login of |owner|, until the next call. */
void inherit_describe_owner(struct wire_owner *owner);
/* Appends what pvmi_spawn_with() needs to the word list |variables|, so that the tasks get those of
 * this process. |further| is a word list of NAME or NAME=VALUE, as for -x. A secret goes to other
 * hosts only if that list or one of the |arguments| names it. */
void inherit_list_variables(const struct strbuf *further, char *const *arguments,
                            struct strbuf *variables);
/* From now on, the tasks get only the variables that |further| names, those of PVM, and on this
 * computer those that describe it. */
void inherit_only_named(void);
/* Appends the names of the other secrets, between commas. */
void inherit_list_withheld(const struct strbuf *further, char *const *arguments,
                           struct strbuf *names);
/* Appends the traits of this process, and the word for its computer (system/traits.h). */
void inherit_describe(struct strbuf *traits, struct strbuf *computer);
/* Makes the tasks inherit these traits, which another console has described, instead of ours. */
void inherit_take_traits(const char *traits, const char *computer);
/* Sets or removes PVM_RESUMED for the next start. Without this call, the tasks get the user's. */
void inherit_set_resumed(bool is_resumed);
/* False if standard input is /dev/null. */
bool inherit_has_input(void);

#endif
