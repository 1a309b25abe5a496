/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `pvm-run --rollback`: takes the files of a team on one host back to a commit. `pvm --checkpoint`
 * spawns it (console/checkpoint/rollbacks.h), sends one request, and gets one answer.
 *
 * ROLLBACK_BEGIN comes before the members start. It cuts each file that has only grown, and copies
 * each file to NAME.commitN, because the program's set-up may empty it. ROLLBACK_FINISH comes after
 * the set-up, and removes the copy if the file still begins with all its bytes.
 *
 * Both messages have an int length and then bytes, with the strings of wire/written_file.h:
 *
 *   request  step (1), commit (4), the folder of `pvm`; for each file its record, and a proof (1)
 *   answer   for each file flags (1), and words for the user that follow its name, or ""
 */
#ifndef RUN_FILES_ROLLBACK_H
#define RUN_FILES_ROLLBACK_H

#define ROLLBACK_OPTION "--rollback"

enum { ROLLBACK_TAG = 1 };

enum rollback_step { ROLLBACK_BEGIN, ROLLBACK_FINISH };

/* How a host knows that its file of this path is the recorded one. */
enum rollback_proof { ROLLBACK_BY_PATH, ROLLBACK_BY_MARK, ROLLBACK_BY_MARK_OR_CONTENT };

enum rollback_flag { ROLLBACK_FOUND = 1, ROLLBACK_CUT = 2, ROLLBACK_COPIED = 4 };

/* Returns the exit status. */
int rollback_main(void);

#endif
