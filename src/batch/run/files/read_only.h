/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The data that --read-only names. All trees of a host have hard links to one file, which has no
 * permission to write. Their folders are real, because find and tar would not enter a symbolic
 * link, and because a job may put an index beside its data. A later run with the same path
 * must be able to write that index again, so the state of the folder lists such files.
 */
#ifndef RUN_FILES_READ_ONLY_H
#define RUN_FILES_READ_ONLY_H

#include "os/inventory.h"
#include "wire/rw.h"

/* Begins the words among the names that stand for such a file. */
#define READ_ONLY_ADDED "\x1e"

/* Begins as zeros. */
struct read_only {
    /* Word list: as in the inventory, or "." for the whole folder. Those of
     * run/files/outside_files.h are absolute, or begin with "../". */
    struct strbuf names;
    struct map keys; /* their path_key() */
};

/* Adds the paths and patterns of the word list |given|, as the user has written them in the
 * working directory. Sets |error| for one that no copy would have, unless it |may_come| later. */
void read_only_find(struct read_only *data, const struct strbuf *given, bool may_come,
                    struct strbuf *error);
/* True if copies leave out the entry |name| of the working directory |folder|. */
bool read_only_is_left_out(const char *folder, const char *name);
/* After a run with these |given| paths: notes the files below them that this process has stored.
 * If jobs have run in the folder itself from |since_us| on, which is NEVER otherwise, it also notes
 * the files that have appeared since. |first_names| (run/util/first_names.h) may be empty. */
void read_only_note_added(const struct strbuf *given, uint64_t since_us,
                          const struct strbuf *first_names);
/* Reads the notes on |folder| into the empty word list |words|, for read_only_take(). */
void read_only_list_added(const char *folder, struct strbuf *words);
/* Adds the |names| that another process has found. */
void read_only_take(struct read_only *data, struct rd names);
/* True if |entry| is a file at or below one of the names, and no job has added it there. */
bool read_only_has(const struct read_only *data, const struct inventory_entry *entry);
void read_only_fini(struct read_only *data);

/* The permissions of such a file in a tree. */
mode_t read_only_mode(const struct inventory_entry *entry);
/* Gives the file |path| the mode and time of |entry| again, if a job has changed them. Returns
 * false if a job has changed its content. */
bool read_only_restore(const struct inventory_entry *entry, const char *path);

#endif
