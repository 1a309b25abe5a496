/* SPDX-License-Identifier: BSD-3-Clause */
/* The input with which a job has begun: standard input, and the files of
 * console/checkpoint/search.h. Each checkpoint passes it on to the next, along with the changes
 * that were found, because the state still stems from that first input.
 *
 * Where the tasks were watched, it is known which of these files they have used. Otherwise a file
 * is taken for an output only if the job is known to write it, or if it has appeared while the job
 * ran. */
#ifndef CONSOLE_CHECKPOINT_INPUTS_H
#define CONSOLE_CHECKPOINT_INPUTS_H

#include "run/util/text.h"

#include <sys/stat.h>

/* Standard input, as far as it was read. */
struct input_stream {
    uint64_t length, digest;
    bool has_ended;
};

struct inputs {
    struct map files; /* by the hash of their names */
    uint64_t hashed_bytes;
    struct input_stream stored, present;
    bool has_other_stream;
    bool knows_uses; /* all that the job has used up to its state was told by inputs_note_use() */
};

void inputs_init(struct inputs *inputs);
void inputs_fini(struct inputs *inputs);
/* The bytes of dev/checkpoint.md. Any bytes are safe. */
void inputs_write(const struct inputs *inputs, struct wr *out);
void inputs_read(struct inputs *inputs, struct rd *in);

/* Adds a file unless it is known. |is_new|: the user has made or changed it after the job's end. */
void inputs_add(struct inputs *inputs, const char *name, const struct stat *status, bool is_new);
/* The job writes this file, so its changes are not named. */
void inputs_note_output(struct inputs *inputs, const char *name);
/* The same for one that was there before, and so may be known by another name. "DIRECTORY/." means
 * all that was in there. Unless it |is_written|, the job has only replaced or removed the name. */
void inputs_note_old_output(struct inputs *inputs, const char *name, bool is_written);
/* The job has read this file or found it missing. "DIRECTORY/." means all that is in there. */
void inputs_note_use(struct inputs *inputs, const char *name);
/* The same if the job has also changed its mode or times. */
void inputs_note_touch(struct inputs *inputs, const char *name);
/* The tasks get the first version of this file, so only a later pvm names its changes. */
void inputs_note_kept(struct inputs *inputs, const char *name);
/* True if the file is an input, and had this size and time at the last start. */
bool inputs_has(const struct inputs *inputs, const char *name, uint64_t length, uint64_t mtime_ns);
/* True if the file is known, and is as at the first start. */
bool inputs_is_same(const struct inputs *inputs, const char *name, const struct stat *status);

/* Looks for changed files. The job has changed none after |ended_ns|, since 1970. If it
 * |may_have_moved| to another host, a missing directory outside its own was the earlier host's. */
void inputs_compare(struct inputs *inputs, uint64_t ended_ns, bool may_have_moved);
/* Takes the next bytes of standard input, or with |length| 0 its end. Returns true if they are the
 * first that differ from the stored ones. */
bool inputs_take_stream(struct inputs *inputs, const void *bytes, size_t length);
/* Appends the names of the changed inputs, for the user. */
void inputs_list_changes(const struct inputs *inputs, struct strbuf *text);
/* The same for other changed files, of which it is not known whether they are inputs. */
void inputs_list_doubts(const struct inputs *inputs, struct strbuf *text);
/* Forgets the changes of files that are no input. If it |is_forced|, the present files and the
 * coming standard input become the job's input. */
void inputs_accept(struct inputs *inputs, bool is_forced);

#endif
