/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes a file, folder or link that arrives from another host. It is written under a hidden name
 * and then renamed, so it appears whole or not at all. Calls return 0, or -1 with errno. */
#ifndef RUN_STORING_FILE_RECEIVER_H
#define RUN_STORING_FILE_RECEIVER_H

#include "run/protocol/protocol.h"
#include "run/util/spool.h"

struct file_receiver {
    struct file_note note; /* the caller sets it before file_receiver_begin() */
    struct strbuf path, draft;
    struct strbuf target; /* of a link */
    int fd;               /* of the draft, or -1; it is set by file_receiver_begin() */
};

/* Makes the folders that lead to |path|. A folder is complete with this call. */
int file_receiver_begin(struct file_receiver *receiver, const char *path);
/* Takes a RECORD_FILE_DATA. */
int file_receiver_add(struct file_receiver *receiver, const struct record *data);
int file_receiver_end(struct file_receiver *receiver);
/* After the end: makes the draft a hard link, if the file that its note names has come before. */
void file_receiver_link(const struct file_receiver *receiver);
/* After the end: puts it in its place, instead of any file that is there. */
int file_receiver_replace(struct file_receiver *receiver);
/* After the end: puts it at |path| unless a file is there. Returns 1 if that file has the same
 * content, and fails with EEXIST if the content differs. */
int file_receiver_offer(struct file_receiver *receiver, const char *path);
/* After the end: true if the file at its place has the same content, or with |may_be_longer| begins
 * with it. */
bool file_receiver_is_there(const struct file_receiver *receiver, bool may_be_longer);
/* After the end: true if it begins with all bytes of the file at its place. */
bool file_receiver_extends(const struct file_receiver *receiver);
/* After the end: true if |path| is what a power cut may have left of the same content: it is cut
 * short, or has zeros in places. */
bool file_receiver_is_torn(const struct file_receiver *receiver, const char *path);
/* After the end: sets the modification time of the file that is there. */
void file_receiver_touch(const struct file_receiver *receiver);
/* True for the hidden name of any draft. */
bool file_receiver_is_draft(const char *path);
/* Removes the draft, and leaves |receiver| ready for the next. */
void file_receiver_fini(struct file_receiver *receiver);

/* Appends the hole and the bytes of a RECORD_FILE_DATA to the file |fd|. */
int file_data_append(int fd, const struct record *data);
/* Makes |path| a name of the file |other|. False if they differ, or the disk has no hard links. */
bool files_join(const char *path, const char *other);
/* Gives each record in the |spool| of a STREAM_FILES to |take|, until that fails. */
int file_records_read(const struct spool_file *file, const struct spool *spool,
                      int (*take)(void *context, const struct record *record), void *context);

#endif
