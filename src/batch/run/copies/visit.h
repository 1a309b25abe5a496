/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks the service for the copy on behalf of an entry, which cannot enrol without becoming the
 * task. The visitor is no process of that task, since it may have to stay as the agent of its
 * node. */
#ifndef RUN_COPIES_VISIT_H
#define RUN_COPIES_VISIT_H

#include "run/util/text.h"

#include <sys/types.h>

#define VISIT_OPTION "--folder-visit"

enum visit_outcome {
    VISIT_PLACE = 'P',   /* the text is the directory */
    VISIT_MOUNT = 'M',   /* the same, which the task must see at the user's path */
    VISIT_WAIVED = 'W',  /* the task stays where its daemon has started it */
    VISIT_REFUSED = 'R', /* it is the cause */
    VISIT_ENDED = 'E',   /* there is no such service */
    VISIT_AGAIN = 'A'    /* only from the visitor */
};

/* |self| is the path of pvm-run. It sets the |anchor| of run/protocol/shared_mount.h. */
enum visit_outcome visit_service(const char *self, struct strbuf *text, pid_t *anchor);
/* |pid| is that of the entry. Writes outcome, anchor and text to standard output. Returns the exit
 * status. */
int visit_main(const char *pid);

#endif
