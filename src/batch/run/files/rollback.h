/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `pvm-run --rollback`: takes the files of a team on one host back to a commit. `pvm --checkpoint`
 * spawns it (console/checkpoint/rollbacks.h), sends one request, and gets one answer.
 *
 * ROLLBACK_BEGIN comes before the members start. It cuts the last start's tail off each file that
 * is unchanged since that start ended. It also copies each file to NAME.commitN, because the
 * program's set-up may empty it. ROLLBACK_FINISH comes after the set-up, and removes the copy if
 * the file still begins with all its bytes.
 *
 * ROLLBACK_BEGIN_UNCUT is for a job that has ended right at the commit. It repeats no step, and the
 * later bytes may be buffers that were flushed at its end. The step is also for a job whose end pvm
 * has not seen.
 *
 * Both messages have an int length and then bytes, with the strings of wire/written_file.h:
 *
 *   request  step (1), commit (4), nanoseconds since the last job ended or 0 (8), the folder of
 *            `pvm`; for each file its record, a proof (1), and the cut line of an earlier answer
 *   answer   for each file flags (1), words for the user that follow its name, and the first line
 *            that was cut off; both may be ""
 *
 * A second length and further bytes follow: a struct written_tail for each file. The
 * request has the tail of the last start, and the answer tells where the next tail starts.
 */
#ifndef RUN_FILES_ROLLBACK_H
#define RUN_FILES_ROLLBACK_H

#define ROLLBACK_OPTION "--rollback"

enum rollback_step { ROLLBACK_BEGIN, ROLLBACK_FINISH, ROLLBACK_BEGIN_UNCUT };

/* How a host knows that its file of this path is the recorded one. */
enum rollback_proof { ROLLBACK_BY_PATH, ROLLBACK_BY_MARK, ROLLBACK_BY_MARK_OR_CONTENT };

/* Without ROLLBACK_CUT the words are a warning. */
enum rollback_flag {
    ROLLBACK_FOUND = 1,
    ROLLBACK_CUT = 2,
    ROLLBACK_COPIED = 4,
    ROLLBACK_DOUBTFUL =
        8 /* the bytes between the commit and the next tail have an unknown writer */
};

/* Returns the exit status. */
int rollback_main(void);

#endif
