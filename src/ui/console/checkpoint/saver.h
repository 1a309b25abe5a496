/* SPDX-License-Identifier: BSD-3-Clause */
/* The console's side of base/checkpoint.h: gives the members their stored state at the start, and
 * collects a committed version now and then. It prints what the user must know. All calls but
 * saver_open(), saver_store_draft(), saver_pass_signal() and those for --restart do nothing for a
 * |saver| that is NULL. */
#ifndef CONSOLE_CHECKPOINT_SAVER_H
#define CONSOLE_CHECKPOINT_SAVER_H

#include "console/checkpoint/job_files.h"
#include "console/checkpoint/request.h"

struct saver;

/* Call before the spawn, whose variable it sets. Returns NULL after printing why the |size| tasks
 * must not start. */
struct saver *saver_open(const struct checkpoint_request *request, int size);
/* |is_good|: all has ended with status 0, and no signal has asked for that. |may_go_on|: the daemon
 * was lost before the tasks had ended. False if a file may have torn or repeated lines. */
bool saver_close(struct saver *saver, bool is_good, bool may_go_on);
/* True under --restart if no member has announced its end, so that all may have been killed. */
bool saver_misses_end(const struct saver *saver);
/* True if each member has announced its end, so that none was killed while it wrote a file. */
bool saver_has_all_ends(const struct saver *saver);
bool saver_has_checkpoint(const struct saver *saver);
/* NULL for no saver. */
struct job_files *saver_files(struct saver *saver);
/* Call under --restart when all tasks have ended after a loss. Prints how much work is lost, and
 * prepares the next spawn. Returns false after printing why the tasks must not start again. A loss
 * that |is_routine| does not count against PVM_RECOVERIES. */
bool saver_restart(struct saver *saver, bool is_routine);
/* The description of the program with which the job has started (base/program.h); may be empty. */
const struct strbuf *saver_build(const struct saver *saver);
/* True if a new state was stored since the last start. */
bool saver_has_advanced(const struct saver *saver);

/* The team has formed or recovered. |tids| is by seat, and stays valid. */
void saver_seated(struct saver *saver, const int *tids);
/* Begins a checkpoint if one is due, and ends a hurry in which the members are silent. */
void saver_tick(struct saver *saver);
/* Handles its messages that have arrived, and reads no new ones. It stops at a full draft. Returns
 * how many. */
int saver_take_messages(struct saver *saver);
/* True if all pieces of a version have arrived and wait to be stored. */
bool saver_has_full_draft(const struct saver *saver);
/* Makes the full draft the checkpoint. Call it when the output before that commit is written. */
void saver_store_draft(struct saver *saver);

/* Slurm will end members in |left_ms|. Plans a checkpoint shortly before that. */
void saver_expect_end(struct saver *saver, int64_t left_ms);
/* Slurm has warned the members. True if the program may have stopped early at that.
 * |saver| must not be NULL. */
bool saver_note_warning(struct saver *saver);
/* Stores the last version now. |is_last|: the job is about to be ended. */
void saver_hurry(struct saver *saver, bool is_last);
/* Passes SIGUSR1 or SIGUSR2 on to the members alone, since the signal would end their wrapping
 * scripts and children. Returns false while the team has not formed: it would end members too. */
bool saver_pass_signal(const struct saver *saver, int number);
/* True until saver_hurry() has succeeded, failed, or made no progress for a while. */
bool saver_is_hurried(const struct saver *saver);
/* Ends the hurry, although the version is not stored. */
void saver_give_up(struct saver *saver);

#endif
