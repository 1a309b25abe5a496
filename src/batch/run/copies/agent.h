/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The copy agent holds a host's copy for the tasks of one run (base/folder_service.h). It is a task
 * of its own, and so outlives those that work in the copy. It removes the copy only if all changes
 * are stored on the user's computer.
 *
 * It exchanges records of run/protocol/protocol.h with the service:
 *
 *     to the service   HELLO
 *     to the agent     JOB with the tasks' arguments, or FATAL
 *     to the agent     FOLDER; the answer is FOLDER. Then the wanted files and CHECK.
 *     to the service   READY with the path of the copy, or UNFIT
 *     to the agent     RECALL; the answer is the changed files, and RESULT with what has failed
 *                      and the number 1 if the copy is damaged
 *     to the agent     SAFE when those files are on the disk; CANCEL at the end
 *     to the agent     for a sync: DELETED with the names that have gone, a CLAIM with the
 *                      path_key() of each name whose version here was stored beside it, and FOLDER
 */
#ifndef RUN_COPIES_AGENT_H
#define RUN_COPIES_AGENT_H

#include "run/util/text.h"

#define AGENT_OPTION "--folder-agent"

/* Reads FOLDER_VARIABLE into the word lists |words| and |names|: run/copies/variable.h. */
void agent_read_variable(struct strbuf *words, struct strbuf *names);
/* Standard output is the locked file |notice|. The agent writes the path of the copy there, or
 * else a blank and why there is none, and closes it. Returns the exit status. */
int agent_main(const char *notice);

#endif
