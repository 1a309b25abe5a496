/* SPDX-License-Identifier: BSD-3-Clause */
/* The description of a detached `pvm -np` or `pvm mpirun` (run/protocol/launch_job.h). The user's
 * console writes it, the journal stores it as the value of --launch, and the controller, the worker
 * and the job's console read it. dev/journal.md has the format. This file does no I/O. */
#ifndef RUN_OPTIONS_LAUNCH_DESCRIPTION_H
#define RUN_OPTIONS_LAUNCH_DESCRIPTION_H

#include "run/util/text.h"

/* Takes the description from the controller to the job. */
#define LAUNCH_VARIABLE "PVMLAUNCH"

/* It begins as zeros. */
struct launch_description {
    /* A word list for the job's console. Only that console interprets it, so a new option needs no
     * code here. The other members are the facts on which the run itself acts. */
    struct strbuf options;
    uint64_t id;    /* random, and the same in all attempts; 0 = PVM 4.4.0 has started the run */
    uint32_t count; /* of the tasks; 0 = the hosts decide */
    bool has_ranks; /* the command is `pvm mpirun` */
    bool has_checkpoints;
    struct strbuf restart_directory; /* of --checkpoint, if the job also has --restart */
    struct strbuf traits, computer;  /* of the user's console, as in base/owner.h; may be empty */
};

void launch_description_write(const struct launch_description *description, struct strbuf *text);
/* Fills |description| from |text|, which may be NULL. Unknown fields are ignored. */
void launch_description_read(struct launch_description *description, const char *text);
void launch_description_fini(struct launch_description *description);

#endif
