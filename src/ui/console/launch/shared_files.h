/* SPDX-License-Identifier: BSD-3-Clause */
/* The launcher's part in judging which files its tasks use. The service gives the verdicts
 * (base/folder_service.h). After a bad one the run fails, and stores no further checkpoint. */
#ifndef CONSOLE_LAUNCH_SHARED_FILES_H
#define CONSOLE_LAUNCH_SHARED_FILES_H

#include "console/launch/launch.h"

/* Call at the beginning of launch_run(). */
void shared_files_begin(const struct launch *launch);
/* Appends the service's options to the word list. */
void shared_files_add_options(struct strbuf *options);
/* Prints the bad verdicts of any answer. Returns false if the run has had one. */
bool shared_files_take(const struct strbuf *answer);
/* Takes the answer to "store". */
void shared_files_note_checkpoint(const struct strbuf *answer);
/* Takes the answer to "end" or "abort". The program has ended with |status|. Returns false if the
 * run must fail. */
bool shared_files_end(const struct strbuf *answer, int status);
/* Returns false after printing why the job must not resume from its checkpoint. */
bool shared_files_allow_resume(void);
/* Why the result of the last launch_run() cannot be trusted, or "". */
const char *shared_files_fault(void);
/* True if the tasks have lost the directory of --share-folder, and --restart starts them again. */
bool shared_files_are_lost(void);

#endif
