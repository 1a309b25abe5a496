/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps a host's files of --per-host in their shared directories when any host renames those. The
 * host stores such files by the directory's name. So its server follows each directory that has
 * some, and reports a change before the agent next needs the name.
 */
#ifndef FS_DIRECTORY_MOVES_H
#define FS_DIRECTORY_MOVES_H

#include "fs/directory/nodes.h"
#include "fs/directory/scope.h"

/* The server's. Begins as zeros, but for the first two members. */
struct moves {
    struct nodes *nodes;
    const struct scope *scope;
    struct map followed; /* by node */
    struct strbuf pairs; /* word list: old and new names that the agent has yet to get */
};

/* The agent is about to use its directory |name| for |node|, and |may_fill| it. */
void moves_use(struct moves *moves, struct node *node, const char *name, bool may_fill);
/* Looks at all directories that are followed. */
void moves_find(struct moves *moves);

/* The other two are the agent's, whose own store has this |scope| and the pin |root|. */

/* Appends to the word list the directories that begin with files of --per-host. */
void moves_list_filled(const struct scope *scope, int root, struct strbuf *names);
/* Moves the files as the |pairs| say. Sets a clause as |fault| if some are not where the program
 * expects them. */
void moves_repeat(const struct scope *scope, int root, const struct strbuf *pairs,
                  struct strbuf *fault);

#endif
