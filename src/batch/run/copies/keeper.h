/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The keeper of a host's copy for the tasks of one run (base/folder_service.h). It is a task of its
 * own, and so outlives those that work in the copy. It removes the copy only if all changes are
 * stored on the user's computer.
 *
 * It exchanges records of run/protocol/protocol.h with the service:
 *
 *     to the service   HELLO
 *     to the keeper    JOB with the tasks' arguments, or FATAL
 *     to the keeper    FOLDER; the answer is FOLDER. Then the wanted files and CHECK.
 *     to the service   READY with the path of the copy, or UNFIT
 *     to the keeper    RECALL; the answer is the changed files, and RESULT with what has failed
 *                      and the number 1 if the copy is damaged
 *     to the keeper    SAFE when those files are on the disk; FOLDER again for a sync; CANCEL
 */
#ifndef RUN_COPIES_KEEPER_H
#define RUN_COPIES_KEEPER_H

#include "run/util/text.h"

#define KEEPER_OPTION "--folder-keeper"

/* Reads FOLDER_VARIABLE into the word lists |words| and |names|: run/copies/invitation.h. */
void keeper_read_invitation(struct strbuf *words, struct strbuf *names);
/* Standard output is the locked file |notice|. The keeper writes the path of the copy there, or
 * else a blank and why there is none, and closes it. Returns the exit status. */
int keeper_main(const char *notice);

#endif
