/* SPDX-License-Identifier: BSD-3-Clause */
/* Has the hosts take the members' files back to a commit (run/files/rollback.h), and prints what
 * they have done. The calls wait for the hosts. |folder| is that of pvm. */
#ifndef CONSOLE_CHECKPOINT_ROLLBACKS_H
#define CONSOLE_CHECKPOINT_ROLLBACKS_H

#include "console/checkpoint/outputs.h"

/* Call before the members start from the commit of |outputs|. */
void rollbacks_begin(struct outputs *outputs, const char *folder);
/* Finishes the closed files, and those that the members append to again in |later|, and names those
 * that go on at another host. */
void rollbacks_finish_reopened(struct outputs *outputs, const struct outputs *later,
                               const char *folder);
/* Call when the members have ended. */
void rollbacks_finish(struct outputs *outputs, const char *folder);

#endif
