/* SPDX-License-Identifier: BSD-3-Clause */
/* The part of the saver that looks after the job's files: its inputs (inputs.h), and its outputs
 * (outputs.h, rollbacks.h). It prints what the user must know. */
#ifndef CONSOLE_CHECKPOINT_JOB_FILES_H
#define CONSOLE_CHECKPOINT_JOB_FILES_H

#include "console/checkpoint/inputs.h"
#include "console/checkpoint/outputs.h"
#include "console/checkpoint/store.h"

struct job_files {
    const struct checkpoint_store *store;
    const char *program;
    char **arguments;
    char folder[PATH_BYTES]; /* of pvm */
    char host[256];          /* likewise */
    bool is_forced;          /* changed inputs are accepted */
    struct inputs inputs;
    struct review *review;  /* until job_files_begin() */
    bool knew_uses;         /* of the job up to the commit from which the members have started */
    uint32_t seen_count;    /* of the tasks that are watched */
    uint32_t seen_before;   /* those among them that belong to earlier starts */
    struct outputs resumed; /* at the commit from which the members have started */
    uint64_t resumed_key;   /* tells the checkpoint of |resumed| from all others */
    struct strbuf doubts;   /* word list: the bytes that no start could cut off; the job fails */
    const struct strbuf *per_host; /* patterns of the files whose doubts are waived, or nullptr */
    struct outputs stored;         /* at a later checkpoint, until job_files_tick() */
    struct outputs draft;
    uint32_t list_count; /* the members that have sent theirs for |draft| */
    uint64_t started_ns; /* of the members, since 1970 */
};

/* This process continues a detached job. If the earlier console was lost, what follows the commit
 * in the files is that job's own, and job_files_open() cuts it off as a restart does. */
void job_files_continue_job(void);
/* Call before the first start, from the checkpoint that |store| has found or from the beginning. It
 * changes no file. Returns false after printing that an input has changed. */
bool job_files_open(struct job_files *files, const struct checkpoint_store *store,
                    const char *program, char **arguments, bool is_forced);
/* Then rolls the outputs back. */
void job_files_begin(struct job_files *files);
/* Both before each later start. |build| is that of saver_build(). */
bool job_files_restart(struct job_files *files, const struct strbuf *build);
/* Call now and then while the members run. After a restart it may wait for the hosts. */
void job_files_tick(struct job_files *files);
/* Call when the members have ended, if the hosts can still be asked. */
void job_files_finish(struct job_files *files);
/* Then writes how the job has left the files of its latest checkpoint, for the next command. */
void job_files_write_tails(struct job_files *files, struct wr *out);
/* Prints the job's last lines, if its output has doubtful bytes, and frees |files|. */
void job_files_close(struct job_files *files);
void job_files_free(struct job_files *files);

/* Appends the files that the members had written at the latest checkpoint to the word list. */
void job_files_list_outputs(const struct job_files *files, struct strbuf *names);
/* Takes the next bytes of standard input, or with |length| 0 its end. Returns false after printing
 * that it has changed. This call and the next accept NULL. */
bool job_files_take_input(struct job_files *files, const void *bytes, size_t length);
/* Takes what an |answer| of base/folder_service.h tells of the files that the tasks use. */
void job_files_take_uses(struct job_files *files, const struct strbuf *answer);
/* Call one of these before each start: its uses go into a new record, or into that of the last.
 * The first accepts NULL. */
void job_files_begin_record(struct job_files *files);
void job_files_keep_record(struct job_files *files);

void job_files_begin_draft(struct job_files *files);
/* Takes the |list| of CHECKPOINT_TAG_FILES, which a member on |host| has sent at its time
 * |sent_ns|. */
void job_files_take_list(struct job_files *files, const char *host, uint64_t sent_ns,
                         struct rd list);
/* All members wait in the draft's commit, so every write until now belongs to that commit. */
void job_files_note_hold(struct job_files *files);
/* With --copy-folder, when the files have come back: makes the draft's records those of the files
 * in this folder, except on the hosts |waived|. The files |returned| are no inputs. Both are word
 * lists. */
void job_files_bring_home(struct job_files *files, const struct strbuf *returned,
                          const struct strbuf *waived);
/* Writes the end of the draft of a team of |size| members. */
void job_files_end_draft(struct job_files *files, uint32_t size, struct wr *out);

#endif
