/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The environment of work that a client hands to a worker, for `pvm run` and the Python package.
 * It is the client's, with these exceptions:
 *
 *   - Variables that connect a task to its daemon are the worker's.
 *   - On another computer so are those that belong to a host or a login, and those that the client
 *     lacks. But a locale that the client has left unset stays unset, unless it has brought only a
 *     part of its variables.
 *   - PATH there has the folders that the client has put before the system's, then those that the
 *     host has put there, and then the rest of both.
 *   - The variables that the host's profile has set win: its ~/.pvmprofile and its setup=. Of PATH
 *     that is the part which the profile has put in front.
 *   - In the search paths of libraries, Python and modules, the loser's folders follow. But
 *     ~/.pvmprofile replaces the client's.
 *   - A secret stays on the client's computer, unless the user names it. Elsewhere the variable has
 *     the worker's own value, or else a text that tells how to send it.
 *   - Below ssh SHLVL is at least 1, so that `bash -c` does not read ~/.bashrc.
 *
 * A variable is a string NAME=value, and a list of them ends with NULL. pvmd(8) has the names.
 */
#ifndef BASE_ENVIRONMENT_H
#define BASE_ENVIRONMENT_H

#include "base/str.h"

#include <stdbool.h>

/* The daemon tells its tasks what the profile did: names between blanks, and the front of PATH. */
#define ENVIRONMENT_PROFILE_NAMES "PVMD_PROFILE_NAMES"
#define ENVIRONMENT_PROFILE_PATH "PVMD_PROFILE_PATH"
#define ENVIRONMENT_PROFILE_JOINED "PVMD_PROFILE_JOINED" /* names that keep the client's folders */

enum environment_flags {
    ENVIRONMENT_SAME_COMPUTER = 1, /* the worker runs where the client does */
    ENVIRONMENT_NO_PROFILE = 2,    /* the profile has no say */
    ENVIRONMENT_PARTIAL = 4,       /* the client has more variables than it has brought */
    ENVIRONMENT_ONLY_PROFILE = 8   /* the client's list has the variables of the task already */
};

bool environment_is_of_locale(const char *variable);
bool environment_is_of_profile(const char *const *own, const char *variable);
bool environment_is_of_task(const char *variable);
/* Those that a scheduler sets for each compute node, and those of a task. */
bool environment_is_of_node(const char *variable);
/* True for all these too. A client need not send these to another computer. */
bool environment_is_of_host(const char *variable);
/* True for a key, token or password such as AWS_SECRET_ACCESS_KEY. Also accepts a bare name. */
bool environment_is_secret(const char *variable);
/* True if the name of |variable| is a word of |text|, as in "curl -u $API_KEY". */
bool environment_is_named_in(const char *variable, const char *text);
/* Appends the stand-in for the secret |variable|, with its NUL. The user sends the real one by
 * |option| and its name, as in "--env NAME". */
void environment_add_withheld(struct strbuf *list, const char *variable, const char *option);
bool environment_is_withheld(const char *variable);

/* The length of the folders that |path| has before the first of the system's. */
size_t environment_front_length(const char *path);
/* Appends the variables of the work to |merged|, each with its NUL. */
void environment_merge(struct strbuf *merged, const char *const *brought, const char *const *own,
                       unsigned flags);
/* Returns the rest of the first variable in |list| that begins with |prefix|, such as "HOME="; or
 * NULL. |list| may be NULL. */
const char *environment_value(const char *const *list, const char *prefix);

#endif
