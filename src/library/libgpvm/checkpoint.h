/* SPDX-License-Identifier: BSD-3-Clause */
/* A member's side of `pvm --checkpoint` (base/checkpoint.h). Without its variable the calls do
 * nothing. A message handler answers the saver, so the program needs no thread.
 *
 * A scheduler signals all processes of a job. So SIGUSR1, SIGUSR2 and in a Slurm job SIGTERM ask
 * for a checkpoint, unless the program has a handler; SIGTERM ends the member after that. */
#ifndef LIBGPVM_CHECKPOINT_H
#define LIBGPVM_CHECKPOINT_H

#include "team/member.h"

/* Call before the first recovery of |own|, and with NULL before it is freed. Returns 0 or an
 * error. */
int checkpoint_attach(struct member *own);
/* As |load| of struct member_port, for the team |name|. */
int checkpoint_load(const char *name, uint32_t seat, uint32_t size, struct image *image,
                    uint32_t *version, char why[TEAM_REASON_BYTES]);
/* Call in each commit, when the streams are flushed. */
void checkpoint_record_files(void);
/* Has the saver warn that a restart would go wrong. |text| follows the task's name. */
void checkpoint_warn(const char *text);
/* Call after each commit and recovery. */
void checkpoint_offer(void);
/* Call when a member's loss has failed a call of the program. A held SIGTERM ends the member if the
 * saver is done. */
void checkpoint_look_for_done(void);
/* Call before the member ends. Waits until the saver has its last version. */
void checkpoint_finish(void);
/* Call after each commit that has succeeded. Under `pvm --check-restart` it sends the digest, and
 * does not return from the last commit that is tested. */
void checkpoint_send_digest(int version);

/* True under `pvm --restart`, except during this file's own calls of PVM. */
bool checkpoint_restarts(void);
/* Gives the saver the first line of |text| as the reason, and ends the process without its exit
 * handlers, which might write results. After a loss it waits to be killed, along with a wrapping
 * script. */
_Noreturn void checkpoint_stop(const char *text, bool is_at_loss);

#endif
