/* SPDX-License-Identifier: BSD-3-Clause */
/* Times, waits and paths in words for people. */
#ifndef HEALTH_WORDS_H
#define HEALTH_WORDS_H

#include "base/facts.h"

enum { DURATION_BYTES = 32, PATH_TEXT_BYTES = 400 };

/* Writes "0.4 s", "3 min 12 s", "2 h 5 min" or "4 d 3 h", and returns |text|. */
const char *duration_text(double seconds, char text[DURATION_BYTES]);
/* Writes "waits for a message of t40001, tag 7" for a record of the topic "wait". */
void want_describe(struct facts *facts, char *text, size_t size_bytes);
/* True if only a member of the task's team can end that wait. */
bool want_is_in_team(struct facts *facts);
/* True for a wait in the MPI library, which goes on when its sender has ended. */
bool want_is_of_mpi(struct facts *facts);
/* True for an MPI server that waits for its next client, which may take as long as it likes. */
bool want_is_at_port(struct facts *facts);
/* As want_describe() for any state, such as "runs code of its own". */
void state_describe(struct facts *facts, char *text, size_t size_bytes);
/* The words for a state of the topics "wait" or "tasks", or |state| itself. */
const char *state_words(const char *state);
/* Writes "ssh", "through north" or "ssh, lost 4.0 s ago: ..." for a record of "paths". */
void path_describe(struct facts *path, char text[PATH_TEXT_BYTES]);
/* Appends `"cg" of 4 is whole at version 12` or the like for a record of "teams". */
void team_describe(struct facts *team, struct strbuf *text);
/* "exit 3" for a record of the inquiry "ended". NULL if the task has succeeded, or if a task has
 * killed it on purpose, as executors and runs do with their own. */
const char *failure_words(struct facts *ended);

#endif
