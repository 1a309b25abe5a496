/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The controller's way to one worker, and a job's way back for files: records and files go out in
 * the order given, and files are read only as fast as they are acknowledged.
 */
#ifndef RUN_FILES_SENDER_H
#define RUN_FILES_SENDER_H

#include "base/list.h"
#include "run/protocol/protocol.h"

#include <sys/stat.h>

struct sender {
    struct strbuf batch; /* ready to be sent; a record put here overtakes the files */
    struct list files;
    uint64_t unacknowledged_bytes;
    struct map first_names; /* for inode_first_name(), since the last sender_tail() */
};

void sender_init(struct sender *sender);
void sender_fini(struct sender *sender);
/* Where to put a record that is to arrive after everything given so far. */
struct strbuf *sender_tail(struct sender *sender);
/* The other side is to store |path|, which has |status|, as |name|; |note| has what these do not
 * tell. A folder goes without its content, and what is no file, folder or link does not go. */
void sender_add_file(struct sender *sender, const char *path, const struct stat *status,
                     uint64_t job, const char *name, struct file_note note);
/* The same for |path| and all below it, following links. Files with relative names keep their
 * hard links to each other, also over several calls, until a record follows them. */
void sender_add_tree(struct sender *sender, const char *path, uint64_t job, const char *name,
                     enum file_role role, struct strbuf *error);
/* The same for |path| alone as a FILE_INPUT, if it can be read. A link stays one. */
void sender_add_entry(struct sender *sender, const char *path, uint64_t job, const char *name);
/* Tells that |name| has gone, as a FILE_REMOVED. */
void sender_add_removed(struct sender *sender, uint64_t job, const char *name,
                        uint64_t sent_mtime_ns);
/* Moves the files of |other| behind those of |sender|. */
void sender_take_over(struct sender *sender, struct sender *other);
/* Fills |batch| as far as the window allows. A file that cannot be read sets |error| and gets no
 * RECORD_FILE_END. */
void sender_fill(struct sender *sender, struct strbuf *error);
/* The bytes of |path| and all below it. Sets |error| if they cannot be sent, or include one of
 * os/ssh_keys.h. */
uint64_t sender_check(const char *path, struct strbuf *error);

#endif
