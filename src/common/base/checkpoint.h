/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The exchange between `pvm --checkpoint`, the saver, and the members of its team. The saver
 * exports PVMCHECKPOINT: its tid, a context, 1 for --checkpoint-force or else 0, a number that
 * tells the job's processes from all others, the word "ends", with --restart
 * the word "restart", and with --copy-folder the word "holds". All these messages
 * have that context and the default encoding.
 *
 *   FETCH   int seat, int size, int number, string team: while the team forms, a member asks for
 *           the pieces of its seat, one by one. The mark of each is their version; 0 if there is
 *           none, or an error.
 *   ASK     int round, int version, int stops, int hold: the saver wants the member's copy of that
 *           version, now or as soon as the member has committed it
 *   AT      int round, int version: the member has this other version; or an error, if it could
 *           not send its copy
 *   PIECE   the words below, then the bytes. From a member its mark is the round.
 *   FILES   int round, the member's time (two words), int length, then these bytes: the time of the
 *           commit (8), and records of wire/written_file.h. Times are nanoseconds since 1970. It
 *           precedes a member's first piece, if the member knows its files.
 *   UNSAFE  string text: a restart would not fill the regions rightly (team/restart_check.h)
 *   WARNED  int stops: the member has got a scheduler's signal, and wants a checkpoint
 *   HANDLES int handling: what the program does with SIGUSR1 and SIGUSR2. A member says so before
 *           its first FETCH, and after a commit if it has risen.
 *   SIGNAL  int number: the member sends it to itself. On a compute node pvm_sendsig() would reach
 *           a wrapping script instead.
 *   DONE    int is_last: SIGTERM may now end the member; and from now on, if |is_last|
 *
 *   ENDS    int version, int is_at_commit: the member is about to end. It asks until the answer
 *           is 1. |is_at_commit|: it has made no step since that version.
 *   MAY_END int may_end: the saver has the member's copy of that version, or wants none
 *
 *   WAITS   int round: the member writes nothing until GO. With round 0 it only gives the saver the
 *           time to ask for the commit in which it is; it does so in its first commit.
 *   GO      int wants_next: the answer to each WAITS. |wants_next|: send WAITS in the next commit.
 *   GONE    int tid: a daemon's notice to the saver
 *
 * Members commit while an ASK travels, so one of them may be past the version already. The saver
 * then begins a round for a later version.
 *
 * Two things make a member wait for the saver. Under --restart, a scheduler's
 * SIGTERM *stops* the members inside a commit until DONE, so that no step is repeated and no file
 * is ahead. In such a round, a member that has left the commit counts as past its version.
 * And under --copy-folder each round *holds* the members, from before their first piece until their
 * hosts have set the changed files aside.
 */
#ifndef BASE_CHECKPOINT_H
#define BASE_CHECKPOINT_H

#include <stdint.h>

#define CHECKPOINT_VARIABLE "PVMCHECKPOINT"
#define CHECKPOINT_ENDS " ends"
#define CHECKPOINT_RESTART " restart"
#define CHECKPOINT_HOLDS " holds"

enum checkpoint_tag {
    CHECKPOINT_TAG_FETCH = 1,
    CHECKPOINT_TAG_ASK,
    CHECKPOINT_TAG_AT,
    CHECKPOINT_TAG_PIECE,
    CHECKPOINT_TAG_WARNED,
    CHECKPOINT_TAG_DONE,
    CHECKPOINT_TAG_HANDLES,
    CHECKPOINT_TAG_SIGNAL,
    CHECKPOINT_TAG_ENDS,
    CHECKPOINT_TAG_MAY_END,
    CHECKPOINT_TAG_FILES,
    CHECKPOINT_TAG_UNSAFE,
    CHECKPOINT_TAG_WAITS,
    CHECKPOINT_TAG_GO,
    CHECKPOINT_TAG_GONE
};

enum checkpoint_hold {
    CHECKPOINT_HOLD_NONE,
    CHECKPOINT_HOLD_IN_COMMIT, /* a member that has left the commit counts as past its version */
    CHECKPOINT_HOLD_IN_CALL    /* in any call of PVM, because no further commit may come in time */
};

enum checkpoint_handling {
    CHECKPOINT_HANDLING_UNKNOWN,
    CHECKPOINT_HANDLING_NONE, /* so the program cannot stop early at such a signal */
    CHECKPOINT_HANDLING_OWN,
    CHECKPOINT_HANDLING_OWN_WRAPPED /* and the member is not the process that was started */
};

enum checkpoint_word {
    CHECKPOINT_MARK,
    CHECKPOINT_TOTAL,      /* two words, the high one first */
    CHECKPOINT_OFFSET = 3, /* likewise */
    CHECKPOINT_LENGTH = 5,
    CHECKPOINT_WORDS
};

enum { CHECKPOINT_PIECE_BYTES = 1 << 20 };

static inline void checkpoint_head(unsigned head[CHECKPOINT_WORDS], unsigned mark, uint64_t total,
                                   uint64_t offset, uint64_t length)
{
    const uint64_t words[] = {mark, total >> 32, total, offset >> 32, offset, length};
    for (int i = 0; i < CHECKPOINT_WORDS; i++)
        head[i] = (unsigned)words[i];
}

static inline uint64_t checkpoint_number(const unsigned words[2])
{
    return (uint64_t)words[0] << 32 | words[1];
}

#endif
