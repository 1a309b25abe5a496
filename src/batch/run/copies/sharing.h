/* SPDX-License-Identifier: BSD-3-Clause */
/* Applies run/copies/sharing_rule.h to the uses of all paths, and words its verdicts. */
#ifndef RUN_COPIES_SHARING_H
#define RUN_COPIES_SHARING_H

#include "run/copies/fleet.h"

/* Gives each path with a conflict its verdict. Unless the tasks' work |has_ended|, that is only a
 * conflict that they cannot mend, or one in which a task waits for another host's file. */
void sharing_find(struct fleet *fleet, bool has_ended);
/* Gives |name| this verdict, which is |text| and the remedy, unless it has been answered. */
void sharing_condemn(struct fleet *fleet, const char *name, const char *text);
/* Answers the new verdicts with FOLDER_VERDICT. */
void sharing_answer(struct fleet *fleet);
/* Answers with the new inputs and outputs, and with FOLDER_SEEN. */
void sharing_answer_uses(struct fleet *fleet);

#endif
